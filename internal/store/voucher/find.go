package voucher

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// This file finds voucher shops and vouchers in a cluster.

// Errors of kind holdfast.NotFound.
var (
	ErrNoShop = &holdfast.Error{Kind: holdfast.NotFound, Op: "voucher shop",
		Message: "the organization has no published voucher shop for this currency and payment mode"}
	ErrUnknownCode = &holdfast.Error{Kind: holdfast.NotFound, Op: "voucher", Message: "no voucher has this code"}
)

// Shops returns the voucher shops of an organization, the oldest first. It includes drafts.
func Shops(ctx context.Context, c *client.Client, organization string, opts ...client.ReadOption) ([]holdfast.EventSummary, error) {
	shops, err := c.FindEvents(ctx, holdfast.EventFilter{Organization: organization, VoucherShops: true}, opts...)
	// To a filter, no organization means all of them.
	return slices.DeleteFunc(shops, func(e holdfast.EventSummary) bool { return e.Organization != organization }), err
}

// ShopFor returns the published voucher shop whose vouchers pay for an event, or ErrNoShop. It has the event's organization, currency
// and payment mode.
func ShopFor(ctx context.Context, c *client.Client, event *eventspec.Spec, opts ...client.ReadOption) (holdfast.EventRef, error) {
	shops, err := Shops(ctx, c, event.Organization, opts...)
	if err != nil {
		return holdfast.EventRef{}, err
	}
	for _, shop := range shops {
		if shop.Published && shop.VoucherShop == event.VoucherKind() {
			return shop.EventRef, nil
		}
	}
	return holdfast.EventRef{}, ErrNoShop
}

// Found is the voucher of a code. It may be used up, refunded or expired.
type Found struct {
	Order  holdfast.Order
	Ticket holdfast.Ticket
}

// ID returns the voucher's id.
func (f *Found) ID() holdfast.TicketID { return f.Order.TicketID(f.Ticket) }

// Find returns the voucher of a shop that has the typed code. Its error is ErrUnknownCode if the text is no code, is that of another
// shop, or was replaced. c must be the client of a payment frontend, an operator or a user. Callers limit the attempts of visitors.
func Find(ctx context.Context, c *client.Client, signer *ticketcode.Signer, shop holdfast.EventRef, typed string) (Found, error) {
	code, ok := ParseCode(typed)
	if !ok {
		return Found{}, ErrUnknownCode
	}
	orderCode, number, ok := cipherOf(signer, shop.ID).named(code)
	if !ok {
		return Found{}, ErrUnknownCode
	}
	order, err := conn.Ask(ctx, c, shop, query.OrderByCode, query.OrderCodeRequest{Code: orderCode})
	if errors.Is(err, holdfast.NotFound) {
		return Found{}, ErrUnknownCode
	}
	if err != nil {
		return Found{}, err
	}
	for _, t := range order.Tickets {
		if t.Number == number && CodeOf(signer, &order, t).equals(code) {
			return Found{order, t}, nil
		}
	}
	return Found{}, ErrUnknownCode
}
