package node

import (
	"context"
	"runtime"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file does a replica's part of offloading and reloading between log entries: see fsm.Job.

// runJobs is the goroutine that works on the jobs of the shard's state machine.
func (g *group) runJobs(ctx context.Context) {
	for g.finishJobs(ctx) == nil {
		select {
		case <-ctx.Done():
			return
		case <-g.cold.wakeJobs:
		}
	}
}

// finishJobs returns when no job is left. It holds the shard's lock for a few milliseconds at a time. Several goroutines may
// call it. It fails only if the shard has halted, or ctx has ended.
func (g *group) finishJobs(ctx context.Context) error {
	if g.shard == holdfast.Directory {
		return nil
	}
	for ctx.Err() == nil {
		var job *fsm.Job
		_, err := g.applier.withMachine(func(m machine) { job = m.(salesMachine).Machine.NextJob() })
		if err != nil || job == nil {
			return err
		}
		if err := g.haltOnPanic(job.Prepare); err != nil {
			return err
		}
		if err := g.continueJob(job); err != nil {
			return err
		}
		runtime.Gosched() // a waiting entry gets the lock first
	}
	return ctx.Err()
}

func (g *group) continueJob(job *fsm.Job) error {
	var halt *haltCause
	_, err := g.applier.withMachineExclusive(func(m machine) {
		// The shard is marked as halted before the lock is released, so that no reader sees the broken state.
		halt = g.markHaltOnPanic(func() { m.(salesMachine).Machine.Continue(job) })
	})
	if halt != nil {
		g.halt(halt)
	}
	return err
}
