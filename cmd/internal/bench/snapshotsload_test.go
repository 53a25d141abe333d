package bench

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file generates the load for BenchmarkSnapshots and detects when nodes take snapshots.

const (
	// statusInterval is how often each node is polled for a snapshot in progress. It is short because a snapshot may
	// take only tens of milliseconds.
	statusInterval = 10 * time.Millisecond

	fillCallers = 4
	fillBatch   = 4000

	// fillTTLMs is the lifetime of a hold. It is longer than any benchmark run, so that no hold expires.
	fillTTLMs = 6 * 3_600_000
)

// steadyLoad generates the load for the benchmark. It keeps some seats held throughout, while several goroutines hold
// and release the other seats at a fixed rate.
type steadyLoad struct {
	snapshotFlags
	client *client.Client
	event  holdfast.EventRef
	seats  []uint32 // in random order; the first `holds` seats stay held throughout

	mu         sync.Mutex
	samples    []sample
	errors     int
	firstError error
}

// sample is the start and end time of one successful hold request.
type sample struct{ from, to time.Time }

// fill creates the event, opens its sale, and places the holds that last for the whole benchmark.
func (s *steadyLoad) fill(ctx context.Context) error {
	spec := benchSpec(1, s.snapshotFlags.seats)
	spec.HoldRules.HoldTTLMs = fillTTLMs
	applied, err := eventplan.Put(ctx, s.client, spec)
	if err != nil {
		return err
	}
	s.event = applied.EventRef
	if err := conn.Of(s.client).Send(ctx, s.event, &command.SetSale{State: holdfast.SaleOpen}); err != nil {
		return err
	}
	s.seats = shuffledSeats(s.snapshotFlags.seats, rand.New(rand.NewPCG(1, 1)))
	batches := make(chan []uint32)
	failed := make([]error, fillCallers)
	var wg sync.WaitGroup
	for i := range failed {
		wg.Go(func() {
			for seats := range batches {
				failed[i] = errors.Join(failed[i], s.hold(ctx, seats))
			}
		})
	}
	for seats := range slices.Chunk(s.seats[:s.holds], fillBatch) {
		batches <- seats
	}
	close(batches)
	wg.Wait()
	return errors.Join(failed...)
}

// hold reserves the given seats in one batch, each for a different buyer.
func (s *steadyLoad) hold(ctx context.Context, seats []uint32) error {
	commands := make([]command.Command, len(seats))
	for i, seat := range seats {
		commands[i] = &command.Hold{Buyer: benchBuyer(seat + 1), Selections: selectSeat(seat)}
	}
	results, err := conn.Of(s.client).SubmitBatch(ctx, s.event, commands, nil)
	if err != nil {
		return err
	}
	for i := range results {
		if o := results[i].Outcome; o != holdfast.OK {
			return o
		}
	}
	return nil
}

// run starts several goroutines that hold and release seats, and waits until the benchmark's time is up.
func (s *steadyLoad) run(ctx context.Context) {
	began := time.Now()
	available := s.seats[s.holds:]
	share := len(available) / s.callers
	var wg sync.WaitGroup
	for i := range s.callers {
		// Stagger the callers' start times, so that their requests are evenly spaced.
		first := began.Add(time.Duration(i) * s.pace / time.Duration(s.callers))
		wg.Go(func() { s.call(ctx, available[i*share:(i+1)*share], first, began.Add(s.duration)) })
	}
	wg.Wait()
}

// call holds and releases each of the given seats, at a fixed pace. If a request starts late because the previous one
// was slow, its latency is still measured from its scheduled time. Otherwise a long stall would show up in only one
// sample (the "coordinated omission" problem).
func (s *steadyLoad) call(ctx context.Context, seats []uint32, due, end time.Time) {
	var samples []sample
	var errs []error
	for i := 0; due.Before(end) && ctx.Err() == nil; i++ {
		from := due
		if early := time.Until(due); early > 0 {
			if !timing.Sleep(ctx, early) {
				break
			}
			from = time.Now() // do not count oversleeping as cluster latency
		}
		due = due.Add(s.pace)
		seat := seats[i%len(seats)]
		held, err := s.client.Hold(ctx, client.HoldRequest{
			Event:      s.event,
			Buyer:      benchBuyer(seat + 1),
			Selections: []client.Selection{client.SeatIndexes{holdfast.SeatIndex(seat)}},
		})
		if err == nil {
			samples = append(samples, sample{from, time.Now()})
			err = s.client.Release(ctx, client.HoldRef{Event: s.event, Buyer: held.Buyer, Hold: held.ID})
		}
		if err != nil && ctx.Err() == nil {
			errs = append(errs, err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.samples = append(s.samples, samples...)
	s.errors += len(errs)
	if s.firstError == nil && len(errs) > 0 {
		s.firstError = errs[0]
	}
}

// report fills in the latency figures. It separates the hold requests that ran during a snapshot from those that did
// not.
func (s *steadyLoad) report(periods []snapshotPeriod, out *snapshotsReport) {
	var outside, during, duringLeaders []time.Duration
	for _, hold := range s.samples {
		took := hold.to.Sub(hold.from)
		overlaps := false
		leader := false
		for _, w := range periods {
			if hold.from.Before(w.to) && hold.to.After(w.from) {
				overlaps = true
				leader = leader || w.leader
			}
		}
		if overlaps {
			during = append(during, took)
		} else {
			outside = append(outside, took)
		}
		if leader {
			duringLeaders = append(duringLeaders, took)
		}
	}
	out.HoldP50Ms = timing.Percentile(outside, 50)
	out.HoldP99Ms = timing.Percentile(outside, 99)
	out.HoldP50SnapshotMs = timing.Percentile(during, 50)
	out.HoldP99SnapshotMs = timing.Percentile(during, 99)
	out.HoldP99LeaderMs = timing.Percentile(duringLeaders, 99)
	out.HoldMaxMs = max(timing.Percentile(outside, 100), timing.Percentile(during, 100))
	if out.HoldP99Ms > 0 {
		out.Ratio = out.HoldP99SnapshotMs / out.HoldP99Ms
	}
	out.Claims = len(s.samples)
	out.ClaimsSnapshot = len(during)
	out.Errors = s.errors
	out.firstError = s.firstError
	out.Snapshots = len(periods)
	for _, w := range periods {
		out.SnapshotMs += milliseconds(w.to.Sub(w.from)) / float64(len(periods))
		if w.leader {
			out.SnapshotsLeader++
		}
	}
}

// snapshotWatch records when nodes take snapshots.
type snapshotWatch struct {
	client *client.Client
	shard  holdfast.ShardID

	mu      sync.Mutex
	periods []snapshotPeriod
}

// snapshotPeriod is the time interval during which one node was taking a snapshot.
type snapshotPeriod struct {
	from, to time.Time
	leader   bool
}

// start polls each node for snapshots in the background, until the returned function is called.
func (w *snapshotWatch) start(ctx context.Context, endpoints []string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, address := range endpoints {
		wg.Go(func() { w.watchMember(ctx, address) })
	}
	return func() {
		cancel()
		wg.Wait()
	}
}

// watchMember polls one node and records when it takes snapshots. A snapshot that starts and ends between two polls is
// detected by the change in the node's snapshot index.
func (w *snapshotWatch) watchMember(ctx context.Context, address string) {
	var period snapshotPeriod
	var before *api.ShardStatus
	previousPoll := time.Now()
	inPeriod := false
	for timing.Sleep(ctx, statusInterval) {
		polledAt := time.Now()
		status, err := admin.Of(w.client).Status(ctx, address)
		if err != nil {
			continue
		}
		now := shardStatus(status, w.shard)
		snapshotting := now.GetSnapshotting() || before != nil && now.GetSnapshotIndex() != before.GetSnapshotIndex()
		switch {
		case snapshotting && !inPeriod:
			period = snapshotPeriod{from: previousPoll, leader: now.GetRole() == "leader"}
			inPeriod = true
		case !snapshotting && inPeriod:
			inPeriod = false
			w.add(period)
		}
		period.to = time.Now() // extend the period of the snapshot in progress, if any
		previousPoll = polledAt
		before = now
	}
	if inPeriod {
		w.add(period)
	}
}

func (w *snapshotWatch) add(one snapshotPeriod) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.periods = append(w.periods, one)
}

// The latency of a hold request counts as "during a snapshot" even if the request only partly overlaps the snapshot.
func TestAHoldBelongsToTheSnapshotThatItMet(t *testing.T) {
	at := func(ms int) time.Time { return time.UnixMilli(int64(ms)) }
	s := &steadyLoad{
		samples: []sample{{at(0), at(1)}, {at(8), at(11)}, {at(12), at(16)}, {at(19), at(24)}, {at(30), at(36)}},
	}
	var out snapshotsReport
	s.report([]snapshotPeriod{{from: at(10), to: at(20)}, {from: at(15), to: at(20), leader: true}}, &out)
	if out.Claims != 5 || out.ClaimsSnapshot != 3 || out.HoldP50Ms != 1 || out.HoldP50SnapshotMs != 4 ||
		out.HoldMaxMs != 6 ||
		out.SnapshotsLeader != 1 ||
		out.SnapshotMs != 7.5 {
		t.Errorf("%+v", out)
	}
}
