package frontend

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/document/wallet/wallettest"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file tests the layers of docs/concepts/bots.md as a script meets them.

func browserAt(t *testing.T, address string) *browser {
	b := newBrowser(t)
	b.header.Set("X-Forwarded-For", address)
	return b
}

func places(count int) shop.CreateHoldRequest {
	return shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: count}}
}

func codeIn(mail string) string {
	return regexp.MustCompile(`[0-9A-Z]{5}-[0-9A-Z]{5}`).FindString(mail)
}

func (s *testFrontend) staff() organizer.Caller {
	return operation.New(operation.Config{DataClient: s.g.client, Vault: s.cfg.Persons, Now: s.g.clock.now}).AsOperator("")
}

func call[In, Out any](s *testFrontend, op organizer.Operation[In, Out], in In) Out {
	s.g.t.Helper()
	out, err := op.Call(s.g.t.Context(), s.staff(), in)
	must(s.g.t, err)
	return out
}

func (s *testFrontend) decide(group, decision string) {
	s.g.t.Helper()
	in := organizer.GroupDecision{Group: group, Decision: decision}
	if decision == "cancelled" {
		in.Appeal = "Write to help@example.org."
		in.Confirm = true
	}
	in.Event = s.g.event.Name
	call(s, organizer.DecideGroup, in)
}

// tryToBuy pays for tickets in a new browser at a network of its own. It returns "sold", or why not.
func tryToBuy(t *testing.T, s *testFrontend, money *bank, count int, address, card string) string {
	t.Helper()
	b := browserAt(t, fmt.Sprint("198.51.100.", len(money.Payments())))
	h := b.hold(s, places(count))
	defer b.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil)
	begun := b.requestCheckout(s, h, checkouthttp.CheckoutRequest{Email: address, Name: address})
	if begun.status != 200 {
		return begun.code()
	}
	var c checkouthttp.CheckoutResponse
	begun.into(&c)
	money.pay(c.ClientSecret, card)
	var status checkouthttp.PaymentStatusResponse
	b.confirm(s, h).want(200).into(&status)
	if status.State == "sold" {
		b.awaitOrder(s, status.Order, "paid")
		return status.State
	}
	if !strings.Contains(status.Message, "refund") {
		t.Errorf("the buyer reads %q", status.Message)
	}
	return status.Reason
}

func TestTheLimitPerPersonCountsMailboxesAndCards(t *testing.T) {
	spec := floorSpec(100)
	spec.HoldRules.SeatsPerBuyer = 4
	s, money := newPaidShop(t, spec, withPersons, behindProxy)
	for _, c := range []struct {
		count               int
		address, card, want string
	}{
		{3, "ann.lee@gmail.com", "pm_card_visa_1", "sold"},
		{2, "AnnLee+2@googlemail.com", "pm_card_visa_2", "mailbox_over_limit"},
		{2, "ben@example.org", "pm_card_visa_1", "card_over_limit"},
		{1, "ben@example.org", "pm_card_visa_1", "sold"},
		{1, "cy@example.org", "pm_card_visa_1", "card_over_limit"},
		{1, "annlee@gmail.com", "pm_card_visa_2", "sold"},
		{4, "ann.lee@example.org", "pm_card_visa_3", "sold"},
	} {
		if got := tryToBuy(t, s, money, c.count, c.address, c.card); got != c.want {
			t.Fatalf("%+v: %s", c, got)
		}
	}
	until(t, "two payments are voided, and nothing of them was captured", func() bool {
		s.g.cluster.Advance(50 * time.Millisecond)
		voided := 0
		for _, p := range money.Payments() {
			if p.Status == "canceled" && p.CapturedMinor == 0 {
				voided++
			}
		}
		return voided == 2
	})
}

func TestAReturnIsTakenBackOnlyWithinTheLimit(t *testing.T) {
	spec := pricedSpec()
	spec.HoldRules.SeatsPerBuyer = 2
	w := newHandoverShopOf(t, spec, bestSeats(2))
	for _, ticket := range []string{"1", "2"} {
		w.ann.api(w.s, "POST", apiOf(w.link, "/tickets/"+ticket+"/return"), map[string]any{}).want(204)
	}
	w.buy(newBrowser(t), theSeats(15), "ann+again@example.org")
	w.ann.api(w.s, "DELETE", apiOf(w.link, "/tickets/1/return"), nil).want(204)
	w.ann.api(w.s, "DELETE", apiOf(w.link, "/tickets/2/return"), nil).wantError(409, "buyer_over_limit")
}

func TestTheReviewSeesManySmallOrders(t *testing.T) {
	s, money := newPaidShop(t, floorSpec(100), withPersons, behindProxy)
	for i := range 21 {
		tryToBuy(t, s, money, 1, fmt.Sprintf("guest%d@tout.example", i), fmt.Sprint("pm_card_visa_", i))
	}
	if groups := call(s, organizer.GetReview, organizer.EventRef{Event: "evening"}).Items; len(groups) != 1 || !groups[0].Suspicious {
		t.Errorf("the review has %+v", groups)
	}
}

func TestAWinnersOrderStaysInTheGroupsOfItsEntry(t *testing.T) {
	for _, spec := range []eventspec.Spec{pricedSpec(), hallSpec("evening")} {
		s := newBallotShop(t, nil, spec)
		winner := s.visitor("a@tout.example")
		free := seatwish.Wish{Count: 2, Sections: []int{1}}
		if spec.PaymentRules.Enabled() {
			free.Sections = nil
		}
		s.put(winner, free, "").want(200)
		s.put(s.visitor("b@tout.example"), twoTickets, "").want(200)
		s.decide()
		h := s.call(winner, "POST", "/offer", nil).want(200).hold()
		if c := winner.checkout(s.testFrontend, h, checkouthttp.CheckoutRequest{Email: "clean@gmail.com", Name: "Ann"}); c.Order == "" {
			s.money.pay(c.ClientSecret, "pm_card_visa")
			winner.confirm(s.testFrontend, h).wantPayment("sold")
		}
		groups := call(s.testFrontend, organizer.GetReview, organizer.EventRef{Event: "evening"}).Items
		if !slices.ContainsFunc(groups, func(g organizer.ReviewGroup) bool { return g.Kind == "domain" && g.Tickets == 2 }) {
			t.Errorf("the review has %+v", groups)
		}
	}
}

func TestStaffCancelAGroupAndItGetsNoSeatsBack(t *testing.T) {
	s, money := newPaidShop(t, floorSpec(100), withPersons, behindProxy)
	buy := func(count int, address, card, want string) {
		t.Helper()
		if got := tryToBuy(t, s, money, count, address, card); got != want {
			t.Fatalf("%s with %s: %s, want %s", address, card, got, want)
		}
	}
	for i := range 4 {
		buy(8, fmt.Sprintf("guest%d@%d.tout.example", i, i), fmt.Sprint("pm_card_visa_", i%2), "sold")
		buy(2, fmt.Sprintf("fan%d@gmail.com", i), fmt.Sprint("pm_card_visa_1", i), "sold")
	}
	buy(2, "honest@tout.example", "pm_card_visa_20", "sold")
	event := organizer.EventRef{Event: "evening"}
	review := call(s, organizer.GetReview, event)
	first := review.Items[0]
	if got := fmt.Sprint(review.Tickets, first.Label, first.Orders, first.Tickets, first.People, first.Suspicious); got !=
		"42Email domain tout.example5 34 3 true" {
		t.Fatalf("the review begins with %s", got)
	}
	group := organizer.GroupRef{EventRef: event, Group: first.Group}
	for _, member := range call(s, organizer.GetGroup, group).Members {
		if member.Email == "honest@tout.example" {
			s.decide(member.MailboxGroup, "allowed")
		}
	}
	preview := call(s, organizer.PreviewGroupCancellation, organizer.GroupCancellation{GroupRef: group, Appeal: "Call us."})
	if !strings.Contains(preview.Change, "4 orders with 32 tickets, and refunds €1,648.00") || !strings.Contains(preview.Text, "Call us.") {
		t.Errorf("the preview: %+v", preview)
	}
	unconfirmed := organizer.GroupDecision{Group: first.Group, Decision: "cancelled", Appeal: "Call us."}
	unconfirmed.Event = event.Event
	if _, err := organizer.DecideGroup.Call(t.Context(), s.staff(), unconfirmed); err == nil {
		t.Fatal("a cancellation needs no confirmation")
	}

	s.decide(first.Group, "cancelled")
	until(t, "the script's money is refunded, and nobody else's", func() bool {
		s.g.cluster.Advance(50 * time.Millisecond)
		refunded := int64(0)
		for _, p := range money.Payments() {
			refunded += p.RefundedMinor
		}
		return refunded == 164_800 && call(s, organizer.GetReview, event).Tickets == 10
	})
	buy(2, "new@tout.example", "pm_card_visa_30", "buyer_banned")
	buy(2, "new@gmail.com", "pm_card_visa_0", "buyer_banned")
	buy(2, "honest@tout.example", "pm_card_visa_20", "sold")
	buy(2, "fan0@gmail.com", "pm_card_visa_10", "sold")
	s.decide(first.Group, "undecided")
	buy(2, "new@tout.example", "pm_card_visa_0", "sold")
}

// crowdedRoom lets 30 fans and a campus of 50 join a waiting room. The campus has a weight of 16.
func crowdedRoom(t *testing.T, spec eventspec.Spec) (s *testFrontend, fans, campus []*browser) {
	spec.Queue.Enabled = true
	s = newTestCluster(t, spec).serve(behindProxy, withPersons, withoutLimits)
	for i := range 80 {
		if i < 30 {
			fans = append(fans, browserAt(t, fmt.Sprint("198.51.100.", i)))
			fans[i].join(s)
		} else {
			campus = append(campus, browserAt(t, fmt.Sprintf("2001:db8:1:%x::1", i)))
			campus[i-30].join(s)
		}
	}
	s.draw()
	return s, fans, campus
}

func TestACrowdedNetworkSharesItsWeightAndNobodyIsRefused(t *testing.T) {
	for _, unweighted := range []bool{false, true} {
		spec := floorSpec(1000)
		spec.Queue.Unweighted = unweighted
		s, fans, campus := crowdedRoom(t, spec)
		const front = 30 + 16
		countDeferred := func(browsers []*browser) (deferred int) {
			for _, b := range browsers {
				entry := b.poll(s)
				if !unweighted && entry.Deferred != (*entry.Position >= front) {
					t.Errorf("%+v has the position %d", entry, *entry.Position)
				}
				if entry.Deferred {
					deferred++
				}
			}
			return deferred
		}
		ofFans := countDeferred(fans)
		ofCampus := countDeferred(campus)
		if ofFans > 0 || unweighted && ofCampus > 0 || !unweighted && (ofCampus < 15 || ofCampus == 50) {
			t.Errorf("unweighted %v: %d fans and %d of the campus are deferred", unweighted, ofFans, ofCampus)
		}
		s.g.cluster.AdvanceQueue(s.g.event, 80)
		s.sees("all are called", func(q *holdfast.QueueSummary) bool { return q.CalledUpTo == 80 })
		for _, b := range campus {
			if entry := b.poll(s); entry.State != "admitted" {
				t.Fatalf("with seats for all, a student is %s", entry.State)
			}
		}
	}
}

func TestOnlyTurnsFromTheDrawHoldBeyondTheirNetworksShare(t *testing.T) {
	s, _, campus := crowdedRoom(t, floorSpec(1000))
	var front, deferred []*browser
	for _, b := range campus {
		if b.poll(s).Deferred {
			deferred = append(deferred, b)
		} else {
			front = append(front, b)
		}
	}
	s.g.cluster.AdvanceQueue(s.g.event, 80)
	s.sees("all are called", func(q *holdfast.QueueSummary) bool { return q.CalledUpTo == 80 })
	for _, b := range campus {
		b.poll(s)
		b.header.Set("X-Forwarded-For", "2001:db8:1::1") // one /64 may hold a sixteenth of the seats
	}
	refused := 0
	for _, b := range deferred {
		if b.requestHold(s, places(4)).status == 429 {
			refused++
		}
	}
	if refused < len(deferred)-16 {
		t.Errorf("only %d of %d deferred visitors had to wait", refused, len(deferred))
	}
	for _, b := range front {
		b.requestHold(s, places(8)).want(429)
		b.hold(s, places(4))
	}
}

func withPuzzle(spec *eventspec.Spec) {
	spec.Queue.Challenge = eventspec.ChallengeWork
	spec.Queue.WorkBits = 4
}

// solved returns the fields of a request, with the answer to a new challenge.
func (b *browser) solved(s *testFrontend, fields map[string]any) map[string]any {
	var c queue.Challenge
	b.api(s, "GET", "/api/v1/events/evening/challenge", nil).want(200).into(&c)
	fields["challenge"] = c.Value
	fields["work"] = solve(c.Value, c.ZeroBits)
	return fields
}

func TestAProgramConfirmsItsAddressAndEntersThroughTheGate(t *testing.T) {
	s := newBallotShop(t, withPuzzle, pairSpec("evening"))
	const base = "/api/v1/events/evening/"
	send := func(method, path string, body any, headers ...string) answer { // without cookies
		return newBrowser(t).api(s.testFrontend, method, base+path, body, headers...)
	}
	solved := func(fields map[string]any) map[string]any { return newBrowser(t).solved(s.testFrontend, fields) }

	send("POST", "email-confirmation", map[string]any{"email": "ann@example.org"}).wantError(403, "challenge_required")
	s.submit(newBrowser(t), "action=link&email=ann@example.org")
	newBrowser(t).form(s.testFrontend, pageWithForm, "/signin/link", url.Values{"email": {"ann@example.org"}, "to": {"/e/evening/ballot"}})
	if sent := s.box.all(); len(sent) > 0 {
		t.Fatalf("an email was sent without the challenge: %s", sent[0])
	}
	request := solved(map[string]any{"email": "ann@example.org"})
	var asked, askedByEve signin.ConfirmationResponse
	send("POST", "email-confirmation", request).want(200).into(&asked)
	request["email"] = "eve@example.org"
	send("POST", "email-confirmation", request).wantError(403, "challenge_failed")
	send("POST", "email-confirmation", solved(request)).want(200).into(&askedByEve)

	code := codeIn(s.awaitEmail("ann@example.org"))
	confirm := func(confirmation, code string) answer {
		return send("POST", "email-confirmation/code", signin.ConfirmationCodeRequest{Confirmation: confirmation, Code: code})
	}
	confirm(askedByEve.Confirmation, code).want(400)
	confirm(asked.Confirmation, codeIn(s.awaitEmail("eve@example.org"))).want(400)
	var account signin.AccountResponse
	confirm(asked.Confirmation, strings.ToLower(code)).want(200).into(&account)

	entry := map[string]any{"wish": twoTickets}
	send("PUT", "ballot/entry", solved(map[string]any{"wish": twoTickets})).want(401)
	send("PUT", "ballot/entry", entry, "Authorization", "Account "+account.Account).wantError(403, "challenge_required")
	send("PUT", "ballot/entry", solved(entry), "Authorization", "Account "+account.Account).want(200)
	s.call(s.visitor("ben@example.org"), "PUT", "/entry", entry).wantError(403, "challenge_failed")
	alias := s.visitor("ann+2@example.org")
	if second := s.call(alias, "PUT", "/entry", solved(entry)); second.status == 200 || s.g.ballot().Entries != 1 {
		t.Errorf("a mailbox has two entries: %s", second.body)
	}
	s.g.clock.advance(31 * time.Minute)
	confirm(asked.Confirmation, code).want(400)
}

// One browser may ask for codes for many addresses. Each confirms only the address to which it was sent.
func TestACodeConfirmsOnlyItsOwnAddress(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening"))
	const path = "/api/v1/events/evening/email-confirmation"
	eve := newBrowser(t)
	var own, victims signin.ConfirmationResponse
	eve.api(s.testFrontend, "POST", path, signin.ConfirmationRequest{Email: "eve@example.org"}).want(200).into(&own)
	eve.api(s.testFrontend, "POST", path, signin.ConfirmationRequest{Email: "ann@example.org"}).want(200).into(&victims)
	code := codeIn(s.awaitEmail("eve@example.org"))
	eve.api(s.testFrontend, "POST", path+"/code", signin.ConfirmationCodeRequest{Confirmation: victims.Confirmation, Code: code}).want(400)
	eve.api(s.testFrontend, "POST", path+"/code", signin.ConfirmationCodeRequest{Confirmation: own.Confirmation, Code: code}).want(200)
}

func TestFreeTicketsAndTheWaitlistNeedTheChallenge(t *testing.T) {
	spec := pairSpec("evening")
	withPuzzle(&spec)
	box := &mailbox{}
	s := newTestCluster(t, spec).serve(withEmail(box), withPersons)
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	b.requestCheckout(s, h, annsDetails).wantError(403, "challenge_required")
	details := b.solved(s, map[string]any{"email": "ann@example.org", "name": "Ann"})
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", details).want(200).wantText(`"order"`)

	late := newBrowser(t)
	late.get(s, "/find")
	wish := map[string]any{"count": 1, "email": "ben@example.org"}
	late.api(s, "POST", "/api/v1/events/evening/waitlist", wish).wantError(403, "challenge_required")
	if len(box.all()) > 0 {
		t.Fatal("an email was sent without the challenge")
	}
	late.api(s, "POST", "/api/v1/events/evening/waitlist", late.solved(s, wish)).want(200)
}

func (s *ballotShop) verifiedRecord() *ballot.Report {
	s.t.Helper()
	report, err := ballot.Verify(bytes.NewReader(s.call(newBrowser(s.t), "GET", "/record", nil).want(200).body), ballot.Options{})
	must(s.t, err)
	return report
}

func TestStaffExcludeEntriesAndLookAfterTheWinners(t *testing.T) {
	s := newBallotShop(t, nil, pricedSpec()).another(behindProxy)
	entrants := map[string]*browser{}
	for i, address := range []string{"a@tout.example", "b@tout.example", "c@tout.example", "ann.lee@gmail.com", "ben@gmail.com"} {
		b := s.visitor(address)
		b.header.Set("X-Forwarded-For", fmt.Sprint("198.51.100.", i))
		s.put(b, twoTickets, "").want(200)
		entrants[address] = b
	}
	event := organizer.EventRef{Event: "evening"}
	group := call(s.testFrontend, organizer.GetReview, event).Items[0]
	if group.Label != "Email domain tout.example" || group.Entries != 3 {
		t.Fatalf("the review begins with %+v", group)
	}
	s.testFrontend.decide(group.Group, "banned")
	s.put(s.visitor("d@tout.example"), twoTickets, "").wantError(403, "buyer_banned")
	s.page(entrants["a@tout.example"], "/ballot").wantText("The organizer has excluded your entry")
	s.decide()
	s.awaitPage(newBrowser(t), "/ballot", "<dt>Excluded by the organizer</dt><dd>3</dd>")
	if r := s.verifiedRecord(); r.Entries != 5 || r.Banned != 3 || r.Winners != 2 {
		t.Errorf("the record: %+v", r)
	}

	ofBallot := organizer.BallotRequest{EventRef: event}
	find := func(address string) []organizer.Entrant {
		return call(s.testFrontend, organizer.FindEntrant, organizer.EntrantSearch{BallotRequest: ofBallot, Email: address}).Items
	}
	if found := find("annlee+x@gmail.com"); len(found) != 1 || found[0].Email != "ann.lee@gmail.com" || found[0].State != "offered" {
		t.Errorf("Ann's entry: %+v", found)
	}
	if found := find("b@tout.example"); len(found) != 1 || found[0].Obstacle != "buyer_banned" || len(find("eve@gmail.com")) > 0 {
		t.Errorf("an excluded entry: %+v", found)
	}
	ben := entrants["ben@gmail.com"]
	s.testFrontend = s.g.serve(s.money.payments, func(c *Config) { c.Persons = s.cfg.Persons })
	h := s.call(ben, "POST", "/offer", nil).want(200).hold()
	s.money.pay(ben.checkout(s.testFrontend, h, annsDetails).ClientSecret, "pm_card_visa")
	ben.confirm(s.testFrontend, h).wantPayment("sold")
	states := map[string]string{}
	for _, winner := range call(s.testFrontend, organizer.ListWinners, organizer.WinnersRequest{BallotRequest: ofBallot}).Items {
		states[winner.Email] = winner.State
	}
	if got := fmt.Sprint(states); got != "map[ann.lee@gmail.com:offered ben@gmail.com:bought]" {
		t.Errorf("the winners: %s", got)
	}

	countReminders := func() (count int) {
		call(s.testFrontend, organizer.RemindWinners, event)
		for range 5 {
			s.g.cluster.Advance(time.Second)
		}
		for effect, err := range conn.Of(s.g.client).Effects(t.Context(), s.g.event.Shard) {
			must(t, err)
			if effect.Reason == holdfast.NotificationBallotReminder {
				count++
			}
		}
		return count
	}
	if first, second := countReminders(), countReminders(); first != 1 || second != 1 {
		t.Errorf("%d reminders, and %d after a repeat", first, second)
	}
}

func TestAnOrganizerCannotDiscardADrawUnseen(t *testing.T) {
	sealed := func(change command.Command) *ballotShop {
		s := newBallotShop(t, nil, pairSpec("evening"))
		s.put(s.visitor("ann@example.org"), twoTickets, "").want(200)
		s.seal()
		must(t, conn.Of(s.g.client).Send(t.Context(), s.g.event, change))
		return s
	}
	sealed(&command.SetSale{State: holdfast.SalePaused}).decide()

	s := sealed(&command.CancelEvent{})
	s.g.awaitBallot(holdfast.BallotAbandoned)
	if r := s.verifiedRecord(); r.AbandonedAt.IsZero() || r.Drawn {
		t.Errorf("the record: %+v", r)
	}
}

// stalledWriter is a reader who takes nothing.
type stalledWriter struct {
	http.ResponseWriter
	ctx     context.Context
	stalled func()
}

func (w stalledWriter) Write([]byte) (int, error) {
	w.stalled()
	<-w.ctx.Done()
	return 0, w.ctx.Err()
}

func TestSlowReadersDoNotBlockTheRecord(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening")).another(behindProxy)
	s.g.addEntry(1, holdfast.BallotWish{Count: 2})
	s.seal()
	s.awaitPage(newBrowser(t), "/ballot", "The draw takes place on")
	ctx, cancel := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer cancel()
	for i := range 20 {
		r := httptest.NewRequestWithContext(ctx, "GET", s.base+"/api/v1/events/evening/ballot/record", nil)
		r.RemoteAddr = fmt.Sprintf("198.51.100.%d:1000", i/2)
		stalled := make(chan struct{})
		readers.Go(func() {
			defer func() { _ = recover() }() // the handler aborts the download
			s.Handler().ServeHTTP(stalledWriter{httptest.NewRecorder(), ctx, sync.OnceFunc(func() { close(stalled) })}, r)
		})
		<-stalled
	}
	s.verifiedRecord()
	third := s.call(browserAt(t, "198.51.100.1"), "GET", "/record", nil).want(429)
	if control := third.header.Get("Cache-Control"); control != httpcache.Never {
		t.Errorf("a refusal has Cache-Control %q", control)
	}
}

func TestWithheldCodesAppearInNoFormat(t *testing.T) {
	spec := pricedSpec()
	starts := time.Now().Add(10 * time.Hour)
	spec.Details.Starts.UnixMs = starts.UnixMilli()
	spec.CodesHoursBefore = 3
	w := newHandoverShopOf(t, spec, bestSeats(2))
	settings, _ := wallettest.Settings(t, "")
	keys, err := wallet.Read([]wallet.Settings{settings})
	must(t, err)
	s := w.s.g.serve(func(c *Config) {
		c.Persons = w.vault
		c.Wallets = keys
	})
	receipt, _ := w.emailTo("ann@example.org", "")
	w.press(w.link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.emailTo("bob@example.org", "is being transferred to you")
	bobs := w.ann.form(w.s, accept, accept, url.Values{"name": {"Bob"}}).want(303).header.Get("Location")
	received, _ := w.emailTo("bob@example.org", "Your ticket for")
	if receipt.Tickets != nil || received.Tickets != nil || !strings.Contains(receipt.Text, "Your QR codes will be available on") {
		t.Errorf("an email has a PDF, or reads:\n%s", receipt.Text)
	}

	b := newBrowser(t)
	check := func(withheld bool) {
		t.Helper()
		for link, ticket := range map[string]string{w.link: "1", bobs: "2"} {
			var listed orders.TicketsResponse
			b.api(s, "GET", apiOf(link, "/tickets"), nil).want(200).into(&listed)
			page := b.get(s, link).want(200)
			shown := []bool{listed.Tickets[0].Code != "", listed.CodesAtMs == 0, !page.has(`id="withheld"`), page.has("tickets.pdf"),
				b.get(s, below(link, "/tickets.pdf")).has("%PDF"), b.get(s, apiOf(link, "/tickets.pdf")).has("%PDF"),
				b.get(s, below(link, "/pass")+"&ticket="+ticket+"&wallet=apple").status == 200,
				b.get(s, below(link, "/pass")+"&ticket="+ticket+"&wallet=google").status == 303}
			if slices.Contains(shown, withheld) {
				t.Errorf("withheld %v, but for ticket %s the formats show: %v", withheld, ticket, shown)
			}
		}
	}
	w.s.g.clock.advance(starts.Add(-181 * time.Minute).Sub(w.s.g.clock.now()))
	check(true)
	w.s.g.clock.advance(2 * time.Minute)
	check(false)
}

func TestAFormerOwnersAccountTakesNoNewEvents(t *testing.T) {
	w := newTwoSellers(t, sandbox.Config{})
	var told []string
	operations := operation.New(operation.Config{DataClient: w.g.client, Payments: operation.Payments{Accounts: w.store},
		EmailAboutAccount: func(_ context.Context, owner holdfast.User, a organizer.PaymentAccount) {
			told = append(told, owner.Email+" "+a.Account+" "+a.FormerOwner)
		}})
	t.Cleanup(operations.Close)
	heir := holdfast.User{Organization: "acme", Email: "heir@example.org", Role: holdfast.RoleOwner}
	for _, user := range []holdfast.User{heir, {Organization: "acme", Email: "door@example.org", Role: holdfast.RoleSupport}} {
		must(t, conn.Of(w.g.client).SubmitToDirectory(t.Context(), &command.PutUser{User: user}))
	}
	owner := operations.As([]holdfast.User{heir}, "")
	const paid = "checkout: {mode: test, account: acct_acme}\n"
	file := func(name, more string) organizer.EventFile {
		return organizer.EventFile{File: more + "name: " + name + `
currency: eur
starts: 2091-06-02T21:00:00Z
tiers: [{name: A, price: "0.00"}]
sections: [{name: Floor, tier: A, capacity: 10}]`}
	}
	create := func(name, more string) error {
		_, err := organizer.CreateEvent.Call(t.Context(), owner, file(name, more))
		return err
	}
	change := func(name, more string) error {
		update := organizer.EventUpdate{EventFile: file(name, more), Version: 1}
		update.Event = name
		_, err := organizer.UpdateEvent.Call(t.Context(), owner, update)
		return err
	}
	must(t, errors.Join(create("before", paid), create("free", "")))
	_, err := organizer.RemoveUser.Call(t.Context(), owner, organizer.UserRef{Email: "owner@example.org"})
	must(t, err)
	if got := fmt.Sprint(told); got != "[heir@example.org acct_acme owner@example.org]" {
		t.Errorf("the emails: %s", got)
	}
	_, copying := organizer.CopyShow.Call(t.Context(), owner, organizer.ShowCopy{EventRef: organizer.EventRef{Event: "before"},
		Name: "copy", Starts: []string{"2091-07-02T21:00:00Z"}})
	for way, err := range map[string]error{"a new event": create("meanwhile", paid), "a change": change("free", paid), "a copy": copying} {
		if err == nil || !strings.Contains(err.Error(), "no longer an owner") {
			t.Errorf("%s: %v", way, err)
		}
	}
	must(t, change("before", paid+"title: It keeps its account\n"))
	account := organizer.PaymentAccountRef{Account: "acct_acme"}
	if _, err := organizer.ConfirmPaymentAccount.Call(t.Context(), w.bolt.owner, account); err == nil || errors.Is(err, holdfast.Unavailable) {
		t.Errorf("another organization confirms the account: %v", err)
	}
	for range 2 {
		_, err = organizer.ConfirmPaymentAccount.Call(t.Context(), owner, account)
		must(t, err)
	}
	must(t, create("afterwards", paid))
}
