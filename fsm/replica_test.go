package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// TestReplicasAreEqual applies random commands of a few buyers to three machines: one that returns results, one that
// does not, and one that is restored from a snapshot every 50 entries. All must stay equal and consistent.
func TestReplicasAreEqual(t *testing.T) {
	entries := soak.Pick(500, 1500)
	random := rand.New(rand.NewPCG(3, 4))
	leader := newSale(t, func(spec *eventspec.Spec) {
		spec.HoldRules = eventspec.HoldRules{
			HoldTTLMs:     2000,
			PayWindowMs:   3000,
			ExtensionMs:   1000,
			CoolDownMs:    500,
			SeatsPerBuyer: 9,
			NoOrphans:     true,
		}
		// Add 20 rows, so that the event does not sell out.
		for i := range 20 {
			spec.Sections[1].Rows = append(spec.Sections[1].Rows[:2+i:2+i], eventspec.Row{
				Label: fmt.Sprint(i),
				Seats: 11,
			})
		}
	})
	follower := leader.restoredCopy()
	restarted := leader.restoredCopy()

	w := randomWalk{random: random, shard: leader, outcomes: map[holdfast.Outcome]int{}}
	for i := range entries {
		entry := w.entry()
		follower.Apply(leader.index, entry, &command.Output{})
		restarted.Apply(leader.index, entry, &command.Output{})
		if i%50 == 0 {
			restarted = restored(t, snapshot(t, restarted))
			equalAll(t, "violations", restarted.Check())
		}
		if i%10 == 0 {
			want := digest(leader.m)
			if digest(follower) != want || digest(restarted) != want {
				t.Fatalf("replicas differ after entry %d", i)
			}
		}
	}
	for _, o := range []holdfast.Outcome{
		holdfast.OK, holdfast.CommandExpired, holdfast.CommandReused, holdfast.EventPaused, holdfast.SelectionInvalid, holdfast.HoldTooLarge,
		holdfast.HoldUnknown, holdfast.HoldExpired, holdfast.HoldReleased, holdfast.HoldNotYours, holdfast.HoldInPayment, holdfast.HoldAlreadySold,
		holdfast.HoldNotExtendable, holdfast.BuyerHasHold, holdfast.BuyerCoolingDown, holdfast.BuyerOverLimit, holdfast.SeatRestricted,
		holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld, holdfast.NotEnough, holdfast.SeatOrphaned, holdfast.AttemptStale,
		holdfast.AmountMismatch, holdfast.PaymentReused, holdfast.PaymentRequired, holdfast.SeatTaken,
	} {
		if w.outcomes[o] == 0 && soak.Enabled() {
			t.Errorf("no command had the outcome %s", o.String())
		}
	}
}

func digest(m *Machine) [32]byte {
	view := m.StateView()
	defer view.Release()
	return view.Digest()
}

// randomWalk generates random commands, most of them valid.
type randomWalk struct {
	*shard
	random   *rand.Rand
	holds    []holding
	past     []command.Command
	outcomes map[holdfast.Outcome]int
}

type holding struct {
	id     holdfast.HoldID
	buyer  holdfast.BuyerID
	amount holdfast.Money
}

// entry applies random commands to the leader's machine as one log entry. It returns that entry, so that the test can
// apply it to the other replicas.
func (w *randomWalk) entry() []byte {
	cmds := make([]command.Command, w.random.IntN(6))
	for i := range cmds {
		cmds[i] = w.command()
	}
	results := w.shard.entry(uint32(w.random.IntN(200)), cmds...)
	for i, r := range results {
		w.outcomes[r.Outcome]++
		if c, ok := cmds[i].(*command.Hold); ok && r.Outcome == holdfast.OK {
			w.holds = append(w.holds, holding{r.Hold, c.Buyer, r.Amount})
		}
		w.past = append(w.past, cmds[i])
	}
	return w.packed
}

func (w *randomWalk) command() command.Command {
	if len(w.past) > 0 && w.random.IntN(20) == 0 {
		again := w.past[len(w.past)-1-w.random.IntN(min(len(w.past), 1000))]
		if w.random.IntN(4) == 0 {
			return &command.SetSale{Header: command.Header{ID: again.Head().ID}, State: holdfast.SaleOpen}
		}
		return again
	}
	var h holding
	if len(w.holds) > 0 {
		h = w.holds[len(w.holds)-1-w.random.IntN(min(len(w.holds), 30))]
	}
	if w.random.IntN(20) == 0 {
		h.buyer = buyerNo(200)
	}
	if w.random.IntN(30) == 0 {
		h.id[9]++
	}
	amount := h.amount
	if amount.Currency == "" || w.random.IntN(10) == 0 {
		amount = eur(int64(w.random.IntN(3)) * 1000)
	}
	attempt := holdfast.Attempt(1 + w.random.IntN(5)/4)
	switch w.random.IntN(18) {
	case 0, 1, 2, 3, 4, 5:
		return &command.Hold{
			Buyer:      buyerNo(byte(w.random.IntN(20))),
			Allocation: holdfast.AllocationIndex(w.random.IntN(10) / 9),
			Selections: w.wants(),
		}
	case 6:
		return &command.Swap{Buyer: h.buyer, Hold: h.id, Selections: w.wants()}
	case 7, 16, 17:
		return &command.Extend{Buyer: h.buyer, Hold: h.id}
	case 8:
		return &command.Release{Buyer: h.buyer, Hold: h.id}
	case 9, 10, 11:
		return &command.BeginPayment{Buyer: h.buyer, Hold: h.id, Attempt: attempt, Amount: amount}
	case 12, 13:
		sell := &command.Sell{
			Hold:     h.id,
			SaleKind: holdfast.SoldByPayment,
			Attempt:  attempt,
			Amount:   amount,
			Payment:  fmt.Sprint("pi_", h.id),
		}
		if w.random.IntN(3) == 0 {
			sell.Payment = "pi_1"
		}
		if w.random.IntN(4) == 0 {
			sell.SaleKind = holdfast.SoldWithoutCharge
			sell.Attempt = 0
			sell.Payment = ""
			sell.Amount.AmountMinor = 0
		}
		return sell
	case 14:
		if w.random.IntN(4) > 0 {
			return &command.SetSale{State: holdfast.SaleOpen}
		}
		return &command.SetSale{State: holdfast.SalePaused}
	default:
		return &command.Block{Unblock: w.random.IntN(3) > 0, Seats: w.seats(3)}
	}
}

func (w *randomWalk) seats(n int) (seats []holdfast.SeatIndex) {
	for range 1 + w.random.IntN(n) {
		seats = append(seats, holdfast.SeatIndex(w.random.IntN(100)))
	}
	return seats
}

func (w *randomWalk) wants() (selections []command.SeatSelection) {
	for range 1 + w.random.IntN(4)/3 {
		count := uint8(1 + w.random.IntN(5))
		switch w.random.IntN(4) {
		case 0, 1:
			selections = append(selections, command.SeatSelection{Kind: command.SelectSeats, Seats: w.seats(3)})
		case 2:
			selections = append(selections, command.SeatSelection{
				Kind:     command.SelectBest,
				Section:  holdfast.AnySection,
				Tier:     holdfast.AnyTier,
				Count:    count,
				Adjacent: w.random.IntN(2) == 0,
			})
		default:
			selections = append(selections, command.SeatSelection{
				Kind:    command.SelectGeneral,
				Section: 2,
				Count:   count,
			})
		}
	}
	return selections
}
