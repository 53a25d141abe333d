package view

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/sales"
)

// Sales holds all figures for an event's dashboard, consistent as of Event.Revision and Event.LogPosition.
type Sales struct {
	sales.Figures `cbor:"Figures"`
	Event         Event
	Queue         *holdfast.Queue // nil if the event has no queue
	Seats         []sales.Heat    // indexed by holdfast.SeatIndex
}
