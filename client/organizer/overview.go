package organizer

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file has the operations that follow a sale while it runs.

// GetOverview reads the figures of a sale. The shard adds up all orders for it, so ask at most once a second.
var GetOverview = define[EventRef, Overview](Row{Name: "getOverview", Route: "GET /events/{event}/overview",
	Roles: FigureReaders, Command: "event watch",
	Summary: "Read the figures of a sale: seats, revenue, waiting room, drop-outs and alerts"})

// ListSeatChanges returns the changes of seats from a revision on, without gaps. If there are none, it waits for up to
// 10 seconds.
var ListSeatChanges = define[SeatChangesRequest, SeatChangeList](Row{Name: "listSeatChanges",
	Route: "GET /events/{event}/seat-changes", Roles: FigureReaders, Command: "event watch",
	Summary: "Follow the states of seats"})

// SeatChangesRequest says where to go on.
type SeatChangesRequest struct {
	EventRef
	From holdfast.Revision `json:"-" query:"from" help:"the first revision; 0 begins with the states of all seats"`
}

// SeatChangeList has changes of seats, oldest first.
type SeatChangeList struct {
	Items []SeatChanges     `json:"items"`
	Next  holdfast.Revision `json:"next"` // the parameter from of the next request
}

// SeatChanges is what has changed up to a revision of the event.
type SeatChanges struct {
	Revision holdfast.Revision `json:"revision"`
	Index    uint64            `json:"index"`
	Sale     string            `json:"sale"`
	// The state of every seat, by its number. It replaces all earlier changes: at the start, and if those that you have
	// missed are no longer stored.
	States []string    `json:"states,omitempty"`
	Seats  []SeatState `json:"seats,omitempty"`
}

// SeatState is the new state of a seat.
type SeatState struct {
	Seat  holdfast.SeatIndex `json:"seat"`
	State string             `json:"state"` // available, held, paying, sold or blocked
}

// Overview is the summary of a sale that the dashboard and the "event watch" command show. All its numbers come from
// the same revision of the event.
type Overview struct {
	Title     string            `json:"title"`
	Revision  holdfast.Revision `json:"revision"`
	Index     uint64            `json:"index"` // shard log index of these figures
	Status    string            `json:"status"`
	Currency  holdfast.Currency `json:"currency"`
	Orders    int               `json:"orders"`
	Purchases int               `json:"purchases"` // as orders, but a purchase with exchanges or later add-ons counts once
	Available int               `json:"available"` // without those on hold
	OnHold    int               `json:"on_hold"`   // unsold tickets that allocations keep off sale; "held" counts those in baskets
	Blocked   int               `json:"blocked"`
	view.Figures

	Breakdowns []Breakdown   `json:"breakdowns"`
	Sections   []Counts      `json:"sections"`       // in the order of the event file
	Days       []DayCapacity `json:"days,omitempty"` // if the event lists any
	Queue      *QueueFigures `json:"queue,omitempty"`
	Ballot     *Ballot       `json:"ballot,omitempty"` // the current, next or last one
	Funnel     []Count       `json:"funnel"`           // how many people reached each step of the purchase
	Reasons    []Count       `json:"drop_out_reasons"` // why people did not buy, most frequent reason first
	Alerts     []Alert       `json:"alerts"`
}

// Breakdown is a table of sales grouped by tier, price type, sale phase or add-on (such as parking).
type Breakdown struct {
	By     string         `json:"by"`
	Shared bool           `json:"shared,omitempty"` // true if the rows share the same available seats, so their Available counts overlap
	Rows   []BreakdownRow `json:"rows"`
}

// BreakdownRow is one row of a Breakdown.
type BreakdownRow struct {
	view.Group
	Available int `json:"available"`
	// MoneyOnly marks revenue without seats of its own, such as kept fees. With these rows, the revenue adds up.
	MoneyOnly bool `json:"money_only,omitempty"`
}

// Count is a labelled number.
type Count struct {
	Text  string `json:"text"`
	Count int    `json:"count"`
}

// Alert describes a problem and what to do about it.
type Alert struct {
	Title  string   `json:"title"`
	Text   string   `json:"text"`
	Orders []string `json:"orders,omitempty"` // ids of some orders that have the problem
	Group  string   `json:"group,omitempty"`  // the id of a suspicious group: see GetGroup
}

// Capacity returns the number of seats that are not blocked.
func (o *Overview) Capacity() int { return o.Total.Taken() + o.Total.Held + o.OnHold + o.Available }

// QueueFigures describes the waiting room. The shard does not record how long each visitor waited, so rates and times are
// estimated from periodic samples of the queue's counters. A wait begins when the visitor joins or at the draw,
// whichever is later.
type QueueFigures struct {
	Waiting            int    `json:"waiting"`
	Shopping           int    `json:"shopping"`
	Admitted           int    `json:"admitted"`
	AdmittedLastMinute int    `json:"admitted_last_minute"`
	Pace               string `json:"pace"` // what limits admission now

	// Waiting times are 0 if unknown.
	WaitMeanMs     int64 `json:"wait_mean_ms"` // among visitors who have had their turn
	WaitLongestMs  int64 `json:"wait_longest_ms"`
	WaitExpectedMs int64 `json:"wait_expected_ms"` // for a visitor who joins now, at the pace of the last minute
}

// DayCapacity counts the tickets for one day of a festival, passes included.
type DayCapacity struct {
	Name      string `json:"name"`
	Capacity  int    `json:"capacity,omitempty"` // absent if the day has no limit of its own
	Sold      int    `json:"sold"`
	Held      int    `json:"held"`
	Returned  int    `json:"returned,omitempty"` // kept for returned tickets until they are sold again
	Available int    `json:"available"`
}
