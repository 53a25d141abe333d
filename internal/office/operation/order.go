package operation

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// timeLayout is RFC 3339 with milliseconds, for times in UTC.
const timeLayout = "2006-01-02T15:04:05.000Z"

var saleKindNames = map[holdfast.SaleKind]string{
	holdfast.SoldByPayment:     "paid",
	holdfast.SoldWithoutCharge: "free",
	holdfast.SoldByInvoice:     "invoiced",
	holdfast.SoldForCash:       "cash",
	holdfast.SoldByCard:        "card",
	holdfast.SoldComplimentary: "complimentary",
	holdfast.SoldByMove:        "move",
}

// NewOrder returns the JSON form of an order, without the link to its page.
func NewOrder(o report.Order, e *view.Event) organizer.Order {
	out := organizer.Order{
		Order:            o.ID.String(),
		Event:            o.Event.ID.String(),
		Buyer:            o.Buyer.String(),
		Seats:            TicketSeats(e.Layout, o.Tickets),
		Name:             o.Person.Name,
		Mail:             o.Person.Mail,
		Amount:           o.Amount,
		Kind:             saleKindNames[o.SaleKind],
		Cashier:          apikey.AuthorLabel(o.Cashier),
		InvoiceDueMinor:  o.InvoiceDueMinor(),
		Payment:          o.Payment,
		Attempt:          o.Attempt,
		SoldAt:           o.SoldAt.UTC().Format(timeLayout),
		Shard:            o.LogPosition.Shard,
		Index:            o.LogPosition.Index,
		State:            o.State.String(),
		Status:           o.DisplayState(),
		CapturedMinor:    o.Ledger.Captured,
		OwedMinor:        o.Ledger.Owed,
		RefundedMinor:    o.Ledger.Refunded,
		ChargedBackMinor: o.Ledger.ChargedBack,
		Disputed:         o.Disputed,
		Code:             o.Code.String(),
		Records:          ordersummary.New(o.Order, e.Spec, e.Layout).Records(),
	}
	for i, t := range o.Tickets {
		out.Tickets[i].HolderName, out.Tickets[i].HolderMail = o.Holders[t.Holder].Name, o.Holders[t.Holder].Mail
	}
	if o.PaidBy != nil {
		out.PaidBy = new(newDateMove(o.PaidBy, o.PaidBy.Code))
	}
	for _, move := range o.MovedTo {
		out.MovedTo = append(out.MovedTo, newDateMove(&move, o.Code))
	}
	for _, l := range o.Amounts.LineItems() {
		out.LineItems = append(out.LineItems, organizer.LineItem{Kind: l.Kind.String(), AmountMinor: l.AmountMinor})
	}
	for _, r := range o.FailedRefunds {
		out.FailedRefunds = append(
			out.FailedRefunds,
			organizer.FailedRefund{Effect: r.Effect.String(), AmountMinor: r.AmountMinor, Code: r.Code},
		)
	}
	for _, r := range o.ManualRefunds {
		out.ManualRefunds = append(
			out.ManualRefunds,
			organizer.ManualRefund{
				At:          r.At.UTC().Format(timeLayout),
				AmountMinor: r.AmountMinor,
				Author:      apikey.AuthorLabel(r.Author),
				Reference:   r.Reference,
			},
		)
	}
	for _, a := range o.Person.Answers.List(o.Seats) {
		answer := organizer.Answer{Question: a.Question, Answer: a.Value}
		if a.Seat != person.WholeOrder {
			answer.Seat = e.Layout.Label(a.Seat)
		}
		out.Answers = append(out.Answers, answer)
	}
	if o.MailHash != (holdfast.MailHash{}) {
		out.Contact = o.MailHash.String()
	}
	if o.Promo != (holdfast.PromoCode{}) {
		out.Promo = o.Promo.String()
	}
	return out
}

// TicketSeats returns the seat of each ticket with its label and its price type, such as adult or child. It leaves
// out seats that went back on sale. layout may be nil.
func TicketSeats(layout *eventspec.Layout, tickets []holdfast.Ticket) []organizer.Seat {
	out := []organizer.Seat{}
	for _, t := range tickets {
		if t.SeatReturned {
			continue
		}
		seat := organizer.Seat{Seat: t.Seat}
		if layout != nil {
			seat.Label = layout.Label(t.Seat)
		}
		if layout != nil && !t.Extra {
			seat.PriceType = layout.PriceType(t.Type)
		}
		out = append(out, seat)
	}
	return out
}
