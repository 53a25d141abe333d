package admission_test

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// machineLimit models the limits that a real shard puts on admissions from the waiting room (see fsm/queue_advance.go).
// Admissions are capped by the maximum number of shoppers and by the remaining tickets. But if tickets remain and no
// one is choosing seats, at least one visitor is admitted.

type machineLimit struct {
	showRate, unitsPerOrder float64 // moving averages: share of admitted visitors who show up, and tickets per sale
	openTurns               []turn  // groups of admitted visitors who still have time to show up
}

// turn is a group of visitors admitted in the same second.
type turn struct {
	at              float64
	called, arrived int // size of the group, and how many of them have shown up
}

func newMachineLimit() machineLimit { return machineLimit{showRate: 1, unitsPerOrder: 2} }

// limitCalls returns how many of the requested visitors may be admitted, under the limits that a real shard applies.
func (r *run) limitCalls(n int, by holdfast.LimitedBy) (int, holdfast.LimitedBy) {
	limit := &r.limit
	for len(limit.openTurns) > 0 && limit.openTurns[0].at+r.TurnLength.Seconds() <= r.now {
		t := limit.openTurns[0]
		limit.showRate += (float64(min(t.arrived, t.called))/float64(t.called) - limit.showRate) / 16
		limit.openTurns = limit.openTurns[1:]
	}
	show := max(limit.showRate, 1./16)
	expected := int(show * float64(r.calledRecently()))
	if calls := int(float64(max(r.buyersForAvailableSeats()-r.browsing-expected, 0)) / show); calls < n {
		n = calls
		by = holdfast.LimitedByStock
	}
	if calls := int(float64(max(r.Ceiling-r.active-expected, 0)) / show); calls < n {
		n = calls
		by = holdfast.LimitedByCeiling
	}
	if n == 0 && r.available > 0 && r.browsing+expected == 0 && r.active < r.Ceiling {
		n = 1
	}
	return n, by
}

func (r *run) buyersForAvailableSeats() int {
	stock := float64(r.available) / max(r.limit.unitsPerOrder, 1)
	// While more than 1% of the tickets are available, admit 20% more visitors, because not all of them buy.
	if r.available*100 > r.Units {
		stock *= 1.2
	}
	return int(stock)
}

func (r *run) vacancies() (int, holdfast.LimitedBy) {
	forSeats := r.buyersForAvailableSeats() - r.browsing
	if forSessions := r.Ceiling - r.active; forSessions < forSeats {
		return max(forSessions-r.called, 0), holdfast.LimitedByCeiling
	}
	return max(forSeats-r.called, 0), holdfast.LimitedByStock
}

// addTurn records how many visitors were admitted at the given time.
func (limit *machineLimit) addTurn(at float64, called int) {
	if called > 0 {
		limit.openTurns = append(limit.openTurns, turn{at: at, called: called})
	}
}

// addArrival records that a visitor who was admitted at the given time has shown up.
func (limit *machineLimit) addArrival(calledAt float64) {
	for i := range limit.openTurns {
		if limit.openTurns[i].at == calledAt {
			limit.openTurns[i].arrived++
		}
	}
}

func (limit *machineLimit) addSale(units int) {
	limit.unitsPerOrder += (float64(units) - limit.unitsPerOrder) / 16
}
