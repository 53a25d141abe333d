package convert

import (
	"context"
	"encoding/json"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/pace"
	"github.com/holdfast-db/holdfast/internal/timezone"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Sales computes an event's sales figures. The arguments e and view must have been read at the same log index.
func Sales(e EventView, view *fsm.StateView, at *api.LogPosition) (*api.SalesFigures, error) {
	layout, err := eventspec.NewLayout(e.Spec, e.GrowthSteps)
	if err != nil {
		return nil, err
	}
	minute, day := int64(-1), ""
	// pacer.Step sleeps now and then, so that this long computation leaves CPU time for ticket sales. It stops sleeping
	// after 5 s, because the client times out after 10 s.
	pacer := pace.Pacer{Limit: 5 * time.Second}
	// The callback returns the local date of a sale. It caches the result for the latest minute.
	tally := view.Sales(e.ID, layout, func(ms int64) string {
		pacer.Step()
		if ms/60_000 != minute {
			minute, day = ms/60_000, timezone.In(ms, e.Spec.TimeZone.Name).Format(time.DateOnly)
		}
		return day
	})
	answer := &api.SalesFigures{Event: Event(e, at), Seats: tally.Seats}
	if e.Queue != nil {
		answer.Queue = Queue(e.Queue)
		answer.Queue.LogPosition = at
	}
	answer.Figures, err = json.Marshal(tally.Figures)
	return answer, err
}

// ReportPages sends the orders of an event, with their personal data if req asks for it, until ctx ends.
func ReportPages(ctx context.Context, view *fsm.StateView, req *api.ReportOrdersRequest, at *api.LogPosition,
	send func(*api.ReportPage) error) error {
	var personOf func(holdfast.HoldID) []byte
	var pagePacer, lookupPacer pace.Pacer
	if req.GetPersons() {
		personOf = view.Persons(lookupPacer.Step)
	}
	return Orders(view, &api.OrdersRequest{Event: req.GetEvent()}, at, func(orders *api.OrderPage) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		pagePacer.Step()
		// The pacer pauses the lookup of personal data, to leave CPU time for ticket sales. Each page gets a new pacer
		// that pauses for at most one second, because the client waits only 3 s for a page.
		lookupPacer = pace.Pacer{Limit: time.Second}
		if personOf == nil {
			return send(&api.ReportPage{Page: orders})
		}
		// Split the page by size, because one buyer's personal data can take up to 16 KiB.
		const personBytesPerPage = 1 << 20
		for rest := orders.GetOrders(); len(rest) > 0; {
			page, n := &api.ReportPage{}, 0
			for size := 0; n < len(rest) && size < personBytesPerPage; n++ {
				page.Persons = append(page.Persons, personOf(holdfast.HoldID(rest[n].GetId())))
				size += len(page.Persons[n])
			}
			page.Page, rest = &api.OrderPage{LogPosition: at, Orders: rest[:n]}, rest[n:]
			if err := send(page); err != nil {
				return err
			}
		}
		return nil
	})
}

// PersonKeys fetches several encryption keys for buyers' personal data from one member's key store.
func PersonKeys(ctx context.Context, store api.PersonsServer,
	q *api.PersonKeysRequest) (*api.PersonKeysResponse, error) {
	const keysMax = 1000
	if len(q.GetKeys()) > keysMax {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Field: "keys", Message: "at most 1,000 keys at once"}
	}
	answer := &api.PersonKeysResponse{}
	for _, wanted := range q.GetKeys() {
		key, err := store.Get(ctx, wanted)
		if err != nil {
			return nil, err
		}
		answer.Keys = append(answer.Keys, key)
	}
	return answer, nil
}
