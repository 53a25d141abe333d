package eventspec

import (
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// BlockedSeats yields the seats that the seating plan marks as blocked: see SeatRun.Blocked.
func (s *Spec) BlockedSeats() iter.Seq[SeatLocation] {
	return func(yield func(SeatLocation) bool) {
		for i := range holdfast.SectionIndex(len(s.Sections)) {
			for j := range s.Sections[i].Rows {
				first := uint32(0)
				for _, run := range s.Sections[i].Rows[j].Runs {
					for n := uint32(0); run.Blocked && n < uint32(run.Seats); n++ {
						if !yield(SeatLocation{Section: i, Row: j, Seat: first + n}) {
							return
						}
					}
					first += uint32(run.Seats)
				}
			}
		}
	}
}

// IsMarkedBlocked reports whether a seat exists, and the seating plan marks it as blocked.
func (l *Layout) IsMarkedBlocked(seat holdfast.SeatIndex) bool {
	at, ok := l.SeatLocation(seat)
	return ok && l.spec.runAt(at).Blocked
}
