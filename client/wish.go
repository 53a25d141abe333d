package client

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Wish selects the best tickets, seats or standing tickets, that meet all its conditions. The shard decides in one
// command, with the prices of that moment and of the request's code. Beside a Wish, a request can select only add-ons.
//
// If nothing fits, the request is refused with holdfast.WishUnmet. That refusal of a Hold, and one for a limit on
// tickets, has the nearest things that are available in Refusal.Choices: see Choice.
type Wish struct {
	Count       int
	Wheelchairs int  // how many of the tickets are wheelchair spaces; the others are for companions
	AllowSplit  bool // accept seats that are not side by side
	// PriceMaxMinor is the most that one ticket may cost with fees and tax, in the currency's minor unit, as in
	// view.Event.FullPrice. 0 means no limit.
	PriceMaxMinor int64
	// Sections has up to holdfast.WishSectionsMax names, in order of preference. The empty name stands for any section,
	// and so does an empty list.
	Sections []string
}

func (w Wish) indexes(e *view.Event, unitsMax int) (s command.SeatSelection, err error) {
	switch {
	case w.Wheelchairs < 0 || w.Wheelchairs > max(w.Count, 0):
		return s, conn.Invalid("wheelchairs", "%d wheelchair spaces among %d tickets", w.Wheelchairs, w.Count)
	case w.Wheelchairs > 0 && e.Spec.Accessible.Allocation == holdfast.Public:
		return s, conn.Invalid("wheelchairs", "the event has no wheelchair spaces")
	case w.PriceMaxMinor < 0:
		return s, conn.Invalid("price_max", "%d is negative", w.PriceMaxMinor)
	case len(w.Sections) > holdfast.WishSectionsMax:
		return s, conn.Invalid("sections", "%d sections, at most %d", len(w.Sections), holdfast.WishSectionsMax)
	}
	s = command.SeatSelection{Kind: command.SelectWish, Adjacent: !w.AllowSplit,
		Wish: &command.Wish{PriceMaxMinor: w.PriceMaxMinor, Wheelchairs: uint8(w.Wheelchairs)}}
	for _, name := range w.Sections {
		section := holdfast.AnySection
		if name != "" {
			if section, err = e.Spec.FindSection(name); err != nil {
				return s, err
			}
		}
		s.Wish.Sections = append(s.Wish.Sections, section)
	}
	s.Count, err = count(w.Count, unitsMax)
	return s, err
}

// Choice selects one of a refusal's Choices, at no higher price than it states: Choice(refusal.Choices[0]). Like any
// wish, it is refused if other buyers have taken those tickets meanwhile.
type Choice holdfast.WishChoice

func (c Choice) indexes(e *view.Event, unitsMax int) (command.SeatSelection, error) {
	s, err := Wish{Count: int(c.Count), Wheelchairs: int(c.Wheelchairs), AllowSplit: !c.Adjacent,
		PriceMaxMinor: holdfast.WishChoice(c).PriceMaxMinor()}.indexes(e, unitsMax)
	if err == nil {
		s.Wish.Sections = []holdfast.SectionIndex{c.Section}
	}
	return s, err
}
