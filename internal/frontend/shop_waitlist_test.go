package frontend_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// Returned seats are held for the first visitor on the waitlist, and for no one else.
func TestReturnedSeatsAreOfferedToTheWaitlist(t *testing.T) {
	spec := eventspec.Spec{
		Name:     "evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "A"}},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 2}}},
		},
		Queue: eventspec.QueueRules{Enabled: true},
	}
	g := webtest.NewCluster(t, spec)
	s := g.Serve()
	first := webtest.NewBrowser(t)
	second := webtest.NewBrowser(t)
	first.Join(s)
	s.Admit(1)
	first.Poll(s)
	event := "/api/v1/events/evening"
	first.API(s, "POST", event+"/waitlist", shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 2}}).Want(409) // seats are still available
	h := first.Hold(s, webtest.BestSeats(2))
	second.API(s, "POST", event+"/waitlist", shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 2}}).Want(401)
	second.Join(s)
	var r shop.WaitlistResponse
	second.API(s, "POST", event+"/waitlist", shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 2}}).Want(200).Into(&r)
	if !r.Joined || r.Rank != 0 {
		t.Errorf("on the waitlist: %+v; want r.Joined = true, r.Rank = 0", r)
	}
	if a := second.Get(s, "/e/evening/waitlist").Want(200); len(a.Body) == 0 {
		t.Error("no page")
	}
	first.API(s, "DELETE", "/api/v1/holds/"+h.ID, nil).Want(204)
	g.Shards.Advance(time.Second)
	var offer string
	webtest.Until(t, "the seats are offered", func() bool {
		v, err := queue.ReadVisitor(t.Context(), g.Client, g.Event, webtest.AnonymousKeyOf(t, s, second).Buyer())
		if err == nil && v.State == holdfast.QueueEntryOffered && len(v.Holds) == 1 {
			offer = v.Holds[0].String()
		}
		return offer != ""
	})
	if got := second.API(s, "GET", "/api/v1/holds/"+offer, nil).Want(200).Hold(); len(got.Seats) != 2 {
		t.Errorf("the offer: %+v, want len(got.Seats) = 2", got)
	}
	p := second.Poll(s)
	if p.Hold != offer || p.Page != "admitted" {
		t.Errorf("the queue entry does not show the offer: %+v; want p.Hold = %q, p.Page = %q", p, offer, "admitted")
	}
	var c checkouthttp.CheckoutResponse
	second.API(s, "POST", "/api/v1/holds/"+offer+"/checkout", checkouthttp.CheckoutRequest{Email: "b@example.org", Name: "Bob"}).
		Want(200).
		Into(&c)
	if c.Order == "" {
		t.Errorf("%+v", c)
	}
}

func TestASoldOutWaitingRoomKnowsWhoIsOnTheWaitlist(t *testing.T) {
	spec := webtest.FloorSpec(2)
	spec.PaymentRules = eventspec.PaymentRules{}
	spec.Tiers[0].PriceMinor = 0
	spec.Queue.Enabled = true
	s := webtest.NewCluster(t, spec).Serve(webtest.WithPersons)
	buyer := webtest.NewBrowser(t)
	late := webtest.NewBrowser(t)
	buyer.Join(s)
	s.Admit(1)
	buyer.Poll(s)
	late.Join(s)
	buyer.Checkout(s, buyer.Hold(s, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 2}}), webtest.AnnsDetails)
	webtest.Until(t, "the event is sold out", func() bool { return late.Get(s, "/e/evening/queue").Has("Join the waitlist") })
	late.Form(s, "/e/evening/waitlist", "/e/evening/waitlist", url.Values{"tickets-0": {"1"}}).Want(303)
	for _, path := range []string{"/e/evening", "/e/evening/queue"} {
		late.Get(s, path).WantText("You're on the waitlist", "other buyers give theirs up").WantNoText("Join the waitlist")
	}
}

// An address gets offers, which hold seats for hours, only after its owner has confirmed it.
func TestWaitlistAddressIsConfirmed(t *testing.T) {
	for _, queued := range []bool{false, true} {
		spec := webtest.FloorSpec(8)
		spec.Queue.Enabled = queued
		g := webtest.NewCluster(t, spec)
		box := &webtest.Mailbox{}
		g.Load(webtest.VenueSpec("other"))
		s := g.Serve(webtest.WithEmail(box), webtest.WithPersons)
		buyer := webtest.NewBrowser(t)
		bot := webtest.NewBrowser(t)
		laptop := webtest.NewBrowser(t)
		phone := webtest.NewBrowser(t)
		if queued {
			buyer.Join(s)
			bot.Join(s)
			laptop.Join(s)
			s.Admit(3)
			buyer.Poll(s)
		}
		h := buyer.Hold(s, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}})
		for i, b := range []*webtest.Browser{bot, laptop} {
			b.Get(s, "/find")
			var r shop.WaitlistResponse
			in := shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 1}, Email: []string{"made-up@example.org", "ann@example.org"}[i]}
			b.API(s, "POST", "/api/v1/events/evening/waitlist", in).Want(200).Into(&r)
			if !r.ConfirmationSent || r.Joined != queued {
				t.Errorf("before the confirmation: %+v; want r.ConfirmationSent = true, r.Joined = %v", r, queued)
			}
		}
		confirm := func(event, link, want string) {
			t.Helper()
			_, text, _ := strings.Cut(link, "=")
			phone.Form(s, link, "/e/"+event+"/waitlist", url.Values{shop.WaitlistLinkField: {text}}).Want(303)
			phone.Get(s, "/e/"+event+"/waitlist").WantText(want)
		}
		confirm("other", box.Link(1), "older than one hour")
		confirm("evening", box.Link(1), "waitlist. We will email you when")
		laptop.Get(s, "/e/evening/waitlist").WantText("Leave the waitlist")
		phone.Get(s, "/e/evening/waitlist").WantText("Leave the waitlist").WantNoText(`name="email"`)
		webtest.Until(t, "the frontend knows of the hold", func() bool { return phone.Get(s, "/e/evening/seats").Has("Sold out") })
		phone.Get(s, "/e/evening/seats").WantText("You're on the waitlist").WantNoText("Join the waitlist")
		if !queued {
			phone.Get(s, "/e/evening").WantText("You're on the waitlist").WantNoText("Join the waitlist")
			bot.Get(s, "/e/evening").WantText("Join the waitlist")
		}
		phone.Form(s, "/e/evening/waitlist", "/e/evening/waitlist", url.Values{"action": {"leave"}}).Want(303)
		phone.Get(s, "/e/evening/seats").WantText("Join the waitlist")
		laptop.Get(s, "/e/evening/waitlist").WantNoText("Leave the waitlist")
		confirm("evening", box.Link(1), "Leave the waitlist")
		buyer.API(s, "DELETE", "/api/v1/holds/"+h.ID, nil).Want(204)
		var emailed []string
		for effect, err := range g.Client.Effects(t.Context(), g.Event) {
			must(t, err)
			offer := ordersummary.NotificationFor(effect).Hold
			to, _, err := s.Config.Persons.Lookup(t.Context(), person.StoreOf(g.Client), g.Event, offer)
			must(t, err)
			emailed = append(emailed, to.Email.String())
		}
		if !slices.Equal(emailed, []string{"ann@example.org"}) {
			t.Errorf("with a queue: %t; offers are emailed to %v, want %q",
				queued, emailed, []string{"ann@example.org"})
		}
		g.Clock.Advance(shop.WaitlistLinkLife + time.Second)
		confirm("evening", box.Link(0), "older than one hour")
	}
}

func TestAMailboxHasOneWaitlistEntry(t *testing.T) {
	g := webtest.NewCluster(t, webtest.FloorSpec(8))
	box := &webtest.Mailbox{}
	s := g.Serve(webtest.WithEmail(box), webtest.WithPersons)
	webtest.NewBrowser(t).Hold(s, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}})
	const path = "/e/evening/waitlist"
	join := func(b *webtest.Browser, address string) webtest.Response {
		b.Get(s, "/find")
		b.API(s, "POST", "/api/v1/events/evening/waitlist", shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 1}, Email: address}).Want(200)
		link := box.Link(len(box.All()) - 1)
		_, text, _ := strings.Cut(link, "=")
		b.Form(s, link, path, url.Values{shop.WaitlistLinkField: {text}}).Want(303)
		return b.Get(s, path)
	}
	laptop := webtest.NewBrowser(t)
	phone := webtest.NewBrowser(t)
	join(laptop, "ann@example.org").WantText("Leave the waitlist")
	join(phone, "ann+2@example.org").WantText("already on the waitlist").WantNoText("Leave the waitlist")
	join(laptop, "ann@example.org").WantText("Leave the waitlist").WantNoText("already on the waitlist")
	join(laptop, "ann@work.example").WantText("Leave the waitlist")
	join(phone, "ann@example.org").WantText("Leave the waitlist")
}

// After a frontend rotates its signing key, all frontends still accept queue tokens signed with the old key.
func TestKeysAreRenewedWithOverlap(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	one := g.Serve()
	two := g.Serve()
	old := webtest.NewBrowser(t).Join(one)
	before := one.Parts().Queue.SigningKeys.Signer().ID
	one.Parts().Queue.SigningKeys.Rotate(t.Context())
	if one.Parts().Queue.SigningKeys.Signer().ID == before {
		t.Fatal("the key was not renewed")
	}
	fresh := webtest.NewBrowser(t).Join(one)
	g.Clock.Advance(2 * queue.KeyReloadIntervalMin)
	for _, s := range []*webtest.Frontend{one, two} {
		c := s.CachedEvent()
		for what, text := range map[string]string{"old": old.Token, "new": fresh.Token} {
			tk, err := queue.ParseToken(text, s.Config.Secret.Keys(hashdomain.QueueTokenKey, c.Ref.ID), c.Ref.ID)
			if err == nil {
				err = s.Parts().Queue.SigningKeys.Verify(t.Context(), &tk, text)
			}
			if err != nil {
				t.Errorf("signed by the %s key: %v", what, err)
			}
		}
	}
	stranger, _ := queue.NewSigner(g.Clock.Now())
	c := two.CachedEvent()
	tk := queue.Token{Event: c.Ref.ID, Position: queue.NotRequeued, State: queue.TokenWaiting}
	text := tk.Issue(two.Config.Secret.Keys(hashdomain.QueueTokenKey, c.Ref.ID), stranger, g.Clock.Now())
	opened, err := queue.ParseToken(text, two.Config.Secret.Keys(hashdomain.QueueTokenKey, c.Ref.ID), c.Ref.ID)
	must(t, err)
	if err := two.Parts().Queue.SigningKeys.Verify(t.Context(), &opened, text); err == nil {
		t.Error("a token of an unpublished key is accepted")
	}
}

// A frontend crashes before it has published its token signing key. Other frontends cannot verify its tokens, so they
// ask the shard: visitors whose queue entry exists are admitted, and others are refused.
func TestEntryOutlivesAnUnpublishedSigningKey(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve()
	b := webtest.NewBrowser(t)
	p := b.Join(s)
	g.Draw()
	g.Shards.AdvanceQueue(g.Event, 1)
	c := s.CachedEvent()
	tk, err := queue.ParseToken(p.Token, s.Config.Secret.Keys(hashdomain.QueueTokenKey, c.Ref.ID), c.Ref.ID)
	must(t, err)
	stranger, err := queue.NewSigner(g.Clock.Now())
	must(t, err)
	poll := func(tk queue.Token) webtest.Response {
		text := tk.Issue(s.Config.Secret.Keys(hashdomain.QueueTokenKey, c.Ref.ID), stranger, g.Clock.Now())
		return webtest.NewBrowser(t).API(s, "GET", "/api/v1/events/evening/queue/entry", nil, "Authorization", "Queue "+text)
	}
	webtest.Until(t, "the frontend knows that a visitor is called", func() bool { return c.Queue().CalledUpTo > 0 })
	if got := poll(tk).Entry(); got.State != "admitted" || got.Number != p.Number || got.Token == "" {
		t.Errorf("confirmed by the shard: %+v; want got.State = %q, got.Number = %v, got.Token != %q",
			got, "admitted", p.Number, "")
	}
	forged := tk
	forged.Key[0] ^= 1
	poll(forged).WantError(401, "token_invalid")
}
