package fsm

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements the model checker used by payment_explore_test.go: the simulated states, the steps between them,
// and the checks on each state.

// The states of a payment at the provider.
const (
	notCreated  uint8 = 0
	unconfirmed uint8 = 1 // created, but not confirmed by the buyer
	authorised  uint8 = 2
	captured    uint8 = 3 // the provider has taken the money
	cancelled   uint8 = 4
)

// An intent is the simulated provider's record of one payment attempt, like Stripe's PaymentIntent.
type intent struct {
	status   uint8
	seen     uint8 // bit set of all states that the payment ever had
	refused  bool  // the machine refused a Sell for it, so a worker may send ReportUnmatchedPayment
	atOnce   bool
	refunded int64
	lost     int64 // lost in a dispute, in minor units
	manual   int64 // amount that the organizer refunded outside the provider
}

// job is an effect, such as a capture or refund, that a simulated worker has fetched.
type job struct {
	id      holdfast.EffectID
	kind    holdfast.EffectKind
	attempt holdfast.Attempt
	amount  int64
	made    bool  // the provider has already made this refund
	result  uint8 // what the worker has to report: 0 nothing, 1 done, 2 failed, 3 failed because the money was captured
}

// systemState is one state of the simulated system: the shard's state machine, the payment provider and the workers.
type systemState struct {
	snapshot        []byte
	intents         [4]intent // indexed by attempt number
	jobs            []job
	inOutbox        map[holdfast.EffectID]bool // IDs of the jobs that are still in the machine's outbox
	secondBuyerHeld bool                       // the second buyer has made a hold
	refundBounced   bool                       // the bank has bounced a completed refund
	refund          bool                       // the organizer has made a refund
	dispute         holdfast.DisputeState

	parent   int
	stepName string // name of the step that led to this state
}

// A play is the configuration of one run of the model checker: which steps are possible, and which faults are injected.
type play struct {
	name          string
	attempts      []holdfast.CaptureMethod
	secondBuyer   bool
	refund        bool
	dispute       bool
	expiry        bool // authorisations may expire at the provider
	cancel        bool // the buyer may cancel the payment
	refundBounces bool // the bank may bounce a completed refund, once
	statesMin     int  // minimum number of states; fewer means that the exploration has lost coverage

	// The remaining fields inject bugs that the model checker must find. If corrupt is set, it is called after each
	// step to damage the machine's state. The flags make the workers misbehave.
	corrupt            func(m *Machine)
	capturesEarly      bool // a worker captures before the Sell
	voidedAttemptSells bool // a payment attempt can still buy the seat while it is being voided
	refundsWithoutKey  bool // refunds are made without an idempotency key, so that a retry refunds again
}

type explorer struct {
	testing.TB
	play
	hold   holdfast.HoldID
	states []systemState
	index  map[string]int
	back   [][]int // for each state, the states that lead to it by a step of a worker or the clock
	ends   []int
	faults []string
	seen   map[string]int // counts the states of orders, holds and payments that were reached, by name

	m *Machine
	s systemState
	n uint64 // serial number for command IDs
}

// explore visits all reachable states, breadth first, and stops at the first failed check.
func explore(t testing.TB, p play) *explorer {
	x := &explorer{TB: t, play: p, index: map[string]int{}, seen: map[string]int{}}
	x.open()
	for at := 0; at < len(x.states) && len(x.faults) == 0; at++ {
		if !x.steps(at) {
			x.ends = append(x.ends, at)
			x.checkFinalState(at)
		}
	}
	if len(x.faults) == 0 {
		x.checkLiveness()
	}
	return x
}

// open creates the initial state: the buyer holds the seat.
func (x *explorer) open() {
	sale := newSale(x.TB, func(spec *eventspec.Spec) {
		spec.HoldRules = eventspec.HoldRules{HoldTTLMs: 300, PayWindowMs: 300, CoolDownMs: 1}
		spec.Tiers = spec.Tiers[:1]
		spec.Allocations = nil
		spec.Sections = []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 1}}
		spec.PaymentRules = eventspec.PaymentRules{
			Mode:                holdfast.ModeTest,
			Account:             "acct",
			PayAgainMs:          300,
			AutoCaptureWindowMs: 300,
		}
	})
	x.hold = sale.must(holdfast.OK, &command.Hold{
		Buyer:      buyerNo(1),
		Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}},
	}).Hold
	x.m = sale.m
	x.s = systemState{parent: -1}
	x.add(-1, "hold", false)
}

const seatPrice = 5000

// The steps method tries every step that is possible from x.states[at]. It returns true if a worker or the clock can
// still change the state, which means that the state is not final.
func (x *explorer) steps(at int) (onward bool) {
	from := x.states[at]
	fresh := (*Machine)(nil)
	try := func(free bool, name string, step func() bool) {
		if len(x.faults) > 0 {
			return
		}
		if fresh == nil {
			fresh = restored(x.TB, from.snapshot)
		}
		x.m = fresh
		x.s = from
		x.s.jobs = slices.Clone(from.jobs)
		index := x.m.Index()
		pending := x.m.state.lastEffectID
		if !step() {
			if x.m.Index() != index {
				fresh = nil
			}
			return
		}
		if x.corrupt != nil {
			x.corrupt(x.m)
		}
		to := x.add(at, name, !free)
		onward = onward || to != at && !free
		if to != at || x.m.state.lastEffectID != pending {
			fresh = nil // the machine has changed, so the next step needs a newly restored one
		}
	}
	x.buyers(from, try)
	for a := range holdfast.Attempt(len(x.attempts)) {
		a++
		for status := unconfirmed; status <= cancelled; status++ {
			if from.intents[a].seen>>status&1 != 0 {
				old := from.intents[a].status != status
				try(old, fmt.Sprintf("hint: %d is %d", a, status), func() bool {
					return x.reportProviderState(a, status)
				})
				try(old, fmt.Sprintf("unmatched: %d is %d", a, status), func() bool {
					return x.reportUnmatched(a, status)
				})
			}
		}
	}
	for i, j := range from.jobs {
		try(!from.inOutbox[j.id], fmt.Sprintf("do %s of %d", j.kind, j.attempt), func() bool { return x.do(i) })
		try(false, fmt.Sprintf("ack %s of %d", j.kind, j.attempt), func() bool { return x.ack(i) })
	}
	x.returnedRefunds(from, try)
	try(false, "clock", x.clock)
	return onward
}

// The buyers method tries each action that buyers, the organizer or the provider could take in the given state. Unlike
// the workers' actions, these are not guaranteed to happen.
func (x *explorer) buyers(from systemState, try func(free bool, name string, step func() bool)) {
	for a := range holdfast.Attempt(len(x.attempts)) {
		a++
		try(true, fmt.Sprintf("begin %d", a), func() bool {
			h := x.m.state.holds.At(max(x.m.findHold(x.hold), 1))
			return h.ID == x.hold && h.Attempt+1 == a &&
				x.ask(&command.BeginPayment{
					Buyer:   buyerNo(1),
					Hold:    x.hold,
					Attempt: a,
					Amount:  eur(seatPrice),
					Capture: x.attempts[a-1],
				}) == holdfast.OK
		})
		try(true, fmt.Sprintf("cancel %d", a), func() bool {
			slot := x.m.findHold(x.hold)
			return x.cancel && slot != 0 && x.m.state.holds.At(slot).Attempt == a &&
				x.ask(&command.CancelPayment{Buyer: buyerNo(1), Hold: x.hold}) == holdfast.OK
		})
		try(true, fmt.Sprintf("create %d", a), func() bool {
			begun := x.m.findAttempt(x.hold, a) != 0
			x.setProviderState(a, unconfirmed)
			return begun && from.intents[a].status == notCreated
		})
		try(true, fmt.Sprintf("confirm %d", a), func() bool {
			x.setProviderState(a, authorised)
			if x.attempts[a-1] == holdfast.CaptureAutomatic {
				x.s.intents[a] = from.intents[a]
				x.setProviderState(a, captured)
			}
			return from.intents[a].status == unconfirmed
		})
		try(true, fmt.Sprintf("expire %d", a), func() bool {
			x.setProviderState(a, cancelled)
			return x.expiry && from.intents[a].status == authorised
		})
	}
	try(true, "rival", func() bool {
		x.s.secondBuyerHeld = true
		return x.secondBuyer && !from.secondBuyerHeld &&
			x.ask(&command.Hold{
				Buyer:      buyerNo(2),
				Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}},
			}) == holdfast.OK
	})
	try(true, "refund", func() bool {
		x.s.refund = true
		return x.refund && !from.refund &&
			x.ask(&command.Refund{
				Order:       x.hold.Order(),
				Reason:      holdfast.RefundBuyer,
				ReturnSeats: true,
			}) == holdfast.OK
	})
	for state := holdfast.DisputeOpened; state <= holdfast.DisputeLost; state++ {
		isLateWin := from.dispute == holdfast.DisputeLost
		try(state == holdfast.DisputeOpened || isLateWin, "dispute "+state.String(), func() bool {
			isFirst := from.dispute == 0
			if !x.dispute || !state.Follows(from.dispute) || isFirst != (state == holdfast.DisputeOpened) ||
				from.intents[1].status != captured {
				return false
			}
			if isLateWin { // it takes weeks, so no worker still repeats an effect that has ended
				x.s.jobs = slices.DeleteFunc(x.s.jobs, func(j job) bool { return x.m.findEffect(j.id) == 0 })
			}
			x.s.dispute = state
			left := seatPrice - from.intents[1].refunded
			x.s.intents[1].lost = 0
			if state == holdfast.DisputeLost {
				x.s.intents[1].lost = left
			}
			return x.ask(&command.Dispute{State: state, Payment: ref(1), Amount: eur(left)}) == holdfast.OK
		})
	}
}

// returnedRefunds explores what can happen when the buyer's bank rejects a refund that was already reported as
// successful. A worker reports the rejection, with correct or outdated amounts, and the organizer pays the buyer by
// other means.
func (x *explorer) returnedRefunds(from systemState, try func(free bool, name string, step func() bool)) {
	if !x.refundBounces {
		return
	}
	in := from.intents[1]
	try(true, "the bank returns the refund", func() bool {
		x.s.refundBounced = true
		x.s.intents[1].refunded = 0
		return !from.refundBounced && in.refunded > 0
	})
	for _, recorded := range []int64{0, seatPrice} {
		try(false, fmt.Sprintf("report refunds, recorded %d", recorded), func() bool {
			p, ok := x.m.Payment(ref(1))
			if !ok || p.Ledger.Owed > 0 && in.refunded > recorded {
				return false // workers do not report while the result of a refund is still unknown
			}
			x.ask(&command.ReportRefunds{Payment: ref(1), RecordedMinor: recorded, Refunded: eur(in.refunded),
				Accepted: true})
			return true
		})
	}
	for i, j := range from.jobs {
		try(true, "return the money manually", func() bool {
			if j.kind != holdfast.EffectRefund || j.made ||
				x.ask(&command.MarkRefunded{Effect: j.id, Reference: "transfer"}) != holdfast.OK {
				return false
			}
			// The refund had failed for good (it was dead-lettered), so no worker will execute it. Remove its job.
			x.s.jobs = slices.Delete(x.s.jobs, i, i+1)
			x.s.intents[1].manual += j.amount
			return true
		})
	}
}

func ref(a holdfast.Attempt) string { return fmt.Sprintf("pi_%d", a) }

// setProviderState sets the state of a payment at the provider.
func (x *explorer) setProviderState(a holdfast.Attempt, status uint8) {
	i := &x.s.intents[a]
	i.status = status
	i.seen = i.seen | 1<<status
	i.atOnce = x.attempts[a-1] == holdfast.CaptureAutomatic
}

// reportProviderState simulates a payment worker that tells the state machine the status of a payment at the
// provider. The worker may have read that status long ago.
func (x *explorer) reportProviderState(a holdfast.Attempt, status uint8) bool {
	switch status {
	case cancelled:
		x.ask(&command.FailPayment{Hold: x.hold, Attempt: a, Payment: ref(a)})
	case authorised, captured:
		if x.capturesEarly && status == authorised && x.s.intents[a].status == authorised {
			x.setProviderState(a, captured)
		}
		slot := x.m.findAttempt(x.hold, a)
		if x.voidedAttemptSells && slot != 0 && x.m.state.payments.At(slot).State == holdfast.PaymentVoidPending &&
			x.m.findHold(x.hold) != 0 {
			x.m.dropEffect(x.m.state.payments.At(slot).Effect)
			x.m.setPaymentState(slot, holdfast.PaymentBegun)
			x.m.state.holds.Edit(x.m.findHold(x.hold)).Attempt = a
		}
		o := x.ask(&command.Sell{
			Hold:     x.hold,
			SaleKind: holdfast.SoldByPayment,
			Attempt:  a,
			Amount:   eur(seatPrice),
			Payment:  ref(a),
			Mode:     holdfast.ModeTest,
			Account:  "acct",
		})
		x.s.intents[a].refused = x.s.intents[a].refused || o != holdfast.OK
	default:
		return false
	}
	return true
}

// reportUnmatched simulates a worker that tells the shard about a payment that has no order, because the shard refused
// the sale.
func (x *explorer) reportUnmatched(a holdfast.Attempt, status uint8) bool {
	if !x.s.intents[a].refused || status != authorised && status != captured {
		return false
	}
	x.ask(&command.ReportUnmatchedPayment{
		Hold:     x.hold,
		Attempt:  a,
		Payment:  ref(a),
		Amount:   eur(seatPrice),
		Captured: status == captured,
		Mode:     holdfast.ModeTest,
		Account:  "acct",
	})
	return true
}

// The do method simulates a worker that executes job i at the payment provider. The worker may be late, so the job may
// have left the outbox already.
func (x *explorer) do(i int) bool {
	j := &x.s.jobs[i]
	in := &x.s.intents[j.attempt]
	switch j.kind {
	case holdfast.EffectCheckStatus:
		j.result = 1
		if in.status == unconfirmed {
			j.result = 2 // report failure, because the buyer has not confirmed the payment
		}
	case holdfast.EffectCapture:
		j.result = 1
		if in.status == authorised {
			x.setProviderState(j.attempt, captured)
		} else if in.status != captured {
			j.result = 2
		}
	case holdfast.EffectVoid:
		j.result = 1
		if in.status == unconfirmed || in.status == authorised {
			x.setProviderState(j.attempt, cancelled)
		} else if in.status == captured {
			j.result = 3
		}
	case holdfast.EffectRefund:
		if !j.made && in.refunded+in.lost+j.amount > seatPrice && !x.refundsWithoutKey {
			j.result = 2
			break
		}
		if !j.made || x.refundsWithoutKey {
			in.refunded += j.amount
		}
		j.made = true
		j.result = 1
	}
	return true
}

// ack simulates a worker reporting the result of job i to the machine.
func (x *explorer) ack(i int) bool {
	j := &x.s.jobs[i]
	if j.result == 0 {
		return false
	}
	c := &command.AckEffect{Effect: j.id, Result: holdfast.EffectDone, Payment: ref(j.attempt), Amount: eur(0)}
	switch {
	case j.result >= 2:
		c.Result = holdfast.EffectFailed
		if j.result == 3 {
			c.Amount = eur(seatPrice)
		}
	case j.kind == holdfast.EffectCapture || j.kind == holdfast.EffectRefund:
		c.Amount = eur(j.amount)
	}
	if j.kind == holdfast.EffectCheckStatus || x.s.intents[j.attempt].status == notCreated {
		c.Payment = ""
	}
	j.result = 0
	x.ask(c)
	return true
}

// clock advances the hold clock to the next deadline of a hold or order.
func (x *explorer) clock() bool {
	next := holdfast.Clock(0)
	for _, h := range x.m.state.holds.All() {
		if h.Deadline != 0 && (next == 0 || h.Deadline < next) {
			next = h.Deadline
		}
	}
	for next != 0 && x.m.Clock() < next {
		x.entry(uint32(min(next-x.m.Clock(), 500_000)))
	}
	return next != 0
}

// ask applies command c to the state machine in a log entry of its own, and returns the outcome.
func (x *explorer) ask(c command.Command) holdfast.Outcome {
	x.n++
	head := c.Head()
	head.Event = theEvent
	head.ID = holdfast.NewCommandID(x.m.Clock()+1_000_000,
		[10]byte{byte(x.n >> 24), byte(x.n >> 16), byte(x.n >> 8), byte(x.n)})
	return x.entry(0, c)
}

func (x *explorer) entry(stepMicros uint32, cmds ...command.Command) holdfast.Outcome {
	b := command.BeginLogEntry(nil)
	for _, c := range cmds {
		b = command.Append(b, c)
	}
	out := command.Output{WantResults: true}
	x.m.Apply(x.m.Index()+1, command.FinishLogEntry(b, stepMicros, 1000, len(cmds)), &out)
	var r command.Result
	if len(cmds) > 0 {
		if _, err := command.DecodeResult(out.Results, &r); err != nil {
			x.Fatal(err)
		}
	}
	return r.Outcome
}

// add records the state reached by a simulation step, checks the state if it is new, and returns its index.
func (x *explorer) add(parent int, by string, system bool) int {
	x.adoptJobs()
	key := x.key()
	at, known := x.index[key]
	if !known {
		at = len(x.states)
		x.index[key] = at
		x.s.snapshot = snapshot(x, x.m)
		x.s.parent = parent
		x.s.stepName = by
		x.states = append(x.states, x.s)
		x.back = append(x.back, nil)
		x.checkState(at)
	}
	if system && parent >= 0 && at != parent {
		x.back[at] = append(x.back[at], parent)
	}
	return at
}

// adoptJobs adds a job for each new effect in the outbox, and removes jobs that can no longer change anything.
func (x *explorer) adoptJobs() {
	for _, e := range x.m.state.effectsFrom(1, 100) {
		if !slices.ContainsFunc(x.s.jobs, func(j job) bool { return j.id == e.ID }) {
			x.s.jobs = append(x.s.jobs, job{id: e.ID, kind: e.Kind, attempt: e.Attempt, amount: e.Amount.AmountMinor})
		}
	}
	x.s.inOutbox = map[holdfast.EffectID]bool{}
	for i := range x.s.jobs {
		if x.m.findEffect(x.s.jobs[i].id) == 0 {
			x.s.jobs[i].result = 0 // the effect has left the outbox, so there is nothing to report
		} else {
			x.s.inOutbox[x.s.jobs[i].id] = true
		}
	}
	x.s.jobs = slices.DeleteFunc(x.s.jobs, func(j job) bool {
		if x.m.findEffect(j.id) != 0 {
			return false
		}
		settled := x.s.intents[j.attempt].status == captured || x.s.intents[j.attempt].status == cancelled
		return j.kind == holdfast.EffectCheckStatus || j.made || settled && j.kind != holdfast.EffectRefund
	})
}

// key encodes everything that distinguishes a state. States with equal keys are treated as one.
func (x *explorer) key() string {
	var b strings.Builder
	s := &x.m.state
	var due []holdfast.HoldID
	deadline := map[holdfast.HoldID]holdfast.Clock{}
	for slot, h := range s.holds.All() {
		if x.m.holdTimers.Has(slot) {
			due = append(due, h.ID)
			deadline[h.ID] = h.Deadline
		}
	}
	slices.SortFunc(due, func(a, b holdfast.HoldID) int {
		return cmp.Or(cmp.Compare(deadline[a], deadline[b]), bytes.Compare(a[:], b[:]))
	})
	for _, id := range due {
		fmt.Fprintf(&b, "due %x;", id[12:])
	}
	for _, h := range s.holds.All() {
		fmt.Fprintf(&b, "hold %x %d %d %d;", h.ID[12:], h.State, h.Attempt, h.UnitCount)
	}
	for _, o := range s.orders.All() {
		fmt.Fprintf(&b, "order %d %d %d %d;",
			o.State, s.detailsOf(o).RemainingMinor, s.detailsOf(o).Refunded, o.Payment)
	}
	for a := range holdfast.Attempt(len(x.attempts)) {
		if slot := x.m.findAttempt(x.hold, a+1); slot != 0 {
			p := s.payments.At(slot)
			fmt.Fprintf(&b, "payment %d %t %d %d %d %d %d %d %d %d;", a, p.Seats != 0, p.State, p.Captured,
				s.ledgerOf(p).RetainedFees, s.ledgerOf(p).Owed, s.ledgerOf(p).Refunded, p.ChargedBack, p.ChargebackLoss, p.RefBytes)
		}
	}
	fmt.Fprintf(&b, "seat %d;%v %t %t %t %d;",
		s.events[0].units.State(0), x.s.intents, x.s.secondBuyerHeld, x.s.refund, x.s.refundBounced, x.s.dispute)
	var jobs []string
	for _, j := range x.s.jobs {
		state := holdfast.EffectState(0)
		if slot := x.m.findEffect(j.id); slot != 0 {
			state = s.effects.At(slot).State
		}
		jobs = append(jobs, fmt.Sprint(j.kind, j.attempt, j.amount, j.made, j.result, state))
	}
	slices.Sort(jobs)
	fmt.Fprint(&b, jobs)
	return b.String()
}

func (x *explorer) fault(at int, format string, args ...any) {
	var way []string
	for i := at; i >= 0; i = x.states[i].parent {
		way = append(way, x.states[i].stepName)
	}
	slices.Reverse(way)
	x.faults = append(x.faults, fmt.Sprintf(format, args...)+"\n\tafter "+strings.Join(way, ", "))
}

// checkState checks the invariants that must hold in every state, final or not.
func (x *explorer) checkState(at int) {
	for _, v := range x.m.Check() {
		x.fault(at, "%s", v)
	}
	for _, h := range x.m.state.holds.All() {
		x.seen[h.State.String()]++
		if _, ended := x.m.HoldEndReason(h.ID); ended {
			x.seen["rescued"]++
		}
	}
	for _, o := range x.m.state.orders.All() {
		x.seen[o.State.String()]++
	}
	for _, p := range x.m.state.payments.All() {
		x.seen[p.State.String()]++
	}
	for a, in := range x.s.intents {
		if a == 0 || in.status != captured {
			continue
		}
		slot := x.m.findAttempt(x.hold, holdfast.Attempt(a))
		if !in.atOnce && (slot == 0 || x.m.state.payments.At(slot).capturedOrCapturing() == 0) {
			x.fault(at, "attempt %d was captured without a Sell", a)
		}
		if in.refunded > seatPrice {
			x.fault(at, "attempt %d was refunded %d, more than its price", a, in.refunded)
		}
	}
}

// checkFinalState checks a final state: one in which nothing changes until a buyer acts.
func (x *explorer) checkFinalState(at int) {
	x.m = restored(x.TB, x.states[at].snapshot)
	x.s = x.states[at]
	ledger := x.m.Ledger(theEvent)
	for a, in := range x.s.intents {
		net := -in.refunded - in.lost - in.manual
		if in.status == captured {
			net += seatPrice
		}
		worth := int64(0)
		if slot := x.m.findAttempt(x.hold, holdfast.Attempt(a)); a > 0 && slot != 0 {
			l := x.m.state.ledgerOf(x.m.state.payments.At(slot))
			worth = l.NetSales + l.RetainedFees - l.ChargebackLoss
		}
		if net != worth {
			x.fault(at, "attempt %d: the net payment is %d, but its order is worth %d", a, net, worth)
		}
		if in.status == authorised {
			x.fault(at, "the authorisation of attempt %d is never captured or voided", a)
		}
	}
	for _, h := range x.m.state.holds.All() {
		if h.State != holdfast.HoldSold {
			x.fault(at, "final state: %s is still %s", h.ID, h.State)
		}
	}
	if sold := x.m.state.events[0].units.Total()[holdfast.Sold]; int64(sold)*seatPrice != ledger.NetSales &&
		x.s.dispute != holdfast.DisputeLost {
		x.fault(at, "%d seats are sold, but the ledger has %d for them", sold, ledger.NetSales)
	}
	if owed := x.m.state.effects.Len(); owed > 0 && x.s.dispute == 0 {
		x.fault(at, "final state: %d effects are still in the outbox", owed)
	}
}

// checkLiveness checks that the system cannot get stuck: from every state, the workers and the passing of time must be
// enough to reach a final state.
func (x *explorer) checkLiveness() {
	reached := make([]bool, len(x.states))
	queue := slices.Clone(x.ends)
	for _, at := range queue {
		reached[at] = true
	}
	for len(queue) > 0 {
		at := queue[0]
		queue = queue[1:]
		for _, from := range x.back[at] {
			if !reached[from] {
				reached[from] = true
				queue = append(queue, from)
			}
		}
	}
	for at := range reached {
		if !reached[at] {
			x.fault(at, "no steps of workers and the clock lead from here to a final state")
			return
		}
	}
}
