package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands with which a voucher pays for a hold. fsm/voucher_payment.go describes their sequence.

// VoucherStep is what a UseVoucher does.
type VoucherStep uint8

// The steps of a voucher's use.
const (
	VoucherNote    VoucherStep = 1 // before the reservation, so that the shard will have it released
	VoucherConfirm VoucherStep = 2 // after the reservation; from now on the voucher pays
	VoucherRemove  VoucherStep = 3
)

// UseVoucher adds a voucher to an open hold, or removes it. Repeating a step changes nothing.
type UseVoucher struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID       `cbor:"1,keyasint,omitzero"`
	Buyer  holdfast.BuyerID      `cbor:"2,keyasint,omitzero"`
	Use    holdfast.VoucherUseID `cbor:"3,keyasint,omitzero"`
	Step   VoucherStep           `cbor:"4,keyasint,omitzero"`

	// Only VoucherNote reads the other fields. Amount is what will be reserved, and Mode and Card are the voucher's.
	Voucher holdfast.TicketID    `cbor:"5,keyasint,omitzero"`
	Amount  holdfast.Money       `cbor:"6,keyasint,omitzero"`
	Mode    holdfast.PaymentMode `cbor:"7,keyasint,omitzero"`
	Card    holdfast.Trait       `cbor:"8,keyasint,omitzero"`
}

var _ = declare[UseVoucher](10, "use_voucher", paymentFrontends|role.Owner|role.BoxOffice, shopping)

func (c *UseVoucher) Validate() error {
	err := cmp.Or(inRange("step", c.Step, VoucherNote, VoucherRemove), validUse(c.Use))
	if c.Step != VoucherNote && c.Amount == (holdfast.Money{}) {
		return err
	}
	return cmp.Or(err, validTicket(c.Voucher.Number), validMoney(c.Amount), inRange("amount", c.Amount.AmountMinor, 1, eventspec.PriceMinorMax))
}

// ChargeVoucher reserves an amount of a voucher, or settles that reservation. Its event is the voucher shop.
type ChargeVoucher struct {
	Header      `cbor:"-"`
	Order       holdfast.OrderID      `cbor:"1,keyasint,omitzero"` // with Ticket, the voucher
	Ticket      holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	Use         holdfast.VoucherUseID `cbor:"3,keyasint,omitzero"`
	Pays        holdfast.HoldID       `cbor:"4,keyasint,omitzero"`
	AmountMinor int64                 `cbor:"5,keyasint,omitzero"`
	// Settle says that the use has spent exactly AmountMinor, which may be 0. That is recorded whatever the balance, and the use
	// can reserve nothing afterwards. Only workers may send it.
	Settle bool `cbor:"6,keyasint,omitzero"`
}

var _ = declare[ChargeVoucher](11, "charge_voucher", paymentFrontends|role.Owner|role.BoxOffice, priority)

func (c *ChargeVoucher) Validate() error {
	return cmp.Or(validTicket(c.Ticket), validUse(c.Use), inRange("amount_minor", c.AmountMinor, 0, eventspec.PriceMinorMax))
}

func validUse(id holdfast.VoucherUseID) error {
	if id == (holdfast.VoucherUseID{}) {
		return malformed("use", "must not be zero")
	}
	return nil
}
