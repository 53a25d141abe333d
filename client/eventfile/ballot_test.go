package eventfile

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const ballotFirst = smallest + `venue: {time_zone: Europe/Berlin}
phases:
  - name: Ballot
    opens: 2027-01-12 10:00
    ballot: {closes: 2027-01-19 22:00}
  - {name: General sale, opens: 2027-01-25 10:00}
`

func withBallotFields(fields string) string {
	return strings.Replace(ballotFirst, "22:00}", "22:00, "+fields+"}", 1)
}

func TestBallotInAFile(t *testing.T) {
	closes := eventspec.LocalTime{
		UnixMs: time.Date(2027, 1, 19, 21, 0, 0, 0, time.UTC).UnixMilli(),
		Local:  "2027-01-19 22:00",
	}
	quicknet := holdfast.Quicknet()
	for fields, want := range map[string]eventspec.BallotRules{
		"":                                 {Beacon: quicknet, DrawDelayMs: 300_000},
		"beacon: quicknet, draw_after: 0":  {Beacon: quicknet},
		"beacon: {network: quicknet}":      {Beacon: quicknet, DrawDelayMs: 300_000},
		"beacon: none":                     {},
		"beacon: none, draw_after: 90s":    {DrawDelayMs: 90_000},
		"beacon: none, pay_within: 14d":    {PayWithinMs: 14 * dayMs},
		"beacon: none, pay_within: 1d12h":  {PayWithinMs: 36 * 3_600_000},
		"beacon: none, pay_within: 48h1ms": {PayWithinMs: 2*dayMs + 1},
	} {
		want.Closes = closes
		spec := read(t, withBallotFields(fields))
		if got := spec.Phases[0].Ballot; got != want || spec.Phases[1].IsBallot() {
			t.Errorf("%q: got %+v, want %+v", fields, got, want)
		}
		roundTrip(t, spec)
	}
}

func TestErrorsInABallot(t *testing.T) {
	for fields, want := range map[string]string{
		"draw_after: 2h":    "phases[0].ballot.draw_after: at most an hour",
		"draw_after: -5m":   `phases[0].ballot.draw_after: "-5m" is not a duration like 2d, 12h or 5m`,
		"pay_within: 2":     `phases[0].ballot.pay_within: "2" is not a duration like 2d, 12h or 5m`,
		"pay_within: 0":     "phases[0].ballot.pay_within: winners need some time to pay",
		"pay_within: 50d":   "phases[0].ballot.pay_within: at most 14 days", // more milliseconds than 32 bits hold
		"beacon: quicknett": `phases[0].ballot.beacon: "quicknett" is not one of quicknet and none`,

		"beacon: {network: quicknet, fallback: 5m}": "phases[0].ballot.beacon.fallback: no such field",
	} {
		refused(t, withBallotFields(fields), want)
	}
	for _, c := range []struct{ change, to, want string }{
		{"{closes: 2027-01-19 22:00}", "{}", "phases[0].ballot.closes: is missing"},
		{"2027-01-19 22:00", "2027-01-12 10:00", "phases[0].ballot.closes: the ballot must close after"},
		{"2027-01-19 22:00", "2027-01-25 09:58", "phases[0].ballot.closes: phase \"Ballot\" would end before"},
		{"2027-01-19 22:00", "2027-03-28 02:30", "phases[0].ballot.closes: 2027-03-28 02:30 does not exist"},
		{"    ballot:", "    waiting_room: true\n    ballot:", "phases[0].ballot: the time of entry does not matter"},
	} {
		refused(t, strings.Replace(ballotFirst, c.change, c.to, 1), c.want)
	}
}
