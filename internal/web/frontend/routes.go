package frontend

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// A route pairs an http.ServeMux pattern with its handler. class is the route's priority: an overloaded server refuses
// requests of low priority first.
type route struct {
	pattern string
	class   overload.Class
	handler handler
}

// The routes method lists all HTTP routes. Those under /api are also described in openapi.yaml, and a test checks that
// the two lists match.
func (s *Server) routes() []route {
	return slices.Concat(s.apiRoutes(), s.pageRoutes(), []route{
		{"GET /dashboard/", overload.Staff, s.serveDashboard},
		{"POST /dashboard/", overload.Staff, s.serveDashboard},
		{"POST /webhooks/stripe", overload.Internal, s.webhook},
		{"POST " + checkout.SettlementPath + checkout.ActionTickets, overload.Internal, s.signTickets},
		{"POST " + checkout.SettlementPath + "{action}", overload.Internal, s.serveSettlement},
		{"GET /livez", overload.Internal, s.livez},
		{"GET /readyz", overload.Internal, s.readyz},
	})
}

// Patterns returns the http.ServeMux patterns of all routes, those of the dashboard and the organizers' operations included.
func (s *Server) Patterns() (all []string) {
	for _, r := range s.routes() {
		all = append(all, r.pattern)
	}
	for _, row := range organizer.All() {
		all = append(all, row.Pattern())
	}
	for _, pattern := range dashboard.Patterns() {
		all = append(all, strings.Replace(pattern, " ", " "+dashboard.Path, 1))
	}
	return all
}

func (s *Server) apiRoutes() []route {
	return []route{
		{"GET /api/v1/openapi.json", overload.Arrival, openAPI},
		{"GET /api/v1/keys", overload.Viewer, s.publicKeys},
		{"GET /api/v1/events", overload.Arrival, s.listEvents},
		{"GET /api/v1/events/{event}", overload.Viewer, s.getEvent},
		{"GET /api/v1/events/{event}/map", overload.Viewer, s.getMap},
		{"GET /api/v1/events/{event}/seats", overload.Viewer, s.getSeats},
		{"GET /api/v1/events/{event}/stream", overload.Viewer, s.streamEvent},
		{"GET /api/v1/events/{event}/draw", overload.Arrival, s.getDraw},
		{"GET /api/v1/events/{event}/queue/challenge", overload.Arrival, s.getChallenge},
		{"GET /api/v1/events/{event}/queue", overload.Waiter, s.getQueue},
		{"POST /api/v1/events/{event}/queue", overload.Arrival, s.joinQueue},
		{"GET /api/v1/events/{event}/queue/entry", overload.Waiter, s.getQueueEntry},
		{"DELETE /api/v1/events/{event}/queue/entry", overload.Waiter, s.leaveQueue},
		{"POST /api/v1/events/{event}/queue/activity", overload.Buyer, s.postActivity},
		{"POST /api/v1/events/{event}/waitlist", overload.Waiter, s.joinWaitlist},
		{"DELETE /api/v1/events/{event}/waitlist", overload.Waiter, s.leaveWaitlist},
		{"POST /api/v1/events/{event}/holds", overload.Buyer, s.withBuyer(s.createHold)},
		{"GET /api/v1/holds/{hold}", overload.Buyer, s.withHold(s.getHold)},
		{"PATCH /api/v1/holds/{hold}", overload.Buyer, s.withHold(s.changeHold)},
		{"DELETE /api/v1/holds/{hold}", overload.Buyer, s.withHold(s.releaseHold)},
		{"POST /api/v1/holds/{hold}/extend", overload.Buyer, s.withHold(s.extendHold)},
		{"POST /api/v1/holds/{hold}/price-types", overload.Buyer, s.withHold(s.setPriceTypes)},
		{"POST /api/v1/holds/{hold}/checkout", overload.Buyer, s.withHold(s.beginCheckout)},
		{"POST /api/v1/holds/{hold}/confirm", overload.Buyer, s.withHold(s.getPaymentStatus)},
		{"GET /api/v1/orders/{order}", overload.Buyer, s.withOrder(s.getOrder)},
		{"GET /api/v1/orders/{order}/tickets", overload.Buyer, s.withTickets(s.getTickets)},
		{"GET /api/v1/orders/{order}/tickets.pdf", overload.Viewer, s.withTickets(s.ticketsPDF)},
		{"GET /api/v1/orders/{order}/receipts.pdf", overload.Viewer, s.withOrder(s.receiptsPDF)},
		{"POST /api/v1/orders/{order}/tickets/{number}/offer", overload.Viewer, s.ticketChange(s.postOffer)},
		{"DELETE /api/v1/orders/{order}/tickets/{number}/offer", overload.Viewer, s.ticketChange(s.withdrawOffer)},
		{"POST /api/v1/orders/{order}/tickets/{number}/return", overload.Viewer, s.ticketChange(s.returnTicket)},
		{"DELETE /api/v1/orders/{order}/tickets/{number}/return", overload.Viewer, s.ticketChange(s.withdrawReturn)},
		{"POST /api/v1/orders/{order}/accept", overload.Viewer, s.withOffer(s.postAccept)},
		{"POST /api/v1/orders/{order}/pay", overload.Buyer, s.withOrder(s.payAgain)},
		{"POST /api/v1/orders/{order}/confirm", overload.Buyer, s.withOrder(s.getRepaymentStatus)},
		{"POST /api/v1/login/device", overload.Staff, loginStep(s, (*staff.Service).BeginDevice)},
		{"POST /api/v1/login/device/session", overload.Staff, loginStep(s, (*staff.Service).FinishDevice)},
		{"POST /api/v1/login/mail", overload.Staff, loginStep(s, (*staff.Service).BeginMail)},
		{"POST /api/v1/login/mail/session", overload.Staff, loginStep(s, (*staff.Service).FinishMail)},
	}
}

func (s *Server) pageRoutes() []route {
	return []route{
		{"GET /{$}", overload.Arrival, s.page(s.listPage)},
		{"GET /e/{event}", overload.Arrival, s.eventPage},
		{"GET /e/{event}/calendar.ics", overload.Arrival, s.calendarFile},
		{"GET /e/{event}/picture", overload.Arrival, s.pictureFile},
		{"GET /e/{event}/queue", overload.Waiter, s.page(s.queuePage)},
		{"GET /e/{event}/queue/shared", overload.Waiter, s.sharedQueuePage},
		{"POST /e/{event}/queue", overload.Waiter, s.joinForm},
		{"POST /e/{event}/queue/leave", overload.Waiter, s.form(s.leaveForm)},
		{"GET /e/{event}/wish", overload.Waiter, s.page(s.wishPage)},
		{"POST /e/{event}/wish", overload.Waiter, s.form(s.wishForm)},
		{"POST /e/{event}/code", overload.Arrival, s.form(s.codeForm)},
		{"GET /e/{event}/seats", overload.Viewer, s.page(s.seatsPage)},
		{"POST /e/{event}/hold", overload.Buyer, s.form(s.holdForm)},
		{"POST /e/{event}/release", overload.Buyer, s.form(s.releaseForm)},
		{"GET /e/{event}/time", overload.Buyer, s.page(s.timePage)},
		{"POST /e/{event}/time", overload.Buyer, s.form(s.timeForm)},
		{"GET /e/{event}/checkout", overload.Buyer, s.page(s.checkoutPage)},
		{"POST /e/{event}/checkout", overload.Buyer, s.form(s.checkoutForm)},
		{"POST /e/{event}/tab", overload.Buyer, s.continueInTab},
		{"GET /e/{event}/waitlist", overload.Waiter, s.page(s.waitlistPage)},
		{"POST /e/{event}/waitlist", overload.Waiter, s.form(s.waitlistForm)},
		{"GET /e/{event}/offer", overload.Waiter, s.page(s.offerPage)},
		{"POST /e/{event}/offer", overload.Buyer, s.form(s.offerForm)},
		{"GET /e/{event}/draw", overload.Arrival, s.page(s.drawPage)},
		{"GET /e/{event}/delay", overload.Arrival, s.page(s.delayPage)},
		{"GET /o/{order}", overload.Buyer, s.withTickets(s.ticketsPage)},
		{"GET /o/{order}/tickets/{number}", overload.Viewer, s.withHeldTicket(s.changeTicketPage)},
		{"POST /o/{order}/tickets/{number}", overload.Viewer, s.withHeldTicket(s.changeTicketForm)},
		{"GET /o/{order}/accept", overload.Viewer, s.withOffer(s.acceptPage)},
		{"POST /o/{order}/accept", overload.Viewer, s.withOffer(s.acceptForm)},
		{"GET /o/{order}/tickets.pdf", overload.Viewer, s.withTickets(s.ticketsPDF)},
		{"GET /o/{order}/receipts.pdf", overload.Viewer, s.withOrder(s.receiptsPDF)},
		{"GET /o/{order}/pass", overload.Viewer, s.withTickets(s.walletPass)},
		{"GET /o/offline.js", overload.Buyer, s.offlineWorker},
		{"GET /o/{order}/pay", overload.Buyer, s.withOrder(s.payAgainPage)},
		{"POST /o/{order}/pay", overload.Buyer, s.withOrder(s.payAgainForm)},
		{"POST /o/{order}/mail", overload.Buyer, s.withOrder(s.mailOrderForm)},
		{"POST /o/{order}/return", overload.Buyer, s.withOrder(s.returnOrderForm)},
		{"GET " + brand.LogosPath + "{organization}/{file}", overload.Viewer, s.logoFile},
		{"GET /find", overload.Viewer, s.page(s.findPage)},
		{"POST /find", overload.Viewer, s.form(s.findForm)},
		{"GET /signin/oidc", overload.Arrival, s.beginOIDC},
		{"GET /signin/oidc/callback", overload.Arrival, s.oidcCallback},
		{"GET /signin/assertion", overload.Arrival, s.signInByAssertion},
		{"POST /signin/assertion", overload.Arrival, s.signInByAssertion},
		{"GET /signin/link", overload.Arrival, s.signInByLink},
		{"POST /signin/link", overload.Arrival, s.mailSignInLink},
	}
}

// handler builds the server's root HTTP handler.
func (s *Server) handler() http.Handler {
	// routesOnly has the same routes as mux, but not the catch-all pattern below. It is used to tell an unknown path
	// (404) from a wrong method (405).
	mux, routesOnly := http.NewServeMux(), http.NewServeMux()
	for _, r := range s.routes() {
		handler := s.serve(r)
		mux.HandleFunc(r.pattern, handler)
		routesOnly.HandleFunc(r.pattern, handler)
	}
	for _, row := range organizer.All() {
		handler := s.serveOperation(row)
		mux.HandleFunc(row.Pattern(), handler)
		routesOnly.HandleFunc(row.Pattern(), handler)
	}
	document := route{"GET " + organizer.Path + "/openapi.json", overload.Arrival, organizerOpenAPI}
	mux.HandleFunc(document.pattern, s.serve(document))
	mux.Handle("GET /static/", s.pages.Static(func(r *http.Request) *locale.Locale {
		return s.locale(&request{Request: r})
	}))
	if s.cfg.Sandbox != nil {
		// The origin is not checked: like a real provider, the sandbox uses no cookies and checks its own keys.
		for _, prefix := range []string{"/v1/", "/sandbox/"} {
			mux.HandleFunc(prefix, s.withMetrics(prefix, s.guard(overload.Buyer, func(r *request) error {
				s.cfg.Sandbox.ServeHTTP(r.w, r.Request)
				return nil
			})))
		}
	}
	mux.HandleFunc("OPTIONS /api/", s.preflight)
	mux.HandleFunc("/", s.withMetrics("/", s.guard(overload.Arrival, func(r *request) error {
		if allowed := allowedMethods(routesOnly, r.Request); allowed != "" {
			r.w.Header().Set("Allow", allowed)
			return errMethod
		}
		return apierror.NotFound("page: " + r.Method + " " + r.URL.Path)
	})))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.handlers.enter() {
			panic(http.ErrAbortHandler) // the server is shutting down: abort the request without a response
		}
		defer s.handlers.leave()
		limit := bodyBytesMax
		if strings.HasPrefix(r.URL.Path, "/webhooks/") || strings.HasPrefix(r.URL.Path, checkout.SettlementPath) {
			// Webhooks and payment requests from other frontends may be larger. Their handlers check the size too.
			limit = max(limit, checkout.MessageBytesMax)
		}
		r = fromDashboardScript(r)
		if !strings.HasPrefix(r.URL.Path, organizer.Path+"/") &&
			!dashboard.ReadsOwnBody(r) { // those have their own limits
			r.Body = http.MaxBytesReader(w, r.Body, limit)
		}
		s.setHeaders(w, r)
		mux.ServeHTTP(w, r)
	})
}

// The serve method returns the HTTP handler of a route. Before running the route's own code, the handler parses the
// request, applies the limits (see guard), checks the headers, and looks up the event named in the path.
func (s *Server) serve(route route) http.HandlerFunc {
	return s.withMetrics(route.pattern, s.guard(route.class, func(r *request) (err error) {
		if err := s.checkOrigin(r); err != nil {
			return err
		}
		if len(r.idempotencyKey) > idempotencyKeyMax {
			return apierror.Invalid("idempotency-key", "%d bytes, at most %d", len(r.idempotencyKey), idempotencyKeyMax)
		}
		if name := r.PathValue("event"); name != "" {
			if r.event, err = s.events.Get(r.Context(), name); err != nil {
				if r.URL.Path == "/e/"+name && s.redirectToNextDate(r, name) {
					return nil
				}
				return err
			}
		}
		return route.handler(r)
	}))
}

var errMethod = apierror.New(
	http.StatusMethodNotAllowed,
	"method_not_allowed",
	"this address does not take that method; the header Allow lists those that it takes",
)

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

// setHeaders sets the headers that all responses have in common.
func (s *Server) setHeaders(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Cache-Control", httpcache.Never)
	h.Set("X-Content-Type-Options", "nosniff")
	// The URL of an order page contains a secret token, so it must not reach other sites in the Referer header.
	h.Set("Referrer-Policy", "same-origin")
	if s.cfg.usesHTTPS() {
		h.Set("Strict-Transport-Security", "max-age=31536000")
	}
	if !isPage(r) {
		h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
		s.allowOrigin(h, r)
		return
	}
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Permissions-Policy", "camera=(), microphone=(), geolocation=()")
}
