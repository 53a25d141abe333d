package fsm

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func TestCheckFindsEachWrongTableOfTheIndex(t *testing.T) {
	first := orderindex.Order{Event: theEvent}
	for name, spoil := range map[string]func(*state, *event){
		"an address too many": func(s *state, _ *event) { s.orderIndex.AddAddress(holdfast.EmailHash{1}, first) },
		"a code too many":     func(s *state, _ *event) { s.orderIndex.AddCode(7, theEvent) },
		"a foreign event":     func(s *state, e *event) { s.orderIndex.AddEvent(e.spec.Organization, 99) },
		"another owner":       func(s *state, _ *event) { s.orderIndex.AddEvent("rival", theEvent) },
		"a lost change": func(s *state, e *event) {
			change := orderindex.Change{Number: s.orders.At(e.orders[0]).Change, Order: first}
			s.orderIndex.RemoveChange(e.spec.Organization, change)
		},
		"a cent too many": func(s *state, e *event) {
			s.orderIndex.AddSum(e.spec.Organization, &orderindex.Sum{AtMs: s.wallMs, Event: theEvent, SalesMinor: 1})
		},
		"changes kept without a migration": func(s *state, e *event) {
			s.orderIndex.Depart(s.indexOf(e))
			s.orderIndex.Add(s.indexOf(e))
		},
	} {
		s := besideOrders(t, 3)
		equal(t, "violations before "+name, len(s.m.Check()), 0)
		spoil(&s.m.state, s.m.event(theEvent))
		if !slices.ContainsFunc(s.m.Check(), func(v Violation) bool { return v.Rule == RuleIndex }) {
			t.Errorf("Check does not find %s", name)
		}
	}
}

func TestARangeOfOrdersStepsThroughNoOthers(t *testing.T) {
	s := besideOrders(t, 0)
	for part, want := range map[query.Range]int{{From: 15}: 5, {From: 3, Limit: 2}: 2, {From: 19, Limit: 9}: 1, {From: 21}: 0} {
		equal(t, "steps of the report", s.read(query.Report.Row, &part), want)
	}
}
