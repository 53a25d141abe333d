package server

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// The methods in this file write a response. A handler calls one of them as its last step, and returns the result.

// JSON writes v as the response.
func (r *Request) JSON(status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return r.Bytes(status, "application/json", append(body, '\n'))
}

// Bytes writes a response. Caches may not keep it unless the handler called httpcache.Share.
func (r *Request) Bytes(status int, contentType string, body []byte) error {
	h := r.Writer.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	r.Writer.WriteHeader(status)
	r.Conn().WriteBody(r.Writer, body)
	return nil
}

// html writes a page with its Content-Security-Policy.
func (r *Request) html(status int, page httpcache.Response) error {
	r.Writer.Header().Set("Content-Security-Policy", page.Policy)
	return r.Bytes(status, "text/html; charset=utf-8", page.Body)
}

// NoContent answers with 204.
func (r *Request) NoContent() error {
	r.Writer.WriteHeader(http.StatusNoContent)
	return nil
}

// SeeOther redirects the browser with 303.
func (r *Request) SeeOther(to string) error {
	http.Redirect(r.Writer, r.Request, to, http.StatusSeeOther)
	return nil
}

// Cacheable responds with a document and its ETag, or with 304 if the browser already has this version.
func (r *Request) Cacheable(etag string, body *httpcache.Body) error {
	encoded := body.Encode(r.Writer.Header(), r.Request)
	if r.NotModified(etag) {
		return nil
	}
	return r.Bytes(http.StatusOK, "application/json", encoded)
}

// NotModified sets the response's ETag. If the browser already has this version, it responds with 304 and returns true.
func (r *Request) NotModified(etag string) bool {
	// The ETag is weak (W/) because the compressed and uncompressed responses share it.
	r.Writer.Header().Set("ETag", "W/"+etag)
	for _, have := range strings.Split(r.Header.Get("If-None-Match"), ",") {
		if have = strings.TrimPrefix(strings.TrimSpace(have), "W/"); have == etag || have == "*" {
			r.Writer.WriteHeader(http.StatusNotModified)
			return true
		}
	}
	return false
}

// RedirectTarget validates a redirect target, to prevent open redirects. It accepts only a path on this site or a URL
// of a configured origin.
func (r *Request) RedirectTarget(to string) (string, error) {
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
	if slices.Contains(r.server.cfg.ReturnTo, origin) && u.User == nil {
		return to, nil
	}
	return "", apierror.Invalid("to", "%s is not one of the configured return URLs", origin)
}
