package operation

// This file has the operations on an organization's saved venues.

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

func init() {
	handleOrganization(organizer.ListVenues, func(c *Call, _ *organizer.None) (organizer.VenueList, error) {
		all, err := c.venues("")
		return organizer.VenueList{Items: all}, err
	})
	handleOrganization(organizer.GetVenue, func(c *Call, in *organizer.VenueRef) (organizer.Venue, error) {
		return c.venue(in.Venue)
	})
	handleOrganization(organizer.SaveVenue, saveVenue)
	handleOrganization(organizer.DeleteVenue, func(c *Call, in *organizer.VenueRef) (organizer.None, error) {
		if _, err := c.venue(in.Venue); err != nil {
			return organizer.None{}, err
		}
		return organizer.None{}, conn.Of(c.Client).SubmitToDirectory(c, &command.PutVenue{Organization: c.User.Organization, Slug: in.Venue})
	})
	handleOrganization(organizer.SaveSeatingPlan, saveSeatingPlan)
	handleOrganization(organizer.ExportSeatingPlan, func(c *Call, in *organizer.SeatingPlanRef) (organizer.ExportedPlan, error) {
		plan, err := c.savedPlan(in.Venue, in.Plan)
		if err == nil {
			err = c.takeTurn(budget.File, eventfile.DescribeBytes(&plan.Spec))
		}
		if err != nil {
			return organizer.ExportedPlan{}, err
		}
		text, err := plan.Format()
		return organizer.ExportedPlan{File: string(text), Version: organization.NewSavedPlan("", &plan.Spec).Version()}, err
	})
	handleOrganization(organizer.DeleteSeatingPlan, func(c *Call, in *organizer.SeatingPlanRef) (organizer.Venue, error) {
		if _, err := c.savedPlan(in.Venue, in.Plan); err != nil {
			return organizer.Venue{}, err
		}
		return c.putSeatingPlan(in.Venue, organization.SavedPlan{Name: in.Plan}, "")
	})
}

// venues returns the caller's saved venues, or only the one with a slug.
func (c *Call) venues(slug string) ([]organizer.Venue, error) {
	found, err := conn.AskDirectory(c, c.Client, query.Venues, query.VenueRequest{Organization: c.User.Organization, Slug: slug})
	all := []organizer.Venue{}
	for _, v := range found {
		out := organizer.Venue{Slug: v.Slug, Name: v.Venue.Name, City: v.Venue.City, Address: v.Venue.Address,
			TimeZone: v.TimeZone, Plans: []organizer.SeatingPlan{}}
		for _, p := range v.Plans {
			out.Plans = append(out.Plans, organizer.SeatingPlan{Name: p.Name, Capacity: p.Capacity, Tiers: p.Tiers})
		}
		all = append(all, out)
	}
	return all, err
}

func (c *Call) venue(slug string) (organizer.Venue, error) {
	found, err := c.venues(slug)
	if err != nil || slug == "" || len(found) == 0 {
		return organizer.Venue{}, cmp.Or[error](err, apierror.NotFound("saved venue"))
	}
	return found[0], nil
}

func (c *Call) savedPlan(slug, name string) (*eventfile.Plan, error) {
	request := query.VenueRequest{Organization: c.User.Organization, Slug: slug, Plan: name}
	plan, err := conn.AskDirectory(c, c.Client, query.SavedPlan, request)
	if err != nil || len(plan.Sections) == 0 {
		return nil, cmp.Or[error](err, apierror.NotFound("seating plan"))
	}
	return &eventfile.Plan{Name: plan.Name, Spec: plan.Spec()}, nil
}

func saveVenue(c *Call, in *organizer.VenueDetails) (organizer.Venue, error) {
	cmd := &command.PutVenue{Organization: c.User.Organization, Slug: in.Venue, TimeZone: strings.TrimSpace(in.TimeZone),
		Venue: eventspec.Venue{Name: strings.TrimSpace(in.Name), City: strings.TrimSpace(in.City), Address: strings.TrimSpace(in.Address)}}
	if cmd.Venue.Name == "" {
		return organizer.Venue{}, apierror.Invalid("name", "a venue needs a name; nothing was changed")
	}
	if _, err := timezone.Load(cmd.TimeZone); err != nil || cmd.TimeZone == "" {
		return organizer.Venue{}, apierror.Invalid("time_zone", "%.70q is not a time zone like Europe/London%s; nothing was changed",
			cmd.TimeZone, suggest.DidYouMean(cmd.TimeZone, timezone.Names()))
	}
	if err := conn.Of(c.Client).SubmitToDirectory(c, cmd); err != nil {
		return organizer.Venue{}, err
	}
	return c.venue(in.Venue)
}

func saveSeatingPlan(c *Call, in *organizer.SeatingPlanFile) (out organizer.Venue, _ error) {
	if _, err := c.venue(in.Venue); err != nil {
		return out, err
	}
	if err := c.takeTurn(budget.File, venue.ConvertBytes(in.Data)+eventfile.ParseBytes(in.Data)); err != nil {
		return out, err
	}
	text, warnings, err := venue.Convert(cmp.Or(in.Type, venue.YAML), in.Data, in.Encoding)
	if err != nil {
		return out, apierror.Invalid("data", "%v; nothing was changed", err)
	}
	plan, err := eventfile.ParsePlan("the plan", text)
	if err != nil {
		return out, err
	}
	if len(plan.Spec.Sections) == 0 {
		return out, apierror.Invalid("data", "the plan has no seats; nothing was changed")
	}
	out, err = c.putSeatingPlan(in.Venue, organization.NewSavedPlan(in.Plan, &plan.Spec), in.Version)
	out.Warnings = warnings
	return out, err
}

func (c *Call) putSeatingPlan(slug string, plan organization.SavedPlan, replaces string) (organizer.Venue, error) {
	err := conn.Of(c.Client).SubmitToDirectory(c,
		&command.PutSeatingPlan{Organization: c.User.Organization, Slug: slug, Plan: plan, Replaces: replaces})
	if err != nil {
		return organizer.Venue{}, err
	}
	return c.venue(slug)
}

// savedVenues lets an event file refer to the caller's saved venues. *failure becomes an error that is not the file's fault.
func (c *Call) savedVenues(failure *error) eventfile.SavedVenues {
	return func(owner, slug, name string) (eventfile.Venue, *eventfile.Plan, error) {
		call := *c
		call.User.Organization = cmp.Or(c.User.Organization, owner)
		all, err := call.venues("")
		if err != nil {
			*failure = err
			return eventfile.Venue{}, nil, errors.New("the saved venues cannot be read")
		}
		return venue.Pick(all, slug, name, func(name string) (*eventfile.Plan, error) {
			plan, err := call.savedPlan(slug, name)
			*failure = cmp.Or(*failure, err)
			return plan, err
		})
	}
}

// askBeforeReplacingCopies makes a plan need a confirmation if it gives a date a newer copy of its saved venue.
func askBeforeReplacingCopies(p *eventplan.FilePlan) {
	for i := range p.Steps {
		step := &p.Steps[i]
		was := &step.Current.Spec
		next := &step.Next
		if !p.File.UsesSavedVenues || step.IsNew() || step.Deletes() || was.Details.Venue.Name != next.Details.Venue.Name {
			continue
		}
		if was.Details.Venue != next.Details.Venue || was.TimeZone.Name != next.TimeZone.Name || !haveSameSeats(was, next) {
			step.Impacts = append(step.Impacts, view.Impact{Field: "venue.saved",
				Text: fmt.Sprintf("%s gets different details or a different seating plan for %s", next.Name, next.Details.Venue.Name)})
		}
	}
}

// haveSameSeats compares the seating plans of two descriptions, with the names of their price categories.
func haveSameSeats(a, b *eventspec.Spec) bool {
	return eventspec.Equal(organization.NewSavedPlan("", new(a.WithoutRemoved())), organization.NewSavedPlan("", new(b.WithoutRemoved())))
}
