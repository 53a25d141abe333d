package officehttp

// This file has what the emails to staff share.

import (
	"slices"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/mail"
)

// staffLetter begins an email to a team member, in the language that the organization has chosen, or else in English.
func (s *Service) staffLetter(b *brand.Brand) mail.Letter {
	return s.cfg.Mailer.LetterOf(b, b.Language(nil))
}

// translated returns a letter whose texts were written in English, in the letter's language.
func translated(letter mail.Letter) mail.Letter {
	l := letter.Locale.ForStaff()
	letter.Subject = l.Translate(letter.Subject)
	letter.Footnote = l.Translate(letter.Footnote)
	letter.Paragraphs = slices.Clone(letter.Paragraphs)
	for i, paragraph := range letter.Paragraphs {
		letter.Paragraphs[i] = l.Translate(paragraph)
	}
	letter.Buttons = slices.Clone(letter.Buttons)
	for i, button := range letter.Buttons {
		letter.Buttons[i].Text = l.Translate(button.Text)
	}
	return letter
}
