package workload

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// request is a command and the operation that records it in the history.
type request struct {
	history.Operation
	cmd command.Command
}

// holdSeats returns a request to hold specific seats.
func holdSeats(buyer holdfast.BuyerID, seats []holdfast.SeatIndex) request {
	o := history.Operation{Kind: history.Hold, Buyer: buyer, Seats: seats}
	return request{o, &command.Hold{Buyer: buyer, Selections: o.SeatSelections()}}
}

// holdSelected returns a request to hold seats that the shard chooses according to the selections.
func holdSelected(buyer holdfast.BuyerID, first history.Selection, more ...history.Selection) request {
	o := history.Operation{Kind: history.Hold, Buyer: buyer, Selection: &first, MoreSelections: more}
	return request{o, &command.Hold{Buyer: buyer, Selections: o.SeatSelections()}}
}

// onHold builds a request on the hold that operation h created. attempt numbers an online payment; otherwise it is 0.
func onHold(h history.Operation, kind history.Kind, attempt holdfast.Attempt, cmd command.Command) request {
	return request{history.Operation{Kind: kind, Hold: h.Hold, Buyer: h.Buyer, Seats: h.Seats, Attempt: attempt}, cmd}
}

func release(h history.Operation) request {
	return onHold(h, history.Release, 0, &command.Release{Buyer: h.Buyer, Hold: h.Hold})
}

func sellByInvoice(h history.Operation) request {
	return onHold(h, history.Sell, 0, &command.Sell{Hold: h.Hold, SaleKind: holdfast.SoldByInvoice, Amount: amount(&h)})
}

// endHolds randomly picks what the buyer of each hold does: buy by invoice, pay online, release it, or nothing.
func (lc *loadClient) endHolds(held []history.Operation) (next []request) {
	for _, h := range held {
		switch n := lc.random.IntN(10); {
		case n < 4:
			next = append(next, sellByInvoice(h))
		case n < 7:
			begin := &command.BeginPayment{Buyer: h.Buyer, Hold: h.Hold, Attempt: 1, Amount: amount(&h)}
			next = append(next, onHold(h, history.Pay, 1, begin))
			// Two in three buyers complete the payment that they began. The others abandon it.
			if n < 6 {
				next = append(next, onHold(h, history.Sell, 1, &command.Sell{Hold: h.Hold, Attempt: 1,
					SaleKind: holdfast.SoldByPayment, Amount: amount(&h), Payment: fmt.Sprintf("pay_%x", h.Hold[:])}))
			}
		case n < 9:
			next = append(next, release(h))
		}
	}
	return next
}
