package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file has the commands for an organization's saved venues. Events have copies, so neither changes an event.

// PutVenue saves a venue, or changes its details and keeps its seating plans. With a zero Venue, it deletes the venue and
// its plans. It is safe to repeat.
type PutVenue struct {
	Header       `cbor:"-"`
	Organization string          `cbor:"1,keyasint,omitzero"`
	Slug         string          `cbor:"2,keyasint,omitzero" audit:"venue"`
	Venue        eventspec.Venue `cbor:"3,keyasint,omitzero"`
	TimeZone     string          `cbor:"4,keyasint,omitzero"`
}

var _ = declare[PutVenue](98, "put_venue", owners, directory|audited|needsOwner)

func (c *PutVenue) organizationName() string { return c.Organization }

func (c *PutVenue) Validate() error {
	err := cmp.Or(validOrganization(c.Organization), validSlug("venue", c.Slug))
	if err != nil || c.Venue == (eventspec.Venue{}) && c.TimeZone == "" {
		return err
	}
	return cmp.Or(validLabel("name", c.Venue.Name, 1, eventspec.DetailMax), validLabel("city", c.Venue.City, 0, eventspec.DetailMax),
		validLabel("address", c.Venue.Address, 0, eventspec.DetailMax), validText("time_zone", c.TimeZone, 1, holdfast.NameBytesMax))
}

// PutSeatingPlan adds a plan to a saved venue, or replaces the one of its name. A plan without sections is deleted. It is
// refused with holdfast.VenueUnknown if the venue is not saved, and is safe to repeat.
type PutSeatingPlan struct {
	Header       `cbor:"-"`
	Organization string                 `cbor:"1,keyasint,omitzero"`
	Slug         string                 `cbor:"2,keyasint,omitzero" audit:"venue"`
	Plan         organization.SavedPlan `cbor:"3,keyasint"`
	// Replaces, if set, is the SavedPlan.Version that the sender has changed, or organization.NoPlanVersion. The command is
	// refused with holdfast.PlanChanged if the venue has another.
	Replaces string `cbor:"4,keyasint,omitzero"`
}

var _ = declare[PutSeatingPlan](99, "put_seating_plan", owners, directory|long|audited|needsOwner)

func (c *PutSeatingPlan) organizationName() string { return c.Organization }

func (c *PutSeatingPlan) Validate() error {
	err := cmp.Or(validOrganization(c.Organization), validSlug("venue", c.Slug),
		validLabel("plan", c.Plan.Name, 1, holdfast.LabelMax), validLabel("version", c.Replaces, 0, holdfast.LabelMax))
	if err != nil || len(c.Plan.Sections) == 0 {
		return err
	}
	return c.Plan.Validate()
}

// AuditValues leaves out the seats.
func (c *PutSeatingPlan) AuditValues() map[string]any {
	return map[string]any{"organization": c.Organization, "venue": c.Slug, "plan": c.Plan.Name, "capacity": c.Plan.Capacity()}
}
