package frontend

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/officehttp"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/rehearsalhttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// The routes method lists the routes of all parts, without the organizers' operations. Those under /api are also
// described in openapi.yaml, and a test checks that the two lists match.
func (s *Server) routes() server.Routes {
	routes := slices.Concat(s.signIn.Routes(), s.queue.Routes(s.shop.HoldSavedWish), s.shop.Routes(), s.orders.Routes(),
		s.checkout.Routes(), s.office.Routes())
	routes.Add("GET /api/v1/openapi.json", overload.Arrival, openAPI)
	routes.Add("GET /livez", overload.Internal, s.livez)
	routes.Add("GET /readyz", overload.Internal, s.readyz)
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

// handler builds the server's root HTTP handler.
func (s *Server) handler() http.Handler {
	mux := s.newMux()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.handlers.enter() {
			panic(http.ErrAbortHandler) // the server is shutting down: abort the request without a response
		}
		defer s.handlers.leave()
		limit := bodyBytesMax
		if strings.HasPrefix(r.URL.Path, "/webhooks/") || strings.HasPrefix(r.URL.Path, checkout.SettlementPath) {
			// Webhooks and payment requests from other frontends may be larger. Their handlers check the size too.
			limit = max(limit, checkout.MessageBytesMax)
		} else if strings.HasPrefix(r.URL.Path, "/dashboard/events/") {
			limit = eventFormBytesMax
		} else if strings.HasPrefix(r.URL.Path, rehearsal.Path) {
			limit = rehearsal.DeliveryBytesMax
		}
		r = officehttp.FromDashboardScript(r)
		if !strings.HasPrefix(r.URL.Path, organizer.Path+"/") &&
			!dashboard.ReadsOwnBody(r) { // those have their own limits
			r.Body = http.MaxBytesReader(w, r.Body, limit)
		}
		s.server.SetHeaders(w, r)
		mux.ServeHTTP(w, r)
	})
}

// newMux returns the multiplexer of all routes, static files and the sandbox.
func (s *Server) newMux() *http.ServeMux {
	// routesOnly has the same routes as mux, but not the catch-all pattern below. It is used to tell an unknown path
	// (404) from a wrong method (405).
	mux := http.NewServeMux()
	routesOnly := http.NewServeMux()
	add := func(pattern string, handler http.HandlerFunc) {
		mux.HandleFunc(pattern, handler)
		routesOnly.HandleFunc(pattern, handler)
	}
	for _, r := range s.routes() {
		add(r.Pattern, s.server.Serve(r))
	}
	for _, r := range s.office.OperationRoutes() {
		add(r.Pattern, s.server.ServeUnchecked(r))
	}
	document := server.Route{
		Pattern: "GET " + organizer.Path + "/openapi.json",
		Class:   overload.Arrival,
		Handler: organizerOpenAPI,
	}
	mux.HandleFunc(document.Pattern, s.server.Serve(document))
	mux.Handle("GET /static/", s.pages.Static(s.server.LanguageOf))
	mux.HandleFunc("OPTIONS /api/", s.server.Preflight)

	var others server.Routes
	if s.cfg.Sandbox != nil {
		// The origin is not checked: like a real provider, the sandbox uses no cookies and checks its own keys.
		others.Add("/v1/", overload.Buyer, s.serveSandbox)
		others.Add("/sandbox/", overload.Buyer, s.serveSandbox)
	}
	// These do nothing without the key of the running rehearsal.
	others.Add("GET "+rehearsalhttp.Pattern, overload.Internal, s.rehearsals.Serve)
	others.Add("POST "+rehearsalhttp.Pattern, overload.Internal, s.rehearsals.Serve)
	others.Add("/", overload.Arrival, func(r *server.Request) error {
		if allowed := allowedMethods(routesOnly, r.Request); allowed != "" {
			r.Writer.Header().Set("Allow", allowed)
			return errMethod
		}
		return apierror.NotFound("page: " + r.Method + " " + r.URL.Path)
	})
	for _, r := range others {
		mux.HandleFunc(r.Pattern, s.server.ServeUnchecked(r))
	}
	return mux
}

func (s *Server) serveSandbox(r *server.Request) error {
	s.cfg.Sandbox.ServeHTTP(r.Writer, r.Request)
	return nil
}

var errMethod = apierror.New(http.StatusMethodNotAllowed, "method_not_allowed",
	"this address does not take that method; the header Allow lists those that it takes")

// allowedMethods lists the HTTP methods that the request's path accepts, or returns "" if the path is unknown.
func allowedMethods(routesOnly *http.ServeMux, r *http.Request) string {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		other := http.Request{Method: method, URL: r.URL, Host: r.Host}
		if _, pattern := routesOnly.Handler(&other); pattern != "" {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) > 0 && allowed[0] == http.MethodGet {
		allowed = slices.Insert(allowed, 1, http.MethodHead)
	}
	return strings.Join(allowed, ", ")
}
