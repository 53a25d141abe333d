package dashboard

// This file has the table of each date's allocations, on which an owner holds and releases tickets for one night.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

func (d *Dashboard) holdsPage(req *request) error {
	all, err := organizer.ListAllocations.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	page := struct {
		organizer.AllocationList
		Total view.HoldLine
	}{AllocationList: all}
	for _, line := range all.Items {
		page.Total.Held += line.Held
		page.Total.Issued += line.Issued
		page.Total.Released += line.Released
	}
	return req.render("holds", page)
}

// changeHolds sets how many tickets an allocation holds on req.Event, as the editor's step Allocations would.
func (d *Dashboard) changeHolds(req *request) error {
	if req.isUntouched("held") && !req.PostForm.Has("release") {
		return req.redirectWithSuccess("/holds", notChanged)
	}
	name := req.PostFormValue("allocation")
	typed := strings.TrimSpace(req.PostFormValue("held"))
	if req.PostForm.Has("release") {
		typed = "0"
	}
	held, err := strconv.Atoi(typed)
	if err != nil || held < 0 {
		return req.redirectWithError("/holds", apierror.Invalid("held", "give a whole number; nothing was changed"))
	}
	if err := req.setHeld(name, held); err != nil {
		return req.redirectWithError("/holds", err)
	}
	all, err := organizer.ListAllocations.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	holds := 0
	for _, line := range all.Items {
		if line.Event == req.Event.Name && line.Name == name {
			holds = line.Held
		}
	}
	if holds > held {
		return req.redirectWithError("/holds", apierror.Invalid("", "“%s” still holds %s on this date: tickets in baskets "+
			"and payment links cannot be released. Try again when those have ended", name, count(holds)))
	}
	return req.redirectWithSuccess("/holds", fmt.Sprintf("“%s” now holds %s on this date. The other dates are unchanged.", name, count(holds)))
}

func (req *request) setHeld(allocation string, held int) error {
	refuse := func(reason string) error { return apierror.Invalid("", "%s; nothing was changed", reason) }
	if req.Event.IsPast() {
		return refuse("this date is over or cancelled")
	}
	stored, err := pagedata.File.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	form, err := eventform.New(eventform.Allocations, stored.File, req.Event.Name)
	if err != nil {
		return err
	}
	form.SetHeld(allocation, held)
	if err := req.setSeats(form); err != nil {
		return err
	}
	file, ok := req.build(form)
	if !ok {
		return refuse(form.Mistakes()[0].Text)
	}
	file.SkipDefaults = eventfile.AllDefaults()
	review, err := req.applyIf(file, nil, stored.Version, func(r *review) bool { return len(r.Warnings)+len(r.Impacts) == 0 })
	if review != nil {
		return refuse(strings.Join(append(review.Warnings, "try again, or use the seat map"), "; "))
	}
	return err
}

// setSeats tells a form the states of the seats on the dates that it changes.
func (req *request) setSeats(form *eventform.Form) error {
	if err := req.loadDates(); err != nil {
		return err
	}
	dates := slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool {
		return date.Event.ID != req.Event.ID && !slices.Contains(form.ChosenDates(), date.Event.Name)
	})
	states := make([][]holdfast.SeatState, len(dates))
	err := parallel.Each(len(dates), func(i int) (err error) {
		if e := dates[i].Event; e.Orders+e.Holds+e.Total.Blocked > 0 {
			states[i], err = pagedata.Seats.Call(req.Context(), req.caller(), dates[i].eventRef())
		}
		return err
	})
	for i, date := range dates {
		if states[i] != nil {
			form.SetSeats(date.Event.Name, &date.Event.Spec, date.Event.Layout, states[i])
		}
	}
	return err
}
