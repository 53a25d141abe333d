package check

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Money compares the payment provider's records with the orders and with what visitors were told. Every confirmed sale
// must have an order, and every order must have been paid exactly once, or cancelled because its card could not be
// charged. The provider must keep no other money, both sides must agree on disputes, and no seat may still be held.
// Any mismatch that holdfast's own reconciliation reported is also a violation.
//
// The comparison with the provider's records is skipped if some payments were still pending at the end.
func Money(h *history.History) (found []Violation) {
	violation := func(format string, args ...any) {
		found = append(found, Violation{"money", fmt.Sprintf(format, args...)})
	}
	orders := map[holdfast.OrderID]*history.Order{}
	for i := range h.Final.Orders {
		orders[h.Final.Orders[i].ID] = &h.Final.Orders[i]
	}
	refunded := refundsByOrder(h.Refunds)
	for i := range h.Visits {
		v := &h.Visits[i]
		order := orders[v.Hold.Order()]
		switch {
		case v.Sold && order == nil:
			violation("visitor %d was told that %s is sold, but there is no such order", v.Number, v.Hold)
		case order != nil && order.Cancelled:
			if v.Mishap != history.CaptureDeclined {
				violation("visitor %d paid with a good card, but %s was cancelled", v.Number, order.ID)
			}
		case v.Sold && (order.Amount != v.Amount || !history.SameSeats(order.Seats, v.Seats) && !refunded.explains(order, v.Seats)):
			violation("visitor %d was told of seats %v for %d, but the order has %v for %d",
				v.Number, v.Seats, v.Amount, order.Seats, order.Amount)
		case order != nil && !v.Paid:
			violation("visitor %d never paid, but has %s", v.Number, order.ID)
		}
	}
	for _, d := range h.Differences {
		violation("reconciliation found a difference: %s", d)
	}
	if !h.Final.Settled {
		if h.AwaitedPayments {
			found = append(found, Violation{"liveness", "holds or payments were not settled in time"})
		}
		return found
	}
	for _, c := range stillPayable(h.Charges) {
		violation("all payments are settled, but %s for %s was not cancelled: it is in the state %s",
			c.Payment, c.Hold, c.Status)
	}
	netByOrder := map[holdfast.OrderID]int64{}
	disputed := map[holdfast.OrderID]int64{}
	for _, c := range h.Charges {
		id := c.Hold.Order()
		netByOrder[id] += c.Captured - c.Refunded
		if c.Captured > c.Refunded && orders[id] == nil {
			violation("%s took %d for %s, which was not sold", c.Payment, c.Captured-c.Refunded, c.Hold)
		} else if c.Captured > 0 && orders[id] == nil && !h.ImmediateCapture {
			violation("%s was captured although %s was not sold", c.Payment, c.Hold)
		}
		disputed[id] += c.Disputed
	}
	for id, o := range orders {
		switch {
		case o.Disputed || disputed[id] != o.ChargedBack:
			violation("disputes took %d for %s, but the order has %d (open: %v)",
				disputed[id], id, o.ChargedBack, o.Disputed)
		case o.Cancelled:
			if netByOrder[id] != 0 {
				violation("%s was cancelled, but the provider keeps %d", id, netByOrder[id])
			}
		case netByOrder[id] != o.Amount-o.Refunded:
			violation("%s costs %d, of which %d was refunded, but the provider keeps %d",
				id, o.Amount, o.Refunded, netByOrder[id])
		}
	}
	for id, o := range orders {
		if why := refunded.check(o); why != "" {
			violation("%s: %s", id, why)
		}
	}
	for s, state := range h.Final.Seats {
		may, must := refunded.blocks(holdfast.SeatIndex(s))
		isRight := !must && (state == holdfast.Available || state == holdfast.Sold)
		if state == holdfast.Blocked {
			isRight = may
		}
		if !isRight {
			violation("all payments are settled, but seat %d is %s", s, state)
		}
	}
	return found
}

// QueueFairness checks that each queue entry belongs to one visitor and does not change, that positions match the
// draw's public record, and that no visitor is overtaken. It allows a frontend's view of the queue to lag by up to
// feedDelayMax.
func QueueFairness(h *history.History) (found []Violation) {
	violation := func(format string, args ...any) {
		found = append(found, Violation{"fairness", fmt.Sprintf(format, args...)})
	}
	owner := map[int64]int{}
	entryOf := map[int]int64{}
	exempt := map[int]bool{}
	for _, p := range h.Polls {
		if other, taken := owner[p.QueueNumber]; taken && other != p.Visit {
			violation("visitors %d and %d both have queue entry %d", other, p.Visit, p.QueueNumber)
		}
		if before, has := entryOf[p.Visit]; has && before != p.QueueNumber {
			violation("visitor %d had queue entry %d and now has %d", p.Visit, before, p.QueueNumber)
		}
		owner[p.QueueNumber] = p.Visit
		entryOf[p.Visit] = p.QueueNumber
		if p.State != stateWaiting && p.State != stateAdmitted {
			// This visitor may have missed a turn and been moved back in the queue, so do not check their position.
			exempt[p.Visit] = true
		}
	}
	return append(append(found, checkDraw(h, exempt)...), checkOvertaking(h.Polls, exempt)...)
}

// States of a queue entry.
const (
	stateWaiting  = "waiting"
	stateAdmitted = "admitted"
)

// stillPayable returns the payments that a buyer could still complete: those neither captured nor cancelled. A provider
// error can create a duplicate payment for the same checkout attempt (see package payment). Such a duplicate is left
// out once any payment of that attempt is captured or cancelled.
func stillPayable(charges []history.Charge) (open []history.Charge) {
	type attempt struct {
		hold   holdfast.HoldID
		number int
	}
	ended := map[attempt]bool{}
	for _, c := range charges {
		if c.Captured > 0 || c.Status == "canceled" {
			ended[attempt{c.Hold, c.Attempt}] = true
		}
	}
	for _, c := range charges {
		if !ended[attempt{c.Hold, c.Attempt}] {
			open = append(open, c)
		}
	}
	return open
}
