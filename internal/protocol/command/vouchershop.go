package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands that make and change the vouchers of a voucher shop.

// IssueCredit makes a voucher for a refund of another event, and emails it. Its order has the id that holdfast.CreditOrderID
// returns. If that order exists with the same amount, nothing changes.
type IssueCredit struct {
	Header   `cbor:"-"`
	Refunded holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	Refund   uint16           `cbor:"2,keyasint,omitzero"` // holdfast.Refund.Number
	Amount   holdfast.Money   `cbor:"3,keyasint,omitzero"`
	// Person is the buyer's personal data, encrypted for the voucher shop and the new order. It may be empty.
	Person    []byte             `cbor:"4,keyasint,omitempty"`
	EmailHash holdfast.EmailHash `cbor:"5,keyasint,omitzero"` // without it, no email is sent
	Card      holdfast.Trait     `cbor:"6,keyasint,omitzero"` // that has paid for the refunded order, or zero
}

var _ = declare[IssueCredit](12, "issue_credit", paymentFrontends, long|beforeHold)

func (c *IssueCredit) Validate() error {
	return cmp.Or(inRange("amount", c.Amount.AmountMinor, 1, eventspec.PriceMinorMax),
		validText("currency", string(c.Amount.Currency), 3, 3), inRange("person", len(c.Person), 0, holdfast.PersonBytesMax))
}

// ChangeVoucher is what staff can do to a voucher, apart from refunding it.
type ChangeVoucher struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Number holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	// ReplaceCode gives the voucher a new code, which its buyer gets by email. The old one stops working.
	ReplaceCode bool `cbor:"3,keyasint,omitzero"`
	// ExemptCard keeps the card that has paid out of limits and bans, for all vouchers of the order.
	ExemptCard bool `cbor:"4,keyasint,omitzero"`
}

var _ = declare[ChangeVoucher](14, "change_voucher", owners|role.BoxOffice|role.Support, audited|keyed)

func (c *ChangeVoucher) Validate() error {
	return inRange("number", c.Number, 1, holdfast.UnitsPerHoldMax)
}
