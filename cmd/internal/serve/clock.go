package serve

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/node"
)

// This file compares the clock of a process with the cluster's.

const (
	nodeOffsetMax     = 250 * time.Millisecond // as in the alert HoldfastClockWrong
	frontendOffsetMax = time.Second            // twice what a leader's clock may be off
)

// watchNodeClock logs a wrong clock until ctx ends. The alert uses the node's own metric of the offset.
func watchNodeClock(ctx context.Context, n *node.Node, log *slog.Logger) {
	dependency.NewMonitor(log).Watch(ctx, dependency.Clock, time.Second, func(context.Context) error {
		return checkOffset(n.ClockSkew(), nodeOffsetMax)
	})
}

// watchFrontendClock reports a wrong clock. stop ends that, and waits.
func watchFrontendClock(ctx context.Context, c *client.Client, monitor *dependency.Monitor) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		monitor.Watch(ctx, dependency.Clock, dependency.Regularly, func(ctx context.Context) error {
			sent := time.Now()
			leaderMs, err := conn.AskDirectory(ctx, c, query.WallClock, query.None{})
			if err != nil {
				return dependency.ErrNotProbed
			}
			// The leader has read its clock at some moment of the round trip.
			uncertainty := time.Since(sent) / 2
			return checkOffset(sent.Add(uncertainty).Sub(time.UnixMilli(leaderMs)), frontendOffsetMax+uncertainty)
		})
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func checkOffset(ahead, limit time.Duration) error {
	if ahead.Abs() <= limit {
		return nil
	}
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	return fmt.Errorf("this machine's clock is %v %s the cluster's: check its time synchronization",
		ahead.Abs().Round(10*time.Millisecond), direction)
}
