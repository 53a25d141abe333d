package holdfast

import "time"

// Hold is a set of seats or general-admission tickets that is reserved for one buyer until a deadline.
type Hold struct {
	ID    HoldID
	Event EventRef `cbor:"-"`
	Buyer BuyerID
	State HoldState
	Seats []SeatIndex
	// Prices[i] is the price of Seats[i] without fees and tax, and its type, such as "child". Only GetHold sets it.
	Prices []SeatPrice
	// TypePrices[i][t] is what Seats[i] costs if it has, or now gets, the price type t: in minor units, with the fees and
	// tax of an order of that ticket alone. It can differ from the event's current prices, because a ticket keeps its
	// price, and does not count against its own price step. Only GetHold sets it, and only for an unsold hold of an event
	// with price types. The entry of an add-on is empty.
	TypePrices [][]int64 `cbor:",omitzero"`
	// Tickets and OrderFee are what a sale would charge for each seat and for the whole order: the bill of the payment
	// in progress, or else the bill without a promotion code. Once the hold is sold, they are the lines of its order
	// that are not refunded. GetHold always sets them; Hold and Swap do if the event has payment rules, price types or
	// price steps.
	Tickets  []Ticket `cbor:",omitzero"`
	OrderFee Amounts  `cbor:",omitzero"`
	// DonationMinor is the part of that bill that the buyer gives on top.
	DonationMinor int64 `cbor:",omitzero"`
	// Amount is the price of the seats. While a payment is in progress, Amount also includes any discount, fees and
	// tax.
	Amount Money
	// Deadline is the time on the shard's hold clock at which the hold expires, or 0 if it is sold. A payment in
	// progress must be authorised by then. Remaining is how much time was left when the shard answered.
	Deadline  Clock
	Remaining time.Duration
	Attempt   Attempt // number of the latest payment attempt, or 0 if there has been none
	// Payment is the provider's id of that attempt's payment, if the shard knows it. Only GetHold sets it.
	Payment string `cbor:",omitzero"`
	// PaymentRefusal is 0, or says why the shard has voided that payment: BuyerBanned, MailboxOverLimit or CardOverLimit.
	// Only GetHold sets it.
	PaymentRefusal Outcome `cbor:",omitzero"`
	// PaymentEmailHash is that of the address with which the attempt began, or zero. Only GetHold sets it.
	PaymentEmailHash EmailHash `cbor:",omitzero"`
	// PaymentStartedMs is when that attempt began, in Unix milliseconds, or 0. Only GetHold sets it.
	PaymentStartedMs int64 `cbor:",omitzero"`
	HasPaymentLink   bool  `cbor:",omitzero"` // an open one; only GetHold sets it
	// HasBankTransfer says that the hold waits for one, and OffersBankTransfer that its buyer could choose one now. Only GetHold
	// sets them.
	HasBankTransfer    bool `cbor:",omitzero"`
	OffersBankTransfer bool `cbor:",omitzero"`
	// Vouchers pay a part of Tickets and OrderFee. The Amount of a payment is the rest. Only GetHold sets it, for an unsold hold.
	Vouchers []AppliedVoucher `cbor:",omitempty"`
	// Basket has this hold and the others that one payment buys with it, or nothing if it is alone. The first has the checkout. Amount,
	// DonationMinor and Total are then those of the whole basket. Only GetHold sets it.
	Basket []BasketDate `cbor:",omitempty"`

	// Change is set if the hold is for a change of an order, which then decides what it costs. Only GetHold sets it.
	// Tickets then also has those that keep their old seats, which Seats lacks.
	Change *ChangeQuote `cbor:",omitzero"`

	// Quote is the hold's price without a promotion code. HasPerson is true if the buyer's personal data is stored.
	// Only GetHold sets these two fields, and only for an open hold of an event with payment settings.
	Quote     *Quote
	HasPerson bool
	// Extendable is true if Extend would give the hold more time now. Only GetHold sets it.
	Extendable bool `cbor:",omitzero"`
	// Extended is true if the deadline has been extended (set only by GetHold).
	// RemainingLimit is how many more tickets the buyer may hold or buy (not set by GetHold).
	// Repeated is true if the request was a retry of one that the shard had already executed.
	Extended       bool
	RemainingLimit int         `cbor:"-"`
	Repeated       bool        `cbor:"-"`
	LogPosition    LogPosition `cbor:"-"`
}

// Total returns what the hold costs with fees and tax, and without a promotion code. Once a payment has begun, it
// returns that payment's amount. Without Tickets, it returns Amount.
func (h *Hold) Total() Money {
	if h.Change != nil && h.State == HoldHeld {
		return Money{AmountMinor: max(h.Change.DifferenceMinor, 0), Currency: h.Amount.Currency}
	}
	if h.State != HoldHeld || len(h.Tickets) == 0 {
		return h.Amount
	}
	total := h.DonationMinor
	if len(h.Basket) == 0 {
		total += (&BasketDate{Tickets: h.Tickets, OrderFee: h.OrderFee}).TotalMinor()
	}
	for i := range h.Basket {
		total += h.Basket[i].TotalMinor()
	}
	return Money{AmountMinor: total, Currency: h.Amount.Currency}
}

// TimeLeft returns the time to show in the buyer's countdown. The result equals h.Remaining until the time to pay is
// over, and is 0 after that. The seats then still stay held for a grace period, so that a payment in progress can
// finish.
func (h *Hold) TimeLeft() time.Duration {
	if h.State == HoldClosing || h.State == HoldCancelling {
		return 0
	}
	return h.Remaining
}

// Quote is the price of a hold, as the shard will require it when a payment begins.
type Quote struct {
	ClusterIdentity
	// Tickets, OrderFee and DonationMinor add up to Total, and so do LineItems. For an unpaid order, Tickets has those that are not
	// refunded, and Total is less than their sum if the order was given credit. So it is for an exchange.
	Tickets       []Ticket
	OrderFee      Amounts `cbor:",omitzero"`
	DonationMinor int64   `cbor:",omitzero"`
	LineItems     []LineItem
	Total         Money
	// Basket is as in Hold. Tickets and OrderFee are then those of its first date, and LineItems and Total those of all. Its payment
	// must have CaptureAutomatic.
	Basket []BasketDate `cbor:",omitempty"`
	// Vouchers pay a part of the bill, and Total is the rest. A payment of that must have CaptureAutomatic.
	Vouchers      []AppliedVoucher `cbor:",omitempty"`
	Refused       Outcome          // why BeginPayment would be refused, or 0
	Attempt       Attempt          // the hold's current payment attempt; 0 if none
	Mode          PaymentMode      // test or live; 0 if the event uses no payment provider
	Account       string           // the provider account that must receive the payment
	CaptureMethod CaptureMethod    // capture method of the current attempt, or 0
	LogPosition   LogPosition      `cbor:"-"`
}

// Code is an access code, with its terms and usage count. The cluster stores only the hash of the code.
type Code struct {
	Code      AccessCode // hash of the code
	CodeTerms `cbor:"Terms"`
	Uses      uint32 // number of holds and orders that use the code
	// Outcome says whether the code could be used now: OK, CodeInvalid or CodeUsedUp.
	Outcome Outcome
}
