package dashboard

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

const eventsPerPage = 50

// eventsPage lists the events of the signed-in user's organizations, newest first. A user who has just signed in and
// has only one event is redirected to that event.
func (d *Dashboard) eventsPage(req *request) error {
	before, _ := strconv.ParseUint(req.FormValue("before"), 10, 32) // 0 means the first page
	var page struct {
		// Events has one request value per show, because the template needs that type's methods, such as Home.
		Events []*request
		Before uint32 // cursor for the next page; 0 on the last page
	}
	type ownShow struct {
		pagedata.Show
		user holdfast.User
	}
	var all []ownShow
	for _, user := range req.users {
		shows, err := pagedata.Shows.Call(req.Context(), req.callerFor(user.Organization),
			pagedata.ShowsRequest{Before: holdfast.EventID(before), Limit: eventsPerPage + 1, AllowStale: true})
		if err != nil {
			return err
		}
		for _, show := range shows {
			all = append(all, ownShow{show, user})
		}
	}
	slices.SortFunc(all, func(a, b ownShow) int { return cmp.Compare(b.Newest, a.Newest) })
	for _, show := range all {
		if len(page.Events) == eventsPerPage {
			page.Before = uint32(show.Newest) + 1
			break
		}
		card := &request{Request: req.Request, d: d, User: show.user}
		card.setDates(show.Dates)
		card.Event = card.ComingDates(1)[0].Event
		page.Events = append(page.Events, card)
	}
	if len(page.Events) == 1 && req.URL.Query().Has("start") {
		http.Redirect(req.w, req.Request, page.Events[0].Home(), http.StatusSeeOther)
		return nil
	}
	return req.render("events", page)
}

// MayCreate reports whether the signed-in person is an owner of any organization.
func (req *request) MayCreate() bool {
	return slices.ContainsFunc(req.users, func(u holdfast.User) bool { return u.Role == holdfast.RoleOwner })
}
