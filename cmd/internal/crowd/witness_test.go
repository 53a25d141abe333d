package crowd

import (
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestAWitnessFindsEachDifferenceFromTheRecord(t *testing.T) {
	type evidence struct {
		report ballot.Report
		ballot holdfast.Ballot
		result ballot.Result
		entry  holdfast.BallotEntry
		hold   *holdfast.Hold
	}
	for fault, plant := range map[string]func(*evidence){
		"":                         func(*evidence) {},
		"no draw":                  func(e *evidence) { e.report.Drawn = false },
		"another entry":            func(e *evidence) { e.ballot.Entries++ },
		"another winner":           func(e *evidence) { e.ballot.Winners++ },
		"another seat":             func(e *evidence) { e.ballot.Seats++ },
		"another position":         func(e *evidence) { e.entry.Position++ },
		"a winner who is not told": func(e *evidence) { e.entry.Won = false },
		"a swapped seat":           func(e *evidence) { e.hold.Seats[0]++ },
		"a winner without an award": func(e *evidence) {
			e.result.Seats = nil
			e.hold = nil
		},
	} {
		e := evidence{
			report: ballot.Report{Drawn: true, Entries: 5, Winners: 1, Seats: 2},
			ballot: holdfast.Ballot{Entries: 5, Winners: 1, Seats: 2},
			result: ballot.Result{Position: 3, Seats: []ballot.Seat{{Number: 7}, {Number: 8}}},
			entry:  holdfast.BallotEntry{Position: 3, Won: true},
			hold:   &holdfast.Hold{Seats: []holdfast.SeatIndex{8, 7}},
		}
		plant(&e)
		found := compareTotals(&e.report, &e.ballot) != nil || compareEntry(&e.result, &e.entry, e.hold) != nil
		if found != (fault != "") {
			t.Errorf("with %q planted, found is %v, want %v", fault, found, fault != "")
		}
	}
}
