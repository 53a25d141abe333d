package node

import (
	"crypto/rand"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/admission"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file contains the leader's work for waiting rooms, which it does once a second. "Queue" here means a waiting
// room, not the command queue of batch.go.
//
// Visitors who arrive before a cut-off time are put in random order by a lottery, the draw. Shortly before a waiting
// room opens, the leader picks a random secret for the draw. After the cut-off, it submits the draw. During the sale,
// it admits visitors to the shop; package admission computes how many. Opening waiting rooms and sales on schedule is
// not the leader's job: the state machine does that.

// drawSecretLeadTime says how far ahead of a waiting room's opening the leader picks the secret for the draw. The hash
// of the secret is published, and from then on the draw's schedule and source of randomness cannot change.
const drawSecretLeadTime = time.Minute

// A new leader does not know which pages are asleep. It waits up to firstReportWait for a frontend's report, unless at most
// smallCrowd visitors wait, whose pages never sleep for long.
const (
	firstReportWait = 3 * time.Second
	smallCrowd      = 100
)

// manageWaitingRooms submits the commands that open the shard's waiting rooms, run their lotteries, and admit visitors.
// It is called once a second and does not wait for the results. It submits nothing while earlier commands are
// unanswered.
func (g *group) manageWaitingRooms(now time.Duration) {
	if g.shard == holdfast.Directory {
		return
	}
	var events []fsm.QueuedEvent
	var clock holdfast.Clock
	_, err := g.applier.withMachine(func(m machine) {
		events = m.(salesMachine).Machine.EventsWithQueue()
		clock = m.Clock()
	})
	if err != nil {
		return
	}
	rooms := &g.tasks.waitingRooms
	for id := range rooms.controllers {
		if !slices.ContainsFunc(events, func(e fsm.QueuedEvent) bool { return e.ID == id }) {
			delete(rooms.controllers, id) // the event is over, or has left the shard
		}
	}
	if len(events) == 0 {
		return
	}
	if rooms.commandsAnswered != nil && !isClosed(rooms.commandsAnswered) {
		return
	}
	elapsed := now - rooms.steppedAt
	payingEvents := 0
	rooms.steppedAt = now
	for i := range events {
		if isAdmitting(&events[i]) && events[i].NeedsPayments {
			payingEvents++
		}
	}
	var encoded []byte
	count := 0
	for i := range events {
		if c := g.nextQueueCommand(&events[i], elapsed, payingEvents); c != nil {
			c.Head().ID = newCommandID(clock).ForShard(g.shard)
			c.Head().Event = events[i].ID
			encoded = command.Append(encoded, c)
			count = count + 1
		}
		if count == holdfast.BatchCommandsMax {
			break
		}
	}
	if count > 0 {
		g.proposeQueueCommands(encoded, count)
	}
}

// nextQueueCommand returns the next command for an event's waiting room, or nil if there is nothing to do.
// payingEvents is the number of the shard's events that are admitting visitors and need payments.
func (g *group) nextQueueCommand(e *fsm.QueuedEvent, elapsed time.Duration, payingEvents int) command.Command {
	wallMs := g.clock.Now().UnixMilli()
	queue := &e.Queue
	switch {
	case e.Sale == holdfast.SaleClosed || queue.State == holdfast.QueueOver:
		delete(g.tasks.waitingRooms.controllers, e.ID)
		return nil
	case queue.Commitment == [32]byte{}: // no secret has been picked for the draw yet
		// This queue has not been opened yet. Drop any admission controller that is left over from an earlier sale
		// phase.
		delete(g.tasks.waitingRooms.controllers, e.ID)
		if e.Rules.OpensMs == 0 || wallMs < e.Rules.OpensMs-drawSecretLeadTime.Milliseconds() {
			return nil
		}
		// Despite its name, OpenQueue here only records the secret for the random draw. The state machine opens the
		// queue later, at OpensMs.
		c := &command.OpenQueue{}
		rand.Read(c.Secret[:])
		return c
	case queue.State == holdfast.QueueFrozen: // the cut-off has passed, so the draw is due
		// The waiting room's lottery (the draw) can include a value from a public randomness beacon, such as drand. In
		// that case a frontend fetches the value and submits the draw. If that has not happened by FallbackAt, the
		// leader makes the draw without the value.
		if e.Rules.Beacon.Kind != holdfast.BeaconNone && wallMs < holdfast.WallMs(queue.FallbackAt) {
			return nil
		}
		return &command.Draw{}
	case !isAdmitting(e):
		delete(g.tasks.waitingRooms.controllers, e.ID) // its measurements would be stale when the sale goes on
		return nil
	}
	return g.advanceQueue(e, elapsed, payingEvents)
}

// isAdmitting reports whether the event's queue is admitting visitors: its order is drawn and the sale is open.
func isAdmitting(e *fsm.QueuedEvent) bool {
	return e.Queue.State == holdfast.QueueDrawn && e.Sale == holdfast.SaleOpen && !e.Suspended
}

// advanceQueue asks the admission controller how many visitors to let into the shop, and returns the command that does
// so. It returns nil if nobody is waiting, the waiting room is paused, or the next visitor's page may be asleep.
func (g *group) advanceQueue(e *fsm.QueuedEvent, elapsed time.Duration, payingEvents int) command.Command {
	rooms := &g.tasks.waitingRooms
	queue := &e.Queue
	inputs := admission.Inputs{
		CalledTotal:        uint64(queue.CalledUpTo),
		CalledRecently:     int(e.CalledRecently),
		ArrivedTotal:       e.Totals.Arrived,
		PaymentsTotal:      e.Totals.Payments,
		Sessions:           int(queue.Sessions),
		Browsing:           int(queue.Browsing),
		SinceDraw:          g.clock.Now().Sub(queue.DrawnAt),
		TurnLength:         time.Duration(e.Rules.CallMs) * time.Millisecond,
		Vacancies:          int(e.Vacancies),
		VacanciesLimitedBy: e.VacanciesLimitedBy,
		BatchWait:          admission.FrontendBatchWait,
	}
	hasReport := false
	if state, err := g.lockLeaderState(); err == nil {
		inputs.Report = state.latencyReports.Merged(g.leaseTime(), e.ID)
		hasReport = state.latencyReports.Has(e.ID)
		state.mu.Unlock()
	}
	isNewLeader := g.clock.Monotonic()-g.tasks.servingSince < firstReportWait
	if isNewLeader && !hasReport && queue.Tail > queue.CalledUpTo+smallCrowd {
		return nil
	}
	if e.NeedsPayments { // divide the payment provider's capacity evenly among the events that use it
		share := g.ordersPerSecond / float64(payingEvents)
		inputs.OrdersPerSecondMax = admission.LowerLimit(inputs.OrdersPerSecondMax, share)
	}

	controller := rooms.controllers[e.ID]
	if controller == nil {
		if rooms.controllers == nil {
			rooms.controllers = map[holdfast.EventID]*admission.Controller{}
		}
		latency := time.Duration(queue.HoldP90Ms) * time.Millisecond
		controller = admission.Resume(inputs, admission.Handover{Rate: float64(queue.Target), HoldLatency: latency})
		rooms.controllers[e.ID] = controller
		elapsed = 0
	}
	count, limitedBy := controller.Step(inputs, elapsed)
	if queue.Tail <= queue.CalledUpTo || queue.Paused || inputs.Awake() == 0 {
		return nil
	}
	g.log.Debug("calling visitors from the queue", "shard", uint32(g.shard), "event", e.ID.String(), "count", count,
		"limited_by", limitedBy.String(), "hold_p90", controller.HoldLatency, "sessions", inputs.Sessions)
	return &command.AdvanceQueue{
		Count:             uint32(count),
		Target:            uint32(math.Round(controller.Rate)),
		HoldP90Ms:         uint16(min(controller.HoldLatency.Milliseconds(), math.MaxUint16)),
		ProviderPerMinute: uint32(math.Round(60 * inputs.OrdersPerSecondMax)),
		LimitedBy:         limitedBy,
	}
}

// ReportLatency passes a frontend's latency measurements to the admission controller. This node must lead the event's
// shard. Reports stay in its memory for a few seconds.
func (n *Node) ReportLatency(
	shard holdfast.ShardID, event holdfast.EventID, frontend string, r admission.Report,
) error {
	if frontend == "" || len(frontend) > frontendNameMax {
		return invalid("frontend", "the name must have 1 to 256 bytes")
	}
	return n.withLeaderState(shard, func(o *leaderState, now time.Duration) {
		o.latencyReports.Add(now, event, frontend, r)
	})
}

// Latency returns the frontends' recent reports for an event, merged as the admission controller sees them. This node
// must lead the event's shard.
func (n *Node) Latency(shard holdfast.ShardID, event holdfast.EventID) (r admission.Report, err error) {
	err = n.withLeaderState(shard, func(o *leaderState, now time.Duration) { r = o.latencyReports.Merged(now, event) })
	return r, err
}

const frontendNameMax = 256

// proposeQueueCommands submits the waiting room commands that manageWaitingRooms has built. It does not wait for the
// results.
func (g *group) proposeQueueCommands(encoded []byte, count int) {
	answered := make(chan struct{})
	err := g.submit(Batch{Shard: g.shard, Commands: encoded, Count: count, Done: func(r Reply) {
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
		return // the next run of manageWaitingRooms, on any leader, submits the commands again
	}
	for rest := r.Results; len(rest) > 0; {
		var result command.Result
		var err error
		if rest, err = command.DecodeResult(rest, &result); err != nil {
			g.log.Error("could not decode the result of a queue command", "shard", uint32(g.shard), "error", err)
			return
		}
		switch result.Outcome {
		case holdfast.OK,
			holdfast.QueueConflict,
			holdfast.QueuePaused,
			holdfast.QueueEnded,
			holdfast.EventPaused,
			holdfast.EventClosed,
			holdfast.BeaconPending:
		default:
			g.log.Warn("a queue command was refused", "shard", uint32(g.shard), "outcome", result.Outcome.String())
		}
	}
}
