package rehearsal

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
)

// This file audits a sale. It compares the cluster's state with what the buyers were told and with what the
// payment provider charged. It uses only the client library, so it is independent of the nodes' own checks.

// evidence is the input of the audit: what the cluster and the payment provider have recorded, and what buyers were
// told.
type evidence struct {
	event          view.Event // includes the cluster's own seat counts
	seats          []holdfast.SeatState
	orders         []holdfast.Order
	blocked        int // seats that were taken off sale
	confirmed      []Purchase
	unconfirmed    map[holdfast.HoldID]bool // holds whose buyers left without learning whether they had paid
	holdViolations []string                 // holds that ended earlier than their buyers were told
	moreViolations int                      // such holds that are not listed

	buyers, answered int // visitors who were to come, and those whose visit came to an end

	isBallot         bool // the sale has no waiting room
	queue            holdfast.Queue
	visits           []Visit
	drawError        error                // error from verifying the queue's draw, or nil
	queueNumbers     int                  // number of distinct queue numbers that buyers received
	duplicateNumbers int                  // queue numbers that two buyers received
	lostEntries      int                  // buyers who were told that their queue entry does not exist
	reconciliation   paymentworker.Report // the provider's records compared with the cluster's
	payments         []holdfast.Payment

	otherDates []evidence // of a show; they have no queue, and nothing of what buyers were told
}

// collectEvidence reads the cluster and the provider after the sale.
func (d *Coordinator) collectEvidence(ctx context.Context, told *Told) (evidence, error) {
	c := d.cfg.Client
	room := d.room().EventRef
	e := evidence{
		blocked:          d.cfg.Blocked,
		confirmed:        told.Confirmed,
		unconfirmed:      map[holdfast.HoldID]bool{},
		holdViolations:   told.HoldViolations,
		moreViolations:   told.MoreViolations,
		visits:           told.Visits,
		queueNumbers:     told.QueueNumbers,
		duplicateNumbers: told.DuplicateNumbers,
		lostEntries:      told.EntriesLost,
	}
	for _, hold := range told.Unconfirmed {
		e.unconfirmed[hold] = true
	}
	err := e.read(ctx, c, room)
	if err != nil {
		return e, err
	}
	e.isBallot = !e.event.Spec.Queue.Enabled && e.event.Spec.BallotPhaseAt(0) >= 0
	if !e.isBallot {
		if err := e.readQueue(ctx, c, room); err != nil {
			return e, err
		}
	}
	for _, date := range d.cfg.Dates[1:] {
		var other evidence
		if err := other.read(ctx, c, date.EventRef); err != nil {
			return e, err
		}
		if err := d.readMoney(ctx, &other); err != nil {
			return e, err
		}
		e.otherDates = append(e.otherDates, other)
	}
	err = d.readMoney(ctx, &e)
	return e, err
}

func (e *evidence) readQueue(ctx context.Context, c *client.Client, room holdfast.EventRef) (err error) {
	if e.queue, err = c.Queue(ctx, room); err != nil {
		return err
	}
	record, err := c.DrawRecord(ctx, room)
	if err == nil {
		e.drawError = draw.Verify(record)
	}
	return err
}

func (d *Coordinator) readMoney(ctx context.Context, e *evidence) error {
	if !e.event.Spec.PaymentRules.Enabled() {
		return nil
	}
	payments, err := d.cfg.Client.Payments(ctx, e.event.EventRef)
	if err != nil {
		return err
	}
	e.payments = payments.Payments
	e.reconciliation, err = d.cfg.Reconcile(ctx, e.event.EventRef)
	return err
}

// read reads the event's counters, seats and orders.
func (e *evidence) read(ctx context.Context, c *client.Client, event holdfast.EventRef) (err error) {
	if e.event, err = c.Event(ctx, event); err != nil {
		return err
	}
	seats, err := c.Seats(ctx, event)
	if err != nil {
		return err
	}
	e.seats = seats.States
	for order, err := range c.Orders(ctx, event) {
		if err != nil {
			return err
		}
		e.orders = append(e.orders, order)
	}
	return nil
}

// Audit is the result of the audit.
type Audit struct {
	Capacity           int                    `json:"capacity"`
	Sold               int                    `json:"sold"`
	Held               int                    `json:"held"`
	Paying             int                    `json:"paying"`
	Available          int                    `json:"available"`
	Blocked            int                    `json:"blocked"`
	Orders             int                    `json:"orders"`
	DoubleSells        int                    `json:"double_sells"`      // seats in two orders, or promised to two buyers
	Oversold           int                    `json:"oversold"`          // seats sold beyond the capacity of their section
	LostAcknowledged   int                    `json:"lost_acknowledged"` // lost confirmed sales, and holds that ended early
	UnexplainedOrders  int                    `json:"unexplained_orders"`
	Joined             int                    `json:"joined"` // number of queue entries
	Admitted           int                    `json:"admitted"`
	QueueEntriesLost   int                    `json:"queue_entries_lost"`
	DrawVerified       bool                   `json:"draw_verified"`
	CapturedMinor      int64                  `json:"captured_minor"`   // charged by the provider, minus refunds
	SoldMinor          int64                  `json:"sold_value_minor"` // total of all orders, minus refunds
	PaymentDifferences int                    `json:"payment_differences"`
	OrdersPaidLate     int                    `json:"orders_paid_late"` // orders paid by money that arrived after the hold had expired
	Voided             int                    `json:"voided"`           // payments that were cancelled or failed without taking money
	Refunded           int                    `json:"refunded"`
	Checks             []organizer.AuditCheck `json:"checks"`
}

// Check adds a check, whose details are formatted as by fmt.Sprintf.
func (r *Audit) Check(name string, ok bool, format string, args ...any) {
	r.Checks = append(r.Checks, organizer.AuditCheck{Name: name, OK: ok, Detail: fmt.Sprintf(format, args...)})
}

// Failures lists the failed checks with their details. It is empty if all have passed.
func (r *Audit) Failures() string {
	var names []string
	for _, c := range r.Checks {
		if !c.OK {
			names = append(names, c.Name+" ("+c.Detail+")")
		}
	}
	return strings.Join(names, "; ")
}

func money(minor int64, currency holdfast.Currency) string {
	return locale.English.Money(holdfast.Money{AmountMinor: minor, Currency: currency})
}

// auditSale runs all consistency checks on the evidence. It does no I/O, so tests can feed it corrupted evidence.
func auditSale(e evidence) Audit {
	var r Audit
	for _, date := range append([]evidence{e}, e.otherDates...) {
		if len(e.otherDates) > 0 {
			isOfOtherDate := func(s Purchase) bool { return s.Order.Event() != date.event.ID }
			date.confirmed = slices.DeleteFunc(slices.Clone(e.confirmed), isOfOtherDate)
		}
		r.add(auditSeats(date))
	}
	for _, date := range e.otherDates {
		e.orders = slices.Concat(e.orders, date.orders)
		e.payments = slices.Concat(e.payments, date.payments)
		sum := &e.reconciliation
		sum.CapturedMinor += date.reconciliation.CapturedMinor
		sum.RefundedMinor += date.reconciliation.RefundedMinor
		sum.PaymentsInShard += date.reconciliation.PaymentsInShard
		sum.PaymentsInProgress += date.reconciliation.PaymentsInProgress
		sum.Differences = slices.Concat(sum.Differences, date.reconciliation.Differences)
	}
	r.checkConfirmedSales(e)
	if !e.isBallot {
		r.checkQueueOutcomes(e)
		r.checkQueue(e)
	}
	r.checkMoney(e)
	r.Check("every buyer got an answer", e.answered == e.buyers, "%d of %d buyers were answered", e.answered, e.buyers)
	return r
}

// auditSeats makes the checks that concern the seats of one date.
func auditSeats(e evidence) Audit {
	r := Audit{Capacity: e.event.Spec.Capacity(), Orders: len(e.orders)}
	states := [holdfast.SeatStateCount]int{}
	for seat, s := range e.seats {
		if !e.event.Layout.IsAddOn(holdfast.SeatIndex(seat)) {
			states[s]++
		}
	}
	r.Available = states[holdfast.Available]
	r.Held = states[holdfast.Held]
	r.Paying = states[holdfast.Paying]
	r.Sold = states[holdfast.Sold]
	r.Blocked = states[holdfast.Blocked]
	if len(e.event.Stock) > 0 {
		r.checkDays(e)
	}
	r.checkOwners(e)
	r.checkSections(e)
	r.checkSeatMap(e)
	return r
}

// add adds the figures of one date. Each check keeps the details of the first date on which it fails, or else the first's.
func (r *Audit) add(date Audit) {
	r.Capacity += date.Capacity
	r.Sold += date.Sold
	r.Held += date.Held
	r.Paying += date.Paying
	r.Available += date.Available
	r.Blocked += date.Blocked
	r.Orders += date.Orders
	r.DoubleSells += date.DoubleSells
	r.Oversold += date.Oversold
	for i, check := range date.Checks {
		if i == len(r.Checks) {
			r.Checks = append(r.Checks, check)
		} else if r.Checks[i].OK && !check.OK {
			r.Checks[i] = check
		}
	}
}

func (r *Audit) checkDays(e evidence) {
	days := e.event.Spec.Days
	sold := make([]int, len(days))
	for _, o := range e.orders {
		for _, t := range o.Tickets {
			for day := range t.Days.All() {
				if t.Valid() && !t.AddOn {
					sold[day]++
				}
			}
		}
	}
	var details []string
	oversold := false
	for i, day := range days {
		oversold = oversold || day.Capacity > 0 && sold[i] > int(day.Capacity)
		details = append(details, fmt.Sprintf("%s %d of %d", day.Name, sold[i], day.Capacity))
	}
	r.Check("no day is oversold", !oversold, "%s", strings.Join(details, ", "))
}

// checkQueueOutcomes follows each queue entry that a buyer received to its end, and compares what the buyer was told
// with the orders and with the shard's counts. The sum of these counts proves nothing, because the shard calls every
// entry "waiting" that it has no record of.
func (r *Audit) checkQueueOutcomes(e evidence) {
	orders := map[holdfast.BuyerID]int{}
	for _, o := range e.orders {
		orders[o.Buyer]++
	}
	var wrong []string
	ended := map[holdfast.QueueNumber]bool{}
	left := 0
	recorded := 0
	for _, v := range e.visits {
		problem := ""
		switch n := orders[v.Buyer]; {
		case ended[v.Number]:
			problem = "ended twice"
		case n > 1:
			problem = "has several orders"
		case n == 0 && v.Bought:
			problem = "has bought, but has no order"
		case n == 1 && v.Left:
			problem = "has left, but has an order"
		case n == 1 && !v.Admitted:
			problem = "has an order, but had no turn"
		}
		ended[v.Number] = true
		if problem != "" {
			wrong = append(wrong, fmt.Sprint("entry ", v.Number, " ", problem))
		}
		if v.Admitted { // a visitor who leaves before the turn sends no command, so the shard has no record
			recorded++
			if v.Left {
				left++
			}
		}
	}
	expect := func(ok bool, format string, args ...any) {
		if !ok {
			wrong = append(wrong, fmt.Sprintf(format, args...))
		}
	}
	count := func(s holdfast.QueueEntryState) int { return int(e.queue.Counts[s]) }
	expect(len(ended) == e.queueNumbers, "%d of %d entries have ended", len(ended), e.queueNumbers)
	expect(count(holdfast.QueueEntryFinished) == len(orders), "%d entries are finished, but %d buyers have orders",
		count(holdfast.QueueEntryFinished), len(orders))
	// The shard may know of more than the buyers do, because an answer can be lost.
	expect(count(holdfast.QueueEntryLeft) >= left, "%d entries have left, but %d buyers were told so",
		count(holdfast.QueueEntryLeft), left)
	expect(count(holdfast.QueueEntryWaiting)+recorded <= int(e.queue.Joined), "%d of %d entries wait, but %d had a turn",
		count(holdfast.QueueEntryWaiting), e.queue.Joined, recorded)
	r.Check("every queue entry has exactly one outcome", len(wrong) == 0,
		"%d entries: %d bought, %d left after their turn, %d contradictions%s",
		len(ended), len(orders), left, len(wrong), firstExample(wrong))
}

// checkQueue checks that no queue number was issued twice or lost, and verifies the draw.
func (r *Audit) checkQueue(e evidence) {
	r.Joined = int(e.queue.Joined)
	r.QueueEntriesLost = e.lostEntries
	r.DrawVerified = e.drawError == nil
	// Count the visitors who were ever admitted. The count may be too high, because QueueEntryLeft also includes visitors
	// who left before their turn.
	for _, s := range []holdfast.QueueEntryState{holdfast.QueueEntryAdmitted, holdfast.QueueEntryFinished, holdfast.QueueEntrySessionExpired, holdfast.QueueEntryOffered, holdfast.QueueEntryLeft} {
		r.Admitted += int(e.queue.Counts[s])
	}
	r.Check("no queue number was issued twice", e.duplicateNumbers == 0 && e.queueNumbers <= r.Joined,
		"buyers received %d of %d numbers, %d of them twice", e.queueNumbers, r.Joined, e.duplicateNumbers)
	r.Check("no queue entry was lost", e.lostEntries == 0, "%d buyers were told that their queue entry does not exist",
		e.lostEntries)
	why := "recomputed from its public record; visitors in the draw: " + fmt.Sprint(e.queue.DrawnEntries)
	if e.drawError != nil {
		why = e.drawError.Error()
	}
	r.Check("the draw can be verified", r.DrawVerified, "%s", why)
}

// checkMoney compares what the provider charged with the total of the orders.
func (r *Audit) checkMoney(e evidence) {
	for _, o := range e.orders {
		r.SoldMinor += o.Amount.AmountMinor - o.Ledger.Refunded - o.Ledger.Owed
	}
	for _, p := range e.payments {
		switch {
		case p.State == holdfast.PaymentVoided || p.State == holdfast.PaymentFailed:
			r.Voided++
		case p.Unmatched && p.HasOrder():
			r.OrdersPaidLate++
		}
		if p.Ledger.Refunded > 0 {
			r.Refunded++
		}
	}
	r.CapturedMinor = e.reconciliation.CapturedMinor - e.reconciliation.RefundedMinor
	r.PaymentDifferences = len(e.reconciliation.Differences)
	currency := e.event.Spec.Currency
	example := ""
	if r.PaymentDifferences > 0 {
		example = ", as: " + string(e.reconciliation.Differences[0].Kind)
	}
	r.Check("money taken equals the value of seats sold", r.CapturedMinor == r.SoldMinor,
		"the provider took %s, the orders total %s",
		money(r.CapturedMinor, currency), money(r.SoldMinor, currency))
	r.Check(
		"payments match the provider's records",
		r.PaymentDifferences == 0 && e.reconciliation.PaymentsInProgress == 0,
		"%d of %d payments differ, %d are in progress; %d were cancelled%s",
		r.PaymentDifferences,
		e.reconciliation.PaymentsInShard,
		e.reconciliation.PaymentsInProgress,
		r.Voided,
		example,
	)
}

// checkOwners looks for seats sold to two buyers, in both the cluster's orders and the confirmations that buyers
// received.
func (r *Audit) checkOwners(e evidence) {
	soldTwice := map[holdfast.SeatIndex]bool{}
	owner := map[holdfast.SeatIndex]holdfast.BuyerID{}
	claim := func(seat holdfast.SeatIndex, buyer holdfast.BuyerID) {
		if other, taken := owner[seat]; taken && other != buyer {
			soldTwice[seat] = true
		}
		owner[seat] = buyer
	}
	for _, sale := range e.confirmed {
		for _, s := range sale.Seats {
			claim(s, sale.Buyer)
		}
	}
	inOrders := map[holdfast.SeatIndex]bool{}
	for _, o := range e.orders {
		for _, s := range o.Seats {
			if inOrders[s] {
				soldTwice[s] = true
			}
			inOrders[s] = true
			claim(s, o.Buyer)
		}
	}
	r.DoubleSells = len(soldTwice)
	r.Check("no seat was sold twice", r.DoubleSells == 0, "%d of %d sold seats have two buyers",
		r.DoubleSells, len(owner))
}

// checkConfirmedSales checks that the cluster has an order for every sale that was confirmed to a buyer, and that every
// order belongs to a known buyer.
func (r *Audit) checkConfirmedSales(e evidence) {
	orders := make(map[holdfast.OrderID]holdfast.Order, len(e.orders))
	for _, o := range e.orders {
		orders[o.ID] = o
	}
	confirmed := map[holdfast.OrderID]bool{}
	lost := 0
	var toldMinor, ordersMinor int64
	for _, sale := range e.confirmed {
		confirmed[sale.Order] = true
		toldMinor += sale.Amount.AmountMinor
		o, ok := orders[sale.Order]
		if !ok || o.Buyer != sale.Buyer || o.Amount != sale.Amount || !sameSeats(o.Seats, sale.Seats) {
			lost++
		}
	}
	for _, o := range e.orders {
		switch {
		case confirmed[o.ID]:
			ordersMinor += o.Amount.AmountMinor
		case !e.unconfirmed[o.ID.Hold()]:
			r.UnexplainedOrders++
		}
	}
	endedEarly := len(e.holdViolations) + e.moreViolations
	r.LostAcknowledged = lost + endedEarly
	r.Check("every confirmed sale exists", lost == 0, "%d of %d orders confirmed to buyers are missing or different",
		lost, len(e.confirmed))
	r.Check("no hold ended early", endedEarly == 0, "%d holds ended before their time%s",
		endedEarly, firstExample(e.holdViolations))
	r.Check("every order belongs to a known buyer", r.UnexplainedOrders == 0,
		"%d of %d orders are unexplained; %d buyers left without waiting for the answer",
		r.UnexplainedOrders, len(e.orders), len(e.unconfirmed))
	currency := e.event.Spec.Currency
	r.Check("order totals match what buyers were told", toldMinor == ordersMinor,
		"buyers were told %s, their orders total %s",
		money(toldMinor, currency), money(ordersMinor, currency))
}

func firstExample(all []string) string {
	if len(all) == 0 {
		return ""
	}
	return ", as: " + all[0]
}

func sameSeats(a, b []holdfast.SeatIndex) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// checkSections compares the sales of each section with its capacity and with the cluster's counters.
func (r *Audit) checkSections(e evidence) {
	sold := make([]int, len(e.event.Spec.Sections))
	outsideLayout := 0
	for _, o := range e.orders {
		for _, s := range o.Seats {
			if p, ok := e.event.Layout.SeatLocation(s); ok {
				sold[p.Section]++
			} else {
				outsideLayout++
			}
		}
	}
	wrong := 0
	for i, n := range sold {
		sec := &e.event.Spec.Sections[i]
		units := int(sec.Capacity)
		for _, row := range sec.Rows {
			units += int(row.Seats)
		}
		r.Oversold += max(n-units, 0)
		if c := e.event.Sections[i]; c.Sold != n || c.Capacity() != units {
			wrong++
		}
	}
	r.Oversold += outsideLayout
	r.Check("no section is oversold", r.Oversold == 0, "%d seats sold beyond the capacity", r.Oversold)
	r.Check("the section counters are correct", wrong == 0, "%d of %d sections have wrong counters", wrong, len(sold))
}

// checkSeatMap compares the state of every seat with the orders and the counters.
func (r *Audit) checkSeatMap(e evidence) {
	differ := 0
	sold := 0
	for _, o := range e.orders {
		for _, s := range o.Seats {
			if !e.event.Layout.IsAddOn(s) {
				sold++
			}
			if int(s) >= len(e.seats) || e.seats[s] != holdfast.Sold {
				differ++
			}
		}
	}
	r.Check("the seat map matches the orders", differ == 0 && r.Sold == sold,
		"%d seats sold on the map, %d in orders, %d differ", r.Sold, sold, differ)
	sum := r.Available + r.Held + r.Paying + r.Sold + r.Blocked
	total := organizer.CountsOf(e.event.Total, eventspec.Available{})
	addsUp := sum == r.Capacity &&
		total == organizer.Counts{
			Capacity: r.Capacity,
			Unsold:   r.Available,
			Held:     r.Held,
			Paying:   r.Paying,
			Sold:     r.Sold,
			Blocked:  r.Blocked,
		}
	r.Check("seats by state add up to the capacity", addsUp,
		"available %d + held %d + paying %d + sold %d + blocked %d = %d of %d",
		r.Available, r.Held, r.Paying, r.Sold, r.Blocked, sum, r.Capacity)
	r.Check("abandoned seats are back on sale", r.Held+r.Paying == 0,
		"%d seats held and %d in payment after all buyers have left", r.Held, r.Paying)
	r.Check("blocked seats stayed blocked", r.Blocked == e.blocked, "%d blocked, %d were taken off sale",
		r.Blocked, e.blocked)
}
