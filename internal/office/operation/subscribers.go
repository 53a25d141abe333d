package operation

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file finds and names people who have agreed to marketing, and may have no order. Their id has the keyed hash of their
// address, which differs between organizations.

// SubscriberPrefix begins the id of a subscriber.
const SubscriberPrefix = "sub_"

func parseSubscriberID(text string) (address holdfast.EmailHash, ok bool) {
	digits, hasPrefix := strings.CutPrefix(text, SubscriberPrefix)
	raw, err := hex.DecodeString(digits)
	copy(address[:], raw)
	return address, hasPrefix && err == nil && len(raw) == len(address) && address != holdfast.EmailHash{}
}

// subscriberAt returns who has given the consent of an address. That is zero if there is none.
func (c *Call) subscriberAt(organization string, address holdfast.EmailHash) (person.Person, error) {
	record, err := c.customers().Read(c, organization, address)
	if err != nil || record.Consent.IsZero() {
		return person.Person{}, err
	}
	return c.customers().PersonOf(c, record)
}

// subscriberNamed also succeeds for a subscriber who is erased, so that an erasure can be repeated.
func (c *Call) subscriberNamed(address holdfast.EmailHash) (namedPerson, error) {
	if c.Vault == nil {
		return namedPerson{}, errNoVault
	}
	p, err := c.subscriberAt(c.Event.Spec.Organization, address)
	return namedPerson{Person: p, subscriber: address}, err
}

// subscriber returns the one whose address is searched for, or nil if there is none or the results lead to them already.
func (s *orderSearch) subscriber(results *organizer.FoundOrders) (*organizer.FoundSubscriber, error) {
	organization := s.User.Organization
	if s.open != nil {
		organization = s.open.Spec.Organization
	}
	isListed := slices.ContainsFunc(results.Items, func(o organizer.FoundOrder) bool { return !o.Similar }) ||
		slices.ContainsFunc(results.OpenPayments, func(p organizer.FoundPayment) bool { return !p.Similar })
	if isListed || s.keys.Address.IsZero() || s.Vault == nil || organization == "" {
		return nil, nil
	}
	address := s.Vault.EmailHash(organization, s.keys.Address)
	p, err := s.subscriberAt(organization, address)
	if err != nil || p.Email.IsZero() {
		return nil, err
	}
	found := &organizer.FoundSubscriber{ID: SubscriberPrefix + hex.EncodeToString(address[:]), Name: p.Name, Email: p.Email.String()}
	if s.open != nil {
		found.EventName = s.open.Name
		return found, nil
	}
	newest, err := s.Client.EventPage(s, holdfast.EventFilter{Organization: organization, NewestFirst: true, Limit: 1})
	if err != nil || len(newest.Events) == 0 {
		return nil, err
	}
	found.EventName = newest.Events[0].Name
	return found, nil
}
