package frontend

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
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
	g := newTestCluster(t, spec)
	s := g.serve()
	first := newBrowser(t)
	second := newBrowser(t)
	first.join(s)
	s.admit(1)
	first.poll(s)
	event := "/api/v1/events/evening"
	first.api(s, "POST", event+"/waitlist", shop.JoinWaitlistRequest{Count: 2}).want(409) // seats are still available
	h := first.hold(s, bestSeats(2))
	second.api(s, "POST", event+"/waitlist", shop.JoinWaitlistRequest{Count: 2}).want(401)
	second.join(s)
	var r shop.WaitlistResponse
	second.api(s, "POST", event+"/waitlist", shop.JoinWaitlistRequest{Count: 2}).want(200).into(&r)
	if !r.Joined || r.Rank != 0 {
		t.Errorf("on the waitlist: %+v", r)
	}
	if a := second.get(s, "/e/evening/waitlist").want(200); len(a.body) == 0 {
		t.Error("no page")
	}
	first.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
	g.cluster.Advance(time.Second)
	var offer string
	until(t, "the seats are offered", func() bool {
		v, err := queue.ReadVisitor(t.Context(), g.client, g.event, anonymousKeyOf(t, s, second).Buyer())
		if err == nil && v.State == holdfast.QueueEntryOffered && len(v.Holds) == 1 {
			offer = v.Holds[0].String()
		}
		return offer != ""
	})
	if got := second.api(s, "GET", "/api/v1/holds/"+offer, nil).want(200).hold(); len(got.Seats) != 2 {
		t.Errorf("the offer: %+v", got)
	}
	p := second.poll(s)
	if p.Hold != offer || p.Page != "admitted" {
		t.Errorf("the queue entry does not show the offer: %+v", p)
	}
	var c checkouthttp.CheckoutResponse
	second.api(s, "POST", "/api/v1/holds/"+offer+"/checkout", checkouthttp.CheckoutRequest{Email: "b@example.org", Name: "Bob"}).
		want(200).
		into(&c)
	if c.Order == "" {
		t.Errorf("%+v", c)
	}
}

// An address gets offers, which hold seats for hours, only after its owner has confirmed it.
func TestWaitlistAddressIsConfirmed(t *testing.T) {
	for _, queued := range []bool{false, true} {
		spec := floorSpec(8)
		spec.Queue.Enabled = queued
		g := newTestCluster(t, spec)
		box := &mailbox{}
		g.load(hallSpec("other"))
		s := g.serve(withEmail(box), withPersons)
		buyer := newBrowser(t)
		bot := newBrowser(t)
		laptop := newBrowser(t)
		phone := newBrowser(t)
		if queued {
			buyer.join(s)
			bot.join(s)
			laptop.join(s)
			s.admit(3)
			buyer.poll(s)
		}
		h := buyer.hold(s, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}})
		for i, b := range []*browser{bot, laptop} {
			b.get(s, "/find")
			var r shop.WaitlistResponse
			in := shop.JoinWaitlistRequest{Count: 1, Email: []string{"made-up@example.org", "ann@example.org"}[i]}
			b.api(s, "POST", "/api/v1/events/evening/waitlist", in).want(200).into(&r)
			if !r.ConfirmationSent || r.Joined != queued {
				t.Errorf("before the confirmation: %+v", r)
			}
		}
		confirm := func(event, link, want string) {
			t.Helper()
			_, text, _ := strings.Cut(link, "=")
			phone.form(s, link, "/e/"+event+"/waitlist", url.Values{shop.WaitlistLinkField: {text}}).want(303)
			phone.get(s, "/e/"+event+"/waitlist").wantText(want)
		}
		confirm("other", box.link(1), "older than one hour")
		confirm("evening", box.link(1), "waitlist. We will email you when")
		laptop.get(s, "/e/evening/waitlist").wantText("Leave the waitlist")
		phone.get(s, "/e/evening/waitlist").wantText("Leave the waitlist").wantNoText(`name="email"`)
		phone.form(s, "/e/evening/waitlist", "/e/evening/waitlist", url.Values{"action": {"leave"}}).want(303)
		laptop.get(s, "/e/evening/waitlist").wantNoText("Leave the waitlist")
		confirm("evening", box.link(1), "Leave the waitlist")
		buyer.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
		var emailed []string
		for effect, err := range g.client.Effects(t.Context(), g.event) {
			must(t, err)
			offer := ordersummary.NotificationFor(effect).Order.Hold()
			to, _, err := s.cfg.Persons.Lookup(t.Context(), person.StoreOf(g.client), g.event, offer)
			must(t, err)
			emailed = append(emailed, to.Email.String())
		}
		if !slices.Equal(emailed, []string{"ann@example.org"}) {
			t.Errorf("with a queue: %t; offers are emailed to %v", queued, emailed)
		}
		g.clock.advance(shop.WaitlistLinkLife + time.Second)
		confirm("evening", box.link(0), "older than one hour")
	}
}

// anonymousKeyOf returns the queue key of a browser that is not signed in.
func anonymousKeyOf(t *testing.T, s *testFrontend, b *browser) holdfast.QueueKey {
	t.Helper()
	return holdfast.QueueKey(decodeHex(t, b.join(s).Key))
}

func decodeHex(t *testing.T, text string) []byte {
	t.Helper()
	secret, ok := server.ParseSecret(text)
	if !ok {
		t.Fatalf("%q is not 32 bytes in hex", text)
	}
	return secret[:]
}

// After a frontend rotates its signing key, all frontends still accept queue tokens signed with the old key.
func TestKeysAreRenewedWithOverlap(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	one := g.serve()
	two := g.serve()
	old := newBrowser(t).join(one)
	before := one.queue.SigningKeys.Signer().ID
	one.queue.SigningKeys.Rotate(t.Context())
	if one.queue.SigningKeys.Signer().ID == before {
		t.Fatal("the key was not renewed")
	}
	fresh := newBrowser(t).join(one)
	g.clock.advance(2 * queue.KeyReloadIntervalMin)
	for _, s := range []*testFrontend{one, two} {
		c := s.cachedEvent()
		for what, text := range map[string]string{"old": old.Token, "new": fresh.Token} {
			tk, err := queue.ParseToken(text, s.cfg.Secret.Keys(clustersecret.ForQueueTokens, c.Ref.ID), c.Ref.ID)
			if err == nil {
				err = s.queue.SigningKeys.Verify(t.Context(), &tk, text)
			}
			if err != nil {
				t.Errorf("signed by the %s key: %v", what, err)
			}
		}
	}
	stranger, _ := queue.NewSigner(g.clock.now())
	c := two.cachedEvent()
	tk := queue.Token{Event: c.Ref.ID, Position: queue.NotRequeued, State: queue.TokenWaiting}
	text := tk.Issue(two.cfg.Secret.Keys(clustersecret.ForQueueTokens, c.Ref.ID), stranger, g.clock.now())
	opened, err := queue.ParseToken(text, two.cfg.Secret.Keys(clustersecret.ForQueueTokens, c.Ref.ID), c.Ref.ID)
	must(t, err)
	if err := two.queue.SigningKeys.Verify(t.Context(), &opened, text); err == nil {
		t.Error("a token of an unpublished key is accepted")
	}
}

// A frontend crashes before it has published its token signing key. Other frontends cannot verify its tokens, so they
// ask the shard: visitors whose queue entry exists are admitted, and others are refused.
func TestEntryOutlivesAnUnpublishedSigningKey(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	p := b.join(s)
	g.draw()
	g.cluster.AdvanceQueue(g.event, 1)
	c := s.cachedEvent()
	tk, err := queue.ParseToken(p.Token, s.cfg.Secret.Keys(clustersecret.ForQueueTokens, c.Ref.ID), c.Ref.ID)
	must(t, err)
	stranger, err := queue.NewSigner(g.clock.now())
	must(t, err)
	poll := func(tk queue.Token) answer {
		text := tk.Issue(s.cfg.Secret.Keys(clustersecret.ForQueueTokens, c.Ref.ID), stranger, g.clock.now())
		return newBrowser(t).api(s, "GET", "/api/v1/events/evening/queue/entry", nil, "Authorization", "Queue "+text)
	}
	until(t, "the frontend knows that a visitor is called", func() bool { return c.Queue().CalledUpTo > 0 })
	if got := poll(tk).entry(); got.State != "admitted" || got.Number != p.Number || got.Token == "" {
		t.Errorf("confirmed by the shard: %+v", got)
	}
	forged := tk
	forged.Key[0] ^= 1
	poll(forged).wantError(401, "token_invalid")
}
