package paymentworker

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// Collectors returns the metrics. Their names start with holdfast_payment_worker_.
func (s *Stats) Collectors() (all []prometheus.Collector) {
	counter := func(name, help string, labels prometheus.Labels, f func() uint64) {
		all = append(all, prometheus.NewCounterFunc(
			prometheus.CounterOpts{Name: "holdfast_payment_worker_" + name, Help: help, ConstLabels: labels},
			func() float64 { return float64(f()) }))
	}
	gauge := func(name, help string, f func() float64) {
		all = append(all,
			prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "holdfast_payment_worker_" + name, Help: help}, f))
	}
	counter("leases_total", "Requests to lease effects.", nil, s.LeaseRequests.Load)
	counter("lease_failures_total", "Failed requests to lease effects.", nil, s.LeaseFailures.Load)
	for kind := holdfast.EffectCheckStatus; kind <= holdfast.EffectKindMax; kind++ {
		e := &s.Effects[kind]
		for end, f := range map[string]func() uint64{"acknowledged": e.Acknowledged.Load, "retried": e.Retried.Load,
			"failed": e.Failed.Load, "abandoned": e.Abandoned.Load} {
			counter("effects_total", "Attempts at effects: acknowledged (a success), retried, failed permanently, or abandoned.",
				prometheus.Labels{"kind": kind.String(), "end": end}, f)
		}
	}
	for class := range payment.PriorityClass(payment.NumPriorityClasses) {
		c := &s.ProviderCalls[class]
		for end, f := range map[string]func() uint64{"ok": c.OK.Load, "refused": c.Refused.Load, "unknown": c.ResultUnknown.Load, "limited": c.RateLimited.Load, "denied": c.Denied.Load} {
			counter("provider_calls_total", "Calls to the payment provider.",
				prometheus.Labels{"class": class.String(), "end": end}, f)
		}
	}
	for result, f := range map[string]func() uint64{"done": s.Done.Load, "failed": s.Failed.Load, "retry": s.Retried.Load, "lost": s.Unacknowledged.Load} {
		counter("acknowledgements_total", "Acknowledgements of effects; lost ones did not reach the log.",
			prometheus.Labels{"result": result}, f)
	}
	for end, f := range map[string]func() uint64{"handled": s.WebhooksHandled.Load, "foreign": s.WebhooksForeign.Load, "forged": s.WebhooksForged.Load, "deferred": s.WebhooksDeferred.Load, "ignored": s.WebhooksIgnored.Load} {
		counter("webhooks_total", "Webhooks, by result.", prometheus.Labels{"end": end}, f)
	}
	counter("unmatched_payments_total", "Payments with money but without an order, reported to their shard.", nil,
		s.UnmatchedPayments.Load)
	counter("unreported_payments_total", "Payments with money but without an order whose report the shard refused.",
		nil, s.UnreportedPayments.Load)
	counter("reconcile_failures_total", "Reconciliations that failed.", nil, s.ReconcileFailures.Load)
	gauge("reconciled_seconds", "Unix time of the last complete reconciliation; 0: none.", func() float64 {
		return float64(s.LastReconciledUnixMs.Load()) / 1000
	})
	gauge("differences", "Payments on which the provider and the shards differed in the last reconciliation.",
		func() float64 { return float64(s.Differences.Load()) })
	gauge(
		"waiting_seconds",
		"Age of the oldest payment attempt that waits for the provider, in the last reconciliation.",
		func() float64 { return float64(s.OldestWaitSeconds.Load()) },
	)
	return all
}
