package eventspec

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// BoxSeats returns how many seats a section has if it is sold only whole, and otherwise 0.
func (s *Section) BoxSeats() (seats int) {
	for i := 0; s.Whole && i < len(s.Rows); i++ {
		seats += int(s.Rows[i].Seats)
	}
	return seats
}

func (s *Section) validateWhole(field string) error {
	if s.Whole && (s.General() || s.BoxSeats() > holdfast.UnitsPerHoldMax) {
		return invalid(field+".whole", "%q can be sold only whole if it has rows, with at most %d seats", s.Name, holdfast.UnitsPerHoldMax)
	}
	return nil
}
