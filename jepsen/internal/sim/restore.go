package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
	"github.com/holdfast-db/holdfast/node"
)

// This file restores a cluster from a backup in which each shard ends at another moment, and lets the workloads go on.

func (p *Plan) lastShard() holdfast.ShardID { return Shard + holdfast.ShardID(p.ExtraShards) }

// addShardsAndRestore gives the plan three shards, which are restored to moments in its second half. It drops the jumps of wall
// clocks, because the reconciliation after a restore compares the times of shards.
func (p *Plan) addShardsAndRestore() {
	r := rand.New(rand.NewPCG(p.Seed, 17))
	p.ExtraShards = 2
	p.RestoreTo = nil
	for range p.lastShard() {
		p.RestoreTo = append(p.RestoreTo, randomDuration(r, p.Length/2, p.Length))
	}
	p.Faults = slices.DeleteFunc(p.Faults, func(f Fault) bool {
		return f.Kind == WallClockJump || f.Kind == AllWallClocksJump || f.Kind == LeaderClockJumps
	})
}

// startBackup copies each shard at its moment of Plan.RestoreTo, or as soon after it as a node answers.
func (sim *simulation) startBackup() (await func() (node.BackupContent, error)) {
	var moments []time.Duration
	if len(sim.plan.RestoreTo) > 0 {
		moments = append([]time.Duration{sim.plan.Length}, sim.plan.RestoreTo...) // the directory is first
	}
	backup := node.BackupContent{Cluster: "restored", Shards: make([]archive.State, len(moments))}
	errs := make([]error, len(moments))
	var copying sync.WaitGroup
	for shard, at := range moments {
		copying.Go(func() {
			time.Sleep(at - sim.now())
			member := 0
			errs[shard] = sim.await(fmt.Sprintf("shard %d is copied", shard), func() bool {
				member = (member + 1) % Members
				backup.Shards[shard], _ = request(sim.cluster, member, func(ctx context.Context, n *node.Node) archive.State {
					return sim.copyShard(ctx, n, holdfast.ShardID(shard))
				})
				return backup.Shards[shard].Snapshot != nil
			})
		})
	}
	return func() (node.BackupContent, error) {
		copying.Wait()
		return backup, errors.Join(errs...)
	}
}

// copyShard returns the zero value unless the node leads the shard.
func (sim *simulation) copyShard(ctx context.Context, n *node.Node, shard holdfast.ShardID) (none archive.State) {
	var view interface {
		io.WriterTo
		Release()
	}
	var at holdfast.LogPosition
	var err error
	if shard == holdfast.Directory {
		at, err = n.ReadDirectory(ctx, false, func(m *directory.Machine) { view = m.StateView() })
	} else {
		view, at, err = n.StateView(ctx, shard, false)
	}
	if err != nil {
		return none
	}
	defer view.Release()
	var snapshot bytes.Buffer
	if _, err := view.WriteTo(&snapshot); err != nil {
		return none
	}
	return archive.State{Shards: int(sim.plan.lastShard()), Index: at.Index, Term: at.Term, Snapshot: snapshot.Bytes()}
}

// goOnAfterRestore runs the workloads for a while on a node that is restored from the backup, without faults, and checks them again.
func (sim *simulation) goOnAfterRestore(r *Report, backup node.BackupContent) (err error) {
	site := testcluster.NewLauncher(testcluster.LauncherConfig{Members: 1, Seed: sim.plan.Seed,
		Node: node.Config{Shards: int(sim.plan.lastShard()), Version: "sim", Logger: sim.cluster.logger}})
	ctx, cancel := context.WithTimeout(context.Background(), sim.plan.Length+finishTimeout)
	defer cancel()
	if err := node.Restore(ctx, site.NodeConfig(0), backup); err != nil {
		return err
	}
	if err := site.StartAll(); err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, site.StopAll())
		time.Sleep(lingerTime)
	}()
	if err := sim.await("the restored node is ready", site.Ready); err != nil {
		return err
	}
	c, err := client.New([]string{testcluster.ClientAddress(testcluster.Name(0))},
		client.WithDialOptions(site.DialOption(hostName(clientsHost), dialTimeout)), client.WithTimeout(callTimeout))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()

	for _, run := range sim.workloads {
		restorable, ok := run.job.(workload.Restorable)
		if !ok {
			continue
		}
		job, err := restorable.Resume(ctx, &workload.Env{Client: c, Seed: sim.plan.Seed, Round: 1, Began: time.Now(),
			Length: min(sim.plan.Length/2, restoredLengthMax), Intensity: 1})
		if err != nil {
			return err
		}
		job.Wait()
		h, err := job.Finish(ctx)
		if err != nil {
			return err
		}
		h.Workload += "-restored"
		r.WorkloadHistories = append(r.WorkloadHistories, h)
		r.Counters[h.Workload] += h.Count()
		for _, v := range check.Check(h) {
			r.violation(v.Check, "%s: %s", h.Workload, v.Message)
		}
	}
	for shard := Shard; shard <= sim.plan.lastShard() && err == nil; shard++ {
		_, err = site.Nodes[0].Read(ctx, shard, false, func(m *fsm.Machine) {
			for _, v := range m.Check() {
				r.violation("invariants", "restored: %v", v)
			}
		})
	}
	return err
}

// restoredLengthMax limits how long the clients go on after a restore.
const restoredLengthMax = 10 * time.Second
