package dashboard

// This file has the page on which an owner writes to the holders of a date, and staff read what was written.

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

type holderEmailPage struct {
	settingsForm
	Cancelled  bool
	ToWaitlist bool
	PerDayMax  int
	Preview    *organizer.Announcement // of the inputs; nil before the first step
	Sent       []organizer.SentEmail   // newest first
}

// holderEmailPage takes two steps: the form leads to a preview, which posts the same words again with a key.
func (d *Dashboard) holderEmailPage(req *request) error {
	page := &holderEmailPage{
		Cancelled:  req.Event.Spec.Status == eventspec.StatusCancelled,
		ToWaitlist: req.FormValue("to") == "waitlist",
		PerDayMax:  holdfast.MessagesPerDayMax,
	}
	page.Inputs = []*settingsInput{
		{Name: "subject", Label: "Subject", Example: "For example: Tonight we start at 20:00"},
		{Name: "text", Label: "Message", Control: "letter",
			Hint: "Plain text. The email adds a greeting, the date, a link to the tickets and your signature."},
	}
	if page.ToWaitlist {
		page.Inputs[1].Hint = "Plain text. The email adds a greeting, the date and your signature."
	}
	if req.PostForm.Has("text") {
		page.fill(req.PostForm)
		sent, err := page.submit(req)
		if err != nil {
			page.explain(req, err)
		} else if sent {
			return req.redirectWithSuccess("/write", "Your email is on its way.")
		}
	}
	sent, err := organizer.ListHolderEmails.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	page.Sent = sent.Items
	slices.Reverse(page.Sent)
	req.allowEmailPreview()
	return req.renderStatus(page.status(), "write", page)
}

func (page *holderEmailPage) submit(req *request) (sent bool, _ error) {
	in := organizer.HolderEmail{
		EventAction: organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()},
		Subject:     req.PostFormValue("subject"),
		Text:        req.PostFormValue("text"),
		Waitlist:    page.ToWaitlist,
		Confirm:     true,
	}
	if in.IdempotencyKey != "" {
		return true, call(req, organizer.EmailHolders, in)
	}
	preview, err := organizer.PreviewHolderEmail.Call(req.Context(), req.caller(), in)
	if err == nil {
		page.Preview = &preview
	}
	return false, err
}

// allowEmailPreview lets a page show an email in a sandboxed frame, which inherits the page's policy. Emails have inline styles.
func (req *request) allowEmailPreview() {
	header := req.w.Header()
	header.Set("Content-Security-Policy", header.Get("Content-Security-Policy")+"; style-src 'self' 'unsafe-inline'; img-src 'self' "+req.d.PublicURL)
}
