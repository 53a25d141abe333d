package holdfast

// This file describes baskets: holds on several dates of one show that one payment buys, all or none.

// BasketDatesMax is how many holds a basket can have. Together they have at most UnitsPerOrderMax tickets and add-ons.
const BasketDatesMax = 64

// BasketDate is one hold of a basket, with its part of the bill.
type BasketDate struct {
	Hold  HoldID
	Event EventID
	// Tickets has the hold's seats and add-ons, in the order of Hold.Seats. OrderFee is zero on all dates but one.
	Tickets  []Ticket
	OrderFee Amounts `cbor:",omitzero"`
	// TypePrices is that of the Hold. A Quote lacks it.
	TypePrices [][]int64 `cbor:",omitzero"`
}

// Seats returns the units of Tickets.
func (d *BasketDate) Seats() (seats []SeatIndex) {
	for _, t := range d.Tickets {
		seats = append(seats, t.Seat)
	}
	return seats
}

// TotalMinor returns what the date costs with its fees and tax, in minor units.
func (d *BasketDate) TotalMinor() int64 {
	total := d.OrderFee.Total()
	for _, t := range d.Tickets {
		total += t.Amounts.Total()
	}
	return total
}

// OtherDate says whether a date can be added to the basket of a hold.
type OtherDate struct {
	Event EventID
	// Hold is an open hold that the buyer has on the date, outside the basket, or zero.
	Hold HoldID `cbor:",omitzero"`
	// Refused is 0 if that hold can join the basket now or, without one, if the same seats can be held. Otherwise it says why not.
	Refused Outcome `cbor:",omitzero"`
}

// IsInBasket reports whether the order was sold together with the first order of its purchase, which has the payments.
func (o *Order) IsInBasket() bool {
	origin := o.LinkTo(Origin)
	return origin != nil && origin.SoldTogether
}

// FirstSaleMinor returns what the purchase cost at its checkout, on all dates, in minor units.
func (p *Purchase) FirstSaleMinor() (minor int64) {
	for i := range p.Orders {
		if i == 0 || p.Orders[i].IsInBasket() {
			minor += p.Orders[i].Amount.AmountMinor
		}
	}
	return minor
}

// OfDate returns one of the holds of h.Basket as if it were alone: with the state and the times of the basket, and with its own bill.
// Only the first has the donation. It returns the zero value for any other id.
func (h *Hold) OfDate(event EventRef, id HoldID) Hold {
	for i, d := range h.Basket {
		if d.Hold != id {
			continue
		}
		own := Hold{ID: id, Event: event, Buyer: h.Buyer, State: h.State, Seats: d.Seats(), Tickets: d.Tickets, OrderFee: d.OrderFee,
			TypePrices: d.TypePrices, Deadline: h.Deadline, Remaining: h.Remaining, Attempt: h.Attempt, Extended: h.Extended,
			Extendable: h.Extendable, LogPosition: h.LogPosition}
		if i == 0 {
			own.DonationMinor = h.DonationMinor
		}
		own.Amount = Money{AmountMinor: d.TotalMinor() + own.DonationMinor, Currency: h.Amount.Currency}
		return own
	}
	return Hold{}
}

// Alone is OfDate for the hold itself. It returns a hold outside a basket unchanged.
func (h *Hold) Alone() Hold {
	if len(h.Basket) == 0 {
		return *h
	}
	return h.OfDate(h.Event, h.ID)
}
