package directory

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func dateOf(organization, show, name string) eventspec.Spec {
	s := spec(name, 10)
	s.Organization = organization
	s.Details.Show = show
	return s
}

func TestANameBelongsToOneShow(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	premiere := dateOf("acme", "hamlet", "premiere")
	second := dateOf("acme", "hamlet", "second")
	d.assign(premiere)
	d.assign(second)
	refusesAll := func(when string) {
		for _, c := range []struct{ organization, show, name, field string }{
			{"rival", "", "hamlet", "name"},
			{"rival", "other", "hamlet", "name"},
			{"rival", "hamlet", "other", "show"},
			{"rival", "HAMLET", "other", "show"},
			{"rival", "", "second", "name"},
			{"rival", "second", "other", "show"},
			{"rival", "", "hamlet-2027-03-12-1930", "name"},
			{"rival", "hamlet-2027-03-12-1930", "other", "show"},
			{"", "", "hamlet", "name"},
			{"acme", "other", "hamlet", "name"},
			{"acme", "Hamlet", "other", "show"},
			{"acme", "second", "other", "show"},
			{"acme", "evt_1", "other", "show"},
		} {
			got := d.assign(dateOf(c.organization, c.show, c.name))
			if got.Outcome != holdfast.NameTaken || got.Field != c.field || got.Event != 0 {
				t.Errorf("%s, %+v: %s in %q, event %d; want got.Outcome = %v, got.Field = %q, got.Event = %v",
					when, c, got.Outcome, got.Field, got.Event, holdfast.NameTaken, c.field, 0)
			}
		}
	}
	refusesAll("at first")
	d.apply(&command.FinishEvents{Events: []holdfast.EventID{1, 2}})
	refusesAll("when the dates are finished")
	d.m = d.restored()
	refusesAll("after a restore")
	d.apply(&command.AssignEvent{Header: command.Header{Event: 1}, Spec: premiere.Deleted()})
	refusesAll("when one date is deleted")

	d.apply(&command.AssignEvent{Header: command.Header{Event: 2}, Spec: second.Deleted()})
	for _, s := range []eventspec.Spec{dateOf("rival", "hamlet", "second"), dateOf("rival", "", "hamlet")} {
		if got := d.assign(s); got.Outcome != holdfast.OK {
			t.Errorf("%s when all dates are deleted: %s, want %v", s.Name, got.Outcome, holdfast.OK)
		}
	}
}

func TestUsageNamesAShowThatRunsOutOfDates(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	var dates []command.Command
	var ids []holdfast.EventID
	for n := range eventspec.DatesMax {
		dates = append(dates, &command.AssignEvent{Spec: dateOf("acme", "daily", fmt.Sprint("day-", n))})
		ids = append(ids, holdfast.EventID(n+1))
	}
	d.apply(dates...)
	full := holdfast.Usage{Limit: "show_dates", Of: "daily", Used: eventspec.DatesMax, Max: eventspec.DatesMax}
	shard := holdfast.Usage{Limit: "unfinished_events", Of: "1", Used: eventspec.DatesMax, Max: holdfast.EventsPerShardMax}
	if all := d.m.Usage(); !slices.Contains(all, full) || !slices.Contains(all, shard) {
		t.Errorf("while it runs: %v; want all to contain %+v, all to contain %+v", all, full, shard)
	}
	d.apply(&command.FinishEvents{Events: ids})
	shard.Used = 0
	if all := d.m.Usage(); slices.Contains(all, full) || !slices.Contains(all, shard) {
		t.Errorf("when it is over: %v; want all not to contain %+v, all to contain %+v", all, full, shard)
	}
}
