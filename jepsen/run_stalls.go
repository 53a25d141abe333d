//go:build linux

package main

import (
	"context"
	"sync/atomic"
	"time"
)

// stallMonitor measures how late this process's timers fire. Late timers mean that the computer was busy or suspended,
// which delays the cluster's nodes too. Such a stall can explain a pause in the cluster's answers.
type stallMonitor struct{ longest atomic.Int64 }

func (s *stallMonitor) watch(ctx context.Context) {
	const every = 5 * time.Millisecond
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for last := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			now := time.Now()
			s.longest.Store(max(s.longest.Load(), int64(now.Sub(last)-every)))
			last = now
		}
	}
}
