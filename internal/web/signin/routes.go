package signin

import (
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the pages with which visitors sign in.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /signin/oidc", server.Arrival, s.beginOIDC)
	routes.Add("GET /signin/oidc/callback", server.Arrival, s.oidcCallback)
	routes.Add("GET /signin/assertion", server.Arrival, s.signInByAssertion)
	routes.Add("POST /signin/assertion", server.Arrival, s.signInByAssertion)
	routes.Add("GET /signin/link", server.Arrival, s.signInByLink)
	routes.Add("POST /signin/link", server.Arrival, s.MailSignInLink)
	return routes
}
