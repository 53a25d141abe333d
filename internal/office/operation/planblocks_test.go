package operation

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestEveryDateHasTheSeatsThatItsPlanBlocks(t *testing.T) {
	s := newShop(t)
	s.newRun("", "")
	expect := func(what, want string, dates ...string) {
		t.Helper()
		var blocked []int
		for _, date := range dates {
			e, err := s.client.Event(s.Context(), holdfast.EventRef{Name: date})
			s.must(err)
			blocked = append(blocked, e.Total.Blocked)
		}
		s.equal(what, blocked, want)
	}
	block := func(seats eventfile.Labels) func(*eventfile.Event) {
		return func(e *eventfile.Event) {
			e.Sections[0].Rows = eventfile.Rows{{Rows: "A-B", Seats: "1-12"}, {Row: "C", Seats: "1-12", Blocked: seats}}
		}
	}
	d1 := organizer.EventAction{Event: "d1"}
	do(s, organizer.OpenSale, d1)
	s.edit("run", block("1-3"))
	expect("after the plan has changed", "[3 3]", "d1", "d2")

	do(s, organizer.UnblockSeats, organizer.SeatsRequest{EventAction: d1, Seats: []string{"Stalls/C/1"}})
	do(s, organizer.BlockSeats, organizer.SeatsRequest{EventAction: d1, Seats: []string{"Stalls/B/1", "Stalls/B/2"}})
	s.edit("run", func(e *eventfile.Event) {
		e.Title = "Another title"
		e.Dates = append(e.Dates, eventfile.Date{Name: "new", Starts: "2091-06-01 20:00"})
		e.Seasons = []eventfile.Season{{Name: "season", Games: []string{"d2", "new"}, Prices: map[string]eventfile.Price{"all": "90"}}}
	})
	expect("with the exceptions of one date, and a new date", "[4 3 3 3]", "d1", "d2", "new", "season")

	s.edit("run", block("1"))
	expect("after the plan has released two", "[2 1 1 1]", "d1", "d2", "new", "season")

	_, err := s.client.StaffHold(s.Context(), client.StaffHoldRequest{Event: holdfast.EventRef{Name: "d1"},
		Selections: []client.Selection{client.SeatIndexes{35}}})
	s.must(err)
	exported := do(s, organizer.ExportEvent, organizer.EventRef{Event: "run"})
	plan := do(s, organizer.PlanEvent, organizer.EventFile{File: strings.Replace(exported.File, "blocked: 1-1", "blocked: 12-12", 1)})
	if !strings.Contains(plan.Refusal, "buyers have seats that this change blocks") || len(plan.Seats) != 1 {
		t.Errorf("blocking a held seat gives %+v, want a refusal that names it:\n%s", plan, exported.File)
	}
}
