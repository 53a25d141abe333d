package bench

import (
	"encoding/binary"
	"fmt"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
)

// This file tries commands on a state machine of its own, and keeps the most expensive of each kind.

// commandSearch tries one venue after another. The zero value is ready.
type commandSearch struct {
	tried  int
	byKind map[string]cost

	venue   *slowVenue
	machine *fsm.Machine
	event   holdfast.EventID // that commands are about
	wallMs  int64            // of the next log entry
	serial  uint64           // of commands and buyers
	err     error            // the first command that was invalid, or that was needed and refused
}

func (s *commandSearch) mostExpensive() []cost {
	return slices.SortedFunc(maps.Values(s.byKind), mostExpensiveFirst)
}

// open puts a venue on sale, in a new shard.
func (s *commandSearch) open(h *slowVenue) {
	s.venue = h
	s.machine = fsm.New(fsm.Config{Shard: 1})
	s.event = 1
	s.wallMs = 1
	s.need(byOrganization, "create the event", &command.PutEvent{Spec: h.spec})
	for _, c := range h.blocks() {
		s.need(byOrganization, "block seats", c)
	}
	s.need(byOrganization, "change a draft", s.change(s.repriced()))
	s.need(byOrganization, "open the sale", &command.SetSale{State: holdfast.SaleOpen})
}

func (s *commandSearch) tryVenue(h *slowVenue) error {
	s.open(h)
	if s.err != nil {
		return s.err
	}
	s.tryHolds()
	s.tryWaitlist()
	s.tryChanges()
	return s.err
}

// measure runs f, which returns its answer, and keeps the cost if it is the highest of its kind.
func (s *commandSearch) measure(by, kind, what string, f func() string) (ms float64) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // or f would assist a collection that others have caused
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var answer string
	ms = milliseconds(localcluster.CPUTimeOf(func() { answer = f() }))
	runtime.ReadMemStats(&after)
	s.tried++
	if by == byOrganization && s.venue.oversized {
		by = byOversized
		kind = byOversized + kind
	}
	if s.byKind == nil {
		s.byKind = map[string]cost{}
	}
	if known, ok := s.byKind[kind]; !ok || ms > known.CPUMs {
		s.byKind[kind] = cost{By: by, What: what, Venue: s.venue.spec.Name, Answer: answer, CPUMs: ms,
			MemoryMB: megabytes(after.TotalAlloc - before.TotalAlloc)}
	}
	return ms
}

// prepare returns the function that applies a command as a log entry of its own.
func (s *commandSearch) prepare(by string, c command.Command) func() holdfast.Outcome {
	s.serial++
	var random [10]byte
	binary.BigEndian.PutUint64(random[2:], s.serial)
	c.Head().Event = s.event
	c.Head().ID = holdfast.NewCommandID(s.machine.Clock().Add(time.Second), random)
	if _, err := command.Check(command.Encode(c)); err != nil {
		s.fail(c, err)
		return func() holdfast.Outcome { return 0 }
	}
	entry := command.Append(command.BeginLogEntry(nil), c)
	if by == byOrganization {
		entry = command.AppendAuthors(entry, []command.AuthorRange{{Author: slowOrganization + "/" + slowOwner}})
	}
	entry = command.FinishLogEntry(entry, 1, s.wallMs, 1)
	return func() holdfast.Outcome {
		out := command.Output{WantResults: true}
		s.machine.Apply(s.machine.Index()+1, entry, &out)
		var result command.Result
		if _, err := command.DecodeResult(out.Results, &result); err != nil {
			s.fail(c, err)
		}
		return result.Outcome
	}
}

func (s *commandSearch) fail(c command.Command, err error) {
	if s.err == nil {
		s.err = fmt.Errorf("%s in the venue %s: %w", command.KindOfCommand(c), s.venue.spec.Name, err)
	}
}

// try measures a command.
func (s *commandSearch) try(by, kind, what string, c command.Command) (outcome holdfast.Outcome, ms float64) {
	apply := s.prepare(by, c)
	ms = s.measure(by, kind, what, func() string {
		outcome = apply()
		return outcome.String()
	})
	return outcome, ms
}

// need measures a command that must succeed.
func (s *commandSearch) need(by, what string, c command.Command) (ms float64) {
	outcome, ms := s.try(by, what, what, c)
	if outcome != holdfast.OK {
		s.fail(c, outcome)
	}
	return ms
}

// arrange applies a command that must succeed, without measuring it.
func (s *commandSearch) arrange(by string, c command.Command) {
	if outcome := s.prepare(by, c)(); outcome != holdfast.OK {
		s.fail(c, outcome)
	}
}

func (s *commandSearch) newBuyer() (id holdfast.BuyerID) {
	s.serial++
	binary.BigEndian.PutUint64(id[:], s.serial)
	return id
}

// tryHold measures a hold, and then its release or the read of its choices. It returns the time of the hold and the read.
func (s *commandSearch) tryHold(kind, what string, allocation holdfast.AllocationIndex,
	selections ...command.SeatSelection) float64 {
	c := &command.Hold{Buyer: s.newBuyer(), Allocation: allocation, Selections: selections}
	outcome, ms := s.try(byVisitor, kind, what, c)
	if outcome == holdfast.OK {
		hold := holdfast.HoldID(c.ID)
		s.try(byVisitor, "swap", "swap to "+what,
			&command.Swap{Buyer: c.Buyer, Hold: hold, Allocation: allocation, Selections: selections})
		s.need(byVisitor, "release", &command.Release{Buyer: c.Buyer, Hold: hold})
	}
	if wish := query.WishChoicesOf(c); wish != nil && outcome.HasChoices() {
		ms += s.measure(byVisitor, "choices", "choices for "+what, func() string {
			choices, _ := s.machine.WishChoices(s.event, wish)
			return fmt.Sprint(len(choices), " choices")
		})
	}
	return ms
}

func (s *commandSearch) tryHolds() {
	spec := &s.venue.spec
	for _, count := range []uint8{1, 3, 8, holdfast.UnitsPerHoldMax} {
		for _, adjacent := range []bool{true, false} {
			seats := fmt.Sprintf("%d %s", count, map[bool]string{true: "together", false: "apart"}[adjacent])
			best := command.SeatSelection{Kind: command.SelectBest, Section: holdfast.AnySection, Count: count,
				Adjacent: adjacent}
			for _, best.Tier = range []holdfast.TierIndex{holdfast.AnyTier, slowTiers - 1} {
				s.tryHold("best", "best "+seats, holdfast.Public, best)
			}
			s.tryWishes(seats, command.SeatSelection{Kind: command.SelectWish, Count: count, Adjacent: adjacent})
		}
	}
	// In long rows, each of these seats leaves a single one available, so the picker looks for others in its row.
	named := command.SeatSelection{Kind: command.SelectSeats}
	for row := 0; row < holdfast.UnitsPerHoldMax && (row+1)*eventspec.RowSeatsMax <= spec.Units(); row++ {
		named.Seats = append(named.Seats, holdfast.SeatIndex(row*eventspec.RowSeatsMax+1))
		named.Count++
		s.tryHold("seats", fmt.Sprintf("seats in %d rows", named.Count), holdfast.Public, named)
	}
}

func (s *commandSearch) tryWishes(seats string, selection command.SeatSelection) {
	accessible := s.venue.spec.Accessible.Allocation
	wheelchairs := []uint8{0}
	if accessible != holdfast.Public {
		wheelchairs = []uint8{0, 1, selection.Count}
	}
	everywhere := slices.Repeat([]holdfast.SectionIndex{holdfast.AnySection}, holdfast.WishSectionsMax)
	for _, priceMax := range []int64{0, 1, cheapestMinor} {
		for _, sections := range [][]holdfast.SectionIndex{nil, everywhere} {
			for _, spaces := range wheelchairs {
				selection.Wish = &command.Wish{Sections: sections, PriceMaxMinor: priceMax, Wheelchairs: spaces}
				allocation := holdfast.Public
				if spaces > 0 {
					allocation = accessible
				}
				what := fmt.Sprintf("wish %s, up to %d, %d wheelchairs", seats, priceMax, spaces)
				ms := s.tryHold("wish", what, allocation, selection)
				if sections == nil && ms >= s.venue.worstMs { // HTTP has no way to repeat "any section"
					s.venue.worstMs = ms
					s.venue.worstWish = selection
				}
			}
		}
	}
}

// tryWaitlist fills the waitlist with requests that cannot be met, and then releases seats.
func (s *commandSearch) tryWaitlist() {
	holder := &command.Hold{Buyer: s.newBuyer(), Selections: []command.SeatSelection{{Kind: command.SelectSeats, Count: 1,
		Seats: []holdfast.SeatIndex{2}}}}
	s.arrange(byVisitor, holder)
	for i := range holdfast.WaitlistMax {
		c := &command.JoinWaitlist{WithoutQueueEntry: true, Count: 4, Wish: command.Wish{Sections: []holdfast.SectionIndex{holdfast.SectionIndex(i % 48)}},
			Person: []byte{1}}
		binary.BigEndian.PutUint64(c.Key[:], s.serial)
		c.Offer = holdfast.NewOfferID(s.event, time.UnixMilli(1), [6]byte(c.Key[2:8]))
		if i < 8 {
			c.Wish = command.Wish{PriceMaxMinor: int64(1 + i)}
		}
		if i < 8 || i == holdfast.WaitlistMax-1 {
			s.need(byVisitor, "join the waitlist", c)
		} else {
			s.arrange(byVisitor, c)
		}
	}
	s.need(byVisitor, "release, with a full waitlist",
		&command.Release{Buyer: holder.Buyer, Hold: holdfast.HoldID(holder.ID)})
}
