package frontend

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// behindProxy makes the frontend trust X-Forwarded-For from loopback, so that tests can simulate different IP
// addresses.
func behindProxy(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")} }

func failedPaymentsPerHour(limit float64) func(*Config) {
	return func(c *Config) { c.Limits.AddressFailedPaymentsPerHour = limit }
}

// floorSpec is an event with one general-admission section and no waiting room.
func floorSpec(capacity uint32) eventspec.Spec {
	spec := pricedSpec()
	spec.Allocations = nil
	spec.Sections = []eventspec.Section{
		{Name: "Hall", Tier: eventspec.TierOf(0), Capacity: capacity},
	}
	return spec
}

var oneGeneralTicket = shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 1}}

// Many buyers on a campus or mobile network may share one IP address. The rate limits must let all of them pay.
func TestCampusPaysFromOneAddress(t *testing.T) {
	s, _ := newPaidShop(t, floorSpec(500))
	for i := range 60 {
		b := newBrowser(t)
		h := b.hold(s, oneGeneralTicket)
		b.checkout(s, h, checkouthttp.CheckoutRequest{Email: fmt.Sprintf("s%d@uni.example", i), Name: "Ann"})
	}
}

// One IP network must not be able to hold all seats, even by posing as many visitors or by using many addresses of an
// IPv6 /48. Visitors from other networks must still get seats at once.
func TestOneNetworkCannotHoldAnEvent(t *testing.T) {
	g := newTestCluster(t, floorSpec(1040))
	s := g.serve(withoutLimits, behindProxy)
	hold := func(b *browser, from string) answer {
		return b.requestHold(s, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}}, "X-Forwarded-For", from)
	}
	for _, c := range []struct {
		network string // address template; %x gives each request a different address
		most    int
	}{{"192.0.2.7", 1040 / 4}, {"2001:db8:7:%x::1", 1040 / 4}, {"2001:db8:8:7::%x", 1040 / 16}} {
		held := 0
		var refused answer
		for i := range 200 {
			address := c.network
			if strings.Contains(address, "%") {
				address = fmt.Sprintf(address, i*256+1)
			}
			a := hold(newBrowser(t), address)
			if a.status != 201 {
				refused = a
				break
			}
			held += 8
		}
		if held == 0 || held > c.most || refused.status != 429 || refused.header.Get("Retry-After") == "" {
			t.Errorf("%s holds %d places, at most %d expected; then %d %s",
				c.network, held, c.most, refused.status, refused.body)
		}
	}
	b := newBrowser(t)
	began := time.Now()
	h := hold(b, "198.51.100.1").want(201).hold()
	if took := time.Since(began); took > time.Second {
		t.Errorf("another visitor waits %v for seats", took)
	}
	// Seats that were exchanged or released no longer count towards the limit on held seats per IP network.
	for range 40 {
		b.api(s, "PATCH", "/api/v1/holds/"+h.ID, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 4}}, "X-Forwarded-For", "198.51.100.1").
			want(200)
	}
	b.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil, "X-Forwarded-For", "198.51.100.1").want(204)
	_, ok := s.holds.Take(g.event.ID, netip.MustParseAddr("198.51.100.1"), holdfast.HoldID{}, 20, 0, 20, time.Now())
	if !ok {
		t.Error("released seats still count")
	}
}

func TestOneNetworkCannotHoldAnEventThroughItsWaitingRoom(t *testing.T) {
	spec := floorSpec(240)
	spec.Queue.Enabled = true
	s := newTestCluster(t, spec).serve(behindProxy)
	visitors := make([]*browser, 31)
	for i := range visitors {
		visitors[i] = newBrowser(t)
		visitors[i].header.Set("X-Forwarded-For", "192.0.2.7")
		visitors[i].join(s)
	}
	s.admit(len(visitors))
	eight := shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}}
	held := 0
	for _, b := range visitors[1:] {
		b.poll(s)
		if b.requestHold(s, eight).status == 201 {
			held += 8
		}
	}
	if held < 16 || held > 240/4 {
		t.Errorf("one address holds %d of 240 places", held)
	}
	visitors[0].poll(s)
	visitors[0].hold(s, eight, "X-Forwarded-For", "198.51.100.1")
}

// Requests for a stranger's mailbox are limited, and do not keep its owner from signing in.
func TestStrangersCannotLockAMailboxOut(t *testing.T) {
	box := &mailbox{}
	s := newTestCluster(t, hallSpec("evening")).serve(behindProxy, withEmail(box), withPersons)
	ask := func(b *browser, from, action string) int {
		r := b.formRequest(s, "/find", action, url.Values{"email": {"ann@example.org"}, "count": {"1"}})
		r.Header.Set("X-Forwarded-For", from)
		return b.send(r).status
	}
	neighbour := newBrowser(t)
	for i := range 30 {
		ask(newBrowser(t), fmt.Sprintf("2001:db8:7:%x::1", i), "/signin/link")
		ask(neighbour, "198.51.100.1", "/signin/link")
	}
	if sent := len(box.all()); sent != mailer.LinksPerNetworkBurst+3 {
		t.Errorf("one network and one browser have sent %d emails", sent)
	}
	for range mailer.LinksPerNetworkBurst {
		ask(newBrowser(t), "198.51.100.1", "/find")
		ask(newBrowser(t), "198.51.100.1", "/e/evening/waitlist")
	}
	if status := ask(newBrowser(t), "198.51.100.1", "/signin/link"); status != 303 {
		t.Errorf("the owner of the mailbox gets %d", status)
	}
}

// Each IP address may have only a limited number of declined cards. Each successful payment raises the limit.
func TestDeclinedCardsAreLimited(t *testing.T) {
	s, money := newPaidShop(t, floorSpec(500), failedPaymentsPerHour(4))
	pay := func(card string) int {
		b := newBrowser(t)
		h := b.hold(s, oneGeneralTicket)
		a := b.requestCheckout(s, h, annsDetails)
		if a.status != 200 {
			return a.status
		}
		var c checkouthttp.CheckoutResponse
		a.into(&c)
		money.pay(c.ClientSecret, card)
		// Poll the result twice. A declined card must still count only once.
		for range 2 {
			b.confirm(s, h).want(200)
		}
		return a.status
	}
	const (
		declined = "pm_card_visa_chargeDeclined"
		valid    = "pm_card_visa"
	)
	for i, card := range []string{declined, declined, declined, valid, declined, declined, declined, declined} {
		if status := pay(card); status != 200 {
			t.Fatalf("payment %d: %d", i, status)
		}
	}
	if status := pay(valid); status != 429 {
		t.Errorf("after 7 declined cards and one payment: %d", status)
	}
}

// If the event has a waiting room, only admitted visitors can try access codes. If it has none, wrong guesses are
// rate-limited.
func TestAccessCodesCannotBeGuessed(t *testing.T) {
	with := func(code string) shop.CreateHoldRequest {
		return shop.CreateHoldRequest{Seats: []holdfast.SeatIndex{18, 19}, Code: code}
	}
	queued := newTestCluster(t, queuedSpec("evening")).serve()
	b := newBrowser(t)
	b.join(queued)
	for _, code := range []string{"SESAME", "GUESS"} {
		b.requestHold(queued, with(code)).wantError(403, "session_required")
		b.api(queued, "PATCH", "/api/v1/holds/"+holdfast.HoldID{9: 1}.String(), with(code)).
			wantError(403, "session_required")
	}
	g := newTestCluster(t, hallSpec("evening"))
	g.putCode("SESAME", holdfast.CodeTerms{Allocation: 1})
	s := g.serve()
	for i := 0; ; i++ {
		a := newBrowser(t).requestHold(s, with("GUESS"))
		if a.status == 429 && i == codecheck.WrongCodesPerHour {
			break
		}
		if a.code() != "code_invalid" {
			t.Fatalf("wrong code %d: %s", i, a.body)
		}
	}
	newBrowser(t).requestHold(s, with("SESAME")).want(429)
	newBrowser(t).hold(s, bestSeats(1))
}

// watchedPayments is a fake payment provider that calls its begin function whenever a payment is started.
type watchedPayments struct {
	unpaidPayments
	begin func()
}

func (p watchedPayments) GetOrCreate(context.Context, checkout.Attempt) (checkout.Form, error) {
	p.begin()
	return checkout.Form{ClientSecret: "secret"}, nil
}

func TestValidCodesInFlightAreNotWrong(t *testing.T) {
	var s *testFrontend
	var left atomic.Int64
	s = newTestCluster(t, pricedSpec()).serve(func(c *Config) {
		c.Payments = watchedPayments{begin: func() { left.Store(int64(tokensLeft(s.codes.WrongCodes))) }}
	})
	b := newBrowser(t)
	h := b.hold(s, theSeats(0))
	b.checkout(s, h, checkouthttp.CheckoutRequest{Email: "a@example.org", Name: "Ann", Promo: "FRIENDS"})
	if left.Load() != codecheck.WrongCodesPerHour {
		t.Errorf("%d tries are left while a valid promotion code waits for the provider", left.Load())
	}

	// Guessing codes is rate-limited. This address has no tries left, but earns three by using the valid code GOLD.
	// Then start lookups that never finish: GOLD is free, a, b and c cost one try each, and the rest are refused.
	r := s.request()
	s.codes.ValidCodes.Grant(r.Address, eventspec.AccessCodeOf("GOLD"))
	for i, code := range strings.Fields("GOLD GOLD GOLD GOLD a b c d GOLD") {
		if _, err := s.codes.TryCode(r, code); (err == nil) != (i < 7) {
			t.Errorf("parallel lookup %d, of %s: %v", i, code, err)
		}
	}
}

func TestReleasedPaymentsCountAsFailed(t *testing.T) {
	s, _ := newPaidShop(t, floorSpec(500), failedPaymentsPerHour(2))
	for _, status := range []int{200, 200, 429} {
		b := newBrowser(t)
		hold := "/api/v1/holds/" + b.hold(s, oneGeneralTicket).ID
		b.api(s, "POST", hold+"/checkout", annsDetails).want(status)
		b.api(s, "DELETE", hold, nil).want(204)
	}
}

func TestEveryFailedAttemptCounts(t *testing.T) {
	g := newTestCluster(t, floorSpec(500))
	s := g.serve(func(c *Config) {
		c.Payments = unpaidPayments{}
		c.Limits.AddressFailedPaymentsPerHour = 2
	})
	b := newBrowser(t)
	hold := "/api/v1/holds/" + b.hold(s, oneGeneralTicket).ID
	// An unfinished payment attempt counts as a failed payment once the buyer begins the next attempt.
	for _, status := range []int{200, 200, 200, 429} {
		b.api(s, "POST", hold+"/checkout", annsDetails).want(status)
		b.api(s, "PATCH", hold, oneGeneralTicket).want(200)
	}
}

func TestDeclinedCardsCountWhenPayingAgain(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec(), failedPaymentsPerHour(1))
	b := newBrowser(t)
	name, _ := unpaidOrder(t, s, money, b)
	var c checkouthttp.CheckoutResponse
	b.api(s, "POST", "/api/v1/orders/"+name+"/pay", nil).want(200).into(&c)
	money.pay(c.ClientSecret, "pm_card_visa_chargeDeclined")
	b.api(s, "POST", "/api/v1/orders/"+name+"/confirm", nil).want(200)
	// The order is unpaid, but its hold still has the status "sold". Polling the hold must not count as a successful
	// payment, because each success allows the visitor's network more failed payments.
	_, id, _ := strings.Cut(name, "_")
	b.api(s, "POST", "/api/v1/holds/hold_"+id+"/confirm", nil).want(200)
	b.api(s, "POST", "/api/v1/orders/"+name+"/pay", nil).want(429)
}

// A frontend limits failed payments per IP network. Here, a payment begins at the first frontend, which never sees the
// result. At a second frontend, either the same buyer pays, or another buyer gets the seat and pays. The first frontend
// must count its payment as successful only in the first case.
func TestOnlyTheOwnOrderMakesAPaymentSucceed(t *testing.T) {
	for _, own := range []bool{true, false} {
		g := newTestCluster(t, pricedSpec())
		money := newBank(g)
		b := newBrowser(t)
		one := g.serve(money.payments, failedPaymentsPerHour(1))
		two := g.serve(money.payments, failedPaymentsPerHour(1))
		h := b.hold(one, theSeats(0))
		c := b.checkout(one, h, annsDetails)
		if !own {
			b.api(two, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
			b = newBrowser(t)
			h = b.hold(two, theSeats(0))
			c = b.checkout(two, h, annsDetails)
		}
		money.pay(c.ClientSecret, "pm_card_visa")
		b.confirm(two, h).want(200)
		g.clock.advance(time.Hour)
		one.checkout.CountOverduePayments(t.Context())
		_, ok := one.holds.MayPay(netip.MustParseAddr("127.0.0.1"))
		if ok != own ||
			len(one.holds.Overdue(one.cfg.Now())) > 0 {
			t.Errorf("the buyer has paid: %t; the network may pay again: %t", own, ok)
		}
	}
}

// Visitors from one IP network may together hold at most 20 of the event's 80 tickets. Each visitor holds 1 place,
// enlarges the hold to 8, and then repeats the first request. After that repeat, the hold must still count as 8 tickets
// towards the limit.
func TestRepeatedHoldCountsItsCurrentSeats(t *testing.T) {
	s := newTestCluster(t, floorSpec(80)).serve()
	for i, status := range []int{200, 200, 429} {
		b := newBrowser(t)
		key := fmt.Sprint("a-key-of-visitor-", i)
		h := b.hold(s, oneGeneralTicket, "Idempotency-Key", key)
		b.api(s, "PATCH", "/api/v1/holds/"+h.ID, shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}}).want(status)
		b.hold(s, oneGeneralTicket, "Idempotency-Key", key)
	}
}

// tokensLeft returns how many tokens the rate limiter has left for 127.0.0.1. It uses them all up.
func tokensLeft(limit *overload.NetworkBuckets) int {
	for n := 0; ; n++ {
		if _, ok := limit.Take(netip.MustParseAddr("127.0.0.1")); !ok {
			return n
		}
	}
}

func TestRepeatedSuccessEarnsNoMoreTries(t *testing.T) {
	begin := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC) // the wall clock of a new test cluster
	g := newTestCluster(t, presaleSpec(begin))
	g.clock.advance(time.Until(begin))
	g.putCode("GOLD", holdfast.CodeTerms{Phase: 1})
	s := g.serve()
	for _, code := range strings.Fields("a b c d e f g h i j GOLD gold GOLD") {
		newBrowser(t).form(s, "/e/evening", "/e/evening/code", url.Values{"code": {code}}).want(303)
	}
	if left := tokensLeft(s.codes.WrongCodes); left != 53 {
		t.Errorf("%d tries are left after ten wrong codes and one right one, want 60 - 10 + 3", left)
	}
}

// The sign-in form must not be usable for spam. One IP network can request only a limited number of sign-in links that
// nobody opens, and emails to the same mailbox are rate-limited.
func TestEmailsToStrangersAreLimited(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	box := &mailbox{}
	s := g.serve(withoutLimits, withEmail(box))
	b := newBrowser(t)
	token := b.get(s, "/e/evening/seats").find(csrfField)
	ask := func(address string) int {
		return b.send(newFormRequest(t, s.base+"/signin/link", url.Values{"csrf": {token}, "email": {address}})).status
	}
	for i := range 3 {
		if status := ask("ann@example.org"); status != 303 {
			t.Fatalf("email %d to one mailbox: %d", i, status)
		}
	}
	if status := ask("ann@example.org"); status != 429 {
		t.Errorf("a fourth email to one mailbox: %d", status)
	}
	for i := range mailer.UnusedLinksPerHour {
		ask(fmt.Sprintf("stranger%d@example.org", i))
	}
	if sent := len(box.all()); sent > mailer.UnusedLinksPerHour {
		t.Errorf("%d emails were sent", sent)
	}
}

// To join the queue, a visitor may wait for a while instead of solving the proof-of-work challenge. A bot could run
// many such waits in parallel, so each IP address may join this way only a few times per minute.
func TestDelaysDoNotReplaceTheWork(t *testing.T) {
	spec := queuedSpec("evening")
	spec.Queue.Challenge = eventspec.ChallengeWork
	spec.Queue.WorkBits = 8
	g := newTestCluster(t, spec)
	s := g.serve()
	path := "/api/v1/events/evening/queue"
	tickets := make([]string, 2*botcheck.WaitsPerMinute)
	bots := make([]*browser, 2*botcheck.WaitsPerMinute)
	for i := range bots {
		bots[i] = newBrowser(t)
		var c struct{ Delay string }
		bots[i].api(s, "GET", path+"/challenge", nil).want(200).into(&c)
		tickets[i] = c.Delay
	}
	g.clock.advance(time.Minute)
	joined := 0
	for i, b := range bots {
		if b.api(s, "POST", path, map[string]any{"delay": tickets[i]}).status == 200 {
			joined++
		}
	}
	if joined != botcheck.WaitsPerMinute {
		t.Errorf("%d joined without work, want %d", joined, botcheck.WaitsPerMinute)
	}
}

// An attacker who opens many connections and never finishes the requests exhausts only the connection limit of their
// own IP network. Other visitors are still served.
func TestUnfinishedRequestsDoNotBlockOthers(t *testing.T) {
	g := newTestCluster(t, floorSpec(500))
	s := g.serve(func(c *Config) {
		c.Limits.InFlightMax = 16
		c.Limits.ConnsMax = 300
	})
	address := strings.TrimPrefix(s.base, "http://")
	for i := range 250 {
		conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 6, 6)}}).Dial("tcp", address)
		must(t, err)
		defer conn.Close()
		request := "POST /api/v1/events/evening/holds HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{"
		if i%2 == 0 {
			request = request[:40] // stop in the middle of the headers instead of the body
		}
		if _, err := conn.Write([]byte(request)); err != nil {
			t.Fatal(err)
		}
	}
	until(t, "the requests have arrived", func() bool { return s.server.Uploads() > 20 })
	if open := s.listener.Open(); open > 110 {
		t.Errorf("one address has %d of 300 connections", open)
	}
	began := time.Now()
	newBrowser(t).hold(s, oneGeneralTicket)
	if took := time.Since(began); took > time.Second {
		t.Errorf("another visitor waits %v for seats", took)
	}
}

// If the response to a hold request is lost, the checkout page must still find the hold, even without a waiting room.
func TestHoldIsFoundAfterItsAnswerWasLost(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.get(s, "/e/evening/seats").want(200)
	h := b.hold(s, theSeats(3))
	b.setCookie(s, &http.Cookie{Name: shop.CookieHold, MaxAge: -1})
	b.get(s, "/e/evening/checkout").want(200).wantText("Parkett")
	b.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
	b.form(s, "/e/evening/seats", "/e/evening/release", nil).want(303)
	b.get(s, "/e/evening/seats").wantText("You have no reserved seats")
}

// A buyer whose hold expires must wait before holding seats again (the cool-down). Releasing the hold just before it
// expires must not avoid that wait.
func TestLateReleaseIsFollowedByTheCoolDown(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	for _, held := range []time.Duration{time.Second, 5*time.Minute - time.Second} {
		h := b.hold(s, bestSeats(8))
		g.cluster.Advance(held)
		b.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
	}
	b.requestHold(s, bestSeats(8)).wantError(429, "buyer_cooling_down")
}

// Close waits for the requests that are being answered.
func TestCloseWaitsForHandlers(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.join(s)
	batch := g.cluster.SuspendNext(g.event.Shard, false)
	defer batch.Resume()
	go func() {
		if resp, err := http.Post(s.base+"/api/v1/events/evening/queue", "application/json", nil); err == nil {
			resp.Body.Close()
		}
	}()
	<-batch.Arrived()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	if n := s.gate.InFlight(); n != 0 {
		t.Errorf("%d requests are still being answered", n)
	}
	stuck := handlerCounter{running: 1}
	if stuck.close(time.Millisecond) == nil || stuck.enter() {
		t.Error("a handler that does not end is not reported, or another one begins")
	}
}

// The proof-of-work difficulty rises with the number of visitors who join the queue from one IP network. Fetching all
// challenges in advance does not avoid the rise. Other networks are not affected.
func TestManyEntriesOfOneNetworkCostMoreWork(t *testing.T) {
	spec := queuedSpec("evening")
	spec.Queue.Challenge = eventspec.ChallengeWork
	spec.Queue.WorkBits = 4
	s := newTestCluster(t, spec).serve(behindProxy, func(c *Config) { c.Limits.AddressJoinsPerMinute = 24 })
	const path = "/api/v1/events/evening/queue"
	type challenge struct {
		Value string
		Bits  int
	}
	get := func(b *browser, from string) (c challenge) {
		b.api(s, "GET", path+"/challenge", nil, "X-Forwarded-For", from).want(200).into(&c)
		return c
	}
	bots := make([]*browser, 24)
	early := make([]challenge, 24)
	// Fetch all proof-of-work challenges before any bot joins the queue, while their difficulty is still low.
	for i := range bots {
		bots[i] = newBrowser(t)
		early[i] = get(bots[i], "192.0.2.7")
	}
	refused := 0
	for i, b := range bots {
		work := ""
		for n := 0; work == ""; n++ { // find a solution that meets the 4-bit difficulty but no higher
			text := fmt.Sprint(n)
			if queue.ValidProofOfWork(early[i].Value, text, 4) &&
				!queue.ValidProofOfWork(early[i].Value, text, 5) {
				work = text
			}
		}
		a := b.api(s, "POST", path, map[string]any{"challenge": early[i].Value, "work": work},
			"X-Forwarded-For", "192.0.2.7")
		if a.code() == "challenge_failed" {
			refused++
		}
	}
	if now := get(newBrowser(t), "192.0.2.7"); refused == 0 || now.Bits < 6 {
		t.Errorf("%d of 24 prepared answers were refused, and the next one needs %d bits", refused, now.Bits)
	}
	if other := get(newBrowser(t), "192.0.2.8"); other.Bits != 4 {
		t.Errorf("a visitor from another network needs %d bits", other.Bits)
	}
}
