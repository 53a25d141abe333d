package voucher

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file finds the credit of a refund. A restore can lose a refund but not its credit, and the order's next refund then gets the
// same number. So such credit is withdrawn, and the id of the next one is made from its id, in place of the refunded order's.

// Credit says where the credit of a refund is, or will be.
type Credit struct {
	ID       holdfast.TicketID
	Refunded holdfast.OrderID // for command.IssueCredit
	Exists   bool
}

// FirstCredit returns the place of a refund's credit, unless the credit there is withdrawn. It does not set Exists.
func FirstCredit(shop holdfast.EventID, refunded holdfast.OrderID, refund uint16) Credit {
	return Credit{ID: holdfast.TicketID{Order: holdfast.CreditOrderID(shop, refunded, refund), Number: 1}, Refunded: refunded}
}

// CreditOf finds the credit of an order's refund with this number.
func CreditOf(ctx context.Context, c *client.Client, shop holdfast.EventID, refunded holdfast.OrderID, refund uint16) (Credit, error) {
	for {
		credit := FirstCredit(shop, refunded, refund)
		v, err := c.GetVoucher(ctx, credit.ID)
		if errors.Is(err, holdfast.NotFound) {
			return credit, nil
		}
		if err != nil || !IsWithdrawn(&v) {
			credit.Exists = err == nil
			return credit, err
		}
		refunded = credit.ID.Order
	}
}

// Withdrawal returns the use of the charge that withdraws credit.
func Withdrawal(credit holdfast.TicketID) holdfast.VoucherUseID {
	return holdfast.VoucherUseID(credit.Order)
}

// IsWithdrawn reports whether v is credit that has lost its refund.
func IsWithdrawn(v *holdfast.Voucher) bool {
	return slices.ContainsFunc(v.Charges, func(c holdfast.VoucherCharge) bool { return c.Use == Withdrawal(v.ID) })
}
