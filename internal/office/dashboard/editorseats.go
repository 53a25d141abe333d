package dashboard

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/planeditor"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file opens and saves the seating plan of an event in the editor, with the seats that its dates have blocked.

// editSeats serves the step Seats.
func (e *editor) editSeats(req *request) (err error) {
	start := planStart{Version: organization.NewSavedPlan("", e.Spec()).Version()}
	if req.Method == http.MethodPost {
		return req.answerPlanRequest(func(d *planeditor.Drawing, plan *eventspec.Spec) (planAnswer, error) {
			if req.PostFormValue("version") != start.Version {
				return planAnswer{}, errPlanChanged
			}
			return e.saveDrawing(req, d, plan)
		})
	}
	if start.OrderIsFixed, err = req.saleHasBegun(e.Form); err != nil {
		return err
	}
	if start.Drawing, err = req.openDrawing(e.Spec()); err != nil {
		return err
	}
	start.FixedTiers = len(start.Drawing.Tiers)
	start.Drawing.ByStage = start.Drawing.ByStage && !start.OrderIsFixed
	states, err := req.statesByName(req.Event)
	if err != nil {
		return err
	}
	start.Drawing.EachSeat(func(name eventspec.SeatName, marks *planeditor.Marks) {
		*marks &^= planeditor.Blocked // the date may have unblocked a seat that its plan blocks
		if state := states[name]; state == holdfast.Blocked {
			*marks |= planeditor.Blocked
		} else if isTaken(state) {
			*marks |= planeditor.Taken
		}
	})
	return req.render("planeditor", &planPage{editor: e, Title: eventinfo.Title(&req.Event.Spec), Back: req.Base() + "/edit/seating", Start: start})
}

// saveDrawing saves a plan for the chosen dates, or asks for a review. Then it blocks and unblocks seats. What is
// blocked on all dates of the plan becomes a part of it, so that later dates get it too.
func (e *editor) saveDrawing(req *request, d *planeditor.Drawing, plan *eventspec.Spec) (planAnswer, error) {
	var block, unblock []eventspec.SeatName
	d.EachSeat(func(name eventspec.SeatName, marks *planeditor.Marks) {
		if *marks&planeditor.BlockChanged != 0 && *marks&planeditor.Blocked != 0 {
			block = append(block, name)
		} else if *marks&planeditor.BlockChanged != 0 {
			unblock = append(unblock, name)
		}
	})
	e.Read(req.PostForm)
	if err := e.checkBlocks(req, block, unblock); err != nil {
		return planAnswer{}, err
	}
	chosen := e.ChosenDates()
	isLeftOut := func(date eventspec.Date) bool { return e.HasPlan(date.Name) && !slices.Contains(chosen, date.Name) }
	var err error
	refusal := req.draw(plan, func() {
		if d.SetPlanBlocks(e.Spec(), !slices.ContainsFunc(e.dates, isLeftOut)) {
			plan, err = d.Plan()
		}
	})
	if refusal != nil || err != nil {
		return planAnswer{}, cmp.Or(refusal, errDrawing(err))
	}
	if organization.NewSavedPlan("", plan).Version() != req.PostFormValue("version") {
		e.Drawn = &eventform.DrawnPlan{Spec: plan, Renamed: d.Renamed()}
		if !e.save(req) {
			return e.reviewOrMistakes(req)
		}
	}
	done, err := e.changeBlocks(req, block, unblock)
	n := notice{Text: "The seating plan is saved." + done}
	if err != nil {
		n = notice{Failed: true, Text: "The seating plan is saved, but its blocked seats may not be: check them. " + sentence(req.explain(err))}
	}
	req.setNotice(n)
	return planAnswer{Location: req.Base() + "/edit/seats"}, nil
}

// reviewOrMistakes returns why a drawing is not saved yet.
func (e *editor) reviewOrMistakes(req *request) (planAnswer, error) {
	if e.Review == nil {
		var texts []string
		for _, mistake := range e.Mistakes() {
			texts = append(texts, strings.TrimPrefix(mistake.Label+": "+mistake.Text, ": "))
		}
		return planAnswer{}, errDrawing(errors.New(strings.Join(texts, ". ")))
	}
	var html strings.Builder
	req.Data = e
	err := req.executePart(&html, "planeditor", "review", req)
	return planAnswer{Review: html.String()}, err
}

// statesByName returns the state of each seat of a date that is not available.
func (req *request) statesByName(date *view.Event) (map[eventspec.SeatName]holdfast.SeatState, error) {
	byName := map[eventspec.SeatName]holdfast.SeatState{}
	states, err := pagedata.Seats.Call(req.Context(), req.caller(), organizer.EventRef{Event: date.Name})
	for seat, state := range states {
		if state != holdfast.Available {
			name, _ := date.Layout.SeatName(holdfast.SeatIndex(seat))
			byName[name] = state
		}
	}
	return byName, err
}

func isTaken(state holdfast.SeatState) bool {
	return state == holdfast.Held || state == holdfast.Paying || state == holdfast.Sold
}

// saleHasBegun reports whether a date with the form's seating plan has been on sale, or has a waiting room that is open.
func (req *request) saleHasBegun(form *eventform.Form) (bool, error) {
	err := req.loadDates()
	return slices.ContainsFunc(req.Dates, func(date *request) bool {
		e := date.Event
		isInUse := e.Sale != holdfast.SaleDraft || e.Orders+e.Holds > 0 || e.Queue != nil && e.Queue.State != holdfast.QueueUnopened
		return isInUse && (e.ID == req.Event.ID || form.HasPlan(e.Name))
	}), err
}

// chosenDates returns the dates that the form changes, after req.loadDates.
func (e *editor) chosenDates(req *request) []*request {
	chosen := e.ChosenDates()
	if len(e.dates) == 0 {
		chosen = []string{req.Event.Name}
	}
	return slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { return !slices.Contains(chosen, date.Event.Name) })
}

// checkBlocks refuses to block seats that buyers have on any chosen date, because each date takes a command of its own.
func (e *editor) checkBlocks(req *request, block, unblock []eventspec.SeatName) error {
	const seatsMax = 10_000
	if err := req.loadDates(); err != nil {
		return err
	}
	dates := e.chosenDates(req)
	switch {
	case len(dates) == 0:
		return errDrawing(errors.New("tick at least one date"))
	case len(block)+len(unblock) > seatsMax:
		return errDrawing(fmt.Errorf("block at most %s seats at a time, or keep them back in an allocation", count(seatsMax)))
	case len(block) == 0:
		return nil
	}
	for _, date := range dates {
		states, err := req.statesByName(date.Event)
		if err != nil {
			return err
		}
		if at := slices.IndexFunc(block, func(name eventspec.SeatName) bool { return isTaken(states[name]) }); at >= 0 {
			return errDrawing(fmt.Errorf("%s cannot be blocked: it is held or sold on %s",
				block[at], eventinfo.DateLabel(&date.Event.Spec, locale.English)))
		}
	}
	return nil
}

// changeBlocks blocks and unblocks seats on each chosen date, and returns sentences about that.
func (e *editor) changeBlocks(req *request, block, unblock []eventspec.SeatName) (done string, _ error) {
	dates := e.chosenDates(req)
	for i, seats := range [][]eventspec.SeatName{block, unblock} {
		if len(seats) == 0 {
			continue
		}
		op := organizer.BlockSeats
		verb := "Blocked"
		if i == 1 {
			op = organizer.UnblockSeats
			verb = "No longer blocked"
		}
		var names []string
		for _, seat := range seats {
			names = append(names, seat.String())
		}
		for _, date := range dates {
			for some := range slices.Chunk(names, seatsPerCall(op.Row, names)) {
				request := organizer.SeatsRequest{EventAction: organizer.EventAction{Event: date.Event.Name}, Seats: some}
				if _, err := op.Call(req.Context(), req.caller(), request); err != nil {
					return "", err
				}
			}
		}
		done += fmt.Sprintf(" %s: %s", verb, seatCount(len(names)))
		if len(dates) > 1 {
			done += fmt.Sprintf(" on %d dates", len(dates))
		}
		done += "."
	}
	return done, nil
}

// seatsPerCall returns how many of the seats' names to send in one request, whose size is limited.
func seatsPerCall(row *organizer.Row, names []string) int {
	const bytesPerByte = 3 // JSON at most doubles a name, which leaves room for the rest of the request
	seats := 500
	for _, name := range names {
		seats = min(seats, int(operation.BodyBytesMax(row))/(bytesPerByte*len(name)+len(`"",`)))
	}
	return seats
}

func seatCount(n int) string {
	if n == 1 {
		return "1 seat"
	}
	return count(n) + " seats"
}
