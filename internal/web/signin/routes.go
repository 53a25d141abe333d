package signin

import (
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the pages with which visitors sign in.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /signin/oidc", overload.Arrival, s.beginOIDC)
	routes.Add("GET /signin/oidc/callback", overload.Arrival, s.oidcCallback)
	routes.Add("GET /signin/assertion", overload.Arrival, s.signInByAssertion)
	routes.Add("POST /signin/assertion", overload.Arrival, s.signInByAssertion)
	routes.Add("GET /signin/link", overload.Arrival, s.signInByLink)
	routes.Add("POST /signin/link", overload.Arrival, s.MailSignInLink)
	return routes
}
