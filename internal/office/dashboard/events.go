package dashboard

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const eventsPerPage = 50

// eventsPage lists the events of the signed-in user's organizations, newest first. A user who has just signed in and
// has only one event is redirected to that event.
func (d *Dashboard) eventsPage(req *request) error {
	all, err := d.eventsOf(req)
	if err != nil {
		return err
	}
	before, _ := strconv.Atoi(req.FormValue("before")) // 0 means the first page
	var page struct {
		// Events has one request value per event, because the template needs that type's methods, such as Home.
		Events []*request
		Before int // cursor for the next page; 0 on the last page
	}
	slices.SortFunc(all, func(a, b holdfast.EventSummary) int { return int(b.ID) - int(a.ID) })
	shows := map[eventspec.ShowKey]bool{} // a show stands where its newest date would
	for _, listed := range all {
		show := eventspec.ShowKey{Organization: listed.Organization, Name: listed.Show}
		if shows[show] {
			continue
		}
		if shows[show] = true; before > 0 && int(listed.ID) >= before {
			continue
		}
		if len(page.Events) == eventsPerPage {
			page.Before = int(listed.ID) + 1
			break
		}
		e, err := d.Client.Event(req.Context(), listed.EventRef, client.AllowStale())
		if err != nil && !errors.Is(err, holdfast.NotFound) {
			return err
		}
		if user, ok := req.userFor(&e); ok {
			card := &request{Request: req.Request, d: d, User: user, Event: &e}
			if err := card.loadDates(client.AllowStale()); err != nil {
				return err
			}
			card.Event = card.ComingDates(1)[0].Event
			page.Events = append(page.Events, card)
		}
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

// eventsOf asks the cluster for the events of each organization that the signed-in user belongs to. A cluster that runs
// without TLS certificates cannot identify users and returns all events, so the caller must filter the result.
func (d *Dashboard) eventsOf(req *request) (all []holdfast.EventSummary, err error) {
	for _, user := range req.users {
		if err := d.withClientOf(user, func(c *client.Client) error {
			listed, err := c.Events(req.Context())
			all = append(all, listed...)
			return err
		}); err != nil {
			return nil, err
		}
	}
	return all, nil
}
