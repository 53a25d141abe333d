package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// attendees lists the addresses from 1 to 9 for which a request is answered with yes.
func (s *shard) attendees(q query.AttendeeRequest) (list string) {
	s.Helper()
	for address := byte(1); address <= 9; address++ {
		q.EmailHash = holdfast.EmailHash{address}
		part, err := answerIsAttendee(s.m, nil, q)
		equal(s, "error", err, nil)
		if part.Answer {
			list += string('0' + rune(address))
		}
	}
	return list
}

func TestWhoHasAttended(t *testing.T) {
	s := newHandovers(t)
	spec := s.m.event(theEvent).spec
	q := query.AttendeeRequest{Organization: spec.Organization, BeforeMs: spec.Details.Starts.UnixMs + 1, WithTests: true}
	came := s.orderBy(1, 0)
	s.orderBy(2, 1)
	given := s.orderBy(3, 2)
	refunded := s.orderBy(4, 3)
	offered := s.orderBy(5, 4)
	s.finishEffects()
	s.transferTicket(6, given, 1)
	s.must(holdfast.OK, s.transferTo(7, offered, 1))
	s.must(holdfast.OK, &command.Refund{Order: refunded})
	equal(t, "without scans", s.attendees(q), "1256")

	for _, order := range []holdfast.OrderID{came, given} {
		s.scan(holdfast.ScanWelcome, command.Scan{Ticket: s.codeOf(order, 1), Door: "North"})
	}
	check := func(when string) {
		t.Helper()
		equal(t, when, s.attendees(q), "16")
		early := q
		early.BeforeMs--
		live := q
		live.WithTests = false
		foreign := q
		foreign.Organization = "other"
		equal(t, when+", for other requests", s.attendees(early)+s.attendees(live)+s.attendees(foreign), "")
	}
	check("with scans")
	s.at(spec.Details.Starts.UnixMs + 30*transferDayMs)
	s.wait(2000)
	s.finishEffects()
	s.offload(theEvent)
	s.m = s.restoredCopy()
	check("offloaded")
}

func TestAPhaseForAttendeesTakesOnlyTheirCode(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.Queue = eventspec.QueueRules{Enabled: true, Identity: eventspec.ByLink}
		spec.Phases = []eventspec.Phase{{Name: "Presale", Opens: eventspec.LocalTime{UnixMs: 1}, Audience: eventspec.ForAttendees,
			AttendedBefore: "2027-01-01"}}
	})
	s.must(holdfast.OK, &command.PutCodes{Codes: []holdfast.AccessCode{{2}}})
	hold := func(want holdfast.Outcome, code holdfast.AccessCode) {
		t.Helper()
		c := wantSeats(1, 0)
		c.Code = code
		s.must(want, c)
	}
	hold(holdfast.CodeRequired, holdfast.AccessCode{})
	hold(holdfast.CodeInvalid, holdfast.AccessCode{2})
	hold(holdfast.OK, eventspec.AttendeeCode)
}
