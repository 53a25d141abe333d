package operation

import (
	"errors"
	"fmt"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
)

func init() {
	handle(organizer.ListOrders, listOrders)
	handle(organizer.ListOrderChanges, listOrderChanges)
	handle(organizer.SearchOrders, searchOrders)
	handle(organizer.ExportOrders, exportOrders)
	handleChange(organizer.EmailOrder, func(c *Call, in *organizer.OrderAction) error {
		o, err := c.Order(in.Order)
		if err != nil {
			return err
		}
		return c.send(&command.EmailOrder{Order: o.ID})
	}, showOrder)
}

// finder reads the orders of the call's event, with their buyers.
func (c *Call) finder() ordersearch.Finder {
	return ordersearch.Finder{Event: c.Event, Client: c.DataClient, Vault: c.Vault}
}

// finderForRole is finder for roles that may see buyers. For others it reads with their own rights, and so without buyers.
func (c *Call) finderForRole() ordersearch.Finder {
	if c.May(organizer.OrderReaders) {
		return c.finder()
	}
	return ordersearch.Finder{Event: c.Event, Client: c.Client}
}

// showOrder returns the order that the request names.
func showOrder[In organizer.OrderRequest](c *Call, in *In) (organizer.Order, error) {
	o, err := c.orderAt(c.finderForRole(), (*in).OrderName())
	if err != nil {
		return organizer.Order{}, err
	}
	return c.ShowOrder(o), nil
}

// Order reads an order of the call's event with its buyer. name is the order's id or its short code.
func (c *Call) Order(name string) (report.Order, error) { return c.orderAt(c.finder(), name) }

func (c *Call) orderAt(finder ordersearch.Finder, name string) (report.Order, error) {
	id, err := c.orderID(finder, name)
	if err != nil {
		return report.Order{}, err
	}
	return finder.Order(c, id)
}

func (c *Call) orderID(finder ordersearch.Finder, name string) (holdfast.OrderID, error) {
	id, err := finder.OrderID(c, name)
	if errors.Is(err, holdfast.Invalid) {
		err = apierror.NotFound("order")
	}
	return id, err
}

// ShowOrder returns an order as the caller may see it.
func (c *Call) ShowOrder(o report.Order) organizer.Order {
	out := orderjson.Order(&o.Order, o.Person, o.Holders, &c.Event.Spec, c.Event.Layout)
	out.URL = c.pageOfOrder(&o.Order)
	return out
}

// pageOfOrder returns a short-lived address that only shows the buyer's page, or "" if the caller may not open it.
func (c *Call) pageOfOrder(o *holdfast.Order) string {
	return c.staffURL(clustersecret.StaffLink{Order: o.ID, TicketVersion: o.TicketVersion})
}

func (c *Call) staffURL(link clustersecret.StaffLink) string {
	if c.OrderPath == nil || !c.May(organizer.OrderEditors) {
		return ""
	}
	return c.PublicURL + c.OrderPath(link, c.now())
}

func invalidOrder(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "order", Field: field, Message: fmt.Sprintf(format, args...)}
}
