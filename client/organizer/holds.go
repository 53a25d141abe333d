package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// HoldAtBoxOffice holds seats past the waiting room, the phases of the sale and the limits for buyers. Sell takes the
// hold. Each call gives the hold its full time again.
var HoldAtBoxOffice = define[BoxOfficeHoldRequest, Hold](Row{Name: "holdAtBoxOffice",
	Route: "POST /events/{event}/box-office-holds", Roles: SeatManagers, Command: "hold box-office",
	Summary: "Hold seats for a customer of the box office, or change such a hold",
	Help:    `The hold passes the waiting room and the limits for buyers. "order sell --hold" sells it.`,
	Example: "holdfast hold box-office hamlet --best 2 --price-type adult,child",
})

// BoxOfficeHoldRequest asks for seats for a customer of the box office.
type BoxOfficeHoldRequest struct {
	EventAction
	// The selected tickets replace those of this hold. Its extras stay, unless they are selected.
	Hold string `json:"hold,omitempty" help:"change this hold instead of making a new one"`
	// Seats and standing places by their numbers, as a hold lists them. They come before the selection.
	Places []holdfast.SeatIndex `json:"places,omitempty" cli:"-"`
	Selection
	PriceTypes []string `json:"price_types,omitempty" cli:"price-type,commas" help:"those of the tickets, in their order"`
}

// HoldRef names a hold.
type HoldRef struct {
	EventRef
	Hold string `json:"-" path:"hold"`
}

// ReleaseHold ends a hold, so that its seats are on sale again.
var ReleaseHold = define[ReleaseRequest, ReleasedHold](Row{Name: "releaseHold",
	Route: "POST /events/{event}/holds/{hold}/release", Roles: SeatManagers, Command: "hold release",
	Summary: "Release a hold, so that its seats are on sale again",
})

// HoldAction names a hold that an operation changes.
type HoldAction struct {
	EventAction
	Hold string `json:"-" path:"hold"`
}

// ReleaseRequest names the hold to release.
type ReleaseRequest struct {
	HoldAction
}

// ReleasedHold is a hold that has ended.
type ReleasedHold struct {
	Hold  string `json:"hold"`
	State string `json:"state"`
}

// Hold is seats that are reserved for a time.
type Hold struct {
	Hold        string         `json:"hold"`
	Event       string         `json:"event"`
	Seats       []Seat         `json:"seats"`
	Amount      holdfast.Money `json:"amount"`
	RemainingMs int64          `json:"remaining_ms"`
}
