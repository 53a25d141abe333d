package operation

import (
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file answers a person's request for their personal data. It exports the same records that an erasure would erase.

func init() { handle(organizer.ExportBuyer, exportBuyer) }

// The values of organizer.PersonalRecord.Kind.
const (
	kindPurchase      = "purchase"
	kindTransfer      = "transfer"
	kindBallotEntry   = "ballot_entry"
	kindWaitlistEntry = "waitlist_entry"
	kindHold          = "hold"
	kindSubscription  = "subscription"
)

// openedRecord is a record of personal data, decrypted.
type openedRecord struct {
	person.Record
	kind     string
	event    *view.Event
	person   person.Person
	purchase holdfast.Purchase // only for kindPurchase
}

// openRecords reads all records of the person whom a request names, and the customer record of their address.
func (c *Call) openRecords(name string) (p namedPerson, opened []openedRecord, address customer.Record, err error) {
	if p, err = c.personNamed(name); err != nil {
		return p, nil, address, err
	}
	var records person.Records
	err = parallel.Do(
		func() (err error) {
			records, err = c.recordsOf(&p)
			return err
		},
		func() (err error) {
			address, err = c.customerRecord(&p)
			return err
		})
	if err != nil {
		return p, nil, address, err
	}
	ids := records.Events()
	events := make([]*view.Event, len(ids))
	err = parallel.Each(len(ids), func(i int) error {
		if ids[i] == c.Event.ID {
			events[i] = c.Event
			return nil
		}
		e, err := c.DataClient.Event(c, holdfast.EventRef{ID: ids[i]})
		events[i] = &e
		return err
	})
	if err != nil {
		return p, nil, address, err
	}
	opened = make([]openedRecord, len(records))
	err = parallel.Each(len(records), func(i int) (err error) {
		opened[i], err = c.openRecord(events[slices.Index(ids, records[i].Event)], records[i], p.Email)
		return err
	})
	return p, opened, address, err
}

// openRecord takes the person's address, if known, because the hold of a payment link can also have another person's data.
func (c *Call) openRecord(e *view.Event, r person.Record, address email.Address) (out openedRecord, err error) {
	out = openedRecord{Record: r, event: e}
	readscope.Ahead(c, func() { _, _ = c.DataClient.GetPurchase(c, e.EventRef, r.Hold.Order()) })
	store := person.StoreOf(c.DataClient)
	if out.person, _, err = c.Vault.Lookup(c, store, e.EventRef, r.Hold); err != nil {
		return out, err
	}
	if address.IsZero() || out.person.Email != address {
		recipient, found, err := c.Vault.LookupLinkRecipient(c, store, e.EventRef, r.Hold)
		if err != nil {
			return out, err
		}
		if found {
			out.person = recipient
		}
	}
	out.purchase, err = c.DataClient.GetPurchase(c, e.EventRef, r.Hold.Order())
	switch {
	case err == nil:
		out.kind = kindPurchase
	case !errors.Is(err, holdfast.NotFound):
		return out, err
	case r.Hold.IsTransfer():
		out.kind = kindTransfer
	case r.Hold.IsBallotEntry():
		out.kind = kindBallotEntry
	case r.Hold.IsEmailedOffer():
		out.kind = kindWaitlistEntry
	default:
		out.kind = kindHold
	}
	return out, nil
}

func exportBuyer(c *Call, in *organizer.OrderRef) (out organizer.PersonalData, _ error) {
	p, records, record, err := c.openRecords(in.Order)
	if err != nil {
		return out, err
	}
	out.Address = exportAddress(&record)
	out.Items = []organizer.PersonalRecord{}
	if p.isSubscriber() && !p.Email.IsZero() {
		out.Items = append(out.Items, organizer.PersonalRecord{Kind: kindSubscription, Name: p.Name, Email: p.Email.String(),
			Language: p.Language})
	}
	payers, err := c.payersOf(records)
	if err != nil {
		return out, err
	}
	for i := range records {
		item, err := c.exportRecord(&records[i])
		if err != nil {
			return out, err
		}
		item.Payers = payers[records[i].Hold]
		out.Items = append(out.Items, item)
	}
	return out, nil
}

func exportAddress(r *customer.Record) *organizer.AddressRecord {
	if r.Consent.IsZero() && max(r.ConfirmedMs, r.WithdrawnMs, r.BouncedMs, r.ComplainedMs) == 0 {
		return nil
	}
	out := organizer.AddressRecord{ConfirmedAt: utcTime(r.ConfirmedMs), Consent: recordedConsent(r), WithdrawnAt: utcTime(r.WithdrawnMs),
		BouncedAt: utcTime(r.BouncedMs), ComplainedAt: utcTime(r.ComplainedMs)}
	return &out
}

func (c *Call) exportRecord(r *openedRecord) (organizer.PersonalRecord, error) {
	var kept person.KeptAddressee
	var err error
	p := r.person
	if r.kind == kindPurchase && p == (person.Person{}) {
		if kept, err = c.invoices().Kept(c, r.event.EventRef, r.purchase.ID); err != nil {
			return organizer.PersonalRecord{}, err
		}
		p = kept.Person
	}
	out := organizer.PersonalRecord{Kind: r.kind, Event: r.event.Name, Name: p.Name, Email: p.Email.String(),
		PreviousEmail: p.PreviousEmail.String(), Language: p.Language, Campaign: p.Campaign.Query(), KeptUntilYear: kept.LastYear}
	if p.Billing != (person.Billing{}) {
		out.Billing = new(organizer.Billing(p.Billing))
	}
	for _, a := range p.Answers.All() {
		out.Answers = append(out.Answers, organizer.Answer{Question: r.event.Spec.QuestionName(a.Question), Answer: a.Value})
	}
	if r.kind != kindPurchase {
		return out, nil
	}
	first := &r.purchase.Orders[0]
	out.Code = first.Code.String()
	out.Consent = consentOf(r.event, &report.Order{Order: *first, Person: p})
	out.Metadata = first.Metadata
	out.Notes, err = c.notesOn(first)
	return out, err
}

// payersOf returns the payers of each record, by its hold. It reads all booked entries of the organization, because an order does
// not name each entry that has a part for it.
func (c *Call) payersOf(records []openedRecord) (map[holdfast.HoldID][]organizer.Payer, error) {
	buyerOf := map[holdfast.OrderID]holdfast.HoldID{}
	for _, r := range records {
		buyerOf[r.Hold.Order()] = r.Hold // a bank transfer can have money before it has an order
		for _, o := range r.purchase.Orders {
			buyerOf[o.ID] = r.Hold
		}
	}
	var buyers []holdfast.HoldID
	var blobs [][]byte
	var days []string
	err := c.eachBookedBankEntry(func(e *organization.BankEntry) {
		for _, part := range e.Parts {
			if buyer, isTheirs := buyerOf[part.Order]; isTheirs && len(part.Payer) > 0 {
				buyers = append(buyers, buyer)
				blobs = append(blobs, part.Payer)
				days = append(days, formatBankDay(e.BookedMs))
			}
		}
	})
	if err != nil {
		return nil, err
	}
	payers, err := c.Vault.DecryptPayers(c, c.DataClient, buyers, blobs)
	byHold := map[holdfast.HoldID][]organizer.Payer{}
	for i, p := range payers {
		payer := organizer.Payer{BookedOn: days[i], Name: p.Name, IBAN: p.IBAN}
		if p != (person.Payer{}) && !slices.Contains(byHold[buyers[i]], payer) {
			byHold[buyers[i]] = append(byHold[buyers[i]], payer)
		}
	}
	return byHold, err
}

// eachBookedBankEntry visits the entries whose orders are decided, also those that the shards have not booked yet.
func (c *Call) eachBookedBankEntry(visit func(*organization.BankEntry)) error {
	if c.organization() == "" { // an event from before the first organization has no bank statements
		return nil
	}
	for _, state := range []organization.BankEntryState{organization.BankEntryDecided, organization.BankEntryBooked} {
		q := query.BankEntriesRequest{State: state, Limit: query.BankEntriesMax}
		for hasMore := true; hasMore; {
			entries, err := c.askBankEntries(q)
			if err != nil {
				return err
			}
			for i := range entries {
				visit(&entries[i])
				q.AfterMs = entries[i].BookedMs
				q.After = entries[i].ID
			}
			hasMore = len(entries) == query.BankEntriesMax
		}
	}
	return nil
}
