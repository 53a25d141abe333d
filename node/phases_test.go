package node_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/node"
)

// theatre returns the spec of an event with 1,200 seats. Members buy with codes from Tuesday 10:00 to Thursday 22:00,
// and the public sale opens on Friday at 10:00. Each phase has a waiting room that opens half an hour earlier. The
// members' seats are on sale only in the presale. The sponsor's 20 seats go on sale on Saturday.
func theatre(tuesday time.Time) eventspec.Spec {
	s := eventspec.Spec{
		Name:      "hamlet",
		Title:     "Hamlet",
		Currency:  "eur",
		Queue:     eventspec.QueueRules{Enabled: true},
		HoldRules: eventspec.HoldRules{SeatsPerBuyer: 4},
		Tiers: []eventspec.Tier{
			{Name: "Stalls", PriceMinor: 4900},
			{Name: "Circle", PriceMinor: 3900},
			{Name: "Balcony", PriceMinor: 1900},
		},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0)},
			{Name: "Circle", Tier: eventspec.TierOf(1)},
			{Name: "Balcony", Tier: eventspec.TierOf(2)},
		},
	}
	for i, rows := range []int{20, 12, 8} {
		for r := range rows {
			s.Sections[i].Rows = append(s.Sections[i].Rows, eventspec.Row{
				Label: fmt.Sprint(r + 1),
				First: 1,
				Seats: 30,
			})
		}
	}
	s.Allocations = []eventspec.Allocation{
		{Name: "members", Spans: []eventspec.Span{{Row: 0, Last: 29}}},
		{Name: "sponsor", Owner: "ACME", Spans: []eventspec.Span{{Row: 1, Last: 19}}},
	}
	at := func(day, hour int) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: tuesday.AddDate(0, 0, day).Add(time.Duration(hour) * time.Hour).UnixMilli()}
	}
	s.Allocations[1].Release = at(4, 10)
	s.Phases = []eventspec.Phase{
		{
			Name:          "Members' presale",
			Opens:         at(0, 10),
			Closes:        at(2, 22),
			Audience:      eventspec.ForCodes,
			Allocations:   []holdfast.AllocationIndex{0, 1},
			SeatsPerOrder: 2,
			WaitingRoom:   true,
		},
		{Name: "General sale", Opens: at(3, 10), WaitingRoom: true},
	}
	return s
}

// TestPhasesOpenByThemselves runs a cluster for a simulated week without any operator action.
func TestPhasesOpenByThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := skewed{node.SystemClock(), new(atomic.Int64)}
		c := newNodes(t, 3, node.Config{Clock: clock})
		defer c.closeAll()
		c.openAll()
		c.awaitReady()
		tuesday := time.Date(2027, time.January, 12, 0, 0, 0, 0, time.UTC)
		until := func(day, hour, minute int) {
			at := tuesday.AddDate(0, 0, day).Add(time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute)
			clock.by.Store(int64(time.Until(at)))
			time.Sleep(3 * time.Second) // let the leader's once-a-second tasks see the new time
		}
		until(-1, 0, 0)
		cr := c.crowdAt(theatre(tuesday))
		var codes []holdfast.AccessCode
		for i := range 21 {
			codes = append(codes, eventspec.AccessCodeOf(fmt.Sprint("member ", i)))
		}
		r := cr.one(&command.PutCodes{Codes: codes, CodeTerms: holdfast.CodeTerms{UsesMax: 1, Phase: 1}})
		if r.Outcome != holdfast.OK {
			t.Fatalf("got %v, want %v", r.Outcome, holdfast.OK)
		}
		state := func(when string, queue holdfast.QueueState, sale holdfast.SaleState, available int) holdfast.Queue {
			t.Helper()
			v, _ := cr.queueView()
			if v.State != queue || cr.sale() != sale || v.Units.Available != available {
				t.Errorf("%s: the queue is %s, the sale %s, and %d seats are available; want %s, %s and %d",
					when, v.State, cr.sale(), v.Units.Available, queue, sale, available)
			}
			return v
		}

		until(0, 9, 28)
		state("before the members' waiting room", holdfast.QueueUnopened, holdfast.SaleDraft, 1180)
		until(0, 9, 30)
		state("in the members' waiting room", holdfast.QueueOpen, holdfast.SaleDraft, 1180)
		// 21 visitors join: 20 members, and one who has a code to join with, but then asks for seats without it.
		cr.join(21, codes...)
		codes = codes[:20]
		until(0, 10, 0)
		state("the presale", holdfast.QueueDrawn, holdfast.SaleOpen, 1180)
		// For a minute, let the visitors whose turn has come try to buy two seats each.
		for range 60 {
			time.Sleep(time.Second)
			cr.buy(codes)
		}
		v := state("after the members have bought", holdfast.QueueDrawn, holdfast.SaleOpen, 1140)
		if v.Units.Sold != 40 || cr.people[20].step != 1 {
			t.Errorf("%d seats are sold to 20 members; the visitor without a code is at step %d; want v.Units.Sold = 40, cr.people[20].step = 1",
				v.Units.Sold, cr.people[20].step)
		}

		until(2, 22, 0)
		available := state("after the presale", holdfast.QueueUnopened, holdfast.SaleDraft,
			1180-30-40+sold(c, cr, 1)).Units.Available
		if r := cr.one(&command.Hold{
			Buyer:      cr.people[0].buyer(),
			Code:       codes[0],
			Selections: best(2),
		}); r.Outcome != holdfast.EventNotOpen {
			t.Errorf("a member after the presale: %s, want %v", r.Outcome, holdfast.EventNotOpen)
		}
		until(3, 9, 30)
		cr.people = nil
		cr.join(100)
		state("in the public waiting room", holdfast.QueueOpen, holdfast.SaleDraft, int(available))
		until(3, 10, 0)
		state("the general sale", holdfast.QueueDrawn, holdfast.SaleOpen, int(available))
		for range 60 {
			time.Sleep(time.Second)
			cr.buy(make([]holdfast.AccessCode, 100))
		}
		state("after the public has bought", holdfast.QueueDrawn, holdfast.SaleOpen, int(available)-200)
		until(4, 10, 0)
		state("after the release of the sponsor's seats", holdfast.QueueDrawn, holdfast.SaleOpen, int(available)-200+20)
		cr.checkReplicas(cr.shard)
	})
}

// The sale opens at 10:00 on 2026-12-15 in Vancouver. That is 18:00 UTC according to release 2025c of the time zone
// database, but 17:00 UTC under the 2026 rules. The node must correct the opening time only if that time was computed
// with an older release of the database than the node has.
func TestNewerZoneDataMovesTheOpening(t *testing.T) {
	for release, want := range map[string]holdfast.SaleState{"2025c": holdfast.SaleOpen, "2999a": holdfast.SaleDraft} {
		synctest.Test(t, func(t *testing.T) {
			right := time.Date(2026, time.December, 15, 17, 0, 0, 0, time.UTC)
			time.Sleep(time.Until(right) - 90*time.Second)
			c := newNodes(t, 1, node.Config{})
			defer c.closeAll()
			c.openAll()
			c.awaitReady()
			spec := theatre(right)
			spec.TimeZone = eventspec.TimeZone{Name: "America/Vancouver", Release: release}
			spec.Phases = []eventspec.Phase{
				{
					Name:  "Sale",
					Opens: eventspec.LocalTime{UnixMs: right.Add(time.Hour).UnixMilli(), Local: "2026-12-15 10:00"},
				},
			}
			cr := c.crowdAt(spec)
			time.Sleep(time.Until(right) - time.Second)
			before := cr.sale()
			time.Sleep(2 * time.Second)
			if before != holdfast.SaleDraft || cr.sale() != want {
				t.Errorf("converted with %s: the sale is %s before 17:00 UTC and %s after, want %s",
					release, before, cr.sale(), want)
			}
		})
	}
}

// sold returns how many seats are sold in one allocation, such as the seats set aside for members.
func sold(c *cluster, cr *crowd, allocation int) (n int) {
	_, _ = c.Nodes[c.awaitLeader(cr.shard)].Read(c.t.Context(), cr.shard, true, func(m *fsm.Machine) {
		e, _ := m.Event(cr.event)
		n = e.Allocations[allocation].Sold
	})
	return n
}

func best(count uint8) []command.SeatSelection {
	return []command.SeatSelection{
		{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: count, Adjacent: true},
	}
}

// buy makes each visitor whose turn has come start a session and buy two seats. Each visitor uses one access code, as
// long as there are codes left.
func (c *crowd) buy(codes []holdfast.AccessCode) {
	v, _ := c.queueView()
	for i := range c.people {
		p := &c.people[i]
		p.at = draw.Position(v.Seed, v.DrawnEntries, 0, p.number, p.key)
		if p.step == 2 || p.at >= v.CalledUpTo {
			continue
		}
		if p.step == 0 {
			if r := c.one(&command.StartSession{Proof: p.proof()}); r.Outcome != holdfast.OK {
				c.t.Errorf("the visitor at position %d of %d called: %s, want %v",
					p.at, v.CalledUpTo, r.Outcome, holdfast.OK)
				continue
			}
			p.step = 1
		}
		hold := &command.Hold{Buyer: p.buyer(), Selections: best(2)}
		if i < len(codes) {
			hold.Code = codes[i]
		}
		r := c.one(hold)
		if i >= len(codes) {
			if r.Outcome != holdfast.CodeRequired {
				c.t.Errorf("a visitor without a code: %s, want %v", r.Outcome, holdfast.CodeRequired)
			}
			continue
		}
		if r.Outcome == holdfast.OK {
			r = c.one(&command.Sell{Hold: r.Hold, SaleKind: holdfast.SoldByInvoice, Amount: r.Amount})
		}
		if r.Outcome != holdfast.OK {
			c.t.Fatalf("visitor %d: %s, want %v", i, r.Outcome, holdfast.OK)
		}
		p.step = 2
	}
}
