package view

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Game is a date as its season lists it.
type Game struct {
	holdfast.EventRef
	Title       string `cbor:",omitzero"` // its own; empty if it has the show's
	Starts      eventspec.LocalTime
	Doors, Ends eventspec.LocalTime `cbor:",omitzero"`
	// Venue and TimeZone are zero if they are the season's.
	Venue     eventspec.Venue `cbor:",omitzero"`
	TimeZone  string          `cbor:",omitzero"`
	Cancelled bool            `cbor:",omitzero"`
	Open      bool            `cbor:",omitzero"` // it has not begun and is not cancelled, so a season ticket that is sold now covers it
}

// NewGame returns what a season lists of a date's description. Open is for the caller to set.
func NewGame(ref holdfast.EventRef, date, season *eventspec.Spec) Game {
	d := &date.Details
	game := Game{EventRef: ref, Title: date.OwnTitle(), Starts: d.Starts, Doors: d.Doors, Ends: d.Ends,
		Cancelled: date.Status == eventspec.StatusCancelled}
	if d.Venue != season.Details.Venue {
		game.Venue = d.Venue
	}
	if date.TimeZone.Name != season.TimeZone.Name {
		game.TimeZone = date.TimeZone.Name
	}
	return game
}

// GameOf names a season of which a date is a game, and the date's position in it.
type GameOf struct {
	holdfast.EventRef
	Game holdfast.GameIndex `cbor:",omitzero"`
}
