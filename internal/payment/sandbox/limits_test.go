package sandbox_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

func TestARequestThatIsTooLargeCreatesNothing(t *testing.T) {
	b := open(t, sandbox.Config{})
	amount := strings.Repeat("0", 64<<10-len("amount=500&currency=eur")) + "500"
	if status, _, body := b.raw("fits", amount); status != http.StatusOK {
		t.Errorf("at the limit: %d %.200s", status, body)
	}
	if status, _, body := b.raw("too large", "0"+amount); status != http.StatusBadRequest || len(b.Payments()) != 1 {
		t.Errorf("beyond the limit: %d %.200s, and %d payments", status, body, len(b.Payments()))
	}
}

func TestTooManyFaultsReplaceNone(t *testing.T) {
	b := open(t, sandbox.Config{})
	faults := slices.Repeat([]sandbox.Fault{{Kind: sandbox.Down}}, 65)
	b.must(b.SetFaults(faults[:64]...))
	if err := b.SetFaults(faults...); payment.KindOf(err) != payment.Invalid || len(b.Faults()) != 64 {
		t.Errorf("%d faults are set: %v; want 64 and a refusal", len(b.Faults()), err)
	}
}

func TestTheNumberOfACardholderIsLimited(t *testing.T) {
	b := open(t, sandbox.Config{})
	method := "pm_card_visa_" + strings.Repeat("7", 20)
	b.is(b.paid(method), payment.StatusAuthorised)
	p := b.create(b.intent(100_00))
	if b.Act(p.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: method + "7"}) == nil {
		t.Error("21 digits were accepted")
	}
	b.is(p, payment.StatusOpen)
}

func TestTheLastInquiryOfAPaymentCanBecomeADispute(t *testing.T) {
	b := open(t, sandbox.Config{})
	p := b.captured("pm_card_visa")
	part := sandbox.ActArguments{AmountMinor: 100}
	for range 7 {
		b.must(b.Act(p.Ref, sandbox.ActDispute, part))
	}
	b.must(b.Act(p.Ref, sandbox.ActInquire, part))
	b.must(b.Act(p.Ref, sandbox.ActDispute, part))
	err := b.Act(p.Ref, sandbox.ActDispute, part)
	if disputes := b.look(p).Disputes; payment.KindOf(err) != payment.WrongState || len(disputes) != 8 {
		t.Errorf("%d disputes, %v; want 8 and a refusal", len(disputes), err)
	}
}

func TestWebhooksBeyondTheBacklogCountAsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const perPayment = 32 // two copies for each endpoint
		to := sandbox.Endpoint{URL: "http://shop/webhooks/stripe", Secret: payment.NewSecret("whsec_1")}
		b := open(t, sandbox.Config{Transport: &inbox{}, Endpoints: slices.Repeat([]sandbox.Endpoint{to}, perPayment/2),
			Webhooks: sandbox.Webhooks{Delay: time.Hour, DuplicatesPerMille: 1000}})
		for range 100_000 / perPayment {
			b.raw("", "500")
			time.Sleep(100 * time.Millisecond) // for the rate limit
		}
		if lost := b.Counts().WebhooksLost; lost != 0 {
			t.Errorf("%d webhooks are lost at the limit", lost)
		}
		status, _, _ := b.raw("", "500")
		if lost := b.Counts().WebhooksLost; status != http.StatusOK || lost != perPayment {
			t.Errorf("one more payment: status %d and %d lost webhooks, want 200 and %d", status, lost, perPayment)
		}
	})
}
