package stripe

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
)

// For any correctly signed input, ParseWebhook must return either an error or a usable event.
func FuzzParseWebhook(f *testing.F) {
	files, err := filepath.Glob("testdata/webhooks/*.json")
	if err != nil || len(files) == 0 {
		f.Fatal("no fixtures: ", err)
	}
	for _, name := range files {
		body, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(body)
	}
	client := newClient(f, nil)
	f.Fuzz(func(t *testing.T, body []byte) {
		h, err := client.ParseWebhook(body, signed(body, webhookSecret, time.Now()))
		switch {
		case err != nil && h != payment.WebhookEvent{}:
			t.Fatalf("an error together with an event: %+v, %v", h, err)
		case err != nil, h.Kind == payment.WebhookOther && h.Payment == "":
		case checkRef("", h.Payment) != nil, h.Kind == payment.WebhookOther:
			t.Fatalf("the event is %+v", h)
		}
		if !h.Key.IsZero() && h.Key.Check() != nil {
			t.Fatalf("the event's key is %+v", h.Key)
		}
	})
}
