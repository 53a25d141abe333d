// Package firstright joins the two halves of a renewal: its target knows which tickets have a first right, and its sources know who
// holds them now. So a transfer, a corrected address and an erasure take effect at once, on whichever shards the events are.
package firstright

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Entitles reports whether the holder of a source's ticket gets a first right for it, and can use that.
func Entitles(t holdfast.Ticket) bool { return t.Valid() && !t.AddOn }

// HolderOf returns the hash of the address of a ticket's holder, which is zero if they have none, and the id of their personal data.
func HolderOf(o *holdfast.Order, t holdfast.Ticket) (holdfast.EmailHash, holdfast.HoldID) {
	if t.Holder.IsZero() {
		return o.EmailHash, o.ID.Hold()
	}
	transfer, _ := o.Transfer(t.Holder)
	return transfer.EmailHash, t.Holder.Hold()
}

// OfAddress returns the rights of the tickets that an address holds now.
func OfAddress(ctx context.Context, c *client.Client, r *holdfast.Renewal, address holdfast.EmailHash) ([]holdfast.Right, error) {
	if address == (holdfast.EmailHash{}) {
		return nil, nil
	}
	var tickets []holdfast.TicketID
	for _, source := range r.Sources {
		for _, asHolder := range []bool{false, true} {
			request := query.OrdersOfRequest{EmailHash: address, AsHolder: asHolder}
			for o, err := range conn.Items(ctx, c, holdfast.EventRef{ID: source}, query.OrdersOf, request) {
				if err != nil {
					return nil, err
				}
				for _, t := range o.Tickets {
					_, isTransferred := o.Transfer(t.Holder) // with AsHolder, the order has only the address's transfers
					if Entitles(t) && (asHolder && isTransferred || !asHolder && t.Holder.IsZero()) {
						tickets = append(tickets, o.TicketID(t))
					}
				}
			}
		}
	}
	return OfTickets(ctx, c, r.Event, tickets)
}

// OfTickets returns the rights that some tickets have in a target.
func OfTickets(ctx context.Context, c *client.Client, target holdfast.EventID, tickets []holdfast.TicketID) (all []holdfast.Right, _ error) {
	for some := range slices.Chunk(tickets, holdfast.RightsPerReadMax) {
		rights, err := conn.Ask(ctx, c, holdfast.EventRef{ID: target}, query.Rights, query.RightsRequest{Tickets: some})
		if err != nil {
			return nil, err
		}
		all = append(all, rights...)
	}
	return all, nil
}

// OpenRenewals returns the open renewals of an organization's published events, from all shards.
func OpenRenewals(ctx context.Context, c *client.Client, organization string) (all []holdfast.Renewal, _ error) {
	parts, err := conn.AskShards(ctx, c, query.OpenRenewals, query.RenewalsRequest{Organization: organization})
	for _, part := range parts {
		all = append(all, part.Answer...)
	}
	return all, err
}
