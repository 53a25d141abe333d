package dashboard

// This file has the page on which an owner holds and releases tickets for one night: by their number, or on the seat map.

import (
	"fmt"
	"net/url"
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

// holdsView is the data of holds.html.
type holdsView struct {
	Lines []organizer.DateAllocation // of the opened date
	Total view.HoldLine              // of Lines

	Names  []string    // of all allocations
	Dates  []dateHolds // of a show
	OfShow dateHolds   // their sums

	Map    *seatMap // nil unless the reader can change numbered seats
	Legend []legendEntry
	Digest string // see eventform.Form.SeatingPlanDigest
}

// dateHolds is one line of the table of all dates.
type dateHolds struct {
	Event, Label string
	Lines        []*organizer.DateAllocation // for each of holdsView.Names; nil if the date lacks it
	Total        view.HoldLine
}

func (d *Dashboard) holdsPage(req *request) error {
	spec := &req.Event.Spec
	hasAllocations := len(spec.Allocations) > min(1, int(spec.Accessible.Allocation))
	hasMap := req.IsOwner() && hasAllocations && spec.HasSeats() && !spec.IsSeason() && !req.Event.IsPast()
	readAhead(req, pagedata.Dates, req.eventRef())
	if hasMap {
		readAhead(req, pagedata.File, req.eventRef())
		req.readSeatsAhead()
	}
	all, err := organizer.ListAllocations.Call(req.Context(), req.caller(), req.eventRef())
	if err == nil {
		err = req.loadDates()
	}
	if err != nil {
		return err
	}
	page := req.newHoldsView(all.Items)
	if hasMap && slices.ContainsFunc(page.Lines, func(line organizer.DateAllocation) bool { return line.CanChange }) {
		form, _, err := req.allocationsForm()
		if err == nil {
			page.Digest = form.SeatingPlanDigest()
			page.Legend, page.Map, err = req.drawAllocations(form)
		}
		if err != nil {
			return err
		}
	}
	return req.render("holds", page)
}

func (req *request) newHoldsView(lines []organizer.DateAllocation) (page holdsView) {
	for _, line := range lines {
		if !slices.Contains(page.Names, line.Name) {
			page.Names = append(page.Names, line.Name)
		}
		if line.Event == req.Event.Name {
			page.Lines = append(page.Lines, line)
			addHolds(&page.Total, line.HoldLine)
		}
	}
	if !req.IsShow() {
		return page
	}
	for range page.Names {
		page.OfShow.Lines = append(page.OfShow.Lines, &organizer.DateAllocation{})
	}
	for i, line := range lines {
		if i == 0 || line.Event != lines[i-1].Event {
			page.Dates = append(page.Dates, dateHolds{Event: line.Event, Label: req.labelOfDate(line.Event),
				Lines: make([]*organizer.DateAllocation, len(page.Names))})
		}
		date := &page.Dates[len(page.Dates)-1]
		column := slices.Index(page.Names, line.Name)
		date.Lines[column] = &line
		addHolds(&date.Total, line.HoldLine)
		addHolds(&page.OfShow.Lines[column].HoldLine, line.HoldLine)
		addHolds(&page.OfShow.Total, line.HoldLine)
	}
	return page
}

func addHolds(sum *view.HoldLine, line view.HoldLine) {
	sum.Held += line.Held
	sum.Issued += line.Issued
	sum.Released += line.Released
}

// changeHolds sets how many tickets an allocation holds on req.Event, as the editor's step Allocations would.
func (d *Dashboard) changeHolds(req *request) error {
	if req.PostFormValue("move") != "" {
		return req.moveMarkedSeats()
	}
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
	if err := req.editHolds(func(form *eventform.Form) { form.SetHeld(name, held) }); err != nil {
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

// moveMarkedSeats gives the seats that are marked on the map to an allocation, or releases them.
func (req *request) moveMarkedSeats() error {
	back := "/holds?" + url.Values{"part": req.PostForm["part"]}.Encode()
	if len(req.PostForm["seat"]) == 0 {
		return req.redirectWithError(back, apierror.Invalid("", "select seats on the map first; nothing was changed"))
	}
	name := req.PostFormValue("allocation")
	if req.PostFormValue("move") == "release" {
		name = ""
	}
	moved := 0
	err := req.editHolds(func(form *eventform.Form) {
		seats, err := req.markedSeats(form.Spec().FreshLayout())
		if err != nil {
			form.Fail("", "the seating plan has no such seat")
		}
		for _, seat := range seats {
			a := form.OpenedAllocations()[seat]
			if a == holdfast.Public && name != "" || a != holdfast.Public && form.Spec().AllocationName(a) != name {
				moved++
			}
		}
		form.MoveSeats(seats, name, req.PostFormValue("seating"))
	})
	switch {
	case err != nil:
		return req.redirectWithError(back, err)
	case name == "":
		return req.redirectWithSuccess(back, fmt.Sprintf("Seats released on this date: %s.", count(moved)))
	}
	return req.redirectWithSuccess(back, fmt.Sprintf("Seats added to “%s” on this date: %s.", name, count(moved)))
}

// allocationsForm returns the editor's form for the allocations of req.Event, and the version of its file.
func (req *request) allocationsForm() (*eventform.Form, uint32, error) {
	stored, err := pagedata.File.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return nil, 0, err
	}
	form, err := eventform.New(eventform.Allocations, stored.File, req.Event.Name, req.Locale())
	return form, stored.Version, err
}

// editHolds applies what edit does to that form, unless it has side effects that would need a review.
func (req *request) editHolds(edit func(*eventform.Form)) error {
	refuse := func(reason string) error { return apierror.Invalid("", "%s; nothing was changed", reason) }
	if req.Event.IsPast() {
		return refuse("this date is over or cancelled")
	}
	form, version, err := req.allocationsForm()
	if err != nil {
		return err
	}
	edit(form)
	if err := req.setSeats(form); err != nil {
		return err
	}
	file, ok := req.build(form)
	if !ok {
		return refuse(form.Mistakes()[0].Text)
	}
	file.SkipDefaults = eventfile.AllDefaults()
	review, err := req.applyIf(change{file: file, version: version}, func(r *review) bool { return len(r.Warnings)+len(r.Impacts) == 0 })
	if review != nil {
		return refuse(strings.Join(append(review.Warnings, "try again, or use the editor"), "; "))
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
	return req.setSeatsOf(form, dates)
}

// readSeatsAhead starts the read that setSeatsOf needs for req.Event.
func (req *request) readSeatsAhead() {
	if req.hasUnavailableSeats() {
		readAhead(req, pagedata.Seats, req.eventRef())
	}
}

func (req *request) hasUnavailableSeats() bool {
	return req.Event.Orders+req.Event.Holds+req.Event.Total.Blocked > 0
}

func (req *request) setSeatsOf(form *eventform.Form, dates []*request) error {
	states := make([][]holdfast.SeatState, len(dates))
	err := parallel.Each(len(dates), func(i int) (err error) {
		if dates[i].hasUnavailableSeats() {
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
