package payment

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestMethodsOfOnePaymentShareACaptureMethod(t *testing.T) {
	for _, c := range []struct {
		list     string
		currency holdfast.Currency
		capture  holdfast.CaptureMethod
		types    string
	}{
		{"", "eur", holdfast.CaptureManual, "card"},
		{"card link klarna", "eur", holdfast.CaptureManual, "card link klarna"},
		{"card ideal", "eur", holdfast.CaptureAutomatic, "card ideal"},
		{"card ideal", "usd", holdfast.CaptureManual, "card"}, // iDEAL pays in euro only
		{"card sepa_debit bacs_debit", "eur", holdfast.CaptureAutomatic, "card sepa_debit"},
		{"ideal", "usd", holdfast.CaptureManual, "card"},
	} {
		m, err := ParseMethods(strings.Fields(c.list))
		if err != nil {
			t.Fatal(err)
		}
		if got := m.CaptureMethod(c.currency); got != c.capture {
			t.Errorf("%q in %s is captured %s", c.list, c.currency, got)
		}
		if got := m.Usable(c.currency, c.capture); !slices.Equal(got, strings.Fields(c.types)) {
			t.Errorf("%q in %s offers %v", c.list, c.currency, got)
		}
	}
	// A payment that is authorised first and captured later must not offer iDEAL, which takes the money at once.
	if got := (Methods{"card", "ideal"}).Usable("eur", holdfast.CaptureManual); !slices.Equal(got, []string{"card"}) {
		t.Errorf("an authorised payment offers %v", got)
	}
}

func TestUnsuitableMethodsAreRefused(t *testing.T) {
	for list, want := range map[string]string{"card boleto": "after days", "card,ideal": "is not one of", "apple_pay": "is not one of", "card card": "twice"} {
		_, err := ParseMethods(strings.Fields(list))
		if KindOf(err) != Invalid ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", list, err)
		}
	}
}
