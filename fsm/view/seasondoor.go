package view

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// SeasonsAtDoor returns the seasons whose tickets the event's door knows. A draft has none.
func (e *Event) SeasonsAtDoor() (seasons []holdfast.EventRef) {
	if e.Spec.Status == eventspec.StatusDraft {
		return nil
	}
	for _, season := range e.Seasons {
		seasons = append(seasons, season.EventRef)
	}
	return seasons
}
