package view

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Sales holds all figures for an event's dashboard, consistent as of Event.Revision and Event.LogPosition.
type Sales struct {
	Figures `cbor:"Figures"`
	Event   Event
	Queue   *holdfast.Queue // nil if the event has no queue
	Seats   []Heat          // indexed by holdfast.SeatIndex
}
