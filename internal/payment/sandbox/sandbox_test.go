package sandbox_test

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A bank is a test fixture: a payment sandbox and a Stripe client, connected in memory.
type bank struct {
	*sandbox.Server
	t      testing.TB
	client *stripe.Client
	holds  byte
}

func open(t testing.TB, cfg sandbox.Config) *bank {
	t.Helper()
	s, err := sandbox.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	secret, _ := s.Keys()
	client, err := stripe.New(stripe.Config{
		APIKey:         secret,
		BaseURL:        "http://sandbox",
		Transport:      s.Transport(),
		Now:            s.Now,
		WebhookSecrets: []payment.Secret{payment.NewSecret("whsec_1")},
		Methods:        payment.Methods{"card", "ideal", "sepa_debit"},
	})
	if err != nil {
		t.Fatal(err)
	}
	return &bank{Server: s, t: t, client: client}
}

func (b *bank) key() payment.Key {
	b.holds++
	return payment.Key{Cluster: "test", RestoreEpoch: 1, Event: 1, Hold: holdfast.HoldID{b.holds}, Attempt: 1}
}

func (b *bank) intent(amount int64) payment.CreateRequest {
	return payment.CreateRequest{
		Key:           b.key(),
		Amount:        holdfast.Money{AmountMinor: amount, Currency: "eur"},
		CaptureMethod: holdfast.CaptureManual,
		FirstSentAt:   b.Now(),
	}
}

func (b *bank) create(in payment.CreateRequest) payment.Payment {
	b.t.Helper()
	p, err := b.client.Create(b.t.Context(), in)
	b.must(err)
	return p
}

func (b *bank) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bank) act(p payment.Payment) payment.Operation {
	return payment.Operation{Payment: p.Ref, Key: p.Key, Amount: p.Amount, FirstSentAt: b.Now()}
}

func (b *bank) refund(p payment.Payment, effect holdfast.EffectID, amount int64) payment.Operation {
	act := b.act(p)
	act.Effect = effect
	act.Amount.AmountMinor = amount
	return act
}

// paid creates a payment and confirms it with the given test payment method.
func (b *bank) paid(method string) payment.Payment {
	b.t.Helper()
	p := b.create(b.intent(100_00))
	b.must(b.Act(p.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: method}))
	return p
}

func (b *bank) captured(method string) payment.Payment {
	b.t.Helper()
	p := b.paid(method)
	p, err := b.client.Capture(b.t.Context(), b.act(p))
	b.must(err)
	return p
}

func (b *bank) look(p payment.Payment) payment.Payment {
	b.t.Helper()
	p, err := b.client.Fetch(b.t.Context(), p.Ref)
	b.must(err)
	return p
}

func (b *bank) is(p payment.Payment, want payment.Status) payment.Payment {
	b.t.Helper()
	p = b.look(p)
	if p.Status != want {
		b.t.Fatalf("%s is %s, want %s", p.Ref, p.Status, want)
	}
	return p
}

// The send method submits a form directly to the sandbox, bypassing the Stripe client. It returns the response and its
// body.
func (b *bank) send(method, address string, form url.Values, header http.Header) (*http.Response, string) {
	b.t.Helper()
	r, err := http.NewRequestWithContext(b.t.Context(), method, address, strings.NewReader(form.Encode()))
	b.must(err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	maps.Copy(r.Header, header)
	answer, err := b.Transport().RoundTrip(r)
	b.must(err)
	body, err := io.ReadAll(answer.Body)
	b.must(err)
	return answer, string(body)
}

// actionURL returns the API's address for an action on a payment, such as "confirm".
func actionURL(p payment.Payment, action string) string {
	return "http://sandbox/v1/payment_intents/" + string(p.Ref) + "/" + action
}

func TestPaymentMethods(t *testing.T) {
	b := open(t, sandbox.Config{})
	b.is(b.paid("pm_card_visa"), payment.StatusAuthorised)
	b.is(b.paid("4242 4242 4242 4242"), payment.StatusAuthorised)

	late := b.paid("pm_sandbox_late")
	b.is(late, payment.StatusProcessing)
	if _, err := b.client.Void(t.Context(), b.act(late)); payment.KindOf(err) != payment.WrongState {
		t.Errorf("a payment that the bank still processes was cancelled: %v", err)
	}
	never := b.paid("pm_sandbox_lateDecline")
	b.Advance(20 * time.Second)
	b.is(late, payment.StatusAuthorised)
	if p := b.is(never, payment.StatusOpen); p.LastFailure.Code != "card_declined" {
		t.Errorf("failed with %+v, want p.LastFailure.Code = %q", p.LastFailure, "card_declined")
	}
	if _, err := b.client.Void(t.Context(), b.act(late)); err != nil {
		t.Errorf("the payment cannot be cancelled after the bank has answered: %v", err)
	}

	for act, want := range map[sandbox.Act]payment.Status{sandbox.ActAuthenticate: payment.StatusAuthorised, sandbox.ActAbandon: payment.StatusOpen} {
		p := b.paid("pm_card_authenticationRequired")
		b.is(p, payment.StatusRequiresAction)
		b.must(b.Act(p.Ref, act, sandbox.ActArguments{}))
		b.is(p, want)
	}
	second := b.paid("pm_card_authenticationRequiredChargeDeclinedInsufficientFunds")
	b.must(b.Act(second.Ref, sandbox.ActAuthenticate, sandbox.ActArguments{}))
	if p := b.is(second, payment.StatusOpen); p.LastFailure.DeclineCode != "insufficient_funds" {
		t.Errorf("failed with %+v, want p.LastFailure.DeclineCode = %q", p.LastFailure, "insufficient_funds")
	}

	broke := b.paid("pm_sandbox_captureFail")
	for range 2 {
		if _, err := b.client.Capture(t.Context(), b.act(broke)); payment.KindOf(err) != payment.Declined {
			t.Errorf("a capture that must fail: %v", err)
		}
	}
	_, err := b.client.Void(t.Context(), b.act(broke))
	b.must(err)
}

func TestImmediateCaptureMethods(t *testing.T) {
	b := open(t, sandbox.Config{})
	for method, want := range map[string]payment.Status{"pm_sandbox_ideal": payment.StatusRequiresAction, "pm_sandbox_debit": payment.StatusProcessing, "pm_sandbox_debitFail": payment.StatusProcessing} {
		in := b.intent(100_00)
		manual := b.create(in)
		if err := b.Act(manual.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: method}); err == nil {
			t.Errorf("%s was authorised with manual capture, which it does not support", method)
		}
		in.Key = b.key()
		in.CaptureMethod = holdfast.CaptureAutomatic
		p := b.create(in)
		b.must(b.Act(p.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: method}))
		b.is(p, want)
		if want == payment.StatusRequiresAction {
			b.must(b.Act(p.Ref, sandbox.ActAuthenticate, sandbox.ActArguments{}))
		}
		b.Advance(time.Minute)
		if method == "pm_sandbox_debitFail" {
			b.is(p, payment.StatusOpen)
		} else if got := b.is(p, payment.StatusCaptured); got.CapturedMinor != 100_00 {
			t.Errorf("%s captured %d, want 10000", method, got.CapturedMinor)
		}
	}
}

func TestAuthorisationsExpire(t *testing.T) {
	b := open(t, sandbox.Config{})
	week := b.paid("pm_card_visa")
	short := b.paid("pm_sandbox_shortAuthorisation")
	before := b.look(short).CaptureBefore
	b.Advance(before.Sub(b.Now()) + time.Second)
	b.is(short, payment.StatusCancelled)
	b.is(week, payment.StatusAuthorised)
	if _, err := b.client.Capture(t.Context(), b.act(short)); payment.KindOf(err) != payment.WrongState {
		t.Errorf("a payment that had ended was captured: %v", err)
	}
	b.Advance(7 * 24 * time.Hour)
	b.is(week, payment.StatusCancelled)
}

func TestRefundStates(t *testing.T) {
	b := open(t, sandbox.Config{})
	for method, course := range map[string][2]payment.RefundStatus{
		"pm_card_visa": {payment.RefundDone, payment.RefundDone}, "pm_card_pendingRefund": {payment.RefundPending, payment.RefundDone},
		"pm_card_refundFail": {payment.RefundDone, payment.RefundFailed}, "pm_sandbox_refundPendingFail": {payment.RefundPending, payment.RefundFailed},
	} {
		p := b.captured(method)
		r, err := b.client.Refund(t.Context(), b.refund(p, 5, 40_00))
		b.must(err)
		if r.Status != course[0] || b.look(p).RefundedMinor != 40_00 {
			t.Errorf("%s: the refund begins as %v, refunded %d; want r.Status = %v, b.look(p).RefundedMinor = 4000",
				method, r.Status, b.look(p).RefundedMinor, course[0])
		}
		b.Advance(30 * time.Second)
		all, err := b.client.Refunds(t.Context(), p.Ref)
		b.must(err)
		if len(all) != 1 || all[0].Status != course[1] || all[0].Effect != 5 {
			t.Errorf("%s: the refund ends as %+v", method, all)
		}
		want := int64(40_00)
		if course[1] == payment.RefundFailed {
			// A failed refund does not count, so the full amount can still be refunded.
			_, err := b.client.Refund(t.Context(), b.refund(p, 6, 100_00))
			b.must(err)
			want = 100_00
		}
		if got := b.look(p).RefundedMinor; got != want {
			t.Errorf("%s: refunded %d, want %d", method, got, want)
		}
		again, err := b.client.Refund(t.Context(), b.refund(p, 5, 40_00))
		b.must(err)
		if again.Ref != r.Ref || again.Status != course[1] {
			t.Errorf("%s: repeated, the refund is %+v", method, again)
		}
	}
}

func TestDisputes(t *testing.T) {
	b := open(t, sandbox.Config{})
	p := b.captured("pm_card_createDispute")
	if got := b.look(p); got.Disputed {
		t.Errorf("disputed at once: %+v", got)
	}
	b.Advance(30 * time.Second)
	if got := b.look(p).Disputes[0]; got != (holdfast.Dispute{ID: got.ID, State: holdfast.DisputeOpened, AmountMinor: 100_00}) {
		t.Errorf("the dispute is %+v, want %+v",
			got, holdfast.Dispute{ID: got.ID, State: holdfast.DisputeOpened, AmountMinor: 100_00})
	}
	_, err := b.client.Refund(t.Context(), b.refund(p, 1, 1_00))
	if got := payment.KindOf(err); got != payment.WrongState {
		t.Errorf("a disputed payment was refunded: %v; got %v, want %v", err, got, payment.WrongState)
	}
	b.must(b.Act(p.Ref, sandbox.ActWinDispute, sandbox.ActArguments{}))
	if got := b.look(p).Disputes[0].State; got != holdfast.DisputeWon {
		t.Errorf("after the dispute was won the payment is %v, want %v", got, holdfast.DisputeWon)
	}
	if _, err := b.client.Refund(t.Context(), b.refund(p, 1, 1_00)); err != nil {
		t.Errorf("the refund after the dispute was won: %v", err)
	}
	lost := b.captured("pm_card_visa")
	b.must(b.Act(lost.Ref, sandbox.ActDispute, sandbox.ActArguments{}))
	b.must(b.Act(lost.Ref, sandbox.ActLoseDispute, sandbox.ActArguments{}))
	if got := b.look(lost).Disputes[0].State; got != holdfast.DisputeLost {
		t.Errorf("after the dispute was lost the payment is %v, want %v", got, holdfast.DisputeLost)
	}
}

func TestAdminChangesPayments(t *testing.T) {
	b := open(t, sandbox.Config{})
	p := b.paid("pm_card_visa")
	b.must(b.Act(p.Ref, sandbox.ActCancel, sandbox.ActArguments{}))
	b.is(p, payment.StatusCancelled)
	p = b.captured("pm_card_visa")
	b.must(b.Act(p.Ref, sandbox.ActRefund, sandbox.ActArguments{AmountMinor: 30_00}))
	all, err := b.client.Refunds(t.Context(), p.Ref)
	b.must(err)
	if len(all) != 1 || all[0].Effect != 0 || !all[0].Key.IsZero() || b.look(p).RefundedMinor != 30_00 {
		t.Errorf("the manual refund is %+v", all)
	}
	if err := b.Act(p.Ref, sandbox.ActCancel, sandbox.ActArguments{}); err == nil {
		t.Error("a captured payment was cancelled")
	}
}

func TestListsArePaginated(t *testing.T) {
	b := open(t, sandbox.Config{ReadsPerSecond: 10_000, WritesPerSecond: 10_000})
	from := b.Now()
	var made []payment.Ref
	for range 250 {
		made = append(made, b.create(b.intent(10_00)).Ref)
		b.Advance(time.Second)
	}
	var seen []payment.Ref
	pages := 0
	for after := payment.Cursor(""); pages == 0 || after != ""; pages++ {
		page, err := b.client.List(t.Context(), payment.TimeRange{From: from, To: b.Now()}, after)
		b.must(err)
		for _, p := range page.Payments {
			seen = append(seen, p.Ref)
		}
		after = page.Next
		b.create(b.intent(10_00)) // a payment created between two pages must not disturb the paging
	}
	if len(seen) < 250 || pages != 3 || seen[0] != made[249] || seen[249] != made[0] {
		t.Errorf("%d payments in %d pages, from %s to %s", len(seen), pages, seen[0], seen[len(seen)-1])
	}
	page, err := b.client.List(t.Context(),
		payment.TimeRange{From: from.Add(100 * time.Second), To: from.Add(109 * time.Second)}, "")
	b.must(err)
	if len(page.Payments) < 9 || len(page.Payments) > 11 {
		t.Errorf("%d payments in ten seconds; want len(page.Payments) >= 9, len(page.Payments) <= 11",
			len(page.Payments))
	}
}

func TestStateSurvivesRestart(t *testing.T) {
	cfg := sandbox.Config{
		Journal:        filepath.Join(t.TempDir(), "books.jsonl"),
		SecretKey:      payment.NewSecret("sk_test_1"),
		PublishableKey: payment.NewSecret("pk_test_1"),
	}
	b := open(t, cfg)
	late := b.paid("pm_sandbox_late")
	refunded := b.captured("pm_card_refundFail")
	made, err := b.client.Refund(t.Context(), b.refund(refunded, 1, 10_00))
	b.must(err)
	b.Advance(time.Second)
	before := b.Payments()
	now := b.Now()
	b.must(b.Close())

	// Append half a line to the journal, as a crash during a write would.
	f, err := os.OpenFile(cfg.Journal, os.O_APPEND|os.O_WRONLY, 0)
	b.must(err)
	_, err = f.WriteString(`{"intent":{"id":"pi_half`)
	b.must(err)
	b.must(f.Close())

	next := open(t, cfg)
	if after := next.Payments(); len(after) != len(before) || after[0] != before[0] || after[1] != before[1] {
		t.Errorf("the payments were %+v before the restart and are %+v", before, after)
	}
	if next.Now().Before(now) {
		t.Error("the clock moved backwards")
	}
	again, err := next.client.Refund(t.Context(), b.refund(refunded, 1, 10_00))
	b.must(err)
	if again.Ref != made.Ref {
		t.Errorf("the key of a refund was forgotten, and the refund made twice: got %q, want %q", again.Ref, made.Ref)
	}
	next.Advance(time.Minute)
	next.is(late, payment.StatusAuthorised)
	if got := next.look(refunded).RefundedMinor; got != 0 {
		t.Errorf("the refund that must fail succeeded: refunded %d", got)
	}
	next.holds = b.holds
	if p := next.create(next.intent(10_00)); p.Ref == late.Ref || p.Ref == refunded.Ref {
		t.Error("an ID was used twice")
	}
}

func TestInvalidConfigurations(t *testing.T) {
	for name, cfg := range map[string]sandbox.Config{
		"a live key":                 {SecretKey: payment.NewSecret("sk_live_1")},
		"a live publishable key":     {PublishableKey: payment.NewSecret("pk_live_1")},
		"a journal with random keys": {Journal: filepath.Join(t.TempDir(), "x")},
		"an unknown fault":           {FaultsPerMille: map[sandbox.FaultKind]uint32{"explode": 1}},
		"too many endpoints":         {Endpoints: make([]sandbox.Endpoint, 17)},
	} {
		if s, err := sandbox.New(cfg); err == nil {
			s.Close()
			t.Errorf("%s is accepted", name)
		}
	}
}

// A test card makes the simulated bank authorise a payment after 20 seconds. The payment's status must change at that
// time, without a request to trigger the change.
func TestScheduledChangesHappenWithoutRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t, sandbox.Config{})
		p := b.paid("pm_sandbox_late")
		time.Sleep(19 * time.Second)
		b.is(p, payment.StatusProcessing)
		time.Sleep(time.Second)
		b.is(p, payment.StatusAuthorised)
	})
}

func TestBrowserConfirmsPayment(t *testing.T) {
	b := open(t, sandbox.Config{})
	_, publishable := b.Keys()
	p := b.create(b.intent(50_00))
	fromShop := http.Header{"Origin": {"https://tickets.example"}}
	post := func(form url.Values) (int, map[string]any, http.Header) {
		t.Helper()
		answer, body := b.send(http.MethodPost, actionURL(p, "confirm"), form, fromShop)
		var object map[string]any
		b.must(json.Unmarshal([]byte(body), &object))
		return answer.StatusCode, object, answer.Header
	}
	card := url.Values{
		"key": {
			publishable.Reveal(),
		},
		"client_secret":             {p.ClientSecret.Reveal()},
		"payment_method_data[type]": {"card"},
		"payment_method_data[card][number]": {
			"4000 0000 0000 0002",
		},
		"payment_method_data[card][exp_month]": {"12"},
		"payment_method_data[card][exp_year]":  {"30"},
		"payment_method_data[card][cvc]":       {"123"},
		"return_url":                           {"https://tickets.example/back"},
	}
	status, object, header := post(card)
	if status != http.StatusPaymentRequired || object["error"].(map[string]any)["code"] != "card_declined" ||
		header.Get("Access-Control-Allow-Origin") != "*" {
		t.Errorf("a declined card: %d %v %v", status, object, header)
	}
	if shown := object["error"].(map[string]any)["payment_intent"].(map[string]any); shown["metadata"] != nil {
		t.Errorf("a browser gets metadata: %v", shown)
	}
	card.Set("payment_method_data[card][number]", "4000 0027 6000 3184")
	status, object, _ = post(card)
	if status != http.StatusOK || object["status"] != "requires_action" {
		t.Fatalf("a card that needs action: %d %v", status, object)
	}
	bankPage := object["next_action"].(map[string]any)["redirect_to_url"].(map[string]any)["url"].(string)
	if _, page := b.send(http.MethodGet, bankPage, nil, nil); !strings.Contains(page, "50.00 EUR") {
		t.Errorf("the page of the bank is %s, want it to contain %q", page, "50.00 EUR")
	}
	answer, _ := b.send(http.MethodPost, bankPage, url.Values{"answer": {"yes"}}, nil)
	back, err := url.Parse(answer.Header.Get("Location"))
	b.must(err)
	if answer.StatusCode != http.StatusSeeOther || back.Host != "tickets.example" ||
		back.Query().Get("redirect_status") != "succeeded" {
		t.Errorf("the buyer is redirected to %v (%d)", back, answer.StatusCode)
	}
	b.is(p, payment.StatusAuthorised)

	for name, change := range map[string][2]string{"no client secret": {"client_secret", ""}, "another's": {"client_secret", "pi_x_secret_y"}, "another key": {"key", "pk_test_other"}} {
		wrong := maps.Clone(card)
		wrong.Set(change[0], change[1])
		if status, object, _ := post(wrong); status != http.StatusNotFound && status != http.StatusUnauthorized {
			t.Errorf("%s: %d %v", name, status, object)
		}
	}
	capture := url.Values{"key": {publishable.Reveal()}, "client_secret": {p.ClientSecret.Reveal()}}
	answer, _ = b.send(http.MethodPost, actionURL(p, "capture"), capture, nil)
	if answer.StatusCode != http.StatusUnauthorized {
		t.Errorf("a browser captured: %d, want %v", answer.StatusCode, http.StatusUnauthorized)
	}
}

// A buyer who has come back from the bank's page with the browser's button can pay in another way.
func TestAPaymentThatWaitsForAuthenticationCanBeConfirmedAgain(t *testing.T) {
	b := open(t, sandbox.Config{})
	p := b.is(b.paid("pm_card_authenticationRequired"), payment.StatusRequiresAction)
	b.must(b.Act(p.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: "pm_card_visa"}))
	b.is(p, payment.StatusAuthorised)
}

func TestTheSandboxKeepsNoRequestThroughItsReturnURL(t *testing.T) {
	const payments, padBytes = 10, 60_000
	b := open(t, sandbox.Config{})
	secret, _ := b.Keys()
	form := url.Values{"key": {secret.Reveal()}, "payment_method": {"pm_card_visa"}, "return_url": {"x"},
		"pad": {strings.Repeat("a", padBytes)}}
	heapBytes := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	pay := func() {
		if answer, body := b.send("POST", actionURL(b.create(b.intent(100_00)), "confirm"), form, nil); answer.StatusCode != 200 {
			t.Fatalf("got %d %s, want 200", answer.StatusCode, body)
		}
	}
	pay() // fills the caches of the JSON encoder and of Stripe's library
	before := heapBytes()
	for range payments {
		pay()
	}
	if got := (heapBytes() - before) / payments; got > padBytes/2 {
		t.Errorf("the sandbox keeps %d bytes for each payment, want at most %d", got, padBytes/2)
	}
}

// A browser needs no secret key to confirm a payment, and the sandbox keeps something of each confirmation.
func TestWhatBrowsersMakeTheSandboxKeepIsBounded(t *testing.T) {
	b := open(t, sandbox.Config{PaymentsMax: 1})
	p := b.create(b.intent(100_00))
	secret, _ := b.Keys()
	confirm := func(returnURL string) int {
		form := url.Values{"key": {secret.Reveal()}, "payment_method": {"pm_card_visa_chargeDeclined"}, "return_url": {returnURL}}
		answer, _ := b.send("POST", actionURL(p, "confirm"), form, nil)
		return answer.StatusCode
	}
	if got := confirm("https://shop.test/" + strings.Repeat("a", 3000)); got != http.StatusBadRequest {
		t.Errorf("a long return_url: got %d, want 400", got)
	}
	for i, want := range []int{402, 402, 402, 503} {
		if got := confirm("https://shop.test/"); got != want {
			t.Errorf("confirmation %d: got %d, want %d", i+1, got, want)
		}
	}
	if answer, _ := b.send("POST", "http://sandbox/v1/payment_intents",
		url.Values{"key": {secret.Reveal()}, "amount": {"10000"}, "currency": {"eur"}}, nil); answer.StatusCode != 503 {
		t.Errorf("a second payment: got %d, want 503", answer.StatusCode)
	}
}
