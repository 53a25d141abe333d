package operation

import (
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// withSeatLabels adds to a refusal the names of its seats, which callers know only by their numbers otherwise. It returns
// other errors, and nil, as they are.
func (c *Call) withSeatLabels(err error) error {
	refusal, ok := errors.AsType[*holdfast.Refusal](err)
	if !ok || c.Event == nil || c.Event.Layout == nil || len(refusal.Unavailable)+len(refusal.Alternatives) == 0 {
		return err
	}
	labels := map[holdfast.SeatIndex]string{}
	for _, seat := range slices.Concat(refusal.Unavailable, refusal.Alternatives) {
		labels[seat] = c.Event.Layout.Label(seat)
	}
	return &organizer.SeatsError{Err: err, Labels: labels}
}
