package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// ChangeRequest asks for a buyer's change of their order.
type ChangeRequest struct {
	Event holdfast.EventRef // the date of the new seats: the order's, or another of its show
	Order holdfast.OrderID
	// Replaces are the tickets that end. Selections has as many tickets, or none for the same seats on another date. It
	// can have further add-ons; those in Replaces are kept in any case.
	Replaces   []holdfast.TicketNumber
	Selections []Selection
	Network    holdfast.Trait // see HoldRequest.Network
	// CancelPaymentLink says that the buyer gives up Purchase.PaymentLink. Without it, a purchase whose link can be paid is
	// refused with holdfast.HoldHasPaymentLink.
	CancelPaymentLink bool
}

// HoldChange reserves what a buyer wants in an exchange, or add-ons for their order, and ends the hold of any earlier
// change of that order. The caller must have checked that the request is the buyer's. GetHold then has the difference in
// Hold.Change. The hold is paid and sold like any other, with automatic capture; the old tickets are valid until that sale.
func (c *Client) HoldChange(ctx context.Context, req ChangeRequest) (holdfast.Hold, error) {
	result, err := c.conn().SubmitNamed(ctx, "hold", req.Event, func(e *view.Event) (command.Command, error) {
		s, err := resolveChange(e, "", req.Selections, req.Replaces, holdfast.UnitsPerHoldMax)
		return &command.HoldChange{Change: command.OrderChange{Order: req.Order, Tickets: req.Replaces},
			Selections: countSeats(s.selections), SpecVersion: s.specVersion, Network: req.Network,
			CancelPaymentLink: req.CancelPaymentLink}, err
	})
	return c.conn().HoldFromResult(ctx, &result, err, result.Hold.StaffBuyer(), holdfast.HoldHeld)
}

// ChangeTerms says how staff would settle a change.
type ChangeTerms struct {
	Method   holdfast.PaymentMethod // how they would take or pay out the difference, or 0
	Waive    bool                   // no money moves
	Discount holdfast.Discount
	Held     holdfast.HoldID // optional: the hold that StaffHold has made for the same request
}

// PreviewChange returns what a change at the box office would cost, and holds nothing. If the change would be refused, the
// error is a *holdfast.Refusal.
func (c *Client) PreviewChange(ctx context.Context, req StaffHoldRequest, terms ChangeTerms) (
	quote holdfast.ChangeQuote, _ error,
) {
	e, err := c.Event(ctx, req.Event)
	if err != nil {
		return quote, err
	}
	hold, err := req.command(command.Header{}, &e)
	if err != nil {
		return quote, err
	}
	quote, err = conn.Ask(ctx, c, e.EventRef, query.ChangePreview,
		query.ChangeRequest{Hold: *hold, Held: terms.Held, Method: terms.Method, Waive: terms.Waive, Discount: terms.Discount})
	if err == nil && quote.Refused > holdfast.OK {
		err = &holdfast.Refusal{Op: "change order", Outcome: quote.Refused}
	}
	return quote, err
}

// resolveChange is resolve, except that an exchange needs no selection.
func resolveChange(
	e *view.Event, allocation string, selections []Selection, replaces []holdfast.TicketNumber, unitsMax int,
) (selected, error) {
	if len(selections) == 0 && len(replaces) > 0 && allocation == "" {
		return selected{specVersion: e.Version}, nil
	}
	return resolve(e, allocation, selections, unitsMax)
}
