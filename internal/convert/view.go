package convert

import (
	"bytes"
	"fmt"
	"math"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/seating"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// LogPosition converts a log position to its API message. s.Stale, the age of the member's data, is negative if the
// member has never heard from a leader; that is sent as math.MaxUint32.
func LogPosition(s holdfast.LogPosition) *api.LogPosition {
	ms := millis(s.Stale)
	if s.Stale < 0 {
		ms = math.MaxUint32
	}
	return &api.LogPosition{Shard: uint32(s.Shard), Term: s.Term, Index: s.Index, ClockUs: uint64(s.Clock), StaleMs: ms}
}

// FindEvent returns an event with its queue, or a NotFound error.
func FindEvent(m *fsm.Machine, id holdfast.EventID) (EventView, error) {
	e, ok := m.Event(id)
	if !ok {
		return EventView{}, notFound("event", id)
	}
	return EventView{EventView: e, Queue: FindQueue(m, id)}, nil
}

// Event converts an event to its API message. Do not call it while holding the state machine's lock, because encoding a
// large event is slow.
func Event(e EventView, logPosition *api.LogPosition) *api.Event {
	grown := make([]uint32, 0, 2*len(e.GrowthSteps))
	for _, g := range e.GrowthSteps {
		grown = append(grown, uint32(g.Section), g.Count)
	}
	var accounts []*api.PaymentAccount
	for _, a := range e.PaymentAccounts {
		accounts = append(accounts, &api.PaymentAccount{Name: a.Name, Mode: uint32(a.Mode)})
	}
	return &api.Event{LogPosition: logPosition, PaymentAccounts: accounts, GrowthSteps: grown, Id: uint32(e.ID), Sale: uint32(e.Sale), Version: e.Version, Revision: uint64(e.Revision), Spec: e.Spec.Append(nil),
		Total: counts(e.Total), Sections: countsAll(e.Sections), Tiers: countsAll(e.Tiers), Allocations: countsAll(e.Allocations),
		Holds: uint32(e.Holds), Orders: uint32(e.Orders), Waitlist: uint32(e.Waitlist), Queue: QueueSummary(e.Queue), Prices: e.Prices}
}

// FindHold returns a hold as an API message. For a released or expired hold, the message says only how the hold ended.
// The caller must fill in the message's LogPosition.
func FindHold(m *fsm.Machine, id holdfast.HoldID, cluster string) (*api.Hold, error) {
	h, ok := m.Hold(id)
	if !ok {
		if outcome, ok := m.HoldEndReason(id); ok {
			return &api.Hold{Id: id[:], EndReason: uint32(outcome)}, nil
		}
		return nil, notFound("hold", id)
	}
	out := Hold(h, m.Clock())
	if h.State == holdfast.HoldHeld {
		if quote, err := Quote(m, &api.QuoteRequest{Event: uint32(h.Event), Hold: id[:]}); err == nil && quote.Mode != 0 {
			out.Quote, quote.Cluster = quote, cluster
			_, out.HasPerson = m.Person(id)
		}
	}
	return out, nil
}

// Hold converts a hold to its API message. The parameter now is the current hold clock, which is needed to compute the
// remaining time.
func Hold(h fsm.HoldView, now holdfast.Clock) *api.Hold {
	return &api.Hold{Id: h.ID[:], Event: uint32(h.Event), Buyer: h.Buyer[:], State: uint32(h.State),
		Seats: Seats(h.Seats), Prices: seatPrices(h.Prices), AmountMinor: h.Amount.AmountMinor, Currency: string(h.Amount.Currency),
		DeadlineUs: uint64(h.Deadline), RemainingMs: remainingMs(now, h.Deadline), Attempt: uint32(h.Attempt),
		Extended: h.Extended}
}

// FindOrder returns an order as an API message. The caller must fill in its LogPosition.
func FindOrder(m *fsm.Machine, id holdfast.OrderID) (*api.Order, error) {
	o, ok := m.Order(id)
	if !ok {
		return nil, notFound("order", id)
	}
	return Order(o), nil
}

// Order converts an order to its API message, leaving LogPosition unset.
func Order(o fsm.OrderView) *api.Order {
	m := &api.Order{EventVersion: o.EventVersion, TicketVersion: uint32(o.TicketVersion),
		Id: o.ID[:], Event: uint32(o.Event), Buyer: o.Buyer[:], Seats: Seats(o.Seats), Prices: seatPrices(o.Prices),
		AmountMinor: o.Amount.AmountMinor, Currency: string(o.Amount.Currency), SaleKind: uint32(o.SaleKind), Payment: o.Payment,
		Attempt: uint32(o.Attempt), SoldAtMs: o.SoldAtMs, State: uint32(o.State), LineItems: lineItems(o.LineItems), Refunded: Seats(o.Refunded),
		Disputed: o.Disputed, CapturedMinor: o.Ledger.Captured, OwedMinor: o.Ledger.Owed, RefundedMinor: o.Ledger.Refunded,
		ChargedBackMinor: o.Ledger.ChargedBack, DeadlineUs: uint64(o.Deadline), RemainingMinor: o.Remaining}
	for _, r := range o.FailedRefunds {
		m.FailedRefunds = append(m.FailedRefunds, &api.FailedRefund{Effect: uint64(r.Effect), AmountMinor: r.AmountMinor, Code: r.Code})
	}
	for _, r := range o.ManualRefunds {
		m.ManualRefunds = append(m.ManualRefunds, &api.ManualRefund{AtMs: r.AtMs, AmountMinor: r.AmountMinor, Author: r.Author, Reference: r.Reference})
	}
	if o.MailHash != (holdfast.MailHash{}) {
		m.Contact = o.MailHash[:]
	}
	if o.Promo != (holdfast.PromoCode{}) {
		m.Promo = o.Promo[:]
	}
	return m
}

// ordersPerPage is kept small, so that encoding or decoding a page does not occupy a CPU long enough to delay holds and
// sales.
const ordersPerPage = 128

// Orders sends the orders of an event in pages. If req has a contact (a hashed email address) or an access code, only
// matching orders are sent. It returns an error if the event does not exist, or if send fails.
func Orders(view *fsm.StateView, req *api.OrdersRequest, logPosition *api.LogPosition, send func(*api.OrderPage) error) error {
	id, contact := holdfast.EventID(req.GetEvent()), req.GetContact()
	var withCode map[holdfast.HoldID]bool
	if code := (holdfast.AccessCode{}); copy(code[:], req.GetCode()) > 0 {
		withCode = view.HoldsWithCode(code)
	}
	if _, ok := view.Currency(id); !ok {
		return notFound("event", id)
	}
	if withCode != nil && len(withCode) == 0 {
		return nil
	}
	page := &api.OrderPage{LogPosition: logPosition}
	for o := range view.Orders(id) {
		if len(contact) > 0 && !bytes.Equal(contact, o.MailHash[:]) || withCode != nil && !withCode[o.ID.Hold()] {
			continue
		}
		page.Orders = append(page.Orders, Order(o))
		if len(page.Orders) == ordersPerPage {
			if err := send(page); err != nil {
				return err
			}
			page = &api.OrderPage{LogPosition: logPosition}
		}
	}
	if len(page.Orders) == 0 {
		return nil
	}
	return send(page)
}

// SeatMap returns the state of every seat of an event as an API message.
func SeatMap(view *fsm.StateView, id holdfast.EventID, logPosition *api.LogPosition) (*api.SeatMap, error) {
	states, revision, ok := view.Seats(id)
	if !ok {
		return nil, notFound("event", id)
	}
	return &api.SeatMap{LogPosition: logPosition, Revision: uint64(revision), States: states}, nil
}

// Events converts the cluster's list of events to an API response. That list does not reflect later edits to an event,
// so the callback supplies each event's current title and whether it is published.
func Events(all []directory.Assignment, listing func(directory.Assignment) (title string, published bool)) *api.ListEventsResponse {
	answer := &api.ListEventsResponse{Events: make([]*api.EventSummary, 0, len(all))}
	for _, a := range all {
		if a.Spec.Status == eventspec.StatusDeleted {
			continue
		}
		title, published := listing(a)
		answer.Events = append(answer.Events, &api.EventSummary{Id: uint32(a.Event), Name: a.Spec.Name, Title: title, Shard: uint32(a.Shard), Published: published})
	}
	return answer
}

func seatPrices(prices []holdfast.SeatPrice) []*api.SeatPrice {
	all := make([]*api.SeatPrice, len(prices))
	for i, p := range prices {
		all[i] = &api.SeatPrice{Type: uint32(p.Type), AmountMinor: p.AmountMinor}
	}
	return all
}

func Seats(seats []holdfast.SeatIndex) []uint32 {
	all := make([]uint32, len(seats))
	for i, s := range seats {
		all[i] = uint32(s)
	}
	return all
}

// SeatStates converts seat states to one byte each.
func SeatStates(states []holdfast.SeatState) []byte {
	all := make([]byte, len(states))
	for i, s := range states {
		all[i] = byte(s)
	}
	return all
}

func counts(n seating.Counts) *api.Counts {
	return &api.Counts{Free: n[holdfast.Free], Held: n[holdfast.Held], Paying: n[holdfast.Paying], Sold: n[holdfast.Sold], Blocked: n[holdfast.Blocked]}
}

func countsAll(ns []seating.Counts) []*api.Counts {
	all := make([]*api.Counts, len(ns))
	for i, n := range ns {
		all[i] = counts(n)
	}
	return all
}

func notFound(noun string, id fmt.Stringer) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Message: fmt.Sprintf("the %s %s does not exist", noun, id)}
}

// ID decodes an id of 16 bytes.
func ID[T ~[16]byte](field string, b []byte) (T, error) {
	if len(b) != len(T{}) {
		return T{}, &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf("an id has 16 bytes, not %d", len(b))}
	}
	return T(b), nil
}
