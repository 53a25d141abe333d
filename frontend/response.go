package frontend

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/eventcache"
	"github.com/holdfast-db/holdfast/frontend/locale"
	"github.com/holdfast-db/holdfast/frontend/page"
	"github.com/holdfast-db/holdfast/fsm/command"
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

// httpError translates an error to an HTTP status and a body. It omits the underlying cause, which may contain internal
// addresses. Pass 0 as the event if the request is not about one.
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
	_, _ = w.Write(body) // fails only if the visitor has disconnected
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

// clusterPath is the prefix of the paths of the cluster's gRPC services.
const clusterPath = "/holdfast.v1."

// holdName returns the id under which the HTTP API exposes a hold. It includes the event id, so that any frontend can
// find the hold's shard.
func holdName(event holdfast.EventID, hold holdfast.HoldID) string {
	return hold.String() + "." + strconv.FormatUint(uint64(event), 10)
}

// The rest of this file handles HTML responses: their language, notices and error pages.

// pageRequest holds the state needed to render one HTML page: the visitor, the event and the shared layout data.
type pageRequest struct {
	s       *Server
	w       http.ResponseWriter
	r       *http.Request
	visitor visitor
	locale  *locale.Locale
	event   *eventcache.Event // nil if the page does not belong to an event
	view    eventcache.View
	frame   page.Frame
	policy  page.PolicyOptions
	isNew   bool // first visit: the browser sent no identifying cookie, so it has no hold
}

// pageRequest collects the state needed to render a page. It gives a new browser a cookie with a random secret, from
// which the CSRF tokens of its forms are derived.
func (s *Server) pageRequest(w http.ResponseWriter, r *http.Request, event *eventcache.Event) *pageRequest {
	p := &pageRequest{s: s, w: w, r: r, visitor: s.visitor(r), locale: s.locale(r), event: event}
	p.visitor.token = "" // pages ignore tokens in the Authorization header
	if event != nil {
		p.view = event.View(s.now())
	}
	p.isNew = !p.visitor.hasSecret && p.visitor.account.kind == command.Anonymous
	s.ensureSecret(w, &p.visitor)
	n := nonce()
	p.frame = page.Frame{Locale: p.locale, Languages: s.languages(r), Nonce: n, CSRF: s.csrf(&p.visitor), Notice: s.takeNotice(w, r)}
	if r.URL.Query().Has(languageField) {
		s.setCookie(w, cookieLanguage, p.locale.Tag, visitorLife)
	}
	if back, err := s.returnAddress(r.FormValue("back")); err == nil && strings.HasPrefix(back, "http") {
		p.frame.Back = &page.Link{Text: p.locale.Text("Back to the shop"), URL: back}
	}
	p.policy = page.PolicyOptions{Nonce: n, Ancestors: s.cfg.Origins}
	return p
}

// The language links in the page header set a query parameter, and a cookie remembers the choice.
const (
	languageField  = "lang"
	cookieLanguage = "hf_lang"
)

// locale chooses the language of a response. It prefers the visitor's explicit choice, then the best match for
// Accept-Language, then the site's default. API clients that request no language get English.
func (s *Server) locale(r *http.Request) *locale.Locale {
	if l := locale.Find(r.URL.Query().Get(languageField)); l != nil {
		return l
	}
	if c, err := r.Cookie(cookieLanguage); err == nil && locale.Find(c.Value) != nil {
		return locale.Find(c.Value)
	}
	other := locale.English
	if isPage(r) {
		other = s.cfg.Locale
	}
	return cmp.Or(locale.Accepted(r.Header.Get("Accept-Language")), other)
}

// languages returns links to this page in each language. It returns nil unless the request is a GET, because a link
// cannot repeat a form submission.
func (s *Server) languages(r *http.Request) []page.LanguageLink {
	if r.Method != http.MethodGet {
		return nil
	}
	links := make([]page.LanguageLink, len(locale.All))
	query := r.URL.Query()
	for i, l := range locale.All {
		query.Set(languageField, l.Tag)
		links[i] = page.LanguageLink{Locale: l, URL: s.cfg.PublicURL + r.URL.EscapedPath() + "?" + query.Encode()}
	}
	return links
}

// nonce returns a fresh Content-Security-Policy nonce.
func nonce() string { return rand.Text() }

func (p *pageRequest) write(status int, write func(io.Writer) error) {
	var b bytes.Buffer
	if err := write(&b); err != nil {
		p.s.log.Error("a page cannot be written", "route", p.r.Pattern, "err", err)
		http.Error(p.w, "This page cannot be shown. Nothing was changed.", http.StatusInternalServerError)
		return
	}
	p.w.Header().Set("Content-Security-Policy", p.s.pages.Policy(p.policy))
	p.s.bytes(p.w, status, "text/html; charset=utf-8", b.Bytes())
}

// redirect sends the browser to another page of the event.
func (p *pageRequest) redirect(path string) {
	http.Redirect(p.w, p.r, "/e/"+url.PathEscape(p.event.Ref.Name)+path, http.StatusSeeOther)
}

// redirectError sends the browser to another page of the event, which shows the error.
func (p *pageRequest) redirectError(err error, path string) {
	p.s.setErrorNotice(p.w, p.r, err, p.event.Ref.ID)
	p.redirect(path)
}

func (s *Server) setErrorNotice(w http.ResponseWriter, r *http.Request, err error, event holdfast.EventID) {
	status, body := httpError(err, event)
	s.metrics.refusals.WithLabelValues(body.Code).Inc()
	kind := page.NoticeRefusal
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
		kind = page.NoticeFailure
	}
	s.setNotice(w, kind, errorText(s.locale(r), err))
}

// errorText returns err's message in the visitor's language. Only fixed messages have translations; those that contain
// variable values stay in English.
func errorText(l *locale.Locale, err error) string {
	status, body := httpError(err, 0)
	return errorSentence(l, status, body.Message)
}

func errorSentence(l *locale.Locale, status int, message string) string {
	switch {
	case message == "":
		return ""
	case l.Has(message):
		return capitalize(l.Text(message)) + "."
	case status == http.StatusNotFound:
		return l.Text("We can't find this page, event or order.")
	case status < http.StatusInternalServerError:
		return l.Text("This is not possible. Please check what you entered.")
	}
	return l.Text("Something went wrong. Please try again.")
}

// A notice is a flash message that shows a form's result on the next page. It travels in a short-lived cookie,
// protected by a MAC.
const (
	cookieNotice = "hf_notice"
	noticeLife   = time.Minute
	noticeMax    = 512 // maximum length of the text, in bytes
)

func (s *Server) setNotice(w http.ResponseWriter, kind page.NoticeKind, text string) {
	b := append([]byte{byte(kind)}, text[:min(len(text), noticeMax)]...)
	s.setCookie(w, cookieNotice, b64.EncodeToString(s.cookieKeys().Append(b, []byte("notice"), b)), noticeLife)
}

func (s *Server) takeNotice(w http.ResponseWriter, r *http.Request) *page.Notice {
	c, err := r.Cookie(cookieNotice)
	if err != nil || r.Method != http.MethodGet {
		return nil
	}
	s.dropCookie(w, cookieNotice)
	raw, err := b64.DecodeString(c.Value)
	if err != nil {
		return nil
	}
	b, ok := s.cookieKeys().Cut(raw, "notice")
	if !ok || len(b) == 0 {
		return nil
	}
	return &page.Notice{Kind: page.NoticeKind(b[0]), Text: string(b[1:])}
}

func capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}

var errorTitles = map[int]string{http.StatusNotFound: locale.Message("This page does not exist"), http.StatusTooManyRequests: locale.Message("One moment, please"),
	http.StatusServiceUnavailable: locale.Message("One moment, please"), http.StatusForbidden: locale.Message("This is not possible"),
	http.StatusUnauthorized: locale.Message("Please sign in")}

// errorPage shows an error.
func (s *Server) errorPage(w http.ResponseWriter, r *http.Request, status int, body errorBody) {
	p := s.pageRequest(w, r, nil)
	p.frame.Languages = nil // error pages have no language switcher
	title := cmp.Or(errorTitles[status], locale.Message("Something went wrong"))
	v := page.ErrorView{Frame: p.frame, Status: status, Title: p.locale.Text(title), Message: errorSentence(p.locale, status, body.Message), Code: body.Code, RetryAfterMs: body.RetryAfterMs}
	if status == http.StatusNotFound {
		v.Next = &page.Link{Text: p.locale.Text("All events"), URL: "/"}
	} else if event := r.PathValue("event"); event != "" {
		v.Next = &page.Link{Text: p.locale.Text("To the event"), URL: "/e/" + url.PathEscape(event)}
	}
	if r.Method == http.MethodGet && body.RetryAfterMs > 0 {
		v.Refresh = int((body.RetryAfterMs + 999) / 1000)
	}
	p.write(status, func(w io.Writer) error { return s.pages.Error(w, v) })
}

// returnAddress validates a redirect target, to prevent open redirects. It accepts only a path on this site or a URL of
// a configured origin.
func (s *Server) returnAddress(to string) (string, error) {
	if to == "" {
		return "/", nil
	}
	u, err := url.Parse(to)
	if err != nil || len(to) > 2048 || strings.ContainsAny(to, "\\\r\n\t") {
		return "", apierror.Invalid("to", "this is not an address")
	}
	if u.Scheme == "" && u.Host == "" && strings.HasPrefix(to, "/") && !strings.HasPrefix(to, "//") {
		return to, nil
	}
	origin := u.Scheme + "://" + u.Host
	for _, allowed := range s.cfg.ReturnTo {
		if origin == allowed && u.User == nil {
			return to, nil
		}
	}
	return "", apierror.Invalid("to", "%s is not one of the configured return addresses", origin)
}
