package model

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

func matches(b *history.UnitBlock, w *history.Selection) bool {
	return w.Seats == nil && b.General == w.General && (w.Section == holdfast.AnySection || w.Section == b.Section) && (w.Tier == holdfast.AnyTier || w.Tier == b.Tier)
}

// checkSelection checks the shard's answer to a request for seats. A refusal must be justified. Assigned seats must
// match the request, and be free or already in the hold. It does not check that they are the best available.
func (h *EventModel) checkSelection(c *history.Operation, own []holdfast.SeatIndex) Answer {
	if c.Selection == nil {
		return h.unavailable(c.Seats, own)
	}
	selections := append([]history.Selection{*c.Selection}, c.MoreSelections...)
	var named []holdfast.SeatIndex
	for i := range selections {
		named = append(named, selections[i].Seats...)
	}
	if refusal := h.unavailable(named, own); refusal.Outcome != 0 {
		return refusal
	}
	if h.selectionsOverlap(selections) {
		return Answer{Wrong: "the model does not support selections that can match the same units"}
	}
	if c.Seats == nil {
		return Answer{Outcome: h.refusal(selections, named, own)}
	}
	return Answer{Wrong: h.checkGivenSeats(c.Seats, selections, named, own)}
}

// selectionsOverlap reports whether two best-available selections can match the same seat. If so, the seats chosen for
// one selection affect what is left for the other.
func (h *EventModel) selectionsOverlap(selections []history.Selection) bool {
	return slices.ContainsFunc(h.blocks, func(b history.UnitBlock) bool {
		fit := 0
		for i := range selections {
			if matches(&b, &selections[i]) {
				fit++
			}
		}
		return fit > 1
	})
}

// checkGivenSeats returns why the assigned seats are wrong, or "" if they match the selections in order.
func (h *EventModel) checkGivenSeats(given []holdfast.SeatIndex, selections []history.Selection, named, own []holdfast.SeatIndex) string {
	sum := 0
	for i := range selections {
		sum += selections[i].Count
	}
	if len(given) != sum {
		return fmt.Sprintf("%d seats instead of %d", len(given), sum)
	}
	if taken := h.unavailable(given, own).Unavailable; len(taken) > 0 {
		return fmt.Sprintf("%v were not free", taken)
	}
	seats := slices.Sorted(slices.Values(given))
	if len(slices.Compact(seats)) != sum {
		return fmt.Sprintf("a seat twice in %v", given)
	}
	if !slices.Equal(given[:len(named)], named) {
		return fmt.Sprintf("%v instead of %v", given[:len(named)], named)
	}
	given = given[len(named):]
	for i := range selections {
		if w := &selections[i]; w.Seats == nil {
			if wrong := h.checkSeatsOfSelection(given[:w.Count], w); wrong != "" {
				return wrong
			}
			given = given[w.Count:]
		}
	}
	return ""
}

// checkSeatsOfSelection returns why the assigned seats do not satisfy one selection, or "" if they do.
func (h *EventModel) checkSeatsOfSelection(given []holdfast.SeatIndex, w *history.Selection) string {
	seats := slices.Sorted(slices.Values(given))
	for i, s := range seats {
		at := slices.IndexFunc(h.blocks, func(b history.UnitBlock) bool { return b.First <= s && s < b.First+holdfast.SeatIndex(b.Count) })
		switch {
		case at < 0 || !matches(&h.blocks[at], w):
			return fmt.Sprintf("seat %d does not match the request", s)
		case i > 0 && w.Adjacent && (s != seats[i-1]+1 || s == h.blocks[at].First):
			return fmt.Sprintf("seats %d and %d are not adjacent", seats[i-1], s)
		}
	}
	return ""
}

// refusal returns the expected outcome for the first selection that cannot be fulfilled, or 0 if all can. The outcome
// is NotEnough if the end of other holds could free enough seats, and SoldOut otherwise.
func (h *EventModel) refusal(selections []history.Selection, named, own []holdfast.SeatIndex) holdfast.Outcome {
	for i := range selections {
		w := &selections[i]
		if w.Seats != nil {
			continue
		}
		free, others, could := h.countUnits(w, named, own)
		switch {
		case could:
		case others > 0 && free+others >= w.Count:
			return holdfast.NotEnough
		default:
			return holdfast.SoldOut
		}
	}
	return 0
}

// countUnits counts the seats that match a selection. It returns how many are free, how many are in other holds, and
// whether the selection can be fulfilled now.
func (h *EventModel) countUnits(w *history.Selection, named, own []holdfast.SeatIndex) (free, others int, could bool) {
	for _, b := range h.blocks {
		if !matches(&b, w) {
			continue
		}
		run := 0
		for s := b.First; s < b.First+holdfast.SeatIndex(b.Count); s++ {
			state := h.seats[s].state
			if state == holdfast.Free || slices.Contains(own, s) {
				if slices.Contains(named, s) {
					run = 0
					continue
				}
				free++
				run++
				could = could || w.Adjacent && run == w.Count || !w.Adjacent && free == w.Count
				continue
			}
			if run = 0; state == holdfast.Held || state == holdfast.Paying {
				others++
			}
		}
	}
	return free, others, could
}
