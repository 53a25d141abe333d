package operation

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
)

func TestAPriceClassChangesItsDates(t *testing.T) {
	s := newShop(t)
	s.newRun("", "prices: {all: 99}", "", "")
	expect := func(what, want string) {
		t.Helper()
		var got []string
		for _, date := range []string{"d1", "d2", "d3", "d4"} {
			spec := s.spec(date)
			got = append(got, fmt.Sprint(spec.Details.PriceClass, ":", spec.Tiers[0].PriceMinor))
		}
		s.equal(what, got, want)
	}
	s.edit("run", func(e *eventfile.Event) {
		e.PriceClasses = []eventfile.PriceClass{{Name: "Top", Prices: map[string]eventfile.Price{"all": "70"}}}
	})
	s.edit("run", func(e *eventfile.Event) { // the class was kept without a date
		for i := range e.Dates[:3] {
			e.Dates[i].PriceClass = e.PriceClasses[0].Name
		}
	})
	expect("with a class", "[Top:7000 Top:9900 Top:7000 :5000]")

	do(s, organizer.AllocateSeats, organizer.AllocateRequest{EventAction: organizer.EventAction{Event: "d1"}, To: "press", Seats: []string{"Stalls/B/1"}})
	s.cancel("d3")
	s.edit("run", func(e *eventfile.Event) {
		s.equal("allocations of d1", len(e.Dates[0].Allocations), "1")
		e.PriceClasses[0] = eventfile.PriceClass{Name: "Derby", Prices: map[string]eventfile.Price{"all": "75"}}
		e.Dates[0].PriceClass = "Derby"
		e.Dates[1].PriceClass = "Derby"
	})
	expect("after the class has changed", "[Derby:7500 Derby:9900 Top:7000 :5000]")
}
