package dashboard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file has what the editor draws: the seating plan by price category, the allocations, and the timeline of the sale.

// legendEntry explains one colour. Class is heat0 to heat9, which style.css gives distinct colours inside .kinds.
type legendEntry struct{ Class, Text string }

func colourOf(kind int) view.Heat { return view.Heat(1 + kind%int(view.HeatLevels-1)) }

func classOf(kind int) string { return fmt.Sprint("heat", colourOf(kind)) }

type seatingPlanPreview struct {
	*drawing
	Capacity  int
	Legend    []legendEntry
	DayLimits []string // the days of a festival that have a capacity, each with it
}

// previewSeatingPlan draws the seating plan of an event as it is written, with a colour for each tier.
func previewSeatingPlan(spec *eventspec.Spec) *seatingPlanPreview {
	s := view.Sales{Event: view.Event{Spec: *spec, Layout: spec.FreshLayout()}}
	s.Seats = make([]view.Heat, spec.Units())
	capacity := make([]int, len(spec.Tiers))
	for seat := range s.Seats {
		at, _ := s.Event.Layout.SeatLocation(holdfast.SeatIndex(seat))
		tier := spec.TierAt(at)
		s.Seats[seat] = colourOf(int(tier))
		capacity[tier]++
	}
	p := &seatingPlanPreview{drawing: renderSeatingPlan(&s), Capacity: spec.Capacity()}
	for i, t := range spec.Tiers {
		if !t.AddOn {
			price := locale.English.Money(holdfast.Money{AmountMinor: t.PriceMinor, Currency: spec.Currency})
			p.Legend = append(p.Legend,
				legendEntry{classOf(i), fmt.Sprintf("%s: %s at %s", t.Name, count(capacity[i]), price)})
		}
	}
	for _, day := range spec.Days {
		if day.Capacity > 0 {
			p.DayLimits = append(p.DayLimits, day.Name+" "+count(int(day.Capacity)))
		}
	}
	return p
}

func (e *editor) drawAllocations(req *request) (err error) {
	spec := e.Spec()
	layout := spec.FreshLayout()
	of := e.OpenedAllocations()
	capacity := make([]int, len(spec.Allocations)+1)
	for _, a := range of {
		capacity[a]++
	}
	e.Legend = []legendEntry{{"heat0", "Public sale"}}
	for i, a := range spec.Allocations {
		if i+1 == int(spec.Accessible.Allocation) {
			a.Name = "Wheelchair spaces and companions"
		}
		e.Legend = append(e.Legend, legendEntry{classOf(i), a.Name + ": " + count(capacity[i+1])})
	}
	e.Map, err = req.newSeatMap(spec, layout, func(seat holdfast.SeatIndex) seatLook {
		_, marked := slices.BinarySearch(e.Marked, seat)
		if a := of[seat]; a != holdfast.Public {
			return seatLook{classOf(int(a) - 1), spec.AllocationName(a), marked, a == spec.Accessible.Allocation}
		}
		return seatLook{Marked: marked}
	})
	return err
}

// milestone is a point of the sale's timeline, with what holds from then on. Class is wait, codes, open, gap or show.
type milestone struct{ Class, When, Title, Note string }

var audienceTexts = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "Everyone",
	eventspec.ForCodes:     "With an access code",
	eventspec.ForAddresses: "Invited addresses",
	eventspec.ForAttendees: "Earlier attendees",
}

func timeline(spec *eventspec.Spec) (all []milestone) {
	add := func(ms int64, class, title, note string) {
		if ms != 0 {
			all = append(all,
				milestone{class, timezone.In(ms, spec.TimeZone.Name).Format("Mon 2 Jan 2006, 15:04"), title, note})
		}
	}
	add(spec.Queue.OpensMs, "wait", "Waiting room", "")
	add(spec.Queue.SaleMs, "open", "On sale", "Everyone")
	for i, p := range spec.Phases {
		if p.WaitingRoom {
			add(p.BeginsMs(), "wait", "Waiting room", "")
		}
		class := "codes"
		if p.Audience == eventspec.ForEveryone {
			class = "open"
		}
		if p.IsBallot() {
			add(p.Opens.UnixMs, "wait", p.Name, "Entries: "+strings.ToLower(audienceTexts[p.Audience]))
			add(p.Ballot.Closes.UnixMs, class, "Entries close", "The draw, then winners pay")
		} else {
			add(p.Opens.UnixMs, class, p.Name, audienceTexts[p.Audience])
		}
		if i+1 == len(spec.Phases) || p.Closes.UnixMs < spec.Phases[i+1].BeginsMs() {
			add(p.Closes.UnixMs, "gap", "Not on sale", "")
		}
	}
	if all != nil {
		add(spec.Details.Starts.UnixMs, "show", "The event", "")
	}
	return all
}
