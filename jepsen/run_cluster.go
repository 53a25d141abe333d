//go:build linux

package main

import (
	"cmp"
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

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/nemesis"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

// clusterRun manages one cluster from its start to its shutdown, and runs rounds of workloads and faults on it.
type clusterRun struct {
	*runner
	cluster    *cluster.Cluster
	shop       *cluster.Shop        // nil if no workload needs frontends
	logReaders []*cluster.LogReader // by shard
	target     *nemesis.Target
	// settlingTasks are workloads of the previous round that are not checked yet, because their card payments need time
	// to settle.
	settlingTasks []task
}

// A task is one execution of one workload, during one round of the test.
type task struct {
	workload workload.Workload
	job      workload.Job
	env      *workload.Env
	faults   []history.Fault
}

// roundsMax is the maximum number of rounds on one cluster. Each round creates events, so more rounds would fill the
// shard, and the archives would take too long to verify.
const roundsMax = 10

// runCluster starts a cluster and runs up to roundsMax test rounds on it. loadTime is how long earlier clusters ran
// under load; the first return value is that total with this cluster's time added. If the cluster does not recover from a
// fault, that is a violation, and the run continues with the next cluster.
func (r *runner) runCluster(ctx context.Context, loadTime time.Duration) (_ time.Duration, err error) {
	r.clusters++
	c := &clusterRun{runner: r}
	shards := r.options.shards
	if len(r.firstWorkloads) > 0 {
		shards-- // they add one
	}
	c.cluster, err = cluster.Start(cluster.Config{
		Dir:             filepath.Join(r.options.dir, fmt.Sprintf("cluster-%d", r.clusters)),
		Members:         r.options.members,
		Shards:          shards,
		Namespaces:      r.result.Network == "namespaces",
		CrashFS:         r.crashfs,
		SnapshotEntries: r.options.snapshotEntries,
		LogStore:        r.options.logStore,
		FarNode:         r.options.farNode,
		Binary:          r.binary,
		Logger:          r.log,
	})
	if err != nil {
		return loadTime, err
	}
	if slices.ContainsFunc(r.workloads, func(w workload.Workload) bool { return w.NeedsShop }) {
		if c.shop, err = c.cluster.OpenShop(); err != nil {
			return loadTime, errors.Join(err, c.cluster.Close())
		}
	}
	c.target = &nemesis.Target{Cluster: c.cluster, Shop: c.shop, DamagedArchives: map[int]bool{}}
	if c.shop != nil {
		buyer := &workload.Env{Client: c.cluster.Client(), Shop: c.workloadShop(), Seed: c.options.seed}
		c.target.Buy = func() error { // only exclusive faults call it
			buyer.Round++
			return workload.BuyOne(ctx, buyer)
		}
	}
	r.prepareFaults(c.target)
	healthy := true
	if len(r.firstWorkloads) > 0 {
		if _, healthy, err = c.runRound(ctx, firstRoundLength, r.firstWorkloads, r.firstSchedule); err != nil {
			return loadTime, errors.Join(err, c.cluster.Close())
		}
	}
	if !healthy {
		loadTime += r.options.roundLength // so that the run ends if no cluster gets further
	}
	for round := 0; round < roundsMax && healthy && loadTime < r.options.duration && ctx.Err() == nil && !r.stopEarly(); round++ {
		length := min(r.options.roundLength, r.options.duration-loadTime)
		if left := r.options.duration - loadTime - length; left < 5*time.Second {
			length += left
		}
		if length, healthy, err = c.runRound(ctx, length, r.workloads, r.schedule); err != nil {
			return loadTime, errors.Join(err, c.cluster.Close())
		}
		loadTime += length
	}
	return loadTime, r.clusterShutdown.start(func() error { return c.shutDown(ctx, healthy) })
}

// shutDown checks the workloads that were still waiting for their payments to settle, verifies all archives and stops
// the cluster. If the cluster was backed up during the run, shutDown also makes a final backup and checks that it can
// be restored.
func (c *clusterRun) shutDown(ctx context.Context, healthy bool) error {
	if healthy && ctx.Err() == nil {
		c.checkSettledTasks(ctx, c.settlingTasks)
	}
	checkRestored := func() error { return nil }
	if healthy && ctx.Err() == nil && c.cluster.HasBackup() {
		checkRestored = c.backUp(ctx)
	}
	c.verifyArchives(ctx)
	if err := checkRestored(); err != nil {
		c.report(ctx, "", "restore", err.Error())
	}
	c.reportExits()
	err := c.cluster.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.options.keep || c.result.Violations > c.keptViolations && c.keptClusters < keptClustersMax {
		c.keptClusters = c.keptClusters + 1
		c.keptViolations = c.result.Violations
		return err
	}
	if c.result.Violations > 0 {
		return errors.Join(err, c.cluster.RemoveDisks()) // the logs stay
	}
	return errors.Join(err, os.RemoveAll(c.cluster.Dir()))
}

// runRound records one history for every workload. It returns the length of the round, and whether the cluster
// recovered from every fault. If it did not, the round ends early.
func (c *clusterRun) runRound(
	ctx context.Context, length time.Duration, workloads []workload.Workload, schedule *nemesis.Schedule,
) (_ time.Duration, healthy bool, err error) {
	stopClients := make(chan struct{})
	env := &workload.Env{
		Client:      c.cluster.Client(),
		Seed:        c.options.seed,
		Round:       c.rounds,
		Length:      length,
		Intensity:   c.options.intensity,
		AnswerTimes: &workload.AnswerTimes{},
		Shards:      c.options.shards,
		Stop:        stopClients,
		Shop:        c.workloadShop(),
		Members:     map[string]string{},
		ConnectAs:   c.cluster.ConnectAs,
		DialOptions: []grpc.DialOption{grpc.WithTransportCredentials(c.cluster.Credentials())},
	}
	for i := range c.cluster.Members() {
		env.Members[localcluster.NodeName(i)] = c.cluster.Address(i)
	}
	c.rounds++
	env.Began = time.Now()
	tasks, err := startWorkloads(ctx, env, workloads)
	if err != nil {
		close(stopClients)
		c.report(ctx, "", "liveness", err.Error())
		return length, false, nil
	}
	now := func() time.Duration { return time.Since(env.Began) }
	faults, unhealthy := schedule.Run(ctx, now, length-faultFreeEnd)
	if unhealthy != nil {
		c.report(ctx, "", "liveness", unhealthy.Error())
	}
	if len(schedule.Faults) > 0 && now() < length-faultFreeEnd {
		time.Sleep(faultFreeEnd / 3)
		length = now()
		close(stopClients)
	}
	time.Sleep(max(0, length-now()))
	for i := range tasks {
		tasks[i].faults = faults
		tasks[i].job.Wait()
	}
	if err := c.recordFaults(env, faults, length, schedule == c.firstSchedule); err != nil {
		c.report(ctx, "", "write-gap", err.Error())
	}
	if err := c.cluster.HealLinks(); err != nil {
		return length, false, err
	}
	if err := ctx.Err(); err != nil {
		return length, false, err // the run was interrupted, so skip the checks
	}
	if unhealthy != nil {
		return length, false, nil
	}
	if unhealthy = c.cluster.Await(recoveryTimeout); unhealthy == nil && c.shop != nil {
		unhealthy = c.shop.Await(recoveryTimeout)
	}
	if unhealthy != nil {
		c.report(ctx, "", "liveness", unhealthy.Error())
		return length, false, nil
	}
	return length, true, c.checkRound(ctx, tasks)
}

// startWorkloads creates the events of all workloads and starts their clients.
func startWorkloads(ctx context.Context, env *workload.Env, workloads []workload.Workload) ([]task, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	tasks := make([]task, len(workloads))
	failed := make([]error, len(workloads))
	var opening sync.WaitGroup
	for i, w := range workloads {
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
func (c *clusterRun) checkRound(ctx context.Context, tasks []task) error {
	var immediate, settling []task
	for _, t := range tasks {
		if t.workload.NeedsShop {
			settling = append(settling, t)
		} else {
			immediate = append(immediate, t)
		}
	}
	reading, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	histories := make([]*history.History, len(immediate))
	for i, t := range immediate {
		histories[i] = c.finishTask(reading, t)
	}
	c.checkSettledTasks(ctx, c.settlingTasks)
	c.settlingTasks = settling
	logs, err := c.readLogs(ctx)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return err
	}
	return c.historyChecks.start(func() error {
		for i, h := range histories {
			log := logs[h.Final.Position.Shard]
			h.Final.Logged = log.Complete && h.Final.Position.Index != 0
			for i := range h.Operations {
				// A command whose client got no answer may have been committed after the final state was read. The
				// final state then does not include the command, so treat it as not committed.
				if committed := log.Positions[h.Operations[i].Command]; !h.Final.Logged ||
					committed.Index <= h.Final.Position.Index {
					h.Operations[i].Committed = committed
				}
			}
			c.checkHistory(immediate[i].env, h)
		}
		return nil
	})
}

// checkSettledTasks reads and checks the final state of workloads that bought through frontends. Call it once their
// payments have had time to settle.
func (c *clusterRun) checkSettledTasks(ctx context.Context, tasks []task) {
	reading, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for _, t := range tasks {
		h := c.finishTask(reading, t)
		if !interrupted(ctx) {
			c.checkHistory(t.env, h)
		}
	}
}

// interrupted reports whether the user has ended the run, as opposed to a timeout of ctx.
func interrupted(ctx context.Context) bool { return errors.Is(ctx.Err(), context.Canceled) }

// report records a violation that shows as a failed call or command. After an interrupt it does nothing, because the
// interrupt itself makes them fail.
func (c *clusterRun) report(ctx context.Context, workloadName, checkName, message string) {
	if !interrupted(ctx) {
		c.addViolation(workloadName, check.Violation{Check: checkName, Message: message}, "")
	}
}

// finishTask returns a workload's history. An error from the workload is recorded as a violation.
func (c *clusterRun) finishTask(ctx context.Context, t task) *history.History {
	h, err := t.job.Finish(ctx)
	if err != nil {
		c.report(ctx, t.workload.Name, "answers", err.Error())
	}
	h.Faults = t.faults
	return h
}

// workloadShop gives workloads access to the frontends and the payment provider. It returns nil if none were started.
func (c *clusterRun) workloadShop() *workload.Shop {
	if c.shop == nil {
		return nil
	}
	return &workload.Shop{
		Frontends:  c.shop.Addresses,
		Provider:   c.shop.SandboxURL,
		Account:    cluster.ShopAccount,
		MasterKeys: c.shop.MasterKeys,
		Reconcile:  c.shop.Reconcile,
		Act:        c.shop.Act,
		Payments: func() ([]history.Charge, error) {
			entries, err := c.shop.Payments()
			if err != nil {
				return nil, err
			}
			return workload.Charges(entries)
		},
	}
}

// readLogs compares the replicas of every shard, and returns what the shards have committed since the last call.
func (c *clusterRun) readLogs(ctx context.Context) (map[holdfast.ShardID]cluster.LogPart, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	logs := map[holdfast.ShardID]cluster.LogPart{}
	for shard := range c.cluster.LastShard() + 1 {
		if int(shard) == len(c.logReaders) {
			c.logReaders = append(c.logReaders, c.cluster.NewLogReader(shard))
		}
		at, err := c.compareReplicas(ctx, shard)
		if err != nil {
			message := fmt.Sprintf("shard %d: no state hashes: %v", shard, err)
			c.report(ctx, "", "liveness", message)
			continue
		}
		if logs[shard], err = c.logReaders[shard].Next(at); err != nil {
			return nil, fmt.Errorf("read the log of shard %d: %w", shard, err)
		}
		if !logs[shard].Complete {
			c.log.Warn("every node lacks the same part of the log; this round is not replayed", "shard", shard)
		}
		c.countCommands(logs[shard].Kinds)
	}
	return logs, nil
}

// compareReplicas checks that all nodes have the same state hash at the end of a shard's log, and returns that
// position.
func (c *clusterRun) compareReplicas(ctx context.Context, shard holdfast.ShardID) (holdfast.LogPosition, error) {
	at, sums, err := c.cluster.Digests(ctx, shard)
	for i, sum := range sums {
		if sum != sums[0] {
			message := fmt.Sprintf("%s has a different state than %s in shard %d at entry %d",
				localcluster.NodeName(i), localcluster.NodeName(0), shard, at.Index)
			c.addViolation("", check.Violation{Check: "replicas", Message: message}, "")
		}
	}
	return at, err
}

// verifyArchives replays every node's archive offline, which checks all invariants.
func (c *clusterRun) verifyArchives(ctx context.Context) {
	for i := range c.cluster.Members() {
		c.cluster.Stop(i, 10*time.Second)
		switch err := c.cluster.VerifyArchive(i); {
		case err != nil && c.target.DamagedArchives[i]:
			c.log.Info("verify detected the injected damage", "node", localcluster.NodeName(i), "error", err)
		case err != nil:
			c.report(ctx, "", "archive", err.Error())
		}
	}
}

// reportExits records a violation for each process that exited unexpectedly.
func (c *clusterRun) reportExits() {
	for _, e := range c.cluster.Exits() {
		message := fmt.Sprintf("%s ended by itself (%s): %s", e.Name, e.Error, e.Log)
		c.addViolation("", check.Violation{Check: "exit", Message: message}, "")
	}
}

// backUp makes a backup. Call the returned function once all nodes are stopped: it restores the backup and checks
// that every event has as many sold tickets as before.
func (c *clusterRun) backUp(ctx context.Context) (restore func() error) {
	err := c.cluster.Backup()
	var before map[string]int
	if err == nil {
		before, err = soldTickets(ctx, c.cluster.Client())
	}
	return func() error {
		if err != nil {
			return err
		}
		restored, err := c.cluster.Restore()
		if err != nil {
			return err
		}
		defer restored.Close()
		after, err := soldTickets(ctx, restored)
		if err == nil && !maps.Equal(before, after) {
			err = fmt.Errorf("before the loss %v tickets were sold, and after the restore %v", before, after)
		}
		c.log.Info("restored", "events", len(after), "error", err)
		return err
	}
}

// soldTickets counts the sold tickets of each event.
func soldTickets(ctx context.Context, c *client.Client) (map[string]int, error) {
	events, err := c.Events(ctx)
	sold := map[string]int{}
	for _, e := range events {
		one, failed := c.Event(ctx, e.EventRef)
		if failed != nil {
			return nil, failed // each further event could take the client's whole timeout
		}
		sold[e.Name] = one.Total.Sold
	}
	return sold, err
}
