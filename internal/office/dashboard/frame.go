package dashboard

// This file finds the requested page in the tree of navigation.go, and fills frame.html.

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

// frame is what surrounds a page. It has no menus and no breadcrumbs unless someone is signed in.
type frame struct {
	Start, Show, Date, Organization []menuItem // the sidebar's parts

	Breadcrumbs []frameLink // the pages above this one
	PageName    string      // what the sidebar calls the page
	Heading     string
	// Subject is the title of the page's event or show, unless that is the heading.
	Subject string
	// IsOfShow is set on a page about all dates of a show. NamesDate is set unless it does not matter which date the URL has.
	IsOfShow, NamesDate bool

	DateText      string      // the event, as its show's list of dates has it
	Dates         []frameLink // this page on each date of the show
	Organizations []frameLink // this page in each of the person's organizations, if there are several
}

type frameLink struct {
	Text, URL string
	IsCurrent bool
}

// Frame returns the frame of the requested page.
func (req *request) Frame() *frame {
	if req.frame == nil {
		req.frame = req.newFrame()
	}
	return req.frame
}

func (req *request) newFrame() *frame {
	f := &frame{NamesDate: req.Event != nil}
	if req.User.Email == "" {
		if req.Event != nil { // a read-only link
			f.Heading = eventinfo.Title(&req.Event.Spec)
		}
		return f
	}
	f.Start = startMenu()
	f.Organization = req.organizationMenu()
	if req.Event != nil {
		f.addEvent(req)
		return f
	}
	path := req.URL.Path
	if isBelow(path, "/new") {
		path = "/events/new"
	}
	f.addTrail(req, markCurrent(path, f.Start, f.Organization), path)
	switch {
	case req.InSettings:
		f.addOrganizations(req, req.Owned())
	case isBelow(path, bankPath):
		f.addOrganizations(req, req.BankOrganizations())
	}
	return f
}

func (f *frame) addEvent(req *request) {
	spec := &req.Event.Spec
	var dates []holdfast.EventSummary
	var season *holdfast.EventSummary
	if req.IsShow() {
		dates, _ = pagedata.DateSummaries.Call(req.Context(), req.caller(), req.showFilter()) // the page works without them
		season = renewedSeason(dates, req.Event.ID)
		f.Show = req.showMenu(season)
	}
	f.Date = req.dateMenu(season)

	page := req.eventPage()
	menus := [][]menuItem{f.Show, f.Date}
	if page == statementPath && req.IsShow() && req.URL.Query().Get("dates") == "all" { // only the query says whose it is
		menus = menus[:1]
	}
	trail := markCurrent(req.eventPath()+page, menus...)
	if len(trail) > 0 {
		f.addDates(req, dates, strings.TrimPrefix(trail[len(trail)-1].path, req.eventPath()))
	}
	f.IsOfShow = slices.ContainsFunc(f.Show, func(item menuItem) bool { return item.IsOpen })
	// Each date has its own allocated seats, and each season its own renewal.
	f.NamesDate = !f.IsOfShow || page == editPath+"/"+eventform.Allocations.Path || isBelow(page, renewalPath)

	f.Breadcrumbs = []frameLink{{Text: req.translate("Events"), URL: Path + "/events"}}
	f.Subject = cmp.Or(spec.ShowTitle(), spec.ShowName())
	if req.IsShow() {
		f.Breadcrumbs = append(f.Breadcrumbs, frameLink{Text: f.Subject, URL: req.ShowHome()})
	}
	if !f.IsOfShow {
		f.Subject = eventinfo.Title(spec)
		f.Breadcrumbs = append(f.Breadcrumbs, frameLink{Text: cmp.Or(f.DateText, f.Subject), URL: req.firstDatePage()})
	}
	f.addTrail(req, trail, req.eventPath()+page)
	if page == "" || page == datesPath { // the first page of a date or a show has its title
		f.Heading = f.Subject
		f.Subject = ""
		f.Breadcrumbs = f.Breadcrumbs[:len(f.Breadcrumbs)-1]
	}
}

// eventPage returns the requested path relative to Base. For a page of the editor, that is the path of its step.
func (req *request) eventPage() string {
	page := strings.TrimPrefix(req.URL.Path, "/events/"+req.PathValue("event"))
	switch strings.TrimPrefix(page, editPath+"/") {
	case editPath:
		return editPath + "/" + req.firstStep().Path
	case eventform.ReplaceSeatingPlan.Path, eventform.Seats.Path:
		return editPath + "/" + eventform.SeatingPlan.Path
	}
	return page
}

// renewedSeason returns the requested event if it is a season, or else the show's first season, or nil.
func renewedSeason(dates []holdfast.EventSummary, requested holdfast.EventID) (season *holdfast.EventSummary) {
	for i, date := range dates {
		if date.IsSeason && (season == nil || date.ID == requested) {
			season = &dates[i]
		}
	}
	return season
}

func isBelow(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }

// markCurrent finds the item whose path is the longest prefix of path. It marks and returns the items that lead to it, the
// item itself last. Of two items with the same path, the later one counts.
func markCurrent(path string, menus ...[]menuItem) (trail []*menuItem) {
	consider := func(items ...*menuItem) {
		last := items[len(items)-1]
		if isBelow(path, last.path) && (trail == nil || len(last.path) >= len(trail[len(trail)-1].path)) {
			trail = items
		}
	}
	for _, menu := range menus {
		for i := range menu {
			consider(&menu[i])
			for j := range menu[i].Below {
				consider(&menu[i], &menu[i].Below[j])
			}
		}
	}
	if trail != nil {
		trail[0].IsOpen = true
		trail[len(trail)-1].IsCurrent = true
	}
	return trail
}

// addTrail names the page after the last item, and makes breadcrumbs of the items above path.
func (f *frame) addTrail(req *request, trail []*menuItem, path string) {
	for i, item := range trail {
		f.PageName = req.translate(item.Text)
		f.Heading = f.PageName
		isAbove := i < len(trail)-1 || item.path != path
		isListed := slices.ContainsFunc(f.Breadcrumbs, func(link frameLink) bool { return link.URL == item.URL() })
		if isAbove && !isListed {
			f.Breadcrumbs = append(f.Breadcrumbs, frameLink{Text: f.PageName, URL: item.URL()})
		}
	}
}

// addDates fills the date switcher. From a page about the whole show, it leads to the first page of each date.
func (f *frame) addDates(req *request, dates []holdfast.EventSummary, page string) {
	isTour := slices.ContainsFunc(dates, func(date holdfast.EventSummary) bool { return date.Venue != dates[0].Venue })
	for _, date := range dates {
		link := frameLink{Text: req.shortDate(&date), IsCurrent: date.ID == req.Event.ID}
		if link.IsCurrent {
			f.DateText = link.Text
		}
		if isTour && date.Venue != "" {
			link.Text += " · " + date.Venue
		}
		link.URL = Path + "/events/" + url.PathEscape(date.Name)
		if page != datesPath && page != seasonReportPath {
			link.URL += page
		}
		f.Dates = append(f.Dates, link)
	}
}

// shortDate tells a date from the others of its show.
func (req *request) shortDate(date *holdfast.EventSummary) string {
	switch {
	case date.IsSeason && date.ShowTitle != "":
		return date.Title
	case date.IsSeason:
		return req.translate("Season")
	case date.StartsMs == 0:
		return cmp.Or(date.Title, date.Name)
	}
	start := req.translate(eventinfo.ShortStart(timezone.In(date.StartsMs, date.TimeZone), date.DayOnly, "Mon 2 Jan 2006"))
	if date.ShowTitle != "" {
		return date.Title + " · " + start
	}
	return start
}

// ListedAs tells an event from all others of its organization.
func (req *request) ListedAs(event holdfast.EventSummary) string {
	if event.StartsMs == 0 && !event.IsSeason {
		return cmp.Or(event.Title, event.Name)
	}
	return cmp.Or(event.ShowTitle, event.Title, event.Name) + " · " + req.shortDate(&event)
}

func (f *frame) addOrganizations(req *request, names []string) {
	if len(names) < 2 {
		return
	}
	for _, name := range names {
		address := Path + req.URL.Path + "?" + url.Values{"organization": {name}}.Encode()
		link := frameLink{Text: req.OrganizationTitle(name), URL: address, IsCurrent: name == req.User.Organization}
		f.Organizations = append(f.Organizations, link)
	}
}
