package eventcheck

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
)

// This file checks that the payment provider still accepts the key of an event's account.

const (
	keyCheck   = "payment key"
	keyTimeout = 5 * time.Second // an organizer may be waiting for a page
)

// PaymentKey asks the provider about the key of the event's account. store is nil in a program without the keys. There is
// no result if the event takes no payments, or if another check already reports its account.
func PaymentKey(ctx context.Context, store *accounts.Store, e *view.Event) []Result {
	if !e.Spec.PaymentRules.Enabled() || e.AccountDisconnected {
		return nil
	}
	if store == nil {
		return []Result{{Check: keyCheck, Skipped: true,
			Warning: `not checked: this needs "holdfast login"; or run "holdfast payments selftest"`}}
	}
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()
	r := Result{Check: keyCheck}
	// The provider's message stays out, because it may quote a part of the operator's key.
	switch err := store.CheckKey(ctx, e.Spec.PaymentRules.Account); {
	case errors.Is(err, holdfast.NotFound):
		return nil
	case errors.Is(err, holdfast.Invalid):
		r.Problem = "the payment provider does not accept the account's key, so buyers cannot pay: " +
			"connect the account with a new key, or ask the operator if it is the site's"
	case err != nil:
		r.Warning = "the payment provider could not be asked whether it accepts the account's key: check again later"
	}
	return []Result{r}
}
