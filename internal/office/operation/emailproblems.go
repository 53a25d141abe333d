package operation

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file tells staff which addresses have bounced or complained.

// emailProblemOf returns "complained", "bounced" or "".
func (c *Call) emailProblemOf(r *customer.Record) string {
	switch {
	case r.ComplainedMs != 0:
		return "complained"
	case r.HasBounced(c.now().UnixMilli()):
		return "bounced"
	}
	return ""
}

// emailProblemsOf returns emailProblemOf for some addresses in an organization. The zero address has no problem.
func (c *Call) emailProblemsOf(name string, addresses []email.Address) ([]string, error) {
	problems := make([]string, len(addresses))
	if c.Vault == nil {
		return problems, nil
	}
	var hashes []holdfast.EmailHash
	for _, address := range addresses {
		hashes = append(hashes, c.Vault.EmailHash(name, address))
	}
	records, err := c.customers().ReadAll(c, name, hashes)
	for i := range records {
		problems[i] = c.emailProblemOf(&records[i])
	}
	return problems, err
}

// emailProblemsOfPersons is emailProblemsOf in the organization of the call's event.
func (c *Call) emailProblemsOfPersons(persons []person.Person) ([]string, error) {
	var addresses []email.Address
	for _, p := range persons {
		addresses = append(addresses, p.Email)
	}
	return c.emailProblemsOf(c.Event.Spec.Organization, addresses)
}

// recipientsOf is personsOf, with the problem of each.
func (c *Call) recipientsOf(ids []holdfast.HoldID) (_ []person.Person, problems []string, _ error) {
	persons, err := c.personsOf(ids)
	if err != nil {
		return nil, nil, err
	}
	problems, err = c.emailProblemsOfPersons(persons)
	return persons, problems, err
}

// purchaseProblems has what the history of a purchase says of problems that its shard does not know.
type purchaseProblems struct {
	buyer  customer.Record
	listed []organization.EmailProblem // the organization's, with those of its transfers
	now    time.Time
}

func (p *purchaseProblems) read(c *Call, purchase *holdfast.Purchase) error {
	name := c.Event.Spec.Organization
	p.now = c.now()
	return parallel.Do(
		func() (err error) {
			p.buyer, err = c.customers().Read(c, name, purchase.Orders[0].EmailHash)
			return err
		},
		func() (err error) {
			p.listed, err = conn.AskDirectory(c, c.Client, query.EmailProblems, query.EmailProblemsRequest{Organization: name})
			return err
		})
}

// readProblemsAhead makes the reads of purchaseProblems without waiting for the purchase's people: see readscope.Ahead.
func (c *Call) readProblemsAhead(id holdfast.OrderID) {
	if purchase, err := c.finder().Client.GetPurchase(c, c.Event.EventRef, id); err == nil {
		_ = new(purchaseProblems).read(c, &purchase)
	}
}

// hadComplained reports whether the buyer had reported spam by some time.
func (p *purchaseProblems) hadComplained(at time.Time) bool {
	return p.buyer.ComplainedMs != 0 && p.buyer.ComplainedMs <= at.UnixMilli()
}

// addTo adds the buyer's complaint, and the bounces of emails about transfers, to the history of a purchase.
func (p *purchaseProblems) addTo(history *organizer.History, purchase *ordersummary.Purchase) {
	add := func(kind string, atMs int64) {
		entry := organizer.HistoryEntry{At: time.UnixMilli(atMs).UTC(), Kind: kind, Text: historyTexts[kind]}
		at := len(history.Items)
		for at > 0 && history.Items[at-1].At.After(entry.At) {
			at--
		}
		history.Items = slices.Insert(history.Items, at, entry)
	}
	if p.buyer.ComplainedMs != 0 {
		add("email_complaint", p.buyer.ComplainedMs)
	}
	for _, problem := range p.listed {
		if purchase.Summary(problem.Transfer) != nil && !problem.HasExpired(p.now.UnixMilli()) {
			add("friend_email_bounced", problem.AtMs)
		}
	}
}
