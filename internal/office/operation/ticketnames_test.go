package operation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

func TestStandingTicketsAreToldApartByPriceType(t *testing.T) {
	e := view.Event{Spec: eventspec.Spec{Sections: []eventspec.Section{{Name: "Floor", Capacity: 9}},
		Prices: eventspec.Prices{Types: []eventspec.PriceType{{Name: "adult"}, {Name: "child"}}}}}
	var err error
	if e.Layout, err = eventspec.NewLayout(&e.Spec, []eventspec.Growth{{Count: 9}}); err != nil {
		t.Fatal(err)
	}
	o := holdfast.Order{Tickets: make([]holdfast.Ticket, 3)}
	for i := range o.Tickets {
		o.Tickets[i].Seat = holdfast.SeatIndex(4 + i)
	}
	o.Tickets[0].Ended = true
	o.Tickets[2].Type = 1
	for name, want := range map[string]string{
		"floor":             `fits both "Floor (adult)" and "Floor (child)"`,
		"Floor (Child)":     "[6]",
		"Floor (adult)":     "[5]",
		"2 × Floor":         "[5 6]",
		"2 × Floor (adult)": "not enough such tickets",
	} {
		if got := fmt.Sprint((&Call{Event: &e}).seatsNamed(&o, "seats", []string{name})); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}
