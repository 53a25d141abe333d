package operation

import (
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file has the operations on holds.

func init() {
	handle(organizer.HoldAtBoxOffice, holdAtBoxOffice)
	handle(organizer.ReleaseHold, func(c *Call, in *organizer.ReleaseRequest) (out organizer.ReleasedHold, _ error) {
		id, err := holdfast.ParseHoldID(in.Hold)
		if err != nil {
			return out, apierror.NotFound("hold")
		}
		err = c.Client.Release(c, client.HoldRef{IdempotencyKey: c.key(in.IdempotencyKey), Event: c.Event.EventRef,
			Hold: id, Buyer: id.StaffBuyer()})
		return organizer.ReleasedHold{Hold: in.Hold, State: "released"}, err
	})
}

func holdAtBoxOffice(c *Call, in *organizer.BoxOfficeHoldRequest) (out organizer.Hold, err error) {
	request := client.StaffHoldRequest{IdempotencyKey: c.key(in.IdempotencyKey), Event: c.Event.EventRef,
		Allocation: in.Allocation, PriceTypes: in.PriceTypes}
	if in.Hold != "" {
		request.Hold, err = holdfast.ParseHoldID(in.Hold)
		if err != nil {
			return out, apierror.Invalid("hold", "it is hold_ and 32 hex digits; nothing was changed")
		}
	}
	if len(in.Places) > 0 {
		request.Selections = []client.Selection{client.SeatIndexes(in.Places)}
	}
	request.Selections = append(request.Selections, Selections(&in.Selection)...)
	h, err := c.Client.StaffHold(c, request)
	if err != nil {
		return out, err
	}
	return organizer.Hold{
		Hold:        h.ID.String(),
		Event:       c.Event.ID.String(),
		Seats:       seatsOf(c.Event.Layout, h.Seats),
		Amount:      h.Total(),
		RemainingMs: h.Remaining.Milliseconds(),
	}, nil
}
