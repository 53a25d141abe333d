package directory

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file stores the bounces and complaints of each organization's emails in its customers' records. The bounces of transfers are
// in a list too, for the histories of their orders. At cluster version 1 that list has all problems.

func init() { handle((*Machine).recordEmailProblem) }

// emailProblemBytes is more than an encoded organization.EmailProblem takes.
const emailProblemBytes = 64

func (m *Machine) recordEmailProblem(c *command.RecordEmailProblem) holdfast.Outcome {
	problem := organization.EmailProblem{Address: c.Address, Complaint: c.Complaint, AtMs: m.wallMs}
	if !c.Complaint {
		problem.Transfer = c.Transfer
	}
	if !m.customerUpgrade.HasBegun {
		return m.listProblem(c.Organization, problem)
	}
	customer := m.customersOf(c.Organization).get(c.Address)
	if isEmpty(&customer) && !m.hasRoomFor(c.Organization, &customer) {
		return holdfast.CustomersFull
	}
	if isOfTransfer(problem) {
		if outcome := m.listProblem(c.Organization, problem); outcome != holdfast.OK {
			return outcome
		}
	}
	addProblem(&customer, problem)
	m.storeCustomer(c.Organization, customer)
	return holdfast.OK
}

func isOfTransfer(p organization.EmailProblem) bool { return p.Transfer != holdfast.OrderID{} }

// addProblem treats a complaint as a withdrawal too.
func addProblem(c *organization.Customer, p organization.EmailProblem) {
	if !p.Complaint {
		c.BouncedMs = max(c.BouncedMs, p.AtMs)
		return
	}
	if c.IsSubscribed() {
		c.WithdrawnMs = max(p.AtMs, c.Consent.SinceMs()) // the consent has a frontend's time
	}
	c.ComplainedMs = cmp.Or(c.ComplainedMs, p.AtMs)
}

func (m *Machine) listProblem(name string, problem organization.EmailProblem) holdfast.Outcome {
	r := m.recordsOf(name)
	all := slices.DeleteFunc(slices.Clone(r.EmailProblems), // copy, because views still read the old slice
		func(p organization.EmailProblem) bool { return p.HasExpired(m.wallMs) })
	if at, isKnown := slices.BinarySearchFunc(all, problem, organization.EmailProblem.Compare); !isKnown {
		all = slices.Insert(all, at, problem)
	} else if !problem.Complaint {
		all[at] = problem
	}
	if len(all) > organization.EmailProblemsMax {
		oldest := slices.Index(all, slices.MinFunc(all, organization.EmailProblem.CompareAge))
		all = slices.Delete(all, oldest, oldest+1)
	}
	r.EmailProblems = all
	return m.store(r)
}

// moveEmailProblems converts the lists of cluster version 1. They have less room than the customers.
func (m *Machine) moveEmailProblems() {
	for _, stored := range m.records {
		r := *stored
		name := r.Public.Organization
		for _, p := range r.EmailProblems {
			customer := m.customersOf(name).get(p.Address)
			addProblem(&customer, p)
			m.storeCustomer(name, customer)
		}
		r.EmailProblems = slices.DeleteFunc(slices.Clone(r.EmailProblems), func(p organization.EmailProblem) bool { return !isOfTransfer(p) })
		_ = m.store(r) // it cannot fail, because the records do not grow
	}
}

func (m *Machine) listedProblemsOf(name string, address holdfast.EmailHash) []organization.EmailProblem {
	all := m.recordsOf(name).EmailProblems
	from, _ := slices.BinarySearchFunc(all, address,
		func(p organization.EmailProblem, address holdfast.EmailHash) int {
			return bytes.Compare(p.Address[:], address[:])
		})
	to := from
	for to < len(all) && all[to].Address == address {
		to++
	}
	return all[from:to:to]
}

func (m *Machine) emailProblems(c *query.Call, q query.EmailProblemsRequest) (found []organization.EmailProblem, _ error) {
	if !c.MaySee(q.Organization) {
		return nil, nil
	}
	if q.Address == (holdfast.EmailHash{}) {
		return m.recordsOf(q.Organization).EmailProblems, nil
	}
	customer := m.customersOf(q.Organization).get(q.Address)
	if customer.ComplainedMs != 0 {
		found = append(found, organization.EmailProblem{Address: q.Address, Complaint: true, AtMs: customer.ComplainedMs})
	}
	if customer.BouncedMs != 0 {
		found = append(found, organization.EmailProblem{Address: q.Address, AtMs: customer.BouncedMs})
	}
	return append(found, m.listedProblemsOf(q.Organization, q.Address)...), nil
}
