package node_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/upgrade"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	personal "github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// oldShop is a node at the first cluster version, with a client that has the master keys.
type oldShop struct {
	*cluster
	customer.Store
	spec  eventspec.Spec // of the latest event
	sales byte
}

func newOldShop(t *testing.T) *oldShop {
	c := &cluster{t: t, Launcher: testcluster.NewLauncher(testcluster.LauncherConfig{Members: 1, Node: node.Config{Shards: 2, OffloadAfter: -1}})}
	c.BeforeOpen = func(n *node.Node) { n.SetVersionMax(upgrade.Oldest) }
	c.openAll()
	c.BeforeOpen = nil
	c.awaitReady()
	cl, err := client.New(c.Endpoints(), client.WithDialOptions(c.DialOption("frontend", time.Second)))
	must(t, err)
	return &oldShop{cluster: c, Store: customer.Store{Client: cl, Vault: personal.NewVault(personal.RandomMasterKeys(), personal.StoreOf(cl))}}
}

func (s *oldShop) openSale(name string) holdfast.EventRef {
	s.spec = eventspec.Spec{Name: name, Title: name, Organization: "acme", Currency: "eur",
		Tiers:     []eventspec.Tier{{Name: "one"}},
		Sections:  []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 20}},
		Questions: []eventspec.Question{{Name: "news", Label: "News", Kind: eventspec.AskMarketing}}}
	applied, err := eventplan.Put(s.t.Context(), s.Client, s.spec)
	must(s.t, err)
	must(s.t, conn.Of(s.Client).Send(s.t.Context(), applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
	return applied.EventRef
}

// sell has a buyer tick the box, and takes a second.
func (s *oldShop) sell(event holdfast.EventRef, name string, basis personal.ConsentBasis, change ...func(*personal.Person)) holdfast.OrderID {
	ctx := s.t.Context()
	buyer := personal.Person{Email: email.MustParse(name + "@example.org"),
		Consent: personal.Consent{AtMs: time.Now().UnixMilli(), Wording: "News of " + event.Name, Basis: basis}}
	for _, f := range change {
		f(&buyer)
	}
	s.sales++
	hold, err := s.Client.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{s.sales},
		Selections: []client.Selection{client.SeatIndexes{holdfast.SeatIndex(s.sales)}}})
	must(s.t, err)
	blob, err := s.Vault.Encrypt(ctx, event.ID, hold.ID, buyer)
	must(s.t, err)
	must(s.t, personal.StoreOf(s.Client).PutPerson(ctx, event, hold.ID, blob))
	order, err := s.Client.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldWithoutCharge, Amount: hold.Amount})
	must(s.t, err)
	time.Sleep(time.Second)
	return order.ID
}

func (s *oldShop) offload(event holdfast.EventRef) {
	ctx := s.t.Context()
	for effect, err := range s.Client.Effects(ctx, event) {
		must(s.t, err)
		must(s.t, s.Client.ReportEffect(ctx, client.EffectReport{Effect: effect.ID, Event: event, Result: holdfast.EffectDone,
			Amount: holdfast.Money{Currency: "eur"}}))
	}
	must(s.t, conn.Of(s.Client).Send(ctx, event, &command.SetSale{State: holdfast.SaleClosed}))
	must(s.t, admin.Of(s.Client).OffloadEvent(ctx, event))
}

func (s *oldShop) wantList(want ...string) {
	s.t.Helper()
	var got []string
	for one, err := range s.Subscribers(s.t.Context(), "acme") {
		must(s.t, err)
		got = append(got, one.Person.Email.String()+": "+one.Consent.Wording)
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("the mailing list is %q, want %q", got, want)
	}
}

func TestConsentsOfTheFirstReleaseConvertWithoutReloadingAnEvent(t *testing.T) {
	testcluster.InBubble(t, func(t *testing.T) {
		s := newOldShop(t)
		defer s.closeAll()
		defer func() { _ = s.Client.Close() }()
		ctx := t.Context()
		old := s.openSale("old")
		adas := s.sell(old, "ada", personal.FromV010)
		for _, name := range []string{"ben", "cleo"} {
			must(t, conn.Of(s.Client).Send(ctx, old, &command.WithdrawConsent{Order: s.sell(old, name, personal.FromV010)}))
			time.Sleep(time.Second)
		}
		s.sell(old, "dora", personal.FromV010)
		s.sell(old, "emil", personal.FromV010)
		s.sell(old, "fay", personal.FromV010, func(p *personal.Person) { p.PreviousEmail = email.MustParse("gus@example.org") })
		recent := s.openSale("recent")
		s.sell(recent, "ada", personal.FromV010)
		s.sell(recent, "cleo", personal.FromV010)

		s.upgradeAll()
		s.sell(recent, "hal", personal.Unconfirmed)
		must(t, s.WithdrawByOrder(ctx, recent, &s.spec, s.sell(recent, "dora", personal.Unconfirmed)))
		if err := s.Convert(ctx); !errors.Is(err, holdfast.UpgradePending) {
			t.Fatalf("a conversion before the upgrade is finalized: %v", err)
		}
		must(t, s.Nodes[0].FinalizeUpgrade())
		time.Sleep(5 * time.Second)
		s.offload(old)
		must(t, s.Withdraw(ctx, "acme", s.Vault.EmailHash("acme", email.MustParse("emil@example.org"))))

		withOtherKeys := customer.Store{Client: s.Client, Vault: personal.NewVault(personal.RandomMasterKeys(), personal.StoreOf(s.Client))}
		if withOtherKeys.Convert(ctx) == nil {
			t.Fatal("a conversion that cannot read the buyers has finished")
		}
		must(t, s.Convert(ctx))
		s.wantList("ada@example.org: News of recent", "cleo@example.org: News of recent")
		ben, err := s.Read(ctx, "acme", s.Vault.EmailHash("acme", email.MustParse("ben@example.org")))
		if err != nil || ben.Consent.Wording != "News of old" || ben.Consent.Event != "old" || ben.WithdrawnMs == 0 {
			t.Errorf("a withdrawn consent has become %+v, %v", ben, err)
		}
		must(t, withOtherKeys.Convert(ctx)) // it reads no buyer again

		must(t, s.WithdrawByOrder(ctx, old, &s.spec, adas))
		s.wantList("cleo@example.org: News of recent")
		inMemory, err := s.Client.FindEvents(ctx, holdfast.EventFilter{InMemory: true})
		if err != nil || len(inMemory) != 1 || inMemory[0].ID != recent.ID {
			t.Errorf("%d events are in memory, want only the recent one: %v", len(inMemory), err)
		}
	})
}
