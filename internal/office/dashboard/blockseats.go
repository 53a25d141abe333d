package dashboard

// This file has the page on which staff take seats off sale, and put them back.

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

const blockPath = "/block"

func (d *Dashboard) blockPage(req *request) error {
	states, err := pagedata.Seats.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	blocked := req.Locale().Text("Blocked")
	taken := req.Locale().Text("Sold or in a basket")
	page := struct {
		Legend []legendEntry
		Map    *seatMap
	}{Legend: []legendEntry{{"heat0", req.Locale().Text("Available")}, {"heat4", blocked}, {"taken", taken}}}
	page.Map, err = req.newSeatMap(&req.Event.Spec, req.Event.Layout, func(seat holdfast.SeatIndex) seatLook {
		switch {
		case int(seat) >= len(states), states[seat] == holdfast.Available:
			return seatLook{}
		case states[seat] == holdfast.Blocked:
			return seatLook{Class: "heat4", Note: blocked}
		}
		return seatLook{Note: taken, Disabled: true}
	})
	if err != nil {
		return err
	}
	return req.render("block", page)
}

// blockSeats blocks or unblocks the seats that are marked on the map, and those that are listed by their names.
func (d *Dashboard) blockSeats(req *request) error {
	marked, err := req.markedSeats(req.Event.Layout)
	back := blockPath + "?" + url.Values{"part": req.PostForm["part"]}.Encode()
	if err != nil {
		return req.redirectWithError(back, err)
	}
	var names []string
	for _, seat := range marked {
		name, _ := req.Event.Layout.SeatName(seat)
		names = append(names, name.String())
	}
	for name := range strings.Lines(req.PostFormValue("seats")) {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return req.redirectWithError(back, apierror.Invalid("", "select seats on the map first; nothing was changed"))
	}
	op := organizer.BlockSeats
	if req.PostFormValue("unblock") != "" {
		op = organizer.UnblockSeats
	}
	// One call, so that all seats change or none.
	after, err := op.Call(req.Context(), req.caller(),
		organizer.SeatsRequest{EventAction: organizer.EventAction{Event: req.Event.Name}, Seats: slices.Compact(names)})
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && len(refusal.Unavailable) > 0 {
		err = apierror.Invalid("seats", "%s is held or sold; nothing was changed", req.Event.Layout.Label(refusal.Unavailable[0]))
	}
	more := after.Total.Blocked - req.Event.Total.Blocked
	switch {
	case err != nil:
		return req.redirectWithError(back, err)
	case op == organizer.UnblockSeats:
		return req.redirectWithSuccess(back, "Seats back on sale: "+count(max(-more, 0))+".")
	}
	return req.redirectWithSuccess(back, "Seats blocked: "+count(max(more, 0))+".")
}
