package orderjson

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
)

// This file has the payments, refunds and links of an order.

func payments(o *holdfast.Order) []organizer.OrderPayment {
	all := []organizer.OrderPayment{}
	for _, p := range o.Payments {
		all = append(all, payment(p))
	}
	return all
}

func payment(p holdfast.OrderPayment) organizer.OrderPayment {
	out := organizer.OrderPayment{Number: p.Number, Method: p.Method.String(), AmountMinor: p.AmountMinor,
		At: formatTime(p.At), Author: apikey.AuthorLabel(p.Author), Reference: p.Reference, Corrects: p.Corrects,
		Reversed: p.Reversed, SurplusMinor: p.SurplusMinor, ReturnedRefund: p.IsReturnedRefund}
	if p.Method == holdfast.ByVoucher {
		out.Voucher = p.Voucher.String()
	}
	if !p.BookedOn.IsZero() {
		out.BookedOn = p.BookedOn.UTC().Format(time.DateOnly)
	}
	return out
}

func refunds(o *holdfast.Order) []organizer.OrderRefund {
	all := []organizer.OrderRefund{}
	for _, r := range o.Refunds {
		all = append(all, refund(o, r))
	}
	return all
}

func refund(o *holdfast.Order, r holdfast.Refund) organizer.OrderRefund {
	out := organizer.OrderRefund{ID: holdfast.RefundID{Order: o.ID, Number: r.Number}.String(), Number: r.Number,
		State: r.State.String(), Method: r.Method.String(), AmountMinor: r.AmountMinor,
		Tickets: TicketNames(o.Code, r.Tickets), GrantedAt: formatTime(r.GrantedAt), Author: apikey.AuthorLabel(r.Author),
		Reference: r.Reference, Code: r.Code, Payer: cmp.Or(r.Payer, o.ID).String(), Payment: r.Payment, Surplus: r.IsSurplus}
	if !r.PaidAt.IsZero() {
		out.PaidAt = formatTime(r.PaidAt)
	}
	if !r.ChoiceUntil.IsZero() {
		out.ChoiceUntil = formatTime(r.ChoiceUntil)
	}
	if r.Effect != 0 {
		out.Effect = r.Effect.String()
	}
	return out
}

func links(o *holdfast.Order) (all []organizer.OrderLink) {
	for _, link := range o.Links {
		earlier := o.Code
		if link.Relation == holdfast.Origin {
			earlier = link.Code
		}
		if link.Relation != holdfast.PendingChange {
			all = append(all, organizer.OrderLink{Relation: link.Relation.String(), Event: link.Event.String(),
				Order: link.Order.String(), Code: link.Code.String(), Tickets: TicketNames(earlier, link.Tickets),
				At: formatTime(link.At), SoldTogether: link.SoldTogether})
		}
	}
	return all
}

// TicketNames returns the names of some tickets of the order with the given code.
func TicketNames(code holdfast.OrderCode, numbers []holdfast.TicketNumber) (names []string) {
	for _, number := range numbers {
		names = append(names, ordersummary.TicketName(code, number))
	}
	return names
}
