package server

import (
	"net/http"

	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// CSRF returns the CSRF token for a browser's forms. Other sites cannot read the token.
func (s *Server) CSRF(v *Visitor) string {
	return b64.EncodeToString(s.cfg.Secret.CookieKeys().Append(nil, hashdomain.ShopCSRF, v.Secret[:]))
}

// CheckCSRF returns an error unless the submitted form's CSRF token was issued to this browser.
func (r *Request) CheckCSRF() error {
	code, err := b64.DecodeString(r.PostFormValue("csrf"))
	if err != nil || !r.Visitor.HasSecret ||
		!r.server.cfg.Secret.CookieKeys().Valid(code, hashdomain.ShopCSRF, r.Visitor.Secret[:]) {
		return errFormForged
	}
	return nil
}

var errFormForged = &apierror.Error{
	Status:  http.StatusForbidden,
	Code:    "csrf",
	Field:   "csrf",
	Message: "the form is too old or was not made by this site; nothing was changed: load the page again",
}
