package eventspec

// This file has a date's own title, text and image. They come first wherever the date appears, and the show's follow.

import (
	"cmp"
	"strings"
)

// withTextsOf returns a show's shared description with what a date has of its own.
func (s Spec) withTextsOf(d *Date) Spec {
	if d.Title != "" && d.Title != s.ShowTitle() {
		s.Details.ShowTitle = s.ShowTitle()
		s.Title = d.Title
	}
	s.Details.DateText = d.Description
	s.Details.DateImage = d.Image
	return s
}

// WithShowTexts returns the event without its date's own title, text and image, for what stands for the whole show.
func (s Spec) WithShowTexts() Spec {
	s.Title = s.ShowTitle()
	s.Details.ShowTitle = ""
	s.Details.DateText = ""
	s.Details.DateImage = Image{}
	return s
}

// ShowTitle returns the title of the event's show. It is the event's, unless the date has its own.
func (s *Spec) ShowTitle() string { return cmp.Or(s.Details.ShowTitle, s.Title) }

// OwnTitle returns the event's title if it is the date's own, and otherwise "".
func (s *Spec) OwnTitle() string {
	if s.Details.ShowTitle == "" {
		return ""
	}
	return s.Title
}

// FullTitle returns the event's title, or else its name, and after it the show's title if that is another. It is for places
// that have one line.
func (s *Spec) FullTitle() string { return JoinTitles(cmp.Or(s.Title, s.Name), s.Details.ShowTitle) }

// JoinTitles is Spec.FullTitle for the titles of a date and of its show. The second may be empty.
func JoinTitles(date, show string) string {
	if show == "" {
		return date
	}
	return date + " · " + show
}

// About returns the date's own text and then the description, in Markdown.
func (d *Details) About() string {
	if d.DateText == "" || d.Description == "" {
		return d.DateText + d.Description
	}
	return strings.TrimRight(d.DateText, "\n") + "\n\n" + d.Description
}

// Poster returns the image that buyers see: the date's own, or else the show's.
func (d *Details) Poster() Image { return cmp.Or(d.DateImage, d.Image) }
