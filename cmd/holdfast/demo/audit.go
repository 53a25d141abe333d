package demo

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/crowd"
	"github.com/holdfast-db/holdfast/frontend/settlement"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// This file audits the demo's sale. It compares the cluster's state with what the buyers were told and with what the
// payment provider charged. It uses only the client library, so it is independent of the nodes' own checks.

// evidence is the input of the audit: what the cluster and the payment provider have recorded, and what buyers were
// told.
type evidence struct {
	event          client.Event // includes the cluster's own seat counts
	seats          []holdfast.SeatState
	orders         []client.Order
	blocked        int // seats that the demo took off sale
	confirmed      []crowd.Sale
	unconfirmed    map[holdfast.HoldID]bool
	holdViolations []string

	queue            client.Queue
	drawError        error             // error from verifying the queue's lottery, or nil
	queueNumbers     int               // number of distinct queue numbers that buyers received
	duplicateNumbers int               // queue numbers that two buyers received
	lostEntries      int               // buyers who were told that their queue entry does not exist
	reconciliation   settlement.Report // the provider's records compared with the cluster's
	payments         []client.Payment
}

// collectEvidence reads the cluster and the provider after the sale.
func (d *demonstration) collectEvidence(ctx context.Context, observed *crowd.Record) (evidence, error) {
	c := d.client
	e := evidence{blocked: d.blockedSeats, confirmed: observed.Confirmed, unconfirmed: observed.Unconfirmed, holdViolations: observed.HoldViolations,
		queueNumbers: observed.QueueNumbers, duplicateNumbers: observed.DuplicateNumbers, lostEntries: observed.EntriesLost()}
	err := e.read(ctx, c, d.event.EventRef)
	if err != nil {
		return e, err
	}
	if e.queue, err = c.Queue(ctx, d.event.EventRef); err != nil {
		return e, err
	}
	record, err := c.DrawRecord(ctx, d.event.EventRef)
	if err != nil {
		return e, err
	}
	e.drawError = draw.Verify(record)
	book, err := c.Payments(ctx, d.event.EventRef)
	if err != nil {
		return e, err
	}
	e.payments = book.Payments
	e.reconciliation, err = d.shop.Reconcile(ctx, c, d.event.EventRef)
	return e, err
}

// read reads the event's counters, seats and orders.
func (e *evidence) read(ctx context.Context, c *client.Client, event client.EventRef) (err error) {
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

// auditReport is the result of the audit.
type auditReport struct {
	Capacity           int          `json:"capacity"`
	Sold               int          `json:"sold"`
	Held               int          `json:"held"`
	Paying             int          `json:"paying"`
	Free               int          `json:"free"`
	Blocked            int          `json:"blocked"`
	Orders             int          `json:"orders"`
	DoubleSells        int          `json:"double_sells"`      // seats in two orders, or promised to two buyers
	Oversold           int          `json:"oversold"`          // seats sold beyond the capacity of their section
	LostAcknowledged   int          `json:"lost_acknowledged"` // confirmed sales that the cluster does not have, and holds that ended early
	UnexplainedOrders  int          `json:"unexplained_orders"`
	Joined             int          `json:"joined"` // number of queue entries
	Admitted           int          `json:"admitted"`
	QueueEntriesLost   int          `json:"places_lost"`
	DrawVerified       bool         `json:"draw_verified"`
	CapturedMinor      int64        `json:"captured_minor"`   // charged by the provider, minus refunds
	SoldMinor          int64        `json:"sold_value_minor"` // total of all orders, minus refunds
	PaymentDifferences int          `json:"payment_differences"`
	OrdersPaidLate     int          `json:"rescued"` // orders paid by money that arrived after the hold had expired
	Voided             int          `json:"voided"`  // payments that were cancelled or failed without taking money
	Refunded           int          `json:"refunded"`
	Checks             []auditCheck `json:"checks"`
}

type auditCheck struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
}

func (v *auditReport) check(name string, ok bool, format string, args ...any) {
	v.Checks = append(v.Checks, auditCheck{name, ok, fmt.Sprintf(format, args...)})
}

// auditSale runs all consistency checks on the evidence. It does no I/O, so tests can feed it corrupted evidence.
func auditSale(e evidence) auditReport {
	v := auditReport{Capacity: e.event.Spec.Units(), Orders: len(e.orders)}
	states := [holdfast.SeatStates]int{}
	for _, s := range e.seats {
		states[s]++
	}
	v.Free, v.Held, v.Paying, v.Sold, v.Blocked =
		states[holdfast.Free], states[holdfast.Held], states[holdfast.Paying], states[holdfast.Sold], states[holdfast.Blocked]

	v.checkOwners(e)
	v.checkConfirmedSales(e)
	v.checkSections(e)
	v.checkSeatMap(e)
	v.checkQueue(e)
	v.checkMoney(e)
	return v
}

// checkQueue checks that every queue entry is counted in exactly one state, and that no queue number was issued twice
// or lost.
func (v *auditReport) checkQueue(e evidence) {
	sum := 0
	for _, n := range e.queue.Counts {
		sum += int(n)
	}
	v.Joined, v.QueueEntriesLost, v.DrawVerified = int(e.queue.Joined), e.lostEntries, e.drawError == nil
	// Count the visitors who were admitted at some point. The count may be too high, because EntryLeft also includes
	// visitors who left before their turn.
	for _, s := range []holdfast.QueueEntryState{holdfast.EntryAdmitted, holdfast.EntryFinished, holdfast.EntrySessionExpired, holdfast.EntryOffered, holdfast.EntryLeft} {
		v.Admitted += int(e.queue.Counts[s])
	}
	v.check("every queue entry has exactly one outcome", sum == v.Joined, "%d entries, %d outcomes", v.Joined, sum)
	v.check("no queue number was issued twice", e.duplicateNumbers == 0 && e.queueNumbers <= v.Joined, "buyers received %d of %d numbers, %d of them twice", e.queueNumbers, v.Joined, e.duplicateNumbers)
	v.check("no queue entry was lost", e.lostEntries == 0, "%d buyers were told that their queue entry does not exist", e.lostEntries)
	why := "recomputed from its public record; entries in the draw: " + fmt.Sprint(e.queue.DrawnEntries)
	if e.drawError != nil {
		why = e.drawError.Error()
	}
	v.check("the draw can be verified", v.DrawVerified, "%s", why)
}

// checkMoney compares what the provider charged with the total of the orders.
func (v *auditReport) checkMoney(e evidence) {
	for _, o := range e.orders {
		v.SoldMinor += o.Amount.AmountMinor - o.RefundedMinor - o.OwedMinor
	}
	for _, p := range e.payments {
		switch {
		case p.State == holdfast.PaymentVoided || p.State == holdfast.PaymentFailed:
			v.Voided++
		case p.UnmatchedPayment && p.Ordered:
			v.OrdersPaidLate++
		}
		if p.RefundedMinor > 0 {
			v.Refunded++
		}
	}
	v.CapturedMinor, v.PaymentDifferences = e.reconciliation.CapturedMinor-e.reconciliation.RefundedMinor, len(e.reconciliation.Differences)
	currency, example := e.event.Spec.Currency, ""
	if v.PaymentDifferences > 0 {
		example = ", as: " + string(e.reconciliation.Differences[0].Kind)
	}
	v.check("money taken equals the value of seats sold", v.CapturedMinor == v.SoldMinor, "the provider took %s, the orders total %s",
		console.Minor(v.CapturedMinor, currency), console.Minor(v.SoldMinor, currency))
	v.check("payments match the provider's records", v.PaymentDifferences == 0 && e.reconciliation.PaymentsInProgress == 0, "%d of %d payments differ, %d are in progress; %d were cancelled%s",
		v.PaymentDifferences, e.reconciliation.PaymentsInShard, e.reconciliation.PaymentsInProgress, v.Voided, example)
}

// checkOwners looks for seats sold to two buyers, in both the cluster's orders and the confirmations that buyers
// received.
func (v *auditReport) checkOwners(e evidence) {
	twice, owner := map[holdfast.SeatIndex]bool{}, map[holdfast.SeatIndex]holdfast.BuyerID{}
	claim := func(seat holdfast.SeatIndex, buyer holdfast.BuyerID) {
		if other, taken := owner[seat]; taken && other != buyer {
			twice[seat] = true
		}
		owner[seat] = buyer
	}
	for _, t := range e.confirmed {
		for _, s := range t.Seats {
			claim(s, t.Buyer)
		}
	}
	inOrders := map[holdfast.SeatIndex]bool{}
	for _, o := range e.orders {
		for _, s := range o.Seats {
			if inOrders[s] {
				twice[s] = true
			}
			inOrders[s] = true
			claim(s, o.Buyer)
		}
	}
	v.DoubleSells = len(twice)
	v.check("no seat was sold twice", v.DoubleSells == 0, "%d of %d seats have two buyers", v.DoubleSells, len(owner))
}

// checkConfirmedSales checks that the cluster has an order for every sale that was confirmed to a buyer, and that every
// order belongs to a known buyer.
func (v *auditReport) checkConfirmedSales(e evidence) {
	orders := make(map[holdfast.OrderID]client.Order, len(e.orders))
	for _, o := range e.orders {
		orders[o.ID] = o
	}
	known, lost := map[holdfast.OrderID]bool{}, 0
	var toldMinor, ordersMinor int64
	for _, t := range e.confirmed {
		known[t.Order] = true
		toldMinor += t.Amount.AmountMinor
		o, ok := orders[t.Order]
		if !ok || o.Buyer != t.Buyer || o.Amount != t.Amount || !sameSeats(o.Seats, t.Seats) {
			lost++
		}
	}
	for _, o := range e.orders {
		switch {
		case known[o.ID]:
			ordersMinor += o.Amount.AmountMinor
		case !e.unconfirmed[o.ID.Hold()]:
			v.UnexplainedOrders++
		}
	}
	v.LostAcknowledged = lost + len(e.holdViolations)
	v.check("every confirmed sale exists", lost == 0, "%d of %d sales that buyers were told of are missing or different", lost, len(e.confirmed))
	v.check("no hold ended early", len(e.holdViolations) == 0, "%d holds ended before their time%s", len(e.holdViolations), firstExample(e.holdViolations))
	v.check("every order belongs to a known buyer", v.UnexplainedOrders == 0, "%d of %d orders are unexplained; %d buyers left without waiting for the answer", v.UnexplainedOrders, len(e.orders), len(e.unconfirmed))
	currency := e.event.Spec.Currency
	v.check("order totals match what buyers were told", toldMinor == ordersMinor, "buyers were told %s, their orders total %s",
		console.Minor(toldMinor, currency), console.Minor(ordersMinor, currency))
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
func (v *auditReport) checkSections(e evidence) {
	sold := make([]int, len(e.event.Spec.Sections))
	astray := 0
	for _, o := range e.orders {
		for _, s := range o.Seats {
			if p, ok := e.event.Layout.SeatLocation(s); ok {
				sold[p.Section]++
			} else {
				astray++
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
		v.Oversold += max(n-units, 0)
		if c := console.CountsOf(e.event.Sections[i]); c.Sold != n || c.Capacity != units {
			wrong++
		}
	}
	v.Oversold += astray
	v.check("no section is oversold", v.Oversold == 0, "%d seats sold beyond the capacity", v.Oversold)
	v.check("the section counters are correct", wrong == 0, "%d of %d sections have wrong counters", wrong, len(sold))
}

// checkSeatMap compares the state of every seat with the orders and the counters.
func (v *auditReport) checkSeatMap(e evidence) {
	differ, sold := 0, 0
	for _, o := range e.orders {
		for _, s := range o.Seats {
			if sold++; int(s) >= len(e.seats) || e.seats[s] != holdfast.Sold {
				differ++
			}
		}
	}
	v.check("the seat map matches the orders", differ == 0 && v.Sold == sold, "%d seats sold on the map, %d in orders, %d differ", v.Sold, sold, differ)
	sum := v.Free + v.Held + v.Paying + v.Sold + v.Blocked
	total := console.CountsOf(e.event.Total)
	adds := sum == v.Capacity && total == console.Counts{Capacity: v.Capacity, Free: v.Free, Held: v.Held, Paying: v.Paying, Sold: v.Sold, Blocked: v.Blocked}
	v.check("seats by state add up to the capacity", adds, "free %d + held %d + paying %d + sold %d + blocked %d = %d of %d", v.Free, v.Held, v.Paying, v.Sold, v.Blocked, sum, v.Capacity)
	v.check("abandoned seats are back on sale", v.Held+v.Paying == 0, "%d seats held and %d in payment after all buyers have left", v.Held, v.Paying)
	v.check("blocked seats stayed blocked", v.Blocked == e.blocked, "%d blocked, %d were taken off sale", v.Blocked, e.blocked)
}
