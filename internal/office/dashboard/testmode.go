package dashboard

import (
	"mime"
	"net/http"
	"regexp"
	"strconv"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has what a shop offers in test mode: an example event, and a page with the emails that were not sent.

// TestMode reports whether the shop's payments move no money.
func (req *request) TestMode() bool { return req.d.TestMode }

// KeepsEmail reports whether emails are shown in the dashboard instead of being sent.
func (req *request) KeepsEmail() bool { return req.d.Mailbox != nil }

// ReadsEmail reports whether the signed-in user may open the page of kept emails.
func (req *request) ReadsEmail() bool {
	if !req.KeepsEmail() || !req.IsOwner() {
		return false
	}
	ownsAll, err := req.d.Staff.OwnsEveryOrganization(req.Context(), req.users)
	return err == nil && ownsAll
}

// IsOwner reports whether the signed-in user is an owner.
func (req *request) IsOwner() bool { return req.hasRole(owners) }

// AllowsExample reports whether the signed-in user may publish the example event.
func (req *request) AllowsExample() bool { return req.d.AllowExample && req.IsOwner() }

// publishExample puts the example theatre on sale for the user's organization. Repeating it completes an attempt that
// was interrupted.
func (d *Dashboard) publishExample(req *request) error {
	if !d.AllowExample {
		return apierror.NotFound("example event: only a shop with the built-in payment sandbox has one")
	}
	f, err := eventfile.ParseIn(eventexample.Files, "the example", eventexample.Theatre)
	if err != nil {
		return err
	}
	// Without its presale, waiting room and questions, a newcomer has a ticket at once.
	f.Spec.Phases = nil
	f.Spec.Queue = eventspec.QueueRules{}
	f.Spec.Questions = nil
	f.Spec.Name = req.User.Organization + "-example"
	f.Spec.Organization = req.User.Organization
	in, err := fileRequest(&f)
	if err == nil {
		err = call(req, organizer.CreateEvent, in)
	}
	if err == nil {
		err = call(req, organizer.OpenSale, organizer.EventAction{Event: f.Spec.Name})
	}
	if err != nil {
		return err
	}
	http.Redirect(req.w, req.Request, Path+"/", http.StatusSeeOther)
	return nil
}

var errEmailPage = apierror.New(http.StatusForbidden, "denied",
	"the emails hold the tickets and sign-in codes of all organizations, so only a person who owns all of them may read them")

// letter is a kept email, with its text split so that the page can show links.
type letter struct {
	mail.Kept
	Parts []letterPart
}

type letterPart struct{ Text, Link string }

var linkInText = regexp.MustCompile(`https?://\S+`)

// emailPage shows the kept emails. Anyone can have a sign-in code emailed to any member of staff, so a reader of this page
// can sign in as any of them. It is therefore only for people who gain no right by that.
func (d *Dashboard) emailPage(req *request) error {
	if d.Mailbox == nil {
		return apierror.NotFound("page of emails: this shop does not keep its emails")
	}
	ownsAll, err := d.Staff.OwnsEveryOrganization(req.Context(), req.users)
	if err != nil {
		return err
	}
	if !ownsAll {
		return errEmailPage
	}
	var letters []letter
	for _, kept := range d.Mailbox.Messages() {
		if req.FormValue("show") == strconv.FormatInt(kept.At.UnixNano(), 10) {
			if name := req.FormValue("file"); name != "" {
				return req.sendAttachment(kept.Message, name)
			}
			return req.showEmail(kept.Message)
		}
		l := letter{Kept: kept}
		links := append(linkInText.FindAllString(kept.Text, -1), "")
		for i, text := range linkInText.Split(kept.Text, -1) {
			l.Parts = append(l.Parts, letterPart{text, links[i]})
		}
		letters = append(letters, l)
	}
	return req.render("email", struct {
		Letters []letter
		Max     int
	}{letters, mail.MailboxMax})
}

// sendAttachment answers with the file of this name that an email has attached.
func (req *request) sendAttachment(m mail.Message, name string) error {
	for _, a := range m.Attachments() {
		if a.Name == name {
			req.w.Header().Set("Content-Type", a.MediaType)
			req.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
			_, _ = req.w.Write(a.Data) // fails only if the browser has disconnected
			return nil
		}
	}
	return apierror.NotFound("attachment")
}
