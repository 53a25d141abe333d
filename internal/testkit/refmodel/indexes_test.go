package refmodel

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This file compares the answers from the index across events with a full scan of all orders, offloaded ones included.
// Machine.Check compares every other index with a scan of its table after each entry. For this index that is not enough,
// because Check computes it with the code that maintains it.

// quarterMs is the unit of time in the index's sums.
const quarterMs = 15 * 60 * 1000

// indexComparisons has the comparison for each read that is answered from the index.
var indexComparisons = map[*query.Row]func(*fullScan){
	query.Ledger.Row:               (*fullScan).compareDocuments,
	query.DailySales.Row:           (*fullScan).compareCounts,
	query.EventsWithCashReport.Row: (*fullScan).compareCashReports,
	query.EventsWithOrders.Row:     (*fullScan).compareEvents,
	query.EventsOfOrder.Row:        (*fullScan).compareCodes,
	query.EventsOfAddress.Row:      (*fullScan).compareEventsOfAddresses,
	query.OrdersOf.Row:             (*fullScan).compareOrdersOfAddresses,
	query.Sellers.Row:              (*fullScan).compareSellers,
	query.OrderChanges.Row:         (*fullScan).compareFeed,
	query.Attention.Row:            (*fullScan).compareAttention,
}

// readsWithoutOrders are the other reads of a whole shard.
var readsWithoutOrders = []*query.Row{query.HoldObstacle.Row, query.Effects.Row, query.LeaseEffects.Row, query.Migration.Row,
	query.ColdFiles.Row, query.ColdFile.Row}

func TestEveryReadAcrossEventsIsComparedWithAFullScan(t *testing.T) {
	for _, row := range query.All() {
		isCompared := indexComparisons[row] != nil
		if row.Is(query.OfShard|query.OfOrganization) && isCompared == slices.Contains(readsWithoutOrders, row) {
			t.Errorf("%s must be either in indexComparisons or in readsWithoutOrders", row.Name)
		}
	}
}

// Other random runs take a few seconds of the wall clock, so all their bookings are in one quarter of an hour, where one
// can hide that another is missing. Here each command after the sale has a quarter of its own.
func TestIndexesAgainstAFullScan(t *testing.T) {
	results, isComplete := playSeeds(t, soak.Pick(8, 500), indexRun)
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
		d.compareIndexes(t)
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
		d.compareIndexes(t)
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

// scannedEvent is an event with all its orders.
type scannedEvent struct {
	query.EventWithOrders
	machine *fsm.Machine // the shard's, or one with only this event if it is offloaded
	view    *fsm.StateView
	orders  []holdfast.Order
}

// fullScan has the events of a shard, the newest first.
type fullScan struct {
	t       *dice
	d       *driver
	machine *fsm.Machine
	view    *fsm.StateView
	events  []scannedEvent
}

// compareIndexes runs all indexComparisons on the shard, unless a migration keeps it from answering. It draws no random numbers.
func (d *driver) compareIndexes(t *dice) {
	s := &fullScan{t: t, d: d, machine: d.answering, view: d.answering.StateView()}
	defer s.view.Release()
	for _, organization := range organizations {
		_, _, err := fsm.Bookings[query.None](s.view, &query.Call{}, organization, 0, 0)
		if errors.Is(err, holdfast.Unavailable) {
			return
		}
	}
	for _, e := range s.machine.Events() {
		s.add(e.ID, s.machine, s.view)
	}
	for _, cold := range s.machine.ColdEvents() {
		m, err := cold.Open(d.model.shard, d.coldExports[cold.Hash].answering.Data)
		if err != nil {
			t.Fatal(err)
		}
		view := m.StateView()
		defer view.Release()
		s.add(cold.Event, m, view)
	}
	slices.SortFunc(s.events, func(a, b scannedEvent) int { return cmp.Compare(b.ID, a.ID) })
	for _, row := range query.All() {
		if compare := indexComparisons[row]; compare != nil {
			compare(s)
		}
	}
}

func (s *fullScan) add(id holdfast.EventID, m *fsm.Machine, view *fsm.StateView) {
	e := scannedEvent{machine: m, view: view, orders: slices.Collect(view.Orders(id))}
	e.EventWithOrders = query.EventWithOrders{ID: id, Name: m.Spec(id).Name, Organization: m.Spec(id).Organization,
		Orders: len(e.orders), Offloaded: m != s.machine}
	s.events = append(s.events, e)
	s.note("offloaded orders", e.Offloaded && e.Orders > 0)
	s.note("orders of a migrated event", s.d.model.migrations[id].number > 0 && e.Orders > 0)
}

func (s *fullScan) note(what string, hasHappened bool) {
	s.d.seen[what] = s.d.seen[what] || hasHappened
}

// same fails the test if the index and the scan differ.
func (s *fullScan) same(what string, index, scan any) {
	s.t.Helper()
	if got, want := fmt.Sprintf("%+v", index), fmt.Sprintf("%+v", scan); got != want {
		s.t.Fatalf("%s:\nindex %s\n scan %s", what, got, want)
	}
}

// organizations are those of the random events. The empty name stands for all.
var organizations = []string{"north", "south", ""}

// eventsWith returns the events of an organization that have a matching order.
func (s *fullScan) eventsWith(organization string, matches func(holdfast.Order) bool) (found []query.EventWithOrders) {
	for _, e := range s.events {
		if cmp.Or(organization, e.Organization) == e.Organization && slices.ContainsFunc(e.orders, matches) {
			found = append(found, e.EventWithOrders)
		}
	}
	return found
}

func anyOrder(holdfast.Order) bool { return true }

// bookings returns the index's sums of an event in a span of time.
func (s *fullScan) bookings(e *scannedEvent, fromMs, untilMs int64) []fsm.Booking {
	all, _, err := fsm.Bookings[query.None](s.view, &query.Call{}, e.Organization, fromMs, untilMs)
	if err != nil {
		s.t.Fatal(err)
	}
	return filter(slices.Collect(all), func(b fsm.Booking) bool { return b.Event == e.ID })
}

func quarterOf(ms int64) int64 { return ms - ms%quarterMs }

// totals has sums by name. It leaves out those that are 0.
type totals map[string]int64

func (all totals) add(n int64, name ...any) {
	key := fmt.Sprintf("%v", name)
	all[key] += n
	if all[key] == 0 {
		delete(all, key)
	}
}

func (s *fullScan) compareDocuments() {
	for _, e := range s.events {
		index := totals{}
		for _, b := range filter(s.bookings(&e, 0, math.MaxInt64), func(b fsm.Booking) bool { return b.HasDocuments }) {
			group := fmt.Sprintln(b.AtMs, b.By, b.TaxBps, b.Test, b.TimeZone, b.Currency)
			index.add(b.SalesMinor, group, "sales")
			index.add(b.CreditsMinor, group, "credits")
			index.add(b.TaxMinor, group, "tax")
		}
		scan := totals{}
		for r := range e.view.Receipts(e.ID, 0, math.MaxInt64, func() {}) {
			for _, line := range r.Lines {
				group := fmt.Sprintln(quarterOf(r.At.UnixMilli()), r.SaleKind, line.TaxBps, r.Test, r.TimeZone, r.Currency)
				scan.add(line.TaxMinor, group, "tax")
				if r.IsCreditNote() {
					scan.add(line.GrossMinor, group, "credits")
				} else {
					scan.add(line.GrossMinor, group, "sales")
				}
			}
		}
		s.same("the ledger of "+e.Name, index, scan)
	}
}

// compareCounts counts an exchanged ticket on the date for which it was bought.
func (s *fullScan) compareCounts() {
	for _, e := range s.events {
		index := totals{}
		for _, b := range s.bookings(&e, 0, math.MaxInt64) {
			index.add(int64(b.Orders), b.AtMs, "orders")
			index.add(int64(b.Tickets), b.AtMs, "tickets")
			index.add(int64(b.TicketsBack), b.AtMs, "tickets back")
		}
		scan := totals{}
		for _, o := range e.orders {
			s.note("an exchanged ticket", o.Balance.CreditMinor > 0)
			scan.add(1, quarterOf(o.SoldAt.UnixMilli()), "orders")
			for _, entry := range o.Entries {
				tickets := filter(entry.Parts, func(p holdfast.LedgerPart) bool {
					return p.Kind == holdfast.PartTicket && !o.Tickets[p.Ticket-1].AddOn
				})
				name := "tickets back"
				if entry.Kind == holdfast.LedgerSale {
					name = "tickets"
				}
				scan.add(int64(len(tickets)), quarterOf(entry.At.UnixMilli()), name)
			}
		}
		s.same("the daily sales of "+e.Name, index, scan)
	}
}

// compareCashReports checks that the index leads to each event that has something for a cash report. It may lead to more.
func (s *fullScan) compareCashReports() {
	for _, e := range s.events {
		for _, o := range filter(e.orders, func(o holdfast.Order) bool { return o.SaleKind == holdfast.SoldByPayment }) {
			for _, r := range filter(o.Refunds, func(r holdfast.Refund) bool { return r.Method.IsManual() }) {
				report := e.view.CashReport(e.ID, quarterOf(r.PaidAt.UnixMilli()), quarterOf(r.PaidAt.UnixMilli())+quarterMs)
				s.note("only a payout for an online order", len(report) == 1 && report[0].Orders == 0)
			}
		}

		// Take out the quarters that the index names. The rest of time must have empty reports.
		fromMs := int64(0)
		isEmptyUntil := func(untilMs int64) {
			if report := e.view.CashReport(e.ID, fromMs, untilMs); len(report) > 0 {
				s.t.Fatalf("the index has no booking by staff for %s from %d until %d, but its cash report has %+v",
					e.Name, fromMs, untilMs, report)
			}
		}
		for _, b := range filter(s.bookings(&e, 0, math.MaxInt64), func(b fsm.Booking) bool { return b.By.ByStaff() }) {
			isEmptyUntil(b.AtMs)
			fromMs = b.AtMs + quarterMs
		}
		isEmptyUntil(math.MaxInt64)
	}
}

func (s *fullScan) compareEvents() {
	for _, organization := range organizations {
		part := ask(s.t.T, s.machine, 0, query.EventsWithOrders, query.EventsRequest{Organization: organization})[0]
		s.same("the events of "+organization, part.Answer, s.eventsWith(organization, anyOrder))
	}
}

// compareAttention compares what the orders show. Effects and payments without an order can add to it.
func (s *fullScan) compareAttention() {
	found := map[holdfast.EventID]query.EventAttention{}
	for _, e := range ask(s.t.T, s.machine, 0, query.Attention, query.AttentionRequest{NowMs: math.MaxInt64})[0].Answer {
		found[e.ID] = e
	}
	for _, e := range s.events {
		var invoices, due int
		var hasFailed bool
		for _, o := range e.orders {
			if o.InvoiceOpen {
				invoices++
			}
			if len(o.RefundsIn(holdfast.RefundIsDue)) > 0 {
				due++
			}
			hasFailed = hasFailed || slices.ContainsFunc(o.RefundsIn(holdfast.RefundHasFailed),
				func(r holdfast.Refund) bool { return r.Payer == holdfast.OrderID{} })
		}
		a := found[e.ID]
		s.same("the invoices and due refunds of "+e.Name, []int{a.OverdueInvoices, a.RefundsDue}, []int{invoices, due})
		if hasFailed && a.StuckRefunds == 0 {
			s.t.Fatalf("%s has a failed refund, but needs only this attention: %+v", e.Name, a)
		}
		s.compareOverdueInvoices(&e)
	}
}

// compareOverdueInvoices looks at the moments around each due date. An offloaded event knows only whether any is overdue.
func (s *fullScan) compareOverdueInvoices(e *scannedEvent) {
	var due []int64
	for r := range e.view.Receipts(e.ID, 0, math.MaxInt64, func() {}) {
		if r.DueMinor > 0 {
			due = append(due, r.Due.UnixMilli())
		}
	}
	for _, dueMs := range due {
		for _, nowMs := range []int64{dueMs, dueMs + 1} {
			want := len(filter(due, func(ms int64) bool { return ms < nowMs }))
			if e.Offloaded && want > 0 {
				want = len(due)
			}
			got := 0
			for _, a := range ask(s.t.T, s.machine, 0, query.Attention, query.AttentionRequest{NowMs: nowMs})[0].Answer {
				if a.ID == e.ID {
					got = a.OverdueInvoices
				}
			}
			s.same("the overdue invoices of "+e.Name, got, want)
		}
	}
}

// compareSellers allows for organizations whose events have migrated away.
func (s *fullScan) compareSellers() {
	sellers := ask(s.t.T, s.machine, 0, query.Sellers, query.None{})[0].Answer
	for _, e := range s.eventsWith("", anyOrder) {
		if !slices.Contains(sellers, e.Organization) {
			s.t.Fatalf("the sellers are %q, want %q among them", sellers, e.Organization)
		}
	}
}

func (s *fullScan) compareCodes() {
	for _, e := range s.events {
		for _, o := range e.orders {
			byCode := ask(s.t.T, s.machine, 0, query.EventsOfOrder, query.NamedOrderRequest{Code: o.Code})[0]
			s.same("the events of "+o.Code.String(), byCode.Answer,
				s.eventsWith("", func(other holdfast.Order) bool { return other.Code == o.Code }))
			byID := ask(s.t.T, s.machine, 0, query.EventsOfOrder, query.NamedOrderRequest{Order: o.ID})[0]
			s.same("the events of "+o.ID.String(), byID.Answer, []query.EventWithOrders{e.EventWithOrders})
		}
	}
}

// addresses has the hashes that the generators use, and one that they do not.
var addresses = []holdfast.EmailHash{{1}, {2}, {7}, {8}, {200}}

func (s *fullScan) compareEventsOfAddresses() {
	for _, address := range addresses {
		hasAddress := func(o holdfast.Order) bool {
			return o.EmailHash == address ||
				slices.ContainsFunc(o.Transfers, func(x holdfast.Transfer) bool { return x.EmailHash == address })
		}
		for _, organization := range organizations {
			request := query.AddressRequest{EmailHashes: []holdfast.EmailHash{address}}
			request.Organization = organization
			part := ask(s.t.T, s.machine, 0, query.EventsOfAddress, request)[0]
			s.same(fmt.Sprint("the events of the address ", address[0]), part.Answer, s.eventsWith(organization, hasAddress))
		}
	}
}

func (s *fullScan) compareOrdersOfAddresses() {
	idsOf := func(orders []holdfast.Order) (ids []string) {
		for _, o := range orders {
			ids = append(ids, o.ID.String())
		}
		return ids
	}
	for _, e := range s.events {
		for _, address := range addresses {
			isAccepted := func(x holdfast.Transfer) bool {
				return x.EmailHash == address && x.State == holdfast.TransferAccepted
			}
			bought := filter(e.orders, func(o holdfast.Order) bool { return o.EmailHash == address })
			received := filter(e.orders, func(o holdfast.Order) bool { return slices.ContainsFunc(o.Transfers, isAccepted) })
			s.note("an address of a friend", len(received) > 0)
			for i, scan := range [][]holdfast.Order{bought, received} {
				request := query.OrdersOfRequest{EmailHash: address, AsHolder: i == 1}
				index := slices.Concat(ask(s.t.T, e.view, e.ID, query.OrdersOf, request)...)
				s.same(fmt.Sprintf("the orders of %s for %+v", e.Name, request), idsOf(index), idsOf(scan))
			}
		}
	}
}

// compareFeed checks that the feed has the latest change of each order. After a migration, that may be in the other shard's.
func (s *fullScan) compareFeed() {
	type order struct {
		event    holdfast.EventID
		position uint32
	}
	latest := map[order]uint64{}
	for _, shard := range s.d.shards {
		request := query.ChangesRequest{Limit: 5}
		for more := true; more; {
			page := ask(s.t.T, shard.answering, 0, query.OrderChanges, request)[0]
			for _, change := range page {
				o := order{change.Event, change.Position}
				latest[o] = max(latest[o], change.Number)
				request.After = change
			}
			more = len(page) > 0
		}
	}
	for _, e := range s.events {
		for position := range uint32(e.Orders) {
			page := e.view.OrderFeed(e.ID, query.FeedRequest{From: position, Limit: 1}, func() {})
			s.same("the latest change of "+page.Orders[0].ID.String(), latest[order{e.ID, position}], page.Changes[0])
		}
	}
}
