package operation

import (
	"errors"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/report"
)

func init() {
	handle(organizer.GetOrder, func(c *Call, in *organizer.OrderRef) (organizer.Order, error) {
		o, err := c.Order(in.Order)
		if err != nil {
			return organizer.Order{}, err
		}
		return c.ShowOrder(o), nil
	})
}

// Order reads an order of the call's event with its buyer. name is the order's id or its short code.
func (c *Call) Order(name string) (report.Order, error) {
	id, err := c.Desk().OrderID(c, name)
	if errors.Is(err, holdfast.Invalid) {
		err = apierror.NotFound("order")
	}
	if err != nil {
		return report.Order{}, err
	}
	return c.Desk().Order(c, id)
}

// ShowOrder returns an order as the caller may see it.
func (c *Call) ShowOrder(o report.Order) organizer.Order {
	out := NewOrder(o, c.Event)
	if c.OrderPath != nil && c.May(organizer.OrderEditors) {
		out.Page = c.PublicURL + c.OrderPath(c.Event.ID, o.ID, o.TicketVersion)
	}
	return out
}
