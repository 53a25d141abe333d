package dashboard

// This file has the page of an event's ballot.

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
)

// BallotPhases returns the names of the event's phases that are ballots.
func (req *request) BallotPhases() (names []string) {
	for i := range req.Event.Spec.Phases {
		if p := &req.Event.Spec.Phases[i]; p.IsBallot() {
			names = append(names, p.Name)
		}
	}
	return names
}

type ballotPage struct {
	organizer.BallotDemand
	Tables []demandTable
	// SuggestsDate is true while the wishes exceed the seats, and a new date could still take part.
	SuggestsDate bool
}

// demandTable has the demand by date, by section or by price. Each row's Name is what the page shows.
type demandTable struct {
	By, First string // headings of the first two columns
	Any       string // names the row without a name, which has no seats of its own
	Rows      []organizer.DemandRow
}

func (d *Dashboard) ballotPage(req *request) error {
	if req.BallotPhases() == nil {
		return req.render("ballot", nil)
	}
	in := organizer.BallotRequest{EventRef: req.eventRef(), Phase: req.URL.Query().Get("phase")}
	demand, err := organizer.GetBallotDemand.Call(req.Context(), req.caller(), in)
	if err == nil {
		err = req.loadDates()
	}
	if err != nil {
		return err
	}
	starts := map[string]string{}
	for _, date := range req.Dates {
		starts[date.Event.Name] = eventinfo.DateLabel(&date.Event.Spec, req.Locale())
	}
	for i, row := range demand.Dates {
		demand.Dates[i].Name = cmp.Or(starts[row.Name], row.Name)
	}
	for i, row := range demand.Prices {
		demand.Prices[i].Name = req.Locale().Money(*row.Price)
	}
	isOpen := demand.Ballot.State == holdfast.BallotOpen.String()
	isFestival := len(req.Event.Spec.Days) > 0 // the editor gives it no further dates
	return req.render("ballot", ballotPage{
		BallotDemand: demand,
		SuggestsDate: isOpen && !isFestival && demand.Total.Tickets > demand.Available,
		Tables: []demandTable{
			{By: "Date", First: "First choice", Any: "Any date", Rows: demand.Dates},
			{By: "Section", First: "First choice", Any: "Any section", Rows: demand.Sections},
			{By: "Price", First: "Maximum price", Rows: demand.Prices},
		},
	})
}

// MayReview reports whether the signed-in user may see who is behind entries and orders.
func (req *request) MayReview() bool { return req.hasRole(organizer.Reviewers) }

type entrantsPage struct {
	organizer.EntrantList
	Phase  string
	Search string // the address that was looked for; empty for the list of winners
}

// entrantsPage lists the winners. A search uses POST, to keep the address out of the URL.
func (d *Dashboard) entrantsPage(req *request) (err error) {
	if req.BallotPhases() == nil {
		return d.ballotPage(req)
	}
	page := entrantsPage{Phase: req.FormValue("phase"), Search: strings.TrimSpace(req.PostFormValue("email"))}
	ballot := organizer.BallotRequest{EventRef: req.eventRef(), Phase: page.Phase}
	if page.Search != "" {
		search := organizer.EntrantSearch{BallotRequest: ballot, Email: page.Search}
		page.EntrantList, err = organizer.FindEntrant.Call(req.Context(), req.caller(), search)
	} else {
		winners := organizer.WinnersRequest{BallotRequest: ballot, Cursor: req.FormValue("cursor")}
		page.EntrantList, err = organizer.ListWinners.Call(req.Context(), req.caller(), winners)
	}
	if err != nil && page.Search != "" {
		return req.redirectWithError("/ballot/entrants?phase="+url.QueryEscape(page.Phase), err)
	}
	if err != nil {
		return err
	}
	return req.render("entrants", page)
}

func (d *Dashboard) remindWinners(req *request) error {
	if err := call(req, organizer.RemindWinners, req.eventRef()); err != nil {
		return req.redirectWithError("/ballot", err)
	}
	return req.redirectWithSuccess("/ballot", "Those who have not paid get a reminder, unless they got one in the last 6 hours.")
}
