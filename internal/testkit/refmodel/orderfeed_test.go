package refmodel

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// A feedReader follows the feed of each event's orders with a cursor, as an organizer's program does. It keeps its
// cursors when an event migrates or is offloaded.
type feedReader struct {
	cursors map[holdfast.EventID]uint64
	orders  map[holdfast.OrderID]string
}

// catchUp reads what is new, and fails the test unless the reader then knows every order as it is.
func (r *feedReader) catchUp(t *dice, m *fsm.Machine) {
	if r.cursors == nil {
		r.cursors = map[holdfast.EventID]uint64{}
		r.orders = map[holdfast.OrderID]string{}
	}
	if m.Stats().Orders == 0 {
		return
	}
	sv := m.StateView()
	defer sv.Release()
	for _, e := range m.Specs() {
		for more := true; more; {
			page := sv.OrderFeed(e.ID,
				query.FeedRequest{ByChange: true, AfterChange: r.cursors[e.ID], Limit: 2}, func() {})
			for i := range page.Orders {
				r.orders[page.Orders[i].ID] = fedFields(&page.Orders[i])
				r.cursors[e.ID] = page.Changes[i]
			}
			more = page.More
		}
		if e.Spec.Status == eventspec.StatusCancelled {
			continue // all tickets end at once, and their orders follow one by one
		}
		for o := range sv.Orders(e.ID) {
			if now := fedFields(&o); r.orders[o.ID] != now {
				t.Fatalf("the feed has missed a change of %s; call orderChanged:\n fed %s\n now %s",
					o.ID, r.orders[o.ID], now)
			}
		}
	}
}

// fedFields returns the fields whose changes the feed promises.
func fedFields(o *holdfast.Order) string {
	text := fmt.Sprint(o.State, o.SaleKind, o.Payment, o.Amount, o.Ledger, o.Disputed, o.EmailHash, o.TicketVersion,
		len(o.Entries), o.Status, o.Balance, len(o.Payments), len(o.Links))
	for _, r := range o.Refunds {
		text += fmt.Sprint(" ", r.AmountMinor, r.State)
	}
	for _, t := range o.Tickets {
		text += fmt.Sprint(" ", t.Seat, t.Status, t.Version, t.SeatReturned)
	}
	return text
}
