package signin

import (
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the pages and the part of the API with which visitors sign in.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /signin/oidc", server.Join, s.beginOIDC)
	routes.Add("GET /signin/oidc/callback", server.Arrival, s.oidcCallback)
	routes.Add("GET /signin/assertion", server.Join, s.signInByAssertion)
	routes.Add("POST /signin/assertion", server.Join, s.signInByAssertion)
	routes.Add("GET /signin/link", server.Arrival, s.signInByLink)
	routes.Add("POST /signin/link", server.Join, s.linkForm)
	routes.Add("POST /signin/code", server.Arrival, s.codeForm)
	routes.Add("GET /api/v1/events/{event}/challenge", server.Viewer, s.cfg.Bots.GetChallenge) // a checkout may need one
	routes.Add("POST /api/v1/events/{event}/email-confirmation", server.Join, s.postConfirmation)
	routes.Add("POST /api/v1/events/{event}/email-confirmation/code", server.Arrival, s.postConfirmationCode)
	return routes
}
