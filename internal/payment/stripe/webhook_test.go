package stripe

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	api "github.com/stripe/stripe-go/v76"
	"github.com/stripe/stripe-go/v76/webhook"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

const webhookSecret = "whsec_of_the_test"

func newClient(t testing.TB, change func(*Config)) *Client {
	t.Helper()
	cfg := Config{
		APIKey:         payment.NewSecret("sk_test_of_the_test"),
		WebhookSecrets: []payment.Secret{payment.NewSecret(webhookSecret)},
	}
	if change != nil {
		change(&cfg)
	}
	c, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func signed(body []byte, secret string, at time.Time) string {
	return webhook.GenerateTestSignedPayload(&webhook.UnsignedPayload{
		Payload:   body,
		Secret:    secret,
		Timestamp: at,
	}).Header
}

func fixture(t *testing.T, name string) []byte {
	t.Helper()
	body, err := os.ReadFile(filepath.Join("testdata", "webhooks", name+".json"))
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// The fixtures have the format that Stripe documents for API version 2023-10-16.
func TestStripeWebhooksAreParsed(t *testing.T) {
	c := newClient(t, nil)
	key, err := payment.ParseKey("main:1:evt_7:hold_000102030405060708090a0b0c0d0e0f:1")
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]payment.WebhookEventKind{
		"payment_intent.amount_capturable_updated": payment.WebhookPayment,
		"payment_intent.succeeded":                 payment.WebhookPayment,
		"payment_intent.payment_failed":            payment.WebhookPayment,
		"payment_intent.canceled":                  payment.WebhookPayment,
		"charge.refunded":                          payment.WebhookRefund,
		"charge.refund.updated":                    payment.WebhookRefund,
		"charge.dispute.created":                   payment.WebhookDispute,
		"charge.dispute.closed":                    payment.WebhookDispute,
	}
	files, err := filepath.Glob("testdata/webhooks/*.json")
	if err != nil || len(files) != len(kinds) {
		t.Fatalf("%d fixtures, %d expectations: %v", len(files), len(kinds), err)
	}
	for name, kind := range kinds {
		body := fixture(t, name)
		h, err := c.ParseWebhook(body, signed(body, webhookSecret, time.Now()))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if h.Kind != kind || h.Payment != "pi_3OyG2hKZ6o1Qx9aB1ZfM0abc" || h.Type != name ||
			!strings.HasPrefix(h.ID, "evt_") ||
			h.Created.Unix() != 1711540205 {
			t.Errorf("%s became %+v", name, h)
		}
		if want := kind != payment.WebhookDispute; (h.Key == key) != want {
			t.Errorf("%s has key %v", name, h.Key)
		}
	}
}

// objectOf returns the object that a webhook fixture is about.
func objectOf[T any](t *testing.T, name string) *T {
	t.Helper()
	var event struct{ Data struct{ Object T } }
	if err := json.Unmarshal(fixture(t, name), &event); err != nil {
		t.Fatal(err)
	}
	return &event.Data.Object
}

// The payment intents in the webhook fixtures have the same format as API responses, so they can test the conversion
// that Fetch uses.
func TestStripeObjectsAreParsed(t *testing.T) {
	c := newClient(t, nil)
	for name, want := range map[string]payment.Status{
		"payment_intent.amount_capturable_updated": payment.StatusAuthorised, "payment_intent.succeeded": payment.StatusCaptured,
		"payment_intent.payment_failed": payment.StatusOpen, "payment_intent.canceled": payment.StatusCancelled,
	} {
		p, err := c.paymentOf("test", objectOf[intentAnswer](t, name).intent())
		if err != nil || p.Status != want || p.Amount != (holdfast.Money{AmountMinor: 12500, Currency: "eur"}) ||
			p.Key.Event != 7 ||
			p.CaptureMethod != holdfast.CaptureManual {
			t.Errorf("%s: %+v, %v; want p.Status = %v, p.Amount = %+v, p.Key.Event = %v, p.CaptureMethod = %v",
				name, p, err, want, holdfast.Money{AmountMinor: 12500, Currency: "eur"}, 7, holdfast.CaptureManual)
		}
		if (p.LastFailure == payment.Failure{Code: "card_declined", DeclineCode: "insufficient_funds"}) != (want == payment.StatusOpen) {
			t.Errorf("%s failed with %+v", name, p.LastFailure)
		}
	}
	charge := objectOf[chargeAnswer](t, "charge.refunded")
	p, err := c.paymentOf("test",
		(&intentAnswer{ID: "pi_1", Status: api.PaymentIntentStatusSucceeded, Currency: "eur", AmountReceived: 12500,
			LatestCharge: *charge}).intent())
	if err != nil || p.RefundedMinor != 2500 || p.CaptureBefore.Unix() != 1712145000 || !strings.HasPrefix(p.Fingerprint, "card ") {
		t.Errorf("with its charge: %+v, %v; want p.RefundedMinor = 2500, p.CaptureBefore.Unix() = 1712145000, p.Fingerprint to begin with %q",
			p, err, "card ")
	}
	failed := objectOf[api.Refund](t, "charge.refund.updated")
	r := refundOf(failed)
	if r.Status != payment.RefundFailed || r.Effect != 9 || r.Key.Event != 7 || r.FailureReason == "" ||
		r.Payment != "pi_3OyG2hKZ6o1Qx9aB1ZfM0abc" {
		t.Errorf("the failed refund is %+v", r)
	}
}

func TestInvalidWebhooksAreRejected(t *testing.T) {
	body := fixture(t, "payment_intent.succeeded")
	edit := func(old, new string) []byte { return []byte(strings.Replace(string(body), old, new, 1)) }
	largest := edit("{", "{"+strings.Repeat(" ", webhookBytesMax-len(body)))
	tooLarge := edit("{", "{"+strings.Repeat(" ", webhookBytesMax-len(body)+1))
	now := time.Now()
	for name, c := range map[string]struct {
		body   []byte
		header string
		change func(*Config)
		want   payment.ErrorKind
	}{
		"no signature":          {body, "", nil, payment.Forged},
		"the largest body":      {largest, signed(largest, webhookSecret, now), nil, 0},
		"one byte more":         {tooLarge, signed(tooLarge, webhookSecret, now), nil, payment.Forged},
		"another secret":        {body, signed(body, "whsec_other", now), nil, payment.Forged},
		"another body":          {edit("12500", "1"), signed(body, webhookSecret, now), nil, payment.Forged},
		"replayed":              {body, signed(body, webhookSecret, now.Add(-6*time.Minute)), nil, payment.Forged},
		"signed in the future":  {body, signed(body, webhookSecret, now.Add(6*time.Minute)), nil, payment.Forged},
		"an old forgery":        {body, signed(body, "whsec_other", now.Add(-time.Hour)), nil, payment.Forged},
		"a header that is none": {body, "t=now,v1=zz", nil, payment.Forged},
		"live at a test key":    {edit(`"livemode": false,`+"\n  \"pending", `"livemode": true,`+"\n  \"pending"), signed(edit(`"livemode": false,`+"\n  \"pending", `"livemode": true,`+"\n  \"pending"), webhookSecret, now), nil, payment.WrongAccount},
		"no secret is known":    {body, signed(body, "", now), func(c *Config) { c.WebhookSecrets = nil }, payment.Invalid},
		"the older of two": {body, signed(body, webhookSecret, now), func(c *Config) {
			c.WebhookSecrets = append([]payment.Secret{payment.NewSecret("whsec_new")}, c.WebhookSecrets...)
		}, 0},
	} {
		_, err := newClient(t, c.change).ParseWebhook(c.body, c.header)
		blamesClock := name == "replayed" || name == "signed in the future"
		if payment.KindOf(err) != c.want || errors.Is(err, payment.ErrWebhookTime) != blamesClock {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

// A webhook endpoint can be set to any version of Stripe's API. Its events must be accepted even if the embedded
// objects have a newer format.
func TestWebhooksOfEveryVersionAreAccepted(t *testing.T) {
	c := newClient(t, nil)
	old := string(fixture(t, "payment_intent.succeeded"))
	for name, body := range map[string]string{
		"acacia": strings.Replace(old, "2023-10-16", "2024-09-30.acacia", 1),
		"endive": `{"id":"evt_1","object":"event","api_version":"2026-11-18.endive","context":null,"created":1790000000,"livemode":false,"type":"payment_intent.succeeded",
			"data":{"object":{"id":"pi_3OyG2hKZ6o1Qx9aB1ZfM0abc","amount":{"value":"125.00"},"status":"paid_in_a_new_way","allowed_payment_method_types":["card"]}}}`,
		"without an object": `{"id":"evt_1","object":"v2.core.event","created":"2026-12-01T10:00:00.000Z","livemode":false,"type":"v1.payment_intent.succeeded",
			"related_object":{"id":"pi_3OyG2hKZ6o1Qx9aB1ZfM0abc","type":"payment_intent","url":"/v1/payment_intents/pi_3OyG2hKZ6o1Qx9aB1ZfM0abc"}}`,
	} {
		h, err := c.ParseWebhook([]byte(body), signed([]byte(body), webhookSecret, time.Now()))
		if err != nil || h.Kind != payment.WebhookPayment || h.Payment != "pi_3OyG2hKZ6o1Qx9aB1ZfM0abc" || h.ID == "" ||
			h.Created.IsZero() {
			t.Errorf("%s became %+v, %v", name, h, err)
		}
	}
}

func TestForeignWebhookEventsAreIgnored(t *testing.T) {
	c := newClient(t, nil)
	for _, text := range []string{
		`{"id":"evt_1","api_version":"2023-10-16","type":"customer.created","data":{"object":{"id":"cus_1"}}}`,
		`{"id":"evt_1","api_version":"2023-10-16","type":"charge.succeeded","data":{"object":{"id":"ch_1","payment_intent":null}}}`,
		`{"id":"evt_1","api_version":"2031-01-01.zinnia","type":"payment_intent.pondered","data":{"object":["pi_1"]}}`, `{}`, `{`,
	} {
		h, err := c.ParseWebhook([]byte(text), signed([]byte(text), webhookSecret, time.Now()))
		if err != nil || h.Kind != payment.WebhookOther || h.Payment != "" {
			t.Errorf("%s became %+v, %v; want h.Kind = %v, h.Payment = %q", text, h, err, payment.WebhookOther, "")
		}
	}
	body := []byte(
		`{"id":"evt_1","api_version":"2023-10-16","type":"charge.captured","data":{"object":{"id":"ch_1","payment_intent":{"id":"pi_9"}}}}`)
	h, err := c.ParseWebhook(body, signed(body, webhookSecret, time.Now()))
	if err != nil || h.Kind != payment.WebhookPayment ||
		h.Payment != "pi_9" {
		t.Errorf("an expanded intent became %+v, %v; want h.Kind = %v, h.Payment = %q",
			h, err, payment.WebhookPayment, "pi_9")
	}
}
