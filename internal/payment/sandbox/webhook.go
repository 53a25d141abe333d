package sandbox

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

// apiVersion is the version of Stripe's API in which objects are encoded.
const apiVersion = "2023-10-16"

// delivery is one webhook that is waiting to be sent to one endpoint.
type delivery struct {
	body       []byte
	to         Endpoint
	tries      int
	firstDueMs int64 // when the first try was due, in Unix ms
}

// emitWebhook queues a webhook of the given kind for every endpoint, with the current state of object as its payload.
// The caller must hold the server's lock.
func (s *Server) emitWebhook(kind string, object any) {
	if len(s.endpoints) == 0 {
		return
	}
	id := s.data.newID("evt")
	whole := encode(map[string]any{
		"id":               id,
		"object":           "event",
		"api_version":      apiVersion,
		"created":          s.now().Unix(),
		"type":             kind,
		"livemode":         false,
		"pending_webhooks": len(s.endpoints),
		"request":          map[string]any{"id": nil, "idempotency_key": nil},
		"data":             map[string]any{"object": object},
	})
	w := s.cfg.Webhooks
	for _, to := range s.endpoints {
		if s.chance(w.LostPerMille) {
			s.counts.WebhooksLost++
			continue
		}
		raw := whole
		if to.Thin {
			raw = s.thinEvent(id, kind, object)
		}
		copies := 1
		if s.chance(w.DuplicatesPerMille) {
			copies = 2
		}
		for range copies {
			at := s.now().Add(w.Delay)
			if w.Spread > 0 {
				at = at.Add(time.Duration(s.data.random.Int64N(int64(w.Spread))))
			}
			s.queueDelivery(at.UnixMilli(), &delivery{body: raw, to: to, firstDueMs: at.UnixMilli()})
		}
	}
}

// thinEvent returns an event that only names the object.
func (s *Server) thinEvent(id, kind string, object any) []byte {
	var named struct{ ID, Object string }
	_ = json.Unmarshal(encode(object), &named) // every object has both
	return encode(map[string]any{
		"id":       id,
		"object":   "v2.core.event",
		"created":  s.now().UTC().Format("2006-01-02T15:04:05.000Z"),
		"type":     "v1." + kind,
		"livemode": false,
		"related_object": map[string]any{
			"id": named.ID, "type": named.Object, "url": "/v1/" + named.Object + "s/" + named.ID,
		},
	})
}

func encode(object any) []byte {
	raw, err := json.Marshal(object)
	if err != nil {
		panic(err) // the sandbox's own types always encode as JSON
	}
	return raw
}

func (s *Server) chance(perMille uint32) bool {
	return perMille > 0 && s.data.random.Uint32N(1000) < perMille
}

func (s *Server) queueDelivery(ms int64, d *delivery) {
	if len(s.deliveries.items) >= deliveriesMax {
		s.counts.WebhooksLost++
		return
	}
	s.deliveries.push(ms, d)
}

// send makes one attempt to deliver a webhook, and schedules a retry unless the response has status 2xx.
func (s *Server) send(ctx context.Context, d *delivery) {
	ok := s.deliver(ctx, d)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.webhooksInFlight--
	s.wakeUp()
	if ok {
		s.counts.WebhooksSent++
		return
	}
	d.tries++
	at := s.now().Add(min(time.Hour, webhookRetryDelay<<min(d.tries-1, 20)))
	if at.UnixMilli()-d.firstDueMs > webhookRetryPeriod.Milliseconds() {
		s.counts.WebhooksLost++
		return
	}
	s.counts.WebhooksRepeated++
	s.queueDelivery(at.UnixMilli(), d)
}

func (s *Server) deliver(ctx context.Context, d *delivery) bool {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, d.to.URL, bytes.NewReader(d.body))
	if err != nil {
		return false
	}
	r.Header.Set("Content-Type", "application/json; charset=utf-8")
	r.Header.Set("Stripe-Signature", Sign(time.Now(), d.body, d.to.Secret.Reveal()))
	// Call the transport directly: an http.Client would follow redirects, which Stripe does not.
	answer, err := s.cfg.Transport.RoundTrip(r)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	// Drain the body, so that the connection can be reused.
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, bodyBytesMax))
	return answer.StatusCode/100 == 2
}

// Sign returns the value of the Stripe-Signature header. Pass the real time rather than the sandbox's clock, because
// the receiver compares the timestamp with its own clock.
func Sign(at time.Time, body []byte, secret string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	fmt.Fprintf(mac, "%d.%s", at.Unix(), body)
	return fmt.Sprintf("t=%d,v1=%s", at.Unix(), hex.EncodeToString(mac.Sum(nil)))
}
