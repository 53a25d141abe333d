package report

import (
	"errors"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

func TestAGuestListIsCompleteOrRefused(t *testing.T) {
	e := &view.Event{Spec: eventspec.Spec{
		Tiers:    []eventspec.Tier{{Name: "all"}},
		Sections: []eventspec.Section{{Name: "Pit", Tier: eventspec.TierOf(0), Capacity: 1}},
	}}
	e.Layout = e.Spec.FreshLayout()
	order := Order{Order: holdfast.Order{Tickets: []holdfast.Ticket{{Status: holdfast.TicketValid}}}}
	list := func(count int) (rows int, _ error) {
		orders := func(yield func(Order, error) bool) {
			for i := 0; i < count && yield(order, nil); i++ {
			}
		}
		for _, err := range GuestTable(e, orders).Rows {
			if err != nil {
				return rows, err
			}
			rows++
		}
		return rows, nil
	}
	if rows, err := list(guestsMax); rows != guestsMax || err != nil {
		t.Errorf("got %d of %d rows: %v", rows, guestsMax, err)
	}
	if rows, err := list(guestsMax + 1); rows != 0 || !errors.Is(err, errGuests) {
		t.Errorf("one more order gives %d rows and %v, want only %v", rows, err, errGuests)
	}
}
