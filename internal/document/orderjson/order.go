// Package orderjson builds the one JSON form of an order and of a ticket, whose types are in package organizer. The
// organizers' operations and webhooks use Order, and the API for buyers the parts Basics, Ticket and Seat.
//
// Its functions only name what the shard has decided. spec and layout are those of the order's event. They may be older
// than the order: a seat or a tier that they lack gets no names.
package orderjson

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// formatTime returns RFC 3339 with milliseconds, in UTC.
func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

var saleKindNames = map[holdfast.SaleKind]string{
	holdfast.SoldByPayment:     "paid",
	holdfast.SoldWithoutCharge: "free",
	holdfast.SoldByInvoice:     "invoiced",
	holdfast.SoldForCash:       "cash",
	holdfast.SoldByCard:        "card",
	holdfast.SoldComplimentary: "complimentary",
	holdfast.SoldByExchange:    "exchange",
	holdfast.SoldByTransfer:    "transfer",
	holdfast.SoldAsCredit:      "credit",
	holdfast.SoldByVoucher:     "voucher",
	holdfast.SoldElsewhere:     "imported",
}

// kindOf also calls it a sale by voucher if vouchers have left nothing for staff to take.
func kindOf(o *holdfast.Order) string {
	if o.Amount.AmountMinor > 0 && o.VouchersMinor() == o.Amount.AmountMinor {
		return saleKindNames[holdfast.SoldByVoucher]
	}
	return saleKindNames[o.SaleKind]
}

// Basics returns the part of an order that its buyer sees too, without the URL.
func Basics(o *holdfast.Order, spec *eventspec.Spec, layout *eventspec.Layout) organizer.OrderBasics {
	out := organizer.OrderBasics{
		Order:        o.ID.String(),
		Code:         o.Code.String(),
		Event:        o.Event.ID.String(),
		EventName:    spec.Name,
		EventTitle:   cmp.Or(spec.Title, spec.Name),
		SoldAt:       formatTime(o.SoldAt),
		State:        o.State.String(),
		Disputed:     o.Disputed,
		TicketsValid: slices.ContainsFunc(o.Tickets, holdfast.Ticket.Valid),
		Seats:        []organizer.TicketSeat{},
		Amount:       o.Amount,
		DonatedMinor: o.DonatedMinor,
		Status:       o.Status.String(),
		Balance:      o.Balance,
		Links:        links(o),
	}
	for _, t := range o.Tickets {
		if !t.SeatReturned {
			out.Seats = append(out.Seats, Seat(t, spec, layout))
		}
	}
	if o.OrderFee != (holdfast.Amounts{}) {
		out.OrderFee = new(amounts(o.OrderFee))
	}
	return out
}

// Order returns an order without its URL. buyer, and holders, the friends who hold its tickets, may be zero.
func Order(o *holdfast.Order, buyer person.Person, holders map[holdfast.TransferID]person.Person, spec *eventspec.Spec,
	layout *eventspec.Layout) organizer.Order {
	out := organizer.Order{
		OrderBasics:   Basics(o, spec, layout),
		Buyer:         o.Buyer.String(),
		Name:          buyer.Name,
		Email:         buyer.Email.String(),
		Kind:          kindOf(o),
		PaidBy:        o.PaidBy(),
		EmailFailed:   o.EmailFailed,
		Cashier:       apikey.AuthorLabel(o.Cashier),
		Payment:       o.Payment,
		Attempt:       o.Attempt,
		Metadata:      o.Metadata,
		CapturedMinor: o.Ledger.Captured,
		Payments:      payments(o),
		Refunds:       refunds(o),
		Tickets:       orderTickets(o, holders, spec, layout),
		Ledger:        ledger(o),
		Shard:         o.LogPosition.Shard,
		Index:         o.LogPosition.Index,
	}
	for _, l := range o.Amounts.LineItems() {
		out.LineItems = append(out.LineItems, organizer.LineItem{Kind: l.Kind.String(), AmountMinor: l.AmountMinor})
	}
	for _, a := range person.AnswersOf(o.Tickets, buyer, holders) {
		answer := organizer.Answer{Question: spec.QuestionName(a.Question), Answer: a.Value}
		if a.Ticket != person.WholeOrder {
			answer.Seat = layout.Label(o.Tickets[a.Ticket-1].Seat)
		}
		out.Answers = append(out.Answers, answer)
	}
	if buyer.Billing != (person.Billing{}) {
		out.Billing = new(organizer.Billing(buyer.Billing))
	}
	if o.EmailHash != (holdfast.EmailHash{}) {
		out.Contact = o.EmailHash.String()
	}
	if o.Promo != (holdfast.PromoCode{}) {
		out.Promo = o.Promo.String()
	}
	return out
}
