package webhook

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// payloadVersion must be increased when a payload field is removed or changes its meaning, but not when one is added.
const payloadVersion = 2

// payload is the body of a webhook that is sent to an organizer. Amounts are in minor units of the order's currency.
type payload struct {
	Version int         `json:"version"`
	ID      string      `json:"id"`
	Type    string      `json:"type"` // "order." and the reason, such as order.paid
	Data    dataPayload `json:"data"`
}

type dataPayload struct {
	Event eventPayload `json:"event"`
	Order orderPayload `json:"order"`
	// Tickets names the tickets that were refunded, moved, passed on or returned, and RefundMinor is what the buyer got back this time.
	Tickets     []string      `json:"tickets,omitempty"`
	RefundMinor int64         `json:"refund_minor,omitempty"`
	Buyer       *buyerPayload `json:"buyer,omitempty"` // set only if Endpoint.IncludePersonalData is true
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
	Code          string            `json:"code"`
	State         string            `json:"state"`
	Disputed      bool              `json:"disputed"`
	TicketsValid  bool              `json:"tickets_valid"` // at least one ticket has the status valid
	SoldAtMs      int64             `json:"sold_at_ms"`
	Currency      string            `json:"currency"`
	AmountMinor   int64             `json:"amount_minor"`
	CapturedMinor int64             `json:"captured_minor"`
	OwedMinor     int64             `json:"owed_minor"`
	RefundedMinor int64             `json:"refunded_minor"`
	LineItems     []lineItemPayload `json:"line_items"`
	organizer.Records
}

type lineItemPayload struct {
	Kind        string `json:"kind"`
	AmountMinor int64  `json:"amount_minor"`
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

func newBuyerPayload(buyer person.Person, tickets []ordersummary.Ticket) *buyerPayload {
	out, labels := &buyerPayload{Mail: buyer.Mail, Name: buyer.Name}, map[holdfast.SeatIndex]string{}
	var units []holdfast.SeatIndex
	for _, t := range tickets {
		if !t.SeatReturned {
			units, labels[t.Seat] = append(units, t.Seat), t.Label
		}
	}
	for _, a := range buyer.Answers.List(units) {
		out.Answers = append(out.Answers, answerPayload{a.Question, labels[a.Seat], a.Value})
	}
	return out
}

func newPayload(id string, notification ordersummary.Notification, s ordersummary.Summary) payload {
	order := orderPayload{
		ID:           s.Order.String(),
		State:        s.State.String(),
		Disputed:     s.Disputed,
		TicketsValid: s.TicketsValid(),
		SoldAtMs:     s.SoldAt.UnixMilli(),
		Currency: string(
			s.Total.Currency,
		),
		AmountMinor:   s.Total.AmountMinor,
		CapturedMinor: s.Captured.AmountMinor,
		OwedMinor:     s.RefundPending.AmountMinor,
		RefundedMinor: s.Refunded.AmountMinor,
		Code:          s.Code.String(),
		Records:       s.Records(),
	}
	for _, l := range s.Amounts.LineItems() {
		order.LineItems = append(order.LineItems, lineItemPayload{l.Kind.String(), l.AmountMinor})
	}
	data := dataPayload{Event: eventPayload{s.Event.String(), s.EventName, s.Title}, Order: order, Index: s.LogIndex,
		RefundMinor: notification.Amount.AmountMinor}
	for _, number := range notification.Tickets {
		data.Tickets = append(data.Tickets, ordersummary.TicketName(s.Code, number))
	}
	return payload{Version: payloadVersion, ID: id, Type: "order." + notification.Reason.String(),
		Data: data}
}
