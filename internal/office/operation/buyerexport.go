package operation

import (
	"errors"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file answers a buyer's request for their personal data. It exports the same records that an erasure would erase.

func init() { handle(organizer.ExportBuyer, exportBuyer) }

func exportBuyer(c *Call, in *organizer.OrderRef) (out organizer.PersonalData, _ error) {
	named, others, err := c.recordsOfBuyer(in.Order)
	if err != nil {
		return out, err
	}
	buyer, err := c.exportRecord(named, "")
	if err != nil {
		return out, err
	}
	out.Items = append(out.Items, buyer)
	for _, r := range others {
		item, err := c.exportRecord(r, buyer.Email)
		if err != nil {
			return out, err
		}
		out.Items = append(out.Items, item)
	}
	return out, nil
}

// exportRecord takes the buyer's address, if known, because the hold of a payment link can also have another person's data.
func (c *Call) exportRecord(r person.Record, address string) (out organizer.PersonalRecord, _ error) {
	e, err := c.DataClient.Event(c, holdfast.EventRef{ID: r.Event})
	if err != nil {
		return out, err
	}
	p, _, err := c.Vault.Lookup(c, person.StoreOf(c.DataClient), e.EventRef, r.Hold)
	if err != nil {
		return out, err
	}
	if address != "" && p.Email.String() != address {
		recipient, found, err := c.Vault.LookupLinkRecipient(c, person.StoreOf(c.DataClient), e.EventRef, r.Hold)
		if err != nil {
			return out, err
		}
		if found {
			p = recipient
		}
	}
	out = organizer.PersonalRecord{Event: e.Name, Name: p.Name, Email: p.Email.String(),
		PreviousEmail: p.PreviousEmail.String(), Language: p.Language, Campaign: p.Campaign.Query()}
	if p.Billing != (person.Billing{}) {
		out.Billing = new(organizer.Billing(p.Billing))
	}
	for _, a := range p.Answers.All() {
		out.Answers = append(out.Answers, organizer.Answer{Question: e.Spec.QuestionName(a.Question), Answer: a.Value})
	}

	o, err := c.DataClient.GetOrder(c, e.EventRef, r.Hold.Order())
	switch {
	case err == nil:
		out.Kind = "purchase"
		out.Code = o.Code.String()
		out.Consent = consentOf(&e, &report.Order{Order: o, Person: p})
		out.Notes, err = c.notesOn(&o)
		return out, err
	case !errors.Is(err, holdfast.NotFound):
		return out, err
	case r.Hold.IsTransfer():
		out.Kind = "transfer"
	case r.Hold.IsBallotEntry():
		out.Kind = "ballot_entry"
	case r.Hold.IsEmailedOffer():
		out.Kind = "waitlist_entry"
	default:
		out.Kind = "hold"
	}
	return out, nil
}
