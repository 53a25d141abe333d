package payment

import (
	"errors"
	"strings"
	"time"
)

// ErrorKind says why a call to the provider failed, and so what the caller should do.
type ErrorKind uint8

// The kinds of errors.
const (
	// Declined: the card issuer or the provider refused; no money moved. The buyer can try again or use another method.
	Declined ErrorKind = 1
	// ResultUnknown: a timeout, a broken connection or a server error. The call may have been executed. Repeat it with
	// the same arguments to find out.
	ResultUnknown ErrorKind = 2
	// RateLimited: rejected because of the rate limit; not executed. Repeat it after RetryAfter, at a lower rate.
	RateLimited ErrorKind = 3
	// Busy: a temporary obstacle prevented the call, so retry after a moment. Either another request is using the same
	// idempotency key or payment, the bank is unreachable, or the account's balance is too low for a refund.
	Busy ErrorKind = 4
	// IdempotencyConflict: the call was not executed, because its idempotency key was already used for a different
	// request. Either there is a bug, or two clusters have the same name and so generate the same keys.
	IdempotencyConflict ErrorKind = 5
	// Invalid: the request is invalid. Repeating it does not help.
	Invalid ErrorKind = 6
	// NotFound: the account has no such payment in the mode (test or live) of the API key.
	NotFound ErrorKind = 7
	// WrongState: the payment's state does not allow the call. Error.Payment has the current state.
	WrongState ErrorKind = 8
	// WrongAccount: the API keys are invalid, lack a permission, or belong to another account or mode (test or live).
	WrongAccount ErrorKind = 9
	// Forged means that a webhook has a wrong, missing or expired signature, or an unreadable body.
	Forged ErrorKind = 10
)

// ErrWebhookTime is the cause of a Forged error for a webhook that the provider has signed, but not just now.
var ErrWebhookTime = errors.New("the signature is right, but its time is over five minutes off: " +
	"this machine's clock is wrong, or the webhook is a replay")

// ErrKeysUsedUp is the cause of an error after an outage of the provider. From Provider.Create it has the kind NotFound, and is
// final: the attempt has no payment that anyone can pay, so the buyer needs a new attempt.
var ErrKeysUsedUp = errors.New("the provider has stored an error for every idempotency key of this operation, and keeps them for a day")

// ErrorKinds returns every kind once.
func ErrorKinds() []ErrorKind {
	return []ErrorKind{
		Declined, ResultUnknown, RateLimited, Busy, IdempotencyConflict, Invalid, NotFound, WrongState, WrongAccount,
		Forged,
	}
}

var kindNames = map[ErrorKind]string{
	Declined:            "declined",
	ResultUnknown:       "unknown",
	RateLimited:         "limited",
	Busy:                "busy",
	IdempotencyConflict: "key_reused",
	Invalid:             "invalid",
	NotFound:            "missing",
	WrongState:          "wrong_state",
	WrongAccount:        "wrong_account",
	Forged:              "forged",
}

func (k ErrorKind) String() string {
	if name, ok := kindNames[k]; ok {
		return name
	}
	return "payment_failed"
}

// Error makes an ErrorKind usable as a target of errors.Is: errors.Is(err, payment.Declined).
func (k ErrorKind) Error() string { return k.String() }

// Retryable reports whether the same call should be retried.
func (k ErrorKind) Retryable() bool { return k == ResultUnknown || k == RateLimited || k == Busy }

// Error is the error type of all providers. It never contains an API key, a client secret or the buyer's input.
type Error struct {
	Kind        ErrorKind
	Op          string // the operation, such as "capture"
	Message     string
	Code        string        // the provider's error code, such as "card_declined"; for logs and operators only
	DeclineCode string        // the issuer's reason for a decline
	RequestID   string        // the provider's request id, for support cases
	Permission  string        // for WrongAccount: the permission that the key lacks, if the provider names it
	RetryAfter  time.Duration // for RateLimited: how long to wait
	OfEndpoint  bool          // for RateLimited: only this endpoint's limit was exceeded, not the account's
	Payment     *Payment      // for WrongState: the payment's current state
	Err         error         // the cause
}

func (e *Error) Error() string {
	parts := make([]string, 0, 6)
	for _, part := range []string{e.Op, e.Kind.String(), e.Code, e.DeclineCode, e.Message} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	if e.Payment != nil {
		parts = append(parts, string(e.Payment.Ref)+" is "+e.Payment.Status.String())
	}
	if e.RequestID != "" {
		parts = append(parts, "request "+e.RequestID)
	}
	if e.Err != nil {
		parts = append(parts, e.Err.Error())
	}
	return "payment: " + strings.Join(parts, ": ")
}

func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is e's kind.
func (e *Error) Is(target error) bool {
	k, ok := target.(ErrorKind)
	return ok && k == e.Kind
}

// KindOf returns the kind of the first *Error in err's chain, or 0 if err is nil. For any other error it returns
// ResultUnknown, because such an error does not say whether the provider executed the call.
func KindOf(err error) ErrorKind {
	if err == nil {
		return 0
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return ResultUnknown
}
