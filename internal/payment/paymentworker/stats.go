package paymentworker

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// Stats counts what payment workers have done since they started. The counters are exported as metrics.
type Stats struct {
	LeaseRequests, LeaseFailures atomic.Uint64 // requests to lease effects, and those that failed

	Effects       [holdfast.EffectKindMax + 1]EffectStats // indexed by effect kind
	ProviderCalls [payment.NumPriorityClasses]CallStats   // indexed by priority class

	// Done, Failed and Retried count the results of effects (such as captures and refunds) that the worker reported to
	// the shard. Unacknowledged counts results that could not be committed to the shard's log.
	Done, Failed, Retried, Unacknowledged atomic.Uint64

	UnmatchedPayments  atomic.Uint64 // the buyer paid, but the shard refused the sale: see CheckResult.Unmatched
	UnreportedPayments atomic.Uint64 // like UnmatchedPayments, but the shard did not record them; an operator must act

	WebhooksHandled  atomic.Uint64 // processed successfully
	WebhooksForeign  atomic.Uint64 // about a payment of another cluster or account
	WebhooksForged   atomic.Uint64 // with a bad signature
	WebhooksDeferred atomic.Uint64 // answered with an error, so that the provider sends them again
	WebhooksIgnored  atomic.Uint64 // not about a payment, or about one that the buyer has not paid yet

	LastReconciledUnixMs atomic.Int64 // time of the last complete reconciliation
	// Differences counts the mismatches between the cluster's and the payment provider's records that the last complete
	// reconciliation could not repair.
	Differences atomic.Int64
	// OldestWaitSeconds is the age of the oldest payment attempt that was still waiting for the provider when payments
	// were last reconciled.
	OldestWaitSeconds atomic.Int64
	ReconcileFailures atomic.Uint64

	mu         sync.Mutex
	reconciled map[*Worker]reconciled // the parts of Differences and OldestWaitSeconds
}

// reconciled is what the last reconciliation of one account has left.
type reconciled struct {
	differences int
	oldestWait  time.Duration
}

// setReconciled replaces a worker's part of Differences and OldestWaitSeconds.
func (s *Stats) setReconciled(w *Worker, result reconciled) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reconciled == nil {
		s.reconciled = map[*Worker]reconciled{}
	}
	s.reconciled[w] = result
	if result == (reconciled{}) {
		delete(s.reconciled, w)
	}
	var all reconciled
	for _, r := range s.reconciled {
		all.differences += r.differences
		all.oldestWait = max(all.oldestWait, r.oldestWait)
	}
	s.Differences.Store(int64(all.differences))
	s.OldestWaitSeconds.Store(int64(all.oldestWait / time.Second))
}

// EffectStats holds the counters for one kind of effect.
type EffectStats struct {
	// Each attempt counts once. Acknowledged: it has succeeded. Retried: it has not, and is repeated. Failed: it has failed
	// for good. Abandoned: its result did not reach the shard, so it is repeated.
	Acknowledged, Retried, Failed, Abandoned atomic.Uint64
}

// CallStats counts the calls to the payment provider that have the same priority, by result.
type CallStats struct {
	OK, Refused, ResultUnknown, RateLimited atomic.Uint64
	// Denied counts calls that the provider refused because of the API keys or the account's settings. An operator must
	// fix such problems.
	Denied atomic.Uint64
}

// countEffect counts an attempt whose result has reached the shard.
func (s *Stats) countEffect(kind holdfast.EffectKind, result holdfast.EffectResult) {
	switch {
	case int(kind) >= len(s.Effects):
	case result == holdfast.EffectRetry, result == holdfast.EffectPostponed:
		s.Effects[kind].Retried.Add(1)
	case result == holdfast.EffectFailed:
		s.Effects[kind].Failed.Add(1)
	default:
		s.Effects[kind].Acknowledged.Add(1)
	}
}

func (s *Stats) countAbandoned(kind holdfast.EffectKind) {
	if int(kind) < len(s.Effects) {
		s.Effects[kind].Abandoned.Add(1)
	}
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
func (w *Worker) Stats() *Stats { return w.stats }
