package person

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file erases everyone of an event. A purchase can span several dates of a show, and its buyer goes with the last of
// them. The shard decides that as it deletes the buyer, and only then may the keys be destroyed.

// EventRecords is the personal data of one event.
type EventRecords struct {
	Records Records
	// IsComplete is false if there were more than PersonHoldsMax. Erase these, and ask again.
	IsComplete bool

	event   holdfast.EventRef
	orderOf map[Record]holdfast.OrderID // an order of the event, for each buyer who is stored with another date
}

// RecordsOfEvent returns all personal data of an event that still has a key. That includes buyers who came from another date by
// an exchange. It changes nothing.
func RecordsOfEvent(ctx context.Context, c *client.Client, event holdfast.EventRef) (EventRecords, error) {
	found := EventRecords{IsComplete: true, event: event, orderOf: map[Record]holdfast.OrderID{}}
	dates := []holdfast.EventID{event.ID}
	for o, err := range c.Orders(ctx, event) {
		if err != nil {
			return found, err
		}
		buyer := BuyerOf(&o)
		if buyer.Event != event.ID {
			found.orderOf[buyer] = o.ID
		}
		if !slices.Contains(dates, buyer.Event) {
			dates = append(dates, buyer.Event)
		}
	}

	for _, date := range dates {
		holds, isComplete, err := StoreOf(c).PersonHolds(ctx, date)
		if err != nil {
			return found, err
		}
		found.IsComplete = found.IsComplete && isComplete
		for _, hold := range holds {
			if _, hasOrderHere := found.orderOf[Record{date, hold}]; hasOrderHere || date == event.ID {
				found.Records.Add(date, hold)
			}
		}
	}
	return found, nil
}

// DeleteUnneeded has the shard delete the records, except the buyers whom another date still needs. It returns those that are
// deleted, even with an error. The caller must then destroy their keys: until it does, RecordsOfEvent finds them again.
func (all EventRecords) DeleteUnneeded(ctx context.Context, c *client.Client) (deleted Records, failure error) {
	answers := all.Records.Each(func(r Record) error {
		cmd := &command.ErasePerson{Hold: r.Hold, UnlessNeeded: true}
		if order, ok := all.orderOf[r]; ok {
			cmd.Hold = order.Hold()
		}
		return conn.Of(c).Send(ctx, all.event, cmd)
	})
	for i, err := range answers {
		if err == nil {
			deleted = append(deleted, all.Records[i])
		} else if !errors.Is(err, holdfast.BuyerStillNeeded) {
			failure = err
		}
	}
	return deleted, failure
}

// Each calls do for the records, 64 at a time, and returns its result for each of them.
func (all Records) Each(do func(Record) error) []error {
	const concurrency = 64
	var running sync.WaitGroup
	slots := make(chan struct{}, concurrency)
	results := make([]error, len(all))
	for i, r := range all {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			results[i] = do(r)
		})
	}
	running.Wait()
	return results
}
