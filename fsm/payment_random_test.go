package fsm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// randomPayments generates random payment commands. It uses only a few seats, buyers and payment IDs, so that commands
// often conflict. The simulated reports from the provider and the workers can be correct, late or wrong.
type randomPayments struct {
	*rand.Rand
	holds []holdfast.HoldID
}

func (r *randomPayments) some(list []holdfast.HoldID) holdfast.HoldID {
	if len(list) == 0 {
		return holdfast.HoldID{1}
	}
	return list[max(0, len(list)-1-r.IntN(10))]
}

func (r *randomPayments) command(s *shard) command.Command {
	hold := r.some(r.holds)
	v, _ := s.m.Hold(hold)
	attempt := max(1, v.Attempt-holdfast.Attempt(r.IntN(4)/3))
	ref := fmt.Sprintf("pi_%x_%d", hold[12:], attempt)
	amount := v.Amount
	if amount.Currency == "" {
		amount = eur(5000)
	}
	switch r.IntN(27) {
	case 25:
		return r.reportRefunds(s, ref)
	case 26:
		return r.markRefunded(s)
	case 24:
		return &command.CancelPayment{Buyer: v.Buyer, Hold: hold}
	case 0, 1, 2:
		code := holdfast.PromoCode{byte(r.IntN(3))}
		q, _ := s.m.Quote(theEvent, hold, code)
		if q.Total.Currency == "" {
			q.Total = amount
		}
		return &command.BeginPayment{
			Buyer:     v.Buyer,
			Hold:      hold,
			Attempt:   max(1, v.Attempt+holdfast.Attempt(r.IntN(5)+3)/4),
			Amount:    q.Total,
			Promo:     code,
			Capture:   holdfast.CaptureMethod(r.IntN(3)),
			EmailHash: holdfast.EmailHash{byte(r.IntN(2))},
		}
	case 3, 4, 5:
		c := &command.Sell{
			Hold:     hold,
			SaleKind: holdfast.SoldByPayment,
			Attempt:  attempt,
			Amount:   amount,
			Payment:  ref,
			Mode:     holdfast.ModeTest,
			Account:  "acct",
		}
		if p, ok := s.m.Attempt(hold, attempt); ok {
			c.Amount = p.Amount
		}
		return c
	case 6:
		return &command.Sell{
			Hold:      hold,
			SaleKind:  holdfast.SaleKind(2 + r.IntN(2)),
			Amount:    []holdfast.Money{amount, eur(0)}[r.IntN(2)],
			Promo:     holdfast.PromoCode{byte(r.IntN(8) / 6)},
			EmailHash: holdfast.EmailHash{byte(r.IntN(2))},
		}
	case 7, 8, 9, 10:
		return r.ack(s)
	case 11:
		return &command.FailPayment{Hold: hold, Attempt: attempt, Payment: ref}
	case 12:
		return &command.AttachPayment{Hold: hold, Attempt: attempt, Payment: ref}
	case 13:
		c := &command.Refund{
			Order:       hold.Order(),
			Reason:      holdfast.RefundReason(1 + r.IntN(2)),
			ReturnSeats: r.IntN(2) == 0,
		}
		if len(v.Seats) > 0 && r.IntN(2) == 0 {
			c.Seats = v.Seats[:1+r.IntN(len(v.Seats))]
		} else if r.IntN(8) == 0 {
			c.Seats = []holdfast.SeatIndex{0} // seat 0 is probably not in this order, which tests the refusal
		}
		if r.IntN(3) == 0 {
			c.Amount = eur(1 + r.upTo(amount.AmountMinor/2))
			c.NoTickets = len(c.Seats) == 0 && !c.ReturnSeats
		}
		return c
	case 14, 15:
		if r.IntN(3) == 0 {
			ref += "_dup"
		}
		return &command.ReportUnmatchedPayment{
			Hold:     hold,
			Attempt:  attempt,
			Amount:   eur(max(1, amount.AmountMinor)),
			Captured: r.IntN(2) == 0,
			Mode:     holdfast.ModeTest,
			Account:  "acct",
			Payment:  ref,
		}
	case 16:
		return &command.Dispute{
			State:      holdfast.DisputeState(1 + r.IntN(5)),
			Dispute:    holdfast.DisputeID(r.IntN(2)),
			Refundable: r.IntN(3) == 0,
			Amount:     eur(1 + r.upTo(amount.AmountMinor)),
			Payment:    ref,
		}
	case 17:
		return &command.PutPerson{Hold: hold, Ciphertext: make([]byte, 1+r.IntN(400))}
	case 18:
		life, _ := s.m.RestoreEpoch()
		return &command.SetRestoreEpoch{
			RestoreEpoch: life + holdfast.RestoreEpoch(r.IntN(12)/11),
			Reconciled:   r.IntN(2) == 0,
		}
	default:
		id := s.newID(uint64(r.IntN(60_000)))
		r.holds = append(r.holds, holdfast.HoldID(id))
		return &command.Hold{
			Header: command.Header{ID: id},
			Buyer:  buyerNo(byte(r.IntN(12))),
			Selections: []command.SeatSelection{
				{
					Kind:    command.SelectBest,
					Section: holdfast.AnySection,
					Tier:    holdfast.AnyTier,
					Count:   byte(1 + r.IntN(3)),
				},
			},
		}
	}
}

// reportRefunds builds a random ReportRefunds command. The refunded total that it reports may be lower than the shard
// has recorded, as if a refund had failed. It may also be higher, as if a refund had been made directly at the
// provider. Some reports are deliberately out of date.
func (r *randomPayments) reportRefunds(s *shard, ref string) command.Command {
	c := &command.ReportRefunds{
		Payment:       ref,
		Refunded:      eur(0),
		RecordedMinor: r.Int64N(3) / 2,
		ErrorCode:     "card closed",
		Accepted:      true,
	}
	if p, ok := s.m.Payment(ref); ok && r.IntN(8) > 0 {
		c.RecordedMinor = p.Ledger.Refunded - p.Ledger.ManuallyRefunded
		c.Refunded.AmountMinor = r.upTo(c.RecordedMinor)
		if p.Ledger.Owed == 0 && r.IntN(2) == 0 {
			c.Refunded.AmountMinor = c.RecordedMinor + r.upTo(p.Ledger.NetSales+p.Ledger.RetainedFees)
		}
	}
	return c
}

// markRefunded marks a random refund as paid manually. The machine accepts that only for a failed refund.
func (r *randomPayments) markRefunded(s *shard) command.Command {
	c := &command.MarkRefunded{Effect: 1, Reference: "transfer"}
	for _, x := range s.m.Effects(1, 1000) {
		if x.Kind == holdfast.EffectRefund && (x.State == holdfast.EffectDeadLettered || r.IntN(4) == 0) {
			c.Effect = x.ID
		}
	}
	return c
}

// ack picks a random effect, and returns a command that reports its result or retries it.
func (r *randomPayments) ack(s *shard) command.Command {
	pending := s.m.Effects(1, 1000)
	if len(pending) == 0 {
		return &command.RetryEffect{Effect: 1}
	}
	x := pending[r.IntN(len(pending))]
	if r.IntN(6) == 0 {
		return &command.RetryEffect{Effect: x.ID}
	}
	c := &command.AckEffect{
		Effect:    x.ID,
		Result:    []holdfast.EffectResult{1, 1, 1, 2, 3, 4}[r.IntN(6)],
		Amount:    eur(0),
		ErrorCode: "why",
	}
	if x.Kind == holdfast.EffectCapture || x.Kind == holdfast.EffectRefund ||
		x.Kind == holdfast.EffectVoid && c.Result == holdfast.EffectFailed && r.IntN(2) == 0 {
		c.Amount = x.Amount
	}
	return c
}

// A bank is the test's own tally of captures, refunds and lost disputes, computed from the commands and their outcomes.
// It shares no code with the state machine's ledger, so that the two can be checked against each other.
type bank struct {
	lost                           map[string]int64                      // by payment and dispute
	owed                           map[holdfast.EffectID]holdfast.Effect // the effects seen in the machine's outbox, by ID
	counted                        map[string]bool                       // the keys that bank.once has seen
	captured, refunded, chargeback int64
}

// once returns true only on its first call with a given key, so that the test does not count a repeated command twice.
func (b *bank) once(what string) bool {
	again := b.counted[what]
	b.counted[what] = true
	return !again
}

// The see method adds a successful command to the test's own totals. These must be independent of the state machine's
// ledger, so m is used only to look up a payment's capture method.
func (b *bank) see(m *Machine, c command.Command) {
	switch c := c.(type) {
	case *command.AckEffect:
		x := b.owed[c.Effect]
		switch {
		case c.Result == holdfast.EffectDone && x.Kind == holdfast.EffectCapture:
			b.captured += x.Amount.AmountMinor
		case c.Result == holdfast.EffectDone && x.Kind == holdfast.EffectRefund:
			b.refunded += x.Amount.AmountMinor
		case c.Result == holdfast.EffectFailed && x.Kind == holdfast.EffectVoid && c.Amount.AmountMinor > 0:
			b.captured += c.Amount.AmountMinor
			b.once("taken by " + c.Payment + x.Payment)
		}
	case *command.ReportRefunds:
		b.refunded += c.Refunded.AmountMinor - c.RecordedMinor
	case *command.MarkRefunded:
		b.refunded += b.owed[c.Effect].Amount.AmountMinor
	case *command.Sell:
		p, ok := m.Attempt(c.Hold, c.Attempt)
		if ok && p.CaptureMethod == holdfast.CaptureAutomatic && b.once("taken by "+c.Payment) {
			b.captured += c.Amount.AmountMinor
		}
	case *command.ReportUnmatchedPayment:
		if c.Captured && b.once("taken by "+c.Payment) {
			b.captured += c.Amount.AmountMinor
		}
	case *command.Dispute:
		// A win is final, and gives back what a loss has taken.
		switch dispute := fmt.Sprint(c.Payment, " ", c.Dispute); {
		case c.State == holdfast.DisputeLost && b.once("lost "+dispute):
			b.chargeback += c.Amount.AmountMinor
			b.lost[dispute] = c.Amount.AmountMinor
		case c.State == holdfast.DisputeWon && b.once("won "+dispute):
			b.once("lost " + dispute)
			b.chargeback -= b.lost[dispute]
		}
	}
}

// agree checks that the test's own totals match the state machine's ledger, and that no promotion code was used more
// often than allowed.
func (b *bank) agree(s *shard) {
	s.salesAddUp(b.captured - b.refunded - b.chargeback)
	ledger := s.m.Ledger(theEvent)
	if ledger.Captured != b.captured || ledger.Refunded != b.refunded || ledger.ChargedBack != b.chargeback {
		s.Fatalf("entry %d: the bank captured %d, refunded %d and lost %d to disputes; the ledger is %+v",
			s.index, b.captured, b.refunded, b.chargeback, ledger)
	}
	for _, p := range s.m.event(theEvent).paymentRules.Promos {
		if uses := s.m.promoUses(0, p.Code); uses > p.UsesMax {
			s.Fatalf("entry %d: promotion code %s was used %d times, the limit is %d", s.index, p.Code, uses, p.UsesMax)
		}
	}
	for _, x := range s.m.Effects(1, 10_000) {
		b.owed[x.ID] = x
	}
}

// runRandomPayments creates a sale that uses all payment features, such as fees, tax and promotions. It then applies
// the given number of random log entries.
func runRandomPayments(t testing.TB, seed uint64, entries int) *shard {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.HoldRules = eventspec.HoldRules{HoldTTLMs: 8000, PayWindowMs: 5000, CoolDownMs: 1000}
		spec.PaymentRules.AutoCaptureWindowMs = 5000
		spec.PaymentRules.PayAgainMs = 9000
		spec.PaymentRules.FeePerOrderMinor = 150
		spec.PaymentRules.TaxBps = 700
		spec.PaymentRules.KeepFees = true
		spec.PaymentRules.AllowInvoices = seed%2 == 0
		spec.PaymentRules.FeePerUnitMinor = 99
		spec.PaymentRules.FeeBps = 333
		spec.PaymentRules.TaxIncluded = seed%3 == 1
		spec.PaymentRules.Promos = []eventspec.Promo{
			{Code: holdfast.PromoCode{1}, Bps: 10_000, UsesMax: 3},
			{Code: holdfast.PromoCode{2}, AmountMinor: 777, UsesMax: 5},
		}
	})
	s.must(holdfast.OK, &command.Subscribe{})
	r := &randomPayments{Rand: rand.New(rand.NewPCG(seed, 5))}
	for range entries {
		s.entry([]uint32{0, 3, 500, 500}[r.IntN(4)], r.command(s), r.command(s))
	}
	return s
}

// TestRandomPaymentsKeepTheLedger applies random payment commands. After every log entry, it checks the invariants and
// compares the ledger with totals that the test computes independently (see bank). A second machine, restored from a
// snapshot every 50 entries, must have the same results and state. The run must produce every payment outcome at least
// once.
func TestRandomPaymentsKeepTheLedger(t *testing.T) {
	seeds := soak.Pick[uint64](3, 12)
	outcomes := map[holdfast.Outcome]int{}
	states := map[string]int{}
	for seed := range seeds {
		s := runRandomPayments(t, seed, 0)
		theBank := &bank{lost: map[string]int64{}, owed: map[holdfast.EffectID]holdfast.Effect{}, counted: map[string]bool{}}
		twin := &shard{TB: t, m: restored(t, snapshot(t, s.m)), index: s.index}
		r := &randomPayments{Rand: rand.New(rand.NewPCG(seed, 4))}
		seen := seenOrders{}
		for i := range 800 {
			var cmds []command.Command
			for range r.IntN(6) {
				cmds = append(cmds, r.command(s))
			}
			step := []uint32{0, 3, 500, 500}[r.IntN(4)]
			for i, result := range s.entry(step, cmds...) {
				outcomes[result.Outcome]++
				if result.Outcome == holdfast.OK && !result.Repeated {
					theBank.see(s.m, cmds[i])
				}
			}
			theBank.agree(s)
			seen.neverChanges(s)
			twin.entry(step, cmds...)
			if !bytes.Equal(s.out.Results, twin.out.Results) {
				t.Fatalf("seed %d, entry %d: the restored machine returned different results", seed, s.index)
			}
			if i%50 == 0 {
				b := snapshot(t, s.m)
				if !bytes.Equal(b, snapshot(t, twin.m)) {
					t.Fatalf("seed %d, entry %d: the restored machine has a different state", seed, s.index)
				}
				twin.m = restored(t, b)
			}
		}
		for _, p := range s.m.state.payments.All() {
			states[p.State.String()]++
		}
		for _, o := range s.m.state.orders.All() {
			states["order "+o.State.String()]++
		}
		ledger := s.m.Ledger(theEvent)
		states["refunds by other means"] += int(min(ledger.ManuallyRefunded, 1))
		if ledger.Captured+ledger.Capturing+ledger.ChargebackLoss != ledger.NetSales+ledger.RetainedFees+ledger.Owed+ledger.Refunded+ledger.ChargedBack {
			t.Errorf("seed %d: the event's ledger does not balance: %+v; got ledger.Captured+ledger.Capturing+ledger.ChargebackLoss = %v, want %v",
				seed, ledger, ledger.Captured+ledger.Capturing+ledger.ChargebackLoss,
				ledger.NetSales+ledger.RetainedFees+ledger.Owed+ledger.Refunded+ledger.ChargedBack)
		}
	}
	t.Log(states)
	if states["refunds by other means"] == 0 {
		t.Error("no refund was returned by other means")
	}
	for _, o := range []holdfast.Outcome{holdfast.AttemptOver, holdfast.PromoUsedUp, holdfast.PaymentsPaused, holdfast.PaymentInUse, holdfast.PaymentReused,
		holdfast.OrderDisputed, holdfast.SeatNotInOrder, holdfast.AmountMismatch, holdfast.RefundPending} {
		if outcomes[o] == 0 && soak.Enabled() {
			t.Errorf("no command had the outcome %s", o.String())
		}
	}
}

// upTo returns a random amount between 0 and the given maximum. It accepts any maximum, even a negative one, because
// the fuzz tests take that value from a damaged snapshot.
func (r *randomPayments) upTo(most int64) int64 { return r.Int64N(min(max(most, 0), 1<<62) + 1) }
