package dashboard

// This file has the list of events.

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

const eventsPerPage = 50

// listedDate is a row of a list of events.
type listedDate struct {
	pagedata.ListedEvent
	Starts time.Time // at the venue; zero without a date
	Page   *request  // for the paths of its pages, and for what the person may do there

	NeedsAttention bool // only the first page sets it
}

// listDates reads a page of the events of one of the person's organizations.
func (req *request) listDates(user holdfast.User, filter holdfast.EventFilter) (dates []listedDate, next string, _ error) {
	page, err := pagedata.Events.Call(req.Context(), req.callerFor(user.Organization), filter)
	for _, listed := range page.Events {
		date := listedDate{ListedEvent: listed, Page: &request{Request: req.Request, d: req.d, User: user}}
		date.Title = cmp.Or(listed.Title, listed.Name)
		date.Page.Event = cmp.Or(listed.Event, &view.Event{EventRef: listed.EventRef, Sale: holdfast.SaleClosed})
		if listed.StartsMs != 0 {
			date.Starts = timezone.In(listed.StartsMs, listed.TimeZone)
		}
		dates = append(dates, date)
	}
	return dates, page.Next, err
}

// comingEvents selects the events that have not ended, the next one first.
func (req *request) comingEvents(limit int) holdfast.EventFilter {
	return holdfast.EventFilter{ByDate: true, FromMs: req.d.Staff.Now().UnixMilli(), Limit: limit}
}

// pastEvents selects the events that have ended, the latest first.
func (req *request) pastEvents(limit int) holdfast.EventFilter {
	return holdfast.EventFilter{ByDate: true, EndedByMs: req.d.Staff.Now().UnixMilli(), Limit: limit}
}

// The lists of eventsPage, as its URL names them.
const (
	listComing = "coming"
	listPast   = "past"
	listDrafts = "drafts"
)

type eventsPage struct {
	Organization  string
	Organizations []string // all of the person's
	Lists         []string // those that the person may see
	List, Search  string
	Dates         []listedDate
	Next          string // cursor
}

// Address returns the URL of a page of a list, with the same search. An empty cursor means the first page.
func (page eventsPage) Address(list, cursor string) string {
	query := url.Values{"list": {list}, "organization": {page.Organization}}
	if page.Search != "" {
		query.Set("search", page.Search)
	}
	if cursor != "" {
		query.Set("cursor", cursor)
	}
	return Path + "/events?" + query.Encode()
}

// eventsPage lists the coming events of one organization, its past ones, or its drafts.
func (d *Dashboard) eventsPage(req *request) (err error) {
	page := eventsPage{
		Organization: cmp.Or(req.FormValue("organization"), req.User.Organization),
		List:         cmp.Or(req.FormValue("list"), listComing),
		Search:       strings.TrimSpace(strings.ToValidUTF8(req.FormValue("search"), "")),
	}
	for _, user := range req.users {
		page.Organizations = append(page.Organizations, user.Organization)
	}
	at := slices.Index(page.Organizations, page.Organization)
	if at < 0 {
		return apierror.NotFound("organization")
	}
	req.User = req.users[at]
	page.Lists = []string{listComing, listPast}
	if req.MayReadFigures() {
		page.Lists = append(page.Lists, listDrafts)
	}

	var filter holdfast.EventFilter
	switch page.List {
	case listComing:
		filter = req.comingEvents(eventsPerPage)
	case listPast:
		filter = req.pastEvents(eventsPerPage)
	case listDrafts:
		filter = holdfast.EventFilter{ByDate: true, Drafts: true, Limit: eventsPerPage}
	default:
		return apierror.Invalid("list", "it is one of %s", strings.Join(page.Lists, ", "))
	}
	filter.Search = page.Search
	filter.Cursor = req.FormValue("cursor")
	if page.Dates, page.Next, err = req.listDates(req.User, filter); err != nil {
		return err
	}
	return req.render("events", page)
}

// MayCreate reports whether the signed-in person is an owner of any organization.
func (req *request) MayCreate() bool { return len(req.Owned()) > 0 }
