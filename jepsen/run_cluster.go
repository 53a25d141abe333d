//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/jepsen/check"
	"github.com/holdfast-db/holdfast/jepsen/cluster"
	"github.com/holdfast-db/holdfast/jepsen/history"
	"github.com/holdfast-db/holdfast/jepsen/nemesis"
	"github.com/holdfast-db/holdfast/jepsen/workload"
)

// clusterRun manages one cluster from its start to its shutdown, and runs rounds of workloads and faults on it.
type clusterRun struct {
	*runner
	cluster   *cluster.Cluster
	shop      *cluster.Shop // nil if no workload needs frontends
	logReader *cluster.LogReader
	target    *nemesis.Target
	// pendingShops are the previous round's workloads that bought through frontends. They have not been checked yet,
	// because their payments need time to settle.
	pendingShops []task
}

// task is the run of one workload during one round.
type task struct {
	workload workload.Workload
	job      workload.Job
	env      *workload.Env
	faults   []history.Fault
}

// roundsMax is the maximum number of rounds on one cluster. Each round creates events, so more rounds would fill the
// shard, and the archives would take too long to verify.
const roundsMax = 10

// runCluster starts a cluster and runs up to roundsMax rounds on it. done is the time that earlier clusters
// spent under load, and the result adds this cluster's time. healthy is false if the cluster did not recover from a
// fault, which ends the whole run.
func (r *runner) runCluster(ctx context.Context, done time.Duration) (_ time.Duration, healthy bool, err error) {
	r.clusters++
	l := &clusterRun{runner: r}
	l.cluster, err = cluster.Start(cluster.Config{Dir: filepath.Join(r.options.dir, fmt.Sprintf("cluster-%d", r.clusters)), Members: r.options.members,
		Namespaces: r.result.Network == "namespaces", CrashFS: r.crashfs, SnapshotEntries: r.options.snapshots, LogStore: r.options.logStore,
		Binary: r.binary, Logger: r.log})
	if err != nil {
		return done, false, err
	}
	if slices.ContainsFunc(r.workloads, func(w workload.Workload) bool { return w.NeedsShop }) {
		if l.shop, err = l.cluster.OpenShop(); err != nil {
			return done, false, errors.Join(err, l.cluster.Close())
		}
	}
	l.target = &nemesis.Target{Cluster: l.cluster, Shop: l.shop, DamagedArchives: map[int]bool{}}
	l.logReader = l.cluster.NewLogReader()
	r.prepareFaults(l.target)
	healthy = true
	for round := 0; round < roundsMax && healthy && done < r.options.duration && ctx.Err() == nil && !r.stopEarly(); round++ {
		length := min(r.options.round, r.options.duration-done)
		if left := r.options.duration - done - length; left < 5*time.Second {
			length += left
		}
		if length, healthy, err = l.runRound(ctx, length); err != nil {
			return done, false, errors.Join(err, l.cluster.Close())
		}
		done += length
	}
	return done, healthy, r.shuttingDown.start(func() error { return l.shutDown(ctx, healthy) })
}

// shutDown checks the workloads in pendingShops, verifies all archives and stops the cluster. If the cluster was backed
// up during the run, shutDown also makes a final backup and checks that it can be restored.
func (l *clusterRun) shutDown(ctx context.Context, healthy bool) error {
	if healthy && ctx.Err() == nil {
		l.checkShops(ctx, l.pendingShops)
	}
	checkRestored := func() error { return nil }
	if healthy && ctx.Err() == nil && l.cluster.HasBackup() {
		checkRestored = l.backUp(ctx)
	}
	l.verifyArchives()
	if err := checkRestored(); err != nil {
		l.addViolation("", check.Violation{Check: "restore", Message: err.Error()}, "")
	}
	l.reportExits()
	err := l.cluster.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.options.keep || l.result.Violations > 0 {
		return err
	}
	return errors.Join(err, os.RemoveAll(l.cluster.Dir()))
}

// runRound records one history for every workload. It returns the length of the round, and whether the cluster
// recovered from every fault. If it did not, the round ends early.
func (l *clusterRun) runRound(ctx context.Context, length time.Duration) (_ time.Duration, healthy bool, err error) {
	over := make(chan struct{})
	env := &workload.Env{Client: l.cluster.Client(), Seed: l.options.seed, Round: l.rounds, Length: length, Intensity: l.options.intensity, AnswerTimes: &workload.AnswerTimes{},
		Over: over, Shop: l.workloadShop(), Members: map[string]string{},
		DialOptions: []grpc.DialOption{grpc.WithTransportCredentials(l.cluster.Credentials())}}
	for i := range l.cluster.Members() {
		env.Members[cluster.Name(i)] = l.cluster.Address(i)
	}
	l.rounds++
	env.Began = time.Now()
	tasks, err := l.startWorkloads(ctx, env)
	if err != nil {
		return 0, false, err
	}
	now := func() time.Duration { return time.Since(env.Began) }
	faults, unhealthy := l.schedule.Run(ctx, now, length-faultFreeEnd)
	if unhealthy != nil {
		l.addViolation("", check.Violation{Check: "liveness", Message: unhealthy.Error()}, "")
	}
	if len(l.faults) > 0 && now() < length-faultFreeEnd {
		time.Sleep(faultFreeEnd / 3)
		length = now()
		close(over)
	}
	time.Sleep(max(0, length-now()))
	for i := range tasks {
		tasks[i].faults = faults
		tasks[i].job.Wait()
	}
	l.recordFaults(env, faults, length)
	if err := l.cluster.HealLinks(); err != nil {
		return length, false, err
	}
	if err := ctx.Err(); err != nil {
		return length, false, err // the run was interrupted, so skip the checks
	}
	if unhealthy != nil {
		return length, false, nil
	}
	if unhealthy = l.cluster.Await(recoveryTimeout); unhealthy == nil && l.shop != nil {
		unhealthy = l.shop.Await(recoveryTimeout)
	}
	if unhealthy != nil {
		l.addViolation("", check.Violation{Check: "liveness", Message: unhealthy.Error()}, "")
		return length, false, nil
	}
	return length, true, l.checkRound(ctx, tasks)
}

// startWorkloads creates the events of all workloads and starts their clients.
func (l *clusterRun) startWorkloads(ctx context.Context, env *workload.Env) ([]task, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	tasks, failed := make([]task, len(l.workloads)), make([]error, len(l.workloads))
	var opening sync.WaitGroup
	for i, w := range l.workloads {
		opening.Go(func() {
			job, err := w.Start(ctx, env)
			if err != nil {
				failed[i] = fmt.Errorf("workload %s: %w", w.Name, err)
			}
			tasks[i] = task{workload: w, job: job, env: env}
		})
	}
	opening.Wait()
	return tasks, errors.Join(failed...)
}

// checkRound reads the final state of every workload, adds log positions to the histories, and checks them while the
// next round runs. Workloads that buy through frontends are read and checked one round later, because their payments
// need time to settle.
func (l *clusterRun) checkRound(ctx context.Context, tasks []task) error {
	var now, resting []task
	for _, t := range tasks {
		if t.workload.NeedsShop {
			resting = append(resting, t)
		} else {
			now = append(now, t)
		}
	}
	reading, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	last, seen := holdfast.LogPosition{}, make([]*history.History, len(now))
	for i, t := range now {
		if seen[i] = l.finishTask(reading, t); seen[i].Final.Position.Index > last.Index {
			last = seen[i].Final.Position
		}
	}
	l.checkShops(ctx, l.pendingShops)
	l.pendingShops = resting
	at, logged, err := l.logReader.Positions(last)
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	if !logged {
		l.log.Warn("every member lacks the same part of the log; this round is not replayed")
	}
	l.compareReplicas(reading)
	return l.checking.start(func() error {
		for i, h := range seen {
			h.Final.Logged = logged && h.Final.Position.Index != 0
			for i := range h.Operations {
				// A command without an answer may be committed after this history's final read. It is then left out.
				if committed := at[h.Operations[i].Command]; !h.Final.Logged || committed.Index <= h.Final.Position.Index {
					h.Operations[i].Committed = committed
				}
			}
			l.checkHistory(now[i].env, h)
		}
		return nil
	})
}

// checkShops reads and checks the final state of workloads that bought through frontends. Their payments should have
// settled by now.
func (l *clusterRun) checkShops(ctx context.Context, tasks []task) {
	reading, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for _, t := range tasks {
		l.checkHistory(t.env, l.finishTask(reading, t))
	}
}

// finishTask returns a workload's history. An error from the workload is recorded as a violation.
func (l *clusterRun) finishTask(ctx context.Context, t task) *history.History {
	h, err := t.job.Finish(ctx)
	if err != nil {
		l.addViolation(t.workload.Name, check.Violation{Check: "answers", Message: err.Error()}, "")
	}
	h.Faults = t.faults
	return h
}

// workloadShop gives workloads access to the frontends and the payment provider. It returns nil if none were started.
func (l *clusterRun) workloadShop() *workload.Shop {
	if l.shop == nil {
		return nil
	}
	return &workload.Shop{Frontends: l.shop.Addresses(), Provider: l.shop.Provider(), Account: cluster.ShopAccount, Reconcile: l.shop.Reconcile, Act: l.shop.Act,
		Payments: func() ([]history.Charge, error) {
			entries, err := l.shop.Payments()
			if err != nil {
				return nil, err
			}
			return workload.Charges(entries)
		}}
}

// compareReplicas checks, for every shard, that all members have the same state hash at the same log index.
func (l *clusterRun) compareReplicas(ctx context.Context) {
	for shard := holdfast.Directory; shard <= cluster.Shard; shard++ {
		at, sums, err := l.cluster.Digests(ctx, shard)
		if err != nil {
			l.addViolation("", check.Violation{Check: "liveness", Message: fmt.Sprintf("shard %d: no state hashes: %v", shard, err)}, "")
			continue
		}
		for i, sum := range sums {
			if sum != sums[0] {
				l.addViolation("", check.Violation{Check: "replicas", Message: fmt.Sprintf("%s has a different state than %s in shard %d at entry %d",
					cluster.Name(i), cluster.Name(0), shard, at.Index)}, "")
			}
		}
	}
}

// verifyArchives replays every member's archive offline, which checks all invariants.
func (l *clusterRun) verifyArchives() {
	for i := range l.cluster.Members() {
		l.cluster.Stop(i, 10*time.Second)
		switch err := l.cluster.Verify(i); {
		case err != nil && l.target.DamagedArchives[i]:
			l.log.Info("verify detected the injected damage", "member", cluster.Name(i), "error", err)
		case err != nil:
			l.addViolation("", check.Violation{Check: "archive", Message: err.Error()}, "")
		}
	}
}

// reportExits records a violation for each process that exited unexpectedly.
func (l *clusterRun) reportExits() {
	for _, e := range l.cluster.Exits() {
		l.addViolation("", check.Violation{Check: "exit", Message: fmt.Sprintf("%s ended by itself (%s): %s", e.Name, e.Error, e.Log)}, "")
	}
}

// backUp makes a backup. Call the returned function once all members are stopped: it restores the backup and checks
// that every event has as many sold tickets as before.
func (l *clusterRun) backUp(ctx context.Context) (restore func() error) {
	err := l.cluster.Backup()
	var before map[string]int
	if err == nil {
		before, err = soldTickets(ctx, l.cluster.Client())
	}
	return func() error {
		if err != nil {
			return err
		}
		restored, err := l.cluster.Restore()
		if err != nil {
			return err
		}
		defer restored.Close()
		after, err := soldTickets(ctx, restored)
		if err == nil && !maps.Equal(before, after) {
			err = fmt.Errorf("before the loss %v tickets were sold, and after the restore %v", before, after)
		}
		l.log.Info("restored", "events", len(after), "error", err)
		return err
	}
}

// soldTickets counts the sold tickets of each event.
func soldTickets(ctx context.Context, c *client.Client) (map[string]int, error) {
	events, err := c.Events(ctx)
	sold := map[string]int{}
	for _, e := range events {
		one, failed := c.Event(ctx, e.EventRef)
		sold[e.Name], err = one.Total.Sold, errors.Join(err, failed)
	}
	return sold, err
}
