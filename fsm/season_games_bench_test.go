package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// BenchmarkCancelledGame cancels one of 19 games for 30,000 season tickets that were paid online. It reports the longest entry of the
// refunds, and the time of the reads that go through all season tickets.
//
//	go test ./fsm -run '^$' -bench CancelledGame -benchtime 1x
func BenchmarkCancelledGame(b *testing.B) {
	for range b.N {
		benchCancelledGame(b)
	}
}

func benchCancelledGame(b *testing.B) {
	m := New(Config{Shard: 3})
	c := newCrowd()
	c.clock = 0
	timed := func(f func()) float64 {
		start := time.Now()
		f()
		return time.Since(start).Seconds() * 1000
	}
	apply := func(event holdfast.EventID, cmds ...command.Command) (ms float64) {
		entry := command.BeginLogEntry(nil)
		for _, cmd := range cmds {
			if cmd.Head().ID == (holdfast.CommandID{}) {
				cmd.Head().ID = c.newID()
			}
			entry = command.Append(entry, inEvent(event, cmd))
		}
		entry = command.FinishLogEntry(entry, 0, 1, len(cmds))
		return timed(func() { m.Apply(m.Index()+1, entry, &command.Output{}) })
	}
	show := stadiumShow(19)
	withGameRules(&show)
	season := gameNo(19)
	for n := range show.Dates {
		apply(gameNo(n), &command.PutEvent{Spec: show.Event(&show.Dates[n])}, &command.SetSale{State: holdfast.SaleOpen})
	}
	finishEffects := func() (refunds int) {
		var acks []command.Command
		m.DueEffects(1000, func(x holdfast.Effect) bool {
			acks = append(acks, &command.AckEffect{Effect: x.ID, Result: holdfast.EffectDone, Amount: x.Amount, Payment: x.Payment})
			if x.Kind == holdfast.EffectRefund {
				refunds++
			}
			return true
		})
		if len(acks) > 0 {
			apply(season, acks...)
		}
		return refunds
	}
	apply(season, &command.Subscribe{Emails: true})
	for seat := range holdfast.SeatIndex(stadiumSeats) {
		hold := wantSeats(0, seat)
		hold.ID = c.newID()
		hold.Buyer = c.newBuyer()
		apply(season, hold)
		quote, _ := m.Quote(season, holdfast.HoldID(hold.ID), holdfast.PromoCode{})
		held := command.Result{Hold: holdfast.HoldID(hold.ID), Amount: quote.Total}
		pay := begin(held, 1)
		pay.Buyer = hold.Buyer
		pay.EmailHash = holdfast.EmailHash(hold.Buyer)
		apply(season, pay, paidBy(held, 1, fmt.Sprint("pi_", seat)))
		finishEffects()
	}

	sv := m.StateView()
	b.ReportMetric(timed(func() { sv.Affected(gameNo(5), false) }), "ms-preview")
	b.ReportMetric(timed(func() { sv.SeasonRevenue(season, func() {}) }), "ms-revenue")
	sv.Release()
	m.state.limits = new(*m.state.limits)
	m.state.limits.OrderSweepBacklogMax = 3 * stadiumSeats // as with workers that keep up
	entries := []float64{apply(gameNo(5), &command.CancelEvent{Confirm: true})}
	for m.orderSweepRunning {
		entries = append(entries, apply(season))
	}
	b.ReportMetric(entries[0], "ms-first-entry")
	b.Logf("%.0f", entries) // TEMP
	slices.Sort(entries)
	b.ReportMetric(entries[len(entries)/2], "ms-median-entry")
	b.ReportMetric(slices.Max(entries), "ms-longest-entry")
	refunds := 0
	for m.state.effects.Len() > 0 {
		refunds += finishEffects()
	}
	equal(b, "refunds", refunds, stadiumSeats)
	equalAll(b, "violations", m.Check())
}
