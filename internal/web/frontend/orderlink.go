package frontend

import (
	"encoding/binary"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// This file makes and checks the signed links with which buyers open their orders.

// orderToken returns the access token for an order's link. Anyone with the link can open the order. ticketVersion is a
// counter in the order. Changing the order's mail address increments it, which revokes older links. Do not change the
// MAC's input: that would invalidate all mailed links.
func (s *Secrets) orderToken(event holdfast.EventID, id holdfast.OrderID, ticketVersion uint16) string {
	head := binary.LittleEndian.AppendUint16(nil, ticketVersion)
	return b64.EncodeToString(s.keys(forOrderLinks, event).Append(head, []byte("order link"), head, id[:]))
}

// orderTokenUntil returns a signed token for the link to an order's page. The token expires at the given time.
func (s *Secrets) orderTokenUntil(
	event holdfast.EventID,
	id holdfast.OrderID,
	ticketVersion uint16,
	until time.Time,
) string {
	head := binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint64(nil, uint64(until.Unix())), ticketVersion)
	return b64.EncodeToString(s.keys(forOrderLinks, event).Append(head, []byte("order link until"), head, id[:]))
}

// isTemporaryToken reports whether a valid token was made by orderTokenUntil.
func isTemporaryToken(token string) bool { return len(token) == b64.EncodedLen(8+2+mac.Size) }

// The reasons why a request does not open an order.
var (
	errLinkMissing = apierror.New(http.StatusUnauthorized, "identity_required",
		"this order opens only with the complete link from your email, or in the browser in which you bought it")
	errLinkExpired = apierror.New(http.StatusGone, "link_expired",
		"this link worked for one hour; use the link in your receipt, or ask for a new one")
	errLinkRevoked = apierror.New(
		http.StatusGone,
		"link_revoked",
		"the address of this order was changed, and only the link sent to the new address opens it; if you did not ask for that, contact the organizer",
	)
)

// verifyOrderToken checks the token of an order link. It returns errLinkMissing if the token is forged, and
// errLinkExpired if it is too old. The caller compares ticketVersion with the order's TicketVersion to detect a revoked
// link.
//
// The token's layout is: expiry uint64 (optional) | ticket version uint16 | MAC.
func (s *Secrets) verifyOrderToken(token string, event holdfast.EventID, id holdfast.OrderID,
	now time.Time) (ticketVersion uint16, err error) {
	raw, err := b64.DecodeString(token)
	if err != nil || len(raw) != 2+mac.Size && len(raw) != 8+2+mac.Size {
		return 0, errLinkMissing
	}
	head, code := raw[:len(raw)-mac.Size], raw[len(raw)-mac.Size:]
	purpose, temporary := "order link", len(head) > 2
	if temporary {
		purpose = "order link until"
	}
	switch {
	case !s.keys(forOrderLinks, event).Valid(code, []byte(purpose), head, id[:]):
		return 0, errLinkMissing
	case temporary && now.Unix() >= int64(binary.LittleEndian.Uint64(head)):
		return 0, errLinkExpired
	}
	return binary.LittleEndian.Uint16(head[len(head)-2:]), nil
}

// OrderPath returns the path of an order's page, including its access token. The link is mailed in receipts, and works
// on every frontend of the cluster. ticketVersion is the order's TicketVersion, which is 0 for a new order.
func (s *Secrets) OrderPath(event holdfast.EventID, id holdfast.OrderID, ticketVersion uint16) string {
	return orderPath(id, s.orderToken(event, id, ticketVersion))
}

func orderPath(id holdfast.OrderID, token string) string {
	return "/o/" + id.String() + "?t=" + token
}

// payAgainPath returns the path of the page on which the buyer can pay for an unpaid order.
func payAgainPath(id holdfast.OrderID, token string) string {
	return "/o/" + id.String() + "/pay?t=" + token
}

// mailOrderPath returns the path to which a form is posted to resend an order's tickets by mail.
func mailOrderPath(id holdfast.OrderID, token string) string {
	return "/o/" + id.String() + "/mail?t=" + token
}

// orderURL is the address of an order's page. If token is empty, only the buyer can open the page.
func (s *Server) orderURL(id holdfast.OrderID, token string) string {
	return s.cfg.PublicURL + strings.TrimSuffix(orderPath(id, token), "?t=")
}

// linkToken returns the token to use in links on the order's pages. It reuses the request's token if that is valid, so
// that a temporary link cannot be exchanged for a permanent one.
func (s *Server) linkToken(r *request, o holdfast.Order) string {
	// The token was accepted earlier in this request, but may have expired since. To accept it again, check its expiry
	// against a time from before the request began.
	t, earlier := r.FormValue("t"), s.now().Add(-2*writeTimeout)
	ticketVersion, err := s.cfg.Secret.verifyOrderToken(t, o.Event.ID, o.ID, earlier)
	if err == nil && ticketVersion == o.TicketVersion {
		return t
	}
	return s.cfg.Secret.orderToken(o.Event.ID, o.ID, o.TicketVersion)
}

// buyerLinkToken returns the access token for the link to the buyer's order. It returns "" if the buyer identified
// themselves only with a waiting-room token, which must not give access to orders.
func (s *Server) buyerLinkToken(r *request, id holdfast.OrderID) string {
	if r.visitor.token != "" {
		return ""
	}
	return s.cfg.Secret.orderToken(r.event.Ref.ID, id, 0)
}
