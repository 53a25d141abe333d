package server

import (
	"cmp"
	"context"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// Handler answers a request. It either writes a response or returns an error, which the Server then writes.
type Handler func(*Request) error

// Request is an HTTP request, together with values that are parsed from it once and shared by all handlers.
type Request struct {
	*http.Request
	server  *Server
	Writer  http.ResponseWriter
	Address netip.Addr // the visitor's, also behind trusted proxies
	Visitor Visitor
	// IsFromProxy is set if Address seems to be that of a proxy that is not trusted. A visitor can fake that.
	IsFromProxy bool
	// IdempotencyKey lets the shard recognise a retried API request. Empty means none.
	IdempotencyKey string
	// Event is the event that the URL path refers to, either by name or through one of its holds or orders. It is nil
	// if the path refers to no event.
	Event *eventcache.Event
	// Date is set if the request is for the waiting room. It is the event that the request names, and Event is its room.
	Date *eventcache.Event
	// SessionRecord is what the waiting room has read about the visitor for this request, or nil.
	SessionRecord *holdfast.Visitor

	cookies   []*http.Cookie // parsed by NewRequest; otherwise nil
	class     overload.Class // with which the request was admitted
	isOfCrowd bool           // Address is that of a simulated visitor: see Config.CrowdAddress
	shop      *ShopKey       // of the shop that has named Address, or nil
}

// idempotencyKeyMax is the maximum length of the Idempotency-Key header, in bytes.
const idempotencyKeyMax = 128

// CheckIdempotencyKey returns an error if the Idempotency-Key header is too long.
func (r *Request) CheckIdempotencyKey() error {
	if len(r.IdempotencyKey) > idempotencyKeyMax {
		return apierror.Invalid("idempotency-key", "%d bytes, at most %d", len(r.IdempotencyKey), idempotencyKeyMax)
	}
	return nil
}

// Now returns the time by the frontend's clock.
func (r *Request) Now() time.Time { return r.server.cfg.Now() }

// NewRequest parses the sender's address and credentials. Handler calls it for every route. w may be nil if the caller
// writes no response.
func (s *Server) NewRequest(w http.ResponseWriter, from *http.Request) *Request {
	cookies := from.Cookies()
	r := &Request{
		Request: from,
		server:  s,
		Writer:  partitioned(w, from),
		Visitor: s.identify(from, cookies),
		cookies: cookies,
	}
	r.Address, r.IsFromProxy = s.address(from)
	if s.cfg.CrowdAddress != nil {
		if imagined, isOfCrowd := s.cfg.CrowdAddress(w, from); isOfCrowd {
			r.Address = imagined
			r.isOfCrowd = true
		}
	}
	if IsPage(from) {
		r.Visitor.Token = "" // pages ignore tokens in the Authorization header
	} else {
		r.IdempotencyKey = from.Header.Get("Idempotency-Key")
	}
	return r
}

// WithTimeout returns a copy of r whose context ends after d.
func (r Request) WithTimeout(d time.Duration) (*Request, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(r.Context(), d)
	r.Request = r.WithContext(ctx)
	return &r, cancel
}

// IsPage reports whether the request expects an HTML page rather than an API response.
func IsPage(r *http.Request) bool {
	for _, prefix := range []string{"/api/", "/webhooks/", checkout.ForwardingPath, "/livez", "/readyz"} {
		if strings.HasPrefix(r.URL.Path, prefix) {
			return false
		}
	}
	return true
}

// InRoom returns the request as one for its event's waiting room: see eventcache.Event.Room.
func (r Request) InRoom() *Request {
	r.Date = cmp.Or(r.Date, r.Event)
	r.Event = r.Event.Room()
	return &r
}

// eventView returns the state of the request's event, or of its waiting room.
func (r *Request) eventView() eventcache.View {
	if r.Date != nil {
		return r.Event.RoomView(r.Now())
	}
	return r.Event.View(r.Now())
}
