package signin

import (
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the pages and the part of the API with which visitors sign in.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /signin/oidc", server.Join, s.beginOIDC)
	routes.Add("GET /signin/oidc/callback", server.Visit, s.oidcCallback)
	routes.Add("GET /signin/assertion", server.Join, s.signInByAssertion)
	routes.Add("POST /signin/assertion", server.Join, s.signInByAssertion)
	routes.Add("GET /signin/link", server.Visit, s.signInByLink)
	routes.Add("POST /signin/link", server.Join, s.linkForm)
	routes.Add("POST /signin/code", server.Visit, s.codeForm)
	routes.Add("GET /api/v1/events/{event}/challenge", server.Visit, s.cfg.Bots.GetChallenge) // a checkout may need one
	routes.Add("POST /api/v1/events/{event}/email-confirmation", server.Join, s.postConfirmation)
	routes.Add("POST /api/v1/events/{event}/email-confirmation/code", server.Visit, s.postConfirmationCode)
	return routes
}
