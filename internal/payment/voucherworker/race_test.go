package voucherworker_test

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestCheckoutsOnTwoShardsRaceForOneBalance(t *testing.T) {
	inSiteOf(t, testcluster.Config{Shards: 3, Members: 3}, func(s *site) {
		shows := []holdfast.EventRef{s.show, s.cluster.LoadEvent(specOf("opera", "acme", 5000))}
		if shows[1].Shard == s.show.Shard || shows[1].Shard == s.shop.Shard {
			s.Fatal("two events are on one shard")
		}
		var buyers sync.WaitGroup
		for i := range 6 {
			random := rand.New(rand.NewPCG(uint64(i), 108))
			buyers.Go(func() {
				for range 8 {
					time.Sleep(time.Duration(random.IntN(4)) * 100 * time.Millisecond)
					s.tryToSpend(shows[i%2], random)
				}
			})
		}
		for range 4 {
			time.Sleep(300 * time.Millisecond)
			s.cluster.DropReply(3)
			s.cluster.StepDown()
		}
		buyers.Wait()
		s.cluster.Advance(time.Hour)

		var spent int64
		for _, show := range shows {
			for order, err := range s.Orders(s.Context(), show) {
				s.must(err)
				for _, p := range order.Payments {
					if p.Method == holdfast.ByVoucher {
						spent += p.AmountMinor
					}
				}
			}
		}
		if spent == 0 || spent > 6000 {
			s.Errorf("the orders have spent %d of 6000", spent)
		}
		s.wantBalance(6000 - spent)
	})
}

// tryToSpend holds a ticket and applies a part of the voucher. It then sells the ticket, removes the voucher, or leaves.
func (s *site) tryToSpend(show holdfast.EventRef, random *rand.Rand) {
	ctx := s.Context()
	h, err := s.StaffHold(ctx, client.StaffHoldRequest{Event: show, Selections: []client.Selection{client.General{Count: 1}}})
	basket := client.VoucherRequest{Event: show, Buyer: h.Buyer, Hold: h.ID, Voucher: s.voucher, LimitMinor: 100 + random.Int64N(500)}
	if err == nil {
		err = s.ApplyVoucher(ctx, basket)
	}
	if err == nil {
		h, err = s.GetHold(ctx, show, h.ID)
	}
	switch choice := random.IntN(6); {
	case err != nil, choice == 0:
	case choice == 1:
		err = s.RemoveVoucher(ctx, basket)
	default:
		_, err = s.Sell(ctx, client.SellRequest{Event: show, Hold: h.ID, SaleKind: holdfast.SoldForCash,
			Amount: euros(5000 - h.Vouchers[0].AmountMinor)})
	}
	if errors.As(err, new(*holdfast.Refusal)) && !errors.Is(err, holdfast.VoucherUnusable) {
		s.Error(err)
	}
}
