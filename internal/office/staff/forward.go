package staff

import (
	"context"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// MemberHeader names the HTTP header that selects the cluster member to forward a call to, by its address. Without the
// header, any member is used.
const MemberHeader = "Holdfast-Member"

// newForwarder returns the proxy that forwards staff gRPC calls to cluster members. Members authorize each call by the
// user token that it carries.
func (s *Service) newForwarder() http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "https", r.In.Header.Get(MemberHeader)
			r.Out.Host = r.Out.URL.Host
			r.Out.Header.Del(MemberHeader)
			r.Out.Header.Del("Cookie")
		},
		Transport: &http.Transport{
			ForceAttemptHTTP2: true,
			IdleConnTimeout:   time.Minute,
			DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				return s.Identity.DialMember(ctx, address)
			},
		},
		FlushInterval:  -1, // flush immediately, because some calls are streams
		ModifyResponse: statusAsTrailer,
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			w.WriteHeader(http.StatusBadGateway) // gRPC clients treat this as Unavailable
		},
	}
}

// statusAsTrailer moves the gRPC status from the response's headers to its trailers. A node sends the status in the
// headers when there is no response message, as for a refused call. gRPC clients accept that only if the headers also
// end the stream, but this proxy may flush the headers earlier.
func statusAsTrailer(r *http.Response) error {
	for name, values := range r.Header {
		if strings.HasPrefix(name, "Grpc-") {
			if r.Trailer == nil {
				r.Trailer = http.Header{}
			}
			r.Trailer[name] = values
			delete(r.Header, name)
		}
	}
	return nil
}

// Forward passes one gRPC call from a staff user on to the cluster. It refuses a call without a valid user token,
// because the cluster would run such a call with this frontend's own permissions.
func (s *Service) Forward(w http.ResponseWriter, r *http.Request) error {
	token, bearer := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if _, err := s.Identity.VerifyUser(token); !bearer || err != nil || len(r.Header.Values("Authorization")) != 1 {
		return errSession
	}
	if !strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") || r.ProtoMajor < 2 {
		return apierror.New(
			http.StatusUnsupportedMediaType,
			"grpc_only",
			"this address takes gRPC over HTTP/2 only; a proxy must forward it as such",
		)
	}
	members, err := s.members(r.Context())
	if err != nil {
		return err
	}
	switch member := r.Header.Get(MemberHeader); {
	case member == "":
		r.Header.Set(MemberHeader, members[0])
	case !slices.Contains(members, member):
		return apierror.NotFound("member")
	}
	// Remove the HTTP server's deadlines, because a gRPC stream may stay open for much longer.
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Time{})
	_ = control.SetWriteDeadline(time.Time{})
	s.forwarder.ServeHTTP(w, r)
	return nil
}

// members returns the client addresses of the reachable members.
func (s *Service) members(ctx context.Context) (addresses []string, err error) {
	routes, err := admin.Of(s.Client).Routes(ctx, client.AllowStale())
	if err != nil {
		return nil, err
	}
	for _, m := range routes.GetMembers() {
		if m.GetReachable() {
			addresses = append(addresses, m.GetClientAddress())
		}
	}
	if len(addresses) == 0 {
		return nil, &apierror.Error{
			Status:     http.StatusServiceUnavailable,
			Code:       "unavailable",
			Message:    "no member answers; nothing was changed: try again",
			RetryAfter: time.Second,
		}
	}
	return addresses, nil
}
