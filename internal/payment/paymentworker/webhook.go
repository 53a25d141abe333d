package paymentworker

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Webhooks may arrive late, twice or out of order, so a webhook only triggers a status check, which reads the payment
// from the provider. The frontend responds with success only after the shard has committed the result. If anything
// fails before that, the provider sends the webhook again.

// HandleWebhook handles one webhook. It returns nil if the result is committed or the webhook does not concern this
// cluster. If the signature is wrong, the error is a *payment.Error of kind Forged. After any other error, the provider
// should send the webhook again.
func (w *Worker) HandleWebhook(ctx context.Context, body []byte, signature string) error {
	webhook, err := w.cfg.Provider.ParseWebhook(body, signature)
	if err == nil || errors.Is(err, payment.ErrWebhookTime) { // this also finds a clock that the nodes share
		w.observeAccount(dependency.Clock, err)
	}
	switch kind := payment.KindOf(err); {
	case kind == payment.Forged:
		w.stats.WebhooksForged.Add(1)
		return err
	case kind == payment.WrongAccount: // a live-mode webhook reached a test-mode worker, or the reverse
		w.stats.WebhooksForeign.Add(1)
		return nil
	case err != nil:
		w.stats.WebhooksDeferred.Add(1)
		w.log.Error("a webhook cannot be read: check the configuration of the provider", "error", err)
		return err
	}
	w.noteWebhook(webhook.Topic)
	if webhook.Kind == payment.WebhookOther || webhook.StillPayable {
		w.stats.WebhooksIgnored.Add(1)
		return nil
	}
	err = w.executor.HandleWebhook(ctx, webhook)
	switch {
	case errors.Is(err, ErrForeignPayment):
		w.stats.WebhooksForeign.Add(1)
		return nil
	case err != nil:
		w.stats.WebhooksDeferred.Add(1)
		w.log.Info("a webhook could not be handled yet; the provider sends it again", "webhook", webhook.ID, "type",
			webhook.Type, "payment", string(webhook.Payment), "error", err)
		return err
	}
	w.stats.WebhooksHandled.Add(1)
	return nil
}

// The limits of Worker.ownEvents. An event's account can change only while it has no payment.
const (
	ownEventsMax     = 1 << 14
	ownEventsKeepFor = time.Minute
)

// owns reports whether an event is paid to the worker's account.
func (w *Worker) owns(ctx context.Context, ref holdfast.EventRef) (bool, error) {
	if _, ok := w.ownEvents.Get(ref.ID); ok {
		return true, nil
	}
	account, err := w.providerAccountID(ctx)
	if err != nil {
		return false, err
	}
	event, err := w.cfg.Client.Event(ctx, ref)
	if rules := event.Spec.PaymentRules; err != nil || rules.Account != account || rules.Mode != w.mode {
		return false, err
	}
	w.ownEvents.Set(ref.ID, struct{}{}, ownEventsKeepFor)
	return true, nil
}

// findPaidOrderTimeout is short, because the lookup is optional and an unresponsive node must not delay a sale.
const findPaidOrderTimeout = 500 * time.Millisecond

// findPaidOrder returns the order that the payment has already paid for, or nil if it finds none. If the read
// fails, the caller checks the payment and sends the Sell command again, which is harmless.
func (w *Worker) findPaidOrder(
	ctx context.Context, event holdfast.EventRef, key payment.Key, ref payment.Ref,
) *holdfast.Order {
	ctx, cancel := context.WithTimeout(ctx, findPaidOrderTimeout)
	defer cancel()
	o, err := w.cfg.Client.GetOrder(ctx, event, key.Hold.Order())
	if err != nil || o.Payment != string(ref) || o.State != holdfast.OrderCapturing && o.State != holdfast.OrderPaid {
		return nil
	}
	return &o
}

// ClusterIdentity returns the cluster's name and its restore epoch, which increases with each restore from a backup.
// The values are cached from the shard's last answer to LeaseEffects, so the epoch may be out of date for a few seconds
// after a restore.
func (w *Worker) ClusterIdentity(ctx context.Context, shard holdfast.ShardID) (holdfast.ClusterIdentity, error) {
	if id, ok := w.identityByShard.get(shard); ok {
		return id, nil
	}
	// Use a lease request to learn the cluster's identity, which is part of every response. With Max left at 0, the
	// request takes no tasks from the outbox.
	lease, err := Lease(ctx, w.cfg.Client, query.LeaseRequest{Shard: shard, Worker: w.name + "/identity"})
	if err != nil {
		return holdfast.ClusterIdentity{}, err
	}
	w.identityByShard.set(shard, lease.ClusterIdentity)
	return lease.ClusterIdentity, nil
}
