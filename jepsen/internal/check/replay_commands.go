package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/refmodel"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// This file rebuilds the event and the commands from a history, so that Replay can run them through the reference
// model.

// specOf rebuilds the event's spec, as it was at the start of the run, from the recorded history. It numbers the names
// and labels, which affect no answer. If a workload sets further rules, such as NoOrphans, record them in history.Head
// and add them here.
func specOf(h *history.History) eventspec.Spec {
	spec := eventspec.Spec{Name: "replay", Currency: "eur", HoldRules: eventspec.HoldRules{
		HoldTTLMs: milliseconds(h.HoldTTL), PayWindowMs: milliseconds(h.PayWindow),
		ExtensionMs: milliseconds(h.Extension), CoolDownMs: milliseconds(h.CoolDown), SkipCoolDown: h.CoolDown == 0,
		SeatsPerBuyer: uint16(h.SeatsPerBuyer), ManyOpenHolds: h.ManyHolds,
	}}
	layout := h.Layout
	if len(layout) == 0 { // the clients only asked for specific seats, so rows do not matter
		layout = history.Layout{{Count: len(h.Final.Seats), General: true}}
	}
	spec = withUnits(spec, layout, h.Price)
	for i, price := range h.TierPrices {
		spec.Tiers[i].PriceMinor = price
	}
	return spec
}

// withUnits returns a copy of spec, extended by the rows and standing tickets that `added` lists. It sets every tier to
// the given price.
func withUnits(spec eventspec.Spec, added history.Layout, price int64) eventspec.Spec {
	spec.Sections = slices.Clone(spec.Sections)
	for i := range spec.Sections {
		spec.Sections[i].Rows = slices.Clone(spec.Sections[i].Rows)
	}
	tiers := len(spec.Tiers)
	for _, b := range added {
		for len(spec.Sections) <= int(b.Section) {
			spec.Sections = append(spec.Sections, eventspec.Section{
				Name: fmt.Sprint(len(spec.Sections)),
				Tier: eventspec.TierOf(b.Tier),
			})
		}
		s := &spec.Sections[b.Section]
		if b.General {
			s.Capacity += uint32(b.Count)
		} else {
			s.Rows = append(s.Rows, eventspec.Row{
				Label: fmt.Sprint(len(s.Rows)),
				First: 1,
				Seats: uint16(b.Count),
				Tier:  eventspec.TierOf(b.Tier),
			})
		}
		tiers = max(tiers, int(b.Tier)+1)
	}
	spec.Tiers = nil
	for i := range tiers {
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: fmt.Sprint(i), PriceMinor: price})
	}
	return spec
}

func milliseconds(d time.Duration) uint32 { return uint32(d.Milliseconds()) }

// commandOf reconstructs the command that was sent for an operation in a test history. The history omits the amount and
// the payment id. They can be derived, because test clients always pay the hold's price, and never use one payment for
// two holds.
func commandOf(event *refmodel.Replayer, o *history.Operation) command.Command {
	h := command.Header{ID: o.Command}
	switch o.Kind {
	case history.Hold:
		return &command.Hold{Header: h, Buyer: o.Buyer, Selections: o.SeatSelections()}
	case history.Swap:
		return &command.Swap{Header: h, Buyer: o.Buyer, Hold: o.Hold, Selections: o.SeatSelections()}
	case history.Extend:
		return &command.Extend{Header: h, Buyer: o.Buyer, Hold: o.Hold}
	case history.Release:
		return &command.Release{Header: h, Buyer: o.Buyer, Hold: o.Hold}
	case history.Pay:
		amount := event.Amount(o.Hold)
		return &command.BeginPayment{Header: h, Buyer: o.Buyer, Hold: o.Hold, Attempt: o.Attempt, Amount: amount}
	case history.Sell:
		c := &command.Sell{Header: h, Hold: o.Hold, SaleKind: holdfast.SoldByInvoice, Amount: event.Amount(o.Hold)}
		if o.Attempt != 0 {
			c.SaleKind = holdfast.SoldByPayment
			c.Attempt = o.Attempt
			c.Payment = o.Hold.String()
		}
		return c
	case history.Block, history.Unblock:
		return &command.Block{Header: h, Seats: o.Seats, Unblock: o.Kind == history.Unblock}
	case history.SetSale:
		return &command.SetSale{Header: h, State: o.Sale}
	case history.PutEvent:
		spec := withUnits(event.Spec(), o.EventChange.Added, o.EventChange.Price)
		spec.HoldRules.HoldTTLMs = milliseconds(o.EventChange.HoldTTL)
		spec.Title = o.Command.String() // as in the workload, every change has a new title
		return &command.PutEvent{Header: h, ExpectedVersion: o.EventChange.Version, Spec: spec, Confirm: true}
	}
	panic(fmt.Sprintf("a %s is not a command", o.Kind))
}
