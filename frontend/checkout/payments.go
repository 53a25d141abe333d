// Package checkout turns a hold into a paid order: it computes the amount due, starts the payment at the provider, and
// checks whether it succeeded. Each payment attempt is recorded in the event's shard before the provider is called, so
// any frontend can retry any step.
//
// Only some frontends, called settlement frontends, have the provider's secret key; they use the type Settlement. The
// others forward payment requests to them through a SettlementClient. This keeps the key off public-facing machines.
package checkout

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/payment"
)

// Payments is the checkout's interface to the payment provider. All methods are idempotent.
type Payments interface {
	// ProviderInfo returns what browsers need to know about the provider.
	ProviderInfo() ProviderInfo
	// Create creates the provider's payment for an attempt, unless it already exists, and returns the secret that the
	// browser needs in order to pay. It returns ErrAttemptOver if that payment has failed or was cancelled.
	Create(ctx context.Context, a Attempt) (clientSecret string, err error)
	// CheckStatus asks the provider for the status of an attempt, and records it in the shard.
	CheckStatus(ctx context.Context, a Attempt) (PaymentStatus, error)
	// HandleWebhook handles a webhook of the provider. It returns after the resulting changes are committed.
	HandleWebhook(ctx context.Context, body []byte, signature string) error
}

// ProviderInfo is what browsers need to know about the payment provider.
type ProviderInfo struct {
	Name            string // "stripe" or "sandbox"
	PublishableKey  string
	TestMode        bool
	SandboxURL      string
	TestCards       []TestCard      // only for the sandbox
	Methods         payment.Methods // what buyers can pay with; empty means cards
	OrdersPerSecond float64         // order rate that the account's rate limits allow; 0 if unknown
}

// Mode returns the mode of the publishable key, live or test; 0 if there is no key.
func (p ProviderInfo) Mode() holdfast.PaymentMode {
	switch {
	case p.PublishableKey == "":
		return 0
	case p.TestMode:
		return holdfast.ModeTest
	}
	return holdfast.ModeLive
}

// TestCard is a payment method of the sandbox.
type TestCard struct{ ID, Text string }

// Attempt is one attempt to pay for a hold, already recorded in the shard.
type Attempt struct {
	Event         client.EventRef
	Hold          holdfast.HoldID
	Number        holdfast.Attempt
	Amount        holdfast.Money
	EarliestStart time.Time // a lower bound on the attempt's start time
	// Methods are the payment methods in the buyer's payment form. The provider's payment must allow the same ones.
	Methods payment.Methods
	Mode    holdfast.PaymentMode // whether the payment form uses a live or a test key

	// quote caches the settings needed to create the payment, such as the provider account, if this process has just
	// read them from the shard. It is nil in an attempt received from another frontend.
	quote *client.Quote
}

// withQuote returns a copy of a with the terms field set from q and capture, so that they need not be read from the
// shard again. If q is nil, it returns a unchanged.
func (a Attempt) withQuote(q *client.Quote, capture holdfast.CaptureMethod) Attempt {
	if q != nil {
		a.quote = new(*q)
		a.quote.CaptureMethod = capture
	}
	return a
}

// PaymentStatus is the status of an attempt.
type PaymentStatus struct {
	State PaymentState
	// DeclineCode is the provider's code for why the last card failed. The buyer may try another card.
	DeclineCode string
}

// PaymentState is the state of an attempt.
type PaymentState uint8

// The payment states. Frontends send each other these numbers, so do not change them.
const (
	PaymentPending PaymentState = 1 // no result yet; poll again
	PaymentSold    PaymentState = 2 // the order exists
	PaymentFailed  PaymentState = 3 // the attempt has failed; the buyer can begin another one while the hold lasts
)

// Errors that the methods of Payments return.
var (
	ErrUnavailable = &apierror.Error{Status: http.StatusServiceUnavailable, Code: "payments_unavailable", RetryAfter: 5 * time.Second,
		Message: "payments are not available right now; nothing was charged, and your seats stay held until the hold expires"}
	// ErrAttemptFailed says that the provider's payment was cancelled or failed.
	ErrAttemptFailed = apierror.New(http.StatusConflict, "payment_over", "this payment attempt has failed, and nothing was charged: pay again")
)

// IsTestKey reports whether a publishable key is for the provider's test mode.
func IsTestKey(publishableKey string) bool {
	return publishableKey != "" && !strings.HasPrefix(publishableKey, "pk_live_")
}
