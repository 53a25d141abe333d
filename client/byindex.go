package client

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// IndexSelections selects tickets by the indexes of an event's description, for a shop that keeps the event and gets
// indexes from its seat map. Unlike a list of Selection, it needs no read of the event and no conversion. Only the shard
// checks the values, and it does not notice if an edit of the event has changed what an index stands for.
//
// The zero value is empty. Each method adds one selection; a request has 1 to 8.
type IndexSelections struct {
	allocation holdfast.AllocationIndex
	list       []command.SeatSelection
}

// Len returns the number of selections.
func (s *IndexSelections) Len() int { return len(s.list) }

// SetAllocation chooses the pool of seats for all selections. The default is holdfast.Public.
func (s *IndexSelections) SetAllocation(allocation holdfast.AllocationIndex) {
	s.allocation = allocation
}

// AddSeats selects exactly these seats.
func (s *IndexSelections) AddSeats(seats []holdfast.SeatIndex) {
	s.list = append(s.list, command.SeatSelection{Kind: command.SelectSeats, Seats: seats})
}

// AddBest is like Best. section may be holdfast.AnySection, and tier holdfast.AnyTier.
func (s *IndexSelections) AddBest(count uint8, section holdfast.SectionIndex, tier holdfast.TierIndex, allowSplit bool) {
	s.list = append(s.list,
		command.SeatSelection{Kind: command.SelectBest, Count: count, Section: section, Tier: tier, Adjacent: !allowSplit})
}

// AddWheelchair selects one wheelchair space and count-1 seats beside it. section and tier are as for AddBest. The
// allocation must be that of the event's wheelchair spaces.
func (s *IndexSelections) AddWheelchair(count uint8, section holdfast.SectionIndex, tier holdfast.TierIndex) {
	s.list = append(s.list,
		command.SeatSelection{Kind: command.SelectWheelchair, Count: count, Section: section, Tier: tier})
}

// AddGeneral is like General.
func (s *IndexSelections) AddGeneral(count uint8, section holdfast.SectionIndex) {
	s.list = append(s.list, command.SeatSelection{Kind: command.SelectGeneral, Count: count, Section: section})
}

// AddAddOn is like AddOn. eventspec.Spec.FindAddOn returns an add-on's section.
func (s *IndexSelections) AddAddOn(count uint8, section holdfast.SectionIndex) {
	s.list = append(s.list, command.SeatSelection{Kind: command.SelectAddOn, Count: count, Section: section})
}

// IndexWish is a Wish with the indexes of its sections, in which holdfast.AnySection stands for all.
type IndexWish struct {
	Count, Wheelchairs uint8
	AllowSplit         bool
	PriceMaxMinor      int64
	Sections           []holdfast.SectionIndex
}

// AddWish is like Wish. For wheelchair spaces, the allocation must be theirs.
func (s *IndexSelections) AddWish(w IndexWish) {
	wish := &command.Wish{Sections: w.Sections, PriceMaxMinor: w.PriceMaxMinor, Wheelchairs: w.Wheelchairs}
	s.list = append(s.list,
		command.SeatSelection{Kind: command.SelectWish, Count: w.Count, Adjacent: !w.AllowSplit, Wish: wish})
}

// SeatPriceType gives a held seat the price type with this index.
type SeatPriceType struct {
	Seat holdfast.SeatIndex
	Type holdfast.PriceTypeIndex
	// Price is for a seat whose buyer chooses it: see PriceTypesRequest.Prices.
	Price holdfast.ChosenPrice
}
