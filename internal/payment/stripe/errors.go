package stripe

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	api "github.com/stripe/stripe-go/v76"

	"github.com/holdfast-db/holdfast/internal/payment"
)

// apiError is a payment.Error with one more fact: whether Stripe merely repeated its saved response to an earlier
// request with the same idempotency key.
type apiError struct {
	*payment.Error
	replayed bool
}

// messageBytesMax limits how much of Stripe's error message is kept.
const messageBytesMax = 300

// convertError converts an error from stripe-go to a *payment.Error. It copies Stripe's message but not err.Error(),
// which contains the whole response, including client secrets.
func (c *Client) convertError(ctx context.Context, op string, err error) error {
	return c.classify(ctx, op, err).Error
}

// classify converts an error from stripe-go to a payment.Error. The result also says whether Stripe merely repeated its
// saved response to an earlier request with the same idempotency key.
func (c *Client) classify(ctx context.Context, op string, err error) apiError {
	var stripeErr *api.Error
	if !errors.As(err, &stripeErr) {
		return apiError{
			Error: &payment.Error{
				Kind:    payment.ResultUnknown,
				Op:      op,
				Message: "no readable answer; the request may have been executed",
				Err:     cause(ctx, err),
			},
		}
	}
	e := &payment.Error{
		Kind:        kindOf(stripeErr),
		Op:          op,
		Code:        string(stripeErr.Code),
		DeclineCode: string(stripeErr.DeclineCode),
		RequestID:   stripeErr.RequestID,
		Message:     strings.ToValidUTF8(stripeErr.Msg[:min(len(stripeErr.Msg), messageBytesMax)], ""),
	}
	classified := apiError{Error: e, replayed: isReplay(stripeErr.LastResponse)}
	switch e.Kind {
	case payment.RateLimited:
		var header http.Header
		if stripeErr.LastResponse != nil {
			header = stripeErr.LastResponse.Header
		}
		// A 429 without a reason is no rate limit, and resource-specific concerns only this payment.
		reason := header.Get("Stripe-Rate-Limited-Reason")
		if reason == "" || reason == "resource-specific" {
			e.Kind = payment.Busy
		}
		e.OfEndpoint = strings.HasPrefix(reason, "endpoint-")
		e.RetryAfter = time.Second
		if s, err := strconv.Atoi(header.Get("Retry-After")); err == nil && s > 0 {
			e.RetryAfter = time.Duration(min(s, 600)) * time.Second
		}
	case payment.WrongAccount:
		// Replace Stripe's message, which quotes part of the API key.
		e.Message = "Stripe does not accept the key for this request: check the key, its permissions and the account's settings"
		if named := permissionInMessage.FindStringSubmatch(stripeErr.Msg); named != nil {
			e.Permission = named[1]
			e.Message = "the key lacks the permission " + e.Permission
		}
	}
	return classified
}

// permissionInMessage finds the name of a missing permission, for which Stripe's errors have no field.
var permissionInMessage = regexp.MustCompile(`'(?:rak_)?([a-z_]{1,60}_(?:read|write))'`)

// cause returns the underlying network or context error, without the request's URL or the response body.
func cause(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var urlErr *url.Error
	if !errors.As(err, &urlErr) {
		return nil // drop the error, because its text quotes the unparsable response body
	}
	if urlErr.Timeout() {
		return context.DeadlineExceeded
	}
	return urlErr.Err
}

// kindOf maps Stripe's errors to payment.ErrorKind. docs/operating/providers.md says what each kind means.
func kindOf(e *api.Error) payment.ErrorKind {
	if kind := kindOfCode[e.Code]; kind != 0 {
		return kind
	}
	switch {
	case e.HTTPStatusCode >= 500,
		e.HTTPStatusCode == http.StatusRequestTimeout,
		e.HTTPStatusCode == http.StatusFailedDependency:
		return payment.ResultUnknown
	case e.HTTPStatusCode == http.StatusConflict:
		return payment.Busy
	case e.HTTPStatusCode == http.StatusTooManyRequests:
		return payment.RateLimited
	case e.HTTPStatusCode == http.StatusUnauthorized, e.HTTPStatusCode == http.StatusForbidden:
		return payment.WrongAccount
	case e.Type == api.ErrorTypeIdempotency:
		return payment.IdempotencyConflict
	case e.Type == api.ErrorTypeCard && transientDeclines[e.DeclineCode]:
		return payment.Busy
	case e.Type == api.ErrorTypeCard:
		return payment.Declined
	case e.HTTPStatusCode == http.StatusNotFound:
		return payment.NotFound
	}
	return payment.Invalid
}

// kindOfCode maps Stripe's error codes to kinds. For codes that are not listed, kindOf uses the error's HTTP status and
// type.
var kindOfCode = map[api.ErrorCode]payment.ErrorKind{
	api.ErrorCodeLockTimeout:         payment.Busy,
	api.ErrorCodeIdempotencyKeyInUse: payment.Busy,
	api.ErrorCodeRateLimit:           payment.RateLimited,
	api.ErrorCodeResourceMissing:     payment.NotFound,

	// Temporary problems with the bank or the organizer's balance. A retry can succeed.
	api.ErrorCodeProcessingError:              payment.Busy,
	api.ErrorCodePaymentMethodProviderTimeout: payment.Busy,
	api.ErrorCodeBalanceInsufficient:          payment.Busy,

	api.ErrorCodePaymentMethodProviderDecline: payment.Declined,
	api.ErrorCodePaymentMethodCustomerDecline: payment.Declined,

	// Problems with the API keys or the account's settings, which only the operator can fix.
	api.ErrorCodeLivemodeMismatch:         payment.WrongAccount,
	api.ErrorCodeAPIKeyExpired:            payment.WrongAccount,
	api.ErrorCodePlatformAPIKeyExpired:    payment.WrongAccount,
	api.ErrorCodeSecretKeyRequired:        payment.WrongAccount,
	api.ErrorCodeTestmodeChargesOnly:      payment.WrongAccount,
	api.ErrorCodeAccountInvalid:           payment.WrongAccount,
	api.ErrorCodePaymentMethodUnactivated: payment.WrongAccount,

	api.ErrorCodePaymentIntentUnexpectedState:      payment.WrongState,
	api.ErrorCodeIntentInvalidState:                payment.WrongState,
	api.ErrorCodeChargeAlreadyCaptured:             payment.WrongState,
	api.ErrorCodeChargeAlreadyRefunded:             payment.WrongState,
	api.ErrorCodeChargeExpiredForCapture:           payment.WrongState,
	api.ErrorCodeCaptureChargeAuthorizationExpired: payment.WrongState,
	api.ErrorCodeCaptureUnauthorizedPayment:        payment.WrongState,
	api.ErrorCodeChargeDisputed:                    payment.WrongState,
	api.ErrorCodeRefundDisputedPayment:             payment.WrongState,
	api.ErrorCodeChargeNotRefundable:               payment.WrongState,
}

// transientDeclines are the decline codes after which Stripe recommends retrying.
var transientDeclines = map[api.DeclineCode]bool{
	api.DeclineCodeIssuerNotAvailable: true,
	api.DeclineCodeProcessingError:    true,
	api.DeclineCodeReenterTransaction: true,
	api.DeclineCodeTryAgainLater:      true,
	api.DeclineCodeApproveWithID:      true,
}
