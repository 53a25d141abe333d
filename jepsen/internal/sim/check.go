package sim

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/node"
)

// This file has the first and last steps of a simulation. At the start, it opens the sale. At the end, it retries
// commands whose outcome is unknown, reads the final state and runs all checks.

// readyTimeout is how long the nodes may take to become ready when there are no faults. It is enough for several
// elections.
func (p *Plan) readyTimeout() time.Duration { return max(30*time.Second, 20*p.Timing.HeartbeatTimeout) }

const rowSeats = 100

// openSale starts the nodes and opens a sale.
func (sim *simulation) openSale() error {
	for i := range Members {
		sim.cluster.startNode(i)
	}
	if err := sim.await("every node is ready", sim.cluster.ready); err != nil {
		return err
	}
	spec := eventspec.Spec{
		Name:     "simulated",
		Title:    "Simulated",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "all", PriceMinor: priceMinor}},
		HoldRules: eventspec.HoldRules{
			HoldTTLMs:    ms(sim.plan.Rules.HoldTTL),
			PayWindowMs:  ms(sim.plan.Rules.PayWindow),
			CoolDownMs:   ms(sim.plan.Rules.CoolDown),
			SkipCoolDown: sim.plan.Rules.CoolDown == 0,
		},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0)}},
	}
	for row, left := 1, sim.plan.Load.Seats; left > 0; row, left = row+1, left-rowSeats {
		spec.Sections[0].Rows = append(spec.Sections[0].Rows,
			eventspec.Row{Label: strconv.Itoa(row), First: 1, Seats: uint16(min(left, rowSeats))})
	}
	assigned, _, err := sim.submit(holdfast.Directory, &command.AssignEvent{
		Header: sim.adminHeader(0, idAssign),
		Spec:   spec,
	})
	if err != nil {
		return err
	}
	sim.event = assigned.Event
	if err := sim.await("the shard has the event", sim.eventExists); err != nil {
		return err
	}
	_, at, err := sim.submit(Shard, &command.SetSale{Header: sim.adminHeader(0, idOpen), State: holdfast.SaleOpen})
	sim.openedAt = at.Clock
	return err
}

func ms(d time.Duration) uint32 { return uint32(d / time.Millisecond) }

// These numbers are passed to adminHeader to give the two setup commands unique ids. They are large so that they do not
// collide with the numbers of HashState commands, which count up from 1.
const (
	idAssign = 1<<16 - 1
	idOpen   = 1<<16 - 2
)

// adminHeader returns the header for one of the simulation's own commands, such as opening the sale. n makes its id
// unique.
func (sim *simulation) adminHeader(clock holdfast.Clock, n uint16) command.Header {
	var random [10]byte
	binary.BigEndian.PutUint16(random[8:], n)
	return command.Header{
		ID:    holdfast.NewCommandID(clock.Add(holdfast.CommandValidityMax-time.Second), random),
		Event: sim.event,
	}
}

// submit sends a command to each node in turn until the leader accepts it.
func (sim *simulation) submit(
	shard holdfast.ShardID, cmd command.Command,
) (result command.Result, at holdfast.LogPosition, err error) {
	var reply node.Reply
	err = sim.await(fmt.Sprintf("shard %d decides", shard), func() bool {
		for i := range Members {
			reply = sim.cluster.Submit(i, node.Batch{Shard: shard, Commands: command.Append(nil, cmd), Count: 1})
			if reply.Err == nil {
				return true
			}
		}
		return false
	})
	if err != nil {
		return result, at, errors.Join(err, reply.Err)
	}
	if _, err := command.DecodeResult(reply.Results, &result); err != nil {
		return result, at, err
	}
	if result.Outcome != holdfast.OK {
		return result, reply.LogPosition, result.Outcome
	}
	return result, reply.LogPosition, nil
}

func (sim *simulation) await(what string, condition func() bool) error {
	timeout := sim.plan.readyTimeout()
	for deadline := sim.now() + timeout; !condition(); time.Sleep(20 * time.Millisecond) {
		if sim.now() > deadline {
			return fmt.Errorf("waited %v until %s", timeout, what)
		}
	}
	return nil
}

func (c *Cluster) ready() bool {
	for i := range Members {
		if proc := c.process(i); proc == nil || !proc.Node.Ready() {
			return false
		}
	}
	return true
}

func (sim *simulation) eventExists() bool {
	for i := range Members {
		if states, _, err := sim.cluster.seats(i, sim.event, true); err == nil && len(states) > 0 {
			return true
		}
	}
	return false
}

// The check method waits until the cluster is healthy, repeats commands with unknown outcomes, reads the final state
// and runs every check.
func (sim *simulation) check(r *Report) {
	if err := sim.await("every node is ready after the faults", sim.cluster.ready); err != nil {
		r.violation("liveness", "%v", err)
	}
	for _, cl := range sim.clients {
		cl.resolve()
		for _, c := range cl.unresolved {
			sim.recorder.Add(c.Operation)
		}
	}
	sim.duplicates.Wait() // wait for any duplicate commands that resolve sent in the background
	if err := sim.readFinalState(r); err != nil {
		r.violation("liveness", "the final state cannot be read: %v", err)
	}
	sim.checkWorkloads(r)
	r.Violations = append(r.Violations, check.Check(r.History())...)
	sim.compareReplicas(r)
	sim.cluster.log.checkLogMatching(r)
	sim.cluster.mu.Lock()
	defer sim.cluster.mu.Unlock()
	for _, message := range sim.cluster.errors {
		r.violation("cluster", "%s", message)
	}
}

// readFinalState reads seats and orders from the leader, and log positions from the recorded log.
func (sim *simulation) readFinalState(r *Report) error {
	r.Operations = sim.recorder.Operations()
	var at holdfast.LogPosition
	err := sim.await("a leader shows its state", func() bool {
		for i := range Members {
			proc := sim.cluster.process(i)
			if proc == nil {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
			view, logPosition, err := proc.Node.StateView(ctx, Shard, false)
			cancel()
			if err == nil {
				r.Final = sim.finalState(view)
				at = logPosition
				view.Release()
				return true
			}
		}
		return false
	})
	if err != nil {
		return err
	}
	r.Entries = at.Index
	r.Terms = at.Term
	r.Commits, r.Leaders = sim.cluster.log.count(at.Index)
	positions, err := sim.cluster.log.positions(Shard, at.Index)
	if err != nil {
		return err
	}
	r.Final.Logged = true
	for i := range r.Operations {
		r.Operations[i].Committed = positions[r.Operations[i].Command]
	}
	return nil
}

func (sim *simulation) finalState(view *fsm.StateView) (f history.Final) {
	f.Clock = view.Clock()
	states, revision, _ := view.Seats(sim.event)
	f.Revision = revision
	for _, s := range states {
		f.Seats = append(f.Seats, holdfast.SeatState(s))
	}
	for o := range view.Orders(sim.event) {
		f.Orders = append(f.Orders, history.Order{ID: o.ID, Buyer: o.Buyer, Seats: o.Seats})
	}
	return f
}

// compareReplicas checks that all replicas have the same state hash at the same log index, and that their invariants
// hold.
func (sim *simulation) compareReplicas(r *Report) {
	for shard := holdfast.Directory; shard <= sim.plan.lastShard(); shard++ {
		var sums [][32]byte
		var at holdfast.LogPosition
		var last error
		clock := r.Final.Clock
		err := sim.await("all replicas have a hash at one entry", func() bool {
			sums, at, last = sim.hashes(shard, clock)
			// A command id's expiry time is computed from the hold clock. Keep the latest reading of that clock, so
			// that the next try does not use an id that has already expired.
			clock = max(clock, at.Clock)
			return last == nil
		})
		if err != nil {
			r.violation("liveness", "shard %d: %v: %v", shard, err, last)
			continue
		}
		for i, sum := range sums {
			if sum != sums[0] {
				r.violation("replicas", "%s differs from %s in shard %d at entry %d",
					testcluster.Name(i), testcluster.Name(0), shard, at.Index)
			}
		}
	}
	for i := range Members {
		var last error
		err := sim.await("the node serves stale reads", func() bool {
			last = sim.checkInvariants(r, i)
			return last == nil
		})
		if err != nil {
			r.violation("liveness", "%s: its state cannot be read: %v", testcluster.Name(i), last)
		}
	}
}

// hashes commits a HashState command, which makes every replica hash its state, and returns those hashes. It fails if a
// replica skipped the command because it was restored from a later snapshot.
func (sim *simulation) hashes(
	shard holdfast.ShardID, clock holdfast.Clock,
) (sums [][32]byte, at holdfast.LogPosition, err error) {
	sim.hashCommands++
	_, at, err = sim.submit(shard, &command.HashState{Header: sim.adminHeader(clock, sim.hashCommands)})
	if err != nil {
		return nil, at, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), sim.plan.readyTimeout())
	defer cancel()
	for i := range Members {
		proc := sim.cluster.process(i)
		if proc == nil {
			return nil, at, errRefused
		}
		sum, err := proc.Node.Digest(ctx, shard, at.Index)
		if err != nil {
			return nil, at, err
		}
		sums = append(sums, sum)
	}
	return sums, at, nil
}

// invariantSamples is how often the invariants of each node are checked while the clients send requests.
const invariantSamples = 20

// sampleInvariants checks the shard's invariants until stop is called, to find violations that are gone at the end.
func (sim *simulation) sampleInvariants(r *Report) (stop func()) {
	found := "" // the first violation
	end := repeat(sim.plan.Length/invariantSamples, func() {
		for i := 0; i < Members && found == ""; i++ {
			// A node that is down or does not answer is skipped.
			found, _ = request(sim.cluster, i, func(ctx context.Context, n *node.Node) (violation string) {
				_, _ = n.Read(ctx, Shard, true, func(m *fsm.Machine) {
					if all := m.Check(); len(all) > 0 {
						violation = fmt.Sprintf("%s, after %v: %v", testcluster.Name(i), sim.now(), all[0])
					}
				})
				return violation
			})
		}
	})
	return func() {
		end()
		if found != "" {
			r.violation("invariants", "%s", found)
		}
	}
}

func (sim *simulation) checkInvariants(r *Report, i int) error {
	proc := sim.cluster.process(i)
	if proc == nil {
		return errRefused
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	_, err := proc.Node.ReadDirectory(ctx, true, func(m *directory.Machine) {
		for _, v := range m.Check() {
			r.violation("invariants", "%s, directory: %v", testcluster.Name(i), v)
		}
	})
	if err != nil {
		return err
	}
	for shard := Shard; shard <= sim.plan.lastShard() && err == nil; shard++ {
		_, err = proc.Node.Read(ctx, shard, true, func(m *fsm.Machine) {
			for _, v := range m.Check() {
				r.violation("invariants", "%s: %v", testcluster.Name(i), v)
			}
		})
	}
	return err
}

// verifyArchives replays every node's archive, as holdfast archive verify does.
func (sim *simulation) verifyArchives(r *Report) {
	for i, disk := range sim.cluster.launcher.Disks {
		for shard := holdfast.Directory; shard <= sim.plan.lastShard(); shard++ {
			v, err := archive.VerifyDisk(disk.Mount(), shard)
			switch {
			case err != nil:
				r.violation("archive", "%s, shard %d: %v", testcluster.Name(i), shard, err)
			case shard == Shard && v.Index < r.Entries-min(r.Entries, 100):
				r.violation("archive", "%s has archived %d entries of %d", testcluster.Name(i), v.Index, r.Entries)
			}
		}
	}
}
