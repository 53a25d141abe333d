package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// feedDelayMax bounds how far a frontend's view of the queue may be behind during faults.
const feedDelayMax = 15 * time.Second

// checkOvertaking finds visitors who were still told to wait long after a visitor behind them was admitted. It ignores
// the visitors in exempt: they missed their turn, so their position may have changed.
func checkOvertaking(polls []history.Poll, exempt map[int]bool) (found []Violation) {
	var admissions []history.Poll // polls that reported admission, in order of response time
	for _, p := range polls {
		if p.State == stateAdmitted && p.Position >= 0 && !exempt[p.Visit] {
			admissions = append(admissions, p)
		}
	}
	slices.SortFunc(admissions, func(a, b history.Poll) int { return cmp.Compare(a.Return, b.Return) })
	byCall := slices.Clone(polls)
	slices.SortFunc(byCall, func(a, b history.Poll) int { return cmp.Compare(a.Call, b.Call) })
	furthest := history.Poll{Position: -1}
	next := 0
	for _, p := range byCall {
		for ; next < len(admissions) && admissions[next].Return+feedDelayMax < p.Call; next++ {
			if admissions[next].Position > furthest.Position {
				furthest = admissions[next]
			}
		}
		if p.State == stateWaiting && p.Position >= 0 && p.Position < furthest.Position && !exempt[p.Visit] {
			found = append(found, Violation{
				"fairness",
				fmt.Sprintf(
					"visitor %d at position %d was told to wait at %v, but visitor %d at position %d was admitted by %v",
					p.Visit, p.Position, p.Call, furthest.Visit, furthest.Position, furthest.Return),
			})
		}
	}
	return found
}
