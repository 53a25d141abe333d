package dashboard

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/fsm/command"
)

func (d *Dashboard) controlsPage(q *request) (err error) {
	page := struct {
		Owner bool
		Queue *client.Queue // nil if the event has no open queue
		Links []link
	}{Owner: q.is(owners)}
	if queue := q.Event.Queue; queue != nil && queue.State != holdfast.QueueClosed && queue.State != holdfast.QueueOver {
		state, err := q.Client.Queue(q.Context(), q.Event.EventRef)
		if err != nil {
			return err
		}
		page.Queue = &state
	}
	if page.Owner {
		if page.Links, err = d.linksOf(q); err != nil {
			return err
		}
	}
	return q.render("controls", page)
}

// control returns the handler for a form on the controls page. change applies the form and returns the success message.
func control(change func(*request) (done string, err error)) func(*request) error {
	return func(q *request) error {
		done, err := change(q)
		if err != nil {
			return q.refused("/controls", err)
		}
		return q.done("/controls", done)
	}
}

func pauseSale(q *request) (string, error) {
	return "The sale is paused. Buyers who hold seats can still pay.", q.Client.PauseSale(q.Context(), q.Event.EventRef)
}

func resumeSale(q *request) (string, error) {
	if q.Event.Sale == holdfast.SaleDraft { // OpenSale would publish it without the checks of "event publish"
		return "", apierror.Invalid("sale", "it is not paused; nothing was changed")
	}
	return "The sale continues.", q.Client.OpenSale(q.Context(), q.Event.EventRef)
}

func pauseQueue(q *request) (string, error) {
	return "Admission is paused. Visitors keep their positions.",
		q.Client.SetQueue(q.Context(), q.Event.EventRef, command.QueuePause, 0)
}

func resumeQueue(q *request) (string, error) {
	return "Admission continues.", q.Client.SetQueue(q.Context(), q.Event.EventRef, command.QueueResume, 0)
}

func setRate(q *request) (string, error) {
	rate, err := strconv.ParseUint(cmp.Or(q.PostFormValue("rate"), "0"), 10, 32)
	if err != nil {
		return "", apierror.Invalid("rate", "give a whole number of visitors per second; nothing was changed")
	}
	return "The admission rate is set.", q.Client.SetQueue(q.Context(), q.Event.EventRef, command.QueueRate, uint32(rate))
}

func setMessage(q *request) (string, error) {
	text, done := strings.Join(strings.Fields(q.PostFormValue("message")), " "), "The waiting room shows your message."
	if text == "" {
		done = "The message is removed."
	}
	return done, q.Client.SetQueueMessage(q.Context(), q.Event.EventRef, text)
}

func blockSeats(q *request) (string, error) {
	var seats []holdfast.SeatIndex
	for name := range strings.Lines(q.PostFormValue("seats")) {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		found, err := q.Event.Layout.FindSeats(name)
		if err != nil {
			return "", apierror.Invalid("seats", "%v; nothing was changed", err)
		}
		if seats = append(seats, found...); len(seats) > holdfast.UnitsPerBlockMax {
			return "", apierror.Invalid("seats", "at most %d at once; nothing was changed", holdfast.UnitsPerBlockMax)
		}
	}
	if q.PostFormValue("unblock") != "" {
		return "Seats back on sale: " + count(len(seats)) + ".", q.Client.Unblock(q.Context(), q.Event.EventRef, seats...)
	}
	err := q.Client.Block(q.Context(), q.Event.EventRef, seats...)
	if refusal, ok := errors.AsType[*client.Refusal](err); ok && len(refusal.Unavailable) > 0 {
		err = apierror.Invalid("seats", "%s is held or sold; nothing was changed",
			q.Event.Layout.Label(refusal.Unavailable[0]))
	}
	return "Seats blocked: " + count(len(seats)) + ".", err
}
