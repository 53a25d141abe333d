package sim

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/directory"
	"github.com/holdfast-db/holdfast/jepsen/check"
	"github.com/holdfast-db/holdfast/jepsen/history"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/node/archive"
)

// This file has the first and last steps of a simulation. At the start, it opens the sale. At the end, it retries
// commands whose outcome is unknown, reads the final state and runs all checks.

// readyTimeout bounds the time until every node is ready when there are no faults. It is enough for several elections.
func (p *Plan) readyTimeout() time.Duration { return max(30*time.Second, 20*p.Timing.HeartbeatTimeout) }

const rowSeats = 100

// openSale starts the nodes and opens a sale.
func (w *simulation) openSale() error {
	for i := range Members {
		w.cluster.startNode(i)
	}
	if err := w.await("every node is ready", w.cluster.ready); err != nil {
		return err
	}
	spec := command.EventSpec{
		Name: "simulated", Title: "Simulated", Currency: "eur", Tiers: []command.Tier{{Name: "all", PriceMinor: priceMinor}},
		Rules: command.Rules{
			HoldTTLMs: ms(w.plan.Rules.HoldTTL), PayWindowMs: ms(w.plan.Rules.PayWindow), CoolDownMs: ms(w.plan.Rules.CoolDown),
			SkipCoolDown: w.plan.Rules.CoolDown == 0,
		},
		Sections: []command.Section{{Name: "floor"}},
	}
	for row, left := 1, w.plan.Load.Seats; left > 0; row, left = row+1, left-rowSeats {
		spec.Sections[0].Rows = append(spec.Sections[0].Rows,
			command.Row{Label: strconv.Itoa(row), First: 1, Seats: uint16(min(left, rowSeats)), Tier: holdfast.AnyTier})
	}
	assigned, _, err := w.submit(holdfast.Directory, &command.AssignEvent{Header: w.admin(0, idAssign), Spec: spec})
	if err != nil {
		return err
	}
	w.event = assigned.Event
	if err := w.await("the shard has the event", w.eventExists); err != nil {
		return err
	}
	_, at, err := w.submit(Shard, &command.SetSale{Header: w.admin(0, idOpen), State: holdfast.SaleOpen})
	w.opened = at.Clock
	return err
}

func ms(d time.Duration) uint32 { return uint32(d / time.Millisecond) }

// These numbers are passed to admin to give the two setup commands unique ids. They are large so that they do not
// collide with the numbers of HashState commands, which count up from 1.
const (
	idAssign = 1<<16 - 1
	idOpen   = 1<<16 - 2
)

// admin returns the header for one of the simulation's own commands, such as opening the sale. n makes its id unique.
func (w *simulation) admin(clock holdfast.Clock, n uint16) command.Header {
	var random [10]byte
	binary.BigEndian.PutUint16(random[8:], n)
	return command.Header{ID: holdfast.NewCommandID(clock.Add(holdfast.ValidityMax-time.Second), random), Event: w.event}
}

// submit sends a command to each member in turn until the leader accepts it.
func (w *simulation) submit(shard holdfast.ShardID, cmd command.Command) (result command.Result, at holdfast.LogPosition, err error) {
	var reply node.Reply
	err = w.await(fmt.Sprintf("shard %d decides", shard), func() bool {
		for i := range Members {
			if reply = w.cluster.Submit(i, node.Batch{Shard: shard, Commands: cmd.Append(nil), Count: 1}); reply.Err == nil {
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

func (w *simulation) await(what string, condition func() bool) error {
	timeout := w.plan.readyTimeout()
	for deadline := w.now() + timeout; !condition(); time.Sleep(20 * time.Millisecond) {
		if w.now() > deadline {
			return fmt.Errorf("waited %v until %s", timeout, what)
		}
	}
	return nil
}

func (c *Cluster) ready() bool {
	for i := range Members {
		if l := c.process(i); l == nil || !l.node.Ready() {
			return false
		}
	}
	return true
}

func (w *simulation) eventExists() bool {
	for i := range Members {
		if states, _, err := w.cluster.seats(i, w.event, true); err == nil && len(states) > 0 {
			return true
		}
	}
	return false
}

// check waits until the cluster is healthy, repeats commands with unknown outcomes, reads the final state and runs
// every check.
func (w *simulation) check(r *Report) {
	if err := w.await("every node is ready after the faults", w.cluster.ready); err != nil {
		r.violation("liveness", "%v", err)
	}
	for _, cl := range w.clients {
		cl.resolve()
		for _, c := range cl.unresolved {
			w.recorder.Add(c.Operation)
		}
	}
	w.duplicates.Wait() // wait for any duplicate commands that resolve sent in the background
	if err := w.readFinalState(r); err != nil {
		r.violation("liveness", "the final state cannot be read: %v", err)
	}
	w.checkWorkloads(r)
	r.Violations = append(r.Violations, check.Check(r.History())...)
	w.compareReplicas(r)
	w.cluster.mu.Lock()
	defer w.cluster.mu.Unlock()
	for _, message := range w.cluster.errors {
		r.violation("cluster", "%s", message)
	}
}

// readFinalState reads seats and orders from the leader, and log positions from the recorded log.
func (w *simulation) readFinalState(r *Report) error {
	r.Operations = w.recorder.Operations()
	var at holdfast.LogPosition
	err := w.await("a leader shows its state", func() bool {
		for i := range Members {
			l := w.cluster.process(i)
			if l == nil {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
			view, logPosition, err := l.node.StateView(ctx, Shard, false)
			cancel()
			if err == nil {
				r.Final, at = w.final(view), logPosition
				view.Release()
				return true
			}
		}
		return false
	})
	if err != nil {
		return err
	}
	r.Entries, r.Terms = at.Index, at.Term
	r.Commits, r.Leaders = w.cluster.log.count(at.Index)
	positions, err := w.cluster.log.positions(Shard, at.Index)
	if err != nil {
		return err
	}
	r.Final.Logged = true
	for i := range r.Operations {
		r.Operations[i].Committed = positions[r.Operations[i].Command]
	}
	return nil
}

func (w *simulation) final(view *fsm.StateView) (f history.Final) {
	f.Clock = view.Clock()
	states, revision, _ := view.Seats(w.event)
	f.Revision = revision
	for _, s := range states {
		f.Seats = append(f.Seats, holdfast.SeatState(s))
	}
	for o := range view.Orders(w.event) {
		f.Orders = append(f.Orders, history.Order{ID: o.ID, Buyer: o.Buyer, Seats: o.Seats})
	}
	return f
}

// compareReplicas checks that all replicas have the same state hash at the same log index, and that their invariants
// hold.
func (w *simulation) compareReplicas(r *Report) {
	for shard := holdfast.Directory; shard <= Shard; shard++ {
		var sums [][32]byte
		var at holdfast.LogPosition
		var last error
		clock := r.Final.Clock
		err := w.await("all replicas have a hash at one entry", func() bool {
			sums, at, last = w.hashes(shard, clock)
			// Command ids expire relative to the hold clock, so base the next attempt's id on the latest value.
			clock = max(clock, at.Clock)
			return last == nil
		})
		if err != nil {
			r.violation("liveness", "shard %d: %v: %v", shard, err, last)
			continue
		}
		for i, sum := range sums {
			if sum != sums[0] {
				r.violation("replicas", "%s differs from %s in shard %d at entry %d", nodeName(i), nodeName(0), shard, at.Index)
			}
		}
	}
	for i := range Members {
		if err := w.checkInvariants(r, i); err != nil {
			r.violation("liveness", "%s: its state cannot be read: %v", nodeName(i), err)
		}
	}
}

// hashes commits a HashState command, which makes every replica hash its state, and returns those hashes. It fails if a
// replica skipped the command because it was restored from a later snapshot.
func (w *simulation) hashes(shard holdfast.ShardID, clock holdfast.Clock) (sums [][32]byte, at holdfast.LogPosition, err error) {
	w.hashCommands++
	if _, at, err = w.submit(shard, &command.HashState{Header: w.admin(clock, w.hashCommands)}); err != nil {
		return nil, at, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), w.plan.readyTimeout())
	defer cancel()
	for i := range Members {
		l := w.cluster.process(i)
		if l == nil {
			return nil, at, errRefused
		}
		sum, err := l.node.Digest(ctx, shard, at.Index)
		if err != nil {
			return nil, at, err
		}
		sums = append(sums, sum)
	}
	return sums, at, nil
}

func (w *simulation) checkInvariants(r *Report, i int) error {
	l := w.cluster.process(i)
	if l == nil {
		return errRefused
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	_, err := l.node.ReadDirectory(ctx, true, func(m *directory.Machine) {
		for _, v := range m.Check() {
			r.violation("invariants", "%s, directory: %v", nodeName(i), v)
		}
	})
	if err != nil {
		return err
	}
	_, err = l.node.Read(ctx, Shard, true, func(m *fsm.Machine) {
		for _, v := range m.Check() {
			r.violation("invariants", "%s: %v", nodeName(i), v)
		}
	})
	return err
}

// verifyArchives replays every node's archive, as holdfast archive verify does.
func (w *simulation) verifyArchives(r *Report) {
	for i, m := range w.cluster.members {
		for shard := holdfast.Directory; shard <= Shard; shard++ {
			v, err := archive.VerifyDisk(m.disk.Mount(), shard)
			switch {
			case err != nil:
				r.violation("archive", "%s, shard %d: %v", nodeName(i), shard, err)
			case shard == Shard && v.Index < r.Entries-min(r.Entries, 100):
				r.violation("archive", "%s has archived %d entries of %d", nodeName(i), v.Index, r.Entries)
			}
		}
	}
}
