package refmodel

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// Other random runs take a few seconds of the wall clock, so all their bookings are in one quarter of an hour, where one
// can hide that another is missing. Here each command after the sale has a quarter of its own.
func TestIndexesAgainstAFullScan(t *testing.T) {
	goals := []string{"only a payout for an online order", "offloaded orders", "orders of a migrated event"}
	playForGoals(t, soak.Pick(5, 40), goals, indexRun)
}

func indexRun(t *dice) (seen map[string]bool) {
	d := newDriver(t, fsm.Config{})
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
		d.checkReports(t)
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
		whileCold := d.sumsOf(migrated)
		d.note("offloaded orders", len(whileCold) > 0)
		d.restore(t)
		must(t, "the sums of an offloaded event after a restore", d.sumsOf(migrated), whileCold)
		for i := 0; i < 20 && d.model.cold[migrated.id] != nil; i++ {
			d.continueOffload(t, migrated)
		}
		d.checkReports(t)
	}
	return d.seen
}

// setUpIndexedEvent creates an event on which nothing stands in the way of sales and transfers.
func (d *driver) setUpIndexedEvent(t *dice) {
	c := d.newEvent(t)
	for len(c.Spec.Phases) > 0 || c.Spec.Details.Starts.UnixMs < t.wallMs+dayMs {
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

// quarterMs is the unit of time in the index's sums.
const quarterMs = 15 * 60_000

func quarterOf(ms int64) int64 { return ms - ms%quarterMs }

// totals has sums by name. It leaves out those that are 0.
type totals map[string]int64

func (all totals) add(n int64, name ...any) {
	if n == 0 {
		return
	}
	key := fmt.Sprintf("%v", name)
	all[key] += n
	if all[key] == 0 {
		delete(all, key)
	}
}

// bookingsOf returns what the index has about an event. ok is false while another event leaves the shard.
func bookingsOf(stateView *fsm.StateView, id holdfast.EventID) (_ []fsm.Booking, ok bool) {
	all, _, err := fsm.Bookings[query.None](stateView, &query.Call{}, "", 0, quarterOf(math.MaxInt64))
	if err != nil {
		return nil, false
	}
	return filter(slices.Collect(all), func(b fsm.Booking) bool { return b.Event == id }), true
}

// indexedSums returns the sums of an event's documents and orders by quarter, as the index has them.
func indexedSums(bookings []fsm.Booking) totals {
	sums := totals{}
	for _, b := range bookings {
		group := fmt.Sprintln(b.AtMs, b.By, b.TaxBps, b.Test, b.TimeZone, b.Currency)
		sums.add(b.SalesMinor, group, "sales")
		sums.add(b.CreditsMinor, group, "credits")
		sums.add(b.TaxMinor, group, "tax")
		sums.add(int64(b.Orders), b.AtMs, "orders")
		sums.add(int64(b.Tickets), b.AtMs, "tickets")
		sums.add(int64(b.TicketsBack), b.AtMs, "tickets back")
	}
	return sums
}

// scannedSums is indexedSums from the event's receipts and orders. Cluster version 1 counted exchanges and imports too.
func scannedSums(stateView *fsm.StateView, id holdfast.EventID, countsAll bool) totals {
	sums := totals{}
	for x := range stateView.Receipts(id, 0, math.MaxInt64, func() {}) {
		for _, share := range x.Shares {
			group := fmt.Sprintln(quarterOf(x.At.UnixMilli()), share.Tender, share.TaxBps, x.Test, x.TimeZone, x.Currency)
			sums.add(share.TaxMinor, group, "tax")
			if x.Corrects != "" {
				sums.add(share.GrossMinor, group, "credits")
			} else {
				sums.add(share.GrossMinor, group, "sales")
			}
		}
	}
	for o := range stateView.Orders(id) {
		hasBoughtNothing := o.SaleKind == holdfast.SoldByTransfer && o.Amount.AmountMinor == 0
		if o.SaleKind == holdfast.SoldElsewhere && !countsAll || hasBoughtNothing {
			continue
		}
		if o.PurchaseID() == o.ID || countsAll {
			sums.add(1, quarterOf(o.SoldAt.UnixMilli()), "orders")
		}
		for _, entry := range o.Entries {
			tickets := count(entry.Parts, func(p holdfast.LedgerPart) bool {
				if p.Kind != holdfast.PartTicket {
					return false
				}
				ticket := o.Tickets[p.Ticket-1]
				isExchange := entry.Kind == holdfast.LedgerExchange || entry.Kind == holdfast.LedgerSale && ticket.Continues != 0
				return !ticket.AddOn && (countsAll || !isExchange)
			})
			if entry.Kind == holdfast.LedgerSale {
				sums.add(int64(tickets), quarterOf(entry.At.UnixMilli()), "tickets")
			} else {
				sums.add(int64(tickets), quarterOf(entry.At.UnixMilli()), "tickets back")
			}
		}
	}
	return sums
}

// checkIndex compares the index across events with a scan of one event. Machine.Check is not enough for that index,
// because it computes it with the code that maintains it.
func (d *driver) checkIndex(t *dice, stateView *fsm.StateView, e *modelEvent) {
	bookings, ok := bookingsOf(stateView, e.id)
	if !ok {
		return
	}
	must(t, "the sums in the index", indexedSums(bookings), scannedSums(stateView, e.id, d.model.olderVersion == 1))
	isListed := func(events query.Part[[]query.EventWithOrders], _ error) bool {
		return slices.ContainsFunc(events.Answer, func(x query.EventWithOrders) bool { return x.ID == e.id })
	}
	for o := range stateView.Orders(e.id) {
		d.note("orders of a migrated event", d.model.migrations[e.id].number > 0)
		must(t, "the index has an order's code",
			isListed(read(d.answering, 0, query.EventsOfOrder, query.NamedOrderRequest{Code: o.Code})), true)
		addresses := append(mapped(o.Transfers, func(x holdfast.Transfer) holdfast.EmailHash { return x.EmailHash }), o.EmailHash)
		for _, address := range without(addresses, holdfast.EmailHash{}) {
			q := query.AddressRequest{EmailHashes: []holdfast.EmailHash{address}}
			must(t, "the index has an order's address", isListed(read(d.answering, 0, query.EventsOfAddress, q)), true)
		}

		times := append(mapped(o.Refunds, func(r holdfast.Refund) time.Time { return r.PaidAt }), o.SoldAt)
		times = append(times, mapped(o.Payments, func(p holdfast.OrderPayment) time.Time { return p.At })...)
		for _, at := range without(times, time.Time{}) {
			quarter := quarterOf(at.UnixMilli())
			report := stateView.CashReport(e.id, quarter, quarter+quarterMs)
			isSign := func(b fsm.Booking) bool { return b.AtMs == quarter && b.ByStaff }
			if len(report) > 0 && !slices.ContainsFunc(bookings, isSign) {
				t.Fatalf("the index has no booking by staff for %s in the quarter of %+v", e.id, report)
			}
			isOnlyPayout := len(report) == 1 && report[0].Orders == 0 && report[0].RefundedMinor > 0
			d.note("only a payout for an online order", isOnlyPayout && o.SaleKind == holdfast.SoldByPayment)
		}
	}
}

// sumsOf returns the indexed sums of an event, which may be offloaded.
func (d *driver) sumsOf(e *modelEvent) totals {
	stateView := d.answering.StateView()
	defer stateView.Release()
	bookings, _ := bookingsOf(stateView, e.id)
	return indexedSums(bookings)
}
