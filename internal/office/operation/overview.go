package operation

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the operations that follow a sale while it runs.

func init() {
	handle(organizer.GetOverview, getOverview)
	handle(organizer.ListSeatChanges, listSeatChanges)
}

func getOverview(c *Call, _ *organizer.EventRef) (organizer.Overview, error) {
	slow := conn.MemberTimeout(conn.TimeoutDefault)
	sales, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Sales, query.None{}, slow)
	if err != nil {
		return organizer.Overview{}, err
	}
	overview := report.NewOverview(&sales)
	suspicion, err := c.suspicion()
	if err != nil {
		return organizer.Overview{}, err
	}
	overview.Alerts = append(overview.Alerts, suspicion...)
	if !c.hasBallot() {
		return *overview, nil
	}
	ballot, err := getBallot(c, &organizer.BallotRequest{})
	report.AddBallot(overview, ballot)
	return *overview, err
}

const (
	// seatChangesWait is how long a request waits for the first change.
	seatChangesWait = 10 * time.Second
	// seatChangesLinger is how long it then waits for more, which limits a follower to five requests per second.
	seatChangesLinger = 200 * time.Millisecond
)

func listSeatChanges(c *Call, in *organizer.SeatChangesRequest) (organizer.SeatChangeList, error) {
	watching, stop := context.WithCancel(c)
	defer stop()
	timer := time.AfterFunc(seatChangesWait, stop)
	defer timer.Stop()
	list := organizer.SeatChangeList{Items: []organizer.SeatChanges{}, Next: in.From}
	for changes, err := range conn.Of(c.Client).Watch(watching, c.Event.EventRef, in.From) {
		switch {
		case err != nil && watching.Err() != nil && c.Err() == nil: // the time is over
			return list, nil
		case err != nil:
			return list, err
		case !changes.Full && changes.Revision < list.Next: // a heartbeat
			continue
		}
		if len(list.Items) == 0 {
			timer.Reset(seatChangesLinger)
		}
		list.Items = append(list.Items, newSeatChanges(&changes))
		list.Next = changes.Revision + 1
	}
	return list, nil
}

func newSeatChanges(changes *holdfast.Changes) organizer.SeatChanges {
	out := organizer.SeatChanges{Revision: changes.Revision, Index: changes.LogPosition.Index, Sale: changes.Sale.String()}
	for _, state := range changes.States {
		out.States = append(out.States, state.String())
	}
	for i, seat := range changes.Seats {
		out.Seats = append(out.Seats, organizer.SeatState{Seat: seat, State: changes.SeatStates[i].String()})
	}
	return out
}
