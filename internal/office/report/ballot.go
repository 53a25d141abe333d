package report

import (
	"encoding/hex"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file describes a ballot for its organizer.

var beaconNames = map[holdfast.BeaconKind]string{
	holdfast.BeaconNone:     "none",
	holdfast.BeaconQuicknet: "quicknet",
	holdfast.BeaconChain:    "chain",
}

// NewBallotRules returns the JSON form of a ballot's rules.
func NewBallotRules(r *eventspec.BallotRules) organizer.BallotRules {
	return organizer.BallotRules{
		ClosesAt:    time.UnixMilli(r.Closes.UnixMs).UTC(),
		DrawAfterMs: r.DrawDelayMs,
		Beacon:      beaconNames[r.Beacon.Kind],
		PayWithinMs: r.PayWithin(),
	}
}

// NewBallot returns the JSON form of the ballot of a phase of spec, without its Problem.
func NewBallot(b *holdfast.Ballot, spec *eventspec.Spec, phase int) organizer.Ballot {
	out := organizer.Ballot{
		Phase:      b.Phase,
		State:      b.State.String(),
		Ended:      b.Ended,
		Summary:    summarizeBallot(b, spec),
		Dates:      []string{},
		OpensAt:    b.OpensAt.UTC(),
		Rules:      NewBallotRules(&spec.Phases[phase].Ballot),
		Entries:    b.Entries,
		Banned:     b.Banned,
		RemindedAt: utcOrNil(b.RemindedAt),
		DrawAt:     utcOrNil(b.DrawAt),
		Round:      b.Round,
		DrawnAt:    utcOrNil(b.DrawnAt),
		DecidedAt:  utcOrNil(b.DecidedAt),
		Winners:    b.Winners,
		Seats:      b.Seats,
		Offers:     b.Offers,
		Waiting:    b.Waiting,
	}
	for _, date := range b.Dates {
		out.Dates = append(out.Dates, date.String())
	}
	if b.Digest != [32]byte{} {
		out.Digest = hex.EncodeToString(b.Digest[:])
	}
	return out
}

func utcOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(t.UTC())
}

func summarizeBallot(b *holdfast.Ballot, spec *eventspec.Spec) string {
	const sealed = "Until the result, no seats can be sold or changed, not even at the box office."
	local := func(t time.Time) string { return locale.English.Time(timezone.In(t.UnixMilli(), spec.TimeZone.Name)) }
	switch {
	case b.State == holdfast.BallotAbandoned && !b.AbandonedAt.IsZero():
		return "The phase or the sale ended between the seal and the draw, so no entry has won. The public record says so."
	case b.State == holdfast.BallotAbandoned:
		return "The phase or the sale ended before the draw, so no entry has won."
	case b.State <= holdfast.BallotOpen && spec.Status == eventspec.StatusDraft:
		return fmt.Sprintf("Once you publish this date, people can enter for it from %s until %s.",
			local(b.OpensAt), local(b.ClosesAt))
	case b.State == holdfast.BallotUpcoming:
		return fmt.Sprintf("People can enter from %s until %s.", local(b.OpensAt), local(b.ClosesAt))
	case b.State == holdfast.BallotOpen:
		return fmt.Sprintf("People can enter until %s. The draw then runs automatically.", local(b.ClosesAt))
	case b.State == holdfast.BallotClosed:
		return "Entries have closed, and the record is being written. " + sealed
	case b.State == holdfast.BallotSealed:
		return fmt.Sprintf("Entries have closed. The draw is due on %s. %s", local(b.DrawAt), sealed)
	case b.State == holdfast.BallotDrawing:
		return "The draw is allocating seats. " + sealed
	case b.Entries == 0:
		return "The ballot closed without entries, so there was no draw."
	case b.Ended:
		return "The ballot is over: no entry can get seats any more."
	}
	return "The draw is done. Winners get an email with a link to pay, and unpaid seats go to the next waiting entries."
}

// drawGrace is how long after its time a draw may take before it counts as overdue.
const drawGrace = time.Minute

// BallotProblem says why a sealed ballot is not drawn, or returns "".
func BallotProblem(b *holdfast.Ballot, now time.Time) string {
	const deadline = " If the phase ends first, no entry wins."
	switch {
	case b.State != holdfast.BallotSealed:
		return ""
	case now.Before(b.DrawAt.Add(drawGrace)):
		return ""
	case b.Beacon.Kind == holdfast.BeaconNone:
		return "The draw is overdue, because the site has not started it. Tell the operator." + deadline
	}
	return fmt.Sprintf("The draw is overdue, because its public random number (round %d) has not arrived. "+
		"Ask the operator whether the site can reach the public random number service.%s", b.Round, deadline)
}

// NewBallotDemand returns the JSON form of a ballot's demand, without its Ballot.
func NewBallotDemand(d *holdfast.BallotDemand) organizer.BallotDemand {
	out := organizer.BallotDemand{
		Total:                organizer.Demand(d.Total),
		Paid:                 d.Paid,
		Unpaid:               d.Unpaid,
		Wheelchairs:          d.Wheelchairs,
		AvailableWheelchairs: d.AvailableWheelchairs,
		Dates:                demandRows(d.Dates),
		Sections:             demandRows(d.Sections),
		Prices:               demandRows(d.Prices),
	}
	for i, row := range d.Prices {
		out.Prices[i].Price = &holdfast.Money{AmountMinor: row.PriceMinor, Currency: d.Currency}
	}
	for _, date := range d.Dates {
		if date.Name != "" {
			out.Available += date.Available
		}
	}
	return out
}

func demandRows(rows []holdfast.DemandRow) []organizer.DemandRow {
	out := []organizer.DemandRow{}
	for _, row := range rows {
		out = append(out, organizer.DemandRow{
			Name:      row.Name,
			First:     organizer.Demand(row.First),
			Accepted:  organizer.Demand(row.Accepted),
			Available: row.Available,
		})
	}
	return out
}

// AddBallot adds an event's ballot to its overview, with an alert if it has a problem.
func AddBallot(o *organizer.Overview, b organizer.Ballot) {
	o.Ballot = &b
	if b.Problem != "" {
		o.Alerts = append(o.Alerts, organizer.Alert{Title: "The ballot is not drawn", Text: b.Problem})
	}
}
