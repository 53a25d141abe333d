package mail

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	html "html/template"
	"strings"
	"sync"
	text "text/template"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file gives every email the organizer's look, as HTML and as text.

// Letter is the content of an email, in the reader's language. Only Subject is required.
type Letter struct {
	Brand  *brand.Brand
	Locale *locale.Locale // nil means English
	Site   string         // the URL of this site, for the logo
	// Organization writes the letter, or owns the event that it is about. It is empty for a letter of the whole shop.
	Organization string

	Subject       string
	Heading       string // default: Subject
	Greeting      string // if it is set, the email ends with the organizer's signature
	Paragraphs    []string
	Code          string       // to be typed elsewhere; shown large
	Note          string       // set apart, below the buttons
	Buttons       []brand.Link // the text form prints their addresses
	Footnote      string       // why the reader gets this email
	BallotReceipt []byte       // see Message
	// HasSecret keeps replies from the organizer, because a reply quotes the link or the code in the email.
	HasSecret bool
}

// To renders the letter for a recipient.
func (l Letter) To(recipient person.Person) (Message, error) {
	message, err := render(messageView{Letter: l})
	message.To = recipient
	message.BallotReceipt = l.BallotReceipt
	if l.HasSecret {
		message.ReplyTo = email.Address{}
	}
	return message, err
}

var (
	//go:embed message.txt
	textSource string
	//go:embed message.html
	htmlSource string
)

// forms are the templates of a message in one language.
type forms struct {
	text *text.Template
	html *html.Template
}

var formsByLanguage = sync.OnceValue(func() map[*locale.Locale]forms {
	all := map[*locale.Locale]forms{}
	functions := html.FuncMap{"style": style, "lines": func(s string) []string { return strings.Split(s, "\n") }}
	for _, l := range locale.All {
		all[l] = forms{text.Must(text.New("text").Parse(l.Template(textSource))),
			html.Must(html.New("html").Funcs(functions).Parse(l.Template(htmlSource)))}
	}
	return all
})

// style returns the rules for narrow and dark screens, which cannot be inline. Some email programs ignore them.
func style(dark brand.Palette) html.HTML {
	return html.HTML(fmt.Sprintf(`<style>
.ink p a,.ink li a{color:inherit}
@media (max-width:480px){.pad{padding-left:20px!important;padding-right:20px!important}}
@media (prefers-color-scheme:dark){.ground{background:#111318!important}.card{background:#1b1e25!important}
.soft{background:#272b34!important}.line{border-color:#363a45!important}.ink{color:#eceef2!important}
.muted{color:#a9aeba!important}.link{color:%s!important}
.button{background:%s!important}.button a{color:%s!important}}
</style>`, dark.Accent, dark.Brand, dark.OnBrand))
}

// lookView is the organizer's look as the templates need it.
type lookView struct {
	*brand.Look
	Light, Dark   brand.Palette
	Image, Plate  string // the logo's URL, and the colour behind it
	Width, Height int    // of the logo, in CSS pixels
}

// The largest size of a logo, in CSS pixels.
const (
	logoWidthMax  = 220
	logoHeightMax = 48
)

func newLookView(look *brand.Look, site string) lookView {
	v := lookView{Look: look, Light: look.Palette(false), Dark: look.Palette(true)}
	// An SVG logo has no size. Most email programs would not show it.
	if w, h := int(look.Logo.Width), int(look.Logo.Height); look.LogoURL != "" && site != "" && w > 0 && h > 0 {
		v.Image = site + look.LogoURL
		v.Height = max(1, min(h, logoHeightMax, logoWidthMax*h/w))
		// Email programs darken pages in ways that an email cannot control, so the plate is always there.
		v.Width = max(1, w*v.Height/h)
		v.Plate = brand.Plate(look.Logo.Ink, false) + brand.Plate(look.Logo.Ink, true)
	}
	return v
}

func render(v messageView) (Message, error) {
	v.Locale = cmp.Or(v.Locale, locale.English)
	v.Heading = cmp.Or(v.Heading, v.Subject)
	v.Look = newLookView(v.Brand.Look(v.Locale), v.Site)
	if v.Greeting != "" {
		v.Signature = v.Look.Signature
	}
	var plain, rich bytes.Buffer
	f := formsByLanguage()[v.Locale]
	if err := cmp.Or(f.text.Execute(&plain, v), f.html.Execute(&rich, v)); err != nil {
		return Message{}, err
	}
	subject := oneLine(v.Subject)
	if len(subject) > subjectBytesMax {
		subject = strings.ToValidUTF8(subject[:subjectBytesMax-len("…")], "") + "…"
	}
	message := Message{Subject: subject, Text: strings.TrimSpace(plain.String()) + "\n", HTML: rich.String()}
	message.ReplyTo, _ = email.Parse(cmp.Or(v.ContactEmail, v.Look.Email)) // a bad one is no reason to withhold the email
	if v.Brand != nil && v.Brand.Profile.Name != "" {
		message.FromName = oneLine(v.Look.Name)
	}
	return message, nil
}
