package server

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"html"
	"net/http"
	"strings"
	"time"
)

// This file answers a request that was shed. That must cost less than serving it, so the page is small, loads no other
// file, sets no cookie, and needs nothing from the cluster.

const (
	retryStyle = `:root{color-scheme:light dark}body{font:1.1rem/1.5 system-ui,sans-serif;max-width:28rem;` +
		`margin:20vh auto 0;padding:0 1.5rem;text-align:center}`
	retryPage = `<!doctype html><html lang="%s"><meta charset="utf-8"><title>%[2]s</title>` +
		`<meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="data:,">` +
		`<style>` + retryStyle + `</style><main data-code="%[3]s"><h1>%[2]s</h1><p>%[4]s</p><p>%[5]s</p></main></html>`
)

// retryPolicy is the page's Content-Security-Policy, up to the origins that may frame it.
var retryPolicy = func() string {
	sum := sha256.Sum256([]byte(retryStyle))
	return "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'; img-src data:; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors "
}()

// shed answers a request that a limit has refused. A browser gets a page that loads the same URL again by itself.
func (s *Server) shed(r *Request, refusal error) {
	status, body := HTTPError(refusal)
	r.Conn().ExpectNextRequest(time.Duration(body.RetryAfterMs) * time.Millisecond)
	if !IsPage(r.Request) || r.Method != http.MethodGet {
		r.fail(refusal)
		return
	}
	s.metrics.refusals.WithLabelValues(body.Code).Inc()
	h := r.Writer.Header()
	retryAfter(h, body.RetryAfterMs)
	h.Set("Refresh", h.Get("Retry-After"))
	h.Set("Content-Security-Policy", retryPolicy+cmp.Or(strings.Join(r.errorAncestors(), " "), "'none'"))
	l := r.Language()
	// The error's own text asks the visitor to try again, but this page does that for them.
	reason := l.Text("The shop is very busy.")
	if body.Subcode == "too_many_requests" {
		reason = l.Text("The shop is very busy with visitors from your network.")
	}
	text := fmt.Appendf(nil, retryPage, l.Tag, html.EscapeString(l.Text(errorTitles[status])), body.Code,
		html.EscapeString(reason),
		html.EscapeString(l.Text("Keep this page open; it will continue automatically.")))
	_ = r.Bytes(status, "text/html; charset=utf-8", text) // never fails
}
