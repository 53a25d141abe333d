package check

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// refunds maps each order to the refunds that were requested for it.
type refunds map[holdfast.OrderID]*expectedRefund

// expectedRefund summarizes the refund requests for one order. A confirmed request must have taken effect; a request
// with an unknown outcome may have.
type expectedRefund struct {
	mayEnd, mustEnd       map[holdfast.SeatIndex]bool // tickets that may have been refunded, and those that must have been
	mayReturn, mustReturn map[holdfast.SeatIndex]bool // seats that may have returned to the sale, and those that must have
}

func refundsByOrder(all []history.Refund) refunds {
	orders := refunds{}
	for _, one := range all {
		if one.Answer == history.AnswerRefused {
			continue
		}
		r := orders[one.Order]
		if r == nil {
			r = &expectedRefund{map[holdfast.SeatIndex]bool{}, map[holdfast.SeatIndex]bool{}, map[holdfast.SeatIndex]bool{}, map[holdfast.SeatIndex]bool{}}
			orders[one.Order] = r
		}
		for _, s := range one.Seats {
			done := one.Answer == history.AnswerOK
			r.mayEnd[s], r.mustEnd[s] = true, r.mustEnd[s] || done
			r.mayReturn[s], r.mustReturn[s] = r.mayReturn[s] || one.ReturnSeats, r.mustReturn[s] || done && one.ReturnSeats
		}
	}
	return orders
}

// explains reports whether the order's seats are those that were sold, except for seats that may have been returned.
func (r refunds) explains(o *history.Order, sold []holdfast.SeatIndex) bool {
	one := r[o.ID]
	if one == nil {
		return false
	}
	for _, s := range sold {
		if !slices.Contains(o.Seats, s) && !one.mayReturn[s] {
			return false
		}
	}
	return !slices.ContainsFunc(o.Seats, func(s holdfast.SeatIndex) bool { return !slices.Contains(sold, s) })
}

// check returns why a settled order does not match the requested refunds, or "" if it matches. All seats of an order
// have the same price.
func (r refunds) check(o *history.Order) string {
	one := r[o.ID]
	if one == nil {
		if o.Refunded != 0 {
			return fmt.Sprintf("%d was refunded without a request", o.Refunded)
		}
		return ""
	}
	units := map[holdfast.SeatIndex]bool{}
	for _, s := range o.Seats {
		units[s] = true
		if one.mustReturn[s] {
			return fmt.Sprintf("seat %d should have been returned but is still in the order", s)
		}
	}
	for s := range one.mayReturn {
		if one.mayReturn[s] {
			units[s] = true
		}
	}
	each, ended, may := o.Amount/int64(max(1, len(units))), 0, 0
	for s := range one.mayEnd {
		if may++; one.mustEnd[s] {
			ended++
		}
	}
	if o.Refunded < int64(ended)*each || o.Refunded > int64(may)*each {
		return fmt.Sprintf("%d of %d was refunded; requested were %d tickets, at most %d", o.Refunded, o.Amount, ended, may)
	}
	return ""
}
