package directory

import (
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func TestAFullListOfEmailProblemsDropsBouncesBeforeComplaints(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1}), version: 1}
	problem := func(n int, complaint bool) *command.RecordEmailProblem {
		return &command.RecordEmailProblem{Organization: "acme", Address: holdfast.EmailHash{byte(n >> 8), byte(n), 1}, Complaint: complaint}
	}
	has := func(c *command.RecordEmailProblem) bool {
		return slices.ContainsFunc(d.m.recordsOf("acme").EmailProblems,
			func(p organization.EmailProblem) bool { return p.Address == c.Address && p.Complaint == c.Complaint })
	}
	complaint := problem(1, true)
	oldBounce := problem(2, false)
	d.apply(complaint, complaint)
	d.apply(oldBounce)
	var more []command.Command
	for n := range organization.EmailProblemsMax - 2 {
		more = append(more, problem(3+n, false))
	}
	d.apply(more...)
	d.m = d.restored()
	if !has(oldBounce) {
		t.Fatal("a list of the greatest length has lost a bounce")
	}
	newBounce := problem(1, false)
	d.apply(newBounce)
	all := d.m.recordsOf("acme").EmailProblems
	if has(oldBounce) || !has(newBounce) || !all[0].Complaint || len(all) != organization.EmailProblemsMax {
		t.Errorf("the list has %d problems, first %+v; old bounce %t, new one %t", len(all), all[0], has(oldBounce), has(newBounce))
	}

	for _, repeated := range []command.Command{newBounce, complaint} {
		d.m.wallMs += organization.BounceLifeMs / 2
		d.apply(repeated)
	}
	if left := d.m.recordsOf("acme").EmailProblems; len(left) != 2 || !has(complaint) || !has(newBounce) {
		t.Errorf("%d problems are left, want the complaint and the bounce that was repeated", len(left))
	}
}

func TestAnUpgradeMovesEmailProblemsToTheCustomers(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1}), version: 1}
	d.assign(spec("gala", 10))
	addresses := []holdfast.EmailHash{{1}, {2}, {3}}
	d.apply(
		&command.RecordEmailProblem{Organization: "acme", Address: addresses[0], Complaint: true},
		&command.RecordEmailProblem{Organization: "acme", Address: addresses[1]},
		&command.RecordEmailProblem{Organization: "acme", Address: addresses[2], Transfer: holdfast.OrderID{7}},
	)
	atMs := d.m.wallMs
	want := []organization.Customer{
		{Address: addresses[0], ComplainedMs: atMs}, {Address: addresses[1], BouncedMs: atMs}, {Address: addresses[2], BouncedMs: atMs}}
	check := func(listed int) {
		t.Helper()
		d.m = d.restored()
		got, _ := d.m.readCustomers(nil, query.CustomersRequest{Organization: "acme", Addresses: addresses})
		unconverted, _ := d.m.unconvertedEvents(nil, query.None{})
		if list := d.m.recordsOf("acme").EmailProblems; !reflect.DeepEqual(got, want) || len(list) != listed || unconverted != 1 {
			t.Errorf("records %+v, list %+v, %d events to convert; want %+v, %d problems, 1 event", got, list, unconverted, want, listed)
		}
	}
	check(3)
	d.version = 2
	d.assign(spec("matinee", 10))
	check(1)
}
