package stripe

import (
	"io"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// Idempotency keys and metadata are stored at Stripe, so their format must never change. With a different key, a
// repeated operation would move money twice. With different metadata, the payment would not be found.
func TestMetadataKeysStoredAtStripe(t *testing.T) {
	const name = "main:1:evt_7:hold_01020000000000000000000000000000:2"
	key := payment.Key{Cluster: "main", RestoreEpoch: 1, Event: 7, Hold: holdfast.HoldID{1, 2}, Attempt: 2}
	now := time.Date(2026, time.January, 1, 12, 0, 0, 0, time.UTC)
	price := holdfast.Money{AmountMinor: 500, Currency: "eur"}
	act := payment.Operation{Key: key, Payment: "pi_1", Amount: price, Effect: 3, FirstSentAt: now}
	intent := func(status string) string {
		return `{"id":"pi_1","amount":500,"amount_received":500,"currency":"eur","capture_method":"manual",
			"status":"` + status + `","metadata":{"holdfast_key":"` + name + `"}}`
	}
	refund := `{"id":"re_1","amount":500,"currency":"eur","status":"succeeded",
		"metadata":{"holdfast_key":"` + name + `","holdfast_effect":"eff_3"}}`
	for _, c := range []struct {
		idempotencyKey, answer, effect string
		call                           func(*Client) (payment.Key, error)
	}{
		{name, intent("requires_payment_method"), "", func(c *Client) (payment.Key, error) {
			p, err := c.Create(t.Context(), payment.CreateRequest{Key: key, Amount: price, FirstSentAt: now})
			return p.Key, err
		}},
		{name + ":capture", intent("succeeded"), "", func(c *Client) (payment.Key, error) {
			p, err := c.Capture(t.Context(), act)
			return p.Key, err
		}},
		{name + ":void", intent("canceled"), "", func(c *Client) (payment.Key, error) {
			p, err := c.Void(t.Context(), act)
			return p.Key, err
		}},
		{name + ":refund:eff_3", refund, "eff_3", func(c *Client) (payment.Key, error) {
			r, err := c.Refund(t.Context(), act)
			if r.Effect != act.Effect {
				t.Errorf("a refund was read as that of effect %v, want %v", r.Effect, act.Effect)
			}
			return r.Key, err
		}},
	} {
		a := answers{status: 200, body: c.answer}
		got, err := c.call(newClient(t, func(cfg *Config) {
			cfg.Transport = &a
			cfg.Now = func() time.Time { return now }
		}))
		if err != nil || got != key || len(a.asked) != 1 {
			t.Errorf("%s: %v %v after %d requests; want the result = %+v, len(a.asked) = 1",
				c.idempotencyKey, got, err, len(a.asked), key)
			continue
		}
		if sent := a.asked[0].Header.Get("Idempotency-Key"); sent != c.idempotencyKey {
			t.Errorf("the idempotency key is %s, want %s", sent, c.idempotencyKey)
		}
		if c.idempotencyKey != name && c.effect == "" {
			continue // captures and cancellations have no metadata of their own
		}
		body, err := io.ReadAll(a.asked[0].Body)
		if err != nil {
			t.Fatal(err)
		}
		form, _ := url.ParseQuery(string(body))
		if form.Get("metadata[holdfast_key]") != name || form.Get("metadata[holdfast_effect]") != c.effect {
			t.Errorf("%s: the metadata are %v", c.idempotencyKey, form)
		}
	}
}
