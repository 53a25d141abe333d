package eventfile

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const membersFirst = smallest + `venue: {time_zone: Europe/Berlin}
allocations:
  - {name: members, seats: [{section: Floor, quantity: 3}]}
  - {name: sponsor, owner: ACME, release: 2027-03-01 12:00, seats: [{section: Floor, quantity: 2}]}
phases:
  - name: Members' presale
    opens: 2027-01-12 10:00
    closes: 2027-01-14 22:00
    audience: codes
    allocations: [members, public]
    seats_per_order: 4
    seats_per_person: 6
    waiting_room: true
    join_before: 1h
  - {name: General sale, opens: 2027-01-15 10:00, waiting_room: true}
`

func TestPhasesInAFile(t *testing.T) {
	spec := read(t, membersFirst)
	utc := func(text string) int64 {
		at, err := time.Parse(time.RFC3339, text)
		must(t, err)
		return at.UnixMilli()
	}
	want := []eventspec.Phase{
		{
			Name:           "Members' presale",
			Opens:          eventspec.LocalTime{UnixMs: utc("2027-01-12T09:00:00Z"), Local: "2027-01-12 10:00"},
			Closes:         eventspec.LocalTime{UnixMs: utc("2027-01-14T21:00:00Z"), Local: "2027-01-14 22:00"},
			Audience:       eventspec.ForCodes,
			Allocations:    []holdfast.AllocationIndex{0, 1},
			SeatsPerOrder:  4,
			SeatsPerPerson: 6,
			WaitingRoom:    true,
			JoinLeadMs:     3_600_000,
		},
		{
			Name:        "General sale",
			Opens:       eventspec.LocalTime{UnixMs: utc("2027-01-15T09:00:00Z"), Local: "2027-01-15 10:00"},
			WaitingRoom: true,
		},
	}
	if !reflect.DeepEqual(spec.Phases, want) {
		t.Errorf("got\n%+v\nwant\n%+v", spec.Phases, want)
	}
	if a := spec.Allocations[1]; a.Owner != "ACME" || a.Release.UnixMs != utc("2027-03-01T11:00:00Z") {
		t.Errorf("the sponsor's allocation is %+v", a)
	}
	roundTrip(t, spec)
}

func TestEmailAddressesAsAudience(t *testing.T) {
	text := smallest + "queue: {identity: link}\nphases:\n  - {name: Friends, opens: 2027-01-12T10:00:00Z, audience: [ann@example.org, Ben@example.org]}\n"
	spec := read(t, text)
	if p := spec.Phases[0]; p.Audience != eventspec.ForAddresses || len(p.Addresses) != 2 {
		t.Errorf("got %+v; want p.Audience = %v, len(p.Addresses) = 2", p, eventspec.ForAddresses)
	}
	if formatted := roundTrip(t, spec); strings.Contains(formatted, "example.org") {
		t.Errorf("an address is in\n%s", formatted)
	}
}

func TestErrorsInPhases(t *testing.T) {
	for _, c := range []struct{ change, to, want string }{
		{"[members, public]", "[member]", `phases[0].allocations: there is no allocation "member"; did you mean "members"?`},
		{"audience: codes", "audience: friends", `phases[0].audience: "friends" is neither everyone, codes, attendees nor an email address`},
		{"audience: codes", "audience: attendees", "a phase for earlier attendees needs a day"},
		{"audience: codes", "audience: attendees\n    attended_before: 2026-02-30", `"2026-02-30" is not a day`},
		{"closes: 2027-01-14 22:00", "closes: 2027-01-15 09:45", `phases[1].opens: its waiting room would open before phase "Members' presale" has closed`},
		{"join_before: 1h", "join_befor: 1h", `did you mean "join_before"?`},
		{"opens: 2027-01-12 10:00", "opens: 2027-03-28 02:30", "2027-03-28 02:30 does not exist in Europe/Berlin"},
	} {
		refused(t, strings.Replace(membersFirst, c.change, c.to, 1), c.want)
	}
}
