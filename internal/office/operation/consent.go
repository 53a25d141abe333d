package operation

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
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

// addRecordTo sets the consent of a customer, and what is known of their address. buyer is of any of their purchases.
func (c *Call) addRecordTo(out *organizer.Customer, buyer person.Person) error {
	name := c.Event.Spec.Organization
	r, err := c.customers().Read(c, name, c.Vault.EmailHash(name, buyer.Email))
	out.Consent = recordedConsent(&r)
	out.EmailConfirmedAt = utcTime(r.ConfirmedMs)
	out.EmailProblem = c.emailProblemOf(&r)
	if ticked := buyer.OwnConsent(); ticked.Basis == person.Unconfirmed && !r.IsSubscribed() {
		out.ConsentUnconfirmed = ticked.AtMs > max(r.WithdrawnMs, r.ComplainedMs)
	}
	return err
}

// consentOf returns the box for marketing that was ticked with an order, which is then the first of its purchase, or nil.
func consentOf(e *view.Event, o *report.Order) *organizer.Consent {
	ticked := o.Person.OwnConsent()
	if ticked.AtMs == 0 || person.BuyerOf(&o.Order).Hold != o.ID.Hold() {
		return nil
	}
	return &organizer.Consent{At: utcTime(ticked.AtMs), Wording: ticked.Wording, Event: e.Name, WithdrawnAt: o.ConsentWithdrawnAt}
}

func utcTime(ms int64) time.Time { return holdfast.WallTime(ms).UTC() }

// recordedConsent returns nil if a record has no consent.
func recordedConsent(r *customer.Record) *organizer.Consent {
	if r.Consent.IsZero() {
		return nil
	}
	out := &organizer.Consent{At: utcTime(r.Consent.GivenMs), Wording: r.Consent.Wording, Event: r.Consent.Event,
		ConfirmedAt: utcTime(r.Consent.ConfirmedMs)}
	if !r.IsSubscribed() {
		out.WithdrawnAt = utcTime(max(r.WithdrawnMs, r.ComplainedMs))
	}
	return out
}

func withdrawConsent(c *Call, in *organizer.OrderRef) (none organizer.Customer, _ error) {
	p, err := c.personNamed(in.Order)
	if err != nil {
		return none, err
	}
	address := c.addressOf(&p)
	if p.order != nil { // it has the hash even if the buyer's key is lost
		address = cmp.Or(address, p.order.EmailHash)
	}
	if err := c.customers().Withdraw(c, c.Event.Spec.Organization, address); err != nil {
		return none, err
	}
	return getCustomer(c, in)
}

func exportMailingList(c *Call, in *organizer.MailingListRequest) (file organizer.File, _ error) {
	format := cmp.Or(in.Format, sheet.JSON)
	name := c.User.Organization
	switch {
	case sheet.ContentTypes[format] == "":
		return file, apierror.Invalid("format", "use csv, xlsx or json")
	case c.Vault == nil:
		return file, errNoVault
	case c.LeaveListPath == nil:
		return file, apierror.Invalid("secret-file", "this needs the secret of the frontends, or holdfast login")
	case name == "": // a consent is given to one organizer
		return file, apierror.Invalid("organization", "name one")
	}
	if err := c.beginExport(); err != nil {
		return file, err
	}
	if err := c.customers().Convert(c); err != nil { // just after an upgrade, the list would be incomplete
		return file, err
	}
	rows := func(yield func([]any, error) bool) {
		for s, err := range c.customers().Subscribers(c, name) {
			if err != nil {
				yield(nil, err)
				return
			}
			var confirmedAt any = ""
			if s.Consent.ConfirmedMs != 0 {
				confirmedAt = utcTime(s.Consent.ConfirmedMs)
			}
			row := []any{s.Person.Email.String(), s.Person.Name, s.Person.Language, utcTime(s.Consent.GivenMs), s.Consent.Wording,
				s.Consent.Event, c.PublicURL + c.LeaveListPath(name, s.Address), confirmedAt}
			if !yield(row, nil) {
				return
			}
		}
	}
	return TableFile("mailing-list", format, sheet.Table{Name: "Mailing list", Rows: rows,
		Columns: []string{"email", "name", "language", "agreed_at_utc", "wording", "event", "unsubscribe_url", "confirmed_at_utc"}}), nil
}
