package server

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/errortext"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// guard wraps a handler in the limit on concurrent requests and the route's rate limit, and sends the handler's error,
// if any, as the response. It reads the request body first, so that slow uploads do not count toward the concurrency
// limit.
func (s *Server) guard(limits Limits, next Handler) http.HandlerFunc {
	perAddress := s.perAddress[limits.rate]
	return func(w http.ResponseWriter, from *http.Request) {
		r := s.NewRequest(w, from)
		if !limits.handlerReads && r.ContentLength != 0 {
			s.uploads.Add(1)
			body, err := io.ReadAll(r.Body)
			s.uploads.Add(-1)
			if _, large := errors.AsType[*http.MaxBytesError](err); err != nil && !large {
				r.fail(errBodyIncomplete)
				return
			}
			r.Body = &bufferedBody{Reader: bytes.NewReader(body), end: cmp.Or(err, io.EOF)}
		}
		wait, withinLimit := perAddress.Take(r.Address)
		c := limits.class
		if withinLimit && c < limits.classMax && s.cfg.ClassOfVisitor != nil {
			c = min(max(c, s.cfg.ClassOfVisitor(r)), limits.classMax)
		}
		if err := s.enter(r, c, withinLimit); err != nil {
			if err := s.shed(r, c, err); err != nil {
				r.fail(err)
			}
			return
		}
		defer s.cfg.Gate.Leave(c, r.Address)
		if !withinLimit {
			r.fail(r.LimitExceeded(wait, "too_many_requests",
				"too many requests from your address; nothing was changed"))
			return
		}
		if err := next(r); err != nil {
			r.fail(err)
		}
	}
}

// enter asks the gate. A request over its address's rate limit must not take a turn from the arrivals that wait.
func (s *Server) enter(r *Request, c overload.Class, withinLimit bool) error {
	if !withinLimit && c == overload.Arrival && s.cfg.Gate.WaitingArrivals() > 0 {
		return s.cfg.Gate.Refuse(c)
	}
	return s.cfg.Gate.Enter(r.Context(), c, r.Address)
}

// shed responds to a request that was rejected because of overload. Rejecting must be cheaper than serving, so the
// error page is cached for all visitors and sets no cookie.
func (s *Server) shed(r *Request, c overload.Class, refusal error) error {
	if !IsPage(r.Request) || r.Method != http.MethodGet {
		return refusal
	}
	status, body := HTTPError(refusal)
	l := r.Language()
	ancestors := r.errorAncestors()
	out, err := s.overloadPages.Get(l.Tag+c.String()+strings.Join(ancestors, " "), func() (httpcache.Response, error) {
		var b bytes.Buffer
		err := s.cfg.Pages.Error(&b, page.ErrorView{
			Frame:        page.Frame{Locale: l, CSRF: page.SharedCSRF, Theme: s.cfg.Brands.OfShop(r.Context()).Look(l)},
			Status:       status,
			Title:        l.Text(errorTitles[status]),
			Message:      errortext.Of(l, status, body.Code, body.Subcode),
			Code:         body.Code,
			RetryAfterMs: body.RetryAfterMs,
		})
		return httpcache.Response{
			Body:   b.Bytes(),
			Policy: s.cfg.Pages.Policy(page.PolicyOptions{Ancestors: ancestors}),
		}, err
	})
	if err != nil {
		return err
	}
	s.metrics.refusals.WithLabelValues(body.Code).Inc()
	retryAfter(r.Writer.Header(), body.RetryAfterMs)
	r.Writer.Header().Set("Refresh", r.Writer.Header().Get("Retry-After"))
	return r.html(status, out)
}

var errBodyIncomplete = apierror.New(http.StatusRequestTimeout, "invalid",
	"the request did not arrive completely in time; nothing was changed: send it again").WithSubcode("body_too_slow")

// bufferedBody is a request body that has already been read into memory. After the last byte, Read returns io.EOF, or
// the error that interrupted the upload.
type bufferedBody struct {
	*bytes.Reader
	end error
}

func (b *bufferedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if err != nil {
		err = b.end
	}
	return n, err
}

func (b *bufferedBody) Close() error { return nil }

// LimitExceeded counts a request that exceeded a limit, and returns the error for it.
func (r *Request) LimitExceeded(wait time.Duration, subcode, message string) error {
	r.server.overLimit.Add(1)
	return &holdfast.Error{Kind: holdfast.Overloaded, Subcode: subcode, RetryAfter: wait, Message: message}
}
