// Package paymenttest is the conformance suite for implementations of payment.Provider. This package's own tests run
// the suite against the sandbox and, if an API key is configured, against Stripe's test mode. They also validate our
// requests against Stripe's OpenAPI specification.
package paymenttest

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// Fixture is a provider to test, with a simulated buyer.
type Fixture struct {
	Provider payment.Provider
	// Pay acts as the buyer's browser: it pays with one of Stripe's test payment methods.
	Pay func(ctx context.Context, p payment.Payment, method string) error
	Now func() time.Time
}

// NewKey returns a payment key for a random hold.
func NewKey() payment.Key {
	key := payment.Key{Cluster: "conformance", RestoreEpoch: 1, Event: 7, Attempt: 1}
	_, _ = rand.Read(key.Hold[:]) // never fails
	return key
}

// Run runs the conformance tests for a payment provider. It calls open to get a new Fixture for each test.
func Run(t *testing.T, open func(t *testing.T) Fixture) {
	for name, test := range map[string]func(*testing.T, Fixture){
		"authorised, captured, refunded":                 testCapture,
		"a key makes one payment":                        testOneKey,
		"a void is final":                                testVoid,
		"a declined buyer tries again":                   testDecline,
		"immediate capture":                              testImmediateCapture,
		"payments are found by key and time":             testFind,
		"invalid requests are refused":                   testRefused,
		"currencies without two decimals":                testCurrencies,
		"operations of unknown age read the state first": testOldOperations,
		"one refund for each effect":                     testRefundOnce,
	} {
		t.Run(name, func(t *testing.T) {
			f := open(t)
			if f.Now == nil {
				f.Now = time.Now
			}
			test(t, f)
		})
	}
}

func eur(amount int64) holdfast.Money {
	return holdfast.Money{AmountMinor: amount, Currency: "eur"}
}

func (f Fixture) create(t *testing.T, amount holdfast.Money, capture holdfast.CaptureMethod) payment.Payment {
	t.Helper()
	p, err := f.Provider.Create(t.Context(), payment.CreateRequest{
		Key:           NewKey(),
		Amount:        amount,
		CaptureMethod: capture,
		FirstSentAt:   f.Now(),
	})
	must(t, err)
	if p.Status != payment.StatusOpen || p.Amount != amount || p.CaptureMethod != capture ||
		p.Mode != f.Provider.Mode() ||
		p.ClientSecret.IsZero() {
		t.Fatalf("created %+v, want an open payment of %v with capture %v, mode %v and a client secret",
			p, amount, capture, f.Provider.Mode())
	}
	return p
}

func (f Fixture) pay(t *testing.T, p payment.Payment, method string) {
	t.Helper()
	must(t, f.Pay(t.Context(), p, method))
}

func (f Fixture) operation(p payment.Payment) payment.Operation {
	return payment.Operation{Payment: p.Ref, Key: p.Key, Amount: p.Amount, FirstSentAt: f.Now()}
}

// wantPayment fetches a payment and checks its state and amounts.
func (f Fixture) wantPayment(
	t *testing.T, ref payment.Ref, status payment.Status, captured, refunded int64,
) payment.Payment {
	t.Helper()
	p, err := f.Provider.Fetch(t.Context(), ref)
	must(t, err)
	if p.Status != status || p.CapturedMinor != captured || p.RefundedMinor != refunded {
		t.Fatalf("%s is %s, captured %d, refunded %d; want %s, %d, %d",
			ref, p.Status, p.CapturedMinor, p.RefundedMinor, status, captured, refunded)
	}
	return p
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, kind payment.ErrorKind) *payment.Error {
	t.Helper()
	var e *payment.Error
	if !errors.As(err, &e) || e.Kind != kind {
		t.Fatalf("got %v, want %v", err, kind)
	}
	return e
}

func testCapture(t *testing.T, f Fixture) {
	p := f.create(t, eur(12_50), holdfast.CaptureManual)
	f.pay(t, p, "pm_card_visa")
	p = f.wantPayment(t, p.Ref, payment.StatusAuthorised, 0, 0)
	if left := p.CaptureBefore.Sub(f.Now()); left < 24*time.Hour {
		t.Errorf("the authorisation ends in %v, want at least %v", left, 24*time.Hour)
	}
	for range 2 {
		got, err := f.Provider.Capture(t.Context(), f.operation(p))
		must(t, err)
		if got.Status != payment.StatusCaptured || got.CapturedMinor != 12_50 {
			t.Fatalf("captured %+v; want got.Status = %v, got.CapturedMinor = 1250", got, payment.StatusCaptured)
		}
	}
	_, err := f.Provider.Void(t.Context(), f.operation(p))
	if e := wantError(t, err, payment.WrongState); e.Payment == nil || e.Payment.CapturedMinor != 12_50 {
		t.Errorf("the error %q has the payment %+v, want 1250 captured", err, e.Payment)
	}
	f.wantPayment(t, p.Ref, payment.StatusCaptured, 12_50, 0)
}

func testOneKey(t *testing.T, f Fixture) {
	p := f.create(t, eur(20_00), holdfast.CaptureManual)
	in := payment.CreateRequest{Key: p.Key, Amount: p.Amount, CaptureMethod: p.CaptureMethod, FirstSentAt: f.Now()}
	again, err := f.Provider.Create(t.Context(), in)
	must(t, err)
	if again.Ref != p.Ref || again.ClientSecret != p.ClientSecret {
		t.Errorf("the key made %s and %s; got again.ClientSecret = %+v; want again.Ref = %q, again.ClientSecret = %+v",
			p.Ref, again.Ref, again.ClientSecret, p.Ref, p.ClientSecret)
	}
	f.pay(t, p, "pm_card_visa")
	again, err = f.Provider.Create(t.Context(), in)
	must(t, err)
	if again.Status != payment.StatusAuthorised {
		t.Errorf("a repeated create returned the state %s, but the payment is authorised, want %v",
			again.Status, payment.StatusAuthorised)
	}
	in.Amount = eur(21_00)
	_, err = f.Provider.Create(t.Context(), in)
	wantError(t, err, payment.IdempotencyConflict)
	_, err = f.Provider.Void(t.Context(), f.operation(p))
	must(t, err)
}

func testVoid(t *testing.T, f Fixture) {
	for _, method := range []string{"", "pm_card_visa"} {
		p := f.create(t, eur(9_00), holdfast.CaptureManual)
		if method != "" {
			f.pay(t, p, method)
		}
		for range 2 {
			got, err := f.Provider.Void(t.Context(), f.operation(p))
			must(t, err)
			if got.Status != payment.StatusCancelled {
				t.Fatalf("voided %+v, want got.Status = %v", got, payment.StatusCancelled)
			}
		}
		if err := f.Pay(t.Context(), p, "pm_card_visa"); err == nil {
			t.Error("a void payment was paid")
		}
		_, err := f.Provider.Capture(t.Context(), f.operation(p))
		if e := wantError(t, err, payment.WrongState); e.Payment == nil || e.Payment.Status != payment.StatusCancelled {
			t.Errorf("the error %q has the payment %+v, want it cancelled", err, e.Payment)
		}
		_, err = f.Provider.Refund(t.Context(), payment.Operation{
			Payment:     p.Ref,
			Key:         p.Key,
			Amount:      p.Amount,
			Effect:      1,
			FirstSentAt: f.Now(),
		})
		if kind := payment.KindOf(err); kind != payment.WrongState && kind != payment.Invalid {
			t.Errorf("the refund of a void payment: %v", err)
		}
		f.wantPayment(t, p.Ref, payment.StatusCancelled, 0, 0)
	}
}

func testDecline(t *testing.T, f Fixture) {
	p := f.create(t, eur(30_00), holdfast.CaptureManual)
	if err := f.Pay(t.Context(), p, "pm_card_visa_chargeDeclined"); err == nil {
		t.Error("a declined card paid")
	}
	p = f.wantPayment(t, p.Ref, payment.StatusOpen, 0, 0)
	if p.LastFailure.Code != "card_declined" || p.LastFailure.DeclineCode != "generic_decline" {
		t.Errorf("the failure is %+v; want p.LastFailure.Code = %q, p.LastFailure.DeclineCode = %q",
			p.LastFailure, "card_declined", "generic_decline")
	}
	_, err := f.Provider.Capture(t.Context(), f.operation(p))
	wantError(t, err, payment.WrongState)
	f.pay(t, p, "pm_card_visa")
	f.wantPayment(t, p.Ref, payment.StatusAuthorised, 0, 0)
	_, err = f.Provider.Void(t.Context(), f.operation(p))
	must(t, err)
}

func testImmediateCapture(t *testing.T, f Fixture) {
	p := f.create(t, eur(15_00), holdfast.CaptureAutomatic)
	f.pay(t, p, "pm_card_visa")
	f.wantPayment(t, p.Ref, payment.StatusCaptured, 15_00, 0)
	_, err := f.Provider.Void(t.Context(), f.operation(p))
	wantError(t, err, payment.WrongState)
	got, err := f.Provider.Capture(t.Context(), f.operation(p))
	must(t, err)
	if got.Status != payment.StatusCaptured {
		t.Errorf("captured %+v, want got.Status = %v", got, payment.StatusCaptured)
	}
}

func testFind(t *testing.T, f Fixture) {
	p := f.create(t, eur(10_00), holdfast.CaptureManual)
	other := f.create(t, eur(11_00), holdfast.CaptureManual)
	span := payment.TimeRange{From: p.Created.Add(-time.Minute), To: other.Created.Add(time.Minute)}
	found, err := f.Provider.Find(t.Context(), p.Key)
	must(t, err)
	if len(found) != 1 || found[0].Ref != p.Ref || found[0].Key != p.Key {
		t.Errorf("found %+v; want len(found) = 1, found[0].Ref = %q, found[0].Key = %+v", found, p.Ref, p.Key)
	}
	found, err = f.Provider.Find(t.Context(), NewKey())
	must(t, err)
	if len(found) != 0 {
		t.Errorf("an unused key has payments: %+v, want len(found) = 0", found)
	}
	seen := map[payment.Ref]bool{}
	for after := payment.Cursor(""); ; {
		page, err := f.Provider.List(t.Context(), span, after)
		must(t, err)
		for _, in := range page.Payments {
			if seen[in.Ref] {
				t.Fatalf("%s is listed twice", in.Ref)
			}
			seen[in.Ref] = true
		}
		if after = page.Next; after == "" {
			break
		}
	}
	if !seen[p.Ref] || !seen[other.Ref] {
		t.Error("the list is not complete")
	}
}

func testRefused(t *testing.T, f Fixture) {
	if _, err := f.Provider.Account(t.Context()); err != nil {
		t.Errorf("account: %v", err)
	}
	_, err := f.Provider.Fetch(t.Context(), "pi_3AAAAAAAAAAAAAAAAAAAAAAA")
	wantError(t, err, payment.NotFound)
	_, err = f.Provider.Fetch(t.Context(), "pi_/../refunds")
	wantError(t, err, payment.Invalid)
	_, err = f.Provider.Void(t.Context(), payment.Operation{
		Payment:     "pi_3AAAAAAAAAAAAAAAAAAAAAAA",
		Key:         NewKey(),
		FirstSentAt: f.Now(),
	})
	wantError(t, err, payment.NotFound)
	for name, in := range map[string]payment.CreateRequest{
		"below the minimum":             {Key: NewKey(), Amount: eur(49), CaptureMethod: holdfast.CaptureManual, FirstSentAt: f.Now()},
		"nothing":                       {Key: NewKey(), Amount: eur(0), CaptureMethod: holdfast.CaptureManual, FirstSentAt: f.Now()},
		"no currency":                   {Key: NewKey(), Amount: holdfast.Money{AmountMinor: 100}, CaptureMethod: holdfast.CaptureManual, FirstSentAt: f.Now()},
		"three decimals":                {Key: NewKey(), Amount: holdfast.Money{AmountMinor: 10_001, Currency: "kwd"}, CaptureMethod: holdfast.CaptureManual, FirstSentAt: f.Now()},
		"no capture method":             {Key: NewKey(), Amount: eur(100), CaptureMethod: 9, FirstSentAt: f.Now()},
		"no time":                       {Key: NewKey(), Amount: eur(100), CaptureMethod: holdfast.CaptureManual},
		"a colon in the cluster's name": {Key: payment.Key{Cluster: "a:b"}, Amount: eur(100), CaptureMethod: holdfast.CaptureManual, FirstSentAt: f.Now()},
	} {
		_, err := f.Provider.Create(t.Context(), in)
		if got := payment.KindOf(err); got != payment.Invalid {
			t.Errorf("%s: %v; got %v, want %v", name, err, got, payment.Invalid)
		}
	}
	p := f.create(t, eur(10_00), holdfast.CaptureManual)
	f.pay(t, p, "pm_card_visa")
	_, err = f.Provider.Refund(t.Context(), payment.Operation{
		Payment:     p.Ref,
		Key:         p.Key,
		Amount:      p.Amount,
		Effect:      1,
		FirstSentAt: f.Now(),
	})
	if err == nil {
		t.Error("a payment that was not captured was refunded")
	}
	_, err = f.Provider.Void(t.Context(), f.operation(p))
	must(t, err)
}

func testCurrencies(t *testing.T, f Fixture) {
	for _, amount := range []holdfast.Money{{AmountMinor: 1200, Currency: "jpy"}, {AmountMinor: 5_120, Currency: "kwd"}, {AmountMinor: 2500, Currency: "isk"}} {
		p := f.create(t, amount, holdfast.CaptureManual)
		f.pay(t, p, "pm_card_visa")
		got, err := f.Provider.Capture(t.Context(), f.operation(p))
		must(t, err)
		if got.CapturedMinor != amount.AmountMinor {
			t.Errorf("captured %d of %v", got.CapturedMinor, amount)
		}
		half := amount
		half.AmountMinor = amount.AmountMinor / 20 * 10
		r, err := f.Provider.Refund(t.Context(), payment.Operation{
			Payment:     p.Ref,
			Key:         p.Key,
			Amount:      half,
			Effect:      1,
			FirstSentAt: f.Now(),
		})
		must(t, err)
		if r.Amount != half {
			t.Errorf("refunded %v, want %v", r.Amount, half)
		}
		f.wantPayment(t, p.Ref, payment.StatusCaptured, amount.AmountMinor, half.AmountMinor)
	}
}

// testOldOperations checks that an operation is not executed twice when it is repeated so late that the provider may
// have forgotten its idempotency key.
func testOldOperations(t *testing.T, f Fixture) {
	p := f.create(t, eur(40_00), holdfast.CaptureManual)
	again, err := f.Provider.Create(t.Context(), payment.CreateRequest{
		Key:           p.Key,
		Amount:        p.Amount,
		CaptureMethod: p.CaptureMethod,
		FirstSentAt:   f.Now().Add(-payment.IdempotencyKeyValidFor),
	})
	must(t, err)
	if again.Ref != p.Ref {
		t.Errorf("an old create made a second payment %s beside %s", again.Ref, p.Ref)
	}
	f.pay(t, p, "pm_card_visa")
	op := f.operation(p)
	op.FirstSentAt = time.Time{}
	for range 2 {
		_, err = f.Provider.Capture(t.Context(), op)
		must(t, err)
	}
	op.Effect = 3
	op.Amount = eur(10_00)
	first, err := f.Provider.Refund(t.Context(), op)
	must(t, err)
	second, err := f.Provider.Refund(t.Context(), op)
	must(t, err)
	if first.Ref != second.Ref {
		t.Errorf("the effect was refunded by %s and %s", first.Ref, second.Ref)
	}
	f.wantPayment(t, p.Ref, payment.StatusCaptured, 40_00, 10_00)
}

func testRefundOnce(t *testing.T, f Fixture) {
	p := f.create(t, eur(50_00), holdfast.CaptureManual)
	f.pay(t, p, "pm_card_visa")
	_, err := f.Provider.Capture(t.Context(), f.operation(p))
	must(t, err)
	refund := func(effect holdfast.EffectID, amount int64) (payment.Refund, error) {
		return f.Provider.Refund(t.Context(), payment.Operation{
			Payment:     p.Ref,
			Key:         p.Key,
			Amount:      eur(amount),
			Effect:      effect,
			FirstSentAt: f.Now(),
		})
	}
	first, err := refund(1, 20_00)
	must(t, err)
	again, err := refund(1, 20_00)
	must(t, err)
	if again.Ref != first.Ref || first.Effect != 1 || first.Key != p.Key || first.Payment != p.Ref {
		t.Errorf("one effect made %+v and %+v; want again.Ref = %q, first.Effect = %v, first.Key = %+v, first.Payment = %q",
			first, again, first.Ref, 1, p.Key, p.Ref)
	}
	f.wantPayment(t, p.Ref, payment.StatusCaptured, 50_00, 20_00)
	_, err = refund(1, 21_00)
	wantError(t, err, payment.IdempotencyConflict)
	if _, err = refund(2, 31_00); payment.KindOf(err) != payment.Invalid && payment.KindOf(err) != payment.WrongState {
		t.Errorf("more was refunded than captured: %v", err)
	}
	_, err = refund(3, 30_00)
	must(t, err)
	_, err = refund(4, 1_00)
	if e := wantError(t, err, payment.WrongState); e.Payment == nil || e.Payment.RefundedMinor != 50_00 {
		t.Errorf("the error %q has the payment %+v, want 5000 refunded", err, e.Payment)
	}
	f.wantPayment(t, p.Ref, payment.StatusCaptured, 50_00, 50_00)
	all, err := f.Provider.Refunds(t.Context(), p.Ref)
	must(t, err)
	if len(all) != 2 {
		t.Errorf("%d refunds are listed, want 2: %+v", len(all), all)
	}
}
