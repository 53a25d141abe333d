package person

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// EventsOf returns the events in which an address has bought or was sent a ticket, the newest first, from the shards'
// indexes. It reads no event. Very rarely, an event of the list does not have the address. If q names no organization,
// it asks with the address's hash in each one that has orders.
func (v *Vault) EventsOf(ctx context.Context, c *client.Client, mail email.Address, q query.EventsRequest,
	opts ...conn.ReadOption) (events []query.EventWithOrders, err error) {
	if mail.IsZero() {
		return nil, errNoAddress
	}
	organizations := []string{q.Organization}
	if q.Organization == "" {
		if organizations, err = Sellers(ctx, c, opts...); err != nil {
			return nil, err
		}
	}
	for some := range slices.Chunk(organizations, query.EmailHashesMax) {
		request := query.AddressRequest{EventsRequest: q}
		for _, organization := range some {
			request.EmailHashes = append(request.EmailHashes, v.EmailHash(organization, mail))
		}
		requestBefore := func(id holdfast.EventID) query.AddressRequest {
			request.Before = cmp.Or(id, q.Before)
			return request
		}
		for e, err := range conn.EventsWithOrders(ctx, c, query.EventsOfAddress, requestBefore, opts...) {
			if err != nil {
				return nil, err
			}
			events = append(events, e)
		}
	}
	slices.SortFunc(events, func(a, b query.EventWithOrders) int { return cmp.Compare(b.ID, a.ID) })
	return slices.Compact(events), nil
}

// EventsToErase returns the events in which FindByEmail may find an address, sorted by id: those of EventsOf, and all that
// are not offloaded, because open holds and waitlists are in no index. An empty organization stands for all.
func (v *Vault) EventsToErase(ctx context.Context, c *client.Client, mail email.Address, organization string) (
	events []holdfast.EventRef, _ error,
) {
	// In this order, an event that is offloaded between the two reads is in both.
	inMemory, err := c.FindEvents(ctx, holdfast.EventFilter{Organization: organization, InMemory: true})
	if err != nil {
		return nil, err
	}
	indexed, err := v.EventsOf(ctx, c, mail, query.EventsRequest{Organization: organization})
	if err != nil {
		return nil, err
	}
	for _, e := range inMemory {
		events = append(events, e.EventRef)
	}
	for _, e := range indexed {
		events = append(events, e.Ref())
	}
	slices.SortFunc(events, func(a, b holdfast.EventRef) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(events, func(a, b holdfast.EventRef) bool { return a.ID == b.ID }), nil
}

// Sellers returns the organizations that have had orders.
func Sellers(ctx context.Context, c *client.Client, opts ...conn.ReadOption) (all []string, _ error) {
	parts, err := conn.AskShards(ctx, c, query.Sellers, query.None{}, opts...)
	for _, part := range parts {
		all = append(all, part.Answer...)
	}
	slices.Sort(all)
	return slices.Compact(all), err
}

// emailHashIn is EmailHash for the organization of an event.
func (v *Vault) emailHashIn(ctx context.Context, c *client.Client, event holdfast.EventRef, mail email.Address) (
	holdfast.EmailHash, error,
) {
	e, err := c.Event(ctx, event)
	return v.EmailHash(e.Spec.Organization, mail), err
}
