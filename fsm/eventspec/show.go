package eventspec

import "cmp"

// DatesMax limits the dates of a show. A hold with a limit per person or a code looks at each of them.
const DatesMax = 200

// ShowKey identifies a show. The events that have the same key are its dates. An event's key never changes.
type ShowKey struct{ Organization, Name string }

// ShowName returns the name of the event's show. Without Details.Show it is the event's own name, so that any event can
// get further dates.
func (s *Spec) ShowName() string { return cmp.Or(s.Details.Show, s.Name) }

// ShowKey returns the key of the event's show.
func (s *Spec) ShowKey() ShowKey { return ShowKey{s.Organization, s.ShowName()} }

// Date has what one date of a show does not share with another: see Spec.OnDate.
type Date struct {
	Name   string    `cbor:"1,keyasint,omitzero"`
	Doors  LocalTime `cbor:"2,keyasint,omitzero"`
	Starts LocalTime `cbor:"3,keyasint,omitzero"`
	Ends   LocalTime `cbor:"4,keyasint,omitzero"`
	Venue  Venue     `cbor:"5,keyasint,omitzero"`
	// These are empty if they are the other date's.
	Allocations []Allocation `cbor:"6,keyasint,omitempty"`
	Tiers       []Tier       `cbor:"7,keyasint,omitempty"`
	PriceTypes  []PriceType  `cbor:"8,keyasint,omitempty"`
}

// DateOf is the inverse of OnDate, for a date that differs from s in no more than a Date can say.
func (s *Spec) DateOf(other *Spec) Date {
	details := &other.Details
	d := Date{Name: other.Name, Doors: details.Doors, Starts: details.Starts, Ends: details.Ends, Venue: details.Venue}
	if !Equal(s.Allocations, other.Allocations) {
		d.Allocations = other.Allocations
	}
	if !Equal(s.Tiers, other.Tiers) || !Equal(s.Prices.Types, other.Prices.Types) {
		d.Tiers = other.Tiers
		d.PriceTypes = other.Prices.Types
	}
	return d
}

// OnDate returns the description of another date of the show. It shares memory with s and d.
func (s Spec) OnDate(d *Date) Spec {
	s.Name = d.Name
	s.Details.Doors = d.Doors
	s.Details.Starts = d.Starts
	s.Details.Ends = d.Ends
	s.Details.Venue = d.Venue
	if len(d.Allocations) > 0 {
		s.Allocations = d.Allocations
	}
	if len(d.Tiers) > 0 {
		s.Tiers = d.Tiers
		s.Prices.Types = d.PriceTypes
	}
	return s
}
