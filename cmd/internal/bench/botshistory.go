package bench

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/cmd/internal/bots"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file turns a sale of "bench bots" into a presale for earlier attendees.

// botsKnownAccounts is how many of a script's accounts have a history.
const botsKnownAccounts = 5

// reserveForAttendees gives the event one phase, whose waiting room or ballot is open for entryTime.
func reserveForAttendees(spec *eventspec.Spec, entryTime time.Duration) {
	if len(spec.Phases) == 0 {
		spec.Phases = []eventspec.Phase{{Name: "Presale", WaitingRoom: true,
			Opens: eventspec.LocalTime{UnixMs: time.Now().Add(entryTime).UnixMilli()}}}
	}
	spec.Queue.Enabled = true // it has the identity, also for a ballot
	spec.Queue.Identity = eventspec.ByLink
	spec.Phases[0].Audience = eventspec.ForAttendees
	spec.Phases[0].AttendedBefore = time.Now().AddDate(0, 0, 2).Format(time.DateOnly)
}

// sellEarlierEvent gives all fans, and the script's first accounts, a ticket for an event that has begun.
func (r *botsRun) sellEarlierEvent(ctx context.Context) error {
	secrets, err := r.shop.Secrets()
	if err != nil {
		return err
	}
	vault := person.NewVault(person.NewMasterKeys(secrets.Set), person.StoreOf(r.client))
	var addresses []string
	for n := range r.fans * 3 / 2 {
		addresses = append(addresses, bots.FanAddress(n+1))
	}
	for n := range botsKnownAccounts {
		addresses = append(addresses, bots.ScriptAddress(n+1, bots.ScriptDomain))
	}
	spec := eventspec.Spec{Name: "semi-final", Currency: "eur", Tiers: []eventspec.Tier{{Name: "A", PriceMinor: 1000}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: uint32(len(addresses))}}}
	spec.Details.Starts.UnixMs = time.Now().Add(-time.Minute).UnixMilli()
	e, err := eventplan.Put(ctx, r.client, spec)
	if err != nil {
		return err
	}
	if err := conn.Of(r.client).Send(ctx, e.EventRef, &command.SetSale{State: holdfast.SaleOpen}); err != nil {
		return err
	}
	for _, address := range addresses {
		hold, err := r.client.Hold(ctx, client.HoldRequest{Event: e.EventRef, Buyer: holdfast.BuyerOf(address),
			Selections: []client.Selection{client.General{Section: "Floor", Count: 1}}})
		if err != nil {
			return err
		}
		_, err = r.client.Sell(ctx, client.SellRequest{Event: e.EventRef, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice, Amount: hold.Amount,
			EmailHash: vault.EmailHash("", email.MustParse(address))})
		if err != nil {
			return err
		}
	}
	return nil
}
