package bench

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file generates the load for "bench claims".

// Each benchmark event has the maximum number of seats, in rows and sections of about a stadium's size. The layout
// affects the results, because the shard searches the row and section for alternatives when it refuses a hold.
const (
	benchRowSeats = 32
	benchRows     = 64 // rows per section; the last section may have fewer
	benchSections = holdfast.UnitsPerEventMax / benchRowSeats / benchRows

	// The next two lines fail to compile if the layout exceeds the limits of an event.
	_ uint = eventspec.SectionsMax - benchSections
	_ uint = eventspec.RowsMax - benchSections*benchRows
)

// benchSpec returns the spec of a benchmark event. The number of seats must be a multiple of benchRowSeats.
func benchSpec(number, seats int) eventspec.Spec {
	s := eventspec.Spec{Name: fmt.Sprintf("bench-%d", number), Currency: "eur",
		HoldRules: eventspec.HoldRules{HoldTTLMs: 600_000, SkipCoolDown: true, ManyOpenHolds: true},
		Tiers:     []eventspec.Tier{{Name: "one", PriceMinor: 4900}}}
	rows := make([]eventspec.Row, benchRows)
	for i := range rows {
		rows[i] = eventspec.Row{Label: strconv.Itoa(i + 1), First: 1, Seats: benchRowSeats}
	}
	for left := seats / benchRowSeats; left > 0; left -= benchRows {
		s.Sections = append(s.Sections, eventspec.Section{
			Name: strconv.Itoa(len(s.Sections) + 1),
			Tier: eventspec.TierOf(0),
			Rows: rows[:min(left, benchRows)],
		})
	}
	return s
}

// benchEvent is an event of the benchmark, with a record of the sales that the cluster confirmed.
type benchEvent struct {
	ref    holdfast.EventRef
	owners []atomic.Uint32 // the buyer's number for each seat, or 0 if it is unsold
}

// claimsLoad is the state of one run of the benchmark.
type claimsLoad struct {
	claimsFlags
	client *client.Client
	end    time.Time

	mu             sync.Mutex // guards the fields from rng to err
	rng            *rand.Rand
	events         []*benchEvent // the last one is on sale
	seats          []uint32      // seats not yet offered to buyers, in random order
	contestedSeats []uint32      // the seats that buyers currently compete for
	handedOut      int           // how many of contestedSeats have been given to callers in this round
	round          int           // how many times all of contestedSeats have been handed out
	lastBuyer      uint32        // the most recently assigned buyer number
	err            error         // set if creating the next event, or watching one, failed

	results  []callerResult
	watchers sync.WaitGroup
}

// callerResult holds the counters of one load-generating goroutine.
type callerResult struct {
	holdsTried, holdsWon, paymentsBegun, sold, errors, doubleSells int
	holdLatencies                                                  []time.Duration
	firstError                                                     error
}

// nextEvent creates another event, opens its sale and shuffles its seats.
func (b *claimsLoad) nextEvent(ctx context.Context) error {
	applied, err := eventplan.Put(ctx, b.client, benchSpec(len(b.events)+1, holdfast.UnitsPerEventMax))
	if err != nil {
		return err
	}
	if err := conn.Of(b.client).Send(ctx, applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}); err != nil {
		return err
	}
	b.events = append(b.events, &benchEvent{
		ref:    applied.EventRef,
		owners: make([]atomic.Uint32, holdfast.UnitsPerEventMax),
	})
	if b.monitored {
		b.watchers.Go(func() { b.watch(ctx, applied.EventRef) })
	}
	b.seats = shuffledSeats(holdfast.UnitsPerEventMax, b.rng)
	return nil
}

func shuffledSeats(n int, rng *rand.Rand) []uint32 {
	seats := make([]uint32, n)
	for i := range seats {
		seats[i] = uint32(i)
	}
	rng.Shuffle(n, func(i, j int) { seats[i], seats[j] = seats[j], seats[i] })
	return seats
}

func selectSeat(seat uint32) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(seat)}}}
}

// nextBatch returns the seats that a caller should try to hold next, without duplicates. Each seat is for a new buyer;
// these buyers are numbered consecutively, starting at the returned number.
//
// To create contention, nextBatch takes a group of seats (b.contestedSeats) and hands it out once for each competing
// buyer, each time in a different order. The group is small enough that the competing requests are in flight at the
// same time.
func (b *claimsLoad) nextBatch(
	ctx context.Context, to []uint32,
) (event *benchEvent, seats []uint32, buyer uint32, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.handedOut == len(b.contestedSeats) {
		b.handedOut = 0
		b.round++
		if b.round >= b.buyersPerSeat || len(b.contestedSeats) == 0 {
			size := max(1, b.callers/b.buyersPerSeat) * b.batchSize
			b.round = 0
			if b.err == nil && len(b.seats) < size {
				b.err = b.nextEvent(ctx)
			}
			if b.err != nil {
				b.contestedSeats = nil
				return nil, nil, 0, b.err
			}
			b.contestedSeats = b.seats[:size]
			b.seats = b.seats[size:]
		}
		b.rng.Shuffle(len(b.contestedSeats), func(i, j int) {
			b.contestedSeats[i], b.contestedSeats[j] = b.contestedSeats[j], b.contestedSeats[i]
		})
	}
	n := min(b.batchSize, len(b.contestedSeats)-b.handedOut)
	seats = append(to[:0], b.contestedSeats[b.handedOut:b.handedOut+n]...)
	b.handedOut += n
	buyer = b.lastBuyer + 1
	b.lastBuyer += uint32(n)
	return b.events[len(b.events)-1], seats, buyer, nil
}

// run runs all callers concurrently for the benchmark's duration.
func (b *claimsLoad) run(ctx context.Context) {
	b.end = time.Now().Add(b.duration)
	b.results = make([]callerResult, b.callers)
	var wg sync.WaitGroup
	for i := range b.results {
		wg.Go(func() { newCaller(b, &b.results[i]).run(ctx) })
	}
	wg.Wait()
}

// caller is the state of one load-generating goroutine. It reuses its command structs to avoid allocations.
type caller struct {
	*claimsLoad
	*callerResult
	seats    []uint32
	holds    []command.Hold
	begins   []command.BeginPayment
	sells    []command.Sell
	commands []command.Command
	results  []conn.Result
	won      []int // indexes of the holds that succeeded
}

func newCaller(b *claimsLoad, r *callerResult) *caller {
	c := &caller{
		claimsLoad:   b,
		callerResult: r,
		holds:        make([]command.Hold, b.batchSize),
		begins:       make([]command.BeginPayment, b.batchSize),
		sells:        make([]command.Sell, b.batchSize),
	}
	for i := range c.holds {
		c.holds[i].Selections = selectSeat(0)
	}
	return c
}

func (c *caller) run(ctx context.Context) {
	for time.Now().Before(c.end) && ctx.Err() == nil {
		event, seats, buyer, err := c.nextBatch(ctx, c.seats)
		if err == nil {
			c.seats = seats
			err = c.claim(c.maybeTrace(ctx), event, buyer)
		}
		if err != nil {
			c.errors++
			c.firstError = cmp.Or(c.firstError, err)
			return
		}
	}
}

// claim tries to hold a batch of seats, and then sells those that it got.
func (c *caller) claim(ctx context.Context, event *benchEvent, buyer uint32) error {
	c.commands = c.commands[:0]
	for i, seat := range c.seats {
		h := &c.holds[i]
		h.Header = command.Header{}
		h.Buyer = benchBuyer(buyer + uint32(i))
		h.Selections[0].Seats[0] = holdfast.SeatIndex(seat)
		c.commands = append(c.commands, h)
	}
	began := time.Now()
	if err := c.do(ctx, event); err != nil {
		return err
	}
	c.holdLatencies = append(c.holdLatencies, time.Since(began))
	c.callerResult.holdsTried += len(c.seats)
	c.won = c.won[:0]
	for i := range c.results {
		switch r := &c.results[i]; r.Outcome {
		case holdfast.OK:
			c.callerResult.holdsWon++
			c.begins[len(c.won)] = command.BeginPayment{
				Buyer:   c.holds[i].Buyer,
				Hold:    r.Hold,
				Attempt: 1,
				Amount:  r.Amount,
			}
			c.sells[len(c.won)] = command.Sell{Hold: r.Hold, SaleKind: holdfast.SoldByInvoice, Amount: r.Amount}
			c.won = append(c.won, i)
		case holdfast.SeatHeld, holdfast.SeatSold, holdfast.SeatInPayment:
		default:
			return fmt.Errorf("hold: %w", r.Outcome)
		}
	}
	if len(c.won) == 0 {
		return nil
	}
	if c.pay {
		if err := c.payAll(ctx, event); err != nil {
			return err
		}
	}
	c.commands = c.commands[:0]
	for i := range c.won {
		c.commands = append(c.commands, &c.sells[i])
	}
	if err := c.doAll(ctx, event, "sell"); err != nil {
		return err
	}
	c.sold += len(c.won)
	for _, i := range c.won {
		if event.owners[c.seats[i]].Swap(buyer+uint32(i)) != 0 {
			c.doubleSells++
		}
	}
	return nil
}

// payAll sends BeginPayment for each successful hold, and adds a payment id to the prepared Sell commands.
func (c *caller) payAll(ctx context.Context, event *benchEvent) error {
	c.commands = c.commands[:0]
	for i, at := range c.won {
		c.commands = append(c.commands, &c.begins[i])
		c.sells[i].SaleKind = holdfast.SoldByPayment
		c.sells[i].Attempt = 1
		c.sells[i].Payment = strconv.FormatUint(uint64(binary.BigEndian.Uint32(c.holds[at].Buyer[12:])),
			36) + "-" + event.ref.Name
	}
	if err := c.doAll(ctx, event, "begin payment"); err != nil {
		return err
	}
	c.callerResult.paymentsBegun += len(c.won)
	return nil
}

// doAll sends the commands in c.commands, and returns an error if any of them is refused.
func (c *caller) doAll(ctx context.Context, event *benchEvent, what string) error {
	if err := c.do(ctx, event); err != nil {
		return err
	}
	for i := range c.results {
		if r := &c.results[i]; r.Outcome != holdfast.OK {
			return fmt.Errorf("%s: %w", what, r.Outcome)
		}
	}
	return nil
}

// do sends the commands in c.commands. If their outcome is unknown, it retries with the same ids.
func (c *caller) do(ctx context.Context, event *benchEvent) (err error) {
	for range 3 {
		c.results, err = conn.Of(c.client).SubmitBatch(ctx, event.ref, c.commands, c.results)
		if !errors.Is(err, holdfast.Unknown) {
			return err
		}
	}
	return err
}

// benchBuyer derives a unique buyer id from a number.
func benchBuyer(number uint32) (id holdfast.BuyerID) {
	// Multiplicative hashing spreads the ids evenly, like real buyer ids.
	binary.BigEndian.PutUint64(id[:], uint64(number)*0x9E3779B97F4A7C15)
	binary.BigEndian.PutUint32(id[12:], number)
	return id
}
