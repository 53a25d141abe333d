package operation

import (
	"maps"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file reads a purchase across the dates of its show. A role applies to all events of an organization, so a caller
// who may see one of its orders may see all.

func init() {
	handle(organizer.GetOrder, getOrder)
	handle(pagedata.Purchase, func(c *Call, in *organizer.OrderRef) (pagedata.OpenedPurchase, error) {
		return c.openPurchase(c.finder(), in.Order)
	})
}

func getOrder(c *Call, in *organizer.OrderRef) (organizer.Order, error) {
	p, err := c.openPurchase(c.finderForRole(), in.Order)
	if err != nil {
		return organizer.Order{}, err
	}
	out := c.ShowOrder(p.Named.Order)
	out.Purchase = new(orderjson.Purchase(&p.Purchase))
	return out, nil
}

// openPurchase reads the purchase of an order of the call's event, with its people if the finder has a vault. name is the
// order's id or its short code.
func (c *Call) openPurchase(finder ordersearch.Finder, name string) (p pagedata.OpenedPurchase, _ error) {
	id, err := c.orderID(finder, name)
	if err != nil {
		return p, err
	}
	finder.ReadBuyerAhead(c, id)
	p.Events = map[holdfast.EventID]*view.Event{}
	if p.Purchase, err = c.readPurchase(finder, id, p.Events); err != nil {
		return p, err
	}
	p.Named.Order.Order = *p.Order(id)
	p.Named.Page = c.pageOfOrder(p.Order(id))
	if finder.Vault == nil {
		return p, nil
	}
	store := person.StoreOf(finder.Client)
	holders := make([]map[holdfast.TransferID]person.Person, len(p.Orders))
	err = parallel.Each(len(p.Orders), func(i int) (err error) {
		holders[i], err = finder.Vault.LookupHolders(c, store, p.Orders[i].Event, &p.Orders[i])
		return err
	})
	if err != nil {
		return p, err
	}
	p.Named.Holders = map[holdfast.TransferID]person.Person{}
	for _, ofOrder := range holders {
		maps.Copy(p.Named.Holders, ofOrder)
	}
	p.Named.Person, _, err = finder.Vault.Lookup(c, store, c.Event.EventRef, id.Hold())
	if err == nil && p.Named.Person == (person.Person{}) {
		p.Named.Kept, err = c.invoices().Kept(c, c.Event.EventRef, id)
	}
	return p, err
}

// readPurchase reads the purchase of an order of the call's event. It adds the purchase's dates to events, and reads only those
// that are not there yet.
func (c *Call) readPurchase(
	finder ordersearch.Finder, id holdfast.OrderID, events map[holdfast.EventID]*view.Event,
) (p ordersummary.Purchase, err error) {
	if p.Purchase, err = finder.Client.GetPurchase(c, c.Event.EventRef, id); err != nil {
		return p, err
	}
	events[c.Event.ID] = c.Event
	for _, o := range p.Orders {
		if events[o.Event.ID] == nil {
			readscope.Ahead(c, func() { _, _ = c.DataClient.Event(c, o.Event) })
		}
	}
	for _, o := range p.Orders {
		if events[o.Event.ID] == nil {
			date, err := c.DataClient.Event(c, o.Event)
			if err != nil {
				return p, err
			}
			events[o.Event.ID] = &date
		}
		date := events[o.Event.ID]
		p.Summaries = append(p.Summaries, ordersummary.New(o, date.Spec, date.Layout))
	}
	return p, nil
}
