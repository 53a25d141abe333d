package refmodel

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// Other random runs take a few seconds of the wall clock, so all their bookings are in one quarter of an hour, where one
// can hide that another is missing. Here each command after the sale has a quarter of its own.
func TestIndexesAgainstAFullScan(t *testing.T) {
	results, isComplete := playSeeds(t, soak.Pick(8, 40), indexRun)
	for _, want := range []string{"only a payout for an online order", "offloaded orders", "orders of a migrated event",
		"an exchanged ticket", "an address of a friend"} {
		if isComplete && !slices.ContainsFunc(results, func(seen map[string]bool) bool { return seen[want] }) {
			t.Errorf("no run has reached this: %s", want)
		}
	}
}

func indexRun(t *dice) (seen map[string]bool) {
	d := newDriver(t, fsm.Config{}, reachedPairs{})
	d.hasShows = true
	for len(d.events) < 3 {
		d.setUpIndexedEvent(t)
	}
	for range 12 {
		e := one(t, "event", d.events...)
		switch word(t, "action", "purchases purchases handovers dates") {
		case "purchases":
			d.purchases(t, e)
			d.purchases(t, e)
		case "handovers":
			d.handovers(t, e)
		case "dates":
			d.changeDates(t, e)
		}
	}
	for range 4 {
		for range 12 {
			t.wallMs += quarterMs
			d.apply(t, 0, 1, func() command.Command { return d.afterSale(t, one(t, "event", d.events...)) })
		}
		d.compareAllReports(t)
	}
	d.collectGarbage(t)

	migrated := d.events[1] // it has no other dates
	d.send(t, &command.SetSale{Header: d.header(migrated.id), State: holdfast.SalePaused})
	for range 8 {
		if migrated.shard == d.shards[0].model {
			d.continueMigration(t, migrated)
		}
	}
	if migrated.shard == d.shards[1].model {
		d.continueMigration(t, migrated) // the old shard deletes its copy
	}
	for _, d.shard = range d.shards {
		d.restore(t)
	}
	d.goTo(migrated.shard)
	if d.finishAndOffload(t, migrated) {
		d.restore(t)
		for i := 0; i < 20 && d.model.cold[migrated.id] != nil; i++ {
			d.continueOffload(t, migrated)
		}
		d.compareAllReports(t)
	}
	return d.seen
}

// setUpIndexedEvent creates an event on which nothing stands in the way of sales and transfers.
func (d *driver) setUpIndexedEvent(t *dice) {
	c := d.newEvent(t)
	for c.Spec.Queue.Enabled || len(c.Spec.Phases) > 0 || c.Spec.Details.Starts.UnixMs < t.wallMs+dayMs {
		c.Spec = drawSpec(t, c.Event)
	}
	c.Spec.Details.Show = "gala-1"
	must(t, "creation", d.send(t, c), holdfast.OK)
	d.send(t, &command.SetSale{Header: d.header(c.Event), State: holdfast.SaleOpen})
}

// afterSale generates a command about an order, often a refund.
func (d *driver) afterSale(t *dice, e *modelEvent) command.Command {
	if often(t, "a refund", 1, 3) {
		return d.refund(t, d.header(e.id), e)
	}
	return d.command(t, e, word(t, "topic", "orders orders payments tickets"))
}
