// Package voucherworker executes the effects that change a voucher shop: it settles what a hold has spent of a voucher, and issues
// the credit of a refund. Both are safe to repeat. A paymentworker.Worker leases them, and the shard never gives them up.
package voucherworker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Worker is safe for concurrent use.
type Worker struct {
	Client *client.Client // of a payment frontend or an operator
	Vault  *person.Vault  // nil if the site stores no personal data, and so emails no credit
	Log    *slog.Logger   // nil means no logs
}

// Handlers returns the handlers of both effects, together with others, which may be nil.
func (w Worker) Handlers(others map[holdfast.EffectKind]paymentworker.EffectHandler) map[holdfast.EffectKind]paymentworker.EffectHandler {
	w.Log = cmp.Or(w.Log, slog.New(slog.DiscardHandler))
	all := map[holdfast.EffectKind]paymentworker.EffectHandler{holdfast.EffectVoucher: w.settle, holdfast.EffectCredit: w.issueCredit}
	maps.Copy(all, others)
	return all
}

// settle executes an EffectVoucher.
func (w Worker) settle(ctx context.Context, e holdfast.Effect) error {
	_, err := conn.Of(w.Client).Submit(ctx, holdfast.EventRef{ID: e.Voucher.Order.Event()}, &command.ChargeVoucher{
		Order: e.Voucher.Order, Ticket: e.Voucher.Number, Use: e.VoucherUse, Pays: e.Hold, AmountMinor: e.Amount.AmountMinor, Settle: true})
	isUnknown := errors.Is(err, holdfast.VoucherUnusable) || errors.Is(err, holdfast.EventUnknown) || errors.Is(err, holdfast.NotFound)
	switch {
	case !isUnknown:
		return err
	case e.Amount.AmountMinor == 0: // nothing can be reserved there
		return nil
	}
	return retryAs("voucher_unknown", err) // a restore has lost its order, which may be recovered
}

// retryAs gives an error the code that operators see in the list of effects.
func retryAs(code string, err error) error {
	return &payment.Error{Kind: payment.ResultUnknown, Code: code, Err: err}
}
