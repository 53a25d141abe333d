package voucher

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file lets the credit of a purchase follow a correction of its buyer's email address.

// ReaddressCredit gives the buyer's current address, and a new code, to each credit of an order's purchase that has their previous
// address, or one of earlier. Credit that staff have given to someone else stays there. It is safe to repeat.
//
// Call it after the new address is stored, and after credit is issued. If both happen at once, one of the calls then sees the other's
// result. c must be the client of a payment frontend or an operator.
func ReaddressCredit(ctx context.Context, c *client.Client, vault *person.Vault, spec *eventspec.Spec, order holdfast.OrderID,
	earlier ...email.Address,
) error {
	event := holdfast.EventRef{ID: order.Event()}
	buyer, _, err := vault.Lookup(ctx, person.StoreOf(c), event, order.Hold())
	if err != nil || buyer.PreviousEmail.IsZero() {
		return err
	}
	purchase, err := c.GetPurchase(ctx, event, order)
	refunds := slices.DeleteFunc(purchase.Refunds(), func(r holdfast.PurchaseRefund) bool { return r.Method != holdfast.ByVoucher })
	if err != nil || len(refunds) == 0 {
		return err
	}
	shop, err := ShopFor(ctx, c, spec)
	if errors.Is(err, holdfast.NotFound) { // the credit waits for a shop
		return nil
	} else if err != nil {
		return err
	}

	change := addressChange{client: c, vault: vault, shop: shop, to: buyer.Email, hash: vault.EmailHash(spec.Organization, buyer.Email),
		from: append([]email.Address{buyer.PreviousEmail}, earlier...)}
	for _, refund := range refunds {
		credit, err := CreditOf(ctx, c, shop.ID, refund.Order, refund.Number)
		if err == nil && credit.Exists {
			err = change.apply(ctx, credit.ID.Order)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

type addressChange struct {
	client *client.Client
	vault  *person.Vault
	shop   holdfast.EventRef
	from   []email.Address
	to     email.Address
	hash   holdfast.EmailHash // of to
}

// apply stores the address, and then its hash, which ends the old code. A retry goes on between the two.
func (a *addressChange) apply(ctx context.Context, credit holdfast.OrderID) error {
	holder, _, err := a.vault.Lookup(ctx, person.StoreOf(a.client), a.shop, credit.Hold())
	if err != nil || holder.Email.IsZero() {
		return err
	}
	if holder.Email != a.to {
		if !slices.Contains(a.from, holder.Email) {
			return nil
		}
		if _, err := a.vault.ChangeEmail(ctx, a.client, a.shop, credit, a.to); err != nil {
			return err
		}
	}
	o, err := a.client.GetOrder(ctx, a.shop, credit)
	if err != nil || o.EmailHash == a.hash {
		return err
	}
	return a.client.EmailOrder(ctx, a.shop, credit, a.hash)
}
