package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the JSON forms of an event and of a plan to change it.

// Event is the state of an event and its sale.
type Event struct {
	Event        string             `json:"event"`
	Name         string             `json:"name"`
	Title        string             `json:"title"`
	ShowTitle    string             `json:"show_title,omitempty"` // if the date has its own title
	IsSeason     bool               `json:"is_season,omitempty"`  // it sells one ticket for several dates of its show
	Show         string             `json:"show"`                 // events with the same show are its dates
	Organization string             `json:"organization,omitempty"`
	Shard        holdfast.ShardID   `json:"shard"`
	DoorsAt      *time.Time         `json:"doors_at,omitempty"`
	StartsAt     *time.Time         `json:"starts_at,omitempty"`
	DayOnly      bool               `json:"day_only,omitempty"` // the time is to be announced, and the start is the beginning of the day
	EndsAt       *time.Time         `json:"ends_at,omitempty"`
	TimeZone     string             `json:"time_zone,omitempty"`
	Venue        string             `json:"venue,omitempty"`
	City         string             `json:"city,omitempty"`
	Status       string             `json:"status,omitempty"` // draft, published or cancelled
	Sale         string             `json:"sale"`
	Version      uint32             `json:"version"` // rises with each change of the event file
	Revision     holdfast.Revision  `json:"revision"`
	Index        uint64             `json:"index"`
	Currency     holdfast.Currency  `json:"currency"`
	Holds        int                `json:"holds"`
	Orders       int                `json:"orders"`
	Waitlisted   int                `json:"waitlisted,omitempty"`
	Suspended    bool               `json:"suspended,omitempty"`
	Cancelled    bool               `json:"cancelled,omitempty"`
	Over         bool               `json:"over,omitempty"`
	Total        Counts             `json:"total"` // for the role check-in, all counts of seats and orders are 0
	Sections     []SectionCounts    `json:"sections"`
	Tiers        []TierCounts       `json:"tiers"`
	Allocations  []AllocationCounts `json:"allocations"`
	AddOns       []TierCounts       `json:"add_ons,omitempty"`
	Phases       []Phase            `json:"phases"`
	// Only after applying its file, publishing or opening: why buyers could not pay on this site, if they could not.
	PaymentProblem string `json:"payment_problem,omitempty"`
}

// SectionCounts counts the seats of a section.
type SectionCounts struct {
	Name    string `json:"name"`
	Tier    string `json:"tier"`
	General bool   `json:"general"`
	Counts
}

// TierCounts counts the seats of a tier, or the units of an add-on.
type TierCounts struct {
	Name  string         `json:"name"`
	Price holdfast.Money `json:"price,omitzero"` // missing for the role check-in
	Counts
}

// AllocationCounts counts the seats of an allocation.
type AllocationCounts struct {
	Name string `json:"name"`
	Counts
}

// Phase is a phase of the sale. Times are in UTC.
type Phase struct {
	Name     string     `json:"name"`
	OpensAt  time.Time  `json:"opens_at"`
	ClosesAt *time.Time `json:"closes_at" jsonschema:"nullable"` // null if the phase is open-ended
	Audience string     `json:"audience"`
	Open     bool       `json:"open"`
	// Missing unless the phase is a ballot.
	Ballot *BallotRules `json:"ballot,omitempty"`
}

// Counts holds the number of seats in each state.
type Counts struct {
	Capacity int `json:"capacity"`
	Unsold   int `json:"unsold"` // not held, in payment, sold or blocked
	Held     int `json:"held"`
	Paying   int `json:"paying"`
	Sold     int `json:"sold"`
	Blocked  int `json:"blocked"`
	// How many tickets can still be sold. At a festival that can be fewer than are unsold, because ticket types share their days.
	Available int `json:"available"`
	// Why none is available: sold_out, day_full or day_over. Only the total and the tiers have it.
	Shortage string `json:"shortage,omitempty"`
}

// CountsOf returns the counts with their sum, and what is available of them.
func CountsOf(c holdfast.Counts, available eventspec.Available) Counts {
	return Counts{
		Available: available.Tickets,
		Shortage:  available.Reason.String(),
		Capacity:  c.Available + c.Held + c.Paying + c.Sold + c.Blocked,
		Unsold:    c.Available,
		Held:      c.Held,
		Paying:    c.Paying,
		Sold:      c.Sold,
		Blocked:   c.Blocked,
	}
}

// Plan is what an event file would change.
type Plan struct {
	Name        string       `json:"name"`
	Action      string       `json:"action"` // "create", "change", "none" or "refuse"
	Changes     []Difference `json:"changes"`
	Orders      int          `json:"orders"` // number of existing orders that the change may affect
	Holds       int          `json:"holds"`
	Waiting     int          `json:"waiting"` // visitors in the waiting room
	Field       string       `json:"refused_field,omitempty"`
	Refusal     string       `json:"refusal,omitempty"`
	RefusalCode string       `json:"refusal_code,omitempty"` // the code of the error that applying the file would give
	Seats       []Seat       `json:"seats_in_the_way,omitempty"`
	Reallocated []Seat       `json:"seats_of_buyers_that_change_allocation,omitempty"`
	Impacts     []Impact     `json:"needs_confirmation,omitempty"`
	Warnings    []string     `json:"warnings,omitempty"`
	Version     uint32       `json:"version,omitempty"` // of the event that was planned; send it with the change
	Capacity    int          `json:"capacity"`
	// For the file of a show: what happens to each date, where action can also be "delete". The fields above sum them up.
	Dates []DatePlan `json:"dates,omitempty"`
}

// DatePlan is what the file of a show would do to one date.
type DatePlan struct {
	Name   string `json:"name"`
	Action string `json:"action"`
	// Its own title, its start and its venue in words, as they are afterwards or, for a date that is deleted, before.
	Label    string `json:"label"`
	IsSeason bool   `json:"is_season,omitempty"`
}

// Impact is something that changes for people who have tickets.
type Impact struct {
	Field  string `json:"field"`
	Change string `json:"change"`
	Notice string `json:"notice,omitempty"` // the email and webhook that each order gets
}

func (o Impact) String() string {
	if o.Notice != "" {
		return o.Field + ": " + o.Change + "; every buyer gets an email"
	}
	return o.Field + ": " + o.Change
}

// Difference is a field whose value differs between two versions of an event.
type Difference struct {
	Field  string `json:"field"` // path in the event file, such as tiers[Stalls].price
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}
