// Package ticket lists the codes of an order's tickets, and draws them as QR codes.
package ticket

import (
	"errors"

	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/ticketcode"
)

// SeatCode is a seat together with the signed code that is printed on its ticket.
type SeatCode struct {
	ticketcode.Ticket
	Label string
	Code  string
}

// ErrOrderNotValid is returned by Codes for an order whose tickets are not currently valid.
var ErrOrderNotValid = errors.New("the order is not paid or is disputed, so its tickets are not valid")

// Codes returns the codes of an order's seats that were not refunded, or ErrOrderNotValid.
func Codes(s *ticketcode.Signer, o ordersummary.Summary) ([]SeatCode, error) {
	if !o.TicketsValid() {
		return nil, ErrOrderNotValid
	}
	var all []SeatCode
	for _, seat := range o.Seats {
		if seat.Live {
			t := ticketcode.Ticket{Event: o.Event, Extra: seat.Extra, Order: o.Order, Seat: seat.Unit, Version: o.TicketVersion}
			all = append(all, SeatCode{Ticket: t, Label: seat.Label, Code: s.Code(t)})
		}
	}
	return all, nil
}
