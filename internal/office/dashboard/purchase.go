package dashboard

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

// This file arranges a purchase for order.html. The page is the same for each of its orders.

// purchaseView is the template data for a purchase.
type purchaseView struct {
	purchasePart // the order that the URL names
	Purchase     *ordersummary.Purchase
	Parts        []purchasePart // all orders, oldest first
}

// purchasePart is one order of a purchase.
type purchasePart struct {
	orderView
	Date   *request
	Action string // the path below which its forms post
}

// purchase reads the purchase of the order that the URL names.
func (req *request) purchase() (v purchaseView, _ error) {
	p, err := pagedata.Purchase.Call(req.Context(), req.caller(), organizer.OrderRef{Event: req.Event.Name, Order: req.PathValue("order")})
	if err != nil {
		return v, err
	}
	v.Purchase = &p.Purchase
	for _, order := range p.Orders {
		date := &request{Request: req.Request, d: req.d, User: req.User, Event: p.Events[order.Event.ID]}
		withPeople := p.Named
		withPeople.Order.Order = order
		v.Parts = append(v.Parts, purchasePart{date.orderView(withPeople), date, date.Base() + "/orders/" + order.ID.String()})
	}
	v.purchasePart = v.Part(p.Named.ID)
	return v, nil
}

// Part returns one of the purchase's orders.
func (v purchaseView) Part(id holdfast.OrderID) purchasePart {
	return v.Parts[slices.IndexFunc(v.Parts, func(part purchasePart) bool { return part.ID == id })]
}

// Bill returns the price breakdown, which the buyer's page has too.
func (v purchaseView) Bill() ordersummary.Bill { return v.Purchase.Bill(v.Date.Locale()) }

// Ended describes the tickets that are gone for good.
func (v purchaseView) Ended() []ordersummary.EndedTicket {
	return v.Purchase.EndedTickets(v.Date.Locale())
}

// PurchaseTone returns the colour of the purchase's badge.
func (v purchaseView) PurchaseTone() string { return orderTones[v.Purchase.Status.String()] }

// WhenAndWhere returns the start of a date in words, with its city and venue.
func (v purchaseView) WhenAndWhere(date ordersummary.Date) string {
	return eventinfo.DateLabel(date.Spec, v.Date.Locale())
}

// When returns the start of a date in words.
func (v purchaseView) When(date ordersummary.Date) string {
	return eventinfo.TitleAndWhen(date.Spec, v.Date.Locale())
}

// HasValidTickets reports whether any ticket or add-on can be used.
func (v purchaseView) HasValidTickets() bool {
	return slices.ContainsFunc(v.Purchase.Summaries, ordersummary.Summary.TicketsValid)
}

// Changeable returns the orders whose tickets staff may exchange or reseat.
func (v purchaseView) Changeable() []purchasePart {
	return slices.DeleteFunc(slices.Clone(v.Parts), func(part purchasePart) bool {
		return !part.MayReseat() && !part.Summary.TicketsValid()
	})
}

// OpenTickets names the order's tickets that have not ended, in a few words.
func (part purchasePart) OpenTickets() string {
	open := slices.DeleteFunc(slices.Clone(part.Summary.Tickets), func(t ordersummary.Ticket) bool { return t.Ended })
	return ordersummary.ShortList(open, part.Date.Locale())
}

// When returns the start of the order's date in words.
func (part purchasePart) When() string {
	return eventinfo.TitleAndWhen(part.Summary.Spec, part.Date.Locale())
}

// IsRefundable reports whether the refund form has anything to offer.
func (v purchaseView) IsRefundable() bool {
	// What is kept of a voucher was spent, and cannot go back.
	return v.Purchase.Balance.KeptMinor > 0 && !v.Purchase.Summaries[0].Spec.Vouchers.Enabled ||
		slices.ContainsFunc(v.Purchase.Dates(), func(date ordersummary.Date) bool { return !date.Tickets[0].Order.EventCancelled() })
}

// RefundableTickets returns the FormValue of each ticket that staff can refund.
func (v purchaseView) RefundableTickets() (values []string) {
	for _, date := range v.Purchase.Dates() {
		for _, t := range date.Tickets {
			if v.Part(t.Order.ID).MayRefund(t.Ticket) {
				values = append(values, v.FormValue(t))
			}
		}
	}
	return values
}

// BuyerName returns the buyer's name, or else the addressee of the invoice. It may be empty.
func (v purchaseView) BuyerName() string { return cmp.Or(v.Person.Name, v.Person.Billing.Name) }

// Initials returns the first letters of the first and the last word of BuyerName.
func (v purchaseView) Initials() string {
	var letters []rune
	for word := range strings.FieldsSeq(v.BuyerName()) {
		if first := []rune(word)[0]; unicode.IsLetter(first) {
			letters = append(letters[:min(len(letters), 1)], unicode.ToUpper(first))
		}
	}
	return string(letters)
}

// FormValue returns how a form that posts to v.Action names a ticket: by its number if it is in that order, or else by its id.
func (v purchaseView) FormValue(t ordersummary.PurchaseTicket) string {
	if t.Order.ID == v.ID {
		return strconv.Itoa(int(t.Number))
	}
	return t.ID().String()
}

// AnswersFor returns what a ticket's holder has answered for it, such as the guest's name, each with its question.
func (v purchaseView) AnswersFor(t ordersummary.PurchaseTicket) (lines []string) {
	holder := v.Person
	if !t.Holder.IsZero() {
		holder = v.Holders[t.Holder]
	}
	for _, answer := range holder.AnswersFor(t.Ticket.Ticket) {
		question := t.Order.Spec.QuestionName(answer.Question)
		if answer.Question == eventspec.HolderQuestionID {
			question = v.Date.Locale().Text("Name on the ticket")
		}
		lines = append(lines, eventinfo.Capitalize(question)+": "+answer.Value)
	}
	return lines
}
