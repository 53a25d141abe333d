// Package payment defines the interface to payment providers (Provider), and a rate limiter for calls to them
// (RateBudget).
//
//	internal/payment/stripe       uses Stripe's HTTP API
//	internal/payment/sandbox      a fake Stripe server, for tests and demos
//	internal/payment/paymenttest  the test suite for both
//
// # Ids and idempotency
//
// A hold reserves seats for a buyer, who can make several attempts to pay for it. Each attempt has one payment, with
// two ids. Ours is a Key, which consists of the cluster, event, hold and attempt number. The provider's is a Ref, such
// as "pi_3Mt…". The idempotency keys that we send to the provider are derived from the Key.
//
// Every operation can be repeated with the same arguments, by any process and at any time. If the idempotency key may
// have expired, Create, Capture, Void and Refund first check whether the operation has already happened. An error of
// kind ResultUnknown means that the operation may have been executed: repeat it.
//
// In one rare case, Create makes a harmless duplicate. A request that ends in a server error may still have created the
// payment, and the provider replays that error for the same idempotency key. So Create goes on with a new idempotency
// key, and two payments may then have the same Key. The first can never be paid, because no buyer has received its client secret.
//
// # Webhooks
//
// Webhooks can arrive late or out of order, so the payment state in them is not used. ParseWebhook only says which
// payment may have changed; Fetch reads its current state.
package payment

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Provider is one account at a payment provider. It is safe for concurrent use. All methods return errors of type
// *Error, whose Kind says what to do.
type Provider interface {
	// Mode says whether the API keys are for test payments or for real money.
	Mode() holdfast.PaymentMode
	// Account asks the provider for the id of the account, such as "acct_1abc".
	Account(ctx context.Context) (string, error)

	// Create creates the payment for request.Key, or returns it if it already exists. The result has the client secret,
	// which the buyer's browser needs to pay.
	Create(ctx context.Context, request CreateRequest) (Payment, error)
	// Fetch reads the payment's current state, with its disputes.
	Fetch(ctx context.Context, ref Ref) (Payment, error)
	// Find returns the payments with the given key. They are sorted by progress: for example, a captured payment comes
	// before an unpaid one. In a busy account it can miss those of the last minutes, so within IdempotencyKeyValidFor of
	// the first Create, repeat Create instead.
	Find(ctx context.Context, key Key) ([]Payment, error)
	// Capture charges the full amount of an authorised payment. It also succeeds if the payment is already captured. If
	// a capture is no longer possible, it returns an error of kind WrongState, with the current state in Error.Payment.
	Capture(ctx context.Context, op Operation) (Payment, error)
	// Void cancels an unpaid or authorised payment, so that it can never be charged. It also succeeds if the payment is
	// already cancelled. If the money was already taken, it returns an error of kind WrongState, with the current state
	// in Error.Payment.
	Void(ctx context.Context, op Operation) (Payment, error)
	// Refund refunds all or part of a captured payment. A payment can have several refunds, each with its own id in
	// op.Effect. A repeated call with the same id returns the existing refund, even a failed one. If the payment is
	// already fully refunded, or is disputed, Refund returns an error of kind WrongState.
	Refund(ctx context.Context, op Operation) (Refund, error)
	// Refunds returns every refund of a payment, including those made in the provider's dashboard.
	Refunds(ctx context.Context, ref Ref) ([]Refund, error)
	// List returns one page of the account's payments that were created in the period, newest first. The results have
	// Disputed, but no Disputes.
	List(ctx context.Context, period TimeRange, after Cursor) (Page, error)

	// ParseWebhook verifies a webhook request and says which payment it is about. body is the unchanged request body,
	// signature the provider's signature header.
	ParseWebhook(body []byte, signature string) (WebhookEvent, error)
	// PaymentOf returns the payment that WebhookEvent.Related belongs to, or an error of kind NotFound.
	PaymentOf(ctx context.Context, related Related) (Ref, error)

	Inspector
	// Close closes idle connections. Running requests continue.
	Close()
}

// IdempotencyKeyValidFor is how long holdfast relies on an idempotency key after its first use. Stripe keeps keys for
// 24 hours; the four-hour margin allows for clock skew and requests in flight.
const IdempotencyKeyValidFor = 20 * time.Hour

// IdempotencyKeyMayHaveExpired reports whether the provider may have forgotten an operation's idempotency key. If so, a
// retry could execute the operation twice, so a Provider must read the payment's state beforehand. firstSentAt is the
// earliest time at which the key can have been used, or zero if that is unknown.
func IdempotencyKeyMayHaveExpired(firstSentAt, now time.Time) bool {
	return firstSentAt.IsZero() || now.Sub(firstSentAt) >= IdempotencyKeyValidFor
}

// Ref is the provider's id of a payment, such as "pi_3Mt…", with at most holdfast.PaymentRefBytesMax bytes.
type Ref string

// CreateRequest is a request to create a payment. To repeat the request, use the same values in all fields.
type CreateRequest struct {
	Key           Key
	Amount        holdfast.Money
	CaptureMethod holdfast.CaptureMethod // 0 means CaptureManual: authorise now, capture later
	Methods       Methods                // payment methods to offer, such as cards; empty means the default
	FirstSentAt   time.Time              // see Operation.FirstSentAt; must not be zero here
}

// Operation holds the arguments of a capture, void or refund of an existing payment.
type Operation struct {
	Payment Ref
	Key     Key
	Amount  holdfast.Money // the payment's amount; for Refund: the amount to refund
	// Effect is our unique id of a refund, and is used only by Provider.Refund. It is the id of the background task
	// that makes the refund.
	Effect holdfast.EffectID
	// Purchase is used only by Provider.Capture, which stores it with the payment. See holdfast.Effect.Purchase.
	Purchase []byte
	// FirstSentAt is the earliest time at which this operation can have been sent to the provider. Zero means unknown.
	// In that case the idempotency key may have expired, so the payment's state is read before the operation is sent.
	FirstSentAt time.Time
}

// Status is the state of a payment at the provider. StatusCaptured and StatusCancelled are final.
type Status uint8

const (
	StatusOpen           Status = 1 // not paid yet; Payment.LastFailure says whether a card was declined
	StatusRequiresAction Status = 2 // waits for the buyer to authenticate, for example with 3-D Secure
	StatusProcessing     Status = 3 // the bank has not decided yet
	StatusAuthorised     Status = 4 // the amount is reserved on the buyer's card until CaptureBefore
	StatusCaptured       Status = 5 // the money was taken; some or all may have been refunded since
	StatusCancelled      Status = 6 // cancelled: it can never take money
)

var statusNames = [...]string{"unknown", "open", "action", "processing", "authorised", "captured", "cancelled"}

func (s Status) String() string {
	if int(s) < len(statusNames) {
		return statusNames[s]
	}
	return statusNames[0]
}

// Payment is a payment's state at the moment when it was read from the provider.
type Payment struct {
	Ref           Ref
	Key           Key                  // zero if the payment was not created by holdfast
	Mode          holdfast.PaymentMode // test or live
	Status        Status
	CaptureMethod holdfast.CaptureMethod
	Amount        holdfast.Money     // the requested amount
	CapturedMinor int64              // the amount taken, in minor currency units such as cents
	RefundedMinor int64              // the amount refunded, including pending refunds
	CaptureBefore time.Time          // when the authorisation expires; zero if unknown
	Created       time.Time          // by the provider's clock, in whole seconds
	LastFailure   Failure            // why the last card or method for this payment was declined; zero if none was
	Disputed      bool               // it has or had a dispute
	Disputes      []holdfast.Dispute // oldest first; only Fetch reads them
	Methods       []string           // what it can be paid with
	// Fingerprint is the same for all payments of one card or account at one provider. It is empty if the method has none.
	Fingerprint  string
	Purchase     string // the bytes of Operation.Purchase of the capture; empty if there are none
	ClientSecret Secret // lets a browser pay this payment, and nothing else
}

// Failure says why the card issuer or bank refused a payment, as reported by the provider.
type Failure struct {
	Code        string // for example "card_declined"
	DeclineCode string // the issuer's reason, for example "insufficient_funds"; often empty
}

// RefundStatus is the state of a refund.
type RefundStatus uint8

// The states of a refund. A completed refund can still fail later, if the buyer's bank rejects it.
const (
	RefundPending RefundStatus = 1
	RefundDone    RefundStatus = 2
	RefundFailed  RefundStatus = 3 // the money went back to the organizer, who still owes it to the buyer
)

// Refund is one refund of a payment.
type Refund struct {
	Ref           string // the provider's id of the refund
	Payment       Ref
	Amount        holdfast.Money
	Status        RefundStatus
	Key           Key               // the payment's key; zero if the refund was not made by holdfast
	Effect        holdfast.EffectID // Operation.Effect of the call that made the refund; 0 if not made by holdfast
	FailureReason string            // from the provider; empty unless the refund has failed
	Created       time.Time
}

// TimeRange is a period of time, measured on the payment provider's clock. Both ends are included.
type TimeRange struct{ From, To time.Time }

// Cursor marks where the next page of a list starts. The empty cursor is the beginning.
type Cursor string

// Page is one page of a list. Next is empty on the last page.
type Page struct {
	Payments []Payment
	Next     Cursor
}

// WebhookEventKind says what a webhook is about.
type WebhookEventKind uint8

// The kinds of webhook events.
const (
	WebhookOther   WebhookEventKind = 0 // not relevant to holdfast: just acknowledge the webhook
	WebhookPayment WebhookEventKind = 1 // the payment changed: call Fetch
	WebhookRefund  WebhookEventKind = 2 // a refund of the payment changed: call Refunds
	WebhookDispute WebhookEventKind = 3 // a dispute of the payment changed: call Fetch
)

// WebhookEvent says that a payment may have changed. Events can arrive late, twice or in the wrong order.
type WebhookEvent struct {
	ID      string // the provider's id of the event
	Type    string // the provider's name for the type of event
	Kind    WebhookEventKind
	Payment Ref // empty if the event names only Related
	Related Related
	// Key is our own id of the payment. It is zero in webhooks about refunds and disputes. Several clusters can share a
	// provider account, so the caller must check that the key belongs to this cluster.
	Key     Key
	Created time.Time
	// StillPayable is set if the payment is not complete yet, for example after a declined card. Paid is set if the
	// payment was authorised or captured. Both are only hints for deciding whether to call Fetch.
	StillPayable, Paid bool
	Topic              WebhookTopics // one of them, or none
}

// Related is a dispute, a refund or a charge that a webhook names without its payment. Only the provider reads it.
type Related struct{ Type, ID string }

// WebhookTopics is a set of the topics of which the provider must send webhooks.
type WebhookTopics uint8

// The topics. Frontends send each other these bits.
const (
	TopicPaid WebhookTopics = 1 << iota
	TopicDeclined
	TopicCancelled
	TopicRefund
	TopicDispute
)
