package dashboard

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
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
func previewSeatingPlan(spec *eventspec.Spec, l *locale.Locale) *seatingPlanPreview {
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
		if !t.AddOn && capacity[i] > 0 {
			price := l.Money(holdfast.Money{AmountMinor: t.PriceMinor, Currency: spec.Currency})
			p.Legend = append(p.Legend,
				legendEntry{classOf(i), t.Name + ": " + l.Text("{count} at {price}", "count", l.Count(int64(capacity[i])), "price", price)})
		}
	}
	for _, day := range spec.Days {
		if day.Capacity > 0 {
			p.DayLimits = append(p.DayLimits, day.Name+" "+l.Count(int64(day.Capacity)))
		}
	}
	return p
}

// drawAllocations returns the map of a form of the step Allocations. Seats that buyers have on the opened date cannot be marked.
func (req *request) drawAllocations(form *eventform.Form) ([]legendEntry, *seatMap, error) {
	l := req.Locale()
	spec := form.Spec()
	if !spec.HasSeats() {
		return nil, nil, nil
	}
	if err := req.setSeatsOf(form, []*request{req}); err != nil {
		return nil, nil, err
	}
	of := form.OpenedAllocations()
	capacity := make([]int64, len(spec.Allocations)+1)
	for _, a := range of {
		capacity[a]++
	}
	legend := []legendEntry{{"heat0", l.Text("Public sale")}}
	for i, a := range spec.Allocations {
		if i+1 == int(spec.Accessible.Allocation) {
			a.Name = l.Text("Wheelchair spaces and companions")
		}
		legend = append(legend, legendEntry{classOf(i), a.Name + ": " + l.Count(capacity[i+1])})
	}
	legend = append(legend, legendEntry{"taken", l.Text("Sold or in a basket")})
	seats, err := req.newSeatMap(spec, spec.FreshLayout(), func(seat holdfast.SeatIndex) (look seatLook) {
		_, look.Marked = slices.BinarySearch(form.Marked, seat)
		if a := of[seat]; a != holdfast.Public {
			look.Class = classOf(int(a) - 1)
			look.Note = spec.AllocationName(a)
			look.Disabled = a == spec.Accessible.Allocation
		}
		if isTaken(form.SeatState(req.Event.Name, seat)) && !look.Marked {
			look.Note = l.Text("Sold or in a basket")
			look.Disabled = true
		}
		return look
	})
	return legend, seats, err
}

// milestone is a point of the sale's timeline, with what holds from then on. Class is wait, codes, open, gap or show.
type milestone struct{ Class, When, Title, Note string }

var audienceTexts = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "Everyone",
	eventspec.ForCodes:     "With an access code",
	eventspec.ForAddresses: "Invited addresses",
	eventspec.ForAttendees: "Earlier attendees",
}

func timeline(spec *eventspec.Spec, l *locale.Locale) (all []milestone) {
	add := func(ms int64, class, title, note string) {
		if ms != 0 {
			when := l.Translate(timezone.In(ms, spec.TimeZone.Name).Format("Mon 2 Jan 2006, 15:04"))
			all = append(all, milestone{class, when, title, note})
		}
	}
	add(spec.Queue.OpensMs, "wait", l.Text("Waiting room"), "")
	add(spec.Queue.SaleMs, "open", l.Text("On sale"), l.Text("Everyone"))
	for i, p := range spec.Phases {
		if p.WaitingRoom {
			add(p.BeginsMs(), "wait", l.Text("Waiting room"), "")
		}
		class := "codes"
		if p.Audience == eventspec.ForEveryone {
			class = "open"
		}
		audience := l.Text(audienceTexts[p.Audience])
		if p.IsBallot() {
			add(p.Opens.UnixMs, "wait", p.Name, l.Text("Ballot")+" · "+audience)
			add(p.Ballot.Closes.UnixMs, class, l.Text("Entries close"), l.Text("The draw, then winners pay"))
		} else {
			add(p.Opens.UnixMs, class, p.Name, audience)
		}
		if i+1 == len(spec.Phases) || p.Closes.UnixMs < spec.Phases[i+1].BeginsMs() {
			add(p.Closes.UnixMs, "gap", l.Text("Not on sale"), "")
		}
	}
	if all != nil {
		add(spec.Details.Starts.UnixMs, "show", l.Text("The event"), "")
	}
	return all
}
