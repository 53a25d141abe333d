package paymenttest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
)

// This test runs one sale over real sockets: it creates a payment, pays, receives the webhook, and then fetches and
// captures the payment.
func TestSaleFromPaymentToCapture(t *testing.T) {
	const secretText = "whsec_of_the_shop"
	hints := make(chan payment.WebhookEvent, 16) // room for more webhooks than one sale causes
	var client *stripe.Client
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		h, err := client.ParseWebhook(body, r.Header.Get("Stripe-Signature"))
		if err != nil {
			t.Error(err)
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		hints <- h
	}))
	defer shop.Close()
	s := startSandbox(t)
	bank := httptest.NewServer(s.Handler())
	defer bank.Close()
	secret, _ := s.Keys()
	var err error
	client, err = stripe.New(stripe.Config{
		APIKey:         secret,
		BaseURL:        bank.URL,
		WebhookSecrets: []payment.Secret{payment.NewSecret(secretText)},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := s.AddEndpoint(sandbox.Endpoint{
		URL:    shop.URL + "/webhooks/stripe",
		Secret: payment.NewSecret(secretText),
	}); err != nil {
		t.Fatal(err)
	}
	in := payment.CreateRequest{Key: NewKey(), Amount: eur(80_00), FirstSentAt: s.Now()}
	p, err := client.Create(t.Context(), in)
	must(t, err)
	must(t, payer(secret, bank.URL)(t.Context(), p, "pm_card_visa"))
	for h := range hints {
		if h.Kind != payment.WebhookPayment || h.Payment != p.Ref || h.Key != in.Key {
			t.Fatalf("the event is %+v; want h.Kind = %v, h.Payment = %q, h.Key = %+v",
				h, payment.WebhookPayment, p.Ref, in.Key)
		}
		now, err := client.Fetch(t.Context(), h.Payment)
		must(t, err)
		if now.Status == payment.StatusAuthorised {
			break
		}
	}
	done, err := client.Capture(t.Context(), payment.Operation{
		Payment:     p.Ref,
		Key:         in.Key,
		Amount:      in.Amount,
		FirstSentAt: s.Now(),
	})
	if err != nil || done.Status != payment.StatusCaptured {
		t.Fatalf("captured %+v, %v, want done.Status = %v", done, err, payment.StatusCaptured)
	}
	// Wait for the capture's webhook. Skip the others, which can arrive in any order.
	for h := range hints {
		if h.Type == "payment_intent.succeeded" {
			break
		}
	}
}
