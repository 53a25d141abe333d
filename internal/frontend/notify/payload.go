package notify

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/person"
)

// payloadVersion must be increased when a payload field is removed or changes its meaning, but not when one is added.
const payloadVersion = 1

// payload is the body of a webhook that is sent to an organizer. Amounts are in minor units of the order's currency.
type payload struct {
	Version int         `json:"version"`
	ID      string      `json:"id"`
	Type    string      `json:"type"` // "order." and the reason, such as order.paid
	Data    dataPayload `json:"data"`
}

type dataPayload struct {
	Event eventPayload  `json:"event"`
	Order orderPayload  `json:"order"`
	Buyer *buyerPayload `json:"buyer,omitempty"` // set only if Endpoint.IncludePersonalData is true
	// Index is the position in the shard's log at which the order was read. Of two notifications about an order, the
	// one with the larger index is newer.
	Index uint64 `json:"index"`
}

type eventPayload struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Title string `json:"title"`
}

type orderPayload struct {
	ID            string            `json:"id"`
	State         string            `json:"state"`
	Disputed      bool              `json:"disputed"`
	TicketsValid  bool              `json:"tickets_valid"`
	SoldAtMs      int64             `json:"sold_at_ms"`
	Currency      string            `json:"currency"`
	AmountMinor   int64             `json:"amount_minor"`
	CapturedMinor int64             `json:"captured_minor"`
	OwedMinor     int64             `json:"owed_minor"`
	RefundedMinor int64             `json:"refunded_minor"`
	LineItems     []lineItemPayload `json:"line_items"`
	Seats         []seatPayload     `json:"seats"`
}

type lineItemPayload struct {
	Kind        string `json:"kind"`
	AmountMinor int64  `json:"amount_minor"`
}

type seatPayload struct {
	Seat  uint32 `json:"seat"`
	Label string `json:"label"`
	Live  bool   `json:"live"` // false once the seat has been refunded
}

type buyerPayload struct {
	Mail    string          `json:"mail"`
	Name    string          `json:"name,omitempty"`
	Answers []answerPayload `json:"answers,omitempty"`
}

type answerPayload struct {
	Question string `json:"question"`
	Seat     string `json:"seat,omitempty"` // seat label; empty for a per-order answer
	Value    string `json:"value"`
}

func newBuyerPayload(buyer person.Person, seats []ordersummary.Seat) *buyerPayload {
	out, labels := &buyerPayload{Mail: buyer.Mail, Name: buyer.Name}, map[holdfast.SeatIndex]string{}
	var units []holdfast.SeatIndex
	for _, s := range seats {
		units, labels[s.Unit] = append(units, s.Unit), s.Label
	}
	for _, a := range buyer.Answers.List(units) {
		out.Answers = append(out.Answers, answerPayload{a.Question, labels[a.Seat], a.Value})
	}
	return out
}

func newPayload(notification ordersummary.Notification, s ordersummary.Summary) payload {
	order := orderPayload{ID: s.Order.String(), State: s.State.String(), Disputed: s.Disputed, TicketsValid: s.TicketsValid(), SoldAtMs: s.SoldAt.UnixMilli(),
		Currency: string(s.Total.Currency), AmountMinor: s.Total.AmountMinor, CapturedMinor: s.Captured.AmountMinor, OwedMinor: s.RefundPending.AmountMinor,
		RefundedMinor: s.Refunded.AmountMinor, LineItems: []lineItemPayload{}, Seats: []seatPayload{}}
	for _, l := range s.LineItems {
		order.LineItems = append(order.LineItems, lineItemPayload{l.Kind.String(), l.Amount.AmountMinor})
	}
	for _, seat := range s.Seats {
		order.Seats = append(order.Seats, seatPayload{uint32(seat.Unit), seat.Label, seat.Live})
	}
	return payload{Version: payloadVersion, ID: messageID(notification), Type: "order." + notification.Reason.String(),
		Data: dataPayload{Event: eventPayload{s.Event.String(), s.EventName, s.Title}, Order: order, Index: s.LogIndex}}
}
