package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file lets a buyer take a refund as credit, which is emailed as a new voucher. Offer that only if the organization has a
// voucher shop for the event's currency and mode: the credit waits until there is one.

// ReturnOrderForCredit is ReturnOrder with credit instead of money. A payment that is not captured yet still goes back as money.
func (c *Client) ReturnOrderForCredit(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, event, &command.ReturnOrder{Order: id, AsCredit: true})
	return err
}

// ReturnTicketForCredit is ReturnTicket with credit instead of money, unless the payment is disputed when the seat is sold.
func (c *Client) ReturnTicketForCredit(ctx context.Context, req TicketRequest) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.ReturnTicket{Header: req.header(command.KindFor[command.ReturnTicket]()),
		Order: req.Ticket.Order, Ticket: req.Ticket.Number, Version: req.Version, AsCredit: true})
	return err
}

// TakeRefundsAsCredit turns each refund of an order's purchase that holdfast.Refund.MayBecomeCredit into credit. Repeating it changes
// nothing. If the purchase has neither such a refund nor credit, it is refused with holdfast.CreditUnavailable.
func (c *Client) TakeRefundsAsCredit(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, event, &command.ReturnOrder{Order: id, OnlyRefunds: true, AsCredit: true})
	return err
}

// DeclineCredit has the provider make those refunds of an order's purchase now that wait for the buyer's choice.
func (c *Client) DeclineCredit(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, event, &command.ReturnOrder{Order: id, OnlyRefunds: true})
	return err
}
