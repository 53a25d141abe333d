package check

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// refunds maps each order to the refunds that were requested for it.
type refunds map[holdfast.OrderID]*expectedRefund

// expectedRefund summarizes the refund requests for one order. A request that the shard confirmed must have taken
// effect. A request with an unknown outcome may or may not have taken effect.
type expectedRefund struct {
	mayBeRefunded, mustBeRefunded map[holdfast.SeatIndex]bool // tickets whose price is paid back, and whose seats leave
	mayBeBlocked, mayBeReturned   map[holdfast.SeatIndex]bool // seats that are kept off sale, or go back on sale
}

func refundsByOrder(all []history.Refund) refunds {
	orders := refunds{}
	for _, one := range all {
		if one.Answer == history.AnswerRefused {
			continue
		}
		r := orders[one.Order]
		if r == nil {
			r = &expectedRefund{
				map[holdfast.SeatIndex]bool{},
				map[holdfast.SeatIndex]bool{},
				map[holdfast.SeatIndex]bool{},
				map[holdfast.SeatIndex]bool{},
			}
			orders[one.Order] = r
		}
		for _, s := range one.Seats {
			done := one.Answer == history.AnswerOK
			r.mayBeRefunded[s] = true
			r.mustBeRefunded[s] = r.mustBeRefunded[s] || done
			r.mayBeBlocked[s] = r.mayBeBlocked[s] || !one.ReturnSeats
			r.mayBeReturned[s] = r.mayBeReturned[s] || one.ReturnSeats
		}
	}
	return orders
}

// explains reports whether the requested refunds explain how the order's seats differ from those originally sold. The
// order must not have gained a seat, and may lack only seats that a refund could have taken.
func (r refunds) explains(o *history.Order, sold []holdfast.SeatIndex) bool {
	expected := r[o.ID]
	if expected == nil {
		return false
	}
	for _, s := range sold {
		if !slices.Contains(o.Seats, s) && !expected.mayBeRefunded[s] {
			return false
		}
	}
	return !slices.ContainsFunc(o.Seats, func(s holdfast.SeatIndex) bool { return !slices.Contains(sold, s) })
}

// blocks reports whether the requests may, and whether they must, have kept a seat off sale.
func (r refunds) blocks(seat holdfast.SeatIndex) (may, must bool) {
	for _, expected := range r {
		may = may || expected.mayBeBlocked[seat]
		must = must || expected.mustBeRefunded[seat] && !expected.mayBeReturned[seat]
	}
	return may, must
}

// check returns why an order's final state does not match the requested refunds, or "" if it matches. It assumes that
// all seats of an order have the same price.
func (r refunds) check(o *history.Order) string {
	expected := r[o.ID]
	if expected == nil {
		if o.Refunded != 0 {
			return fmt.Sprintf("%d was refunded without a request", o.Refunded)
		}
		return ""
	}
	units := map[holdfast.SeatIndex]bool{}
	for _, s := range o.Seats {
		units[s] = true
		if expected.mustBeRefunded[s] {
			return fmt.Sprintf("seat %d should have been returned but is still in the order", s)
		}
	}
	for s := range expected.mayBeRefunded {
		units[s] = true
	}
	seatPrice := o.Amount / int64(max(1, len(units)))
	confirmed := 0
	requested := 0
	for s := range expected.mayBeRefunded {
		requested++
		if expected.mustBeRefunded[s] {
			confirmed++
		}
	}
	if o.Refunded < int64(confirmed)*seatPrice || o.Refunded > int64(requested)*seatPrice {
		return fmt.Sprintf("%d of %d was refunded; requested were %d tickets, at most %d",
			o.Refunded, o.Amount, confirmed, requested)
	}
	return ""
}
