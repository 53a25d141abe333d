package dst

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/outbox"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/retry"
)

// These are the names of the checks. Labels such as I4 refer to the invariants in docs/invariants.md.
const (
	CheckMachine = "machine"  // fsm.Machine.Check finds no violation of I1, I2, I4, I7 or I8
	CheckTime    = "I4 clock" // the hold clock counts no time twice, and omits none while there is a leader
	// CheckHolds names the check that no hold ends before the deadline that its buyer was told, and that each hold has
	// all requested seats and respects the buyer's ticket limit.
	CheckHolds   = "I4 holds"
	CheckOwner   = "owner"      // only the buyer who owns a hold can change, release or pay for it
	CheckRepeats = "I7 repeats" // a repeated command returns its first outcome, or is refused once its id has expired
	CheckAnswers = "I7 answers" // every answer to a caller agrees with the log, and no request succeeds twice
	// CheckMoney names the check that the payment provider captured, voided or refunded only what the shard had
	// ordered, and that their final records agree.
	CheckMoney    = "I8 money"
	CheckLiveness = "liveness"    // some time after the last fault no hold, effect or payment is pending
	CheckSnapshot = "I10 restore" // a restored machine has the same state as one that was never restored
	CheckBounds   = "I11 bounds"  // leases and other state stay within their limits
)

// A checker verifies that the log entries, the state machine and the answers that callers received all agree.
type checker struct {
	firstOutcomes      map[holdfast.CommandID]firstOutcome
	reportedNotDone    map[holdfast.CommandID]bool // commands that their callers were told had not been executed
	requests           map[holdfast.CommandID]*request
	succeeded          map[*request]bool // requests with outcome OK
	openHolds          []confirmedHold
	countedUntil       time.Duration // simulation time up to which the hold clock has been advanced
	leaderCountedUntil time.Duration // the same, counting only the current leader's entries
	permits            int           // calls to the provider that the rate limiter has allowed
	leaderChanges      int
	entries            int
	staleSnapshot      []byte // an outdated snapshot, for the StaleSnapshot bug
	result             command.Result
}

type firstOutcome struct {
	outcome     holdfast.Outcome
	fingerprint uint32
}

// confirmedHold is a hold that the cluster confirmed to a buyer, together with the deadline that it promised.
type confirmedHold struct {
	id          holdfast.HoldID
	buyer       holdfast.BuyerID
	units       int
	amount      holdfast.Money // amount of the hold's payment attempt
	deadline    holdfast.Clock
	mayEndEarly bool // the hold was released, or its payment failed
}

func newChecker() checker {
	return checker{firstOutcomes: map[holdfast.CommandID]firstOutcome{}, reportedNotDone: map[holdfast.CommandID]bool{},
		requests: map[holdfast.CommandID]*request{}, succeeded: map[*request]bool{}}
}

// onLeaderReady is called when a new leader's first entry is applied. From then on, the leader's entries must advance
// the hold clock.
func (ch *checker) onLeaderReady(now time.Duration) {
	ch.leaderChanges++
	ch.leaderCountedUntil = now
	ch.countedUntil = max(ch.countedUntil, now)
}

// clockRounding is the rounding error tolerated when the hold clock is compared with the simulation time.
const clockRounding = 2 * time.Microsecond

func (ch *checker) onApplied(e *entry, s *shard) {
	ch.checkClock(e, s)
	ch.checkCommands(e, s)
	ch.checkHolds(s)
	ch.entries++
	if e.count > 0 || ch.entries%8 == 0 || len(s.machine.Changes()) > 0 {
		for _, v := range s.machine.Check() {
			s.sim.fail(CheckMachine, "%s", v)
		}
	}
	stats := s.machine.Stats()
	if stats.DedupEntries > stats.DedupEntriesMax || stats.Effects > stats.Payments || len(s.lateEntries) > lateEntriesMax || len(s.sim.queue) > 1<<16 {
		s.sim.fail(CheckBounds, "%+v, %d pending events", stats, len(s.sim.queue))
	}
	if s.sim.bug == StaleSnapshot && ch.entries%20 == 0 {
		ch.staleSnapshot = s.snapshot()
	}
}

// checkClock compares e.clockStep, the amount by which a log entry advances the hold clock, with the simulated time. No
// interval may be counted twice. A leader must also count all the time that has passed, up to holdfast.ClockDeltaMax
// per entry.
func (ch *checker) checkClock(e *entry, s *shard) {
	if e.barrier || e.clockStep == 0 && e.leaderLost {
		return
	}
	step := time.Duration(e.clockStep) * time.Microsecond
	if from := e.at - step; step > 0 && from < ch.countedUntil-clockRounding {
		s.sim.fail(CheckTime, "the entry of %.6fs counts %v, of which %v was counted before", e.at.Seconds(), step, ch.countedUntil-from)
	}
	if !e.leaderLost {
		if due := min(e.at-ch.leaderCountedUntil, holdfast.ClockDeltaMax); step < due-clockRounding {
			s.sim.fail(CheckTime, "the entry of %.6fs counts %v, but %v have passed", e.at.Seconds(), step, due)
		}
		ch.leaderCountedUntil = e.at
	}
	if step > 0 {
		ch.countedUntil = max(ch.countedUntil, e.at)
	}
}

// checkCommands decodes the commands of a log entry and checks the outcome of each.
func (ch *checker) checkCommands(e *entry, s *shard) {
	rest, results := e.encoded, s.output.Results
	for range e.count {
		cmd, after, err := command.Split(rest)
		if err != nil {
			s.sim.fail("encoding", "%v", err)
			return
		}
		var one []byte
		one, results = retry.SplitResults(results, 1)
		if _, err := command.DecodeResult(one, &ch.result); err != nil {
			s.sim.fail("encoding", "%v", err)
			return
		}
		rest = after
		ch.checkCommand(s, cmd, &ch.result)
	}
}

func (ch *checker) checkCommand(s *shard, cmd []byte, r *command.Result) {
	id, sim := command.IDOf(cmd), s.sim
	first, known := ch.firstOutcomes[id]
	switch {
	case id.ValidUntil() < s.machine.Clock():
		if r.Outcome != holdfast.CommandExpired {
			sim.fail(CheckRepeats, "a %s with an expired id has outcome %s", command.KindOf(cmd), r.Outcome)
		}
		return
	case known && first.fingerprint != command.Fingerprint(cmd):
		if r.Outcome != holdfast.CommandReused {
			sim.fail(CheckRepeats, "a %s with the id of another command has outcome %s", command.KindOf(cmd), r.Outcome)
		}
		return
	case known && (r.Outcome != first.outcome || !r.Repeated):
		sim.fail(CheckRepeats, "a %s with outcome %s has outcome %s when it is repeated", command.KindOf(cmd), first.outcome, r.Outcome)
	case known, !r.Outcome.Remembered():
		return
	case r.Repeated:
		sim.fail(CheckRepeats, "a new %s is marked as repeated", command.KindOf(cmd))
	}
	ch.firstOutcomes[id] = firstOutcome{r.Outcome, command.Fingerprint(cmd)}
	if ch.reportedNotDone[id] {
		sim.fail(CheckAnswers, "a %s was reported as not done, and then it was decided: %s", command.KindOf(cmd), r.Outcome)
	}
	if r.Outcome != holdfast.OK {
		return
	}
	if q := ch.requests[id]; q != nil {
		if ch.succeeded[q] {
			sim.fail(CheckAnswers, "one request for a %s succeeded twice", command.KindOf(cmd))
		}
		ch.succeeded[q] = true
	}
	ch.recordOutcome(sim, cmd, r)
}

// recordOutcome updates the checker's list of open holds after a successful command, so that later checks know what the
// buyer was promised.
func (ch *checker) recordOutcome(sim *simulation, cmd []byte, r *command.Result) {
	switch command.KindOf(cmd) {
	case command.KindHold:
		if ch.recordHold(sim, cmd, r); r.Hold != holdfast.HoldID(command.IDOf(cmd)) {
			sim.fail(CheckHolds, "the hold has another id than its command")
		}
	case command.KindRelease, command.KindFailPayment, command.KindBeginPayment:
		hold, buyer := parseHoldAndBuyer(cmd)
		for i := range ch.openHolds {
			open := &ch.openHolds[i]
			switch {
			case open.id != hold:
			case command.KindOf(cmd) != command.KindFailPayment && open.buyer != buyer:
				sim.fail(CheckOwner, "a %s by another buyer succeeded", command.KindOf(cmd))
			case command.KindOf(cmd) == command.KindBeginPayment:
				open.deadline, open.amount = r.Deadline, r.Amount
			default:
				open.mayEndEarly = true
			}
		}
	case command.KindSell:
		sim.counts.Orders++
		var d command.Decoder
		c, err := d.Sell(cmd)
		for _, hold := range ch.openHolds {
			if err == nil && hold.id == c.Hold && hold.amount != c.Amount {
				sim.fail(CheckMoney, "a hold was sold for %s, but its payment is for %s", c.Amount, hold.amount)
			}
		}
	}
}

// recordHold adds a new hold to openHolds, and checks that it has all requested units.
func (ch *checker) recordHold(sim *simulation, cmd []byte, r *command.Result) {
	var d command.Decoder
	c, err := d.Hold(cmd)
	if err != nil {
		sim.fail("encoding", "%v", err)
		return
	}
	asked := 0
	for _, want := range c.Selections {
		asked += max(int(want.Count), len(want.Seats))
	}
	if len(r.Seats) != asked {
		sim.fail(CheckHolds, "%d units were requested, %d are held", asked, len(r.Seats))
	}
	ch.openHolds = append(ch.openHolds, confirmedHold{id: r.Hold, buyer: c.Buyer, units: asked, deadline: r.Deadline})
}

// parseHoldAndBuyer returns the hold that a command refers to, and the buyer who sent the command.
func parseHoldAndBuyer(cmd []byte) (holdfast.HoldID, holdfast.BuyerID) {
	var d command.Decoder
	switch command.KindOf(cmd) {
	case command.KindRelease:
		if c, err := d.Release(cmd); err == nil {
			return c.Hold, c.Buyer
		}
	case command.KindFailPayment:
		if c, err := d.FailPayment(cmd); err == nil {
			return c.Hold, holdfast.BuyerID{}
		}
	case command.KindBeginPayment:
		if c, err := d.BeginPayment(cmd); err == nil {
			return c.Hold, c.Buyer
		}
	}
	return holdfast.HoldID{}, holdfast.BuyerID{}
}

// checkHolds checks that no unsold hold has ended before its deadline, unless it was allowed to end early.
func (ch *checker) checkHolds(s *shard) {
	kept := ch.openHolds[:0]
	for _, hold := range ch.openHolds {
		v, exists := s.machine.Hold(hold.id)
		switch {
		case exists && v.State == holdfast.HoldSold:
		case exists && v.State == holdfast.HoldHeld && v.Deadline != hold.deadline:
			s.sim.fail(CheckHolds, "the deadline of a hold changed from %d to %d", hold.deadline, v.Deadline)
		case exists:
			kept = append(kept, hold)
		case !hold.mayEndEarly && s.machine.Clock() < hold.deadline:
			s.sim.fail(CheckHolds, "a hold ended at %d, before its deadline %d", s.machine.Clock(), hold.deadline)
		}
	}
	ch.openHolds = kept
	for i, hold := range kept {
		units := 0
		for _, other := range kept[:i+1] {
			if other.buyer == hold.buyer {
				units += other.units
			}
		}
		if most := s.sim.plan.SeatsPerBuyer; most > 0 && units > most {
			s.sim.fail(CheckHolds, "a buyer holds %d units; the limit is %d", units, most)
		}
	}
}

// onAnswer checks that the answer a caller received agrees with the log. An answer that says "not executed" is checked
// only if the command was sent once: if it was retried, an earlier copy may still take effect.
func (ch *checker) onAnswer(sim *simulation, r *request, id holdfast.CommandID, first bool, outcome holdfast.Outcome, failure *holdfast.Error) {
	var kind holdfast.Kind
	if failure != nil {
		kind = failure.Kind
	}
	sim.trace("answer", r.kind.String(), uint64(outcome), uint64(kind))
	decided, known := ch.firstOutcomes[id]
	switch {
	case kind == holdfast.Unknown:
	case (failure != nil || !outcome.Remembered()) && !first:
	case failure != nil, !outcome.Remembered():
		ch.reportedNotDone[id] = true
		if known {
			sim.fail(CheckAnswers, "a %s is reported as not done, but it was decided: %s", r.kind, decided.outcome)
		}
	case !known:
		sim.fail(CheckAnswers, "outcome %s is reported for a %s that is not in the log", outcome, r.kind)
	case decided.outcome != outcome:
		sim.fail(CheckAnswers, "outcome %s is reported for a %s, but the log has %s", outcome, r.kind, decided.outcome)
	}
}

// onCapture checks that the provider captures a payment only after the shard has committed the sale. onVoid and
// onRefund check voids and refunds in the same way.

func (ch *checker) onCapture(sim *simulation, stored *storedPayment) {
	p, ok := sim.shard.machine.Attempt(stored.Key.Hold, stored.Key.Attempt)
	if !ok || p.State != holdfast.PaymentCapturing && p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned {
		sim.fail(CheckMoney, "%s was captured without a committed sale: the payment is %s", stored.Ref, p.State)
	}
}

func (ch *checker) onVoid(sim *simulation, stored *storedPayment) {
	if stored.Status != payment.StatusAuthorised || stored.captureDeclined {
		return
	}
	if p, ok := sim.shard.machine.Attempt(stored.Key.Hold, stored.Key.Attempt); ok && (p.State == holdfast.PaymentCapturing || p.State == holdfast.PaymentCaptured) {
		sim.fail(CheckMoney, "%s was cancelled, but an order depends on it", stored.Ref)
	}
}

func (ch *checker) onRefund(sim *simulation, stored *storedPayment) {
	p, _ := sim.shard.machine.Attempt(stored.Key.Hold, stored.Key.Attempt)
	if decided := p.Ledger.Owed + p.Ledger.Refunded; stored.RefundedMinor > decided {
		sim.fail(CheckMoney, "%s: %d was refunded, but the shard has decided on %d", stored.Ref, stored.RefundedMinor, decided)
	}
}

// checkLeases checks that a member has not handed out more outbox tasks to workers than the limits allow.
func (ch *checker) checkLeases(sim *simulation, m *member) {
	if m.leases.Count() > outbox.LeasesMax || m.leases.Count() > len(sim.provider.payments)*4+16 {
		sim.fail(CheckBounds, "%d effects are leased", m.leases.Count())
	}
}

// onPermit checks that the workers together stay within the provider's rate limit.
func (ch *checker) onPermit(sim *simulation) {
	ch.permits++
	// Allow 4 extra requests per second, because each worker may send a few without asking while there is no leader.
	rate := float64(providerLimits.ReadsPerSecond + providerLimits.WritesPerSecond + 4)
	if most := rate*(sim.now.Seconds()+2) + float64(ch.leaderChanges)*rate; float64(ch.permits) > most {
		sim.fail(CheckBounds, "%d permits for provider requests were granted in %v", ch.permits, sim.now)
	}
}

// allSettled reports whether no visit, hold, payment or effect is pending.
func (sim *simulation) allSettled() bool {
	stats := sim.shard.machine.Stats()
	if sim.activeVisits > 0 || stats.Holds > 0 || stats.Effects > 0 {
		return false
	}
	for _, stored := range sim.provider.payments {
		if stored.Status == payment.StatusProcessing || stored.Dispute.State == holdfast.DisputeOpened {
			return false
		}
		p, ok := sim.shard.machine.Attempt(stored.Key.Hold, stored.Key.Attempt)
		if ok && stored.Dispute.State != p.Dispute {
			return false
		}
	}
	view := sim.shard.machine.StateView()
	defer view.Release()
	for o := range view.Orders(eventID) {
		if o.State == holdfast.OrderUnpaid || o.State == holdfast.OrderCapturing {
			return false
		}
	}
	return true
}

// checkFinalState compares the payment provider's records with the shard's at the end of the simulation.
func (sim *simulation) checkFinalState() {
	m := sim.shard.machine
	for _, stored := range sim.provider.payments {
		net := stored.CapturedMinor - stored.RefundedMinor - stored.lostMinor
		p, ok := m.Attempt(stored.Key.Hold, stored.Key.Attempt)
		expected := p.Ledger.NetSales + p.Ledger.RetainedFees - p.Ledger.ChargebackLoss
		switch {
		case stored.Status == payment.StatusAuthorised:
			sim.fail(CheckMoney, "%s is still authorised; the shard's payment is %s", stored.Ref, p.State)
		case net != expected:
			sim.fail(CheckMoney, "%s: the provider kept %d, the orders are worth %d", stored.Ref, net, expected)
		case ok && stored.CapturedMinor != p.Ledger.Captured:
			sim.fail(CheckMoney, "%s: the provider captured %d, the shard recorded %d", stored.Ref, stored.CapturedMinor, p.Ledger.Captured)
		}
	}
	digest := digestOf(m)
	if digest != digestOf(sim.shard.reference) {
		sim.fail(CheckSnapshot, "the machine differs from one that was never restored, at entry %d", sim.shard.index)
	}
	sim.hash.Write(digest[:])
}
