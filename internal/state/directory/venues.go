package directory

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file stores the venues that organizations have saved.

func init() {
	handle((*Machine).putVenue)
	handle((*Machine).putSeatingPlan)
}

func (r *records) findVenue(slug string) (at int, found bool) {
	return slices.BinarySearchFunc(r.Venues, slug, func(v organization.Venue, slug string) int { return strings.Compare(v.Slug, slug) })
}

func plansBytes(plans ...organization.SavedPlan) (n int) {
	for i := range plans {
		n += len(codec.Append(nil, &plans[i]))
	}
	return n
}

func (m *Machine) putVenue(c *command.PutVenue) holdfast.Outcome {
	r := m.recordsOf(c.Organization)
	r.Venues = slices.Clone(r.Venues)
	at, found := r.findVenue(c.Slug)
	switch deletes := c.Venue == (eventspec.Venue{}); {
	case deletes && !found:
		return holdfast.OK
	case deletes:
		r.PlansBytes -= plansBytes(r.Venues[at].Plans...)
		r.Venues = slices.Delete(r.Venues, at, at+1)
	case found:
		r.Venues[at].Venue = c.Venue
		r.Venues[at].TimeZone = c.TimeZone
	case len(r.Venues) == organization.VenuesMax:
		return holdfast.OrganizationFull
	default:
		r.Venues = slices.Insert(r.Venues, at, organization.Venue{Slug: c.Slug, Venue: c.Venue, TimeZone: c.TimeZone})
	}
	return m.store(r)
}

func (m *Machine) putSeatingPlan(c *command.PutSeatingPlan) holdfast.Outcome {
	r := m.recordsOf(c.Organization)
	at, found := r.findVenue(c.Slug)
	if !found {
		return holdfast.VenueUnknown
	}
	if c.Replaces != "" && !mayReplace(&r.Venues[at], c) {
		return holdfast.PlanChanged
	}
	r.Venues = slices.Clone(r.Venues)
	venue := &r.Venues[at]
	var next []organization.SavedPlan
	if len(c.Plan.Sections) > 0 {
		next = append(next, c.Plan)
	}
	from := len(venue.Plans)
	to := from
	if i := venue.PlanIndex(c.Plan.Name); i >= 0 {
		from = i
		to = i + 1
	}
	r.PlansBytes += plansBytes(next...) - plansBytes(venue.Plans[from:to]...)
	venue.Plans = slices.Concat(venue.Plans[:from], next, venue.Plans[to:])
	if len(venue.Plans) > organization.PlansPerVenueMax || r.PlansBytes > organization.PlansBytesMax {
		return holdfast.OrganizationFull
	}
	return m.store(r)
}

// mayReplace reports whether the venue has the plan that the command expects, or already its result.
func mayReplace(venue *organization.Venue, c *command.PutSeatingPlan) bool {
	stored := organization.NoPlanVersion
	if i := venue.PlanIndex(c.Plan.Name); i >= 0 {
		stored = venue.Plans[i].Version()
	}
	return stored == c.Replaces || stored == c.Plan.Version()
}

// checkVenues verifies one organization's venues, and calls broken for each violated invariant.
func (r *records) checkVenues(broken func(rule, format string, args ...any)) {
	name := r.Public.Organization
	bytes := 0
	for i, v := range r.Venues {
		if i > 0 && r.Venues[i-1].Slug >= v.Slug || len(v.Plans) > organization.PlansPerVenueMax {
			broken(ruleRecords, "the venue %q of %q is out of order, or has too many plans", v.Slug, name)
		}
		bytes += plansBytes(v.Plans...)
	}
	if bytes != r.PlansBytes || bytes > organization.PlansBytesMax || len(r.Venues) > organization.VenuesMax {
		broken(ruleCounters, "%q has %d venues with %d bytes of plans, and the counter says %d", name, len(r.Venues), bytes, r.PlansBytes)
	}
}
