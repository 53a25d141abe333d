package server

import (
	"net/http"

	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// A Route pairs an http.ServeMux pattern with its handler.
type Route struct {
	Pattern string
	Class   overload.Class // the priority: an overloaded server refuses requests of low priority first
	Handler Handler
	// OnUnknownEvent, if set, may answer a request whose {event} cannot be found. It reports whether it did.
	OnUnknownEvent func(r *Request, name string) bool
}

// Routes is a list of routes.
type Routes []Route

// Add appends a route.
func (routes *Routes) Add(pattern string, class overload.Class, handler Handler) {
	*routes = append(*routes, Route{Pattern: pattern, Class: class, Handler: handler})
}

// Serve returns the HTTP handler of a route. Before running the route's own code, the handler parses the request,
// applies the limits (see guard), checks the headers, and looks up the event named in the path.
func (s *Server) Serve(route Route) http.HandlerFunc {
	return s.withMetrics(route.Pattern, s.guard(route.Class, func(r *Request) (err error) {
		if err := r.CheckOrigin(); err != nil {
			return err
		}
		if err := r.CheckIdempotencyKey(); err != nil {
			return err
		}
		if name := r.PathValue("event"); name != "" {
			if r.Event, err = s.cfg.Events.Get(r.Context(), name); err != nil {
				if route.OnUnknownEvent != nil && route.OnUnknownEvent(r, name) {
					return nil
				}
				return err
			}
			if r.Event.Spec().IsRehearsal() && name != r.Event.Ref.Name { // its name is a secret, but its id is not
				return apierror.NotFound("event")
			}
		}
		return route.Handler(r)
	}))
}

// ServeUnchecked is like Serve, but leaves the headers and the event to the route's handler.
func (s *Server) ServeUnchecked(route Route) http.HandlerFunc {
	return s.withMetrics(route.Pattern, s.guard(route.Class, route.Handler))
}
