package dst

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// buyer simulates one visit to the shop: both the person and the frontend code that serves them.
type buyer struct {
	sim      *simulation
	co       *coroutine
	frontend *clusterClient
	step     Step
	random   *rand.Rand
	id       holdfast.BuyerID
	hold     holdfast.HoldID
	refs     []payment.Ref // the payments of all attempts
}

// startVisit starts a coroutine that acts as the buyer described by s.
func (sim *simulation) startVisit(number int, s Step) {
	b := &buyer{sim: sim, step: s, random: newRandom(s.Seed, 3), frontend: sim.frontends[number%len(sim.frontends)]}
	b.id = holdfast.BuyerID{byte(number%5 + 1)} // reuse ids, so that some buyers visit repeatedly
	sim.activeVisits++
	co := sim.spawn(newRandom(s.Seed, 5), func(co *coroutine) {
		b.co = co
		b.run()
	})
	co.onEnd = func() { sim.activeVisits-- }
	b.frontend.visits = append(b.frontend.visits, co)
}

// triesMax bounds how often a frontend repeats a command with an unknown outcome, under the same id.
const triesMax = 4

// submit sends a command and repeats it after a failure. It reports whether the outcome was OK.
func (b *buyer) submit(cmd command.Command) (command.Result, bool) {
	// unknownID is the command id of the last try whose outcome is unknown. The next try must reuse this id to learn
	// the outcome.
	r, unknownID := request{}, holdfast.CommandID{}
	for range triesMax {
		result, failure := b.frontend.submit(b.co, &r, cmd)
		if failure == nil {
			return result, result.Outcome == holdfast.OK
		}
		if failure.Kind == holdfast.Unknown {
			unknownID = failure.Command
		}
		if cmd.Head().ID = unknownID; b.sim.bug == RetryWithNewID {
			cmd.Head().ID = holdfast.CommandID{}
		}
		b.co.sleep(seconds(b.random, 0, 1))
	}
	return command.Result{}, false
}

func (b *buyer) run() {
	sim, s := b.sim, b.step
	result, ok := b.submit(&command.Hold{Buyer: b.id, Selections: b.drawSelections()})
	if !ok {
		return
	}
	b.hold = result.Hold
	sim.trace("hold", "buyer", uint64(s.Size), uint64(result.Deadline))
	b.co.sleep(seconds(b.random, 0, 2))
	b.sendInvalid()
	switch s.Scenario {
	case AbandonsHold:
		return
	case ReleasesHold:
		b.submit(&command.Release{Buyer: b.id, Hold: b.hold})
		return
	}
	attempts := holdfast.Attempt(1)
	if s.Scenario == DeclinedFirst || s.Scenario == PaysBothAttempts || s.Scenario == CaptureFails && b.random.IntN(2) == 0 {
		attempts = 2
	}
	for n := range attempts {
		if !b.attemptPayment(n+1, attempts) {
			return
		}
	}
	b.afterSale()
}

// drawSelections picks a random request: general admission, best available or named seats.
func (b *buyer) drawSelections() []command.SeatSelection {
	n := min(b.step.Size, b.sim.plan.Seats)
	switch b.random.IntN(3) {
	case 0:
		return []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: uint8(n)}}
	case 1:
		return []command.SeatSelection{{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: uint8(n)}}
	}
	want := command.SeatSelection{Kind: command.SelectSeats}
	for from := b.random.IntN(b.sim.plan.Seats - n + 1); n > 0; n-- {
		want.Seats = append(want.Seats, holdfast.SeatIndex(from+n-1))
	}
	slices.Sort(want.Seats)
	return []command.SeatSelection{want}
}

// sendInvalid occasionally sends a command that the shard must refuse. Either another buyer tries to release or pay for
// this buyer's hold, or a new command reuses the id of the command that created the hold.
func (b *buyer) sendInvalid() {
	other := holdfast.BuyerID{99}
	switch b.random.IntN(12) {
	case 0:
		b.submit(&command.Release{Buyer: other, Hold: b.hold})
	case 1:
		quote, _ := b.sim.shard.machine.Quote(eventID, b.hold, holdfast.PromoCode{})
		b.submit(&command.BeginPayment{Buyer: other, Hold: b.hold, Attempt: 1, Amount: quote.Total, Capture: holdfast.CaptureManual})
	case 2:
		b.submit(&command.Hold{Header: command.Header{ID: holdfast.CommandID(b.hold)}, Buyer: other, Selections: b.drawSelections()})
	}
}

// attemptPayment makes one attempt to pay for the hold: it tells the shard, creates the payment at the provider, and
// has the buyer confirm it. It reports whether the visit continues.
func (b *buyer) attemptPayment(number, last holdfast.Attempt) bool {
	sim, s := b.sim, b.step
	capture := holdfast.CaptureManual
	if s.ImmediateCapture {
		capture = holdfast.CaptureAutomatic
	}
	quote, _ := sim.shard.machine.Quote(eventID, b.hold, holdfast.PromoCode{})
	since := sim.wallClock()
	if _, ok := b.submit(&command.BeginPayment{Buyer: b.id, Hold: b.hold, Attempt: number, Amount: quote.Total, Capture: capture}); !ok || s.Scenario == LeavesBeforePayment {
		return false
	}
	// Occasionally try to sell the hold for less than its price. The shard must refuse this.
	if b.random.IntN(12) == 0 {
		b.submit(&command.Sell{Hold: b.hold, SaleKind: command.SoldByPayment, Attempt: number, Payment: "pi_less", Mode: holdfast.ModeTest, Account: accountID,
			Amount: holdfast.Money{AmountMinor: quote.Total.AmountMinor - 1, Currency: currency}})
	}
	provider := &providerClient{co: b.co, provider: sim.provider}
	var p payment.Payment
	for range triesMax {
		var err error
		p, err = provider.Create(sim.ctx, payment.CreateRequest{Key: keyOf(b.hold, number), Amount: quote.Total, CaptureMethod: capture, FirstSentAt: since})
		if !payment.KindOf(err).Retryable() {
			break
		}
		b.co.sleep(time.Second)
	}
	if p.Ref == "" || s.Scenario == LeavesAfterPaymentCreated {
		return false
	}
	b.refs = append(b.refs, p.Ref)
	b.submit(&command.AttachPayment{Hold: b.hold, Attempt: number, Payment: string(p.Ref)})
	if s.Scenario == CancelledByProvider {
		if stored := sim.provider.byRef[p.Ref]; stored.Status == payment.StatusOpen {
			sim.provider.cancel(stored)
		}
		return false
	}
	b.co.sleep(seconds(b.random, 0, 3))
	switch s.Scenario {
	case NeverPays:
		return false
	case PaysBothAttempts:
		if number == last {
			for _, ref := range b.refs {
				sim.provider.confirm(ref, false, false, 0)
			}
		}
		return true
	case PaysLate:
		b.co.sleep(sim.plan.PayWindow + seconds(b.random, -3, 20))
	}
	think := time.Duration(0)
	if s.Scenario == SlowAuthorisation {
		think = seconds(b.random, 1, 40)
	}
	sim.provider.confirm(p.Ref, s.Scenario == DeclinedFirst && number < last, s.Scenario == CaptureFails && number == 1, think)
	b.returnToShop(p.Ref)
	return true
}

// returnToShop simulates the buyer coming back from the provider's payment page, which makes the frontend check the
// payment's status, possibly more than once.
func (b *buyer) returnToShop(ref payment.Ref) {
	sim := b.sim
	if b.random.IntN(3) == 0 {
		return // the buyer has closed the page
	}
	for range 3 {
		wk := sim.workers[b.random.IntN(len(sim.workers))]
		if wk.dead {
			return
		}
		b.co.deadline = sim.now + webhookTimeout
		executor := wk.executor(b.co)
		executor.Cluster = &settlementClient{co: b.co, client: b.frontend}
		v, err := executor.CheckStatus(sim.ctx, ref, clusterIdentity)
		b.co.deadline = 0
		if err == nil && !v.Pending {
			return
		}
		b.co.sleep(seconds(b.random, 0, 2))
	}
}

// afterSale requests a refund or opens a dispute.
func (b *buyer) afterSale() {
	sim, s := b.sim, b.step
	switch s.Scenario {
	case RequestsRefund:
		for range 6 {
			b.co.sleep(seconds(b.random, 1, 6))
			if o, ok := sim.shard.machine.Order(b.hold.Order()); ok && o.State <= holdfast.OrderPaid {
				c := &command.Refund{Order: b.hold.Order(), Reason: holdfast.RefundReason(1 + b.random.IntN(2)), ReturnSeats: b.random.IntN(2) == 0}
				if len(o.Seats) > 1 && b.random.IntN(2) == 0 {
					c.Seats = o.Seats[:1]
				}
				b.submit(c)
				return
			}
		}
	case DisputesPayment:
		b.co.sleep(seconds(b.random, 3, 15))
		if stored := sim.provider.byRef[b.refs[len(b.refs)-1]]; stored != nil {
			sim.provider.dispute(stored, b.random.IntN(2) == 0, seconds(b.random, 2, 15))
		}
	}
}

func keyOf(hold holdfast.HoldID, number holdfast.Attempt) payment.Key {
	return payment.Key{Cluster: clusterIdentity.Cluster, RestoreEpoch: clusterIdentity.RestoreEpoch, Event: eventID, Hold: hold, Attempt: number}
}
