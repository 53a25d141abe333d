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

// This file shows a customer across events: the orders of an organization that have one email address, and the tickets that it holds.

func init() { handle(organizer.GetCustomer, getCustomer) }

const (
	customerOrdersMax    = 1000 // limits organizer.Customer.Orders
	customerEventsAtOnce = 16
)

func getCustomer(c *Call, in *organizer.OrderRef) (out organizer.Customer, _ error) {
	named, err := c.personNamed(in.Order)
	if err != nil {
		return out, err
	}
	out = organizer.Customer{Name: named.Name, Email: named.Email.String(), Addressee: named.Billing.Name,
		Spent: []holdfast.Money{}, Orders: []organizer.CustomerOrder{}}
	if named.Email.IsZero() {
		if named.order != nil {
			addToCustomer(&out, c.Event, named.order)
		}
		return out, nil
	}
	var events []query.EventWithOrders
	err = parallel.Do(
		func() error { return c.addRecordTo(&out, named.Person) },
		func() (err error) {
			events, err = c.Vault.EventsOf(c, c.DataClient, named.Email, query.EventsRequest{Organization: c.Event.Spec.Organization})
			return err
		})
	if err != nil {
		return out, err
	}
	for some := range slices.Chunk(events, customerEventsAtOnce) {
		found := make([]customerEvent, len(some))
		err := parallel.Each(len(some), func(i int) error { return found[i].read(c, some[i].Ref(), named.Email) })
		if err != nil {
			return out, err
		}
		for i := range found {
			for _, o := range found[i].orders {
				if out.HasMore = len(out.Orders)+len(out.Received) == customerOrdersMax; out.HasMore {
					return out, nil
				}
				addToCustomer(&out, &found[i].event, &o)
			}
			for _, o := range found[i].received {
				if out.HasMore = len(out.Orders)+len(out.Received) == customerOrdersMax; out.HasMore {
					return out, nil
				}
				out.Received = append(out.Received, receivedLine(&found[i].event, &o))
			}
		}
	}
	return out, nil
}

// customerEvent is an event with a customer's orders in it.
type customerEvent struct {
	event    view.Event
	orders   []report.Order
	received []holdfast.Order // other buyers' orders, with only the customer's transfers
}

// read stops after one order more than customerOrdersMax. It leaves out orders whose buyer is erased.
func (e *customerEvent) read(c *Call, ref holdfast.EventRef, address email.Address) error {
	hash := c.Vault.EmailHash(c.Event.Spec.Organization, address)
	for o, err := range c.DataClient.OrdersOf(c, ref, hash) {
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
			for o, err := range c.DataClient.OrdersHeldBy(c, ref, hash) {
				if err != nil || len(e.received) > customerOrdersMax {
					return err
				}
				if o.EmailHash != hash {
					e.received = append(e.received, o)
				}
			}
			return nil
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

// customerLine returns an order without its tickets and its amount.
func customerLine(e *view.Event, o *holdfast.Order) organizer.CustomerOrder {
	return organizer.CustomerOrder{Event: e.Name, Title: e.Spec.FullTitle(), Date: eventinfo.WhenAndWhere(&e.Spec, locale.English),
		Order: o.ID.String(), Code: o.Code.String(), SoldAt: timezone.In(o.SoldAt.UnixMilli(), e.Spec.TimeZone.Name), Status: o.Status.String(),
		Amount: holdfast.Money{Currency: e.Spec.Currency}, Imported: o.SaleKind == holdfast.SoldElsewhere, Purchase: o.PurchaseID().String()}
}

// countTicket adds a ticket to the valid ones and to those that were checked in, as far as it is either.
func countTicket(t holdfast.Ticket, valid, used *int) {
	if t.Valid() && !t.AddOn {
		*valid++
	}
	if t.Used() && !t.AddOn {
		*used++
	}
}

// receivedLine takes an order that has only the customer's transfers.
func receivedLine(e *view.Event, o *holdfast.Order) organizer.CustomerOrder {
	line := customerLine(e, o)
	for _, t := range o.Tickets {
		if _, isTheirs := o.Transfer(t.Holder); isTheirs {
			countTicket(t, &line.Tickets, &line.Used)
		}
	}
	return line
}

func addToCustomer(customer *organizer.Customer, e *view.Event, o *report.Order) {
	line := customerLine(e, &o.Order)
	line.Amount.AmountMinor = o.RevenueMinor()
	if !slices.ContainsFunc(customer.Orders, func(other organizer.CustomerOrder) bool { return other.Purchase == line.Purchase }) {
		customer.Purchases++
	}
	if at := slices.IndexFunc(customer.Spent, func(m holdfast.Money) bool { return m.Currency == e.Spec.Currency }); at >= 0 {
		customer.Spent[at].AmountMinor += line.Amount.AmountMinor
	} else {
		customer.Spent = append(customer.Spent, line.Amount)
	}
	for _, t := range o.Tickets {
		if !t.Ended {
			line.Amount.AmountMinor += t.Import.PriceMinor
		}
		countTicket(t, &line.Tickets, &line.Used)
		if transfer, isHeld := o.Transfer(t.Holder); isHeld && (transfer.EmailHash != o.EmailHash || o.Person.Email.IsZero()) {
			countTicket(t, &line.Transferred, &line.TransferredUsed)
		}
	}
	customer.Orders = append(customer.Orders, line)
}
