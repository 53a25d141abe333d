package operation

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func init() { handleChange(organizer.Reseat, reseat, showOrder) }

// reseat moves an order's tickets to other seats. The buyer's answers to per-ticket checkout questions move with them.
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
	if c.Vault == nil && len(c.Event.Spec.AllQuestions()) > 0 {
		return errNoVault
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
	if err := c.send(cmd); err != nil {
		return err
	}
	if err := c.reseatAnswers(&o, cmd); err != nil {
		return &holdfast.Error{Kind: holdfast.Unknown, Op: "reseat order", Err: err,
			Message: "the tickets were reseated, but the buyer's answers for them were not"}
	}
	return nil
}

func (c *Call) reseatAnswers(o *report.Order, cmd *command.ReseatOrder) error {
	answers := o.Person.Answers.List(o.Seats)
	moved := false
	for i, a := range answers {
		if at := slices.Index(cmd.From, a.Seat); at >= 0 {
			answers[i].Seat = cmd.To[at]
			moved = true
		}
	}
	if !moved {
		return nil
	}
	o.Person.Answers, _ = person.NewAnswers(answers) // cannot fail: the total size is unchanged
	return c.storeBuyer(o.ID.Hold(), o.Person)
}
