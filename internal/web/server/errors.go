package server

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/tracing"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
)

// This file turns errors into HTTP answers.

// kindStatus maps kinds of errors to HTTP status codes.
var kindStatus = map[holdfast.Kind]int{
	holdfast.Invalid:     http.StatusBadRequest,
	holdfast.NotFound:    http.StatusNotFound,
	holdfast.Denied:      http.StatusForbidden,
	holdfast.NotLeader:   http.StatusServiceUnavailable,
	holdfast.Unavailable: http.StatusServiceUnavailable,
	holdfast.Overloaded:  http.StatusTooManyRequests,
	holdfast.Unknown:     http.StatusServiceUnavailable,
	holdfast.Halted:      http.StatusServiceUnavailable,
	holdfast.Compacted:   http.StatusGone,
	holdfast.Internal:    http.StatusInternalServerError,
}

// outcomeStatus maps the outcomes of refused commands to HTTP status codes. All others are 409 Conflict.
var outcomeStatus = map[holdfast.Outcome]int{
	holdfast.DedupTableFull:     http.StatusServiceUnavailable,
	holdfast.CommandReused:      http.StatusUnprocessableEntity,
	holdfast.EventUnknown:       http.StatusNotFound,
	holdfast.SelectionInvalid:   http.StatusBadRequest,
	holdfast.HoldTooLarge:       http.StatusBadRequest,
	holdfast.HoldUnknown:        http.StatusNotFound,
	holdfast.HoldExpired:        http.StatusGone,
	holdfast.HoldReleased:       http.StatusGone,
	holdfast.HoldNotYours:       http.StatusForbidden,
	holdfast.BuyerBanned:        http.StatusForbidden,
	holdfast.SeatRestricted:     http.StatusForbidden,
	holdfast.BuyerCoolingDown:   http.StatusTooManyRequests,
	holdfast.NetworkAtLimit:     http.StatusTooManyRequests,
	holdfast.SessionRequired:    http.StatusForbidden,
	holdfast.CodeRequired:       http.StatusForbidden,
	holdfast.CodeInvalid:        http.StatusForbidden,
	holdfast.CodeUsedUp:         http.StatusForbidden,
	holdfast.SessionsFull:       http.StatusTooManyRequests,
	holdfast.QueueFull:          http.StatusTooManyRequests,
	holdfast.BallotOnly:         http.StatusForbidden,
	holdfast.QueueProofInvalid:  http.StatusUnauthorized,
	holdfast.QueueEnded:         http.StatusGone,
	holdfast.QueueEntryUsed:     http.StatusGone,
	holdfast.OrderUnknown:       http.StatusNotFound,
	holdfast.WebhookUnknown:     http.StatusNotFound,
	holdfast.VenueUnknown:       http.StatusNotFound,
	holdfast.PriceOutOfRange:    http.StatusBadRequest,
	holdfast.DonationNotAllowed: http.StatusBadRequest,
	holdfast.PromoUnknown:       http.StatusBadRequest,
}

// ErrorResponse is the JSON body of every error response.
type ErrorResponse struct {
	Error errorBody `json:"error"`
}

type errorBody struct {
	// The name of the outcome or the failure.
	Code string `json:"code"`
	// Tells apart some errors that have the same code, such as the limits behind overloaded.
	Subcode string `json:"subcode,omitempty"`
	// What happened to the seats and the money and what to do next, in English.
	Message string `json:"message"`
	// The same in whole sentences without technical terms, in the buyer's language.
	Text         string `json:"text,omitempty"`
	Field        string `json:"field,omitempty"`
	RetryAfterMs int64  `json:"retry_after_ms,omitempty" jsonschema:"minimum=1"`
	// The buyer's hold that prevents another one.
	Hold             string               `json:"hold,omitempty"`
	UnavailableSeats []holdfast.SeatIndex `json:"unavailable_seats,omitempty"` // requested seats that are not available
	Alternatives     []holdfast.SeatIndex `json:"alternatives,omitempty"`      // the nearest available seats
	Choices          []seatwish.Choice    `json:"choices,omitempty"`           // what is available instead of a wish
	RemainingLimit   *int                 `json:"remaining_limit,omitempty"`   // how many more seats the buyer may take

	Command    string                        `json:"command,omitempty"`     // for organizers, with outcome_unknown: the id of the command
	SeatLabels map[holdfast.SeatIndex]string `json:"seat_labels,omitempty"` // for organizers: the names of these seats
	Errors     []organizer.FieldError        `json:"errors,omitempty"`      // for organizers: all mistakes in an event file or a form
}

const internalMessage = "an internal error occurred and was logged; it is not known whether anything was changed"

// HTTPError translates an error to an HTTP status and a body. It omits the underlying cause, which may contain internal
// addresses.
func HTTPError(err error) (status int, body errorBody) {
	var (
		apiErr  *apierror.Error
		refused *holdfast.Refusal
		failed  *holdfast.Error
	)
	switch {
	case errors.As(err, &apiErr):
		return apiErr.Status, errorBody{
			Code:         apiErr.Code,
			Subcode:      apiErr.Subcode,
			Message:      apiErr.Message,
			Field:        apiErr.Field,
			RetryAfterMs: apiErr.RetryAfter.Milliseconds(),
		}
	case errors.As(err, &refused):
		status = cmp.Or(outcomeStatus[refused.Outcome], http.StatusConflict)
		body = errorBody{
			Code:             refused.Outcome.String(),
			Message:          refused.Outcome.Error(),
			RetryAfterMs:     CeilMs(refused.RetryAfter),
			UnavailableSeats: refused.Unavailable,
			Alternatives:     refused.Alternatives,
			Choices:          seatwish.Choices(refused.Choices),
		}
		if refused.Reason != "" {
			body.Field = refused.Field
			body.Message = refused.Reason + "; nothing was changed"
		}
		if !refused.Hold.IsZero() {
			body.Hold = refused.Hold.String()
		}
		switch refused.Outcome {
		case holdfast.BuyerOverLimit:
			body.RemainingLimit = &refused.RemainingLimit
		case holdfast.CodeRequired, holdfast.CodeInvalid, holdfast.CodeUsedUp:
			body.Field = "code"
		case holdfast.MailboxOverLimit:
			body.Field = "email"
		case holdfast.NetworkAtLimit:
			body.RetryAfterMs = networkRetry.Milliseconds()
		}
		return status, body.withRetryAfter(status)
	case errors.As(err, &failed):
		body = errorBody{
			Code:         failed.Kind.String(),
			Message:      failed.Message,
			Field:        failed.Field,
			RetryAfterMs: CeilMs(failed.RetryAfter),
		}
		status = kindStatus[failed.Kind]
		switch failed.Kind {
		case holdfast.Invalid, holdfast.Overloaded:
			body.Subcode = failed.Subcode
		case holdfast.Unavailable, holdfast.NotLeader:
			body.Code = holdfast.Unavailable.String()
			body.Message = "we are recovering from a fault; nothing was changed, and your seats stay held: try again"
		case holdfast.Unknown:
			body.Message = "it is not known yet whether this was done; send exactly the same request again, with the same Idempotency-Key"
		case holdfast.Halted, holdfast.Internal:
			body.Message = internalMessage
		}
		return status, body.withRetryAfter(status)
	case errors.Is(err, context.DeadlineExceeded):
		return HTTPError(&holdfast.Error{Kind: holdfast.Unknown})
	}
	return http.StatusInternalServerError, errorBody{Code: holdfast.Internal.String(), Message: internalMessage}
}

// withRetryAfter gives a time to an answer that asks for a retry and has none, such as the repeat of a request that was refused
// during a cool-down.
func (body errorBody) withRetryAfter(status int) errorBody {
	if body.RetryAfterMs == 0 && (status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests) {
		body.RetryAfterMs = RetryAfterDefault.Milliseconds()
	}
	return body
}

// CeilMs returns d in milliseconds, rounded up.
func CeilMs(d time.Duration) int64 { return int64((d + time.Millisecond - 1) / time.Millisecond) }

// retryAfter sets the header that says when to retry, in whole seconds.
func retryAfter(h http.Header, ms int64) {
	if ms > 0 {
		h.Set("Retry-After", strconv.FormatInt((ms+999)/1000, 10))
	}
}

// fail writes an error response: JSON for API requests, an HTML page otherwise.
func (r *Request) fail(err error) {
	var event holdfast.EventID
	if r.Event != nil {
		event = r.Event.Ref.ID
	}
	status, body := HTTPError(err)
	if strings.HasPrefix(r.URL.Path, organizer.Path) {
		explainToOrganizer(&body, err)
	}
	if status >= http.StatusInternalServerError {
		level := slog.LevelDebug
		if status == http.StatusInternalServerError {
			level = slog.LevelError
		}
		r.server.cfg.Log.Log(r.Context(), level, "a request failed", "method", r.Method, "route", r.Pattern, "err", err,
			"event", event.String(), "hold", loggedHold(r), "trace_id", tracing.ID(r.Context()))
	} else if log := r.server.cfg.Log; log.Enabled(r.Context(), slog.LevelDebug) {
		// Not the message, which may repeat what the buyer has typed.
		log.DebugContext(r.Context(), "a request was refused", "method", r.Method, "route", r.Pattern, "code", body.Code)
	}
	r.server.metrics.refusals.WithLabelValues(body.Code).Inc()
	r.Writer.Header().Set("Cache-Control", httpcache.Never)
	retryAfter(r.Writer.Header(), body.RetryAfterMs)
	if IsPage(r.Request) {
		err = r.errorPage(status, body)
	} else {
		if !strings.HasPrefix(r.URL.Path, organizer.Path) {
			body.Text = r.errorText(status, body)
		}
		err = r.JSON(status, ErrorResponse{body})
	}
	if err != nil {
		r.server.cfg.Log.ErrorContext(r.Context(), "an error cannot be shown", "route", r.Pattern, "err", err)
		http.Error(r.Writer, internalMessage, http.StatusInternalServerError)
	}
}

// loggedHold returns the hold id in a request's path, for logging. It returns "" if the path has no valid hold id.
func loggedHold(r *Request) string {
	id := r.PathValue("hold")
	if _, err := holdfast.ParseHoldID(id); err != nil {
		return ""
	}
	return id
}

// RetryAfterDefault is the Retry-After delay for errors that do not specify one.
const RetryAfterDefault = time.Second

// networkRetry is the Retry-After delay for a network at its limit. By then, some of its seats may have been paid for.
const networkRetry = 5 * time.Second
