package frontend

import (
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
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
	tickets, err := s.ticketsOf(r.event.Settings(), order)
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

// TicketSigner returns the signer of ticket codes. Its key is derived from the cluster secret, so every frontend makes
// the same code for a ticket. Scanners verify a code offline, with the public key.
func (s *Secrets) TicketSigner() (*ticketcode.Signer, error) {
	return ticketcode.NewSigner(s.oldestKey(forTicketCodes, 0))
}

// ticketsOf returns all tickets of an order, including refunded ones.
func (s *Server) ticketsOf(event *view.Event, o holdfast.Order) ([]ticketResponse, error) {
	tickets := make([]ticketResponse, 0, len(o.Tickets))
	for _, sold := range o.Tickets {
		t := ticketResponse{ID: o.TicketID(sold).String(), Name: ordersummary.TicketName(o.Code, sold.Number),
			Version: sold.Version, Seat: describeSeat(event, sold), Valid: sold.Valid(),
			Reason: invalidReasons[sold.Status], Code: ticket.Code(s.ticketSigner, event.ID, o.ID, sold)}
		if sold.Status == holdfast.TicketUnpaid && o.State == holdfast.OrderCapturing {
			t.Reason = locale.Message("the payment is being completed; valid in a moment")
		}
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
