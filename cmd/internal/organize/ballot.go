package organize

import (
	"cmp"
	"fmt"
	"io"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() {
	screen(drawBallot)
	screen(drawDemand)
}

func drawBallotState(w io.Writer, b *organizer.Ballot) {
	fmt.Fprintf(w, "%s: %s; entries: %d\n%s\n", b.Phase, b.State, b.Entries, b.Summary)
	if b.Problem != "" {
		fmt.Fprintln(w, "!", b.Problem)
	}
}

func drawBallot(w io.Writer, b organizer.Ballot) {
	drawBallotState(w, &b)
	console.Row(w)
	console.Row(w, "dates", len(b.Dates))
	console.Row(w, "opens", formatTime(b.OpensAt))
	console.Row(w, "closes", formatTime(b.Rules.ClosesAt))
	console.Row(w, "beacon", b.Rules.Beacon)
	console.Row(w, "time to pay", eventfile.PeriodOf(b.Rules.PayWithinMs))
	if b.Digest != "" {
		console.Row(w, "digest", b.Digest)
	}
	if b.Round != 0 {
		console.Row(w, "round", b.Round)
	}
	if b.DrawnAt != nil {
		console.Row(w, "drawn", formatTime(*b.DrawnAt))
		console.Row(w, "winners", fmt.Sprintf("%d, with %d tickets", b.Winners, b.Seats))
		console.Row(w, "offers", b.Offers)
		console.Row(w, "waiting", b.Waiting)
	}
	if b.RemindedAt != nil {
		console.Row(w, "last reminder", formatTime(*b.RemindedAt))
	}
}

func drawDemand(w io.Writer, d organizer.BallotDemand) {
	drawBallotState(w, &d.Ballot)
	console.Row(w)
	console.Row(w, "", "WANTED", "AVAILABLE")
	console.Row(w, "tickets", d.Total.Tickets, d.Available)
	console.Row(w, "wheelchair spaces", d.Wheelchairs, d.AvailableWheelchairs)
	table := func(by string, rows []organizer.DemandRow) {
		console.Row(w)
		console.Row(w, by, "TICKETS FIRST", "TICKETS ACCEPTED", "AVAILABLE")
		for _, row := range rows {
			name := row.Name
			if row.Price != nil {
				name = console.Money(*row.Price)
			}
			available := ""
			if name != "" {
				available = fmt.Sprint(row.Available)
			}
			console.Row(w, cmp.Or(name, "any"), row.First.Tickets, row.Accepted.Tickets, available)
		}
	}
	table("DATE", d.Dates)
	table("SECTION", d.Sections)
	table("PRICE", d.Prices)
}
