package operation

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file shows a buyer across events, and lists those who have agreed to marketing. A customer has no record: they are the
// orders of an organization that have one email address.

func init() {
	handle(organizer.GetCustomer, getCustomer)
	handle(organizer.WithdrawConsent, withdrawConsent)
	handle(organizer.ExportMailingList, exportMailingList)
}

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
	if given := consentOf(e, o); given != nil && (customer.Consent == nil || given.At.After(customer.Consent.At)) {
		customer.Consent = given
	}
}

// consentOf returns nil unless the buyer gave their consent with this order, which is then the first of its purchase.
func consentOf(e *view.Event, o *report.Order) *organizer.Consent {
	if o.Person.Consent.AtMs == 0 || person.BuyerOf(&o.Order).Hold != o.ID.Hold() {
		return nil
	}
	return &organizer.Consent{At: holdfast.WallTime(o.Person.Consent.AtMs).UTC(), Wording: o.Person.Consent.Wording, Event: e.Name,
		WithdrawnAt: o.ConsentWithdrawnAt}
}

func withdrawConsent(c *Call, in *organizer.OrderRef) (none organizer.Customer, _ error) {
	o, err := c.Order(in.Order)
	if err != nil {
		return none, err
	}
	if err := person.WithdrawConsent(c, c.DataClient, c.Client, c.Event.Spec.Organization, o.EmailHash); err != nil {
		return none, err
	}
	return getCustomer(c, in)
}

// subscribersMax limits a mailing list, because it is made in memory.
const subscribersMax = 1_000_000

func exportMailingList(c *Call, in *organizer.MailingListRequest) (file organizer.File, _ error) {
	format := cmp.Or(in.Format, sheet.JSON)
	switch {
	case sheet.ContentTypes[format] == "":
		return file, apierror.Invalid("format", "use csv, xlsx or json")
	case c.Vault == nil:
		return file, errNoVault
	case c.UnsubscribePath == nil:
		return file, apierror.Invalid("secret-file", "this needs the secret of the frontends, or holdfast login")
	case c.User.Organization == "": // a consent is given to one organizer
		return file, apierror.Invalid("organization", "name one")
	}
	if err := c.beginExport(); err != nil {
		return file, err
	}
	rows := func(yield func([]any, error) bool) {
		all, err := c.subscribers()
		if err != nil {
			yield(nil, err)
		}
		for _, address := range slices.Sorted(maps.Keys(all)) {
			s := all[address]
			link := c.PublicURL + c.UnsubscribePath(s.event, s.order)
			if s.WithdrawnAt.IsZero() && !yield([]any{address, s.name, s.language, s.At, s.Wording, s.Event, link}, nil) {
				return
			}
		}
	}
	return TableFile("mailing-list", format, sheet.Table{Name: "Mailing list", Rows: rows,
		Columns: []string{"email", "name", "language", "agreed_at_utc", "wording", "event", "unsubscribe_url"}}), nil
}

type subscriber struct {
	organizer.Consent
	name, language string
	event          holdfast.EventRef
	order          holdfast.OrderID
}

// subscribers returns the latest consent of each address, which may be withdrawn.
func (c *Call) subscribers() (map[string]subscriber, error) {
	all := map[string]subscriber{}
	scope := func(before holdfast.EventID) query.EventsRequest {
		return query.EventsRequest{Organization: c.User.Organization, Before: before}
	}
	isMarketing := func(q eventspec.Question) bool { return q.Kind == eventspec.AskMarketing }
	for listed, err := range conn.EventsWithOrders(c, c.DataClient, query.EventsWithOrders, scope) {
		var e view.Event
		if err == nil {
			e, err = c.DataClient.Event(c, listed.Ref())
		}
		if err != nil {
			return nil, err
		}
		if e.Spec.IsRehearsal() || !slices.ContainsFunc(slices.Concat(e.Spec.Questions, e.Spec.RemovedQuestions), isMarketing) {
			continue
		}
		for o, err := range report.Orders(c, c.DataClient, c.Vault, e.EventRef) {
			if err == nil && len(all) == subscribersMax {
				err = apierror.Invalid("", "a mailing list has at most %d addresses", subscribersMax)
			}
			if err != nil {
				return nil, err
			}
			address := o.Person.Email.String()
			if given := consentOf(&e, &o); given != nil && address != "" && given.At.After(all[address].At) {
				all[address] = subscriber{*given, o.Person.Name, o.Person.Language, e.EventRef, o.ID}
			}
		}
	}
	return all, nil
}
