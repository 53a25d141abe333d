package dst

import (
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client/retry"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/outbox"
	"github.com/holdfast-db/holdfast/payment"
)

// These are the names of the checks. Labels such as I4 refer to the invariants in docs/invariants.md.
const (
	CheckMachine = "machine"  // fsm.Machine.Check finds no violation of I1, I2, I4, I7 or I8
	CheckTime    = "I4 clock" // the hold clock counts no time twice, and omits none while there is a leader
	// CheckHolds verifies that no hold ends before the deadline that its buyer was told, and that each hold has all
	// requested seats and respects the buyer's ticket limit.
	CheckHolds   = "I4 holds"
	CheckOwner   = "owner"      // only the buyer who owns a hold can change, release or pay for it
	CheckRepeats = "I7 repeats" // a repeated command returns its first outcome, or is refused once its id has expired
	CheckAnswers = "I7 answers" // every answer to a caller agrees with the log, and no request succeeds twice
	// CheckMoney verifies that every capture, void and refund was first decided by the shard, and that the provider's
	// final records agree with the shard's.
	CheckMoney    = "I8 money"
	CheckLiveness = "liveness"    // some time after the last fault no hold, effect or payment is pending
	CheckSnapshot = "I10 restore" // a restored machine has the same state as one that was never restored
	CheckBounds   = "I11 bounds"  // leases and other state stay within their limits
)

// checker compares the entries of the log, the state of the machine, and the answers that callers received.
type checker struct {
	decided            map[holdfast.CommandID]firstOutcome
	reportedNotDone    map[holdfast.CommandID]bool // commands that their callers were told had not been executed
	requests           map[holdfast.CommandID]*request
	succeeded          map[*request]bool // requests with outcome OK
	openHolds          []confirmedHold
	countedUntil       time.Duration // simulation time up to which the hold clock has been advanced
	leaderCountedUntil time.Duration // the same, counting only the current leader's entries
	permits            int
	leaderChanges      int
	entries            int
	snapshot           []byte // an outdated snapshot, for the StaleSnapshot bug
	result             command.Result
}

type firstOutcome struct {
	outcome  holdfast.Outcome
	contents uint32
}

// confirmedHold is a hold with the deadline that its buyer was told.
type confirmedHold struct {
	id       holdfast.HoldID
	buyer    holdfast.BuyerID
	units    int
	amount   holdfast.Money // amount of the hold's payment attempt
	deadline holdfast.Clock
	failed   bool // the payment failed, which may end the hold early
}

func newChecker() checker {
	return checker{decided: map[holdfast.CommandID]firstOutcome{}, reportedNotDone: map[holdfast.CommandID]bool{},
		requests: map[holdfast.CommandID]*request{}, succeeded: map[*request]bool{}}
}

// onLeaderReady is called when a new leader's first entry is applied. From then on, the leader's entries must advance
// the hold clock.
func (b *checker) onLeaderReady(now time.Duration) {
	b.leaderChanges++
	b.leaderCountedUntil = now
	b.countedUntil = max(b.countedUntil, now)
}

// clockRounding is the rounding error tolerated when the hold clock is compared with the simulation time.
const clockRounding = 2 * time.Microsecond

// onApplied checks the entry that was just applied.
func (b *checker) onApplied(e *entry, s *shard) {
	b.checkClock(e, s)
	b.checkCommands(e, s)
	b.checkHolds(s)
	b.entries++
	if e.count > 0 || b.entries%8 == 0 || len(s.machine.Changes()) > 0 {
		for _, v := range s.machine.Check() {
			s.w.fail(CheckMachine, "%s", v)
		}
	}
	stats := s.machine.Stats()
	if stats.DedupEntries > stats.DedupEntriesMax || stats.Effects > stats.Payments || len(s.lateEntries) > lateEntriesMax || len(s.w.queue) > 1<<16 {
		s.w.fail(CheckBounds, "%+v, %d pending events", stats, len(s.w.queue))
	}
	if s.w.injected == StaleSnapshot && b.entries%20 == 0 {
		b.snapshot = s.snapshot()
	}
}

// checkClock checks the amount by which an entry advances the hold clock (its step) against the simulation time. No
// interval may be counted twice. A leader may not skip any time either, unless its step has reached the maximum size.
func (b *checker) checkClock(e *entry, s *shard) {
	if e.barrier || e.step == 0 && e.leaderLost {
		return
	}
	step := time.Duration(e.step) * time.Microsecond
	if from := e.at - step; step > 0 && from < b.countedUntil-clockRounding {
		s.w.fail(CheckTime, "the entry of %.6fs counts %v, of which %v was counted before", e.at.Seconds(), step, b.countedUntil-from)
	}
	if !e.leaderLost {
		if due := min(e.at-b.leaderCountedUntil, holdfast.ClockDeltaMax); step < due-clockRounding {
			s.w.fail(CheckTime, "the entry of %.6fs counts %v, but %v have passed", e.at.Seconds(), step, due)
		}
		b.leaderCountedUntil = e.at
	}
	if step > 0 {
		b.countedUntil = max(b.countedUntil, e.at)
	}
}

// checkCommands checks the outcomes of an entry's commands.
func (b *checker) checkCommands(e *entry, s *shard) {
	rest, results := e.packed, s.output.Results
	for range e.count {
		cmd, after, err := command.Split(rest)
		if err != nil {
			s.w.fail("encoding", "%v", err)
			return
		}
		var one []byte
		one, results = retry.SplitResults(results, 1)
		if _, err := command.DecodeResult(one, &b.result); err != nil {
			s.w.fail("encoding", "%v", err)
			return
		}
		rest = after
		b.checkCommand(s, cmd, &b.result)
	}
}

func (b *checker) checkCommand(s *shard, cmd []byte, r *command.Result) {
	id, w := command.IDOf(cmd), s.w
	first, known := b.decided[id]
	switch {
	case id.ValidUntil() < s.machine.Clock():
		if r.Outcome != holdfast.CommandExpired {
			w.fail(CheckRepeats, "a %s with an expired id has outcome %s", command.KindOf(cmd), r.Outcome)
		}
		return
	case known && first.contents != command.Fingerprint(cmd):
		if r.Outcome != holdfast.CommandReused {
			w.fail(CheckRepeats, "a %s with the id of another command has outcome %s", command.KindOf(cmd), r.Outcome)
		}
		return
	case known && (r.Outcome != first.outcome || !r.Repeated):
		w.fail(CheckRepeats, "a %s with outcome %s has outcome %s when it is repeated", command.KindOf(cmd), first.outcome, r.Outcome)
	case known, !r.Outcome.Remembered():
		return
	case r.Repeated:
		w.fail(CheckRepeats, "a new %s is marked as repeated", command.KindOf(cmd))
	}
	b.decided[id] = firstOutcome{r.Outcome, command.Fingerprint(cmd)}
	if b.reportedNotDone[id] {
		w.fail(CheckAnswers, "a %s was reported as not done, and then it was decided: %s", command.KindOf(cmd), r.Outcome)
	}
	if r.Outcome != holdfast.OK {
		return
	}
	if q := b.requests[id]; q != nil {
		if b.succeeded[q] {
			w.fail(CheckAnswers, "one request for a %s succeeded twice", command.KindOf(cmd))
		}
		b.succeeded[q] = true
	}
	b.recordOutcome(w, cmd, r)
}

// recordOutcome updates the checker's list of open holds after a successful command, so that later checks know what the
// buyer was promised.
func (b *checker) recordOutcome(w *simulation, cmd []byte, r *command.Result) {
	switch command.KindOf(cmd) {
	case command.KindHold:
		if b.recordHold(w, cmd, r); r.Hold != holdfast.HoldID(command.IDOf(cmd)) {
			w.fail(CheckHolds, "the hold has another id than its command")
		}
	case command.KindRelease, command.KindFailPayment, command.KindBeginPayment:
		hold, buyer := parseHoldAndBuyer(cmd)
		for i := range b.openHolds {
			p := &b.openHolds[i]
			switch {
			case p.id != hold:
			case command.KindOf(cmd) != command.KindFailPayment && p.buyer != buyer:
				w.fail(CheckOwner, "a %s by another buyer succeeded", command.KindOf(cmd))
			case command.KindOf(cmd) == command.KindBeginPayment:
				p.deadline, p.amount = r.Deadline, r.Amount
			default:
				p.failed = true
			}
		}
	case command.KindSell:
		w.counts.Orders++
		var d command.Decoder
		c, err := d.Sell(cmd)
		for _, p := range b.openHolds {
			if err == nil && p.id == c.Hold && p.amount != c.Amount {
				w.fail(CheckMoney, "a hold was sold for %s, but its payment is for %s", c.Amount, p.amount)
			}
		}
	}
}

// recordHold checks that a hold has all requested units.
func (b *checker) recordHold(w *simulation, cmd []byte, r *command.Result) {
	var d command.Decoder
	c, err := d.Hold(cmd)
	if err != nil {
		w.fail("encoding", "%v", err)
		return
	}
	asked := 0
	for _, want := range c.Selections {
		asked += max(int(want.Count), len(want.Seats))
	}
	if len(r.Seats) != asked {
		w.fail(CheckHolds, "%d units were requested, %d are held", asked, len(r.Seats))
	}
	b.openHolds = append(b.openHolds, confirmedHold{id: r.Hold, buyer: c.Buyer, units: asked, deadline: r.Deadline})
}

// parseHoldAndBuyer returns the hold that a command is about, and its sender.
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

// checkHolds checks that every hold that has ended had reached its deadline.
func (b *checker) checkHolds(s *shard) {
	kept := b.openHolds[:0]
	for _, p := range b.openHolds {
		v, there := s.machine.Hold(p.id)
		switch {
		case there && v.State == holdfast.HoldSold:
		case there && v.State == holdfast.HoldHeld && v.Deadline != p.deadline:
			s.w.fail(CheckHolds, "the deadline of a hold changed from %d to %d", p.deadline, v.Deadline)
		case there:
			kept = append(kept, p)
		case !p.failed && s.machine.Clock() < p.deadline:
			s.w.fail(CheckHolds, "a hold ended at %d, before its deadline %d", s.machine.Clock(), p.deadline)
		}
	}
	b.openHolds = kept
	for i, p := range kept {
		units := 0
		for _, other := range kept[:i+1] {
			if other.buyer == p.buyer {
				units += other.units
			}
		}
		if most := s.w.plan.SeatsPerBuyer; most > 0 && units > most {
			s.w.fail(CheckHolds, "a buyer holds %d units; the limit is %d", units, most)
		}
	}
}

// onAnswer checks that the answer a caller received agrees with the log. An answer that says the command was not
// executed is checked only if this was the first attempt. After a retry, an earlier attempt may still take effect.
func (b *checker) onAnswer(w *simulation, r *request, id holdfast.CommandID, first bool, outcome holdfast.Outcome, failure *holdfast.Error) {
	var kind holdfast.Kind
	if failure != nil {
		kind = failure.Kind
	}
	w.trace("answer", r.kind.String(), uint64(outcome), uint64(kind))
	decided, known := b.decided[id]
	switch {
	case kind == holdfast.Unknown:
	case (failure != nil || !outcome.Remembered()) && !first:
	case failure != nil, !outcome.Remembered():
		b.reportedNotDone[id] = true
		if known {
			w.fail(CheckAnswers, "a %s is reported as not done, but it was decided: %s", r.kind, decided.outcome)
		}
	case !known:
		w.fail(CheckAnswers, "outcome %s is reported for a %s that is not in the log", outcome, r.kind)
	case decided.outcome != outcome:
		w.fail(CheckAnswers, "outcome %s is reported for a %s, but the log has %s", outcome, r.kind, decided.outcome)
	}
}

// onCapture checks that the provider captures a payment only after the shard has committed the sale. onVoid and
// onRefund check voids and refunds in the same way.

func (b *checker) onCapture(w *simulation, i *storedPayment) {
	p, ok := w.shard.machine.Attempt(i.Key.Hold, i.Key.Attempt)
	if !ok || p.State != holdfast.PaymentCapturing && p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned {
		w.fail(CheckMoney, "%s was captured without a committed sale: the payment is %s", i.Ref, p.State)
	}
}

func (b *checker) onVoid(w *simulation, i *storedPayment) {
	if i.Status != payment.StatusAuthorised || i.captureDeclined {
		return
	}
	if p, ok := w.shard.machine.Attempt(i.Key.Hold, i.Key.Attempt); ok && (p.State == holdfast.PaymentCapturing || p.State == holdfast.PaymentCaptured) {
		w.fail(CheckMoney, "%s was cancelled, but an order depends on it", i.Ref)
	}
}

func (b *checker) onRefund(w *simulation, i *storedPayment) {
	p, _ := w.shard.machine.Attempt(i.Key.Hold, i.Key.Attempt)
	if decided := p.Ledger.Owed + p.Ledger.Refunded; i.RefundedMinor > decided {
		w.fail(CheckMoney, "%s: %d was refunded, but the shard has decided on %d", i.Ref, i.RefundedMinor, decided)
	}
}

// checkLeases checks that the number of outbox tasks that a member has handed out to workers stays within the limits.

func (b *checker) checkLeases(w *simulation, m *member) {
	if m.leases.Count() > outbox.LeasesMax || m.leases.Count() > len(w.provider.intents)*4+16 {
		w.fail(CheckBounds, "%d effects are leased", m.leases.Count())
	}
}

func (b *checker) onPermit(w *simulation) {
	b.permits++
	// Allow 4 extra requests per second, because each worker has a small spareBudget that it uses while there is no
	// leader.
	rate := float64(providerLimits.ReadsPerSecond + providerLimits.WritesPerSecond + 4)
	if most := rate*(w.now.Seconds()+2) + float64(b.leaderChanges)*rate; float64(b.permits) > most {
		w.fail(CheckBounds, "%d permits for provider requests were granted in %v", b.permits, w.now)
	}
}

// allSettled reports whether no visit, hold, payment or effect is pending.
func (w *simulation) allSettled() bool {
	stats := w.shard.machine.Stats()
	if w.activeVisits > 0 || stats.Holds > 0 || stats.Effects > 0 {
		return false
	}
	for _, i := range w.provider.intents {
		if i.Status == payment.StatusProcessing || i.Dispute.State == holdfast.DisputeOpened {
			return false
		}
		p, ok := w.shard.machine.Attempt(i.Key.Hold, i.Key.Attempt)
		if ok && i.Dispute.State != p.Dispute {
			return false
		}
	}
	view := w.shard.machine.StateView()
	defer view.Release()
	for o := range view.Orders(eventID) {
		if o.State == holdfast.OrderUnpaid || o.State == holdfast.OrderCapturing {
			return false
		}
	}
	return true
}

// checkFinalState compares the provider's records with the shard's.
func (w *simulation) checkFinalState() {
	m := w.shard.machine
	for _, i := range w.provider.intents {
		net := i.CapturedMinor - i.RefundedMinor - i.lostMinor
		p, ok := m.Attempt(i.Key.Hold, i.Key.Attempt)
		worth := p.Ledger.NetSales + p.Ledger.Kept - p.Ledger.Overdrawn
		switch {
		case i.Status == payment.StatusAuthorised:
			w.fail(CheckMoney, "%s is still authorised; the shard's payment is %s", i.Ref, p.State)
		case net != worth:
			w.fail(CheckMoney, "%s: the provider kept %d, the orders are worth %d", i.Ref, net, worth)
		case ok && i.CapturedMinor != p.Ledger.Captured:
			w.fail(CheckMoney, "%s: the provider captured %d, the shard recorded %d", i.Ref, i.CapturedMinor, p.Ledger.Captured)
		}
	}
	digest := digestOf(m)
	if digest != digestOf(w.shard.reference) {
		w.fail(CheckSnapshot, "the machine differs from one that was never restored, at entry %d", w.shard.index)
	}
	w.hash.Write(digest[:])
}
