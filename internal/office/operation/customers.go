package operation

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file shows a buyer across events: the orders of an organization that have one email address.

func init() { handle(organizer.GetCustomer, getCustomer) }

const (
	customerOrdersMax    = 1000 // limits organizer.Customer.Orders
	customerEventsAtOnce = 16
)

func getCustomer(c *Call, in *organizer.OrderRef) (out organizer.Customer, _ error) {
	named, err := c.Order(in.Order)
	if err != nil {
		return out, err
	}
	if c.Vault == nil {
		return out, errNoVault
	}
	out = organizer.Customer{Name: named.Person.Name, Email: named.Person.Email.String(), Spent: []holdfast.Money{}}
	if named.Person.Email.IsZero() {
		addToCustomer(&out, c.Event, &named)
		return out, nil
	}
	if err := c.addRecordTo(&out, named.Person); err != nil {
		return out, err
	}
	events, err := c.Vault.EventsOf(c, c.DataClient, named.Person.Email, query.EventsRequest{Organization: c.Event.Spec.Organization})
	if err != nil {
		return out, err
	}
	for some := range slices.Chunk(events, customerEventsAtOnce) {
		found := make([]customerEvent, len(some))
		err := parallel.Each(len(some), func(i int) error { return found[i].read(c, some[i].Ref(), named.Person.Email) })
		if err != nil {
			return out, err
		}
		for i := range found {
			for _, o := range found[i].orders {
				if out.HasMore = len(out.Orders) == customerOrdersMax; out.HasMore {
					return out, nil
				}
				addToCustomer(&out, &found[i].event, &o)
			}
		}
	}
	return out, nil
}

// customerEvent is an event with a customer's orders in it.
type customerEvent struct {
	event  view.Event
	orders []report.Order
}

// read stops after one order more than customerOrdersMax. It leaves out orders whose buyer is erased.
func (e *customerEvent) read(c *Call, ref holdfast.EventRef, address email.Address) error {
	for o, err := range c.DataClient.OrdersOf(c, ref, c.Vault.EmailHash(c.Event.Spec.Organization, address)) {
		if err != nil {
			return err
		}
		if e.orders = append(e.orders, report.Order{Order: o}); len(e.orders) > customerOrdersMax {
			break
		}
	}
	err := parallel.Do(
		func() (err error) { // after the orders, so it has all their seats
			e.event, err = c.DataClient.Event(c, ref)
			return err
		},
		func() error {
			return parallel.Each(len(e.orders), func(i int) (err error) {
				o := &e.orders[i]
				o.Person, _, err = c.Vault.Lookup(c, person.StoreOf(c.DataClient), ref, o.ID.Hold())
				return err
			})
		})
	e.orders = slices.DeleteFunc(e.orders, func(o report.Order) bool { return o.Person.Email != address })
	return err
}

func addToCustomer(customer *organizer.Customer, e *view.Event, o *report.Order) {
	line := organizer.CustomerOrder{Event: e.Name, Title: eventinfo.Title(&e.Spec), Date: eventinfo.WhenAndWhere(&e.Spec, locale.English),
		Order: o.ID.String(), Code: o.Code.String(), SoldAt: timezone.In(o.SoldAt.UnixMilli(), e.Spec.TimeZone.Name), Status: o.Status.String(),
		Amount: holdfast.Money{AmountMinor: o.RevenueMinor(), Currency: e.Spec.Currency}, Imported: o.SaleKind == holdfast.SoldElsewhere}
	if at := slices.IndexFunc(customer.Spent, func(m holdfast.Money) bool { return m.Currency == e.Spec.Currency }); at >= 0 {
		customer.Spent[at].AmountMinor += line.Amount.AmountMinor
	} else {
		customer.Spent = append(customer.Spent, line.Amount)
	}
	for _, t := range o.Tickets {
		if !t.Ended {
			line.Amount.AmountMinor += t.Import.PriceMinor
		}
		if t.Valid() && !t.AddOn {
			line.Tickets++
		}
		if t.Used() && !t.AddOn {
			line.Used++
		}
	}
	customer.Orders = append(customer.Orders, line)
}
