package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the calls of a box office, for owners, box office staff and operators. Sell completes a sale.

// StaffHoldRequest asks for seats for a customer of the box office.
type StaffHoldRequest struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	// IdempotencyKey is optional, for retries: see HoldRequest.IdempotencyKey. All staff of an event share their keys.
	IdempotencyKey string
	Event          holdfast.EventRef
	// Hold is zero for a new hold. Otherwise the selected tickets replace those of this hold, and its add-ons stay unless
	// they are selected.
	Hold       holdfast.HoldID
	Selections []Selection // 1 to 8, with at least one ticket and at most holdfast.UnitsPerOrderMax units
	// Allocation is where Best and General take their seats. Seats and SeatIndexes can name those of any allocation.
	Allocation string
	// PriceTypes names the price types of the tickets: first those of named seats, then those of the other selections.
	// An empty or missing name means the event's first type.
	PriceTypes []string
	// Price is what the customer has chosen to pay for each ticket whose tier has a range. If it is not set, tickets keep their
	// price, and new ones have the suggested one.
	Price holdfast.ChosenPrice
	// Donation, if set, is what the customer gives on top; 0 removes it.
	Donation holdfast.ChosenPrice
	// Code is the customer's access code, if any. It counts as one use, and is the default for Allocation and PriceTypes. Give it
	// again with each change of the hold. A bad one is refused with holdfast.CodeInvalid or holdfast.CodeUsedUp.
	Code holdfast.AccessCode
	// Order, if set, makes a new hold that of a change of this order, which is of any date of the show. The hold replaces
	// the tickets Replaces, in the order of their numbers. Their seats, price types and add-ons are the default. Without any,
	// it has only add-ons.
	Order    holdfast.OrderID
	Replaces []holdfast.TicketNumber
}

// StaffHold reserves seats like Hold, but past the waiting room, before and between the phases of the sale, after it has
// closed, and without needing an access code or keeping the limits for buyers. Each call gives the hold its full time again. It is refused
// for a draft, while the sale is paused, and once the event is over or cancelled. Pass the hold's Buyer to Release.
func (c *Client) StaffHold(ctx context.Context, req StaffHoldRequest) (holdfast.Hold, error) {
	scope := hashdomain.StaffHold.Sum([]byte(req.IdempotencyKey)) // the hold has no buyer yet
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindFor[command.StaffHold](),
		holdfast.BuyerID(scope[:]), req.Hold)
	result, err := c.conn().SubmitNamed(ctx, "hold", req.Event, func(e *view.Event) (command.Command, error) {
		return req.command(head, e)
	})
	return c.conn().HoldFromResult(ctx, &result, err, result.Hold.StaffBuyer(), holdfast.HoldHeld)
}

func (req *StaffHoldRequest) command(head command.Header, e *view.Event) (*command.StaffHold, error) {
	s, err := resolveChange(e, req.Allocation, req.Selections, req.Replaces, holdfast.UnitsPerOrderMax)
	cmd := &command.StaffHold{Header: head, Hold: req.Hold, Allocation: s.allocation, Selections: countSeats(s.selections),
		SpecVersion: s.specVersion, Types: make([]holdfast.PriceTypeIndex, len(req.PriceTypes)),
		Change: command.OrderChange{Order: req.Order, Tickets: req.Replaces}, Code: req.Code, Price: req.Price, Donation: req.Donation}
	for i, name := range req.PriceTypes {
		if name == "" {
			cmd.Types[i] = command.KeepPriceType
		} else if err == nil {
			cmd.Types[i], err = e.Spec.FindPriceType(name)
		}
	}
	return cmd, err
}

// countSeats gives each selection of named seats its count, and returns all.
func countSeats(all []command.SeatSelection) []command.SeatSelection {
	for i, selection := range all {
		if selection.Kind == command.SelectSeats {
			all[i].Count = uint8(len(selection.Seats))
		}
	}
	return all
}

// GetPaymentLink reads the payment link of a hold, in any state; organizer.SendPaymentLink makes one. If the hold never had
// a link, or the event no longer keeps it, the error is of kind holdfast.NotFound.
func (c *Client) GetPaymentLink(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) (holdfast.PaymentLink, error) {
	return conn.Ask(ctx, c, event, query.PaymentLink, query.HoldRequest{Hold: hold})
}
