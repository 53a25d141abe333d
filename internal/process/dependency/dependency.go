// Package dependency reports the failures of what a process needs from outside: in its log, and as metrics on which
// alerts fire. docs/operating/observability.md lists the dependencies.
package dependency

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Name identifies a dependency in the log, and is the label "dependency" of the metrics.
type Name string

// The dependencies.
const (
	SMTP Name = "smtp"
)

// logInterval is the least time between two warnings about one dependency.
const logInterval = time.Minute

// Monitor is safe for concurrent use. A nil *Monitor reports nothing.
type Monitor struct {
	log     *slog.Logger
	calls   *prometheus.CounterVec
	failing *prometheus.GaugeVec

	mu     sync.Mutex
	states map[Name]state
}

type state struct {
	failingSince time.Time // zero if the last call has succeeded
	warnedAt     time.Time
}

// NewMonitor returns a Monitor that writes to a log.
func NewMonitor(log *slog.Logger) *Monitor {
	return &Monitor{
		log: log,
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "holdfast_dependency_calls_total",
			Help: "Uses of an outside dependency, by result: ok or failed."}, []string{"dependency", "result"}),
		failing: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "holdfast_dependency_failing",
			Help: "1 if the last use of an outside dependency has failed."}, []string{"dependency"}),
		states: map[Name]state{},
	}
}

// Collectors returns the metrics.
func (m *Monitor) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.calls, m.failing}
}

// Observe records one use of a dependency. err is nil if the dependency has worked, even if it has refused the request. It
// goes into the log, so it must have no secret and no personal data. A cancellation by the caller does not count.
func (m *Monitor) Observe(name Name, err error) {
	if m == nil || errors.Is(err, context.Canceled) {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.states[name]
	now := time.Now()
	if err == nil {
		if !s.failingSince.IsZero() && !s.warnedAt.Before(s.failingSince) {
			m.log.Info("a dependency works again", "dependency", name, "after", now.Sub(s.failingSince).Round(time.Second))
		}
		m.states[name] = state{warnedAt: s.warnedAt}
		m.calls.WithLabelValues(string(name), "ok").Inc()
		m.failing.WithLabelValues(string(name)).Set(0)
		return
	}
	s.failingSince = cmp.Or(s.failingSince, now)
	if now.Sub(s.warnedAt) >= logInterval {
		s.warnedAt = now
		m.log.Warn("a dependency fails", "dependency", name, "since", s.failingSince, "error", err)
	}
	m.states[name] = s
	m.calls.WithLabelValues(string(name), "failed").Inc()
	m.failing.WithLabelValues(string(name)).Set(1)
}
