package orderjson

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// Purchase returns a purchase for staff. It has no personal data and no ticket codes.
func Purchase(p *ordersummary.Purchase) organizer.Purchase {
	bill := p.Bill(locale.English)
	out := organizer.Purchase{
		ID:                p.ID.String(),
		Code:              p.Code.String(),
		Status:            p.Status.String(),
		LineItems:         []organizer.PurchaseLineItem{},
		Total:             bill.Total,
		FeesIncludedMinor: bill.FeesIncludedMinor,
		TaxIncludedMinor:  bill.TaxIncludedMinor,
		Balance:           p.Balance,
		Payments:          []organizer.PurchasePayment{},
		Refunds:           []organizer.PurchaseRefund{},
	}
	for i := range p.Orders {
		out.Orders = append(out.Orders, p.Orders[i].ID.String())
	}
	for _, item := range bill.LineItems {
		out.LineItems = append(out.LineItems,
			organizer.PurchaseLineItem{Text: item.Text, Date: item.Date, Count: item.Count, AmountMinor: item.AmountMinor})
	}
	for _, t := range p.Tickets() {
		successor, _ := p.Successor(t)
		out.Tickets = append(out.Tickets, organizer.PurchaseTicket{Ticket: Ticket(&t.Order.Order, t.Ticket.Ticket, t.Order.Spec, t.Order.Layout),
			Order: t.Order.ID.String(), EventName: t.Order.EventName, Ended: t.Ended, ReplacedBy: successor.Name})
	}
	for _, paid := range p.Payments() {
		out.Payments = append(out.Payments, organizer.PurchasePayment{Order: paid.Order.String(), OrderPayment: payment(paid.OrderPayment)})
	}
	for _, r := range p.Refunds() {
		out.Refunds = append(out.Refunds, organizer.PurchaseRefund{Order: r.Order.String(), OrderRefund: refund(p.Order(r.Order), r.Refund)})
	}
	return out
}

// BuyersPurchase is Purchase without what only staff may see of payments and refunds.
func BuyersPurchase(p *ordersummary.Purchase) organizer.Purchase {
	out := Purchase(p)
	for i := range out.Payments {
		out.Payments[i].Author = ""
		out.Payments[i].Reference = ""
	}
	for i := range out.Refunds {
		r := &out.Refunds[i]
		r.Author = ""
		r.Reference = ""
		r.Effect = ""
		r.Code = ""
	}
	return out
}
