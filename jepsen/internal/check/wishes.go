package check

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Wishes checks that the tickets that a wish got fit it: their number, sections and prices, and that they are side by
// side if that was asked for. That they were the best, and that refusals were justified, is up to Replay.
func Wishes(h *history.History) (found []Violation) {
	for i := range h.Operations {
		o := &h.Operations[i]
		if o.Selection == nil || o.Selection.Wish == nil || o.Seats == nil {
			continue
		}
		if problem := misfit(h, o.Selection, o.Seats); problem != "" {
			found = append(found,
				Violation{"wish", fmt.Sprintf("%s got the seats %v: %s", describeOperation(o), o.Seats, problem)})
		}
	}
	return found
}

// misfit says how the seats differ from the wish, or returns "".
func misfit(h *history.History, want *history.Selection, seats []holdfast.SeatIndex) string {
	if len(seats) != want.Count {
		return fmt.Sprintf("it asked for %d", want.Count)
	}
	sections := want.Wish.Sections
	first := slices.Min(seats)
	for _, u := range seats {
		at := slices.IndexFunc(h.Layout, func(b history.UnitBlock) bool {
			return b.First <= u && u < b.First+holdfast.SeatIndex(b.Count)
		})
		if at < 0 {
			return fmt.Sprintf("there is no seat %d", u)
		}
		row := h.Layout[at]
		price := h.Price
		if h.TierPrices != nil {
			price = h.TierPrices[row.Tier]
		}
		switch {
		case len(sections) > 0 && !slices.Contains(sections, holdfast.AnySection) && !slices.Contains(sections, row.Section):
			return fmt.Sprintf("seat %d is in none of the sections %d", u, sections)
		case want.Wish.PriceMaxMinor > 0 && price > want.Wish.PriceMaxMinor:
			return fmt.Sprintf("seat %d costs %d, more than %d", u, price, want.Wish.PriceMaxMinor)
		case want.Adjacent && (first < row.First || !row.General && int(u-first) >= want.Count):
			return "they are not side by side"
		}
	}
	return ""
}
