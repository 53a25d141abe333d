package checkout

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// For each kind of provider error, the HTTP status, retry advice and message must match the table in docs/operating/providers.md.
func TestProviderErrorsAreTranslatedForBuyers(t *testing.T) {
	raw, err := os.ReadFile("../../../docs/operating/providers.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string][]string{}
	for line := range strings.Lines(string(raw)) {
		if cells := strings.Split(line, " | "); len(cells) >= 5 {
			rows[strings.Trim(cells[0], "| `")] = cells
		}
	}
	for _, kind := range payment.ErrorKinds() {
		var got *apierror.Error
		if !errors.As(buyerError(&payment.Error{Kind: kind, Op: "create", Message: "sk_live_secret"}), &got) ||
			strings.Contains(got.Message, "sk_live") {
			t.Errorf("%s: %+v", kind, got)
			continue
		}
		end := map[bool]string{true: "final", false: "try again"}[got.RetryAfter == 0]
		if row := rows[kind.String()]; row == nil || row[2] != fmt.Sprintf("%d, %s", got.Status, end) ||
			!strings.HasPrefix(got.Message, row[3]) {
			t.Errorf("%s is answered with %d, %s: %s; the documentation has %q",
				kind, got.Status, end, got.Message, row)
		}
	}
	if err := errors.New("x"); buyerError(err) != err {
		t.Errorf("an error that is not the provider's became %v, want %v", buyerError(err), err)
	}
}

func TestPaymentFrontendAddressesAreChecked(t *testing.T) {
	for _, address := range []string{"", "settle", "http://payment-1.internal", "ftp://127.0.0.1"} {
		if _, err := NewForwardedPayments(nil, []string{address}, ProviderInfo{}); err == nil {
			t.Errorf("%q is accepted", address)
		}
	}
}

func TestTestModeFollowsFromThePublishableKey(t *testing.T) {
	for key, test := range map[string]bool{"pk_test_1": true, "pk_live_1": false, "": false} {
		if got := IsTestKey(key); got != test {
			t.Errorf("%q; got %v, want %v", key, got, test)
		}
	}
}
