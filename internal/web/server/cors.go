package server

import (
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/internal/process/requestid"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// allowOrigin sets the CORS headers if the request comes from one of Config.Origins, and reports whether it does. Pages
// of those origins authenticate with the Authorization header, not with cookies. The response needs no Vary: it is
// either not stored, or httpcache.Share replaces these headers.
func (s *Server) allowOrigin(h http.Header, r *http.Request) (allowed bool) {
	origin := r.Header.Get("Origin")
	if origin == "" || !slices.Contains(s.cfg.Origins, origin) {
		return false
	}
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Expose-Headers", "ETag, Retry-After, "+requestid.Header)
	return true
}

// Preflight answers a CORS preflight request to the API.
func (s *Server) Preflight(r *Request) error {
	h := r.Writer.Header()
	if s.allowOrigin(h, r.Request) {
		h.Set("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE")
		h.Set("Access-Control-Allow-Headers",
			"Authorization, Content-Type, Idempotency-Key, If-None-Match, Last-Event-ID, Traceparent")
		h.Set("Access-Control-Max-Age", "7200")
	}
	return r.NoContent()
}

var crossOrigin = http.NewCrossOriginProtection()

// CheckOrigin refuses requests that another site triggers in the visitor's browser (CSRF). It relies on the origin
// headers that browsers send; other clients omit them, but are not vulnerable to CSRF. Requests from Config.Origins are
// accepted if they have no cookies.
func (r *Request) CheckOrigin() error {
	configured := slices.Contains(r.server.cfg.Origins, r.Header.Get("Origin")) && len(r.Cookies()) == 0
	if !configured && crossOrigin.Check(r.Request) != nil {
		return errOrigin
	}
	return nil
}

var errOrigin = &apierror.Error{
	Status:  http.StatusForbidden,
	Code:    "cross_origin",
	Field:   "origin",
	Message: "the request was sent by another site's page; nothing was changed",
}
