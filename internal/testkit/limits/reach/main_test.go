package main

import (
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/limits"
)

func TestTheRecordFollowsWhatTheTestsReach(t *testing.T) {
	by := func(folder string) limits.Entry { return limits.Entry{Status: limits.Reached, Detail: folder} }
	excused := limits.Entry{Status: limits.Excused, Detail: "why"}
	for name, c := range map[string]struct {
		before, want       limits.Entry
		reachedBy          []string
		isComplete, isLost bool
	}{
		"new and reached":        {want: by("fsm"), reachedBy: []string{"client", "fsm"}},
		"new and not reached":    {isComplete: true},
		"excused":                {before: excused, want: excused, isComplete: true},
		"excused and reached":    {before: excused, want: by("client"), reachedBy: []string{"client"}},
		"its test has moved":     {before: by("fsm"), want: by("client"), reachedBy: []string{"client"}, isComplete: true},
		"its test is gone":       {before: by("fsm"), isComplete: true, isLost: true},
		"only some tests ran":    {before: by("fsm"), want: by("fsm")},
		"its folder did not run": {before: by("node"), want: by("node"), isComplete: true},
	} {
		const limit = "fsm.seatsMax"
		record := limits.Record{limit: c.before}
		lost := update(record, map[string][]string{limit: c.reachedBy}, []string{"client", "fsm"}, c.isComplete)
		if record[limit] != c.want || (lost != nil) != c.isLost {
			t.Errorf("%s: %+v, %v; want %+v, and a loss: %t", name, record[limit], lost, c.want, c.isLost)
		}
	}
}
