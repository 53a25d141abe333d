package operation

import (
	"errors"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/orderdesk"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

func init() {
	handle(organizer.GetOrder, showOrder[organizer.OrderRef])
	handle(organizer.ListOrders, listOrders)
	handle(organizer.ListOrderChanges, listOrderChanges)
	handle(organizer.SearchOrders, searchOrders)
	handle(organizer.ExportOrders, exportOrders)
	handleChange(organizer.Reseat, reseat, showOrder)
	handleChange(organizer.MailOrder, func(c *Call, in *organizer.OrderAction) error {
		o, err := c.Order(in.Order)
		if err != nil {
			return err
		}
		return c.Client.MailOrder(c, c.Event.EventRef, o.ID, holdfast.MailHash{})
	}, showOrder)
	handleChange(organizer.ChangeBuyer, func(c *Call, in *organizer.BuyerChange) error {
		o, err := c.Order(in.Order)
		if err != nil {
			return err
		}
		return c.Desk().ChangeBuyer(c, o.ID, in.Name, in.Mail)
	}, showOrder)
}

// readingDesk is Desk for roles that may see buyers. For others it reads with their own rights, and so without buyers.
func (c *Call) readingDesk() orderdesk.Desk {
	if c.May(organizer.OrderReaders) {
		return c.Desk()
	}
	return orderdesk.Desk{Event: c.Event, StaffClient: c.Client, DataClient: c.Client}
}

// showOrder returns the order that the request names.
func showOrder[In organizer.OrderRequest](c *Call, in *In) (organizer.Order, error) {
	o, err := c.orderAt(c.readingDesk(), (*in).OrderName())
	if err != nil {
		return organizer.Order{}, err
	}
	return c.ShowOrder(o), nil
}

func reseat(c *Call, in *organizer.ReseatRequest) error {
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	from, err := c.Desk().Seats(&o.Order, in.From)
	if len(in.Tickets) > 0 && len(in.From) > 0 {
		return apierror.Invalid("tickets", "give either from or tickets; nothing was moved")
	} else if len(in.Tickets) > 0 {
		from, err = orderdesk.TicketSeats(&o.Order, in.Tickets)
	}
	if err != nil {
		return err
	}
	return c.Desk().Reseat(c, o.ID, from, in.To, in.Block)
}

// Order reads an order of the call's event with its buyer. name is the order's id or its short code.
func (c *Call) Order(name string) (report.Order, error) { return c.orderAt(c.Desk(), name) }

func (c *Call) orderAt(desk orderdesk.Desk, name string) (report.Order, error) {
	id, err := desk.OrderID(c, name)
	if errors.Is(err, holdfast.Invalid) {
		err = apierror.NotFound("order")
	}
	if err != nil {
		return report.Order{}, err
	}
	return desk.Order(c, id)
}

// ShowOrder returns an order as the caller may see it.
func (c *Call) ShowOrder(o report.Order) organizer.Order {
	out := NewOrder(o, c.Event)
	out.Page = c.pageOfOrder(&o.Order)
	return out
}

// pageOfOrder returns the address of the buyer's page, or "" if the caller may not open it.
func (c *Call) pageOfOrder(o *holdfast.Order) string {
	if c.OrderPath == nil || !c.May(organizer.OrderEditors) {
		return ""
	}
	return c.PublicURL + c.OrderPath(c.Event.ID, o.ID, o.TicketVersion)
}
