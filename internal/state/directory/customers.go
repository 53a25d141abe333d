package directory

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the rules of customers' records. A customer buys on many shards, so only the directory can have one record of them.

func init() { handle((*Machine).putCustomer) }

// AllCustomersBytesMax limits the customers of all organizations together, because every node keeps them in memory. A record
// takes 102 bytes, and 284 with a consent.
const AllCustomersBytesMax = 1 << 30

// customerUpgrade says how much of what cluster version 1 has stored elsewhere is in the customers' records.
type customerUpgrade struct {
	// HasBegun is true from the first log entry of version 2 on, which moves the bounces and complaints.
	HasBegun bool `cbor:"1,keyasint,omitzero"`
	// Unconverted is the newest event whose consents a frontend has yet to copy, because only it can decrypt them.
	Unconverted holdfast.EventID `cbor:"2,keyasint,omitzero"`
}

func (m *Machine) beginCustomerUpgrade() {
	m.customerUpgrade = customerUpgrade{HasBegun: true, Unconverted: holdfast.EventID(len(m.assignments))}
	m.moveEmailProblems()
}

func (m *Machine) findCustomers(name string) (at int, found bool) {
	return slices.BinarySearchFunc(m.customers, name,
		func(t *customerTable, name string) int { return strings.Compare(t.organization, name) })
}

// customersOf returns an organization's table for reading. It may be empty.
func (m *Machine) customersOf(name string) *customerTable {
	if at, found := m.findCustomers(name); found {
		return m.customers[at]
	}
	return &customerTable{organization: name}
}

func (m *Machine) storeCustomer(name string, c organization.Customer) {
	at, found := m.findCustomers(name)
	if !found {
		m.customers = slices.Insert(m.customers, at, newCustomerTable(name))
	}
	t := m.customers[at]
	m.customersBytes -= t.bytes()
	t.put(c)
	if t.records.Len() == 0 {
		m.customers = slices.Delete(m.customers, at, at+1)
		return
	}
	m.customersBytes += t.bytes()
}

// hasRoomFor reports whether a stored record may grow, or an empty one may be stored.
func (m *Machine) hasRoomFor(name string, stored *organization.Customer) bool {
	isAtLimit := isEmpty(stored) && m.customersOf(name).records.Len() >= organization.CustomersMax
	return !isAtLimit && m.customersBytes < AllCustomersBytesMax
}

func (m *Machine) putCustomer(c *command.PutCustomer) holdfast.Outcome {
	if c.Address != (holdfast.EmailHash{}) {
		change := m.addToCustomer
		if c.Erase {
			change = m.eraseCustomer
		}
		if outcome := change(c, m.customersOf(c.Organization).get(c.Address)); outcome != holdfast.OK {
			return outcome
		}
	}
	if c.ConvertedFrom != 0 {
		m.customerUpgrade.Unconverted = min(m.customerUpgrade.Unconverted, c.ConvertedFrom-1)
	}
	return holdfast.OK
}

func (m *Machine) eraseCustomer(c *command.PutCustomer, stored organization.Customer) holdfast.Outcome {
	if !stored.Consent.IsZero() && stored.Consent.Key != c.KnownKey {
		return holdfast.CustomerChanged
	}
	m.storeCustomer(c.Organization, organization.Customer{Address: c.Address, ComplainedMs: stored.ComplainedMs})
	return holdfast.OK
}

// addToCustomer never refuses the withdrawal of a consent, because that needs no room.
func (m *Machine) addToCustomer(c *command.PutCustomer, stored organization.Customer) holdfast.Outcome {
	next := stored
	needsRoom := isEmpty(&stored)
	for _, given := range c.Consent {
		isRepeat := given.Key == stored.Consent.Key && given.Key != c.KnownKey
		if c.KnownKey != stored.Consent.Key && !isRepeat {
			return holdfast.CustomerChanged
		}
		// A sender brings another key only if the stored one is lost, and the stored person with it.
		if given.Key != stored.Consent.Key || given.SinceMs() > stored.Consent.SinceMs() {
			next.Consent = given
			needsRoom = true
		}
	}
	if needsRoom && !m.hasRoomFor(c.Organization, &stored) {
		return holdfast.CustomersFull
	}

	if c.ConfirmedMs != 0 && (next.ConfirmedMs == 0 || c.ConfirmedMs < next.ConfirmedMs) {
		next.ConfirmedMs = c.ConfirmedMs
	}
	if c.ConfirmedMs >= next.BouncedMs {
		next.BouncedMs = 0
	}
	next.WithdrawnMs = max(next.WithdrawnMs, c.WithdrawnMs)
	m.storeCustomer(c.Organization, next)
	return holdfast.OK
}

// expireBounces deletes the bounces that no longer count. Apply calls it with the first log entry of each day.
func (m *Machine) expireBounces() {
	for _, t := range slices.Clone(m.customers) {
		var expired []organization.Customer
		for record := range t.records.From(nil) {
			if c := outline(record); c.BouncedMs != 0 && !c.HasBounced(m.wallMs) {
				expired = append(expired, t.unpack(record))
			}
		}
		for _, c := range expired {
			c.BouncedMs = 0
			m.storeCustomer(t.organization, c)
		}
	}
}

func (m *Machine) readCustomers(_ *query.Call, q query.CustomersRequest) (found []organization.Customer, _ error) {
	t := m.customersOf(q.Organization)
	for _, address := range q.Addresses {
		c := t.get(address)
		if !m.customerUpgrade.HasBegun {
			for _, p := range m.listedProblemsOf(q.Organization, address) {
				addProblem(&c, p)
			}
		}
		found = append(found, c)
	}
	return found, nil
}

// customersExaminedMax limits how long the read of a page holds the directory's lock.
const customersExaminedMax = 50_000

func (m *Machine) customerPage(_ *query.Call, q query.CustomerPageRequest) (page query.CustomerList, _ error) {
	t := m.customersOf(q.Organization)
	examined := 0
	for record := range t.records.From(q.From[:]) {
		c := outline(record)
		if examined == customersExaminedMax || len(page.Customers) == query.CustomersMax {
			page.Next = c.Address
			break
		}
		examined++
		if !c.Consent.IsZero() && (q.Order == holdfast.OrderID{} || q.Order == c.Consent.Order) {
			page.Customers = append(page.Customers, t.unpack(record))
		}
	}
	return page, nil
}

func (m *Machine) unconvertedEvents(*query.Call, query.None) (holdfast.EventID, error) {
	if !m.customerUpgrade.HasBegun {
		return holdfast.EventID(len(m.assignments)), nil
	}
	return m.customerUpgrade.Unconverted, nil
}

// checkCustomers verifies the customers of all organizations, and calls broken for each violated invariant.
func (m *Machine) checkCustomers(broken func(rule, format string, args ...any)) {
	total := 0
	for i, t := range m.customers {
		if i > 0 && m.customers[i-1].organization >= t.organization || t.records.Len() == 0 {
			broken(ruleRecords, "the customers of %q are out of order, appear twice or are empty", t.organization)
		}
		if !t.isConsistent() {
			broken(ruleRecords, "a consent to %q lacks a part, or a part lacks its consent", t.organization)
		}
		total += t.bytes()
	}
	if total != m.customersBytes {
		broken(ruleCounters, "the customers have %d bytes, and the counter says %d", total, m.customersBytes)
	}
}
