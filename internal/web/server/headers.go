package server

import (
	"net/http"

	"github.com/holdfast-db/holdfast/internal/process/httpcache"
)

// All responses share these values. That is safe because http.Header's Set replaces a slice, and Add copies a full one.
var (
	neverCached   = []string{httpcache.Never}
	noSniff       = []string{"nosniff"}
	sameOrigin    = []string{"same-origin"}
	httpsForAYear = []string{"max-age=31536000"}
	noSources     = []string{"default-src 'none'; frame-ancestors 'none'"}
	noDevices     = []string{"camera=(), microphone=(), geolocation=()"}
)

// SetHeaders sets the headers that all responses have in common.
func (s *Server) SetHeaders(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h["Cache-Control"] = neverCached
	h["X-Content-Type-Options"] = noSniff
	// The URL of an order page contains a secret token, so it must not reach other sites in the Referer header.
	h["Referrer-Policy"] = sameOrigin
	if s.cfg.UsesHTTPS {
		h["Strict-Transport-Security"] = httpsForAYear
	}
	if !IsPage(r) {
		h["Content-Security-Policy"] = noSources
		s.allowOrigin(h, r)
		return
	}
	h["Cross-Origin-Opener-Policy"] = sameOrigin
	h["Permissions-Policy"] = noDevices
}
