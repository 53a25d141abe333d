package settlement

import (
	"sync/atomic"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/payment"
)

// Stats are a worker's counters since its start, for metrics.
type Stats struct {
	LeaseRequests, LeaseFailures atomic.Uint64 // requests for effects, and those that failed

	Effects       [holdfast.EffectNotify + 1]EffectStats // indexed by effect kind
	ProviderCalls [payment.NumPriorityClasses]CallStats  // provider calls, indexed by class

	// Done, Failed and Retried count effect results that the shard accepted. Unacknowledged counts results that could
	// not be committed to its log.
	Done, Failed, Retried, Unacknowledged atomic.Uint64

	UnmatchedPayments  atomic.Uint64 // captured or authorised money without an order, reported to the shard
	UnreportedPayments atomic.Uint64 // unmatched payments whose report the shard refused; an operator must act

	// Webhook counts by result. Handled ones caused a status check, foreign ones belong to another cluster, forged ones
	// had a bad signature, deferred ones got status 503, and ignored ones were not about a payment.
	WebhooksHandled, WebhooksForeign, WebhooksForged, WebhooksDeferred, WebhooksIgnored atomic.Uint64

	LastReconciledUnixMs atomic.Int64 // time of the last complete reconciliation, Unix milliseconds
	// Differences counts the mismatches that the last complete reconciliation found. Each needs an operator.
	Differences atomic.Int64
	// OldestWaitSeconds is the age of the oldest attempt that was waiting for the provider at the last reconciliation.
	OldestWaitSeconds atomic.Int64
	ReconcileFailures atomic.Uint64
}

// EffectStats holds the counters for one kind of effect.
type EffectStats struct {
	// Acknowledged counts executions whose result reached the shard. Abandoned counts the others, which are retried.
	Acknowledged, Abandoned atomic.Uint64
}

// CallStats counts one class of calls to the provider.
type CallStats struct {
	OK, Refused, ResultUnknown, RateLimited atomic.Uint64
	// Denied counts calls that failed because of the API keys or the account's settings. An operator must fix those.
	Denied atomic.Uint64
}

func (s *Stats) countEffect(kind holdfast.EffectKind, err error) {
	if int(kind) >= len(s.Effects) {
		return
	}
	e := &s.Effects[kind]
	if err != nil {
		e.Abandoned.Add(1)
		return
	}
	e.Acknowledged.Add(1)
}

func (s *Stats) countCall(class payment.PriorityClass, err error) {
	c := &s.ProviderCalls[class]
	switch kind := payment.KindOf(err); {
	case err == nil:
		c.OK.Add(1)
	case kind == payment.RateLimited:
		c.RateLimited.Add(1)
	case kind == payment.WrongAccount:
		c.Denied.Add(1)
	case kind.Retryable():
		c.ResultUnknown.Add(1)
	default:
		c.Refused.Add(1)
	}
}

func (s *Stats) countAck(result holdfast.EffectResult, err error) {
	switch {
	case err != nil:
		s.Unacknowledged.Add(1)
	case result == holdfast.EffectDone:
		s.Done.Add(1)
	case result == holdfast.EffectFailed:
		s.Failed.Add(1)
	default:
		s.Retried.Add(1)
	}
}

// Stats returns the worker's counters.
func (w *Worker) Stats() *Stats { return &w.stats }
