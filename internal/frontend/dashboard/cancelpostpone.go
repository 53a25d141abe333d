package dashboard

import (
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
)

// datePage shows the forms for postponing, moving or cancelling an event, and the progress of the resulting emails and
// refunds.
func (d *Dashboard) datePage(req *request) error {
	p, err := req.Client.Progress(req.Context(), req.Event.EventRef)
	if err != nil {
		return err
	}
	cancelled := req.Event.Spec.Status == eventspec.StatusCancelled
	// Auto-refresh only when the page shows no forms, because a reload would discard their input.
	busy := !p.Done() && (cancelled || req.Event.Spec.Postponed.FromMs != 0 && req.URL.Query().Has("watch"))
	if busy {
		req.w.Header().Set("Refresh", "2")
	}
	return req.render("date", struct {
		holdfast.RefundProgress
		Cancelled, Busy, Forms bool
		Finished               int64 // orders that need no further mail or refund
	}{p, cancelled, busy, req.hasRole(owners) && !cancelled && !busy, max(0, p.Orders-p.Unprocessed-max(p.RefundsPending,
		p.MailsPending))})
}

func (d *Dashboard) postpone(req *request) error {
	form := orderdesk.NewDate{Starts: req.PostFormValue("starts"), Doors: req.PostFormValue("doors"),
		Ends: req.PostFormValue("ends"), RefundUntil: req.PostFormValue("refund-until")}
	if req.PostFormValue("returns") == "" {
		form.RefundUntil = orderdesk.NoReturns
	}
	to, err := form.Parse(&req.Event.Spec, d.Staff.Now())
	if err == nil {
		err = req.Client.PostponeEvent(req.Context(), req.Event.EventRef, to, client.Confirm(),
			client.IfVersion(req.Event.Version))
	}
	if err != nil {
		return req.redirectWithError("/date", err)
	}
	return req.redirectWithSuccess("/date?watch", orderdesk.DescribeDate(to, req.Event.Spec.TimeZone.Name))
}

func (d *Dashboard) changeVenue(req *request) error {
	venue := organizer.VenueChange{
		Event:   req.Event.Name,
		Name:    req.PostFormValue("name"),
		Address: req.PostFormValue("address"),
		Confirm: true,
	}
	if err := call(req, organizer.ChangeVenue, venue); err != nil {
		return req.redirectWithError("/date", err)
	}
	return req.redirectWithSuccess("/date", "The event has its new venue. Write it into the event's file too.")
}

func (d *Dashboard) cancel(req *request) error {
	if strings.TrimSpace(req.PostFormValue("confirm")) != req.Event.Name {
		return req.redirectWithError(
			"/date",
			apierror.Invalid("confirm", "type %s; nothing was cancelled", req.Event.Name),
		)
	}
	if err := call(
		req,
		organizer.CancelEvent,
		organizer.Cancellation{Event: req.Event.Name, Confirm: true},
	); err != nil {
		return req.redirectWithError("/date", err)
	}
	return req.redirectWithSuccess("/date", "The event is cancelled.")
}
