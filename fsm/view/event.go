// Package view has the views that need an event's description: an event as a shard has it now, and its sales figures.
// All other views, such as orders and holds, are in package holdfast.
package view

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Event is an event's configuration (Spec) and current state.
type Event struct {
	holdfast.EventRef
	Sale      holdfast.SaleState
	Over      bool // the event has ended (see eventspec.Spec.EndMs), and so its sale is closed
	Offloaded bool `cbor:",omitzero"` // the event has left the nodes' memory; if it changes, so does Revision
	// Suspended is true after a restore from a backup, until an operator resumes sales. Nothing can be held meanwhile,
	// whatever Sale says. A watch does not report when it changes.
	Suspended bool `cbor:",omitzero"`
	// AccountDisconnected is true while the organizer has disconnected the event's payment account. Nobody can pay online.
	AccountDisconnected bool   `cbor:",omitzero"`
	Version             uint32 // version of Spec; each change increments it
	Revision            holdfast.Revision
	Spec                eventspec.Spec
	// Dates has the ids of all dates of the event's show, its own, drafts and seasons included, in rising order. It is empty if
	// the event is the only date. A watch does not report when it changes.
	Dates []holdfast.EventID `cbor:",omitempty"`
	// Games has those of a season, by holdfast.GameIndex. Its Prices are for the open ones.
	Games []Game `cbor:",omitempty"`
	// Seasons has those of which the event is a game, and SeasonSeats the part of Total that their buyers have.
	Seasons     []GameOf        `cbor:",omitempty"`
	SeasonSeats holdfast.Counts `cbor:",omitzero"`
	// QueueDates has the published dates that share the event's waiting room, first the one that keeps its queue. It is
	// empty if the event shares none, or the queue has not opened. A watch does not report when it changes.
	QueueDates []holdfast.EventID `cbor:",omitempty"`
	// Stock has the counts by tier from which eventspec.DayLimits computes what is left of each day. It is empty unless a
	// day has a capacity.
	Stock []eventspec.TierStock `cbor:",omitempty"`
	// FirstDate is the event with which the show began, or 0 if that is this one. It never changes, even if that event is
	// deleted. Frontends derive buyers' ids from it.
	FirstDate holdfast.EventID `cbor:",omitzero"`
	// Layout converts between SeatIndex and the names of sections, rows and seats. The client builds it from Spec and
	// GrowthSteps, the order in which units were added.
	Layout      *eventspec.Layout `cbor:"-"`
	GrowthSteps []eventspec.Growth
	Total       holdfast.Counts // tickets only; add-ons such as parking appear in Sections and Tiers
	// Seat counts for each section, tier and allocation (pool of reserved seats), in the same order as in Spec.
	// Allocations has an additional first element for the seats on public sale. No count includes removed seats.
	Sections, Tiers, Allocations []holdfast.Counts
	// Available says how many tickets can still be sold, allocations included. At a festival that can be fewer than the unsold
	// units of the counts, which always add up to the capacity. AvailableByAllocation is ordered like Allocations.
	Available             eventspec.Availability
	AvailableByAllocation []int
	Prices                []int64 // current prices for new holds; use the Price method to look one up
	FullPrices            []int64 // the same with fees and tax; use the FullPrice method
	// MoreTicketsAt is when a later phase, or the release of an allocation, next puts unsold tickets on public sale that
	// are not on it now. It is zero if that never happens. An event is not sold out while it is set.
	MoreTicketsAt time.Time              `cbor:",omitzero"`
	Holds, Orders int                    // Holds counts those that are not sold
	Waitlisted    int                    // number of people on the waitlist
	Queue         *holdfast.QueueSummary // nil if the event has no queue
	LogPosition   holdfast.LogPosition   `cbor:"-"`
	// PaymentAccounts lists the payment provider accounts for which a frontend is processing payments. Only the leader
	// knows them, so the list may be empty with AllowStale. A user sees only those of their organization and of this event.
	PaymentAccounts []holdfast.PaymentAccount
}

// IsPast reports whether the event is over or cancelled.
func (e *Event) IsPast() bool { return e.Over || e.Spec.Status == eventspec.StatusCancelled }

// OnHold returns how many of the available tickets the allocations keep off sale at a Unix time in milliseconds.
func (e *Event) OnHold(nowMs int64) (tickets int) {
	for a, available := range e.AvailableByAllocation {
		if e.Spec.IsOnHold(holdfast.AllocationIndex(a), nowMs) {
			tickets += available
		}
	}
	return min(tickets, e.Available.Total.Tickets) // at a festival, the allocations share the room of its days
}

// CodesHidden reports whether Spec lacks promotion codes or invited addresses, because the caller's role may not see them.
// Such a Spec is not valid, so that it cannot replace the whole one by mistake.
func (e *Event) CodesHidden() bool {
	return e.Spec.PaymentRules.Promo(holdfast.PromoCode{}) != nil || slices.ContainsFunc(e.Spec.Phases,
		func(p eventspec.Phase) bool { return p.Audience == eventspec.ForAddresses && len(p.Addresses) == 0 })
}

// Price returns the current price for a tier and a price type (such as "child"), in minor currency units and without
// fees or tax.
func (e *Event) Price(tier holdfast.TierIndex, kind holdfast.PriceTypeIndex) int64 {
	return e.Prices[int(tier)*e.Spec.PriceTypes()+int(kind)]
}

// PriceStep returns the special pricing, such as an early-bird price, that currently applies to a tier. It returns nil
// if the tier has its normal prices.
func (e *Event) PriceStep(tier holdfast.TierIndex) *eventspec.PriceStep {
	types := e.Spec.PriceTypes()
	now := e.Prices[int(tier)*types:][:types]
	normal := e.Spec.NormalPrices()[int(tier)*types:][:types]
	for i := range e.Spec.Prices.Steps {
		if step := &e.Spec.Prices.Steps[i]; step.Tier.Index() == tier && slices.Equal(step.TypeMinor, now) &&
			!slices.Equal(now, normal) {
			return step
		}
	}
	return nil
}

// FullPrice returns the total for an order of one ticket, including all fees and tax. This is the price to show to
// visitors before checkout, as the law of several countries requires. If the tier is an add-on such as parking,
// FullPrice returns the cost of adding one to an order.
func (e *Event) FullPrice(tier holdfast.TierIndex, kind holdfast.PriceTypeIndex) holdfast.Money {
	return holdfast.Money{AmountMinor: e.FullPrices[int(tier)*e.Spec.PriceTypes()+int(kind)], Currency: e.Spec.Currency}
}

// WithoutOrderFee returns a shallow copy of the event whose full prices leave out the fee per order. They are the regular prices
// in an exchange, which does not charge that fee again.
func (e *Event) WithoutOrderFee() *Event {
	without := *e
	without.Spec.PaymentRules.FeePerOrderMinor = 0
	without.FullPrices = make([]int64, len(e.Prices))
	for i, price := range e.Prices {
		without.FullPrices[i] = without.Spec.FullPrice(holdfast.TierIndex(i/e.Spec.PriceTypes()), price)
	}
	return &without
}

// AvailableIn returns how many tickets of a section can still be sold.
func (e *Event) AvailableIn(section holdfast.SectionIndex) int {
	return e.Available.InSection(&e.Spec.Sections[section], e.Sections[section].Available)
}
