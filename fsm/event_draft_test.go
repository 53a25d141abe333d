package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// draft returns an unpublished event. Its queue is scheduled to open at 10 s, and its sale at 20 s.
func draft() eventspec.Spec {
	spec := hall()
	dated(&spec)
	spec.Status = eventspec.StatusDraft
	spec.Queue = eventspec.QueueRules{Enabled: true, OpensMs: 10_000, SaleMs: 20_000}
	return spec
}

func TestScheduleOfADraftStartsWhenItIsPublished(t *testing.T) {
	s := newShard(t)
	s.must(holdfast.OK, &command.PutEvent{Spec: draft()})
	for range 50 {
		s.wait(500)
	}
	published := s.m.event(theEvent).isPublished()
	if published || s.m.event(theEvent).saleState != holdfast.SaleDraft ||
		len(s.m.EventsWithQueue()) > 0 {
		t.Error("the draft is visible, on sale, or has a queue")
	}
	s.must(holdfast.OK, &command.PublishEvent{})
	if published := s.m.event(theEvent).isPublished(); !published || s.m.event(theEvent).saleState != holdfast.SaleOpen {
		t.Error("the event is not visible, or its sale is not open although its time has come")
	}
}

func TestPhasesOfADraftStartWhenItIsPublished(t *testing.T) {
	s := newShard(t)
	spec := hall()
	dated(&spec)
	spec.Status = eventspec.StatusDraft
	spec.Phases = []eventspec.Phase{
		{Name: "presale", Opens: eventspec.LocalTime{UnixMs: 10_000}, Audience: eventspec.ForCodes},
		{Name: "sale", Opens: eventspec.LocalTime{UnixMs: 20_000}},
	}
	s.must(holdfast.OK, &command.PutEvent{Spec: spec})
	for range 50 {
		s.wait(500)
	}
	if e := s.m.event(theEvent); e.saleState != holdfast.SaleDraft || e.phaseIndex != 1 {
		t.Errorf("sale state %v in phase %d; want e.saleState = %v, e.phaseIndex = 1",
			e.saleState, e.phaseIndex, holdfast.SaleDraft)
	}
	s.must(holdfast.OK, &command.PublishEvent{})
	if e := s.m.event(theEvent); e.saleState != holdfast.SaleOpen {
		t.Errorf("the sale is not open although its phase has come: got %v, want %v", e.saleState, holdfast.SaleOpen)
	}
}

func TestOpeningADraftPublishesIt(t *testing.T) {
	for name, open := range map[string]command.Command{
		"sale": &command.SetSale{State: holdfast.SaleOpen}, "queue": &command.OpenQueue{Secret: holdfast.QueueSecret{1}},
	} {
		s := newShard(t)
		s.must(holdfast.OK, &command.PutEvent{Spec: draft()})
		s.must(holdfast.OK, open)
		if published := s.m.event(theEvent).isPublished(); !published || s.m.event(theEvent).version != 2 {
			t.Errorf("%s: the event is not visible, or watchers do not notice", name)
		}
	}
}

func TestOnlyUnusedDraftsCanBeDeleted(t *testing.T) {
	s := newShard(t)
	s.must(holdfast.EventUnknown, &command.DeleteEvent{})
	s.must(holdfast.OK, &command.PutEvent{Spec: draft()})
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{1}})
	s.must(holdfast.OK, &command.PutCodes{
		Codes:     []holdfast.AccessCode{{1}},
		CodeTerms: holdfast.CodeTerms{Allocation: 1},
	})
	for range 2 {
		equal(t, "version", s.must(holdfast.OK, &command.DeleteEvent{}).Version, 2)
	}
	s.must(holdfast.EventClosed, &command.SetSale{State: holdfast.SaleOpen})
	for _, c := range []command.Command{&command.PutEvent{ExpectedVersion: 2, Spec: draft()}, &command.PublishEvent{},
		&command.CancelEvent{}, postponeTo(2*day, 0), &command.ChangeVenue{Venue: eventspec.Venue{Name: "Barn"}},
		&command.Allocate{Allocation: "public", Seats: []holdfast.SeatIndex{0}}} {
		s.must(holdfast.EventUnknown, c)
	}
	if published := s.m.event(theEvent).isPublished(); published {
		t.Error("the deleted event is visible")
	}

	s = newShard(t)
	s.must(holdfast.OK, &command.PutEvent{Spec: draft()})
	s.must(holdfast.OK, &command.PublishEvent{})
	s.refused(holdfast.EventConflict, "status", &command.DeleteEvent{})
	newSale(t).refused(holdfast.EventConflict, "status", &command.DeleteEvent{})
}
