package command

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file has the commands of baskets. BeginPayment and Sell of a basket's first hold buy all its holds, and Release takes one
// of them out.

// JoinBasket puts an open hold of the command's event into the basket of a hold on another date of the show. Both then end at the
// earlier of their deadlines. Repeating it changes nothing.
type JoinBasket struct {
	Header `cbor:"-"`
	// Buyer owns both holds. If staff have made both, it is the holdfast.HoldID.StaffBuyer of Hold.
	Buyer  holdfast.BuyerID `cbor:"1,keyasint,omitzero"`
	Hold   holdfast.HoldID  `cbor:"2,keyasint,omitzero"`
	Basket holdfast.HoldID  `cbor:"3,keyasint,omitzero"` // any hold of the basket, or one that is alone so far
}

var _ = declare[JoinBasket](150, "join_basket", sellers, keyed|shopping)

// HoldSameSeats is a Hold and a JoinBasket in one: it holds the seats and ticket types of a buyer's hold on the command's event,
// with the same price types where the buyer may have them, and without add-ons. The new hold gets the command's id.
type HoldSameSeats struct {
	Header `cbor:"-"`
	Buyer  holdfast.BuyerID `cbor:"1,keyasint,omitzero"`
	Basket holdfast.HoldID  `cbor:"2,keyasint,omitzero"` // the hold whose seats are wanted
	// Code is as in Hold. If it is zero, the new hold uses the code of Basket, if that has a use left for the date.
	Code    holdfast.AccessCode `cbor:"3,keyasint,omitzero"`
	Network holdfast.Trait      `cbor:"4,keyasint,omitzero"`
}

var _ = declare[HoldSameSeats](151, "hold_same_seats", sellers, keyed|shopping)

// ReleaseBasket is Release for a hold and all others of its basket.
type ReleaseBasket struct {
	Header   `cbor:"-"`
	Buyer    holdfast.BuyerID `cbor:"1,keyasint,omitzero"`
	Hold     holdfast.HoldID  `cbor:"2,keyasint,omitzero"`
	CoolDown bool             `cbor:"3,keyasint,omitzero"`
}

var _ = declare[ReleaseBasket](152, "release_basket", sellers, priority|keyed|shopping)
