package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestTheBlocksOfRemovedUnitsReturnAfterARename(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.AddAddOn("Parking", 500, 2, 2) })
	last := holdfast.SeatIndex(s.m.Spec(theEvent).Units() - 1)
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{last - 1, last}})
	before, _ := s.m.Event(theEvent)
	for i, name := range []string{"Parking", "Garage"} {
		spec := before.Spec.Clone()
		spec.Tiers[len(spec.Tiers)-1].Name = name
		section := &spec.Sections[len(spec.Sections)-1]
		section.Name = name
		section.Capacity = uint32(i + 1)
		s.must(holdfast.OK, &command.PutEvent{ExpectedVersion: before.Version + uint32(i), Spec: spec})
	}
	after, _ := s.m.Event(theEvent)
	section := len(after.Sections) - 1
	equal(t, "the add-on's counts", after.Sections[section], before.Sections[section])
}
