package frontend

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/process/requestid"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/proxycheck"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// The limits of routes whose requests need no body, and cost too little to be shed.
var (
	healthLimits = server.NewLimits(overload.Internal, server.HealthRate, server.ShortBodyBytesMax).ReadByHandler()
	assetLimits  = server.NewLimits(overload.Internal, server.AssetRate, server.ShortBodyBytesMax).ReadByHandler()
)

// The routes method lists the routes of all parts, without the organizers' operations. Those under /api are also
// described in openapi.yaml, and a test checks that the two lists match.
func (s *Server) routes() server.Routes {
	routes := slices.Concat(s.signIn.Routes(), s.queue.Routes(s.shop.HoldSavedWish), s.shop.Routes(), s.orders.Routes(),
		s.checkout.Routes(), s.office.Routes())
	routes.Add("GET /api/v1/openapi.json", server.Visit, openAPI)
	routes.Add("GET /livez", healthLimits, s.livez)
	routes.Add("GET /readyz", healthLimits, s.readyz)
	return routes
}

// Patterns returns the http.ServeMux patterns of all routes, those of the dashboard and the organizers' operations
// included.
func (s *Server) Patterns() (all []string) {
	for _, r := range s.routes() {
		all = append(all, r.Pattern)
	}
	for _, row := range organizer.All() {
		all = append(all, row.Pattern())
	}
	for _, pattern := range dashboard.Patterns() {
		all = append(all, strings.Replace(pattern, " ", " "+dashboard.Path, 1))
	}
	return all
}

// newHandler builds the server's root HTTP handler.
func (s *Server) newHandler() http.Handler {
	next := s.server.Handler(s.allRoutes())
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		growStack(0)
		if !s.handlers.enter() {
			panic(http.ErrAbortHandler) // the server is shutting down: abort the request without a response
		}
		defer s.handlers.leave()
		r = requestid.Assign(w, r)
		r = officehttp.FromDashboardScript(r)
		s.server.SetHeaders(w, r)
		next.ServeHTTP(w, r)
	})
}

// allRoutes adds to routes those of the organizers' operations, rehearsals, the check of proxies, static files and the sandbox.
func (s *Server) allRoutes() server.Routes {
	routes := slices.Concat(s.routes(), s.office.UploadRoutes(), s.office.OperationRoutes(), s.rehearsals.Routes(),
		proxycheck.Routes())
	routes.Add("GET "+organizer.Path+"/openapi.json", server.Visit, organizerOpenAPI)
	routes.AddUnchecked("GET /static/", assetLimits, handlerOf(s.pages.Static(s.server.LanguageOf)))
	routes.AddUnchecked("OPTIONS /api/", assetLimits, s.server.Preflight)
	if s.cfg.Sandbox != nil {
		// The origin is not checked: like a real provider, the sandbox uses no cookies and checks its own keys.
		routes.AddUnchecked("/v1/", server.Visit, handlerOf(s.cfg.Sandbox))
		routes.AddUnchecked("/sandbox/", server.Visit, handlerOf(s.cfg.Sandbox))
	}
	return routes
}

func handlerOf(h http.Handler) server.Handler {
	return func(r *server.Request) error {
		h.ServeHTTP(r.Writer, r.Request)
		return nil
	}
}

// growStack gives a new goroutine the stack that a handler needs, in one step and while there is little to copy. HTTP/2
// starts a goroutine for each request, whose stack would otherwise be doubled three times. The parameter and the result
// keep the compiler from removing the array.
//
//go:noinline
func growStack(index int) byte {
	var frame [10 << 10]byte
	return frame[index]
}
