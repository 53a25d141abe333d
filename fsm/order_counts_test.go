package fsm

import (
	"math"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// counted returns the orders, the tickets sold and the tickets back of all days.
func (s *shard) counted() (counts [3]uint32) {
	for sum := range s.m.state.orderIndex.Sums("", 0, math.MaxInt64) {
		counts[0] += sum.Orders
		counts[1] += sum.Tickets
		counts[2] += sum.TicketsBack
	}
	return counts
}

// newExchangeAtVersion1 returns a shard with one purchase of two tickets, of which one was exchanged.
func newExchangeAtVersion1(t *testing.T) *shard {
	s := newShard(t)
	s.version = 1
	s.m.state.clusterVersion = 1
	s.sale(func(spec *eventspec.Spec) {
		spec.Exchanges.Enabled = true
		spec.HoldRules.SkipCoolDown = true
		spec.PaymentRules.AllowInvoices = true
	})
	h := s.hold(1, 10, 11)
	s.must(holdfast.OK, &command.Sell{Hold: h.Hold, SaleKind: holdfast.SoldForCash, Amount: h.Amount})
	s.exchangeAtNoCost(h.Hold.Order(), 1, 12)
	equal(t, "the counts at version 1", s.counted(), [3]uint32{2, 3, 1})
	return s
}

func TestTheUpgradeCountsEarlierExchangesAnew(t *testing.T) {
	s := newExchangeAtVersion1(t)
	s.version = 2
	s.entry(1)
	equal(t, "the counts", s.counted(), [3]uint32{1, 2, 0})
	equalAll(t, "violations", s.m.Check())
}

func TestAReloadCountsEarlierExchangesAnew(t *testing.T) {
	s := newExchangeAtVersion1(t)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
	s.offload(theEvent)
	s.version = 2
	s.reload(theEvent)
	equal(t, "the counts", s.counted(), [3]uint32{1, 2, 0})
	equalAll(t, "violations", s.m.Check())
}
