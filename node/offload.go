package node

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the leader's work for finished shows: it offloads them, and reloads one when a command needs it. The
// state says which step is next, so a new leader continues where the old one stopped. coldfiles.go has the work of
// every node.

const (
	// OffloadAfterDefault is the default of Config.OffloadAfter. Most refunds and reports come within a month.
	OffloadAfterDefault = 30 * 24 * time.Hour

	offloadCheckInterval = time.Minute // between two looks for shows that are due
	// An offload takes seconds of CPU on every node. So the leader begins none while the shard has
	// offloadHoldsMax holds, and pauses between two for offloadPauseFactor times as long as the last one took.
	offloadHoldsMax    = 50
	offloadPauseFactor = 4

	coldRetryMin = 10 * time.Millisecond // first pause after a step has failed; it doubles up to Timing.PeerPoll
)

// runOffloads is the goroutine that offloads and reloads the shard's shows while this node leads.
func (g *group) runOffloads(ctx context.Context) {
	interval := offloadCheckInterval
	if g.offloadAfter > 0 {
		interval = max(min(interval, g.offloadAfter/2), coldRetryMin)
	}
	check := time.NewTimer(interval)
	defer check.Stop()
	var retry <-chan time.Time
	for pause := coldRetryMin; ; {
		select {
		case <-ctx.Done():
			return
		case event := <-g.cold.wanted:
			if err := g.reload(ctx, event); err != nil && ctx.Err() == nil {
				g.log.Warn("could not reload an event yet", "shard", uint32(g.shard), "event", event.String(),
					"error", err)
				timing.Sleep(ctx, g.timing.Tick) // the client asks again
			}
			continue
		case <-check.C:
			if took, done := g.offloadNext(ctx); done {
				check.Reset(offloadPauseFactor * took)
			} else {
				check.Reset(interval)
			}
		case <-g.cold.wakeOffloads:
			pause = coldRetryMin
		case <-retry:
			pause = min(2*pause, g.timing.PeerPoll)
		}
		retry = nil
		if !g.finishOffloads(ctx) {
			retry = time.After(pause)
		}
	}
}

// offloadNext offloads one show that is due, and returns how long that took.
func (g *group) offloadNext(ctx context.Context) (took time.Duration, done bool) {
	if g.shard == holdfast.Directory || g.offloadAfter < 0 || !g.proposer.isServing() || g.isUpgrading() {
		return 0, false
	}
	var due holdfast.EventID
	if _, err := g.applier.withMachine(func(m machine) {
		if sales := m.(salesMachine); sales.Machine.Stats().Holds < offloadHoldsMax {
			due = sales.Machine.NextOffload(g.clock.Now().UnixMilli(), g.offloadAfter.Milliseconds())
		}
	}); err != nil || due == 0 {
		return 0, false
	}
	began := time.Now()
	if err := g.execute(ctx, due, &command.OffloadEvent{}); err != nil {
		g.log.Info("could not offload an event yet", "shard", uint32(g.shard), "event", due.String(), "error", err)
		return 0, false
	}
	if g.finishJobs(ctx) != nil {
		return 0, false
	}
	return time.Since(began), true
}

// finishOffloads deletes each export from the state whose file a quorum of the voters has. It returns false if it
// must be called again. On a follower that is so until the leader has finished, because the follower may become leader.
func (g *group) finishOffloads(ctx context.Context) (done bool) {
	done = true
	arriving := g.arrivingShow()
	for _, cold := range g.coldFiles() {
		switch {
		case len(cold.Data) == 0:
		case cold.Event != 0 && cold.Event == arriving: // FinishOffload would stop the shard to cancel the reservation
			done = g.proposer.isServing() && g.reload(ctx, arriving) == nil && done
		case !g.cold.files.Has(cold.Hash): // the shard would stand still until it is written: see entryApplied
			done = false
		case !g.proposer.isServing(), g.isUpgrading(), !g.quorumHas(cold), g.execute(ctx, cold.Event,
			&command.FinishOffload{Hash: cold.Hash}) != nil:
			done = false
		case cold.Event != 0:
			g.log.Info("offloaded an event", "shard", uint32(g.shard), "event", cold.Event.String(),
				"dates", cold.Dates, "bytes", len(cold.Data))
		}
	}
	return done
}

func (g *group) arrivingShow() (show holdfast.EventID) {
	_, _ = g.applier.withMachine(func(m machine) {
		if sales, ok := m.(salesMachine); ok {
			show = sales.Machine.Arriving()
		}
	})
	return show
}

func (g *group) quorumHas(cold *fsm.ColdFile) bool {
	voters := 0
	have := 0
	for _, s := range g.servers() {
		if s.Suffrage == raft.Voter {
			voters++
			if g.hasColdFiles(s.ID, []*fsm.ColdFile{cold}) {
				have++
			}
		}
	}
	return have > voters/2
}

// reload brings an offloaded show back through the log. It does nothing on a follower, or if the show is in memory.
func (g *group) reload(ctx context.Context, event holdfast.EventID) error {
	var show *fsm.ColdShow
	if _, err := g.applier.withMachine(func(m machine) { show = m.(salesMachine).Machine.Cold(event) }); err != nil ||
		show == nil || !g.proposer.isServing() {
		return err
	}
	cold, err := g.fileOf(show)
	if err != nil {
		return err
	}
	if cold.Export() != nil && g.isUpgrading() { // nodes of the earlier release know that export by another hash
		return errors.New("its offload was under way during an upgrade: finalize the upgrade")
	}
	export, err := g.exportOf(ctx, cold)
	for at := len(cold.Data); err == nil && at < len(export); at += command.MigrationPartBytesMax {
		end := min(at+command.MigrationPartBytesMax, len(export))
		err = g.execute(ctx, event, &command.ReloadEvent{Hash: cold.Hash, Offset: uint32(at), Data: export[at:end]})
	}
	if err == nil && !g.isUpgrading() {
		err = g.prepareReturn(ctx, event)
	}
	if err == nil {
		err = g.execute(ctx, event, &command.ReloadEvent{Hash: cold.Hash, Offset: uint32(len(export))})
	}
	switch {
	case err == nil:
		g.log.Info("reloaded an event", "shard", uint32(g.shard), "event", event.String(), "dates", cold.Dates, "bytes", len(export))
	case errors.Is(err, holdfast.EventConflict):
		return errors.New("another event of the shard has one of its holds or payments: migrate that event away")
	}
	return err
}

// prepareReturn opens a show's export and copies its records while the shard sells. The other replicas do so at the same time.
func (g *group) prepareReturn(ctx context.Context, event holdfast.EventID) error {
	if _, err := g.applier.withMachineExclusive(func(m machine) { m.(salesMachine).Machine.OpenAhead(event) }); err != nil {
		return err
	}
	if err := g.finishJobs(ctx); err != nil {
		return err
	}
	if err := g.execute(ctx, event, &command.ReloadEvent{Reserve: true}); err != nil {
		return err
	}
	return g.finishJobs(ctx)
}
