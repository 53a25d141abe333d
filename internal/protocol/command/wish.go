package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has seat wishes: see docs/concepts/admission.md.

// Wish has the conditions of a SelectWish selection. The zero value accepts any tickets.
type Wish struct {
	// Sections lists at most holdfast.WishSectionsMax sections, of seats or standing tickets, in order of preference.
	// holdfast.AnySection stands for all of them, and so does an empty list.
	Sections []holdfast.SectionIndex `cbor:"1,keyasint,omitempty"`
	// PriceMaxMinor is the most that one ticket may cost, with fees and tax (see eventspec.Spec.FullPrice), in the
	// currency's minor unit. 0 means no limit.
	PriceMaxMinor int64 `cbor:"2,keyasint,omitzero"`
	// Wheelchairs is how many of the tickets are wheelchair spaces. Unless it is 0, the command must name the allocation
	// of the accessible seats.
	Wheelchairs uint8 `cbor:"3,keyasint,omitzero"`
}

// WishIn returns the selection that is a wish, or nil.
func WishIn(selections []SeatSelection) *SeatSelection {
	for i := range selections {
		if selections[i].Kind == SelectWish {
			return &selections[i]
		}
	}
	return nil
}

func appendWish(b []byte, s *SeatSelection) []byte {
	var w Wish
	if s.Wish != nil {
		w = *s.Wish
	}
	b = append(b, s.Count, boolByte(s.Adjacent), w.Wheelchairs)
	b = append(binary.LittleEndian.AppendUint64(b, uint64(w.PriceMaxMinor)), byte(len(w.Sections)))
	for _, section := range w.Sections {
		b = binary.LittleEndian.AppendUint16(b, uint16(section))
	}
	return b
}

// wish decodes a selection whose conditions it stores in w, reusing w's memory.
func (r *reader) wish(w *Wish) SeatSelection {
	s := SeatSelection{Kind: SelectWish, Count: r.u8(), Adjacent: r.bool(), Wish: w}
	*w = Wish{Wheelchairs: r.u8(), PriceMaxMinor: int64(r.u64()), Sections: w.Sections[:0]}
	sections := int(r.u8())
	switch {
	case w.Wheelchairs > s.Count:
		r.fail("wheelchairs", "%d wheelchair spaces among %d tickets", w.Wheelchairs, s.Count)
	case w.PriceMaxMinor < 0:
		r.fail("price_max", "%d is negative", w.PriceMaxMinor)
	case sections > holdfast.WishSectionsMax:
		r.fail("sections", "%d sections, at most %d", sections, holdfast.WishSectionsMax)
	}
	for ; sections > 0 && r.err == nil; sections-- {
		w.Sections = append(w.Sections, holdfast.SectionIndex(r.u16()))
	}
	return s
}
