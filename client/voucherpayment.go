package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lets gift vouchers pay for a hold. Its calls are for payment frontends, operators, owners and box office staff.

// VoucherRequest names a voucher and an open hold. A voucher's id is no secret: the caller must have checked its code.
type VoucherRequest struct {
	Event   holdfast.EventRef // of the hold
	Buyer   holdfast.BuyerID
	Hold    holdfast.HoldID
	Voucher holdfast.TicketID
	// LimitMinor is the most that ApplyVoucher reserves. Zero means the whole balance, which also covers what is added to the hold later.
	LimitMinor int64
}

// GetVoucher reads a voucher with its balance. The error is of kind holdfast.NotFound if there is no such voucher.
func (c *Client) GetVoucher(ctx context.Context, id holdfast.TicketID, opts ...ReadOption) (holdfast.Voucher, error) {
	return conn.Ask(ctx, c, shopOf(id), query.Voucher, query.VoucherRequest{Voucher: id}, conn.ReadOptions(opts)...)
}

func shopOf(voucher holdfast.TicketID) holdfast.EventRef {
	return holdfast.EventRef{ID: voucher.Order.Event()}
}

// ApplyVoucher reserves a voucher's balance for a hold. Quote then has what the voucher pays, and the rest as its Total. Sell that
// with holdfast.SoldWithoutCharge if it is 0. What the hold does not spend returns to the voucher when it is sold or ends.
//
// After any error, repeat the call or leave it: no amount stays reserved beyond the hold, and the hold gets the voucher once. A
// voucher that is unknown, empty, reserved, or of another organization, currency or mode is refused with holdfast.VoucherUnusable.
func (c *Client) ApplyVoucher(ctx context.Context, req VoucherRequest) error {
	if req.LimitMinor < 0 {
		return conn.WithOp(opApplyVoucher, conn.Invalid("limit_minor", "it must not be negative"))
	}
	event, err := c.Locate(ctx, req.Event)
	if err != nil {
		return err
	}
	req.Event = event
	if err := c.checkSameOrganization(ctx, &req); err != nil {
		return err
	}
	// The first try fails if another hold, or a copy of this call, reserves the amount first.
	if err := c.tryVoucher(ctx, &req); !errors.Is(err, holdfast.VoucherUnusable) {
		return err
	}
	return c.tryVoucher(ctx, &req)
}

const opApplyVoucher = "apply voucher"

func (req *VoucherRequest) unusable() error {
	return &holdfast.Refusal{Op: opApplyVoucher, Outcome: holdfast.VoucherUnusable, Hold: req.Hold}
}

// checkSameOrganization does what neither shard can, because each knows only its own event.
func (c *Client) checkSameOrganization(ctx context.Context, req *VoucherRequest) error {
	shop := shopOf(req.Voucher).ID
	if shop == req.Event.ID { // the shard refuses that
		return nil
	}
	events, err := c.FindEvents(ctx, holdfast.EventFilter{Names: []string{req.Event.ID.String(), shop.String()}})
	if err == nil && (len(events) != 2 || events[0].Organization != events[1].Organization) {
		return req.unusable()
	}
	return err
}

// tryVoucher takes the steps that fsm/voucher_payment.go describes, or the last one of an earlier call.
func (c *Client) tryVoucher(ctx context.Context, req *VoucherRequest) error {
	v, err := c.GetVoucher(ctx, req.Voucher)
	if errors.Is(err, holdfast.NotFound) {
		return req.unusable()
	}
	if err != nil {
		return err
	}
	for _, charge := range v.Charges {
		if charge.Hold != req.Hold || charge.IsSettled {
			continue
		}
		// It is refused if the use was removed, and waits for its release.
		if err := c.useVoucher(ctx, req, charge.Use, command.VoucherConfirm); !errors.Is(err, holdfast.VoucherUnusable) {
			return err
		}
	}
	minor := min(v.BalanceMinor, cmp.Or(req.LimitMinor, v.BalanceMinor))
	if !v.IsUsable || minor <= 0 {
		return req.unusable()
	}

	note := &command.UseVoucher{Hold: req.Hold, Buyer: req.Buyer, Step: command.VoucherNote, Voucher: v.ID,
		Amount: holdfast.Money{AmountMinor: minor, Currency: v.Currency}, Mode: v.Mode, Card: v.Card}
	rand.Read(note.Use[:])
	if _, err := c.conn().Submit(ctx, req.Event, note); err != nil {
		if !errors.As(err, new(*holdfast.Refusal)) {
			c.abandonUse(ctx, req, note.Use)
		}
		return err
	}
	reserve := &command.ChargeVoucher{Order: v.ID.Order, Ticket: v.ID.Number, Use: note.Use, Pays: req.Hold, AmountMinor: minor}
	if _, err := c.conn().Submit(ctx, shopOf(v.ID), reserve); err != nil {
		c.abandonUse(ctx, req, note.Use)
		return err
	}
	return c.useVoucher(ctx, req, note.Use, command.VoucherConfirm)
}

func (c *Client) useVoucher(ctx context.Context, req *VoucherRequest, use holdfast.VoucherUseID, step command.VoucherStep) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.UseVoucher{Hold: req.Hold, Buyer: req.Buyer, Use: use, Step: step})
	return err
}

// cleanUpTimeout limits a command that only saves time: without it, the end of the hold or a worker does the same.
const cleanUpTimeout = 2 * time.Second

// abandonUse frees the place that an unconfirmed use has among the hold's vouchers.
func (c *Client) abandonUse(ctx context.Context, req *VoucherRequest, use holdfast.VoucherUseID) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
	defer cancel()
	_ = c.useVoucher(ctx, req, use, command.VoucherRemove)
}

// RemoveVoucher takes a voucher off an open hold, and releases what it has reserved. It does nothing if the hold lacks the voucher.
func (c *Client) RemoveVoucher(ctx context.Context, req VoucherRequest) error {
	h, err := c.GetHold(ctx, req.Event, req.Hold)
	if err != nil {
		return err
	}
	if h.State == holdfast.HoldSold {
		return &holdfast.Refusal{Op: "remove voucher", Outcome: holdfast.HoldAlreadySold, Hold: req.Hold}
	}
	for _, applied := range slices.DeleteFunc(h.Vouchers, func(v holdfast.AppliedVoucher) bool { return v.Voucher != req.Voucher }) {
		if err := c.useVoucher(ctx, &req, applied.Use, command.VoucherRemove); err != nil {
			return err
		}
		c.releaseEarly(ctx, &req, applied.Use)
	}
	return nil
}

// releaseEarly lets a buyer enter a removed voucher again at once. Users may not send the command, so they wait for the worker.
func (c *Client) releaseEarly(ctx context.Context, req *VoucherRequest, removed holdfast.VoucherUseID) {
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	_, _ = c.conn().Submit(ctx, shopOf(req.Voucher),
		&command.ChargeVoucher{Order: req.Voucher.Order, Ticket: req.Voucher.Number, Use: removed, Pays: req.Hold, Settle: true})
}
