package frontend

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/checkout"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/ticket"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/internal/ticketcode"
)

type ticketsResponse struct {
	Order   string           `json:"order"`
	State   string           `json:"state"`
	Tickets []ticketResponse `json:"tickets"`
}

// ticketResponse is one ticket. Code and QR are set while it is valid.
type ticketResponse struct {
	ID      string       `json:"id"`
	Name    string       `json:"name"`    // the order's code and the ticket's number, such as K7M3QXA-2
	Version uint32       `json:"version"` // rises when the ticket moves or is reissued; the code of a lower one is not valid
	Seat    seatResponse `json:"seat"`
	Valid   bool         `json:"valid"`
	Reason  string       `json:"reason,omitempty"` // why it is not valid
	Code    string       `json:"code,omitempty"`
	QR      string       `json:"qr,omitempty"` // an SVG document
}

func (s *Server) getTickets(r *request, order holdfast.Order) error {
	tickets, err := s.ticketsOf(r.Context(), r.event.Settings(), order)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, ticketsResponse{order.ID.String(), orderState(order), tickets})
}

// invalidReasons say why a ticket is not valid.
var invalidReasons = map[holdfast.TicketStatus]string{
	holdfast.TicketUnpaid:         locale.Message("not paid"),
	holdfast.TicketDisputed:       locale.Message("the payment is disputed"),
	holdfast.TicketRefunded:       locale.Message("refunded"),
	holdfast.TicketEventCancelled: locale.Message("cancelled"),
}

// TicketSigner returns the signer of ticket codes. Scanners verify a code offline, with the public key. The key is derived
// from the cluster secret and from a salt in the directory. Edge frontends may not read the salt, and nodes lack the
// secret, so neither can sign. c must be the client of a settlement frontend or of an operator.
func (s *Secrets) TicketSigner(ctx context.Context, c *client.Client) (*ticketcode.Signer, error) {
	salt, err := plumbing.Of(c).TicketSalt(ctx)
	if err != nil {
		return nil, err
	}
	seed, err := hkdf.Extract(sha256.New, s.oldestKey(forTicketCodes, 0), salt[:])
	if err != nil {
		return nil, err
	}
	return ticketcode.NewSigner(seed)
}

var errNoTicketCodes = &apierror.Error{
	Status:     http.StatusServiceUnavailable,
	Code:       "unavailable",
	RetryAfter: retryAfterDefault,
	Message:    "the tickets cannot be shown right now; your order is safe: try again",
}

// ticketCodes returns the code of each ticket of an order, or "" for a ticket that is not valid. An edge frontend asks a
// settlement frontend.
func (s *Server) ticketCodes(ctx context.Context, event holdfast.EventID, o *holdfast.Order) ([]string, error) {
	codes := make([]string, len(o.Tickets))
	if s.ticketSigner != nil || !slices.ContainsFunc(o.Tickets, holdfast.Ticket.Valid) {
		for i, t := range o.Tickets {
			codes[i] = ticket.Code(s.ticketSigner, event, o.ID, t)
		}
		return codes, nil
	}
	var signed []string
	if err := s.external.tickets.Do(ctx, func(ctx context.Context) (err error) {
		signed, err = s.cfg.Settlement.TicketCodes(ctx, event, o.ID)
		return err
	}); err != nil || len(signed) != len(codes) {
		s.log.Warn("no settlement frontend has signed the tickets of an order", "order", o.ID.String(), "err", err)
		return nil, errNoTicketCodes
	}
	for i, t := range o.Tickets {
		if !t.Valid() {
			continue
		}
		// The settlement frontend has read the order later. If its address was changed in between, the link with which it
		// was opened here must not get the new codes.
		if parsed, ok := ticketcode.Parse(signed[i]); !ok || parsed.Ticket.Version != t.Version {
			return nil, errNoTicketCodes
		}
		codes[i] = signed[i]
	}
	return codes, nil
}

// signTickets answers an edge frontend that asks for the codes of an order. It signs what the shard has, never what the
// request says.
func (s *Server) signTickets(r *request) error {
	event, id, err := checkout.ReadTicketsRequest(r.Request, s.cfg.Secret.SettlementKeys(), s.now())
	if err != nil {
		return err
	}
	if s.ticketSigner == nil {
		return checkout.ErrUnavailable
	}
	if r.event, err = s.events.Get(r.Context(), event.String()); err != nil {
		return err
	}
	order, err := s.cfg.Client.GetOrder(r.Context(), r.event.Ref, id)
	if err != nil {
		return err
	}
	codes, err := s.ticketCodes(r.Context(), event, &order)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, checkout.ForwardedResponse{TicketCodes: codes})
}

// ticketsOf returns all tickets of an order, including refunded ones.
func (s *Server) ticketsOf(ctx context.Context, event *view.Event, o holdfast.Order) ([]ticketResponse, error) {
	codes, err := s.ticketCodes(ctx, event.ID, &o)
	if err != nil {
		return nil, err
	}
	tickets := make([]ticketResponse, 0, len(o.Tickets))
	for i, sold := range o.Tickets {
		t := ticketResponse{ID: o.TicketID(sold).String(), Name: ordersummary.TicketName(o.Code, sold.Number),
			Version: sold.Version, Seat: describeSeat(event, sold), Valid: sold.Valid(),
			Reason: invalidReasons[sold.Status], Code: codes[i]}
		if t.Valid {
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
