package client_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestSelectionsByIndexHoldAndSwap(t *testing.T) {
	_, event, c := evening(t)
	var first client.IndexSelections
	first.AddSeats([]holdfast.SeatIndex{0})
	first.AddBest(2, holdfast.AnySection, 0, false)
	request := client.HoldRequest{Event: event, Buyer: anna, ByIndex: first, Selections: wantSeats(9)}
	if _, err := c.Hold(t.Context(), request); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("selections by name and by index together give %v, want %v", err, holdfast.Invalid)
	}
	request.Selections = nil
	h, err := c.Hold(t.Context(), request)
	must(t, err)
	if len(h.Seats) != 3 || !slices.Contains(h.Seats, 0) || h.Amount.AmountMinor != 75_00 {
		t.Errorf("the hold has the seats %v for %d; want len(h.Seats) = 3, h.Seats to contain 0, h.Amount.AmountMinor = 7500",
			h.Seats, h.Amount.AmountMinor)
	}

	var floor, cheap client.IndexSelections
	floor.AddGeneral(2, 1)
	cheap.AddWish(client.IndexWish{Count: 3, PriceMaxMinor: 10_00})
	for amount, seats := range map[int64]client.IndexSelections{20_00: floor, 30_00: cheap} {
		swapped, err := c.Swap(t.Context(), client.SwapRequest{Event: event, Buyer: anna, Hold: h.ID, ByIndex: seats})
		if err != nil || swapped.Amount.AmountMinor != amount {
			t.Errorf("the swap costs %d, want %d: %v", swapped.Amount.AmountMinor, amount, err)
		}
	}
}
