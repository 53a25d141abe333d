package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestAnnouncingTheTimeIsNoPostponement(t *testing.T) {
	dayOnly := eventspec.LocalTime{UnixMs: 2 * day, Local: "1970-01-03 00:00", DayOnly: true}
	for _, announced := range []eventspec.LocalTime{
		{UnixMs: 2*day + 19*hour, Local: "1970-01-03 19:00"},
		{UnixMs: 2 * day, Local: "1970-01-03 00:00"},
		{UnixMs: 2*day + 19*hour},
	} {
		s := newCheckout(t, dated, func(spec *eventspec.Spec) {
			spec.Details.Doors = eventspec.LocalTime{}
			spec.Details.Starts = dayOnly
			spec.Details.Ends = eventspec.LocalTime{}
		})
		s.compareWithRestored()
		order := s.paidOrder("pi_1", 0)
		startingAt := func(confirm bool, at eventspec.LocalTime) command.Command {
			return s.changed(confirm, func(spec *eventspec.Spec) { spec.Details.Starts = at })
		}
		equal(t, "the end", new(s.eventView().Spec).EndMs(), 3*day+6*hour)
		s.refused(holdfast.EventConflict, "starts", startingAt(true, eventspec.LocalTime{UnixMs: 3 * day, Local: "1970-01-04 00:00"}))
		s.refused(holdfast.EventInvalid, "starts", &command.PostponeEvent{Starts: announced, Confirm: true})
		s.refused(holdfast.ConfirmationRequired, "starts", startingAt(false, announced))
		s.must(holdfast.OK, startingAt(true, announced))
		equal(t, "emails", s.notices(), "map[event_changed:1]")
		s.must(holdfast.ReturnNotAllowed, &command.ReturnOrder{Order: order})
		s.refused(holdfast.EventConflict, "starts", startingAt(true, dayOnly))
	}
}

func TestPostponingToADayWithoutATime(t *testing.T) {
	s := newCheckout(t, dated)
	s.compareWithRestored()
	s.paidOrder("pi_1", 0)
	s.must(holdfast.OK, &command.PostponeEvent{Confirm: true,
		Starts: eventspec.LocalTime{UnixMs: 4 * day, Local: "1970-01-05 00:00", DayOnly: true}})
	s.must(holdfast.OK, &command.PostponeEvent{Confirm: true,
		Starts: eventspec.LocalTime{UnixMs: 5 * day, Local: "1970-01-06 00:00", DayOnly: true}})
	equal(t, "the previous start", s.eventView().Spec.Postponed.From(), eventspec.LocalTime{UnixMs: 4 * day, DayOnly: true})
	s.must(holdfast.OK, s.changed(true, func(spec *eventspec.Spec) {
		spec.Details.Starts = eventspec.LocalTime{UnixMs: 5*day + 15*hour, Local: "1970-01-06 15:00"}
	}))
}
