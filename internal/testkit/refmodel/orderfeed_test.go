package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// A feedReader follows the feed of each event's orders with a cursor, as an organizer's program does. It keeps its
// cursors when an event migrates or is offloaded.
type feedReader struct {
	cursors map[holdfast.EventID]uint64
	orders  map[holdfast.OrderID]fedFields
}

// catchUp reads what is new, and fails the test unless the reader then knows every order as it is.
func (r *feedReader) catchUp(t *dice, m *fsm.Machine) {
	if r.cursors == nil {
		r.cursors = map[holdfast.EventID]uint64{}
		r.orders = map[holdfast.OrderID]fedFields{}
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
				r.orders[page.Orders[i].ID] = fedFieldsOf(&page.Orders[i])
				r.cursors[e.ID] = page.Changes[i]
			}
			more = page.More
		}
		if e.Spec.Status == eventspec.StatusCancelled {
			continue // all tickets end at once, and their orders follow one by one
		}
		for o := range sv.Orders(e.ID) {
			must(t, "the feed has missed a change; call orderChanged", r.orders[o.ID], fedFieldsOf(&o))
		}
	}
}

// fedFields has the fields of an order whose changes the feed promises.
type fedFields struct {
	ID                       holdfast.OrderID
	State                    holdfast.OrderState
	SaleKind                 holdfast.SaleKind
	Payment                  string
	Amount                   holdfast.Money
	Ledger                   holdfast.Ledger
	Disputed                 bool
	EmailHash                holdfast.EmailHash
	TicketVersion            uint16
	Status                   holdfast.OrderStatus
	Balance                  holdfast.Balance
	Entries, Payments, Links int
	Refunds                  []fedRefund
	Tickets                  []fedTicket
}

type fedRefund struct {
	AmountMinor int64
	State       holdfast.RefundState
}

type fedTicket struct {
	Seat         holdfast.SeatIndex
	Status       holdfast.TicketStatus
	Version      uint32
	SeatReturned bool
}

func fedFieldsOf(o *holdfast.Order) fedFields {
	return fedFields{o.ID, o.State, o.SaleKind, o.Payment, o.Amount, o.Ledger, o.Disputed, o.EmailHash, o.TicketVersion,
		o.Status, o.Balance, len(o.Entries), len(o.Payments), len(o.Links),
		mapped(o.Refunds, func(r holdfast.Refund) fedRefund { return fedRefund{r.AmountMinor, r.State} }),
		mapped(o.Tickets, func(t holdfast.Ticket) fedTicket {
			return fedTicket{t.Seat, t.Status, t.Version,
				t.SeatReturned}
		})}
}
