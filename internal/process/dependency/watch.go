package dependency

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

const (
	// AfterFailure is the interval of a Watch that probes only after a failure, for a service that bills or limits calls.
	AfterFailure time.Duration = 0
	// Regularly is the longest interval at which the alert still fires within five minutes.
	Regularly = 30 * time.Second

	retryInterval = 5 * time.Second
	probeTimeout  = 10 * time.Second
)

// ErrNotProbed is what a probe returns if it has learned nothing about its dependency.
var ErrNotProbed = errors.New("the dependency was not probed")

// Watch observes the results of probe until ctx ends: at the interval, and every few seconds after a failure. So a site
// without visitors still finds out whether a failure lasts.
func (m *Monitor) Watch(ctx context.Context, name Name, interval time.Duration, probe func(context.Context) error) {
	if m == nil {
		return
	}
	var probedAt time.Time
	for now := range timing.Ticks(ctx, retryInterval) {
		isDue := interval != AfterFailure && now.Sub(probedAt).Round(time.Second) >= interval
		if !isDue && !m.needsProbe(name) {
			continue
		}
		probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
		err := probe(probeCtx)
		cancel()
		if ctx.Err() == nil && !errors.Is(err, ErrNotProbed) {
			probedAt = now
			m.Observe(name, err)
		}
	}
}

func (m *Monitor) needsProbe(name Name) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.states[Part{Name: name}]
	return s != nil && s.needsProbe
}
