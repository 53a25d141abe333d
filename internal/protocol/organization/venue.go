package organization

import (
	"encoding/hex"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// Limits of an organization's saved venues.
const (
	VenuesMax        = 200
	PlansPerVenueMax = 16
	PlansBytesMax    = 16 << 20 // of all its plans, encoded
)

// Venue is a venue that an organization has saved. A date that picks it gets a copy.
type Venue struct {
	Slug     string          `cbor:"1,keyasint,omitzero"` // identifies it within the organization
	Venue    eventspec.Venue `cbor:"2,keyasint,omitzero"`
	TimeZone string          `cbor:"3,keyasint,omitzero"`  // IANA name
	Plans    []SavedPlan     `cbor:"4,keyasint,omitempty"` // oldest first
}

// PlanIndex returns the index of the plan with this name, or -1.
func (v *Venue) PlanIndex(name string) int {
	return slices.IndexFunc(v.Plans, func(p SavedPlan) bool { return p.Name == name })
}

// SavedPlan is a seating plan of a saved venue. It names its price categories, and has no prices.
type SavedPlan struct {
	Name     string              `cbor:"1,keyasint,omitzero"`
	Tiers    []string            `cbor:"2,keyasint,omitempty"`
	Sections []eventspec.Section `cbor:"3,keyasint,omitempty"`
	Shapes   []eventspec.Shape   `cbor:"4,keyasint,omitempty"`
}

// NewSavedPlan returns the seats of a spec as it is written, with the tiers that they use. It shares memory with the spec.
func NewSavedPlan(name string, s *eventspec.Spec) SavedPlan {
	show := eventspec.Show{Spec: eventspec.Spec{Tiers: s.Tiers, Sections: s.Plan().Sections}}
	seats := show.Event(&eventspec.Date{})
	p := SavedPlan{Name: name, Sections: seats.Sections, Shapes: s.Shapes}
	for _, t := range seats.Tiers {
		p.Tiers = append(p.Tiers, t.Name)
	}
	return p
}

// Spec returns a free event with the seats of a valid plan. It shares memory with p.
func (p *SavedPlan) Spec() eventspec.Spec {
	return p.withoutSeats().WithPlan(&eventspec.SeatingPlan{Sections: p.Sections, Shapes: p.Shapes})
}

func (p *SavedPlan) withoutSeats() *eventspec.Spec {
	s := &eventspec.Spec{Name: "plan", Currency: "eur"}
	for _, name := range p.Tiers {
		s.Tiers = append(s.Tiers, eventspec.Tier{Name: name})
	}
	return s
}

// Validate checks the plan as the seats of an event. The error names the invalid field.
func (p *SavedPlan) Validate() error {
	return (&eventspec.SeatingPlan{Sections: p.Sections, Shapes: p.Shapes}).ValidateFor(p.withoutSeats())
}

// NoPlanVersion is the version of a plan that is not saved.
const NoPlanVersion = "none"

// Version identifies the seats, shapes and tiers of a plan.
func (p SavedPlan) Version() string {
	p.Name = ""
	sum := hashdomain.SeatingPlanVersion.Sum(codec.Append(nil, &p))
	return hex.EncodeToString(sum[:12])
}

// Capacity returns the number of seats and general-admission tickets.
func (p *SavedPlan) Capacity() int { return (&eventspec.Spec{Sections: p.Sections}).Units() }

// VenueSummary is a saved venue in a list, without the seats of its plans.
type VenueSummary struct {
	Slug     string
	Venue    eventspec.Venue
	TimeZone string
	Plans    []PlanSummary
}

// PlanSummary describes a SavedPlan.
type PlanSummary struct {
	Name     string
	Tiers    []string
	Capacity int
}

// Summary returns the venue for a list.
func (v *Venue) Summary() VenueSummary {
	s := VenueSummary{Slug: v.Slug, Venue: v.Venue, TimeZone: v.TimeZone}
	for i := range v.Plans {
		s.Plans = append(s.Plans, PlanSummary{Name: v.Plans[i].Name, Tiers: v.Plans[i].Tiers, Capacity: v.Plans[i].Capacity()})
	}
	return s
}
