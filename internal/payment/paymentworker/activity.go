package paymentworker

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file tells the other workers of the account, through the directory's leader, which webhooks arrive here. The
// leader also chooses one of them to reconcile the account, because the provider counts the reads of all.

const (
	activityPause    = time.Second      // between two reports
	activityInterval = 10 * time.Second // the longest time between two; a third of outbox.ReconcilerTTL
)

// anyTopicBit is set for every valid webhook, beside the bits of payment.WebhookTopics.
const anyTopicBit = 7

// noteWebhook remembers the topic of a webhook for the next report.
func (w *Worker) noteWebhook(topic payment.WebhookTopics) {
	if w.webhookTopics.Or(uint32(topic)|1<<anyTopicBit) == 0 {
		select {
		case w.webhookArrived <- struct{}{}:
		default:
		}
	}
}

// shareActivity reports to the directory's leader until ctx ends.
func (w *Worker) shareActivity(ctx context.Context) {
	report := query.ActivityReport{Account: w.cachedAccountID()}
	if w.cfg.ReconcileEvery > 0 {
		report.Reconciler = w.name
	}
	send := func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, grantTimeout)
		defer cancel()
		report.Webhooks |= uint8(w.webhookTopics.Swap(0))
		if shared, err := conn.AskDirectory(ctx, w.cfg.Client, query.ShareActivity, report); err == nil {
			report.Webhooks = 0
			w.reconciles.Store(shared.Reconciles)
			w.checkWebhooks(shared.WebhookAges)
		}
	}
	for ctx.Err() == nil {
		send(ctx)
		timing.Sleep(ctx, activityPause)
		select {
		case <-w.webhookArrived:
		case <-time.After(activityInterval - activityPause):
		case <-ctx.Done():
		}
	}
	if w.reconciles.Load() {
		report.Resigns = true
		send(context.WithoutCancel(ctx))
	}
}

// WebhooksWithin returns the topics of the account's webhooks that any frontend has received in the last d. The answer
// is about a second behind, and a new leader of the directory begins with none.
func WebhooksWithin(ctx context.Context, c *client.Client, account string, d time.Duration) (topics payment.WebhookTopics, _ error) {
	shared, err := conn.AskDirectory(ctx, c, query.ShareActivity, query.ActivityReport{Account: account})
	for bit, age := range shared.WebhookAges {
		if bit != anyTopicBit && age >= 0 && age <= d {
			topics |= 1 << bit
		}
	}
	return topics, err
}
