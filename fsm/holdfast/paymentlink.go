package holdfast

import "time"

// Limits and defaults of payment links.
const (
	// PaymentLinksMax is how many links an event keeps. A further one replaces the oldest that has ended.
	PaymentLinksMax = 500
	// PaymentLinkEmailsMax is how often one link is emailed.
	PaymentLinkEmailsMax = 5

	PaymentLinkMsDefault = 86_400_000
	PaymentLinkMsMax     = 7 * 86_400_000
)

// PaymentLink lets a customer of the box office pay online for a hold that staff have made. It also describes a buyer's
// hold that waits for a bank transfer.
type PaymentLink struct {
	Hold    HoldID  // also names the link, and the order that its payment makes
	Changes OrderID `cbor:",omitzero"` // the order that the hold changes; zero for a sale
	State   PaymentLinkState
	Amount  Money       // what the customer pays
	Seats   []SeatIndex `cbor:",omitempty"` // while they are held
	Cashier string      // as in Order.Cashier
	SentAt  time.Time
	// Remaining is how long the seats stay held, on the hold clock.
	Remaining time.Duration `cbor:",omitzero"`
	Emails    int           // how often it was emailed
	IsWish    bool          `cbor:",omitzero"` // its seats were won in the ballot of a renewal
	// Transfer is set if the buyer has chosen a bank transfer at the checkout, and nil for a link that staff have sent.
	Transfer *BankTransfer `cbor:",omitempty"`
}

// PaymentLinkState says whether a payment link can be paid.
type PaymentLinkState uint8

// The states of a payment link. The numbers are stored in snapshots and sent on the wire.
const (
	PaymentLinkOpen      PaymentLinkState = 1
	PaymentLinkPaid      PaymentLinkState = 2
	PaymentLinkExpired   PaymentLinkState = 3
	PaymentLinkCancelled PaymentLinkState = 4 // by staff, with its event or its old tickets, or by an erasure or another change
	// PaymentLinkOutdated: its seats are held, but its change is no longer possible for its amount, as during a dispute.
	// Only reads have this state.
	PaymentLinkOutdated PaymentLinkState = 5
)

var paymentLinkStateNames = []string{"", "open", "paid", "expired", "cancelled", "outdated"}

func (s PaymentLinkState) String() string {
	return enumName(paymentLinkStateNames, "payment_link_state_", uint8(s))
}
