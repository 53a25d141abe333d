package view

import "github.com/holdfast-db/holdfast/fsm/eventspec"

// Show is the stored record of an event's show. It is zero if the show has none: an event that was described by itself
// needs no record, because it overrides nothing.
type Show struct {
	// Version rises with every change of what the record says.
	Version uint32
	// Show has the dates that follow the record, ordered by their start. A date with a description of its own is not among them.
	eventspec.Show
}
