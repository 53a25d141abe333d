package frontend

import (
	"encoding/binary"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/sales"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/eventinfo"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/mac"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/ticket"
	"github.com/holdfast-db/holdfast/internal/ticketcode"
)

// orderResponse is an order as its buyer sees it.
type orderResponse struct {
	ID            string         `json:"id"`
	Event         string         `json:"event"`
	Title         string         `json:"title"`
	State         string         `json:"state" jsonschema_extras:"enumOf=OrderState"`
	Seats         []seatResponse `json:"seats"`
	Amount        holdfast.Money `json:"amount"`
	RefundedMinor int64          `json:"refunded_minor,omitempty"`
	// FailedRefundMinor is the amount whose refund failed. The organizer must repay it some other way.
	FailedRefundMinor int64  `json:"failed_refund_minor,omitempty"`
	SoldAtMs          int64  `json:"sold_at_ms"`
	URL               string `json:"url"`
}

type ticketsResponse struct {
	Order   string           `json:"order"`
	State   string           `json:"state"`
	Tickets []ticketResponse `json:"tickets"`
}

// ticketResponse is one ticket. Code and QR are set while it is valid.
type ticketResponse struct {
	Seat   seatResponse `json:"seat"`
	Valid  bool         `json:"valid"`
	Reason string       `json:"reason,omitempty"` // why it is not valid
	Code   string       `json:"code,omitempty"`
	QR     string       `json:"qr,omitempty"` // an SVG document
}

// orderName returns an order's id as the API shows it: "ord_<hex id>.<event number>".
func orderName(event holdfast.EventID, id holdfast.OrderID) string {
	return id.String() + "." + strconv.FormatUint(uint64(event), 10)
}

// orderToken returns the access token for an order's link. Anyone with the link can open the order. ticketVersion is a
// counter in the order. Changing the order's mail address increments it, which revokes older links. Do not change the
// MAC's input: that would invalidate all mailed links.
func (s *Secrets) orderToken(event holdfast.EventID, id holdfast.OrderID, ticketVersion uint16) string {
	return b64.EncodeToString(s.keys(forOrderLinks, event).Append(appendTicketVersion(nil, ticketVersion), []byte("order link"),
		appendTicketVersion(id[:], ticketVersion)))
}

// orderTokenUntil returns a signed token for the link to an order's page. The token expires at the given time.
func (s *Secrets) orderTokenUntil(event holdfast.EventID, id holdfast.OrderID, ticketVersion uint16, until time.Time) string {
	head := appendTicketVersion(binary.LittleEndian.AppendUint64(nil, uint64(until.Unix())), ticketVersion)
	return b64.EncodeToString(s.keys(forOrderLinks, event).Append(head, []byte("order link until"), head, id[:]))
}

// appendTicketVersion appends to b the counter that revokes old order links (see orderToken). A value of 0 is omitted,
// so that links issued before this counter was introduced stay valid.
func appendTicketVersion(b []byte, ticketVersion uint16) []byte {
	if ticketVersion == 0 {
		return b
	}
	return binary.LittleEndian.AppendUint16(b, ticketVersion)
}

// verifyOrderToken checks the token of an order link. ok is false if the token is forged or has expired. The caller
// compares ticketVersion with the order's TicketVersion to detect a revoked link.
//
// The token's layout is: expiry uint64 (optional) | ticket version uint16 (optional) | MAC.
func (s *Secrets) verifyOrderToken(token string, event holdfast.EventID, id holdfast.OrderID,
	now time.Time) (ticketVersion uint16, ok bool) {
	raw, err := b64.DecodeString(token)
	if err != nil || len(raw) < mac.Size {
		return 0, false
	}
	keys, head, code := s.keys(forOrderLinks, event), raw[:len(raw)-mac.Size], raw[len(raw)-mac.Size:]
	if len(head)%8 == 2 {
		ticketVersion = binary.LittleEndian.Uint16(head[len(head)-2:])
	}
	if len(head) < 8 {
		return ticketVersion, keys.Valid(code, []byte("order link"), append(id[:], head...))
	}
	until := int64(binary.LittleEndian.Uint64(head))
	return ticketVersion, keys.Valid(code, []byte("order link until"), head, id[:]) && now.Unix() < until
}

// OrderPath returns the path of an order's page, including its access token. The link is mailed in receipts, and works
// on every frontend of the cluster. ticketVersion is the order's TicketVersion, which is 0 for a new order.
func (s *Secrets) OrderPath(event holdfast.EventID, id holdfast.OrderID, ticketVersion uint16) string {
	return orderPath(event, id, s.orderToken(event, id, ticketVersion))
}

func orderPath(event holdfast.EventID, id holdfast.OrderID, token string) string {
	return "/o/" + orderName(event, id) + "?t=" + token
}

// payAgainPath returns the path of the page on which the buyer can pay for an unpaid order.
func payAgainPath(event holdfast.EventID, id holdfast.OrderID, token string) string {
	return "/o/" + orderName(event, id) + "/pay?t=" + token
}

// mailOrderPath returns the path to which a form is posted to resend an order's tickets by mail.
func mailOrderPath(event holdfast.EventID, id holdfast.OrderID, token string) string {
	return "/o/" + orderName(event, id) + "/mail?t=" + token
}

// orderURL is the address of an order's page. If token is empty, only the buyer can open the page.
func (s *Server) orderURL(event holdfast.EventID, id holdfast.OrderID, token string) string {
	return s.cfg.PublicURL + strings.TrimSuffix(orderPath(event, id, token), "?t=")
}

// linkToken returns the token to use in links on the order's pages. It reuses the request's token if that is valid, so
// that a temporary link cannot be exchanged for a permanent one.
func (s *Server) linkToken(r *request, o holdfast.Order) string {
	// The token was accepted earlier in this request, but may have expired since. To accept it again, check its expiry
	// against a time from before the request began.
	t, earlier := r.FormValue("t"), s.now().Add(-2*writeTimeout)
	if ticketVersion, ok := s.cfg.Secret.verifyOrderToken(t, o.Event.ID, o.ID, earlier); ok && ticketVersion == o.TicketVersion {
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

var errOrderByToken = apierror.New(http.StatusUnauthorized, "identity_required",
	"a queue token opens no order; use the link in the receipt, or the secret or account with which you joined")

// withOrder wraps a handler that needs an order. It looks up the event and the order that the URL path names, and
// passes the order to next.
func (s *Server) withOrder(next func(*request, holdfast.Order) error) handler {
	return func(r *request) error {
		id, event, err := parseHoldOrOrderName(r, "ord_", r.PathValue("order"))
		if err != nil {
			return err
		}
		if r.event, err = s.events.Get(r.Context(), event); err != nil {
			return err
		}
		order, err := s.readOrder(r, id)
		if err != nil {
			return err
		}
		return next(r, order)
	}
}

// readOrder reads an order. The request must either carry the access token from the order's link, or come from the
// buyer.
func (s *Server) readOrder(r *request, id holdfast.OrderID) (holdfast.Order, error) {
	if ticketVersion, ok := s.cfg.Secret.verifyOrderToken(r.FormValue("t"), r.event.Ref.ID, id, s.now()); ok {
		if order, err := s.cfg.Client.GetOrder(r.Context(), r.event.Ref, id); err != nil || order.TicketVersion == ticketVersion {
			return order, err
		}
	}
	if r.visitor.token != "" {
		return holdfast.Order{}, errOrderByToken
	}
	return s.ownOrder(r, id)
}

// ownOrder reads an order, provided that it belongs to the visitor who sent the request.
func (s *Server) ownOrder(r *request, id holdfast.OrderID) (holdfast.Order, error) {
	key, err := s.queueKey(r)
	if err != nil {
		return holdfast.Order{}, err
	}
	order, err := s.cfg.Client.GetOrder(r.Context(), r.event.Ref, id)
	if err == nil && order.Buyer != key.Buyer() {
		return holdfast.Order{}, apierror.NotFound("order") // do not reveal that the order exists
	}
	return order, err
}

func (s *Server) getOrder(r *request, order holdfast.Order) error {
	event := r.event.Settings()
	return r.json(http.StatusOK, orderResponse{ID: orderName(r.event.Ref.ID, order.ID), Event: r.event.Ref.Name, Title: event.Spec.Title, State: orderState(order),
		Seats: seatResponses(event, order.Seats, order.Prices), Amount: order.Amount, RefundedMinor: promisedRefunds(order, &event.Spec), FailedRefundMinor: failedRefunds(order), SoldAtMs: order.SoldAt.UnixMilli(),
		URL: s.orderURL(r.event.Ref.ID, order.ID, s.linkToken(r, order))})
}

// promisedRefunds returns the amount that the buyer has received back or will receive automatically. It excludes money
// that the organizer still has to return by hand.
func promisedRefunds(o holdfast.Order, spec *eventspec.Spec) int64 {
	if o.SaleKind == holdfast.SoldByInvoice || !spec.PaymentRules.Enabled() {
		return o.Ledger.Refunded
	}
	return o.Ledger.Refunded + o.Ledger.Owed - failedRefunds(o)
}

// failedRefunds returns the amount that could not be refunded.
func failedRefunds(o holdfast.Order) (minor int64) {
	for _, r := range o.FailedRefunds {
		minor += r.AmountMinor
	}
	return minor
}

// orderDisputed is the state that the API shows, instead of the holdfast.OrderState, while an order is disputed.
const orderDisputed = "disputed"

func orderState(o holdfast.Order) string {
	if o.Disputed {
		return orderDisputed
	}
	return o.State.String()
}

func (s *Server) getTickets(r *request, order holdfast.Order) error {
	tickets, err := s.ticketsOf(r.event.Settings(), order)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, ticketsResponse{orderName(r.event.Ref.ID, order.ID), orderState(order), tickets})
}

// invalidReasons say why an order's tickets are not valid.
var invalidReasons = map[holdfast.OrderState]string{
	holdfast.OrderCapturing: locale.Message("the payment is being completed; valid in a moment"),
	holdfast.OrderUnpaid:    locale.Message("not paid"),
	holdfast.OrderRefunded:  locale.Message("refunded"),
	holdfast.OrderCancelled: locale.Message("cancelled"),
}

// TicketSigner returns the signer of ticket codes. Its key is derived from the cluster secret, so every frontend makes
// the same code for a ticket. Scanners verify a code offline, with the public key.
func (s *Secrets) TicketSigner() (*ticketcode.Signer, error) {
	return ticketcode.NewSigner(s.oldestKey(forTicketCodes, 0))
}

// ticketsOf returns one ticket for each seat of an order, including refunded seats.
func (s *Server) ticketsOf(event *view.Event, o holdfast.Order) ([]ticketResponse, error) {
	tickets := make([]ticketResponse, 0, len(o.Seats))
	paidPrices := sales.FullPrices(&o, event.Spec, event.Layout)
	for i, seat := range o.Seats {
		t := ticketResponse{Seat: describeSeat(event, seat, o.Prices[i]), Reason: invalidReasons[o.State]}
		t.Seat.PriceMinor = paidPrices[i]
		switch {
		case event.Spec.Status == eventspec.StatusCancelled:
			t.Reason = locale.Message("cancelled")
		case o.Disputed:
			t.Reason = locale.Message("the payment is disputed")
		case t.Reason == "" && slices.Contains(o.Refunded, seat):
			t.Reason = locale.Message("refunded")
		}
		if t.Valid = t.Reason == ""; t.Valid {
			t.Code = s.ticketSigner.Code(ticketcode.Ticket{Event: event.ID, Extra: t.Seat.Extra, Order: o.ID, Seat: seat,
				Version: o.TicketVersion})
			var svg strings.Builder
			if err := ticket.WriteSVG(&svg, t.Code, "Ticket for "+t.Seat.Label); err != nil {
				return nil, err
			}
			t.QR = svg.String()
		}
		tickets = append(tickets, t)
	}
	return tickets, nil
}

// returnForm returns the URL of the form for returning the tickets of a postponed event, and the deadline for doing so.
// Both are empty if the order cannot be returned.
func (p *pageRequest) returnForm(o holdfast.Order) (action, deadline string) {
	spec := &p.view.Event.Spec
	summary := ordersummary.New(o, *spec, p.view.Event.Layout)
	if !summary.TicketsValid() || summary.PaidExternally || p.s.now().UnixMilli() >= spec.Postponed.RefundUntilMs {
		return "", ""
	}
	action = "/o/" + orderName(o.Event.ID, o.ID) + "/return?t=" + p.s.linkToken(p.request, o)
	return action, eventinfo.Date(spec.Postponed.RefundUntilMs, spec, p.locale)
}

func (s *Server) returnOrderForm(r *request, order holdfast.Order) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	if err := s.cfg.Client.ReturnOrder(r.Context(), r.event.Ref, order.ID); err != nil {
		s.setErrorNotice(r, err)
	}
	return r.seeOther(orderPath(r.event.Ref.ID, order.ID, s.linkToken(r, order)))
}
