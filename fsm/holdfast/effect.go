package holdfast

import "time"

// Effect is a background task, such as a capture, a refund or an email, that a shard has recorded in its outbox for a
// frontend to carry out.
type Effect struct {
	ID     EffectID
	Event  EventRef // only ID and Shard are set
	Kind   EffectKind
	State  EffectState        // EffectDeadLettered if workers have given up; RetryEffect resumes it
	Reason NotificationReason // why the message is sent; set only for receipts and notifications
	Hold   HoldID             // of the payment, the order or the waitlist's offer; zero if BallotEntry is set
	Order  OrderID            // zero if the payment has no order
	Amount Money              // amount to capture or refund; for a status check or void, the payment's total
	// Tickets lists the tickets that a message about a refund or an exchange is for. Amount of a message about
	// a refund is what the buyer got. A refund without tickets, such as goodwill, has none, and so has a message that
	// was sent again: it is about the whole order.
	Tickets []TicketNumber `cbor:",omitzero"`
	Refund  uint16         `cbor:",omitzero"` // the number of the refund that a message is about, or 0
	// Game is set if an email to the holder of a season ticket is about one of its games.
	Game GameVersion `cbor:",omitzero"`
	// Also has what else the same action tells the recipient of an email, about any order of the purchase.
	Also []EmailTopic `cbor:",omitempty"`
	// Transfer is set if an email goes to the friend of this transfer, and not to the buyer.
	Transfer TransferID `cbor:",omitzero"`
	// BallotEntry is set if an email goes to the entrant of a ballot.
	BallotEntry BallotEntryID `cbor:",omitzero"`
	// Voucher and VoucherUse are set in an EffectVoucher, whose Amount was spent. An EffectCredit has Order, Refund and Amount.
	Voucher    TicketID     `cbor:",omitzero"`
	VoucherUse VoucherUseID `cbor:",omitzero"`
	// Card is set in a leased EffectCredit: the card that has paid for the refunded tickets, or zero.
	Card Trait `cbor:",omitzero"`
	// Subject and Text are the organizer's own words in a leased email. That of a postponement or a cancellation may have
	// a Text. That of NotificationBanned says how to appeal.
	Subject string `cbor:",omitzero"`
	Text    string `cbor:",omitzero"`
	// OfferMs is set in the leased email of an offer. Its reader has at least this long from when the email is sent.
	OfferMs uint32 `cbor:",omitzero"`

	// The next fields describe the payment attempt. They help to find the payment at the provider if its id was lost.
	Attempt       Attempt
	Payment       string // the provider's payment id; empty if it is not known yet
	Mode          PaymentMode
	Account       string
	CaptureMethod CaptureMethod
	StartedAt     time.Time    // when the attempt started, by the shard's wall clock
	RestoreEpoch  RestoreEpoch // the shard's restore epoch when the attempt started
	RefundedMinor int64        // total of the payment's other refunds
	// Purchase is set in a leased capture. It is stored with the payment, so that the order can be made again if a restore
	// loses it: see client.UnmatchedPayment.
	Purchase []byte `cbor:",omitempty"`
	// ReportFirst is set in a leased refund, once all nodes can record that it is being sent. The worker then reports that
	// before it sends, so that the shard knows even if the worker dies.
	ReportFirst bool `cbor:",omitzero"`

	NotBefore   Clock     // earliest time of the next try, on the hold clock
	Deadline    time.Time // by the shard's wall clock; zero if none
	BlocksSeats bool      // true if seats stay unavailable until the effect is done
	Tries       int
	Code        string // the error code of the last try
}

// EmailTopic is one thing that an email tells. Its fields mean what those of an Effect do.
type EmailTopic struct {
	Reason      NotificationReason
	Order       OrderID
	Tickets     []TicketNumber `cbor:",omitempty"`
	AmountMinor int64          `cbor:",omitzero"`
	Refund      uint16         `cbor:",omitzero"`
	Game        GameVersion    `cbor:",omitzero"`
}

// DeadLettered reports whether workers have given up on the effect.
func (e Effect) DeadLettered() bool { return e.State == EffectDeadLettered }

// Postponed reports whether the effect is an email that waits for an email server that is down: see EffectPostponed.
func (e Effect) Postponed() bool { return e.State == EffectAwaitsServer }
