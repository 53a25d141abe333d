package frontend

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// guard wraps a handler in the limit on concurrent requests and the per-IP rate limit, and sends the handler's error,
// if any, as the response. It reads the request body first, so that slow uploads do not count toward the concurrency
// limit.
func (s *Server) guard(c overload.Class, next handler) http.HandlerFunc {
	return func(w http.ResponseWriter, from *http.Request) {
		r := s.newRequest(w, from)
		// Internal requests such as webhooks may be larger, so their handlers read the body themselves. So does the
		// dashboard's editor.
		if c != overload.Internal && r.ContentLength != 0 && !dashboard.ReadsOwnBody(from) {
			s.uploads.Add(1)
			body, err := io.ReadAll(r.Body)
			s.uploads.Add(-1)
			if _, large := errors.AsType[*http.MaxBytesError](err); err != nil && !large {
				s.fail(r, errBodyIncomplete)
				return
			}
			r.Body = &bufferedBody{Reader: bytes.NewReader(body), end: cmp.Or(err, io.EOF)}
		}
		if err := s.gate.Enter(c, r.address); err != nil {
			if err := s.shed(r, c, err); err != nil {
				s.fail(r, err)
			}
			return
		}
		defer s.gate.Leave(c, r.address)
		if c != overload.Internal {
			if wait, ok := s.perAddress.Take(r.address); !ok {
				s.fail(r, s.limitExceeded(wait, "too many requests from your address; nothing was changed"))
				return
			}
		}
		if err := next(r); err != nil {
			s.fail(r, err)
		}
	}
}

// shed responds to a request that was rejected because of overload. Rejecting must be cheaper than serving, so the
// error page is cached for all visitors and sets no cookie.
func (s *Server) shed(r *request, c overload.Class, refusal error) error {
	if !isPage(r.Request) || r.Method != http.MethodGet {
		return refusal
	}
	status, body := httpError(refusal)
	l, ancestors := s.locale(r), s.errorAncestors(r)
	out, err := s.overloadPages.Get(l.Tag+c.String()+strings.Join(ancestors, " "), func() (httpcache.Response, error) {
		var b bytes.Buffer
		err := s.pages.Error(&b, page.ErrorView{
			Frame:  page.Frame{Locale: l, CSRF: page.SharedCSRF, Theme: s.brands.OfShop(r.Context()).Look(l)},
			Status: status,
			Title: l.Text(
				errorTitles[status],
			),
			Message:      errorSentence(l, status, body.Message),
			Code:         body.Code,
			RetryAfterMs: body.RetryAfterMs,
		})
		return httpcache.Response{
			Body:   b.Bytes(),
			Policy: s.pages.Policy(page.PolicyOptions{Ancestors: ancestors}),
		}, err
	})
	if err != nil {
		return err
	}
	s.metrics.refusals.WithLabelValues(body.Code).Inc()
	retryAfter(r.w.Header(), body.RetryAfterMs)
	r.w.Header().Set("Refresh", r.w.Header().Get("Retry-After"))
	return r.html(status, out)
}

var errBodyIncomplete = apierror.New(
	http.StatusRequestTimeout,
	"invalid",
	"the request did not arrive completely in time; nothing was changed: send it again",
)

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
