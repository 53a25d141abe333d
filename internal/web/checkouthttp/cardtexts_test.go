package checkouthttp

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestDeclinedText(t *testing.T) {
	for code, want := range map[string]string{"insufficient_funds": "insufficient funds", "payment_intent_authentication_failure": "your identity", "generic_decline": "Try another card"} {
		if said := declinedText(locale.English, code); !strings.Contains(said, want) || strings.Contains(said, "_") {
			t.Errorf("%s: %q", code, said)
		}
	}
}
