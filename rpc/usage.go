package rpc

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/directory"
)

// QuotaUsage returns the quotas whose usage IsNotable, according to this node's replicas. It is safe for concurrent use.
func (s *Server) QuotaUsage(ctx context.Context) (all []holdfast.Usage, err error) {
	var names []string
	if _, err := s.node.ReadDirectory(ctx, true, func(m *directory.Machine) { names = m.OrganizationNames() }); err != nil {
		return nil, err
	}
	for _, name := range names {
		h, err := s.holdingsOf(ctx, name)
		if err != nil {
			return nil, err
		}
		limits := h.Quotas.WithDefaults()
		used := h.used(unfinishedEvents)
		used.CommandsRate = s.meters.level(name, limits.CommandsRate)
		inMemory := h.used(allEvents)
		for _, q := range holdfast.AllQuotas() {
			limit := "quota_" + strings.ReplaceAll(q.Name, "-", "_")
			most := *q.Of(&limits)
			for _, u := range []holdfast.Usage{
				{Limit: limit, Of: name, Used: *q.Of(&used), Max: most},
				{Limit: limit + "_in_memory", Of: name, Used: *q.Of(&inMemory), Max: inMemoryFactor * most},
			} {
				if u.IsNotable() {
					all = append(all, u)
				}
			}
		}
	}
	return all, nil
}

// level returns how many commands count against an organization's rate now.
func (all *meters) level(name string, perMinute int64) int64 {
	m := all.of(name)
	all.mu.Lock()
	defer all.mu.Unlock()
	return int64(m.levelAt(time.Now(), float64(perMinute)))
}
