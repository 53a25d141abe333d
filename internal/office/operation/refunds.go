package operation

import (
	"errors"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() {
	handle(organizer.PreviewRefund, previewRefund)
	handleChange(organizer.Refund, func(c *Call, in *organizer.RefundRequest) error {
		refund, err := c.refundOf(in)
		if err != nil {
			return err
		}
		err = explainExchanged(explainUsed(c.send(refund)))
		if errors.Is(err, holdfast.SeatNotInOrder) && len(in.Tickets) > 0 { // another request may have refunded a ticket since refundOf has read it
			if _, again := c.refundOf(in); errors.Is(again, holdfast.Invalid) {
				return again
			}
		}
		if refund.ExpectedMinor != 0 {
			return explainUnexpected(err, "the order has changed since the preview: review it again")
		}
		return err
	}, showOrder)
}

// explainUnexpected gives a reason to the refusal of a command whose expected amount is no longer right.
func explainUnexpected(err error, reason string) error {
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.AmountMismatch {
		refusal.Reason = reason
	}
	return err
}

// explainExchanged sends staff on from an order whose tickets were exchanged.
func explainExchanged(err error) error {
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.TicketNotValid {
		refusal.Reason = "the tickets of this order were exchanged: refund its linked order"
	}
	return err
}

// explainUsed tells staff how to decide about tickets that have entered.
func explainUsed(err error) error {
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.TicketUsed {
		refusal.Field = "even_if_used"
		refusal.Reason = "a ticket in this order is checked in; review the order, and confirm if you want to include that ticket"
	}
	return err
}

// refundOf returns the command for a request. Unless that names tickets or seats, the shard says whether the order exists.
func (c *Call) refundOf(in *organizer.RefundRequest) (*command.Refund, error) {
	named := len(in.Seats)+len(in.Tickets) > 0
	var o report.Order
	var err error
	if o.ID, err = holdfast.ParseOrderID(in.Order); err != nil || named {
		if o, err = c.Order(in.Order); err != nil {
			return nil, err
		}
	}
	cmd := &command.Refund{Order: o.ID, Reason: holdfast.RefundBuyer, ManualReference: in.ManualReference,
		EvenIfUsed: in.EvenIfUsed, AsCredit: in.AsCredit}
	if err := c.checkCredit("as_credit", in.AsCredit); err != nil {
		return nil, err
	}
	if cmd.Method, err = holdfast.ParseManualMethod(in.By); err != nil {
		return nil, err
	}
	if in.ExpectedMinor != nil {
		cmd.ExpectedMinor = *in.ExpectedMinor
	}
	if cmd.ExpectedMethod, err = holdfast.ParseManualMethod(in.ExpectedMethod); err != nil {
		return nil, apierror.Invalid("expected_paid_out", "it must be cash, card or transfer")
	}
	cmd.OnlyFees = in.OnlyFees
	cmd.OnlyDonation = in.OnlyDonation
	cmd.NoTickets = !in.All && !named && !in.OnlyFees && !in.OnlyDonation
	cmd.WholePurchase = in.Purchase
	if in.All && !in.Purchase {
		if cmd.WholePurchase, err = c.namesPurchase(o.ID); err != nil {
			return nil, err
		}
	}
	cmd.ReturnSeats = (in.All || named) && !in.KeepSeats
	if in.AmountMinor != nil {
		cmd.Amount = holdfast.Money{AmountMinor: *in.AmountMinor, Currency: c.Event.Spec.Currency}
	}
	if in.Reason == holdfast.RefundOrganizer.String() {
		cmd.Reason = holdfast.RefundOrganizer
	}
	switch {
	case in.Reason != "" && in.Reason != cmd.Reason.String():
		err = apierror.Invalid("reason", "it must be buyer or organizer, not %q", in.Reason)
	case in.OnlyFees && (in.All || named):
		err = apierror.Invalid("only_fees", "give no tickets with it; nothing was refunded")
	case in.OnlyDonation && (in.All || named):
		err = apierror.Invalid("only_donation", "give no tickets with it; nothing was refunded")
	case in.All && named, len(in.Seats) > 0 && len(in.Tickets) > 0:
		err = apierror.Invalid("tickets", "give only one of all, tickets and seats; nothing was refunded")
	case len(in.Tickets) > 0:
		err = c.nameTickets(cmd, &o.Order, in.Tickets)
	case named:
		cmd.Seats, err = c.seatsNamed(&o.Order, "seats", in.Seats)
	}
	if err != nil {
		return nil, err
	}
	if in.CommandID != "" {
		if cmd.ID, err = holdfast.ParseCommandID(in.CommandID); err != nil {
			return nil, apierror.Invalid("command_id", "it must be cmd_ followed by 32 hex digits; nothing was refunded")
		}
	}
	slices.Sort(cmd.Seats)
	cmd.Seats = slices.Compact(cmd.Seats)
	return cmd, nil
}

// namesPurchase reports whether an order has the id of its purchase. That never changes, so it is safe to read beforehand,
// unlike whether the purchase has other orders.
func (c *Call) namesPurchase(id holdfast.OrderID) (bool, error) {
	o, err := c.DataClient.GetOrder(c, c.Event.EventRef, id)
	if e, ok := errors.AsType[*holdfast.Error](err); ok && e.Kind == holdfast.NotFound {
		return false, nil
	}
	return o.PurchaseID() == id, err
}

// nameTickets adds tickets of an order's purchase to a refund. A bare number is that of a ticket of the order itself.
func (c *Call) nameTickets(cmd *command.Refund, o *holdfast.Order, names []string) (err error) {
	var purchase holdfast.Purchase
	if len(o.Links) > 0 {
		if purchase, err = c.DataClient.GetPurchase(c, c.Event.EventRef, o.ID); err != nil {
			return err
		}
	}
	for _, name := range names {
		owner := o
		_, notNumber := strconv.Atoi(name)
		for i := range purchase.Orders {
			if _, err := ticketNamed(&purchase.Orders[i], name); err == nil && notNumber != nil {
				owner = &purchase.Orders[i]
			}
		}
		t, err := openTicketNamed(owner, name)
		switch {
		case err != nil:
			return err
		case owner.ID == o.ID:
			cmd.Seats = append(cmd.Seats, t.Seat)
		default:
			cmd.LinkedTickets = append(cmd.LinkedTickets, owner.TicketID(t))
		}
	}
	return nil
}

func previewRefund(c *Call, in *organizer.RefundRequest) (out organizer.RefundPreview, err error) {
	refund, err := c.refundOf(in)
	if err != nil {
		return out, err
	}
	if err := refund.Validate(); err != nil {
		return out, conn.WithOp("refund", err)
	}
	p, err := conn.Ask(c, c.Client, c.Event.EventRef, query.RefundPreview, *refund)
	if err != nil {
		return out, err
	}
	dates := map[holdfast.EventID]*view.Event{}
	purchase, err := c.readPurchase(c.finder(), refund.Order, dates) // after the preview, so it has every order of that
	if err != nil {
		return out, err
	}
	if p.Refused > holdfast.OK {
		return out, explainExchanged(&holdfast.Refusal{Op: "refund", Outcome: p.Refused})
	}
	out = organizer.RefundPreview{Amount: holdfast.Money{AmountMinor: p.AmountMinor, Currency: p.Currency},
		KeptMinor: p.KeptMinor, ImportedMinor: p.ImportedMinor,
		Tickets: []string{}, Parts: []organizer.RefundPart{}, Payouts: payouts(p.Payouts)}
	for _, refunded := range p.Orders {
		o := purchase.Order(refunded.Order)
		for _, part := range refunded.Entry.Parts {
			shown := organizer.RefundPart{Kind: part.Kind.String(), AmountMinor: -part.Amounts.Total()}
			if part.Ticket != 0 {
				shown.Seat = dates[o.Event.ID].Layout.Label(o.Tickets[part.Ticket-1].Seat)
			}
			out.Parts = append(out.Parts, shown)
		}
		out.Orders = append(out.Orders, o.ID.String())
		out.Tickets = append(out.Tickets, orderjson.TicketNames(o.Code, refunded.Tickets)...)
		out.Used = append(out.Used, orderjson.TicketNames(o.Code, refunded.Used)...)
		out.Inside = append(out.Inside, orderjson.TicketNames(o.Code, refunded.Inside)...)
		out.Transferred = append(out.Transferred, orderjson.TicketNames(o.Code, refunded.Transferred)...)
	}
	return out, nil
}
