package person

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file decides whose data goes when everyone of an event is erased. A purchase can span several dates of a show, and
// its buyer goes with the last of them.

// EventRecords is the personal data of one event.
type EventRecords struct {
	ToErase Records
	// Kept counts the buyers whom another date still needs. They are among the records to erase of that date.
	Kept int
	// IsComplete is false if there were more than PersonHoldsMax. Erase these, and ask again.
	IsComplete bool
}

// RecordsOfEvent returns all personal data of an event that still has a key. That includes buyers who came from another date by
// an exchange. It excludes those with a ticket or a pending change for a date that starts later or is still to come.
func RecordsOfEvent(ctx context.Context, c *client.Client, event holdfast.EventRef) (found EventRecords, _ error) {
	r := retention{client: c, erased: event, dates: map[holdfast.EventID]*view.Event{}}
	isNeeded := map[Record]bool{} // by the buyers of purchases with several orders
	events := []holdfast.EventID{event.ID}
	for o, err := range c.Orders(ctx, event) {
		if err != nil {
			return found, err
		}
		buyer := BuyerOf(&o)
		if isNeeded[buyer] || len(o.Links) == 0 {
			continue
		}
		if isNeeded[buyer], err = r.isNeededElsewhere(ctx, o.Links); err != nil {
			return found, err
		}
		if !slices.Contains(events, buyer.Event) {
			events = append(events, buyer.Event)
		}
	}

	found.IsComplete = true
	for _, id := range events {
		holds, isComplete, err := StoreOf(c).PersonHolds(ctx, id)
		if err != nil {
			return found, err
		}
		found.IsComplete = found.IsComplete && isComplete
		for _, hold := range holds {
			switch needed, hasOrderHere := isNeeded[Record{id, hold}]; {
			case needed:
				found.Kept++
			case hasOrderHere || id == event.ID:
				found.ToErase.Add(id, hold)
			}
		}
	}
	return found, nil
}

// retention compares the dates of a show with the one that is being erased. It reads each date once.
type retention struct {
	client *client.Client
	erased holdfast.EventRef
	dates  map[holdfast.EventID]*view.Event
}

func (r *retention) date(ctx context.Context, id holdfast.EventID) (*view.Event, error) {
	if r.dates[id] == nil {
		e, err := r.client.Event(ctx, holdfast.EventRef{ID: id, Shard: r.erased.Shard})
		if err != nil {
			return nil, err
		}
		r.dates[id] = &e
	}
	return r.dates[id], nil
}

// isNeededElsewhere reports whether one of these linked orders keeps its purchase's buyer. A date that is earlier and past keeps
// no one, because it may have been erased already.
func (r *retention) isNeededElsewhere(ctx context.Context, links []holdfast.OrderLink) (bool, error) {
	erased, err := r.date(ctx, r.erased.ID)
	if err != nil {
		return false, err
	}
	for _, link := range links {
		other, err := r.date(ctx, link.Event)
		if err != nil {
			return false, err
		}
		isLater := other.Spec.Details.Starts.UnixMs > erased.Spec.Details.Starts.UnixMs
		if other == erased || other.IsPast() && !isLater {
			continue
		}
		if link.Relation == holdfast.PendingChange {
			return true, nil
		}
		o, err := r.client.GetOrder(ctx, other.EventRef, link.Order)
		if err != nil {
			return false, err
		}
		// The buyer is emailed about a refund until it is paid.
		awaitsRefund := o.Status == holdfast.StatusRefundPending ||
			slices.ContainsFunc(o.Refunds, func(r holdfast.Refund) bool { return r.State.CanBePaidOut() })
		if awaitsRefund || slices.ContainsFunc(o.Tickets, func(t holdfast.Ticket) bool { return !t.Ended }) {
			return true, nil
		}
	}
	return false, nil
}
