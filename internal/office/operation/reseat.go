package operation

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() { handleChange(organizer.Reseat, reseat, showOrder) }

// reseat moves an order's tickets to other seats.
func reseat(c *Call, in *organizer.ReseatRequest) error {
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	cmd := &command.ReseatOrder{Order: o.ID, Block: in.Block}
	switch {
	case len(in.Tickets) > 0 && len(in.From) > 0:
		err = apierror.Invalid("tickets", "give either from or tickets; nothing was changed")
	case len(in.Tickets) > 0:
		cmd.From, err = seatsOfTickets(&o.Order, in.Tickets)
	default:
		cmd.From, err = c.seatsNamed(&o.Order, "from", in.From)
	}
	if err != nil {
		return err
	}
	states, err := c.DataClient.Seats(c, c.Event.EventRef)
	if err != nil {
		return err
	}
	isAvailable := func(unit holdfast.SeatIndex, _ string) bool { return states.States[unit] == holdfast.Available }
	if cmd.To, err = c.findSeats("to", in.To, isAvailable); err != nil {
		return err
	}
	for _, unit := range cmd.To {
		if state := states.States[unit]; state != holdfast.Available && !slices.Contains(cmd.From, unit) {
			return invalidOrder("to", "%s is %s; nothing was changed", c.Event.Layout.Label(unit), state)
		}
	}
	return c.send(cmd)
}
