package operation

import (
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

func init() {
	handle(organizer.PreviewRefund, previewRefund)
	handleChange(organizer.Refund, func(c *Call, in *organizer.RefundRequest) error {
		refund, err := c.refundOf(in)
		if err == nil {
			_, err = c.Client.Refund(c, refund)
		}
		return err
	}, showOrder)
}

// refundOf returns the request in the terms of the client. It reads the order only to find the tickets or seats that
// the request names. Otherwise the shard says whether the order exists.
func (c *Call) refundOf(in *organizer.RefundRequest) (q client.RefundRequest, err error) {
	var o report.Order
	named := len(in.Seats)+len(in.Tickets) > 0
	if o.ID, err = holdfast.ParseOrderID(in.Order); err != nil || named {
		if o, err = c.Order(in.Order); err != nil {
			return q, err
		}
	}
	q = client.RefundRequest{
		Event: c.Event.EventRef,
		Order: o.ID,
		All:   in.All,
		Owed:  in.Owed,
		ReturnSeats: !in.KeepSeats &&
			(named || in.All),
		Reason:          holdfast.RefundBuyer,
		ManualReference: in.ManualReference,
	}
	if in.AmountMinor != nil {
		q.Amount = holdfast.Money{AmountMinor: *in.AmountMinor, Currency: c.Event.Spec.Currency}
	}
	if in.Reason == holdfast.RefundOrganizer.String() {
		q.Reason = holdfast.RefundOrganizer
	}
	switch {
	case in.Reason != "" && in.Reason != q.Reason.String():
		err = apierror.Invalid("reason", "it is buyer or organizer, not %q", in.Reason)
	case in.All && named,
		len(in.Seats) > 0 && len(in.Tickets) > 0,
		!in.All && !named && in.AmountMinor == nil && !in.Owed:
		err = apierror.Invalid("tickets", "give one of all, tickets and seats, or an amount; nothing was refunded")
	case in.AmountMinor != nil && *in.AmountMinor <= 0:
		err = apierror.Invalid("amount_minor", "it must be more than 0; nothing was refunded")
	case len(in.Tickets) > 0:
		q.Seats, err = seatsOfTickets(&o.Order, in.Tickets)
	case named:
		q.Seats, err = c.seatsNamed(&o.Order, in.Seats)
	}
	if err == nil && in.CommandID != "" {
		if q.CommandID, err = holdfast.ParseCommandID(in.CommandID); err != nil {
			err = apierror.Invalid("command_id", "it is cmd_ and 32 hex digits; nothing was refunded")
		}
	}
	slices.Sort(q.Seats)
	q.Seats = slices.Compact(q.Seats)
	return q, err
}

func previewRefund(c *Call, in *organizer.RefundRequest) (out organizer.RefundPreview, err error) {
	o, err := c.Order(in.Order)
	if err != nil {
		return out, err
	}
	refund, err := c.refundOf(in)
	if err != nil {
		return out, err
	}
	p, err := c.Client.PreviewRefund(c, refund)
	if err != nil {
		return out, err
	} else if p.Refused > holdfast.OK {
		return out, &holdfast.Refusal{Op: "refund", Outcome: p.Refused}
	}
	payer := o.Order
	if o.PaidBy != nil {
		if payer, err = c.DataClient.GetOrder(c, holdfast.EventRef{ID: o.PaidBy.Event}, o.PaidBy.Order); err != nil {
			return out, err
		}
	}
	out = organizer.RefundPreview{Amount: holdfast.Money{AmountMinor: p.Entry.AmountMinor, Currency: p.Currency},
		KeptMinor: p.KeptMinor, Tickets: []string{}, Parts: []organizer.RefundPart{},
		PaidBy: payer.SaleKind.String()}
	for _, part := range p.Entry.Parts {
		shown := organizer.RefundPart{Kind: part.Kind.String(), AmountMinor: -part.Amounts.Total()}
		index := int(part.Ticket) - 1
		if o.PaidBy != nil { // the entry is the payer's, and has the numbers of its tickets
			index = slices.Index(o.PaidBy.Tickets, part.Ticket)
		}
		if index >= 0 {
			shown.Seat = c.Event.Layout.Label(o.Tickets[index].Seat)
		}
		out.Parts = append(out.Parts, shown)
	}
	for _, number := range p.Tickets {
		out.Tickets = append(out.Tickets, ordersummary.TicketName(o.Code, number))
	}
	return out, nil
}
