package operation

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the operations on an organization's profile and translations.

func init() {
	handleOrganization(organizer.GetProfile, showProfile)
	handle(organizer.SendTestEmail, sendTestEmail)
	handleOrganization(organizer.UpdateProfile, updateProfile)
	handleOrganization(organizer.ListTranslations, listTranslations)
	handleOrganization(organizer.UpdateTranslations, updateTranslations)
}

// handleOrganization is handle for an operation for which an operator must name an organization.
func handleOrganization[In, Out any](op organizer.Operation[In, Out], execute func(*Call, *In) (Out, error)) {
	handle(op, func(c *Call, in *In) (out Out, err error) {
		if c.User.Organization == "" {
			return out, apierror.Invalid("organization", "name one")
		}
		return execute(c, in)
	})
}

// mistakes collects all that is wrong with a request, in the form of an event file's mistakes.
type mistakes []error

func (m *mistakes) add(field, format string, args ...any) {
	*m = append(*m, &eventfile.FieldError{Field: field, Message: fmt.Sprintf(format, args...)})
}

// err returns nil if there are no mistakes.
func (m mistakes) err() error {
	if len(m) == 0 {
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Invalid, Message: "nothing was changed", Err: errors.Join(m...)}
}

// text returns what someone typed without control characters, apart from line breaks.
func (m *mistakes) text(field, typed string, charactersMax int) string {
	text := strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case r == '\r':
			return -1
		case r != '\n' && unicode.IsControl(r):
			return ' '
		}
		return r
	}, typed))
	if excess := utf8.RuneCountInString(text) - charactersMax; excess > 0 {
		m.add(field, "this is too long: shorten it by %d characters", excess)
	}
	return text
}

// address returns a URL that someone typed, perhaps without https://.
func (m *mistakes) address(field, typed string) string {
	text := strings.TrimSpace(typed)
	if text != "" && !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if text != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.User != nil ||
		!strings.Contains(u.Host, ".") || strings.Contains(text, " ")) {
		m.add(field, "enter a URL like https://example.org/page")
		return text
	}
	return m.text(field, text, organization.URLBytesMax)
}

func (m *mistakes) mail(field, typed string) string {
	address, err := email.Parse(typed)
	if err != nil {
		m.add(field, "enter an email address like anna@example.org")
	}
	return address.String()
}

func (c *Call) profile() (organization.Public, error) {
	return conn.AskDirectory(c, c.Client, query.Profile, query.ProfileRequest{Organization: c.User.Organization})
}

func showProfile(c *Call, _ *organizer.None) (organizer.Profile, error) {
	stored, err := c.profile()
	p := &stored.Profile
	out := organizer.Profile{Organization: c.User.Organization, Version: stored.Version, Name: p.Name, Colour: p.Colour,
		Email: p.Email, Welcome: p.Welcome, OrderNote: p.OrderNote, Signature: p.Signature, Footer: p.Footer,
		LegalNoticeURL: p.LegalNoticeURL, PrivacyURL: p.PrivacyURL, TermsURL: p.TermsURL, Language: p.Language}
	if path := brand.LogoPath(c.User.Organization, p.Logo); path != "" {
		out.LogoURL = c.PublicURL + path
	}
	return out, err
}

func updateProfile(c *Call, in *organizer.ProfileUpdate) (organizer.Profile, error) {
	if len(in.Logo) > 0 {
		if err := c.takeTurn(budget.Image, photo.FitBytes(in.Logo)); err != nil {
			return organizer.Profile{}, err
		}
	}
	stored, err := c.profile()
	if err != nil {
		return organizer.Profile{}, err
	}
	cmd := &command.PutProfile{Organization: c.User.Organization, Version: stored.Version, Profile: stored.Profile}
	if in.Version != nil {
		cmd.Version = *in.Version
	}
	if err = editProfile(cmd, in); err == nil {
		err = conn.Of(c.Client).SubmitToDirectory(c, cmd)
	}
	if err != nil {
		return organizer.Profile{}, err
	}
	c.Brands.Refresh(c, c.User.Organization)
	return showProfile(c, nil)
}

// editProfile applies a request to a command, and returns all the request's mistakes.
func editProfile(cmd *command.PutProfile, in *organizer.ProfileUpdate) error {
	var m mistakes
	p := &cmd.Profile
	lines := func(field, typed string) string { return m.text(field, typed, organization.TextMax) }
	for _, f := range []struct {
		name      string
		given, to *string
		clean     func(field, typed string) string
	}{
		{"name", in.Name, &p.Name, func(field, typed string) string {
			return m.text(field, strings.Join(strings.Fields(typed), " "), organization.NameMax)
		}},
		{"colour", in.Colour, &p.Colour, func(field, typed string) string {
			colour, ok := brand.ParseColour(typed)
			if !ok {
				m.add(field, "enter a colour like #2f4bc0, rgb(47, 75, 192) or teal")
			}
			return colour.String()
		}},
		{"email", in.Email, &p.Email, m.mail},
		{"welcome", in.Welcome, &p.Welcome, lines},
		{"order_note", in.OrderNote, &p.OrderNote, lines},
		{"signature", in.Signature, &p.Signature, lines},
		{"footer", in.Footer, &p.Footer, lines},
		{"legal_notice_url", in.LegalNoticeURL, &p.LegalNoticeURL, m.address},
		{"privacy_url", in.PrivacyURL, &p.PrivacyURL, m.address},
		{"terms_url", in.TermsURL, &p.TermsURL, m.address},
		{"language", in.Language, &p.Language, func(field, typed string) string {
			if locale.Find(typed) == nil {
				m.add(field, "the shop speaks %s", languageTags())
			}
			return typed
		}},
	} {
		if f.given == nil {
			continue
		}
		*f.to = strings.TrimSpace(*f.given)
		if *f.to != "" {
			*f.to = f.clean(f.name, *f.to)
		}
	}
	if len(in.Logo) > 0 {
		var err error
		if cmd.Logo, p.Logo, err = photo.FitLogo(in.Logo); err != nil {
			m.add("logo", "%v", err)
		}
	} else if in.RemoveLogo {
		p.Logo = organization.Logo{}
	}
	return m.err()
}

func languageOf(tag string) (*locale.Locale, error) {
	if l := locale.Find(tag); l != nil {
		return l, nil
	}
	return nil, apierror.Invalid("language", "the shop speaks %s", languageTags())
}

func languageTags() string {
	var tags []string
	for _, l := range locale.All {
		tags = append(tags, l.Tag)
	}
	return strings.Join(tags, ", ")
}

// documentLanguage returns the language of an organization's documents, for readers who have chosen none.
func (c *Call) documentLanguage(organization string) *locale.Locale {
	b, _ := c.Brands.Of(c, organization) // without the profile, a document is in the site's language
	return b.Language(c.Locale)
}

func listTranslations(c *Call, in *organizer.TranslationsRequest) (list organizer.Translations, err error) {
	l, err := languageOf(in.Language)
	if err != nil {
		return list, err
	}
	stored, err := c.profile()
	if err != nil {
		return list, err
	}
	texts := brand.ProfileTexts(&stored.Profile)
	translated := map[string]string{}
	for i, t := range stored.Translations {
		if t.Language == l.Tag {
			translated[t.Original] = t.Text
			texts = append(texts, brand.Text{Value: &stored.Translations[i].Original})
		}
	}
	if in.Event != "" {
		e, err := c.eventNamed(in.Event)
		if err != nil {
			return list, err
		}
		texts = brand.EventTexts(&e.Spec)
	}
	list.Items = []organizer.Translation{}
	seen := map[string]bool{"": true}
	for _, t := range texts {
		if original := *t.Value; !seen[original] {
			seen[original] = true
			list.Items = append(list.Items, organizer.Translation{
				Original: original,
				Text:     translated[original],
				Use:      t.Use,
			})
		}
	}
	return list, nil
}

func updateTranslations(c *Call, in *organizer.TranslationsUpdate) (none organizer.None, err error) {
	l, err := languageOf(in.Language)
	if err != nil {
		return none, err
	}
	var m mistakes
	cmd := &command.PutTranslations{Organization: c.User.Organization}
	for i, item := range in.Items {
		field := fmt.Sprintf("items[%d].", i)
		if item.Original == "" {
			m.add(field+"original", "it is missing")
		}
		t := organization.Translation{Language: l.Tag, Original: item.Original}
		if isAddress(item.Original) {
			t.Text = m.address(field+"text", item.Text)
		} else { // the limit leaves a short text room for any language, and keeps pages and subjects in shape
			t.Text = m.text(field+"text", item.Text, min(200+4*len(item.Original), organization.TranslationBytesMax))
		}
		cmd.Translations = append(cmd.Translations, t)
	}
	if err = m.err(); err == nil {
		err = conn.Of(c.Client).SubmitToDirectory(c, cmd)
	}
	if err == nil {
		c.Brands.Refresh(c, c.User.Organization)
	}
	return none, err
}

func isAddress(text string) bool {
	return (strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "http://")) &&
		!strings.ContainsFunc(text, unicode.IsSpace)
}

func sendTestEmail(c *Call, _ *organizer.None) (organizer.TestEmail, error) {
	if c.EmailTest == nil || apikey.Is(c.User.Email) {
		return organizer.TestEmail{Problem: "only a person who has signed in has an address"}, nil
	}
	problem := c.EmailTest(c, c.User)
	return organizer.TestEmail{Sent: problem == "", Problem: problem}, nil
}
