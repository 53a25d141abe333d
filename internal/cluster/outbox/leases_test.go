package outbox

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func TestLeaseIsExclusiveUntilItExpires(t *testing.T) {
	var l Leases
	if !l.Acquire(0, 1, "a") || l.Acquire(0, 1, "b") || l.Acquire(LeaseTTL-1, 1, "a") {
		t.Error("a leased effect was given to a worker again")
	}
	l.ReleaseFinished("b", nil)
	if l.Acquire(1, 1, "b") {
		t.Error("a worker returned the lease of another one")
	}
	if !l.Acquire(LeaseTTL, 1, "b") {
		t.Error("an effect whose lease had expired was not given to a worker")
	}
	l.ReleaseFinished("a", nil)
	if l.Acquire(LeaseTTL, 1, "a") {
		t.Error("the first worker returned a lease that now belongs to the second")
	}
	l.Acquire(LeaseTTL, 2, "b")
	l.ReleaseFinished("b", []holdfast.EffectID{2})
	if !l.Acquire(LeaseTTL, 1, "a") || l.Acquire(LeaseTTL, 2, "a") {
		t.Error("the effect that was kept was given to another worker, or the one that was returned was not")
	}
	l.Clear()
	if !l.Acquire(LeaseTTL, 1, "b") {
		t.Error("a new leader kept a lease of the old one")
	}
}

func TestLeasesAreBounded(t *testing.T) {
	var l Leases
	now := time.Duration(0)
	next := holdfast.EffectID(0)
	for l.Available(now, 1000) > 0 {
		if n := l.Available(now, 1000); n > LeasesPerCallMax {
			t.Fatalf("one call returns %d leases, want at most %v", n, LeasesPerCallMax)
		}
		for range l.Available(now, 1000) {
			next++
			l.Acquire(now, next, "a")
		}
	}
	if l.Count() != query.LeasesMax {
		t.Errorf("%d effects are leased, want %d", l.Count(), query.LeasesMax)
	}
	now += LeaseTTL
	if l.Available(now, 3) != 3 || l.Count() != 0 {
		t.Errorf("after all leases expired there is room for %d, and %d are leased; want l.Available(now, 3) = 3, l.Count() = 0",
			l.Available(now, 3), l.Count())
	}
	if got := l.Available(now, -1); got != 0 {
		t.Errorf("a negative number of leases was granted: got %v, want 0", got)
	}
}

func TestOutdatedQueryChangesNothing(t *testing.T) {
	var l Leases
	if !l.recordRequest(0, query.LeaseRequest{Worker: "a", Sequence: 5}) ||
		l.recordRequest(0, query.LeaseRequest{Worker: "a", Sequence: 4}) ||
		!l.recordRequest(0, query.LeaseRequest{Worker: "b", Sequence: 1}) {
		t.Error("an older request was accepted after a newer one")
	}
	l.sweep(3 * LeaseTTL)
	if !l.recordRequest(3*LeaseTTL, query.LeaseRequest{Worker: "a", Sequence: 1}) {
		t.Error("a worker without requests for a long time is still remembered")
	}
	for i := range 2 * workersMax {
		l.recordRequest(3*LeaseTTL, query.LeaseRequest{Worker: fmt.Sprint(i)})
	}
	if len(l.workers) != workersMax {
		t.Errorf("%d workers are remembered, want %v", len(l.workers), workersMax)
	}
}

// An account has gone live, and no worker is left for its captures in test mode. They must not hide the live ones.
func TestSearchForEffectsIsLimited(t *testing.T) {
	m := fsm.New(fsm.Config{Shard: 1})
	apply := func(event holdfast.EventID, c command.Command) (r command.Result) {
		var random [10]byte
		binary.BigEndian.PutUint64(random[2:], m.Index()+1)
		*c.Head() = command.Header{Event: event, ID: holdfast.NewCommandID(10_000_000, random)}
		out := command.Output{WantResults: true}
		m.Apply(m.Index()+1, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), c), 1, 1000, 1), &out)
		if _, err := command.DecodeResult(out.Results, &r); err != nil || r.Outcome != holdfast.OK {
			t.Fatalf("%T: %s, %v", c, r.Outcome, err)
		}
		return r
	}
	sell := func(event holdfast.EventID, mode holdfast.PaymentMode, orders uint32) {
		apply(event, &command.PutEvent{Spec: eventspec.Spec{Name: fmt.Sprintf("gala-%d", event), Currency: "eur",
			Tiers:        []eventspec.Tier{{Name: "all", PriceMinor: 1000}},
			Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: orders}},
			PaymentRules: eventspec.PaymentRules{Mode: mode, Account: "acct"}}})
		apply(event, &command.SetSale{State: holdfast.SaleOpen})
		one := []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}}
		for i := range orders {
			buyer := holdfast.BuyerID{1, byte(i), byte(i >> 8)}
			r := apply(event, &command.Hold{Buyer: buyer, Selections: one})
			apply(event, &command.BeginPayment{Buyer: buyer, Hold: r.Hold, Attempt: 1, Amount: r.Amount})
			apply(event, &command.Sell{Hold: r.Hold, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: r.Amount,
				Payment: fmt.Sprint("pi_", m.Index()), Mode: mode, Account: "acct"})
		}
	}
	var l Leases
	lease := func(mode holdfast.PaymentMode) []holdfast.Effect {
		return l.LeaseDueEffects(m, 0, query.LeaseRequest{Worker: "w", Account: "acct", Mode: mode, Max: 1,
			Kinds: []holdfast.EffectKind{holdfast.EffectCapture}})
	}
	sell(1, holdfast.ModeTest, searchMax+1)
	sell(2, holdfast.ModeLive, 1)
	if got := lease(holdfast.ModeLive); len(got) != 1 {
		t.Errorf("%d live captures are found, want 1", len(got))
	}
	examined := 0
	m.DuePayments(holdfast.PaymentAccount{Name: "acct", Mode: holdfast.ModeTest}, searchMax, func(holdfast.Effect) bool {
		examined++
		return true
	})
	if examined != searchMax {
		t.Errorf("the search has examined %d captures, want %d", examined, searchMax)
	}
}
