package clustersecret

import "github.com/holdfast-db/holdfast/internal/web/mac"

// CookieKeys returns the keys that sign cookies and CSRF tokens.
func (s *Secrets) CookieKeys() mac.Keys { return s.Keys(forCookies, 0) }

// AddMAC appends to body a MAC of it and of purpose. CookieKeys verifies it.
func (s *Secrets) AddMAC(purpose string, body []byte) []byte {
	return s.Keys(forCookies, 0).Append(body, []byte(purpose), body)
}

// SignCookie returns body as a signed cookie value. The signature covers purpose too, so a browser can neither change
// the value nor reuse it for another purpose.
func (s *Secrets) SignCookie(purpose string, body []byte) string {
	return b64.EncodeToString(s.AddMAC(purpose, body))
}

// OpenCookie returns the body that was passed to SignCookie, or nil if the value is forged.
func (s *Secrets) OpenCookie(purpose, value string) []byte {
	raw, err := b64.DecodeString(value)
	if body, ok := s.CookieKeys().Cut(raw, purpose); ok && err == nil {
		return body
	}
	return nil
}
