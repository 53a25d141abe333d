package frontend

import (
	"net/http"

	"github.com/holdfast-db/holdfast/internal/web/httpcache"
)

type keysResponse struct {
	Keys []keyResponse `json:"keys"`
}

// keyResponse is a public key with which a frontend signs queue tokens.
type keyResponse struct {
	ID          string `json:"id"`
	Frontend    string `json:"frontend"`
	Public      string `json:"public"` // Ed25519, base64url
	NotBeforeMs int64  `json:"not_before_ms"`
	NotAfterMs  int64  `json:"not_after_ms"`
}

func (s *Server) publicKeys(r *request) error {
	out := keysResponse{Keys: []keyResponse{}}
	for _, key := range s.signingKeys.PublicKeys() {
		out.Keys = append(
			out.Keys,
			keyResponse{
				ID:          key.ID().String(),
				Frontend:    key.Frontend,
				Public:      b64.EncodeToString(key.Public[:]),
				NotBeforeMs: key.NotBeforeMs,
				NotAfterMs:  key.NotAfterMs,
			},
		)
	}
	httpcache.Share(r.w.Header(), "public, max-age=60")
	return r.json(http.StatusOK, out)
}
