package eventcheck

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// checkBallots returns a result for each warning on the ballots whose phase has not ended.
func checkBallots(s *eventspec.Spec, now time.Time) (all []Result) {
	for i := s.PhaseAt(now.UnixMilli()); i < len(s.Phases); i++ {
		p := &s.Phases[i]
		if !p.IsBallot() {
			continue
		}
		warn := func(text string) {
			all = append(all, Result{Check: organizer.BallotCheck, Warning: fmt.Sprintf("phase %q %s", p.Name, text)})
		}
		if p.Ballot.Beacon.Kind == holdfast.BeaconNone {
			warn("uses no public random number, so entrants cannot check that the order of the draw is random")
		}
		if p.Ballot.Closes.Relative && s.Details.Show != "" {
			warn("closes at another time for each date, so each has a ballot of its own, and one person can enter all: " +
				"give it fixed times")
		}
		endMs := s.PhaseEndMs(i)
		isLast := i == len(s.Phases)-1
		switch {
		case endMs == 0 || endMs >= drawMs(p)+int64(p.Ballot.PayWithin()):
		case isLast:
			warn("ends before the winners' payment deadline, so their unpaid seats go to no other entry: let it end later")
		default:
			warn("ends before the winners' payment deadline, so the next phase begins while their seats are still held, " +
				"and its buyers compete with the waiting entries for unpaid ones: leave more time, or shorten the time to pay")
		}
		if isLast {
			warn("is a ballot and the last phase, so seats that no entry wants are never sold online: add a phase after it")
		}
	}
	return all
}

// drawMs returns the earliest time of the draw of a phase that is a ballot.
func drawMs(p *eventspec.Phase) int64 { return p.Ballot.Closes.UnixMs + int64(p.Ballot.DrawDelayMs) }

// BallotWithoutEmail is the result for an event with a ballot, on a site that is known to send no email.
var BallotWithoutEmail = Result{
	Check: "email to entrants",
	Warning: "this site sends no email, so entrants cannot confirm an address and winners are not told: " +
		"ask the operator to set up an email server",
}
