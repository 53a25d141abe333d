package refmodel

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This file plays on-sales in which a few networks want more than their share. The other runs have too few buyers for that.

var rushGoals = []string{"a refused hold", "a refused swap", "a deferred turn", "a shortened hold", "a shortened payment",
	"a restored deadline", "a payment that resumes", "an extension in a payment", "a default", "a network that is passed over"}

func playRushes(t *testing.T, reached reachedPairs) {
	type result struct {
		reached reachedPairs
		seen    map[string]bool
	}
	results, isComplete := playSeeds(t, soak.Pick(12, 60), func(t *dice) result {
		r := newRush(t)
		for step := range 260 {
			r.step(t)
			if step%90 == 89 {
				r.restore(t)
			}
		}
		return result{r.reached, r.seen}
	})
	for _, goal := range rushGoals {
		if isComplete && !slices.ContainsFunc(results, func(r result) bool { return r.seen[goal] }) {
			t.Errorf("no rush had %s", goal)
		}
	}
	for _, r := range results {
		reached.add(r.reached)
	}
}

type rush struct {
	*driver
	event    *modelEvent
	visitors []command.Proof
}

func newRush(t *dice) *rush {
	r := &rush{driver: newDriver(t, fsm.Config{}, reachedPairs{})}
	spec := standingSpec(0)
	spec.Sections[0].Capacity = one[uint32](t, "capacity", 53, 66, 90, 370)
	spec.HoldRules = eventspec.HoldRules{SeatsPerHold: one[uint8](t, "per order", 4, 7, 11), HoldTTLMs: 9000, PayWindowMs: 41_000,
		ExtensionMs: 3000, SkipCoolDown: true, NoExtension: often(t, "no extension", 1, 6)}
	spec.Exchanges.Enabled = true
	if often(t, "a waiting room", 3, 4) {
		spec.Queue = eventspec.QueueRules{Enabled: true, IdleMs: 14_000, CallMs: 11_000, OfferMs: 7000,
			Unweighted: often(t, "unweighted", 1, 10)}
	}
	r.expect(t, holdfast.OK, 1, &command.PutEvent{Spec: spec})
	r.event = r.events[0]
	if spec.Queue.Enabled {
		r.expect(t, holdfast.OK, 1, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	}
	r.expect(t, holdfast.OK, 1, &command.SetSale{State: holdfast.SaleOpen})
	r.arrive(t, between(t, "visitors", 14, 34))
	if spec.Queue.Enabled {
		r.expect(t, holdfast.OK, 1, &command.Draw{})
	}
	return r
}

// arrive adds visitors. Half are of one network, a quarter of another, and the others of their own.
func (r *rush) arrive(t *dice, count int) {
	c := &command.JoinBatch{Count: uint16(count)}
	var keys []holdfast.QueueKey
	for i := range count {
		number := len(r.visitors) + i
		keys = append(keys, keyOf(fmt.Sprint("visitor ", number)))
		c.Networks = append(c.Networks, traitOf(holdfast.Network, one(t, "network", 1, 1, 2, byte(10+number))))
	}
	q := r.event.queue
	if q != nil {
		c.Root = draw.Root(leavesOf(1, keys))
		r.model.keysByRoot[c.Root] = keys
		r.expect(t, holdfast.OK, 1, c)
	}
	for i, key := range keys {
		proof := command.Proof{Key: key, Network: c.Networks[i]}
		if q != nil {
			proof = r.model.proofOf(r.event, q.joinBatches[len(q.joinBatches)-1], i)
		}
		r.visitors = append(r.visitors, proof)
	}
}

func (r *rush) step(t *dice) {
	e := r.event
	visitor := one(t, "visitor", r.visitors...)
	buyer := visitor.Key.Buyer()
	holds := r.model.unsoldHolds(e, buyer)
	switch {
	case often(t, "time passes", 1, 9):
		r.passTime(t)
	case often(t, "an arrival", 1, 60):
		r.arrive(t, 1)
	case often(t, "the provider answers", 1, 3) && r.answerCheck(t):
	case len(holds) > 0:
		r.useHold(t, holds[0])
	case often(t, "the waitlist", 1, 4):
		r.wait(t, visitor)
	case !e.hasTurn(buyer):
		r.send(t, &command.AdvanceQueue{Header: r.header(1), Count: between[uint32](t, "calls", 1, 9)})
		wasRequeued := e.queue.visitors[buyer] != nil && e.queue.visitors[buyer].state == holdfast.QueueEntryRequeued
		outcome := r.send(t, &command.StartSession{Header: r.header(1), Proof: visitor})
		r.note("a deferred turn", outcome == holdfast.TurnDeferred && wasRequeued)
	default:
		c := &command.Hold{Header: r.header(1), Buyer: buyer, Selections: r.drawTickets(t), Network: visitor.Network}
		r.note("a refused hold", r.send(t, c) == holdfast.NetworkAtLimit)
		h := r.model.holds[holdfast.HoldID(c.ID)]
		r.note("a shortened hold", h != nil && h.usualDeadline != 0)
	}
	r.note("a default", e.defaulted > 0)
}

func (r *rush) drawTickets(t *dice) []command.SeatSelection {
	most := r.event.rules().SeatsPerHold
	return []command.SeatSelection{{Kind: command.SelectGeneral, Count: one(t, "tickets", 1, 2, most-1, most, most)}}
}

func (r *rush) passTime(t *dice) {
	short := filter(r.model.holdsIn(r.event), func(h *modelHold) bool { return h.usualDeadline != 0 })
	r.do(t, between[uint32](t, "time", 100_000, 2_000_000), 0, nil)
	for _, h := range short {
		r.note("a restored deadline", r.model.holds[h.id] != nil && h.usualDeadline == 0)
	}
}

func (r *rush) wait(t *dice, visitor command.Proof) {
	c := &command.JoinWaitlist{Header: r.header(1), Proof: visitor, Count: r.drawTickets(t)[0].Count}
	c.Wish.PriceMaxMinor = one[int64](t, "price", 0, 0, 1)
	if r.event.queue == nil || often(t, "by email", 1, 4) {
		r.offers++
		c.WithoutQueueEntry = r.event.queue == nil
		c.Offer = holdfast.NewOfferID(1, holdfast.WallTime(transcriptStart), [6]byte{byte(r.offers >> 8), byte(r.offers)})
		c.Person = []byte("address")
		c.Traits[holdfast.Network] = visitor.Network
	}
	outcome := r.send(t, c)
	available, _, _ := r.event.stock()
	r.note("a network that is passed over", outcome == holdfast.OK && c.Wish.PriceMaxMinor == 0 && available >= int(c.Count))
}

// answerCheck lets a worker report on a payment at its deadline. It returns false if there is none.
func (r *rush) answerCheck(t *dice) bool {
	x := first(r.event.effects, func(x *modelEffect) bool { return x.kind == holdfast.EffectCheckStatus })
	if x == nil {
		return false
	}
	h := r.model.holds[x.payment.hold]
	r.send(t, &command.AckEffect{Header: r.header(1), Effect: x.id, Amount: r.event.money(0),
		Result: one(t, "result", holdfast.EffectInProgress, holdfast.EffectInProgress, holdfast.EffectFailed, holdfast.EffectRetry)})
	r.note("a payment that resumes", h.state == holdfast.HoldPaying)
	return true
}

func (r *rush) useHold(t *dice, h *modelHold) {
	head := r.header(1)
	price := r.event.money(h.bill(holdfast.PromoCode{}).totals().Total())
	action := word(t, "with a basket", "swap swap extend release pay pay pay pay")
	if h.state != holdfast.HoldHeld {
		action = word(t, "in a payment", "extend cancel sell sell idle")
	}
	switch action {
	case "swap":
		outcome := r.send(t, &command.Swap{Header: head, Buyer: h.buyer, Hold: h.id, Selections: r.drawTickets(t)})
		r.note("a refused swap", outcome == holdfast.NetworkAtLimit)
	case "extend":
		outcome := r.send(t, &command.Extend{Header: head, Buyer: h.buyer, Hold: h.id})
		r.note("an extension in a payment", outcome == holdfast.OK && h.state == holdfast.HoldPaying)
	case "release":
		r.send(t, &command.Release{Header: head, Buyer: h.buyer, Hold: h.id})
	case "pay":
		r.send(t, &command.BeginPayment{Header: head, Buyer: h.buyer, Hold: h.id, Attempt: h.attempt + 1, Amount: price})
		r.note("a shortened payment", h.paysInAHurry())
	case "cancel":
		r.send(t, &command.CancelPayment{Header: head, Buyer: h.buyer, Hold: h.id})
	case "sell":
		r.send(t, &command.Sell{Header: head, Hold: h.id, SaleKind: holdfast.SoldByPayment, Attempt: h.attempt, Amount: price,
			Payment: refOf(h.id, h.attempt), Mode: holdfast.ModeTest, Account: "north"})
	}
}

// directedShare lets a network exchange tickets beyond its allowance, and meets the limit of a tier on each path.
func directedShare(t *dice, reached reachedPairs) {
	d := newDriver(t, fsm.Config{}, reached)
	const ok = holdfast.OK
	spec := standingSpec(0)
	spec.HoldRules = eventspec.HoldRules{}
	spec.Exchanges.Enabled = true
	spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: "vip", PriceMinor: spec.Tiers[0].PriceMinor, PerPersonMax: 2})
	spec.Sections[0].Capacity = 60
	spec.Sections = append(spec.Sections, eventspec.Section{Name: "lounge", Tier: eventspec.TierOf(1), Capacity: 9})
	d.expect(t, ok, 1, &command.PutEvent{Spec: spec})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	network := traitOf(holdfast.Network, 1)
	tickets := func(section holdfast.SectionIndex, count uint8) []command.SeatSelection {
		return []command.SeatSelection{{Kind: command.SelectGeneral, Section: section, Count: count}}
	}
	buy := func(want holdfast.Outcome, buyer int, selections []command.SeatSelection, mailbox, card byte) holdfast.HoldID {
		id := d.expect(t, ok, 1, &command.Hold{Buyer: people[buyer], Selections: selections, Network: network})
		price := d.events[0].money(d.model.holds[id].bill(holdfast.PromoCode{}).totals().Total())
		d.expect(t, ok, 1, &command.BeginPayment{Buyer: people[buyer], Hold: id, Attempt: 1, Amount: price,
			Capture: holdfast.CaptureAutomatic, Traits: personWith(mailbox, 1, 0)})
		d.expect(t, want, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: price,
			Payment: refOf(id, 1), Mode: holdfast.ModeTest, Account: "north", Traits: personWith(0, 0, card)})
		return id
	}
	d.expect(t, holdfast.TierLimit, 1, &command.Hold{Buyer: people[0], Selections: tickets(1, 3)})
	buy(ok, 0, tickets(1, 2), 1, 1)
	second := buy(holdfast.CardOverLimit, 1, tickets(1, 1), 2, 1)
	d.expect(t, holdfast.TierLimit, 1, &command.Swap{Buyer: people[1], Hold: second, Selections: tickets(1, 3)})
	d.expect(t, ok, 1, &command.Release{Buyer: people[1], Hold: second})

	order := buy(ok, 2, tickets(0, 4), 3, 3).Order()
	three := command.OrderChange{Order: order, Tickets: []holdfast.TicketNumber{1, 2, 3}}
	d.expect(t, holdfast.TierLimit, 1, &command.HoldChange{Change: three, Selections: tickets(1, 3)})
	for i, count := range []uint8{8, 8, 4} {
		d.expect(t, ok, 1, &command.Hold{Buyer: keyOf(fmt.Sprint("visitor ", i)).Buyer(), Selections: tickets(0, count), Network: network})
	}
	two := command.OrderChange{Order: order, Tickets: []holdfast.TicketNumber{1, 2}}
	d.expect(t, holdfast.NetworkAtLimit, 1, &command.HoldChange{Change: two, Selections: tickets(1, 2)})
	d.expect(t, ok, 1, decide(holdfast.Network, 1, holdfast.Banned))
	must(t, "the open holds after the ban", len(filter(d.model.holdsIn(d.events[0]), isOpen)), 0)
	d.restore(t)
}
