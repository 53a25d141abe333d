package stripe

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

func TestALongErrorMessageIsCutBetweenLetters(t *testing.T) {
	start := strings.Repeat("m", messageBytesMax-1)
	for end, want := range map[string]string{"a": "a", "ab": "a", "€": ""} {
		body := fmt.Sprintf(`{"error":{"type":"invalid_request_error","message":%q}}`, start+end)
		c := newClient(t, func(c *Config) { c.Transport = &answers{status: 400, body: body} })
		_, err := c.Fetch(t.Context(), "pi_1")
		if refusal, ok := errors.AsType[*payment.Error](err); !ok || refusal.Message != start+want {
			t.Errorf("the message that ends with %q becomes %q", end, err)
		}
	}
}

// With a part of the list, a refund that was already made would be made again.
func TestRefundsAreListedCompletelyOrNotAtAll(t *testing.T) {
	list := func(count int) ([]payment.Refund, error) {
		body := `{"data":[` + strings.Repeat(`{"id":"re_1"},`, count-1) + `{"id":"re_2"}]}`
		c := newClient(t, func(c *Config) { c.Transport = &answers{status: 200, body: body} })
		return c.Refunds(t.Context(), "pi_1")
	}
	if found, err := list(refundsMax); err != nil || len(found) != refundsMax {
		t.Errorf("at the limit: %d refunds, %v", len(found), err)
	}
	if found, err := list(refundsMax + 1); payment.KindOf(err) != payment.Invalid || found != nil {
		t.Errorf("beyond the limit: %d refunds, %v", len(found), err)
	}
}

// storedErrors is a Stripe with one authorised payment, which replays an error for the first keys of its capture.
type storedErrors struct {
	stored answers
	count  int
	keys   map[string]bool
}

func (s *storedErrors) RoundTrip(r *http.Request) (*http.Response, error) {
	const intent = `{"id":"pi_1","amount":500,"currency":"eur","status":%q,"amount_received":%d}`
	if r.Method == http.MethodGet {
		return (&answers{status: 200, body: fmt.Sprintf(intent, "requires_capture", 0)}).RoundTrip(r)
	}
	s.keys[r.Header.Get("Idempotency-Key")] = true
	if len(s.keys) <= s.count {
		return s.stored.RoundTrip(r)
	}
	return (&answers{status: 200, body: fmt.Sprintf(intent, "succeeded", 500)}).RoundTrip(r)
}

func TestACaptureEndsWithItsLastIdempotencyKey(t *testing.T) {
	capture := payment.Operation{Payment: "pi_1", Amount: holdfast.Money{AmountMinor: 500, Currency: "eur"}, Effect: 1,
		Key: payment.Key{Cluster: "main", Event: 1, Hold: holdfast.HoldID{1}, Attempt: 1}}
	for kind, stored := range map[payment.ErrorKind]answers{
		payment.ResultUnknown: {status: 500, body: `{"error":{"type":"api_error"}}`},
		payment.Declined:      {status: 402, body: `{"error":{"type":"card_error","code":"card_declined"}}`},
	} {
		stored.header = http.Header{"Idempotent-Replayed": {"true"}}
		for count, want := range map[int]payment.ErrorKind{
			idempotencyKeysMax - 1: payment.KindOf(nil),
			idempotencyKeysMax:     kind,
		} {
			provider := &storedErrors{stored: stored, count: count, keys: map[string]bool{}}
			_, err := newClient(t, func(c *Config) { c.Transport = provider }).Capture(t.Context(), capture)
			if payment.KindOf(err) != want || len(provider.keys) != idempotencyKeysMax {
				t.Errorf("%d stored errors (%v): %v after %d keys, want %v", count, kind, err, len(provider.keys), want)
			}
		}
	}
}
