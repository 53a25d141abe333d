package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands of payment links. The customer pays with BeginPayment and Sell, as for any hold.

// SendPaymentLink fixes the seats and the amount of an open StaffHold, keeps it for a time, and emails its customer. For a
// sale, that is the person stored with the hold, if any. For a change, it is the buyer of the purchase.
type SendPaymentLink struct {
	Header   `cbor:"-"`
	Hold     holdfast.HoldID   `cbor:"1,keyasint,omitzero"`
	Discount holdfast.Discount `cbor:"2,keyasint,omitzero"`
	// AmountMinor is the total or the difference that staff have quoted. If it is wrong, the outcome is
	// holdfast.AmountMismatch.
	AmountMinor int64 `cbor:"3,keyasint,omitzero"`
	// ValidMs is how long the seats stay held, unless the event ends earlier; 0 means holdfast.PaymentLinkMsDefault.
	ValidMs uint32 `cbor:"4,keyasint,omitzero"`
	// Reference, of at most ReferenceBytesMax, becomes that of the online payment: see holdfast.OrderPayment.
	Reference string `cbor:"5,keyasint,omitzero"`
	// WithoutEmail says that the person who is stored with the hold of a sale has no address.
	WithoutEmail bool `cbor:"6,keyasint,omitzero" audit:"-"`
}

var _ = declare[SendPaymentLink](114, "send_payment_link", owners|role.BoxOffice, audited|keyed)

func (c *SendPaymentLink) Validate() error {
	return cmp.Or(ValidDiscount(c.Discount), inRange("valid_for", c.ValidMs, 0, holdfast.PaymentLinkMsMax),
		validText("reference", c.Reference, 0, ReferenceBytesMax))
}

// ResendPaymentLink emails an open link again. Its deadline stays.
type ResendPaymentLink struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero"`
}

var _ = declare[ResendPaymentLink](115, "resend_payment_link", owners|role.BoxOffice, audited|keyed)

// CancelPaymentLink releases the seats of a link, even during a payment, and tells its customer. Money that still arrives is
// refunded.
type CancelPaymentLink struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero"`
}

var _ = declare[CancelPaymentLink](116, "cancel_payment_link", owners|role.BoxOffice, audited|keyed)
