package voucherworker_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// A site has a voucher of 60.00, and a show with tickets of 50.00 on another shard.
type site struct {
	*testing.T
	*client.Client
	cluster    *testcluster.Cluster
	vault      *person.Vault
	shop, show holdfast.EventRef
	voucher    holdfast.TicketID
}

func inSite(t *testing.T, test func(*site)) { inSiteOf(t, testcluster.Config{Shards: 2}, test) }

func inSiteOf(t *testing.T, cfg testcluster.Config, test func(*site)) {
	testcluster.InBubble(t, func(t *testing.T) {
		s := &site{T: t, cluster: testcluster.New(t, cfg)}
		s.Client = s.cluster.Client()
		s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.Client))
		s.shop, s.voucher = s.newVoucher("acme")
		s.show = s.cluster.LoadEvent(specOf("gala", "acme", 5000))
		if s.show.Shard == s.shop.Shard {
			t.Fatal("both events are on one shard")
		}
		worker, err := paymentworker.New(t.Context(), paymentworker.Config{Client: s.Client, Name: "w",
			Handlers: voucherworker.Worker{Client: s.Client, Vault: s.vault}.Handlers(nil)})
		s.must(err)
		defer worker.Close()
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		running.Go(func() { _ = worker.Run(ctx) })
		test(s)
	})
}

func specOf(name, organization string, priceMinor int64) eventspec.Spec {
	return eventspec.Spec{Name: name, Title: name, Organization: organization, Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "Any", PriceMinor: priceMinor}},
		Sections: []eventspec.Section{{Name: "Any", Tier: eventspec.TierOf(0), Capacity: 100}}}
}

func euros(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: "eur"} }

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) newVoucher(organization string) (holdfast.EventRef, holdfast.TicketID) {
	s.must(admin.Of(s.Client).PutOrganization(s.Context(), holdfast.Organization{Name: organization}))
	spec := specOf("vouchers-"+organization, organization, 6000)
	spec.Vouchers.Enabled = true
	shop := s.cluster.LoadEvent(spec)
	basket := s.basket(shop)
	s.sell(basket, 6000)
	return shop, holdfast.TicketID{Order: basket.Hold.Order(), Number: 1}
}

// basket holds one ticket at the box office.
func (s *site) basket(event holdfast.EventRef) client.VoucherRequest {
	s.Helper()
	h, err := s.StaffHold(s.Context(), client.StaffHoldRequest{Event: event, Selections: []client.Selection{client.General{Count: 1}}})
	s.must(err)
	return client.VoucherRequest{Event: event, Buyer: h.Buyer, Hold: h.ID, Voucher: s.voucher}
}

func (s *site) sell(basket client.VoucherRequest, cashMinor int64) {
	s.Helper()
	_, err := s.Sell(s.Context(), client.SellRequest{Event: basket.Event, Hold: basket.Hold, SaleKind: holdfast.SoldForCash, Amount: euros(cashMinor)})
	s.must(err)
}

func (s *site) send(event holdfast.EventRef, c command.Command) {
	s.Helper()
	_, err := conn.Of(s.Client).Submit(s.Context(), event, c)
	s.must(err)
}

// wantBalance lets the worker finish first.
func (s *site) wantBalance(minor int64) {
	s.Helper()
	time.Sleep(10 * time.Second)
	for e, err := range s.Effects(s.Context(), s.show) {
		if err != nil || e.Kind.IsOfVoucher() {
			s.Fatalf("an effect is left: %+v, %v", e, err)
		}
	}
	v, err := s.GetVoucher(s.Context(), s.voucher)
	s.must(err)
	if v.BalanceMinor != minor {
		s.Fatalf("the balance is %d, want %d: %+v", v.BalanceMinor, minor, v.Charges)
	}
}

func TestAVoucherKeepsWhatItHasNotSpent(t *testing.T) {
	inSite(t, func(s *site) {
		first := s.basket(s.show)
		s.must(s.ApplyVoucher(s.Context(), first))
		s.must(s.ApplyVoucher(s.Context(), first))
		s.sell(first, 0)
		s.wantBalance(1000)

		second := s.basket(s.show)
		s.must(s.ApplyVoucher(s.Context(), second))
		s.sell(second, 4000)
		s.wantBalance(0)
	})
}

func TestOnlyOneOfSeveralHoldsGetsABalance(t *testing.T) {
	inSite(t, func(s *site) {
		results := make([]error, 4)
		var running sync.WaitGroup
		for i := range results {
			basket := s.basket(s.show)
			running.Go(func() { results[i] = s.ApplyVoucher(s.Context(), basket) })
		}
		running.Wait()
		winners := 0
		for _, err := range results {
			if err == nil {
				winners++
			} else if !errors.Is(err, holdfast.VoucherUnusable) {
				s.Error(err)
			}
		}
		if winners != 1 {
			s.Errorf("%d holds have got the voucher", winners)
		}
		s.cluster.Advance(time.Hour)
		s.wantBalance(6000)
	})
}

func TestARepeatedCallGoesOnAfterAnyStep(t *testing.T) {
	for steps := 1; steps <= 2; steps++ {
		inSite(t, func(s *site) {
			basket := s.basket(s.show)
			use := holdfast.VoucherUseID{1}
			s.send(s.show, &command.UseVoucher{Hold: basket.Hold, Buyer: basket.Buyer, Use: use, Step: command.VoucherNote,
				Voucher: s.voucher, Amount: euros(6000)})
			if steps == 2 {
				s.send(s.shop, &command.ChargeVoucher{Order: s.voucher.Order, Ticket: 1, Use: use, Pays: basket.Hold, AmountMinor: 6000})
			}
			s.must(s.ApplyVoucher(s.Context(), basket))
			s.sell(basket, 0)
			s.wantBalance(1000)
		})
	}
}

func TestAReservationWithoutAnAnswerIsReleased(t *testing.T) {
	for _, executed := range []bool{false, true} {
		inSite(t, func(s *site) {
			basket := s.basket(s.show)
			reservation := s.cluster.SuspendNext(s.shop.Shard, executed)
			ctx, cancel := context.WithCancel(s.Context())
			go func() {
				<-reservation.Arrived()
				cancel()
			}()
			if err := s.ApplyVoucher(ctx, basket); !errors.Is(err, context.Canceled) {
				s.Errorf("the cancelled call: %v", err)
			}
			reservation.Resume()
			s.wantBalance(6000)
		})
	}
}

func TestARemovedVoucherCanBeUsedAtOnce(t *testing.T) {
	inSite(t, func(s *site) {
		basket := s.basket(s.show)
		s.must(s.ApplyVoucher(s.Context(), basket))
		s.must(s.RemoveVoucher(s.Context(), basket))
		s.must(s.RemoveVoucher(s.Context(), basket))
		basket.LimitMinor = 1500
		s.must(s.ApplyVoucher(s.Context(), basket))
		s.sell(basket, 3500)
		if err := s.RemoveVoucher(s.Context(), basket); !errors.Is(err, holdfast.HoldAlreadySold) {
			s.Errorf("removing it after the sale: %v", err)
		}
		s.wantBalance(4500)
	})
}

func TestAVoucherOfAnotherOrganizationIsUnusable(t *testing.T) {
	inSite(t, func(s *site) {
		basket := s.basket(s.show)
		_, basket.Voucher = s.newVoucher("other")
		if err := s.ApplyVoucher(s.Context(), basket); !errors.Is(err, holdfast.VoucherUnusable) {
			s.Errorf("got %v", err)
		}
	})
}
