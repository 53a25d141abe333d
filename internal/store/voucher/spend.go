package voucher

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// IDFor returns the voucher that has a typed code, among those that can pay for an event. The error is of kind holdfast.NotFound if
// there is none, as for the code of another organization, currency or mode.
func IDFor(ctx context.Context, c *client.Client, signer *ticketcode.Signer, event *eventspec.Spec, typed string) (holdfast.TicketID, error) {
	shop, err := ShopFor(ctx, c, event)
	if err != nil {
		return holdfast.TicketID{}, err
	}
	found, err := Find(ctx, c, signer, shop, typed)
	if err != nil {
		return holdfast.TicketID{}, err
	}
	return found.ID(), nil
}
