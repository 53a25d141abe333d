package operation

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has customers' consent to marketing, and the mailing list.

func init() {
	handle(organizer.WithdrawConsent, withdrawConsent)
	handle(organizer.ExportMailingList, exportMailingList)
}

// customers returns the customers' records. Its withdrawals and erasures are in the audit log, under the caller's name.
func (c *Call) customers() customer.Store {
	return customer.Store{Client: c.DataClient, Vault: c.Vault, Now: c.Now}.ForStaff(c.author())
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
