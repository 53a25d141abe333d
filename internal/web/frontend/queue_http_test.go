package frontend

import (
	"crypto/rand"
	"encoding/hex"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// TestQueueToTickets runs a whole purchase over HTTP. A visitor joins the queue, is admitted after the lottery, holds
// seats, pays, and gets the order and its tickets.
func TestQueueToTickets(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	event := "/api/v1/events/evening"
	b.api(s, "GET", event+"/queue/entry", nil).want(401)
	p := b.join(s)
	if p.Page != "before_draw" || p.Position != nil || p.Ahead != -1 || p.Token == "" || p.Key == "" {
		t.Fatalf("joined: %+v", p)
	}
	if q := b.poll(s); q.Number != p.Number || q.Page != "before_draw" {
		t.Fatalf("polled: %+v", q)
	}
	s.draw()
	if q := b.poll(s); q.Page != "waiting" || q.Position == nil || *q.Position != 0 {
		t.Fatalf("drawn: %+v", q)
	}
	record := &draw.Record{}
	b.api(s, "GET", event+"/draw", nil).want(200).into(record)
	if err := draw.Verify(record); err != nil {
		t.Fatalf("the published record of the draw is invalid: %v", err)
	}
	b.requestHold(s, theSeats(0)).want(403)
	g.cluster.AdvanceQueue(g.event, 1)
	s.sees("it is the visitor's turn", func(l *holdfast.QueueSummary) bool { return l.CalledUpTo > 0 })
	q := b.poll(s)
	if q.Page != "admitted" || q.State != "admitted" || q.SessionRemainingMs <= 0 || q.Token == "" {
		t.Fatalf("called: %+v", q)
	}
	if again := b.poll(s); again.Page != "admitted" {
		t.Fatalf("inside: %+v", again)
	}
	h := b.hold(s, theSeats(20, 21), "Idempotency-Key", "k1")
	if len(h.Seats) != 2 || h.Seats[0].Row != "A" || h.Seats[0].Number != "5" || h.RemainingMs <= 0 ||
		h.Amount.AmountMinor != 0 {
		t.Fatalf("held: %+v", h)
	}
	h = b.api(s, "PATCH", "/api/v1/holds/"+h.ID, theSeats(21, 22)).want(200).hold()
	if h.Seats[1].Index != 22 {
		t.Fatalf("swapped: %+v", h)
	}
	b.api(s, "GET", "/api/v1/holds/"+h.ID, nil).want(200)
	b.requestCheckout(s, h, checkouthttp.CheckoutRequest{Email: "no address", Name: "Ann"}).want(400)
	paid := b.checkout(s, h, annsDetails)
	if paid.Order == "" {
		t.Fatalf("an order that costs nothing is not paid at once: %+v", paid)
	}
	if confirmed := b.confirm(s, h).wantPayment("sold"); confirmed.Order != paid.Order {
		t.Fatalf("confirmed: %+v", confirmed)
	}
	b.api(s, "GET", "/api/v1/orders/"+paid.Order, nil).want(200)
	var tickets orders.TicketsResponse
	b.api(s, "GET", "/api/v1/orders/"+paid.Order+"/tickets", nil).want(200).into(&tickets)
	if len(tickets.Tickets) != 2 || !tickets.Tickets[0].Valid || tickets.Tickets[0].Code == "" ||
		tickets.Tickets[0].QR == "" {
		t.Fatalf("tickets: %+v", tickets)
	}
	until(t, "the queue entry is finished", func() bool { return b.poll(s).Page == "finished" })
	newBrowser(t).api(s, "GET", "/api/v1/orders/"+paid.Order, nil).want(401)
	stranger := newBrowser(t)
	stranger.join(s)
	stranger.api(s, "GET", "/api/v1/orders/"+paid.Order, nil).want(404)
	linked := newBrowser(t)
	linked.api(s, "GET", "/api/v1/orders/"+paid.Order+"?t="+s.cfg.Secret.OrderToken(g.event.ID, mustOrder(t, paid.Order), 0), nil).
		want(200)
}

func mustOrder(t *testing.T, name string) holdfast.OrderID {
	t.Helper()
	id, err := holdfast.ParseOrderID(name)
	must(t, err)
	return id
}

// If a frontend dies, its visitors continue at the other frontend with their queue entries, sessions and holds.
func TestFrontendDiesDuringTheSale(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	one := g.serve()
	two := g.serve()
	crowd := make([]*browser, 8)
	for i := range crowd {
		crowd[i] = newBrowser(t)
		crowd[i].join(one)
	}
	one.draw()
	first := crowd[0]
	second := crowd[0]
	a := first.poll(one)
	w := first.poll(one)
	for _, b := range crowd { // find the first and last visitors in draw order
		if p := b.poll(one); *p.Position < *a.Position {
			first = b
			a = p
		} else if *p.Position > *w.Position {
			second = b
			w = p
		}
	}
	g.cluster.AdvanceQueue(g.event, int(*a.Position)+1)
	for _, s := range []*testFrontend{one, two} {
		s.sees("the first is called", func(l *holdfast.QueueSummary) bool { return uint32(l.CalledUpTo) > *a.Position })
	}
	if p := first.poll(one); p.Page != "admitted" {
		t.Fatalf("called: %+v", p)
	}
	h := first.hold(one, theSeats(20))
	must(t, one.Close())
	first.move(one, two)
	second.move(one, two)
	if p := second.poll(two); p.Number != w.Number || p.Page != "waiting" {
		t.Errorf("the waiting visitor has the entry %+v, had %d", p, w.Number)
	}
	if p := second.join(two); p.Number != w.Number {
		t.Errorf("joining at the other frontend gave number %d, had %d", p.Number, w.Number)
	}
	if p := first.poll(two); p.Number != a.Number || p.Page != "admitted" {
		t.Errorf("the admitted visitor has the entry %+v", p)
	}
	if got := first.api(two, "GET", "/api/v1/holds/"+h.ID, nil).want(200).hold(); got.ID != h.ID {
		t.Errorf("the hold is %+v", got)
	}
	g.cluster.AdvanceQueue(g.event, int(*w.Position-*a.Position))
	two.sees("the second is called", func(l *holdfast.QueueSummary) bool { return uint32(l.CalledUpTo) > *w.Position })
	// The second visitor's token was signed by the stopped frontend. The other frontend can still verify it with the
	// published key.
	if p := second.poll(two); p.Page != "admitted" {
		t.Errorf("called after the frontend was stopped: %+v", p)
	}
	first.checkout(two, h, annsDetails)
}

// Queue tokens are refused if they are forged, altered or expired, or belong to another event.
func TestInvalidTokensAreRefused(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	other := queuedSpec("matinee")
	g.cluster.LoadEvent(other)
	s := g.serve()
	b := newBrowser(t)
	p := b.join(s)
	bare := newBrowser(t)
	path := "/api/v1/events/evening/queue/entry"
	bare.api(s, "GET", path, nil, "Authorization", "Queue "+p.Token).want(200)
	for what, c := range map[string]struct{ path, token, code string }{
		"altered":          {path, p.Token[:40] + "AAAA" + p.Token[44:], "token_invalid"},
		"invented":         {path, "hf1.AAAA.AAAA.AAAA", "token_invalid"},
		"of another event": {"/api/v1/events/matinee/queue/entry", p.Token, "token_invalid"},
		"empty":            {path, "", "token_missing"},
	} {
		if a := bare.api(s, "GET", c.path, nil, "Authorization", "Queue "+c.token).want(401); a.code() != c.code {
			t.Errorf("%s: %s", what, a.body)
		}
	}
	unsigned := p.Token[:len(p.Token)-86]
	// A token without its signature is enough to poll, but not to leave the queue.
	bare.api(s, "GET", path, nil, "Authorization", "Queue "+unsigned).want(200)
	bare.api(s, "DELETE", path, nil, "Authorization", "Queue "+unsigned).want(401)
	g.clock.advance(queue.TokenLifetime + time.Second)
	bare.api(s, "GET", path, nil, "Authorization", "Queue "+p.Token).wantError(401, "token_expired")
	// Joining again with the expired token keeps the queue entry and returns a fresh token.
	again := bare.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}, "Authorization", "Queue "+p.Token).
		entry()
	if again.Number != p.Number || again.Token == p.Token {
		t.Errorf("renewed: %+v", again)
	}
	bare.api(s, "GET", path, nil, "Authorization", "Queue "+again.Token).want(200)
	bare.api(s, "DELETE", path, nil, "Authorization", "Queue "+again.Token).want(204)
}

// A browser that has lost its queue token gets the same queue entry back, if it still has the secret that identifies
// the visitor.
func TestSameSecretHasTheSameEntry(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	var secret [32]byte
	_, _ = rand.Read(secret[:])
	join := map[string]any{"secret": hex.EncodeToString(secret[:])}
	p := newBrowser(t).api(s, "POST", "/api/v1/events/evening/queue", join).entry()
	if q := newBrowser(t).api(s, "POST", "/api/v1/events/evening/queue", join).entry(); q.Number != p.Number ||
		q.Key != p.Key {
		t.Errorf("joining again gave %d, the first time %d", p.Number, q.Number)
	}
	if q := newBrowser(t).join(s); q.Number == p.Number {
		t.Error("another browser has the same queue entry")
	}
	newBrowser(t).api(s, "POST", "/api/v1/events/evening/queue", map[string]any{"secret": "short"}).want(400)
}

// If an event requires sign-in through an emailed link, visitors cannot join its queue before they sign in. A person
// who joins again from another device gets the same queue entry.
func TestEventRequiresItsKindOfIdentity(t *testing.T) {
	spec := queuedSpec("evening")
	spec.Queue.Identity = eventspec.ByLink
	spec.HoldRules.SeatsPerBuyer = 4
	g := newTestCluster(t, spec)
	s := g.serve(withEmail(&mailbox{}))
	b := newBrowser(t)
	b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).wantError(401, "identity_required")
	b.get(s, "/e/evening").wantText("Limit: 4 tickets per person.")
	b.signInByEmail(s, "ann@example.org")
	p := b.join(s)
	other := newBrowser(t) // the same person signs in on another device
	other.signInByEmail(s, "Ann@example.org")
	if q := other.join(s); q.Number != p.Number {
		t.Errorf("the same person has the queue numbers %d and %d", p.Number, q.Number)
	}
	b.get(s, "/signin/link?t=AAAA&to=/").want(303)
	secret := make([]byte, 32)
	away, _ := url.Parse(s.signIn.SignInLink(email.MustParse("a@example.org"), "https://evil.test/", secret))
	b.get(s, away.RequestURI(), "Cookie", signin.CookieLink+"="+b64.EncodeToString(secret)).want(400)
}

// An emailed recovery link restores a visitor's queue entry on another device. It works even at a different frontend,
// after the draw, and after the queue token has expired.
func TestEmailedLinkRestoresTheQueueEntry(t *testing.T) {
	g := newTestCluster(t, signInSpec(eventspec.ByLink))
	box := &mailbox{}
	one := g.serve(withEmail(box))
	two := g.serve(withEmail(box))
	b := newBrowser(t)
	b.signInByEmail(one, "ann@example.org")
	p := b.join(one)
	until(t, "the link is emailed", func() bool { return len(box.all()) == 1 })
	b.join(one) // joining again returns the same entry and sends no second email
	two.draw()
	g.clock.advance(2 * time.Hour)
	phone := newBrowser(t)
	phone.get(two, box.link(0)).wantRedirect("/e/evening/queue")
	if q := phone.poll(two); q.Number != p.Number || q.Position == nil || *q.Position != 0 {
		t.Errorf("on the phone: %+v, was %d", q, p.Number)
	}
	if len(box.all()) != 1 {
		t.Errorf("%d emails", len(box.all()))
	}
	newBrowser(t).get(two, "/e/evening/queue?token=hf1.AAAA.AAAA.AAAA").want(303)
	if _, ok := one.signIn.DecryptAddress(server.Account{}, one.signIn.EncryptAddress(server.Account{}, email.MustParse("ann@example.org"))[1:]); ok {
		t.Error("an altered address is accepted")
	}
	if _, ok := one.signIn.DecryptAddress(server.Account{Hash: [32]byte{1}}, one.signIn.EncryptAddress(server.Account{}, email.MustParse("ann@example.org"))); ok {
		t.Error("another identity can decrypt the address")
	}
}

func TestJoiningNeedsTheChallenge(t *testing.T) {
	spec := queuedSpec("evening")
	spec.Queue.Challenge = eventspec.ChallengeWork
	spec.Queue.WorkBits = 8
	g := newTestCluster(t, spec)
	s := g.serve()
	b := newBrowser(t)
	path := "/api/v1/events/evening/queue"
	b.api(s, "POST", path, map[string]any{}).wantError(403, "challenge_required")
	var c queue.Challenge
	b.api(s, "GET", path+"/challenge", nil).want(200).into(&c)
	b.api(s, "POST", path, queuehttp.JoinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{Challenge: c.Value, Nonce: "x"}}).
		want(403)
	// A correct proof of work is refused if its challenge was issued to a different visitor.
	newBrowser(
		t).api(s, "POST", path, queuehttp.JoinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{Challenge: c.Value, Nonce: solve(c.Value, 8)}}).
		want(403)
	b.api(s, "POST", path, queuehttp.JoinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{Challenge: c.Value, Nonce: solve(c.Value, 8)}}).
		want(200)

	slow := newBrowser(t)
	slow.api(s, "GET", path+"/challenge", nil).want(200).into(&c)
	slow.api(s, "POST", path, queuehttp.JoinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{WaitToken: c.WaitToken}}).
		wantError(429, "challenge_wait")
	g.clock.advance(time.Duration(c.DelayMs) * time.Millisecond)
	slow.api(s, "POST", path, queuehttp.JoinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{WaitToken: c.WaitToken}}).
		want(200)
}

// For a day after the sale, any frontend can tell a visitor the final state of their queue entry, even if their token
// has expired.
func TestFinalStateOfEveryEntry(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	one := g.serve()
	two := g.serve()
	const crowd = 12
	people := make([]*browser, crowd)
	proofs := make([]queue.EntryRef, crowd)
	for i := range people {
		people[i] = newBrowser(t)
		proofs[i] = g.proof(t, people[i].join(one))
	}
	gone := newBrowser(t) // this visitor leaves the queue, but keeps the token
	left := gone.join(one)
	text := left.Token
	must(t, queue.Leave(t.Context(), g.client, g.proof(t, left)))
	g.draw()
	truth := func(i int) holdfast.QueueEntryState {
		entry, err := queue.ReadEntry(t.Context(), g.client, proofs[i])
		must(t, err)
		return entry.State
	}
	call := func(enough func() bool) {
		for !enough() {
			g.cluster.AdvanceQueue(g.event, 1)
		}
		queue := g.queue()
		one.sees("visitors are called", func(l *holdfast.QueueSummary) bool {
			return !l.DrawnAt.IsZero() && l.CalledUpTo >= queue.CalledUpTo
		})
	}
	// The first visitor is admitted to the shop and buys a ticket. Some others miss their turn, and the rest never get
	// one.
	call(func() bool { return truth(0) == holdfast.QueueEntryCalled })
	buyer := people[0]
	if p := buyer.poll(one); p.State != "admitted" {
		t.Fatalf("%+v", p)
	}
	h := buyer.hold(one, shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: 2, Count: 1}})
	buyer.checkout(one, h, annsDetails)
	call(func() bool { return truth(1) == holdfast.QueueEntryCalled })
	g.cluster.Advance(eventspec.CallMsDefault*time.Millisecond + time.Second)
	must(t, conn.Of(g.client).Send(t.Context(), g.event, &command.SetSale{State: holdfast.SaleClosed}))
	for _, s := range []*testFrontend{one, two} {
		until(t, "the frontend knows the end of the sale", func() bool {
			c, err := s.events.Get(t.Context(), "evening")
			v := c.Summary(s.cfg.Now())
			return err == nil && v.SaleEnded()
		})
	}
	if truth(0) != holdfast.QueueEntryFinished || truth(1) != holdfast.QueueEntryNoShow {
		t.Fatalf("the buyer is %s, the absent visitor %s", truth(0), truth(1))
	}
	if p := gone.api(one, "GET", "/api/v1/events/evening/queue/entry", nil, "Authorization", "Queue "+text).
		entry(); p.State != "left" ||
		p.Page != "left" {
		t.Errorf("a visitor who left gets the state %s", p.State)
	}
	for n, s := range []*testFrontend{one, two} {
		for i, b := range people {
			p := b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).entry()
			q := b.poll(s)
			if want := truth(i).String(); p.State != want || q.State != want || p.Number != uint32(i) {
				t.Errorf("entry %d gets %s and %s from the frontends, and %s from the shard", i, p.State, q.State, want)
			}
			b.move(one, two)
		}
		if n == 0 {
			g.clock.advance(20 * time.Hour)
			g.cluster.SetWall(g.cluster.Wall().Add(20 * time.Hour))
		}
	}
}

// The proof method converts the HTTP response for joining a queue into a queue.EntryRef, including the Merkle proof that
// the shard verifies.
func (g *testCluster) proof(t *testing.T, p queuehttp.EntryResponse) queue.EntryRef {
	t.Helper()
	ref := queue.EntryRef{
		Event:  g.event,
		Number: holdfast.QueueNumber(p.Number),
		Key:    holdfast.QueueKey(decodeHex(t, p.Key)),
	}
	for _, hash := range p.Proof {
		ref.Path = append(ref.Path, [32]byte(decodeHex(t, hash)))
	}
	return ref
}

// A visitor who misses their turn is requeued a little further back. The response and its token carry the new position.
func TestMissedCallIsRequeued(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.join(s)
	for range 30 {
		newBrowser(t).join(s)
	}
	s.draw()
	position := *b.poll(s).Position
	// Advance the queue and let each turn expire, until this visitor's turn has passed too.
	for called := false; !called; {
		g.cluster.AdvanceQueue(g.event, 10)
		g.cluster.Advance(eventspec.CallMsDefault*time.Millisecond + time.Second)
		called = uint32(g.queue().CalledUpTo) > position
	}
	g.cluster.AdvanceQueue(g.event, 1)
	s.sees("the turn is over", func(l *holdfast.QueueSummary) bool { return uint32(l.CalledUpTo) > position })
	p := b.poll(s)
	if p.Page != "requeued" || p.State != "requeued" || *p.Position <= position || p.Token == "" {
		t.Fatalf("after a missed call: %+v, was at %d", p, position)
	}
	if q := b.poll(s); q.Page != "requeued" && q.Page != "admitted" {
		t.Errorf("the next poll: %+v", q)
	}
}

// The shard can refuse a visitor's turn before the frontend has heard that the queue or the sale is closed.
func TestPollSucceedsWhileTheQueueCloses(t *testing.T) {
	soak.Parallel(t)
	t.Run("queue", func(t *testing.T) { pollWhileClosing(t, &command.SetQueue{Change: holdfast.QueueClose}) })
	t.Run("sale", func(t *testing.T) { pollWhileClosing(t, &command.SetSale{State: holdfast.SaleClosed}) })
}

func pollWhileClosing(t *testing.T, closing command.Command) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.join(s)
	s.draw()
	g.cluster.AdvanceQueue(g.event, 1)
	s.sees("the visitor is called", func(l *holdfast.QueueSummary) bool { return l.CalledUpTo > 0 })

	turn := g.cluster.SuspendNext(g.event.Shard, false)
	closed := make(chan error, 1)
	go func() {
		<-turn.Arrived()
		closed <- conn.Of(g.client).Send(t.Context(), g.event, closing)
		turn.Resume()
	}()
	if p := b.poll(s); p.State != "called" {
		t.Errorf("while the queue closes: %+v", p)
	}
	must(t, <-closed)
	until(t, "the end of the sale is shown", func() bool { return b.poll(s).Page == "sale_over" })
}

// Within 2 s, waiting visitors are told that the queue is paused or that the shard has no leader.
func TestPauseAndLostLeaderAreShown(t *testing.T) {
	soak.Parallel(t)
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve(func(c *Config) { c.LeaderTimeout = 0 })
	b := newBrowser(t)
	b.join(s)
	must(t, conn.Of(g.client).Send(t.Context(), g.event, &command.SetQueue{Change: holdfast.QueuePause}))
	until(t, "the pause is shown", func() bool { return b.poll(s).Paused })
	// Advance the frontend's clock by 2 s, so that the cluster seems to have been silent for that long. Repeat if
	// necessary, because a heartbeat may arrive before the poll.
	until(t, "the lost leader is shown, and the visitor keeps the entry", func() bool {
		g.clock.advance(2 * time.Second)
		p := b.poll(s)
		return p.Leaderless && p.Number == 0
	})
	g.cluster.FailNext(&holdfast.Error{Kind: holdfast.Unavailable, Message: "no leader"}, 1000)
	late := newBrowser(t)
	late.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(503)
	// checkAnswer requires a Retry-After
}
