package frontend

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/locale"
	"github.com/holdfast-db/holdfast/tracing"
)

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
	holdfast.DedupTableFull:    http.StatusServiceUnavailable,
	holdfast.CommandReused:     http.StatusUnprocessableEntity,
	holdfast.EventUnknown:      http.StatusNotFound,
	holdfast.SelectionInvalid:  http.StatusBadRequest,
	holdfast.HoldTooLarge:      http.StatusBadRequest,
	holdfast.HoldUnknown:       http.StatusNotFound,
	holdfast.HoldExpired:       http.StatusGone,
	holdfast.HoldReleased:      http.StatusGone,
	holdfast.HoldNotYours:      http.StatusForbidden,
	holdfast.SeatRestricted:    http.StatusForbidden,
	holdfast.BuyerCoolingDown:  http.StatusTooManyRequests,
	holdfast.SessionRequired:   http.StatusForbidden,
	holdfast.CodeRequired:      http.StatusForbidden,
	holdfast.CodeInvalid:       http.StatusForbidden,
	holdfast.CodeUsedUp:        http.StatusForbidden,
	holdfast.SessionsFull:      http.StatusTooManyRequests,
	holdfast.QueueFull:         http.StatusTooManyRequests,
	holdfast.QueueProofInvalid: http.StatusUnauthorized,
	holdfast.QueueEnded:        http.StatusGone,
	holdfast.QueueEntryUsed:    http.StatusGone,
	holdfast.OrderUnknown:      http.StatusNotFound,
	holdfast.PromoUnknown:      http.StatusBadRequest,
}

// retryDefault is the Retry-After delay for errors that do not specify one.
const retryDefault = time.Second

// Errors that originate in the frontend rather than in the cluster.
var (
	errTokenMissing = apierror.New(http.StatusUnauthorized, "token_missing", "you are not in this event's queue yet; join it first")
	errTokenExpired = apierror.New(http.StatusUnauthorized, "token_expired", "the queue token has expired; you keep your position: join again with this token to get a new one for the same entry")
	errFormForged   = &apierror.Error{Status: http.StatusForbidden, Code: "csrf", Field: "csrf", Message: "the form is too old or was not made by this site; nothing was changed: load the page again"}
	errOrigin       = &apierror.Error{Status: http.StatusForbidden, Code: "cross_origin", Field: "origin", Message: "the request was sent by another site's page; nothing was changed"}
	errDraining     = &apierror.Error{Status: http.StatusServiceUnavailable, Code: apierror.Draining, RetryAfter: retryDefault, Message: "this server is about to stop; nothing was changed: ask again, and another server answers"}
)

// errorResponse is the JSON body of every error response.
type errorResponse struct {
	Error errorBody `json:"error"`
}

type errorBody struct {
	Code             string               `json:"code"`
	Message          string               `json:"message"`
	Field            string               `json:"field,omitempty"`
	RetryAfterMs     int64                `json:"retry_after_ms,omitempty"`
	Hold             string               `json:"hold,omitempty"`              // the buyer's existing, conflicting hold
	UnavailableSeats []holdfast.SeatIndex `json:"unavailable_seats,omitempty"` // requested seats that are not free
	Alternatives     []holdfast.SeatIndex `json:"alternatives,omitempty"`      // the nearest free seats
	RemainingLimit   *int                 `json:"remaining_limit,omitempty"`   // how many more seats the buyer may take
}

var internalMessage = locale.Message("an internal error occurred and was logged; it is not known whether anything was changed")

// httpError translates an error to an HTTP status and a body. It leaves out the cause of the error, which does not help
// visitors and may contain addresses of the cluster. event is the event that the request is about; 0 means none.
func httpError(err error, event holdfast.EventID) (status int, body errorBody) {
	var (
		own     *apierror.Error
		refused *client.Refusal
		failed  *holdfast.Error
	)
	switch {
	case errors.As(err, &own):
		return own.Status, errorBody{Code: own.Code, Message: own.Message, Field: own.Field, RetryAfterMs: own.RetryAfter.Milliseconds()}
	case errors.As(err, &refused):
		status = http.StatusConflict
		if s, ok := outcomeStatus[refused.Outcome]; ok {
			status = s
		}
		body = errorBody{Code: refused.Outcome.String(), Message: refused.Outcome.Error(), RetryAfterMs: ceilMs(refused.RetryAfter),
			UnavailableSeats: refused.Unavailable, Alternatives: refused.Alternatives}
		if !refused.Hold.IsZero() && event != 0 {
			body.Hold = holdName(event, refused.Hold)
		}
		switch refused.Outcome {
		case holdfast.BuyerOverLimit:
			body.RemainingLimit = &refused.RemainingLimit
		case holdfast.CodeRequired, holdfast.CodeInvalid, holdfast.CodeUsedUp:
			body.Field = "code"
		}
		return status, body
	case errors.As(err, &failed):
		body = errorBody{Code: failed.Kind.String(), Message: failed.Message, Field: failed.Field, RetryAfterMs: ceilMs(failed.RetryAfter)}
		status = kindStatus[failed.Kind]
		switch failed.Kind {
		case holdfast.Unavailable, holdfast.NotLeader:
			body.Code, body.Message = holdfast.Unavailable.String(), "we are recovering from a fault; nothing was changed, and your seats stay held: try again"
		case holdfast.Unknown:
			body.Message = "it is not known yet whether this was done; send exactly the same request again, with the same Idempotency-Key"
		case holdfast.Halted, holdfast.Internal:
			body.Message = internalMessage
		}
		if body.RetryAfterMs == 0 && (status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests) {
			body.RetryAfterMs = retryDefault.Milliseconds()
		}
		return status, body
	}
	return http.StatusInternalServerError, errorBody{Code: holdfast.Internal.String(), Message: internalMessage}
}

func ceilMs(d time.Duration) int64 { return int64((d + time.Millisecond - 1) / time.Millisecond) }

// retryAfter sets the header that says when to retry, in whole seconds.
func retryAfter(h http.Header, ms int64) {
	if ms > 0 {
		h.Set("Retry-After", strconv.FormatInt((ms+999)/1000, 10))
	}
}

// fail writes an error response: JSON for API requests, an HTML page otherwise.
func (s *Server) fail(w http.ResponseWriter, r *http.Request, err error) {
	s.failEvent(w, r, err, 0)
}

// failEvent is like fail, but for a request about an event.
func (s *Server) failEvent(w http.ResponseWriter, r *http.Request, err error, event holdfast.EventID) {
	status, body := httpError(err, event)
	if status >= http.StatusInternalServerError {
		level := slog.LevelDebug
		if status == http.StatusInternalServerError {
			level = slog.LevelError
		}
		s.log.Log(r.Context(), level, "a request failed", "method", r.Method, "route", r.Pattern, "err", err,
			"event", event.String(), "hold", loggedHold(r), "trace_id", tracing.ID(r.Context()))
	}
	s.metrics.refusals.WithLabelValues(body.Code).Inc()
	retryAfter(w.Header(), body.RetryAfterMs)
	if isPage(r) {
		s.errorPage(w, r, status, body)
		return
	}
	body.Message = s.locale(r).Text(body.Message)
	s.json(w, status, errorResponse{body})
}

// loggedHold returns the id of the hold in a request's path; empty if there is no valid one.
func loggedHold(r *http.Request) string {
	id, _, _ := strings.Cut(r.PathValue("hold"), ".")
	if _, err := holdfast.ParseHoldID(id); err != nil {
		return ""
	}
	return id
}

// json writes v as a JSON response. Caches may not keep it unless the handler set Cache-Control.
func (s *Server) json(w http.ResponseWriter, status int, v any) {
	body, err := json.Marshal(v)
	if err != nil {
		s.log.Error("a response cannot be encoded", "err", err)
		http.Error(w, `{"error":{"code":"internal","message":"an internal error occurred and was logged"}}`, http.StatusInternalServerError)
		return
	}
	s.bytes(w, status, "application/json", append(body, '\n'))
}

func (s *Server) bytes(w http.ResponseWriter, status int, kind string, body []byte) {
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	if h.Get("Cache-Control") == "" {
		h.Set("Cache-Control", "no-store")
	}
	w.WriteHeader(status)
	_, _ = w.Write(body) // it fails when the visitor has closed the connection
}

// readJSON decodes a request's body. It refuses unknown fields, since a misspelt one would be ignored silently. An empty
// body is an empty object.
func readJSON(r *http.Request, v any) error {
	if kind := r.Header.Get("Content-Type"); kind != "" {
		if media, _, err := mime.ParseMediaType(kind); err != nil || media != "application/json" {
			return &apierror.Error{Status: http.StatusUnsupportedMediaType, Code: "invalid", Message: "the body must be application/json", Field: "content-type"}
		}
	}
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	err := d.Decode(v)
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		var large *http.MaxBytesError
		if errors.As(err, &large) {
			return &apierror.Error{Status: http.StatusRequestEntityTooLarge, Code: "invalid", Message: fmt.Sprintf("the body is longer than %d bytes", large.Limit), Field: "body"}
		}
		return apierror.Invalid("body", "the body cannot be read: %v", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return apierror.Invalid("body", "there is text after the JSON document")
	}
	return nil
}

// isPage reports whether the request expects an HTML page rather than an API response.
func isPage(r *http.Request) bool {
	for _, prefix := range []string{"/api/", "/webhooks/", checkout.SettlementPath, "/livez", "/readyz", clusterPath} {
		if strings.HasPrefix(r.URL.Path, prefix) {
			return false
		}
	}
	return true
}
