package operation

import (
	"cmp"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file finds the person whom a request names. A ticket cannot name one, because it may change hands before staff act.

// namedPerson is the buyer of an order, the friend of a transfer, the customer of a payment link or a bank transfer, or a subscriber.
type namedPerson struct {
	person.Person                    // zero if erased, or never given
	record        person.Record      // zero for a subscriber
	subscriber    holdfast.EmailHash // zero for anyone else
	order         *report.Order      // nil unless they are a buyer
}

func (p *namedPerson) isSubscriber() bool { return p.subscriber != holdfast.EmailHash{} }

var errPerson = apierror.NotFound("person")

// personNamed takes the id or the code of an order of the call's event, the id of one of its transfers or holds, or that of a subscriber.
func (c *Call) personNamed(name string) (none namedPerson, _ error) {
	if address, ok := parseSubscriberID(name); ok {
		return c.subscriberNamed(address)
	}
	hold, err := holdfast.ParseHoldID(name)
	if transfer, transferErr := holdfast.ParseTransferID(name); transferErr == nil {
		hold = transfer.Hold()
	} else if err != nil {
		return c.buyerNamed(name)
	}
	if hold.Event() != c.Event.ID {
		return none, errPerson
	}
	if c.Vault == nil {
		return none, errNoVault
	}
	if hold.IsTransfer() {
		return c.friendNamed(hold)
	}
	if buyer, err := c.buyerNamed(hold.Order().String()); !errors.Is(err, holdfast.NotFound) { // it has been paid
		return buyer, err
	}
	link, err := c.DataClient.GetPaymentLink(c, c.Event.EventRef, hold)
	if err != nil {
		return none, err
	}
	if link.Changes != (holdfast.OrderID{}) { // its customer is named by their order
		return none, errPerson
	}
	p, _, err := c.Vault.LookupLinkRecipient(c, person.StoreOf(c.DataClient), c.Event.EventRef, hold)
	return namedPerson{Person: p, record: person.Record{Event: c.Event.ID, Hold: hold}}, err
}

func (c *Call) buyerNamed(order string) (none namedPerson, _ error) {
	o, err := c.Order(order)
	switch {
	case err != nil:
		return none, err
	case c.Vault == nil:
		return none, errNoVault
	}
	return namedPerson{Person: o.Person, record: person.BuyerOf(&o.Order), order: &o}, nil
}

// friendNamed also succeeds for a friend who is erased, so that an erasure can be repeated.
func (c *Call) friendNamed(id holdfast.HoldID) (namedPerson, error) {
	store := person.StoreOf(c.DataClient)
	p, isKnown, err := c.Vault.Lookup(c, store, c.Event.EventRef, id)
	if err == nil && !isKnown {
		isKnown, err = store.IsErased(c, id)
	}
	if err == nil && !isKnown {
		err = errPerson
	}
	return namedPerson{Person: p, record: person.Record{Event: c.Event.ID, Hold: id}}, err
}

// addressOf returns the hash under which the organization has a person's customer record. It is zero if they have no address.
func (c *Call) addressOf(p *namedPerson) holdfast.EmailHash {
	return cmp.Or(p.subscriber, c.Vault.EmailHash(c.Event.Spec.Organization, p.Email))
}

// customerRecord is empty if nothing is known of the person's address.
func (c *Call) customerRecord(p *namedPerson) (customer.Record, error) {
	return c.customers().Read(c, c.Event.Spec.Organization, c.addressOf(p))
}

// recordsOf returns the person's named record, if any, and then the organization's other records with the same address.
func (c *Call) recordsOf(p *namedPerson) (person.Records, error) {
	var named person.Records
	if !p.isSubscriber() {
		named = person.Records{p.record}
	}
	if p.Email.IsZero() {
		return named, nil
	}
	others, err := c.Vault.FindEverywhere(c, c.DataClient, p.Email, c.Event.Spec.Organization)
	others = slices.DeleteFunc(others, func(r person.Record) bool { return r == p.record })
	return append(named, others...), err
}
