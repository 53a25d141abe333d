package dashboard

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"html/template"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the pages of an organization's look, texts and translations.

// unixLines undoes what browsers do to the line breaks of a form.
func unixLines(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

type profilePage struct {
	settingsForm
	// Before has each field as it was when the form was loaded. Only changed fields are saved, so two people can edit at once.
	Before     map[string]string
	Logo       template.URL
	KeptLogo   string // a logo that was uploaded and is not saved yet, in base64
	RemoveLogo bool
}

func (d *Dashboard) profilePage(req *request) error {
	p, err := organizer.GetProfile.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	update := organizer.ProfileUpdate{Version: &p.Version}
	page := &profilePage{Before: map[string]string{}, Logo: template.URL(strings.TrimPrefix(p.LogoURL, d.PublicURL))}
	page.Inputs = []*settingsInput{{Name: "logo", Label: "Logo",
		Hint: "Any common image format. It is trimmed and scaled to fit."}}
	for _, f := range []struct {
		settingsInput
		stored string
		update **string
	}{
		{settingsInput{Name: "name", Label: "Name", Example: "City Theatre",
			Hint: "On every page, and the sender of your emails."}, p.Name, &update.Name},
		{settingsInput{Name: "colour", Label: "Brand colour", Control: "colour", Example: "#2f4bc0",
			Hint: "Any colour works. Text colours are adjusted for contrast."}, p.Colour, &update.Colour},
		{settingsInput{Name: "email", Label: "Reply-to email address", Control: "email", Example: "tickets@example.org",
			Hint: "Used unless the event has its own contact."}, p.Email, &update.Email},
		{settingsInput{Name: "welcome", Label: "Welcome", Control: "lines",
			Hint: "Above the list of events, if the site has no other organization."}, p.Welcome, &update.Welcome},
		{settingsInput{Name: "order_note", Label: "Note with the tickets", Control: "lines",
			Hint: "Shown on the order page and in the ticket email, such as directions or arrival times."}, p.OrderNote, &update.OrderNote},
		{settingsInput{Name: "signature", Label: "Signature", Control: "lines",
			Hint: "Added at the end of order emails."}, p.Signature, &update.Signature},
		{settingsInput{Name: "footer", Label: "Footer", Control: "lines",
			Hint: "Below every page and email, such as your postal address."}, p.Footer, &update.Footer},
		{settingsInput{Name: "legal_notice_url", Label: "Legal notice", Control: "url"}, p.LegalNoticeURL, &update.LegalNoticeURL},
		{settingsInput{Name: "privacy_url", Label: "Privacy policy", Control: "url"}, p.PrivacyURL, &update.PrivacyURL},
		{settingsInput{Name: "terms_url", Label: "Terms", Control: "url"}, p.TermsURL, &update.TermsURL},
		{settingsInput{Name: "language", Label: "Language of documents", Control: "select", Options: d.languageOptions(),
			Hint: "For emails, tickets and invoices of box office sales, and for statements. Online buyers get theirs in " +
				"the language in which they bought."}, p.Language, &update.Language},
	} {
		in := &f.settingsInput
		in.Value = f.stored
		page.Before[in.Name] = f.stored
		page.Inputs = append(page.Inputs, in)
		typed := unixLines(req.PostFormValue(in.Name))
		before := unixLines(req.PostFormValue("before." + in.Name))
		if req.Method != http.MethodPost || typed == before {
			continue
		}
		in.Value = typed
		*f.update = &typed
		if f.stored != before && f.stored != typed {
			page.refuse(in.Name,
				fmt.Sprintf("a colleague has just changed this to “%s”; save again to replace it", f.stored))
		}
	}
	language := page.Input("language")
	for i := range language.Options {
		language.Options[i].Chosen = language.Options[i].Value == language.Value
	}
	if req.Method == http.MethodPost {
		if err := page.readLogo(req, &update); err != nil {
			return err
		}
		if len(page.Failed) == 0 {
			if err = call(req, organizer.UpdateProfile, update); err == nil {
				return req.saved("Saved. Pages and emails have the new look.")
			}
			page.explain(req, err)
		}
	}
	req.w.Header().Set("Content-Security-Policy",
		req.w.Header().Get("Content-Security-Policy")+"; img-src 'self' data: blob:")
	return req.renderStatus(page.status(), "profile", page)
}

// languageOptions lists the languages that an organization can choose, after that of the site.
func (d *Dashboard) languageOptions() []settingsOption {
	options := []settingsOption{{Text: "As the site (" + cmp.Or(d.Locale, locale.English).Name + ")"}}
	for _, l := range locale.All {
		options = append(options, settingsOption{Value: l.Tag, Text: l.Name})
	}
	return options
}

// readLogo takes the logo from the form. A browser empties a file input when the form is shown again, so the logo travels
// on in a hidden input.
func (page *profilePage) readLogo(req *request, update *organizer.ProfileUpdate) (err error) {
	if files := req.uploaded("logo"); len(files) > 0 {
		if update.Logo, err = contentOf(files[0]); err != nil {
			return err
		}
	} else {
		page.RemoveLogo = req.PostFormValue("remove_logo") != ""
		if !page.RemoveLogo {
			update.Logo, _ = base64.StdEncoding.DecodeString(req.PostFormValue("kept_logo"))
		}
	}
	update.RemoveLogo = page.RemoveLogo
	if len(update.Logo) == 0 {
		return nil
	}
	done, err := req.d.Budget.Begin(req.Context(), req.party(), budget.Image, photo.FitBytes(update.Logo))
	if err != nil {
		return err
	}
	defer done()
	if fitted, _, err := photo.FitLogo(update.Logo); err == nil { // the operation reports a mistake with the others
		kind := "png"
		if photo.IsSVG(fitted) {
			kind = "svg+xml"
		}
		update.Logo = fitted
		page.KeptLogo = base64.StdEncoding.EncodeToString(fitted)
		page.Logo = template.URL("data:image/" + kind + ";base64," + page.KeptLogo)
	}
	return nil
}

// sampleEmail shows the saved look in an email, for the frame on the page of the profile.
func (d *Dashboard) sampleEmail(req *request) error {
	b, err := d.Brands.Of(req.Context(), req.User.Organization)
	if err != nil {
		return err
	}
	l := b.Language(d.Locale)
	say := l.ForStaff().Translate
	letter := mail.Letter{Brand: b, Locale: l, Site: d.PublicURL, Subject: say("Your tickets are ready"),
		Greeting: say("Hello Anna,"), Paragraphs: []string{say("Thank you for your order.")}, Note: b.Look(l).OrderNote,
		Buttons: []brand.Link{{Text: say("View my tickets"), URL: "#"}}}
	message, err := letter.To(person.Person{})
	if err != nil {
		return err
	}
	return req.showEmail(message)
}

func (d *Dashboard) sendTestEmail(req *request) error {
	test, err := organizer.SendTestEmail.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	result := notice{Text: "The test email was sent to your address. If you cannot find it, check your spam folder."}
	if !test.Sent {
		result = notice{Text: "The test email was not sent: " + test.Problem + ".", Failed: true}
	}
	return req.redirectTo(req.Settings("/organization"), result)
}

// showEmail sends the HTML form of an email, which may be shown in a frame.
func (req *request) showEmail(m mail.Message) error {
	req.w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src 'self' "+
		req.d.PublicURL+"; base-uri 'none'; form-action 'none'; frame-ancestors 'self'")
	req.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = req.w.Write([]byte(m.HTML)) // fails only if the browser has disconnected
	return nil
}

type translationsPage struct {
	settingsForm
	Language  *locale.Locale
	Languages []*locale.Locale
	Event     string
	Events    []holdfast.EventSummary
	Items     []organizer.Translation // Text is the saved one; each has the input of the same index
}

func (d *Dashboard) translationsPage(req *request) (err error) {
	page := &translationsPage{Language: locale.Find(req.FormValue("language")), Languages: locale.All,
		Event: req.FormValue("event")}
	if page.Language == nil { // most texts are written in the shop's own language
		page.Language = locale.All[1]
		if page.Language == d.Locale {
			page.Language = locale.English
		}
	}
	if page.Events, err = req.newestEvents(page.Event); err != nil {
		return err
	}
	list, err := organizer.ListTranslations.Call(req.Context(), req.caller(),
		organizer.TranslationsRequest{Language: page.Language.Tag, Event: page.Event})
	if err != nil {
		return err
	}
	typed := map[string]string{} // by original, because the list may have changed since the form was loaded
	for i := 0; req.PostForm.Has(fmt.Sprint("original.", i)); i++ {
		text := unixLines(req.PostFormValue(fmt.Sprint("text.", i)))
		if text != unixLines(req.PostFormValue(fmt.Sprint("before.", i))) {
			typed[unixLines(req.PostFormValue(fmt.Sprint("original.", i)))] = text
		}
	}
	update := organizer.TranslationsUpdate{Language: page.Language.Tag}
	page.Items = list.Items
	page.inputOf = map[string]string{}
	for i, item := range list.Items {
		in := &settingsInput{Name: fmt.Sprint("text.", i), Label: item.Original, Value: item.Text}
		if len(item.Original) > 60 || strings.Contains(item.Original, "\n") {
			in.Control = "lines"
		}
		if text, ok := typed[item.Original]; ok {
			in.Value = text
			page.inputOf[fmt.Sprintf("items[%d].text", len(update.Items))] = in.Name
			update.Items = append(update.Items, organizer.Translation{Original: item.Original, Text: text})
		}
		page.Inputs = append(page.Inputs, in)
	}
	if req.Method == http.MethodPost {
		if err = call(req, organizer.UpdateTranslations, update); err == nil {
			return req.saved("Saved. Buyers now see these translations.", "language", page.Language.Tag,
				"event", page.Event)
		}
		page.explain(req, err)
	}
	return req.renderStatus(page.status(), "translations", page)
}
