package dashboard

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/planeditor"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the pages of an organization's saved venues, and offers those venues to the editor.

const venuesPath = "/organization/venues"

// setSavedVenues lets a form pick the saved venues of one of the person's organizations.
func (req *request) setSavedVenues(form *eventform.Form, owner string) error {
	list, err := organizer.ListVenues.Call(req.Context(), req.callerFor(owner), organizer.None{})
	form.SetVenues(list.Items, req.savedPlan)
	return err
}

func (req *request) savedPlan(slug, name string) (*eventfile.Plan, error) {
	return pagedata.SavedPlan.Call(req.Context(), req.caller(), planRef(slug, name))
}

func planRef(slug, name string) organizer.SeatingPlanRef {
	return organizer.SeatingPlanRef{VenueRef: organizer.VenueRef{Venue: slug}, Plan: name}
}

// savedVenues implements eventfile.SavedVenues.
func (req *request) savedVenues(_, slug, plan string) (eventfile.Venue, *eventfile.Plan, error) {
	list, err := organizer.ListVenues.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return eventfile.Venue{}, nil, err
	}
	return venue.Pick(list.Items, slug, plan, func(name string) (*eventfile.Plan, error) { return req.savedPlan(slug, name) })
}

type venuesPage struct {
	settingsForm
	Venues []organizer.Venue
	Chosen *organizer.Venue // nil on the page that lists them
}

// venuesPage lists the saved venues, or shows one.
func (d *Dashboard) venuesPage(req *request) error {
	list, err := organizer.ListVenues.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	zone := &settingsInput{Name: "time_zone", Label: "Time zone", Control: "select"}
	for _, option := range eventform.TimeZones() {
		zone.Options = append(zone.Options, settingsOption{Value: option.Value, Text: option.Text})
	}
	page := &venuesPage{Venues: list.Items}
	page.Inputs = []*settingsInput{{Name: "name", Label: "Name"}, {Name: "city", Label: "City"},
		{Name: "address", Label: "Address", Hint: "On one line, as you would type it into a map."}, zone}
	var stored url.Values
	if slug := req.FormValue("venue"); slug != "" {
		at := slices.IndexFunc(list.Items, func(v organizer.Venue) bool { return v.Slug == slug })
		if at < 0 {
			return apierror.NotFound("saved venue")
		}
		v := &list.Items[at]
		page.Chosen = v
		stored = url.Values{"name": {v.Name}, "city": {v.City}, "address": {v.Address}, "time_zone": {v.TimeZone}}
		page.fill(stored)
		page.Shown = beforeFields(stored)
	}
	if req.Method == http.MethodPost {
		slug, text, err := page.submit(req, stored)
		if err == nil {
			return req.saved(text, "venue", slug)
		}
		page.fill(req.PostForm)
		page.explain(req, err)
	}
	return req.renderStatus(page.status(), "venues", page)
}

// submit carries out a form, and returns the venue to show next, if any, and a notice.
func (p *venuesPage) submit(req *request, stored url.Values) (slug, text string, err error) {
	if p.Chosen != nil {
		slug = p.Chosen.Slug
	}
	switch req.PostFormValue("action") {
	case "delete":
		return "", "The venue is deleted. Its dates keep their copies.", call(req, organizer.DeleteVenue, organizer.VenueRef{Venue: slug})
	case "delete-plan":
		return slug, "The seating plan is deleted.", call(req, organizer.DeleteSeatingPlan, planRef(slug, req.PostFormValue("plan")))
	}
	if err := req.mergeForm(stored); err != nil {
		return slug, "", err
	}
	in := organizer.VenueDetails{Name: req.PostFormValue("name"), City: req.PostFormValue("city"),
		Address: req.PostFormValue("address"), TimeZone: req.PostFormValue("time_zone")}
	text = "Saved. Existing dates at this venue are not affected."
	if slug == "" {
		slug = p.freeSlug(&in)
		text = "The venue is saved. Add its seating plan."
	}
	in.Venue = slug
	return slug, text, call(req, organizer.SaveVenue, in)
}

// freeSlug returns a slug for a new venue. The same details again get the same one, so that a double click saves one venue.
func (p *venuesPage) freeSlug(in *organizer.VenueDetails) string {
	stem := cmp.Or(eventform.ShortName(in.Name), "venue")
	slug := stem
	for n := 2; slices.ContainsFunc(p.Venues, func(v organizer.Venue) bool {
		return v.Slug == slug && (v.Name != strings.TrimSpace(in.Name) || v.City != strings.TrimSpace(in.City) ||
			v.Address != strings.TrimSpace(in.Address) || v.TimeZone != in.TimeZone)
	}); n++ {
		slug = stem + "-" + count(n)
	}
	return slug
}

// savedPlanPage is the editor for a plan of a saved venue. Without the name of one, it adds a plan.
func (d *Dashboard) savedPlanPage(req *request) error {
	if req.Method == http.MethodPost {
		return req.answerPlanRequest(req.savePlanOfVenue)
	}
	v, err := organizer.GetVenue.Call(req.Context(), req.caller(), organizer.VenueRef{Venue: req.FormValue("venue")})
	if err != nil {
		return err
	}
	page := &planPage{Title: v.Name, Back: req.Settings(venuesPath, "venue", v.Slug), PlanName: req.FormValue("plan"),
		Start: planStart{Drawing: planeditor.Blank(), Version: organization.NoPlanVersion}}
	if page.PlanName != "" {
		plan, err := req.savedPlan(v.Slug, page.PlanName)
		if err != nil {
			return err
		}
		page.Start.Version = organization.NewSavedPlan("", &plan.Spec).Version()
		if page.Start.Drawing, err = req.openDrawing(&plan.Spec); err != nil {
			return err
		}
	} else if len(v.Plans) == 0 {
		page.PlanName = "Standard"
	}
	return req.render("planeditor", page)
}

// savePlanOfVenue replaces the plan that the editor has opened. Under another name, it adds a plan.
func (req *request) savePlanOfVenue(_ *planeditor.Drawing, plan *eventspec.Spec) (planAnswer, error) {
	slug := req.FormValue("venue")
	name := strings.TrimSpace(req.PostFormValue("plan_name"))
	in := organizer.SeatingPlanFile{SeatingPlanRef: planRef(slug, name), Version: req.PostFormValue("version")}
	isNew := name != req.URL.Query().Get("plan")
	if isNew || in.Version == "" {
		in.Version = organization.NoPlanVersion
	}
	errName := errDrawing(errors.New("give the seating plan a name that no other plan of this venue has"))
	if name == "" {
		return planAnswer{}, errName
	}
	err := req.compute(budget.File, eventfile.DescribeBytes(plan), func() (err error) {
		in.Data, err = (&eventfile.Plan{Spec: *plan}).Format()
		return err
	})
	if err == nil {
		err = call(req, organizer.SaveSeatingPlan, in)
	}
	if isNew && errors.Is(err, holdfast.PlanChanged) {
		return planAnswer{}, errName
	}
	if err != nil {
		return planAnswer{}, err
	}
	req.setNotice(notice{Text: "The seating plan is saved. Dates that have it already keep their copy."})
	return planAnswer{Location: req.Settings(req.URL.Path, "venue", slug, "plan", name)}, nil
}
