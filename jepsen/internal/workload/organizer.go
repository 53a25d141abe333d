package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// organizer is a workload in which two organizers change an event while it is on sale. They block and unblock seats;
// pause, resume and close the sale; and edit prices, rules, rows and capacities. Meanwhile buyers hold and swap seats,
// and other clients subscribe to the seat changes.
var organizer = Workload{
	Name: "organizer",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := rulesWithoutExpiry()
		rules.SeatsPerBuyer = 12
		rules.ManyOpenHolds = true
		n := 4 + int(e.Length.Seconds())/2
		c, err := openEvent(ctx, e, "organizer", eventspec.Spec{HoldRules: rules, Sections: []eventspec.Section{
			{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(n)},
			{
				Name: "circle",
				Tier: eventspec.TierOf(0),
				Rows: rows(1),
			}, // small enough to sell out; putEvent adds rows to it
			{
				Name:     "pit",
				Tier:     eventspec.TierOf(0),
				Capacity: uint32(60 + 4*n),
			}, // never resized, so sales can be checked against its capacity
			{Name: "hill", Tier: eventspec.TierOf(0), Capacity: uint32(60 + 4*n)},
		}})
		if err != nil {
			return nil, err
		}
		if err := conn.Of(e.Client).SubmitToDirectory(ctx, &command.PutUser{User: holdfast.User{
			Organization: "jepsen",
			Email:        fmt.Sprintf("user%d@example.org", e.Round),
			Role:         holdfast.RoleViewer,
		}}); err != nil {
			return nil, err
		}
		o := &organizerLoad{seatLoad{c, seatLoadOptions{batchSize: 6}, n * 100}}
		load := startWatchers(c, 2)
		c.startClients(3, func(lc *loadClient) {
			lc.changeAndBuy(lc.hold(o.options.batchSize, func() request { return o.drawHold(lc) }), o.drawSwapTarget)
			lc.sometimesReadAll()
			lc.pause(15 * time.Millisecond)
		})
		c.startClients(2, o.step)
		return load, nil
	},
}

// Indexes of the sections in the organizer workload's event.
const (
	floor holdfast.SectionIndex = iota
	circle
	pit
	hill
)

type organizerLoad struct{ seatLoad }

// drawHold builds a random hold request: for specific seats, best available seats, general admission, or a combination.
func (c *organizerLoad) drawHold(lc *loadClient) request {
	buyer := lc.sharedBuyer()
	seats := c.drawSeats(lc)
	named := history.Selection{Count: len(seats), Seats: seats}
	general := func(s holdfast.SectionIndex) history.Selection {
		return history.Selection{Count: 1 + lc.random.IntN(3), Section: s, Tier: holdfast.AnyTier, General: true}
	}
	together := history.Selection{
		Count:    1 + lc.random.IntN(3),
		Section:  circle,
		Tier:     holdfast.AnyTier,
		Adjacent: lc.random.IntN(2) == 0,
	}
	switch lc.random.IntN(6) {
	case 0:
		return holdSelected(buyer, named, general(pit))
	case 1:
		return holdSelected(buyer, together, general(hill))
	case 2:
		return holdSelected(buyer, general(pit), general(hill))
	case 3:
		return holdSelected(buyer, together)
	}
	return holdSeats(buyer, seats)
}

// drawSwapTarget randomly picks what a swap asks for: either specific seats, or a selection from which the shard
// chooses.
func (c *organizerLoad) drawSwapTarget(lc *loadClient) ([]holdfast.SeatIndex, *history.Selection) {
	if lc.random.IntN(3) > 0 {
		return c.drawSeats(lc), nil
	}
	sections := []holdfast.SectionIndex{circle, pit, hill}
	selection := history.Selection{
		Count:   1 + lc.random.IntN(4),
		Section: sections[lc.random.IntN(3)],
		Tier:    holdfast.AnyTier,
	}
	selection.General = selection.Section != circle
	selection.Adjacent = !selection.General && lc.random.IntN(2) == 0
	return nil, &selection
}

// step performs one random organizer action. Near the end of the run it closes the sale.
func (c *organizerLoad) step(lc *loadClient) {
	switch n := lc.random.IntN(20); {
	case lc.Length-lc.now() < 500*time.Millisecond:
		lc.setSale(holdfast.SaleClosed)
	case n < 3:
		lc.setSale(holdfast.SalePaused)
		lc.pause(50 * time.Millisecond)
		lc.setSale(holdfast.SaleOpen)
	case n < 6:
		c.putEvent(lc)
	default:
		c.block(lc)
	}
	lc.pause(40 * time.Millisecond)
}

func (lc *loadClient) setSale(to holdfast.SaleState) {
	lc.do(request{history.Operation{Kind: history.SetSale, Sale: to}, &command.SetSale{State: to}})
}

// block makes the organizer withdraw from sale some of the seats that buyers are competing for. It usually unblocks
// them later.
func (c *organizerLoad) block(lc *loadClient) {
	units := c.drawSeats(lc)
	if lc.random.IntN(3) == 0 {
		for _, b := range c.head.Layout {
			if b.Section == hill {
				units = []holdfast.SeatIndex{b.First + holdfast.SeatIndex(lc.random.IntN(b.Count))}
			}
		}
	}
	got := lc.do(request{history.Operation{Kind: history.Block, Seats: units}, &command.Block{Seats: units}})
	lc.pause(60 * time.Millisecond)
	if len(got) == 1 && got[0].Outcome == holdfast.OK && lc.random.IntN(4) > 0 {
		unblock := &command.Block{Unblock: true, Seats: units}
		lc.do(request{history.Operation{Kind: history.Unblock, Seats: units}, unblock})
	}
}

// prices are the ticket prices between which the organizers switch during the sale.
var prices = []int64{price, price + 500, price + 1000}

// putEvent reads the event and writes it back with changed prices, rules and sections. If two organizers do so at once,
// one of the writes is refused because its version of the event is out of date.
func (c *organizerLoad) putEvent(lc *loadClient) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	e, err := lc.Client.Event(ctx, lc.event)
	if err != nil {
		return // the event cannot be read right now, so skip this change
	}
	spec := e.Spec
	spec.Title = fmt.Sprintf("at %v by %d", lc.now(), lc.number)
	spec.Tiers = slices.Clone(spec.Tiers)
	spec.Tiers[0].PriceMinor = prices[lc.random.IntN(len(prices))]
	spec.HoldRules.HoldTTLMs = eventspec.DurationMsMax - uint32(lc.random.IntN(3))*60_000
	units := holdfast.SeatIndex(spec.Units())
	var grown []history.UnitBlock
	add := func(n int, section holdfast.SectionIndex) {
		grown = append(grown, history.UnitBlock{First: units, Count: n, Section: section, General: section == hill})
		units += holdfast.SeatIndex(n)
	}
	spec.Sections = slices.Clone(spec.Sections)
	if lc.random.IntN(3) == 0 && len(spec.Sections[circle].Rows) < 200 {
		s := &spec.Sections[circle]
		s.Rows = append(slices.Clone(s.Rows), eventspec.Row{Label: fmt.Sprint(len(s.Rows) + 1), First: 1, Seats: 10})
		add(10, circle)
	}
	if lc.random.IntN(3) == 0 {
		spec.Sections[hill].Capacity += 5
		add(5, hill)
	}
	change := &command.PutEvent{ExpectedVersion: e.Version, Spec: spec, Confirm: true}
	recorded := &history.EventChange{Version: e.Version, Price: spec.Tiers[0].PriceMinor,
		HoldTTL: milliseconds(spec.HoldRules.HoldTTLMs), Added: grown}
	lc.do(request{history.Operation{Kind: history.PutEvent, EventChange: recorded}, change})
}
