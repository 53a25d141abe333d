package frontend

// csrf returns the CSRF token for a browser's forms. Other sites cannot read the token.
func (s *Server) csrf(v *visitor) string {
	return b64.EncodeToString(s.cookieKeys().Append(nil, []byte("csrf"), v.secret[:]))
}

// checkCSRF returns an error unless the submitted form's CSRF token was issued to this browser.
func (s *Server) checkCSRF(r *request) error {
	code, err := b64.DecodeString(r.PostFormValue("csrf"))
	if err != nil || !r.visitor.hasSecret || !s.cookieKeys().Valid(code, []byte("csrf"), r.visitor.secret[:]) {
		return errFormForged
	}
	return nil
}
