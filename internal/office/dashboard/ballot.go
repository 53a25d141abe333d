package dashboard

// This file has the page of an event's ballot.

import (
	"cmp"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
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
		starts[date.Event.Name] = eventinfo.When(&date.Event.Spec, locale.English)
	}
	for i, row := range demand.Dates {
		demand.Dates[i].Name = cmp.Or(starts[row.Name], row.Name)
	}
	for i, row := range demand.Prices {
		demand.Prices[i].Name = locale.English.Money(*row.Price)
	}
	isOpen := demand.Ballot.State == holdfast.BallotOpen.String()
	isFestival := len(req.Event.Spec.Days) > 0 // the editor gives it no further dates
	return req.render("ballot", ballotPage{
		BallotDemand: demand,
		SuggestsDate: isOpen && !isFestival && demand.Total.Tickets > demand.Free,
		Tables: []demandTable{
			{By: "Date", First: "First choice", Any: "Any date", Rows: demand.Dates},
			{By: "Section", First: "First choice", Any: "Any section", Rows: demand.Sections},
			{By: "Price", First: "Dearest accepted", Rows: demand.Prices},
		},
	})
}
