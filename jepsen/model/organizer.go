package model

import (
	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// This file models the operations of organizers: changing the sale state, blocking seats and editing the event.

// saleRefusal returns the outcome with which holds are refused while the sale is not open, or 0 if it is open.
func (h *EventModel) saleRefusal() holdfast.Outcome {
	switch h.sale {
	case holdfast.SalePaused:
		return holdfast.EventPaused
	case holdfast.SaleClosed:
		return holdfast.EventClosed
	}
	return 0
}

// setSale pauses, resumes or closes the sale.
func (h *EventModel) setSale(to holdfast.SaleState) holdfast.Outcome {
	if h.sale == holdfast.SaleClosed && to != h.sale {
		return holdfast.EventClosed
	}
	h.sale = to
	return holdfast.OK
}

// setBlocked blocks or unblocks seats. It changes nothing if one of them is held or sold.
func (h *EventModel) setBlocked(seats []holdfast.SeatIndex, to holdfast.SeatState) (refusal Answer) {
	for _, s := range seats {
		if state := h.stateOf(s); int(s) >= len(h.seats) || state != holdfast.Free && state != holdfast.Blocked {
			refusal.Unavailable = append(refusal.Unavailable, s)
		}
	}
	if len(refusal.Unavailable) > 0 {
		refusal.Outcome = holdfast.SeatTaken
		return refusal
	}
	for _, s := range seats {
		h.seats[s] = seat{state: to}
	}
	return Answer{Outcome: holdfast.OK}
}

// put changes the event if it still has the expected version. Existing holds keep their price and deadline.
func (h *EventModel) put(d *history.EventChange) holdfast.Outcome {
	if d.Version != h.version {
		return holdfast.EventChanged
	}
	h.version++
	h.rules.Price, h.rules.HoldTTL = d.Price, d.HoldTTL
	for _, b := range d.Added {
		h.blocks = append(h.blocks, b)
		h.seats = append(h.seats, make([]seat, b.Count)...)
	}
	return holdfast.OK
}

// SaleInput is an operation in SaleModel: either a change of the sale's state, or a request for seats.
type SaleInput struct {
	Set holdfast.SaleState // the state to set; 0 if the operation is a request for seats
}

type SaleOutput struct {
	Unknown bool
	Was     holdfast.SaleState // the state that was set, or that a request for seats observed
}

// SaleModel models the state of a sale. The sale starts open, and its state cannot change once it is closed.
func SaleModel() porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{holdfast.SaleOpen} },
		Step: func(state, input, output any) []any {
			now, in, out := state.(holdfast.SaleState), input.(SaleInput), output.(SaleOutput)
			may := in.Set != 0 && (now != holdfast.SaleClosed || in.Set == now)
			switch {
			case out.Unknown && may && in.Set != now:
				return []any{now, in.Set}
			case out.Unknown:
				return []any{now}
			case may && out.Was == in.Set:
				return []any{in.Set}
			case !may && out.Was == now:
				return []any{now}
			}
			return nil
		},
		DescribeOperation: func(input, output any) string {
			in, out := input.(SaleInput), output.(SaleOutput)
			what := "request seats"
			if in.Set != 0 {
				what = "set " + in.Set.String()
			}
			if out.Unknown {
				return what + " → ?"
			}
			return what + " → " + out.Was.String()
		},
		DescribeState: func(state any) string { return state.(holdfast.SaleState).String() },
	}
	return m.ToModel()
}
