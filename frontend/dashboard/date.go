package dashboard

import (
	"strings"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// datePage shows the forms that postpone and cancel an event, and the progress of the mails and refunds.
func (d *Dashboard) datePage(q *request) error {
	p, err := q.Client.Progress(q.Context(), q.Event.EventRef)
	if err != nil {
		return err
	}
	cancelled := q.Event.Spec.Stage == command.StageCancelled
	// Auto-refresh only when the page shows no forms, because a reload would discard their input.
	busy := !p.Done() && (cancelled || q.Event.Spec.Postponed.FromMs != 0 && q.URL.Query().Has("watch"))
	if busy {
		q.w.Header().Set("Refresh", "2")
	}
	return q.render("date", struct {
		holdfast.Progress
		Cancelled, Busy, Forms bool
		Finished               int64
	}{p, cancelled, busy, q.is(owners) && !cancelled && !busy, max(0, p.Orders-p.Waiting-max(p.RefundsPending,
		p.MailsPending))})
}

func (d *Dashboard) postpone(q *request) error {
	form := orderdesk.NewDate{Starts: q.PostFormValue("starts"), Doors: q.PostFormValue("doors"),
		Ends: q.PostFormValue("ends"), RefundUntil: q.PostFormValue("refund-until")}
	if q.PostFormValue("returns") == "" {
		form.RefundUntil = orderdesk.NoReturns
	}
	to, err := form.Parse(&q.Event.Spec, d.Staff.Now())
	if err == nil {
		err = q.Client.PostponeEvent(q.Context(), q.Event.EventRef, to)
	}
	if err != nil {
		return q.refused("/date", err)
	}
	return q.done("/date?watch", "The event has its new date.")
}

func (d *Dashboard) cancel(q *request) error {
	if strings.TrimSpace(q.PostFormValue("confirm")) != q.Event.Name {
		return q.refused("/date", apierror.Invalid("confirm", "type %s; nothing was cancelled", q.Event.Name))
	}
	if err := q.Client.CancelEvent(q.Context(), q.Event.EventRef); err != nil {
		return q.refused("/date", err)
	}
	return q.done("/date", "The event is cancelled.")
}
