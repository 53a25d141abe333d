package main

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

const showFile = `name: hamlet
organization: north
title: Hamlet
venue: {name: Hall, time_zone: Europe/Berlin}
currency: eur
rules: {seats_per_buyer: 3}
checkout: {mode: test, account: acct_sandbox}
price_types: [{name: Adult}, {name: Child}]
tiers: [{name: a, price: 20, prices: {Child: 10}}]
sections: [{name: Hall, tier: a, rows: "A-C x 4"}]
allocations: [{name: press, seats: [{section: Hall, rows: C, seats: "1"}]}]
add_ons: [{name: Parking, price: 5, stock: 4}]
dates:
  - {starts: 2041-03-12 19:30, name: first}
  - {starts: 2041-03-13 19:30, name: second}
`

// exportChangesNothing returns the show's file, after it has checked that applying it would change nothing.
func (s *shell) exportChangesNothing(show string) string {
	s.t.Helper()
	file := s.must("event", "export", show)
	s.must("event", "plan", "-f", tempFile(s.t, file))
	return file
}

func TestAShowIsAppliedPublishedAndExportedAsOne(t *testing.T) {
	c := testcluster.New(t, testcluster.Config{Members: 1, Shards: 2, Loopback: true})
	s := &shell{t: t, cluster: c, endpoints: strings.Join(c.Endpoints(), ",")}
	s.applies(string(eventexample.Show), exitOK, "")
	mustContain(t, s.exportChangesNothing("storm-warning"), "dates:", "storm-warning-premiere", "rows: B")

	s.applies(showFile+"  - {starts: 2041-03-20 19:30}\n", exitOK, "")
	s.applies(showFile, exitOK, "hamlet-2041-03-20-1930: the draft is deleted")
	mustContain(t, s.must("event", "publish", "hamlet"), "first", "second", "published")
	s.applies(strings.Replace(showFile, "  - {starts: 2041-03-13 19:30, name: second}\n", "", 1),
		exitConflict, "cancel it")
	s.applies(strings.Replace(showFile, ", name: second", "", 1), exitOK, "") // it is recognized by its start
	s.must("event", "migrate", "first", "--shard", s.otherShardThan("first"))
	if s.otherShardThan("first") != s.otherShardThan("second") {
		t.Error("the second date has not migrated with the first")
	}

	// What is done to one date alone is in the export, and an edit of that file reaches both dates.
	s.must("event", "allocate", "second", "Hall/B/1", "--to", "press")
	s.must("event", "postpone", "second", "--starts", "2041-04-01 20:00")
	s.must("event", "venue", "first", "--name", "Park")
	s.applies(strings.Replace(s.exportChangesNothing("first"), "title: Hamlet", "title: Amleth", 1), exitOK, "")
	mustContain(t, s.exportChangesNothing("second"), "title: Amleth", "2041-04-01 20:00", "Park")
	s.must("event", "cancel", "first", "--yes")
	if file := s.exportChangesNothing("hamlet"); strings.Contains(file, "first") {
		t.Errorf("the export has a cancelled date:\n%s", file)
	}
}

func (s *shell) otherShardThan(event string) string {
	var e organizer.Event
	must(s.t, json.Unmarshal([]byte(s.must("event", "show", event, "-o", "json")), &e))
	return map[bool]string{true: "2", false: "1"}[e.Shard == 1]
}

func TestDatesShareCodesAndLimitsWithinOneOrganization(t *testing.T) {
	s := newShell(t)
	s.applies(showFile, exitOK, "")
	ofSouth := strings.NewReplacer("north", "south", "hamlet", "macbeth", "first", "south-1", "second", "south-2")
	s.applies(ofSouth.Replace(showFile), exitOK, "")
	for _, date := range []string{"first", "south-1"} {
		s.must("code", "import", date, "-f", tempFile(t, "MEMBER-1\nMEMBER-2\n"), "--uses", "2")
	}
	s.must("code", "revoke", "second", "MEMBER-2")
	s.applies(showFile+"  - {starts: 2041-03-14 19:30, name: third}\n", exitOK, "")
	for _, date := range []string{"first", "second", "third", "south-2"} {
		s.must("event", "open", date)
	}
	const (
		ann = 1
		bob = 2
	)
	hold := func(date string, buyer byte, count int, code string) error {
		_, err := s.cluster.Client().Hold(t.Context(), client.HoldRequest{
			Event: holdfast.EventRef{Name: date}, Buyer: holdfast.BuyerID{buyer},
			Selections: []client.Selection{client.Best{Count: count}}, Code: eventspec.AccessCodeOf(code),
		})
		return err
	}
	must(t, hold("first", ann, 2, "MEMBER-1"))
	if err := hold("second", ann, 2, "MEMBER-1"); !errors.Is(err, holdfast.BuyerOverLimit) {
		t.Errorf("a fourth ticket: %v, want %v", err, holdfast.BuyerOverLimit)
	}
	must(t, hold("third", ann, 1, "MEMBER-1"))
	if err := hold("second", bob, 1, "MEMBER-1"); !errors.Is(err, holdfast.CodeUsedUp) {
		t.Errorf("a third use of the code: %v, want %v", err, holdfast.CodeUsedUp)
	}
	if hold("third", bob, 1, "MEMBER-2") == nil {
		t.Error("a new date accepts a revoked code")
	}
	must(t, hold("south-2", ann, 3, "MEMBER-1"))
}

func TestOneOfTwoTicketsIsExchangedAndRefunded(t *testing.T) {
	s := newShell(t)
	s.applies(showFile, exitOK, "")
	s.must("event", "publish", "hamlet")
	order := field(t, s.must("order", "sell", "first", "--seat", "Hall/A/1", "--seat", "Hall/A/2", "--price-type",
		"Adult,Child", "--add-on", "Parking=1", "--by", "cash", "-o", "json"), "order")
	s.must("event", "block", "second", "Hall/A/2")
	exchange := []string{
		"order", "change-date", "first", order, "--date", "second", "--ticket", "3", "--ticket", "2", "-o", "json",
	}
	s.prints(exitUsage, "choose another seat", exchange...)
	exchanged := s.must(append(exchange, "--to", "Hall/B/4")...)
	mustContain(t, exchanged, "Hall, row B, seat 4", `"Child"`, "Parking", `"origin"`)
	s.prints(exitUsage, "is not valid, but exchanged", append(exchange, "--to", "Hall/B/3")...)
	mustContain(t, s.must("report", "sales", "hamlet", "-o", "csv"),
		"total,,1,eur,0.00,0.00,20.00", "total,,1,eur,0.00,0.00,15.00", "all,,total,,2,eur,0.00,0.00,35.00")

	s.must("event", "cancel", "first", "--yes")
	s.prints(exitConflict, "pay out that refund", "order", "refund", "first", order, "--manual", "at the counter")
	s.must("order", "pay-out", "first", order, "1", "--by", "cash")
	s.prints(exitOK, `"status": "valid"`, "order", "show", "second", field(t, exchanged, "order"), "-o", "json")
	s.must("order", "refund", "second", field(t, exchanged, "order"))
	s.prints(exitOK, `"refunded_minor": 2000`, "order", "show", "first", order, "-o", "json")
	s.prints(exitOK, `"refunded_minor": 1500`, "order", "show", "second", field(t, exchanged, "order"), "-o", "json")
	s.prints(exitOK, "all,,total,,0,eur,0.00,0.00,0.00", "report", "sales", "first", "--all-dates", "-o", "csv")
}
