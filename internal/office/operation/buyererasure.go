package operation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file erases a person.

func init() { handle(organizer.EraseBuyer, eraseBuyer) }

// eraseTimeout is how long an erasure waits for a node that is down.
const eraseTimeout = 5 * time.Second

// eraseBuyer erases the named record last, so that a retry still finds the address in it.
func eraseBuyer(c *Call, in *organizer.OrderRef) (out organizer.Erasure, _ error) {
	p, err := c.personNamed(in.Order)
	if err != nil {
		return out, err
	}
	all, err := c.recordsOf(&p)
	if err != nil {
		return out, err
	}
	if err := c.invoices().Keep(c, all); err != nil {
		return out, err
	}
	defer c.indexes.Follow(c, c.Event.Spec.Organization)
	out.Events = len(all.Events())
	out.Records = len(all)
	if p.isSubscriber() && !p.Email.IsZero() {
		out.Records++
	}
	type step func() (isComplete bool, _ error)
	customer := func() (bool, error) { return c.customers().Erase(c, c.Event.Spec.Organization, c.addressOf(&p)) }
	records := func(some person.Records) step { return func() (bool, error) { return c.erase(some) } }
	steps := []step{records(all), customer}
	if !p.isSubscriber() {
		steps = []step{customer, records(all[1:]), records(all[:1])}
	}
	out.Complete = true
	for _, erase := range steps {
		isComplete, err := erase()
		if err != nil {
			return organizer.Erasure{}, err
		}
		out.Complete = out.Complete && isComplete
	}
	return out, nil
}

// erase destroys the keys of some records, and then their ciphertexts. It reports whether all nodes have confirmed.
func (c *Call) erase(records person.Records) (isComplete bool, _ error) {
	isComplete = true
	for some := range slices.Chunk(records, person.ErasuresPerCallMax) {
		ctx, cancel := context.WithTimeout(c, eraseTimeout)
		erasure, err := person.StoreOf(c.DataClient).ErasePersons(ctx, some.Holds())
		cancel()
		if err = cmp.Or(err, erasure.CheckQuorum()); err != nil {
			return false, err
		}
		isComplete = isComplete && erasure.Complete()
	}
	for _, r := range records {
		if err := person.StoreOf(c.Client).ErasePerson(c, holdfast.EventRef{ID: r.Event}, r.Hold); err != nil {
			return false, err
		}
	}
	return isComplete, nil
}
