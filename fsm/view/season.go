package view

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Game is a date as its season lists it.
type Game struct {
	holdfast.EventRef
	Starts    eventspec.LocalTime
	Cancelled bool `cbor:",omitzero"`
	Open      bool `cbor:",omitzero"` // it has not begun and is not cancelled, so a season ticket that is sold now covers it
}

// GameOf names a season of which a date is a game, and the date's position in it.
type GameOf struct {
	holdfast.EventRef
	Game holdfast.GameIndex `cbor:",omitzero"`
}
