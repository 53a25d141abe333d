package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// The functions and constants named fault… implement deliberate bugs that the tests must detect. They are used only in
// builds with the tag faultinject: see package internal/faultinject.

// faultEarlyExpiry is the time, in microseconds, by which the deliberate bug faultinject.EarlyExpiry shortens a hold.
const faultEarlyExpiry holdfast.Clock = 250_000

// faultKeepFreeSeats implements the deliberate bug faultinject.PartialHold. It drops the unavailable seats from each
// selection, unless that would leave the selection empty.
func faultKeepFreeSeats(e *event, selections []command.SeatSelection) []command.SeatSelection {
	selections = slices.Clone(selections)
	for i := range selections {
		var free []holdfast.SeatIndex
		for _, u := range selections[i].Seats {
			if int(u) < e.units.Len() && e.units.State(u) == holdfast.Free {
				free = append(free, u)
			}
		}
		if len(free) > 0 {
			selections[i].Seats, selections[i].Count = free, uint8(len(free))
		}
	}
	return selections
}

// faultShuffle implements the deliberate bug faultinject.MapOrder. It returns the slots in an order that differs
// between replicas.
func faultShuffle(slots []uint32) (mixed []uint32) {
	all := map[uint32]bool{}
	for _, slot := range slots {
		all[slot] = true
	}
	for slot := range all {
		mixed = append(mixed, slot)
	}
	return mixed
}

// faultSameInterval reports whether two command ids expire in the same 20 s interval of the hold clock. It is used only
// by the deliberate bug faultinject.ForgottenKey.
func faultSameInterval(one, other holdfast.CommandID) bool {
	const intervalMicros = 20_000_000
	return one.ValidUntil()/intervalMicros == other.ValidUntil()/intervalMicros
}

// faultTicketsBeforeEntry implements the deliberate bug faultinject.LimitLate. It returns the buyer's number of
// tickets, but ignores holds that the current log entry created.
func faultTicketsBeforeEntry(m *Machine, e *event, b *buyerRecord) uint32 {
	tickets := b.Tickets
	for slot := b.NewestHold; slot != 0; slot = m.state.holds.At(slot).Older {
		if h := m.state.holds.At(
			slot,
		); h.State == holdfast.HoldHeld &&
			h.Deadline == m.state.clock+clockFromMs(e.rules.HoldTTLMs) {
			tickets -= min(tickets, uint32(h.UnitCount))
		}
	}
	return tickets
}
