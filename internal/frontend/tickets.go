package frontend

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/sales"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/ticket"
	"github.com/holdfast-db/holdfast/internal/ticketcode"
)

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

func (s *Server) getTickets(r *request, order holdfast.Order) error {
	tickets, err := s.ticketsOf(r.event.Settings(), order)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, ticketsResponse{order.ID.String(), orderState(order), tickets})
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
