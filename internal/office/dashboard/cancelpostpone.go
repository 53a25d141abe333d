package dashboard

import (
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// datePage shows the forms for postponing, relocating or cancelling an event, and the progress of the resulting emails and
// refunds.
func (d *Dashboard) datePage(req *request) error {
	readAhead(req, pagedata.VoucherShop, req.eventRef())
	p, err := organizer.GetProgress.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	cancelled := req.Event.Spec.Status == eventspec.StatusCancelled
	// Auto-refresh only when the page shows no forms, because a reload would discard their input.
	busy := !p.Done() && (cancelled || req.Event.Spec.Postponed.FromMs != 0 && req.URL.Query().Has("watch"))
	if busy && req.Method == http.MethodGet {
		req.w.Header().Set("Refresh", "2")
	}
	return req.render("date", struct {
		holdfast.RefundProgress
		Cancelled, Busy, Forms bool
		Draft                  bool  // it is edited or deleted instead
		Finished               int64 // orders that need no further email or refund
	}{p, cancelled, busy, req.hasRole(owners) && !cancelled && !busy, req.Event.Spec.Status == eventspec.StatusDraft,
		max(0, p.Orders-p.Unprocessed-max(p.RefundsPending,
			p.EmailsPending))})
}

// refuseOnDatePage shows the date page with a refused form as it was sent. Its text may be too long for a redirect.
func (req *request) refuseOnDatePage(err error) error {
	req.Notice = req.refusal(err)
	return req.d.datePage(req)
}

// A change that emails all buyers takes two steps. Its form leads to a page with the email and the amounts, and that page
// posts the same fields again, with a key.

// announcePage is the data of announce.html.
type announcePage struct {
	organizer.Announcement
	Path, Question, Button string
	Form                   url.Values
}

// Back returns the query with which the date page shows the form as it was sent.
func (p announcePage) Back() template.URL { return template.URL(p.Form.Encode()) }

// announce shows the page that asks, or else makes the change. done answers after the change.
func announce[In any](req *request, page announcePage, confirmed bool,
	preview organizer.Operation[In, organizer.Announcement], change organizer.Operation[In, organizer.Event], in In,
	done func() error) (err error) {
	if confirmed {
		err = call(req, change, in)
	} else {
		page.Announcement, err = preview.Call(req.Context(), req.caller(), in)
	}
	switch {
	case err != nil:
		return req.refuseOnDatePage(err)
	case confirmed:
		return done()
	}
	if len(page.Dates) > 0 { // the page lists them by their labels
		if err := req.loadDates(); err != nil {
			return err
		}
		for i, name := range page.Dates {
			page.Dates[i] = req.labelOfDate(name)
		}
	}
	req.allowEmailPreview()
	return req.render("announce", page)
}

func (d *Dashboard) postpone(req *request) error {
	in := organizer.Postponement{
		EventAction: organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()},
		Confirm:     true,
		Starts:      req.PostFormValue("starts"),
		Doors:       req.PostFormValue("doors"),
		Ends:        req.PostFormValue("ends"),
		RefundUntil: req.PostFormValue("refund-until"),
		Text:        req.PostFormValue("postpone-text"),
	}
	if req.PostFormValue("day-only") != "" {
		in.Starts, _, _ = strings.Cut(in.Starts, "T")
	}
	if req.PostFormValue("returns") == "" {
		in.RefundUntil = organizer.NoReturns
	}
	page := announcePage{Path: "postpone", Question: "Postpone the event?", Button: "Postpone and notify buyers",
		Form: req.fields("starts", "day-only", "doors", "ends", "returns", "refund-until", "postpone-text")}
	return announce(req, page, in.IdempotencyKey != "", organizer.PreviewPostponement, organizer.PostponeEvent, in,
		func() error { return req.redirectWithSuccess("/date?watch", "The event has its new date.") })
}

func (req *request) venueFields() url.Values {
	venue := req.Event.Spec.Details.Venue
	return url.Values{"name": {venue.Name}, "city": {venue.City}, "address": {venue.Address}}
}

// VenueBefore returns the hidden fields of the forms that change the venue.
func (req *request) VenueBefore() url.Values { return beforeFields(req.venueFields()) }

func (d *Dashboard) changeVenue(req *request) error {
	key := req.formKey()
	if err := req.mergeForm(req.venueFields()); err != nil {
		return req.refuseOnDatePage(err)
	}
	in := organizer.VenueChange{
		EventAction: organizer.EventAction{Event: req.Event.Name, IdempotencyKey: key},
		Confirm:     true,
		Name:        req.PostFormValue("name"),
		City:        new(req.PostFormValue("city")),
		Address:     req.PostFormValue("address"),
	}
	page := announcePage{Path: "venue", Question: "Change the venue?", Button: "Change the venue and notify buyers",
		Form: req.fields("name", "city", "address")}
	maps.Copy(page.Form, req.VenueBefore())
	return announce(req, page, in.IdempotencyKey != "", organizer.PreviewVenueChange, organizer.ChangeVenue, in,
		func() error {
			return req.redirectWithSuccess("/date", "The event has its new venue. Write it into the event's file too.")
		})
}

func (d *Dashboard) cancel(req *request) error {
	in := organizer.Cancellation{
		EventAction: organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()},
		Confirm:     true,
		Text:        req.PostFormValue("cancel-text"),
		AllDates:    req.PostFormValue("all-dates") != "",
	}
	if text := req.PostFormValue("credit-days"); text != "" {
		days, err := strconv.ParseUint(text, 10, 8)
		if err != nil {
			return req.refuseOnDatePage(apierror.Invalid("credit-days", "give 0 to %d days; nothing was cancelled", holdfast.CreditChoiceDaysMax))
		}
		in.CreditDays = uint8(days)
	}
	page := announcePage{Path: "cancel", Question: "Cancel the event?", Button: "Cancel and refund all orders",
		Form: req.fields("cancel-text", "all-dates", "credit-days")}
	success := "The event is cancelled."
	if len(req.Event.Seasons) > 0 && !in.AllDates {
		page.Button = "Cancel and refund this game"
	}
	if in.AllDates {
		page.Question = "Cancel all coming dates of the show?"
		success = "All coming dates are cancelled. Each date shows the progress of its own refunds."
	}
	confirmed := req.PostForm.Has("confirm")
	if confirmed && strings.TrimSpace(req.PostFormValue("confirm")) != req.Event.Name {
		return req.refuseOnDatePage(apierror.Invalid("", "the confirmation is for another event; nothing was cancelled"))
	}
	return announce(req, page, confirmed, organizer.PreviewCancellation, organizer.CancelEvent, in,
		func() error { return req.redirectWithSuccess("/date", success) })
}
