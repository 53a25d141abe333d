package node

import (
	"crypto/rand"
	"math"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/admission"
)

// This file contains the leader's work for waiting rooms, which it does once a second. Shortly before a waiting room
// opens, the leader picks the random secret for its lottery. At the cut-off time, it runs the lottery to put the
// visitors in order. During the sale, it lets visitors into the shop; the admission package computes how many. The
// state machine itself opens waiting rooms and sales at their scheduled times.

const (
	// drawSecretLeadTime is how far ahead of a waiting room's opening the lottery is prepared. At that point the leader
	// picks a random secret and publishes its hash, and the lottery's schedule and public source of randomness are
	// fixed.
	drawSecretLeadTime = time.Minute
	// commandCost is the processing time that each additional command adds to a log entry: see docs/performance.md.
	commandCost = 2 * time.Microsecond
)

// Compile-time check that the two RecentCallDivisor constants are equal. The state machine and the admission controller
// must agree on which visitors count as recently invited into the shop.
const (
	_ = uint(fsm.RecentCallDivisor - admission.RecentCallDivisor)
	_ = uint(admission.RecentCallDivisor - fsm.RecentCallDivisor)
)

// manageWaitingRooms submits the commands that open, draw and advance the shard's waiting rooms. It is called once a second
// and does not wait for the results. It submits nothing while earlier commands are unanswered.
func (g *group) manageWaitingRooms(now time.Duration) {
	if g.shard == holdfast.Directory {
		return
	}
	var queued []fsm.QueuedEvent
	var clock holdfast.Clock
	if _, err := g.applier.withMachine(func(m machine) { queued, clock = m.(salesMachine).EventsWithQueue(), m.Clock() }); err != nil || len(queued) == 0 {
		return
	}
	l := &g.tasks.waitingRooms
	if l.commandsAnswered != nil && !isClosed(l.commandsAnswered) {
		return
	}
	elapsed := now - l.gaugeReadAt
	if l.gaugeReadAt == 0 {
		elapsed, l.gauge.CommandCost = time.Second, commandCost
	}
	l.gaugeReadAt = max(now, 1)
	commands, latency := g.proposer.takeCommitStats()
	busy, selling := l.gauge.Read(elapsed, commands, latency), 0
	for i := range queued {
		if isAdmitting(&queued[i]) {
			selling++
		}
	}
	var packed []byte
	count := 0
	for i := range queued {
		if c := g.nextQueueCommand(&queued[i], elapsed, busy, selling); c != nil {
			c.Head().ID, c.Head().Event = newCommandID(clock).ForShard(g.shard), queued[i].ID
			packed, count = c.Append(packed), count+1
		}
		if count == holdfast.BatchCommandsMax {
			break
		}
	}
	if count > 0 {
		g.proposeQueueCommands(packed, count)
	}
}

// nextQueueCommand returns the next command for an event's waiting room, or nil if there is nothing to do.
func (g *group) nextQueueCommand(e *fsm.QueuedEvent, elapsed time.Duration, busy float64, selling int) command.Command {
	wallMs, queue := g.clock.Now().UnixMilli(), &e.Queue
	switch {
	case e.Sale == holdfast.SaleClosed || queue.State == holdfast.QueueOver:
		delete(g.tasks.waitingRooms.controllers, e.ID)
		return nil
	case queue.Commitment == [32]byte{}:
		// This queue has not been opened yet, so any controller is left over from an earlier sale phase.
		delete(g.tasks.waitingRooms.controllers, e.ID)
		if e.Rules.OpensMs == 0 || wallMs < e.Rules.OpensMs-drawSecretLeadTime.Milliseconds() {
			return nil
		}
		// OpenQueue only fixes the secret of the random draw. The state machine opens the queue later, at OpensMs.
		c := &command.OpenQueue{}
		rand.Read(c.Secret[:])
		return c
	case queue.State == holdfast.QueueFrozen:
		// If the draw uses a public randomness beacon, a frontend submits the beacon's value. The leader draws
		// without it only if the value does not arrive in time.
		if e.Rules.Beacon.Kind != holdfast.BeaconNone && wallMs < queue.FallbackAt {
			return nil
		}
		return &command.Draw{}
	case !isAdmitting(e):
		return nil
	}
	return g.advanceQueue(e, elapsed, busy, selling)
}

// isAdmitting reports whether the event's queue is admitting visitors: its order is drawn and the sale is open.
func isAdmitting(e *fsm.QueuedEvent) bool {
	return e.Queue.State == holdfast.QueueDrawn && e.Sale == holdfast.SaleOpen
}

// advanceQueue asks the admission controller how many visitors to let into the shop, and returns the command that does
// so. It returns nil if nobody is waiting or the waiting room is paused.
func (g *group) advanceQueue(e *fsm.QueuedEvent, elapsed time.Duration, busy float64, selling int) command.Command {
	l := &g.tasks.waitingRooms
	inputs := controllerInputs(e)
	// Divide the payment provider's capacity evenly among the events that are on sale.
	inputs.Utilization, inputs.OrdersPerSecondMax = busy, g.ordersPerSecond/float64(selling)
	if o, err := g.lockLeaderState(); err == nil {
		r := o.latencyReports.Merged(g.clock.Monotonic(), e.ID)
		o.mu.Unlock()
		inputs.FastestHold = r.FastestHold
		inputs.HoldLatency, inputs.CheckoutLatency, inputs.OrdersPerSecondMax = r.HoldLatency, r.CheckoutLatency, admission.LowerLimit(inputs.OrdersPerSecondMax, r.OrdersPerSecondMax)
	}
	m := l.controllers[e.ID]
	if m == nil {
		resumed := admission.Resume(inputs, admission.Handover{Target: float64(e.Queue.Target), Utilization: float64(e.Queue.BusyPermille) / 1000,
			MeanSessionTime: time.Duration(e.Queue.SessionMeanMs) * time.Millisecond})
		m = &resumed
		if l.controllers == nil {
			l.controllers = map[holdfast.EventID]*admission.Controller{}
		}
		l.controllers[e.ID] = m
	}
	count, why := m.Step(inputs, elapsed)
	if inputs.Waiting == 0 || inputs.Paused {
		return nil
	}
	g.log.Debug("calling visitors from the queue", "shard", uint32(g.shard), "event", e.ID.String(), "count", count, "limited_by", why.String(), "busy", busy,
		"slowness", m.Slowness, "target", m.Target, "browsing", inputs.Browsing, "active", inputs.Sessions, "waiting", inputs.Waiting)
	return &command.AdvanceQueue{Count: uint32(count), Target: uint32(math.Round(m.Target)), BusyPermille: uint16(math.Round(1000 * m.Utilization)),
		ProviderPerMinute: uint32(math.Round(60 * inputs.OrdersPerSecondMax)), LimitedBy: why}
}

// ReportLatency passes a frontend's latency measurements to the admission controller. This node must lead the event's
// shard. Reports stay in its memory for a few seconds.
func (n *Node) ReportLatency(shard holdfast.ShardID, event holdfast.EventID, frontend string, r admission.Report) error {
	if frontend == "" || len(frontend) > frontendNameMax {
		return invalid("frontend", "the name must have 1 to 256 bytes")
	}
	return n.withLeaderState(shard, func(o *leaderState, now time.Duration) { o.latencyReports.Add(now, event, frontend, r) })
}

const frontendNameMax = 256

// controllerInputs returns the inputs of the admission controller for a queue.
func controllerInputs(e *fsm.QueuedEvent) admission.Inputs {
	v := &e.Queue
	f := admission.Inputs{
		Waiting: int(v.Tail - min(v.Tail, v.CalledUpTo)), Called: int(v.Called), Sessions: int(v.Sessions), Browsing: int(v.Browsing),
		FreeUnits: int(v.Units[holdfast.Free]), CalledTotal: uint64(v.CalledUpTo), ArrivedTotal: v.Totals.Arrived, ArrivalMsTotal: v.Totals.ArrivalMs,
		HeldTotal: v.Totals.Held, UnitsTotal: v.Totals.Units, SoldTotal: v.Totals.Sold,
		Ceiling: int(v.Ceiling), CallsPerSecondMax: float64(v.Rate), CallWindow: time.Duration(e.Rules.CallMs) * time.Millisecond,
		Paused: v.Paused, CalledRecently: int(v.CalledRecently),
	}
	for _, n := range v.Units {
		f.Capacity += int(n)
	}
	return f
}

// proposeQueueCommands submits the commands of manageQueues.
func (g *group) proposeQueueCommands(packed []byte, count int) {
	answered := make(chan struct{})
	err := g.submit(Batch{Shard: g.shard, Commands: packed, Count: count, Done: func(r Reply) {
		defer close(answered)
		g.logQueueResults(r)
	}})
	if err != nil {
		g.log.Warn("could not manage the waiting rooms", "shard", uint32(g.shard), "error", err)
		return
	}
	g.tasks.waitingRooms.commandsAnswered = answered
}

// logQueueResults logs a warning for each waiting room command that was refused unexpectedly. Some refusals are normal,
// for example when the sale was paused after the command was built.
func (g *group) logQueueResults(r Reply) {
	if r.Err != nil {
		return // the next run of manageQueues, on any leader, submits the commands again
	}
	for rest := r.Results; len(rest) > 0; {
		var result command.Result
		var err error
		if rest, err = command.DecodeResult(rest, &result); err != nil {
			g.log.Error("could not decode the result of a queue command", "shard", uint32(g.shard), "error", err)
			return
		}
		switch result.Outcome {
		case holdfast.OK, holdfast.QueueConflict, holdfast.QueuePaused, holdfast.QueueEnded, holdfast.EventPaused, holdfast.EventClosed, holdfast.BeaconPending:
		default:
			g.log.Warn("a queue command was refused", "shard", uint32(g.shard), "outcome", result.Outcome.String())
		}
	}
}
