package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

func (d *Dashboard) controlsPage(req *request) (err error) {
	page := struct {
		Owner bool
		Queue *organizer.Queue // nil if the event has no open queue
		Links []link
	}{Owner: req.hasRole(owners)}
	queue := req.Event.Queue
	if queue != nil && queue.State != holdfast.QueueUnopened && queue.State != holdfast.QueueOver {
		state, err := organizer.GetQueue.Call(req.Context(), req.caller(), req.eventRef())
		if err != nil {
			return err
		}
		page.Queue = &state
	}
	if page.Owner {
		if page.Links, err = d.linksOf(req); err != nil {
			return err
		}
	}
	return req.render("controls", page)
}

// controlForm returns the handler for a form on the controls page. The callback applies the form and returns the
// success message.
func controlForm(apply func(*request) (message string, err error)) func(*request) error {
	return func(req *request) error {
		message, err := apply(req)
		if err != nil {
			return req.redirectWithError("/controls", err)
		}
		return req.redirectWithSuccess("/controls", message)
	}
}

// WaitsToBeOpened reports whether a published date has no schedule that would open its sale.
func (req *request) WaitsToBeOpened() bool {
	e := req.Event
	return e.Sale == holdfast.SaleDraft && !req.IsDraft() && len(e.Spec.Phases) == 0 && e.Spec.Queue.SaleMs == 0
}

// NeedsQueueFirst reports whether the sale has a waiting room that only the organizer can open.
func (req *request) NeedsQueueFirst() bool {
	e := req.Event
	return e.Spec.Queue.Enabled && e.Spec.Queue.OpensMs == 0 && (e.Queue == nil || e.Queue.State == holdfast.QueueUnopened)
}

// openSale opens the sale of this date, or of all dates of its show that wait for that. If there is a waiting room, it first
// only opens that, and then ends its time to join before the draw.
func openSale(req *request) (string, error) {
	dates := []*request{req}
	if req.PostFormValue("dates") == "all" {
		if err := req.loadDates(); err != nil {
			return "", err
		}
		dates = slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { // a season has a sale of its own
			return date.Event.Spec.IsSeason() != req.Event.Spec.IsSeason()
		})
	}
	dates = slices.DeleteFunc(slices.Clone(dates), func(date *request) bool { return !date.WaitsToBeOpened() })
	if len(dates) == 0 {
		return "", apierror.Invalid("", "the sale is open already, follows its schedule, or is not published; nothing was changed")
	}
	action := organizer.EventAction{Event: dates[0].Event.Name}
	if dates[0].NeedsQueueFirst() {
		return "The waiting room is open. Open the sale when you want the positions to be drawn.", call(req, organizer.OpenQueue, action)
	}
	if e := dates[0].Event; e.Queue != nil && e.Queue.State == holdfast.QueueOpen && e.Spec.Queue.DrawMs == 0 {
		if err := call(req, organizer.FreezeQueue, action); err != nil {
			return "", err
		}
	}
	for _, date := range dates {
		if err := call(req, organizer.OpenSale, organizer.EventAction{Event: date.Event.Name}); err != nil {
			return "", err
		}
	}
	if len(dates) > 1 {
		return fmt.Sprintf("The sale is open on %d dates.", len(dates)), nil
	}
	return "The sale is open.", nil
}

func pauseSale(req *request) (string, error) {
	return "The sale is paused. Buyers who hold seats can still pay.",
		call(req, organizer.PauseSale, organizer.EventAction{Event: req.Event.Name})
}

func resumeSale(req *request) (string, error) {
	// Refuse a draft event: OpenSale would publish it and bypass the checks of "holdfast event publish".
	if req.Event.Sale == holdfast.SaleDraft {
		return "", apierror.Invalid("sale", "it is not paused; nothing was changed")
	}
	return "Sales have resumed.", call(req, organizer.OpenSale, organizer.EventAction{Event: req.Event.Name})
}

func pauseQueue(req *request) (string, error) {
	return "The queue is paused. Visitors keep their positions.",
		call(req, organizer.PauseQueue, organizer.EventAction{Event: req.Event.Name})
}

func resumeQueue(req *request) (string, error) {
	return "The queue has resumed.", call(req, organizer.ResumeQueue, organizer.EventAction{Event: req.Event.Name})
}

func setRate(req *request) (string, error) {
	if req.isUntouched("rate") {
		return notChanged, nil
	}
	rate, err := strconv.ParseUint(cmp.Or(req.PostFormValue("rate"), "0"), 10, 32)
	if err != nil {
		return "", apierror.Invalid("rate", "give a whole number of visitors per second; nothing was changed")
	}
	return "The admission rate is set.",
		call(req, organizer.SetQueueRate, organizer.QueueLimit{
			EventAction: organizer.EventAction{Event: req.Event.Name},
			Value:       uint32(rate),
		})
}

func setMessage(req *request) (string, error) {
	if req.isUntouched("message") {
		return notChanged, nil
	}
	text := strings.Join(strings.Fields(req.PostFormValue("message")), " ")
	message := "The waiting room shows your message."
	if text == "" {
		message = "The message is removed."
	}
	return message, call(req, organizer.SetQueueMessage, organizer.QueueMessage{
		EventAction: organizer.EventAction{Event: req.Event.Name},
		Text:        text,
	})
}
