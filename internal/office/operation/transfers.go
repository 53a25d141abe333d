package operation

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() { handleChange(organizer.RecallTicket, recallTicket, showOrder) }

func recallTicket(c *Call, in *organizer.RecallRequest) error {
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	if in.Ticket < 1 || in.Ticket > len(o.Tickets) {
		return apierror.Invalid("ticket", "order %s has the tickets 1 to %d", o.Code, len(o.Tickets))
	}
	return c.send(&command.RecallTicket{Order: o.ID, Ticket: o.Tickets[in.Ticket-1].Number})
}
