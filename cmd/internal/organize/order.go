package organize

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
)

// This file has what the commands for one order share, and draws an order.

func init() { screen(drawOrder) }

// checkOrderName finds a mistyped ORDER argument before the command connects. "order show" also takes a ticket's name.
// Other commands do not, because "order refund K7M3QXA-2" must not refund all tickets of the order.
func (c *command) checkOrderName() error {
	order, ok := c.request.(organizer.OrderRequest)
	if !ok {
		return nil
	}
	err := parseOrderName(order.OrderName())
	if ref, isRef := c.request.(*organizer.OrderRef); err != nil && isRef && c.row == organizer.GetOrder.Row {
		ref.Order = ordersearch.TrimTicketNumber(ref.Order)
		return parseOrderName(ref.Order)
	}
	return err
}

func parseOrderName(text string) error {
	if _, err := holdfast.ParseOrderCode(text); err == nil {
		return nil
	}
	if _, err := holdfast.ParseOrderID(text); err == nil {
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Invalid, Field: "order",
		Message: fmt.Sprintf("%q is neither an order's code, such as K7M3QXA, nor its id, which begins with ord_", text)}
}

// joinGiven joins the parts that are not empty.
func joinGiven(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ")
}

// drawBalance prints how an order's money has moved.
func drawBalance(w io.Writer, o *organizer.Order, money func(name string, minor int64)) {
	join := func(minor int64, parts ...string) string {
		return joinGiven(console.Minor(minor, o.Amount.Currency), joinGiven(parts...))
	}
	money("captured", o.CapturedMinor)
	for _, p := range o.Payments {
		console.Row(w, fmt.Sprint("payment ", p.Number), join(p.AmountMinor, p.Method, p.At, p.Author, p.Reference))
	}
	money("credit", o.CreditMinor)
	money("due", o.DueMinor)
	money("exchanged", o.ExchangedMinor)
	for _, r := range o.Refunds {
		console.Row(w, fmt.Sprint("refund ", r.Number), join(r.AmountMinor, strings.ReplaceAll(r.State, "_", " "), r.Method,
			r.Effect, r.Code, r.Author, r.Reference))
	}
	money("refunded", o.RefundedMinor)
	money("refunds owed", o.OwedMinor())
	for _, link := range o.Links {
		console.Row(w, link.Relation, link.Code+", "+link.Event)
	}
}

func drawOrder(w io.Writer, o organizer.Order) {
	money := func(name string, amount int64) {
		if amount != 0 {
			console.Row(w, name, console.Minor(amount, o.Amount.Currency))
		}
	}
	if o.Purchase != nil && len(o.Purchase.Orders) > 1 {
		drawPurchase(w, o.Purchase)
		fmt.Fprintln(w)
	}
	console.Row(w, "order", o.Order)
	console.Row(w, "code", o.Code)
	console.Row(w, "event", o.Event)
	console.Row(w, "buyer", o.Buyer)
	if o.EmailFailed {
		console.Row(w, "warning", "an email to the buyer was not delivered")
	}
	for _, row := range [][2]string{{"name", o.Name}, {"email", o.Email}, {"page", o.URL}, {"cashier", o.Cashier}} {
		if row[1] != "" {
			console.Row(w, row[0], row[1])
		}
	}
	if b := o.Billing; b != nil {
		console.Row(w, "invoice to", strings.TrimSuffix(b.Name+", "+b.Address+", "+b.TaxID, ", "))
	}
	for _, a := range o.Answers {
		console.Row(w, "answer "+a.Question, strings.TrimSuffix(a.Answer+", "+a.Seat, ", "))
	}
	console.Row(w, "state", strings.ReplaceAll(o.Status, "_", " "))
	console.Row(w, "amount", console.Money(o.Amount))
	for _, l := range o.LineItems {
		name := "  " + l.Kind
		if l.Kind == holdfast.LineItemTaxIncluded.String() {
			name = "tax included" // not indented, because it is no further part of the amount
		}
		console.Row(w, name, console.Minor(l.AmountMinor, o.Amount.Currency))
	}
	console.Row(w, "paid by", strings.Join(o.PaidBy, ", "))
	if o.Payment != "" {
		console.Row(w, "payment", o.Payment)
	}
	drawBalance(w, &o, money)
	money("charged back", o.ChargedBackMinor)
	console.Row(w, "sold at", o.SoldAt)
	for _, key := range slices.Sorted(maps.Keys(o.Metadata)) {
		console.Row(w, "metadata", key+"="+o.Metadata[key])
	}
	for _, t := range o.Tickets {
		console.Row(w, "ticket "+t.Name,
			fmt.Sprintf("%s, %s, %s", t.Seat, console.Minor(t.Amounts.TotalMinor, o.Amount.Currency),
				strings.ReplaceAll(t.Status, "_", " ")))
		if t.Transferred {
			console.Row(w, "  transferred to", cmp.Or(strings.Trim(t.HolderName+", "+t.HolderEmail, ", "), "a friend"))
		}
	}
	if o.OrderFee != nil {
		money("order fee", o.OrderFee.TotalMinor)
	}
	if o.DonatedMinor > 0 {
		money("donation", o.DonatedMinor)
	}
	if len(o.Ledger) < 2 {
		return
	}
	for _, e := range o.Ledger {
		console.Row(w, "ledger", strings.TrimSpace(fmt.Sprintf("%s %s %s %s",
			e.At, strings.ReplaceAll(e.Kind, "_", " "),
			console.Minor(cmp.Or(e.TotalMinor, e.AmountMinor), o.Amount.Currency), strings.Join(e.Tickets, " "))))
	}
}
