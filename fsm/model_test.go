package fsm_test

import (
	"bytes"
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// A simple model of a shard, to compare the machine with. It uses maps, slices and loops over everything, and has no
// counters, indexes or bitmaps. It was written from the documentation (docs/invariants.md, outcome.go, the comments on
// the commands) and shares no code with the machine.
//
// model_pick_test.go has the seats, model_queue_test.go the queue, model_phases_test.go phases and access codes.

// model has the state of one shard.
type model struct {
	shard       holdfast.ShardID
	outcomesMax int

	index  uint64
	clock  holdfast.Clock
	wallMs int64
	marked bool

	events     map[holdfast.EventID]*modelEvent
	holds      map[holdfast.HoldID]*modelHold // open holds and orders
	made, sold int                            // serial numbers of the latest hold and the latest sale, used for sorting
	ended      map[holdfast.HoldID]holdfast.Outcome
	remembered map[holdfast.CommandID]modelOutcome
	requests   map[modelKey]modelRequest
	trees      map[[32]byte][]holdfast.QueueKey // the visitors' keys in each join batch, by the batch's Merkle root
	keys       map[draw.Hash]holdfast.QueueKey  // the key of each leaf that a JoinBatch has listed
}

type modelOutcome struct {
	packed  string // the encoded command
	outcome holdfast.Outcome
}

type modelKey struct {
	key   holdfast.IdempotencyKey
	event holdfast.EventID
}

// modelRequest records the first command that used an idempotency key, and its outcome. The model never deletes these
// records, because no test runs long enough for a key to expire.
type modelRequest struct {
	first   holdfast.CommandID
	packed  string // the encoded command with a zero id
	outcome holdfast.Outcome
}

// modelHold is a hold, or the order that it became.
type modelHold struct {
	id       holdfast.HoldID
	event    *modelEvent
	buyer    holdfast.BuyerID
	state    holdfast.HoldState
	units    []holdfast.SeatIndex
	prices   map[modelPrice]int64 // all prices when the hold was made
	kinds    map[holdfast.SeatIndex]holdfast.PriceTypeIndex
	deadline holdfast.Clock
	attempt  holdfast.Attempt
	extended bool
	offer    bool                // made for a buyer on the waitlist
	code     holdfast.AccessCode // the access code that the hold uses
	made     int

	sold int // serial number of the sale, from 1
	sale command.Sell
	atMs int64
}

func newModel(cfg fsm.Config) *model {
	return &model{
		shard: cfg.Shard, outcomesMax: cmp.Or(cfg.OutcomesMax, fsm.OutcomesMaxDefault),
		events: map[holdfast.EventID]*modelEvent{}, holds: map[holdfast.HoldID]*modelHold{},
		ended: map[holdfast.HoldID]holdfast.Outcome{}, remembered: map[holdfast.CommandID]modelOutcome{},
		requests: map[modelKey]modelRequest{}, trees: map[[32]byte][]holdfast.QueueKey{}, keys: map[draw.Hash]holdfast.QueueKey{},
	}
}

// begin starts a log entry. Like the real machine, it advances the clocks and expires holds and sessions before any
// command runs.
func (m *model) begin(index uint64, stepMicros uint32, wallMs int64) {
	m.index, m.marked = index, false
	m.clock += holdfast.Clock(min(time.Duration(stepMicros)*time.Microsecond, holdfast.ClockDeltaMax) / time.Microsecond)
	m.wallMs = max(m.wallMs, wallMs)
	for _, h := range m.dueHolds() {
		switch h.state {
		case holdfast.HoldPaying:
			h.state, h.deadline = holdfast.HoldClosing, h.deadline.Add(holdfast.GraceMax)
		default:
			m.end(h, holdfast.HoldExpired)
			cool := h.event.rules().CoolDownMs
			h.event.coolUntil[h.buyer] = max(h.event.coolUntil[h.buyer], h.deadline.Add(ms(cool)))
		}
	}
	m.expireSessions()
	for _, id := range m.eventIDs() {
		m.onTime(m.events[id])
	}
	m.offerWaitlist()
	for id := range m.remembered {
		if span(id.ValidUntil()) < span(m.clock) {
			delete(m.remembered, id)
		}
	}
}

// span returns the number of the 256 ms period that contains c. The real deduplication table expires its records one
// such period at a time. The model must do the same to predict when the table is full.
func span(c holdfast.Clock) uint64 { return uint64(c) / 256_000 }

func ms(n uint32) time.Duration { return time.Duration(n) * time.Millisecond }

// dueHolds returns the holds whose deadline has passed, in the order in which they end.
func (m *model) dueHolds() (due []*modelHold) {
	for _, h := range m.holds {
		if h.state != holdfast.HoldSold && h.deadline <= m.clock {
			due = append(due, h)
		}
	}
	slices.SortFunc(due, func(a, b *modelHold) int {
		return cmp.Or(cmp.Compare(a.deadline, b.deadline), bytes.Compare(a.id[:], b.id[:]))
	})
	return due
}

// decide executes a command and returns its result.
func (m *model) decide(c command.Command) (r command.Result) {
	id, packed := c.Head().ID, string(c.Append(nil))
	key, contents := modelKey{c.Head().IdempotencyKey, c.Head().Event}, packWithoutID(c)
	request, repeated := m.requests[key]
	before, found := m.remembered[id]
	switch {
	case repeated && request.packed != contents:
		return command.Result{Outcome: holdfast.CommandReused}
	case repeated:
		c = withID(c, request.first)
		r = command.Result{Outcome: request.outcome, Repeated: true}
	case id.ValidUntil() < m.clock:
		return command.Result{Outcome: holdfast.CommandExpired}
	case id.ValidUntil() > m.clock.Add(holdfast.ValidityMax):
		return command.Result{Outcome: holdfast.CommandIDInFuture}
	case found && before.packed != packed:
		return command.Result{Outcome: holdfast.CommandReused}
	case found:
		r = command.Result{Outcome: before.outcome, Repeated: true}
	case len(m.remembered) >= m.outcomesMax:
		return command.Result{Outcome: holdfast.DedupTableFull}
	default:
		r.Outcome = m.execute(c)
		// Make waitlist offers only after fillResult, because the result must show the state before them.
		defer m.offerWaitlist()
		m.remembered[id] = modelOutcome{packed, r.Outcome}
		if key.key != (holdfast.IdempotencyKey{}) && c.Head().Kind.Keyed() {
			m.requests[key] = modelRequest{id, contents, r.Outcome}
		}
	}
	m.fillResult(c, &r)
	return r
}

func (m *model) execute(c command.Command) holdfast.Outcome {
	e := m.events[c.Head().Event]
	if put, ok := c.(*command.PutEvent); ok {
		return m.putEvent(e, put)
	}
	if _, ok := c.(*command.HashState); ok {
		return holdfast.OK
	}
	if e == nil {
		return holdfast.EventUnknown
	}
	switch c := c.(type) {
	case *command.Hold:
		return m.hold(e, c)
	case *command.Swap:
		return m.swap(e, c)
	case *command.Extend:
		return m.extend(e, c)
	case *command.Release:
		return m.release(e, c)
	case *command.BeginPayment:
		return m.beginPayment(e, c)
	case *command.SetPriceTypes:
		return m.setPriceTypes(e, c)
	case *command.Sell:
		return m.sell(e, c)
	case *command.SetSale:
		return m.setSale(e, c)
	case *command.Block:
		return m.block(e, c)
	case *command.PutCodes:
		return m.putCodes(e, c)
	}
	return m.executeQueue(e, c)
}

func (m *model) hold(e *modelEvent, c *command.Hold) holdfast.Outcome {
	count, rules := countOf(c.Selections), e.rules()
	switch {
	case e.sale != holdfast.SaleOpen:
		return e.saleRefusal()
	case !m.requireSession(e, c.Buyer):
		return holdfast.SessionRequired
	}
	if o := m.access(e, c.Allocation, c.Code, holdfast.AccessCode{}); o != holdfast.OK {
		return o
	}
	switch live := m.liveHolds(e, c.Buyer); {
	case !e.has(c.Allocation, c.Selections) || count == 0:
		return holdfast.SelectionInvalid
	case count > int(rules.SeatsPerHold):
		return holdfast.HoldTooLarge
	case len(live) > 0 && !rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case e.coolUntil[c.Buyer] > m.clock:
		return holdfast.BuyerCoolingDown
	case rules.SeatsPerBuyer > 0 && m.unitsOf(e, c.Buyer)+count > int(rules.SeatsPerBuyer):
		return holdfast.BuyerOverLimit
	}
	pick := e.pickAll(c.Code, e.ask(e.unlocked(c.Allocation, c.Code), c.Selections, nil))
	if pick.outcome != holdfast.OK {
		return pick.outcome
	}
	h := m.makeHold(e, holdfast.HoldID(c.ID), c.Buyer, pick.units, m.clock.Add(ms(rules.HoldTTLMs)))
	h.code = e.counted(c.Code)
	h.giveCodePrice(modelHold{})
	return holdfast.OK
}

func (m *model) makeHold(e *modelEvent, id holdfast.HoldID, buyer holdfast.BuyerID, units []holdfast.SeatIndex, deadline holdfast.Clock) *modelHold {
	m.made++
	h := &modelHold{
		id: id, event: e, buyer: buyer, state: holdfast.HoldHeld, units: units, made: m.made,
		deadline: deadline, prices: m.pricesNow(e), kinds: map[holdfast.SeatIndex]holdfast.PriceTypeIndex{},
	}
	m.sessionHolds(h)
	m.holds[h.id] = h
	e.put(h.units, h, holdfast.Held)
	return h
}

func (m *model) swap(e *modelEvent, c *command.Swap) holdfast.Outcome {
	count, rules := countOf(c.Selections), e.rules()
	if e.sale != holdfast.SaleOpen {
		return e.saleRefusal()
	}
	if c.Code != (holdfast.AccessCode{}) {
		if o := m.access(e, c.Allocation, c.Code, m.codeOf(c.Hold)); o != holdfast.OK {
			return o
		}
	}
	switch {
	case !e.has(c.Allocation, c.Selections):
		return holdfast.SelectionInvalid
	case count > int(rules.SeatsPerHold):
		return holdfast.HoldTooLarge
	}
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o != holdfast.OK {
		return o
	}
	if rules.SeatsPerBuyer > 0 && count > 0 && m.unitsOf(e, c.Buyer)-len(e.tickets(h.units))+count > int(rules.SeatsPerBuyer) {
		return holdfast.BuyerOverLimit
	}
	code := cmp.Or(e.counted(c.Code), h.code)
	pick := e.pickAll(code, e.ask(e.unlocked(c.Allocation, code), c.Selections, h.units))
	if pick.outcome != holdfast.OK {
		return pick.outcome
	}
	for _, u := range h.units {
		if !slices.Contains(pick.units, u) {
			e.put([]holdfast.SeatIndex{u}, nil, holdfast.Free)
		}
	}
	before := *h
	h.kinds, h.units, h.code = h.swapKinds(e.tickets(pick.units)), pick.units, code
	h.giveCodePrice(before)
	e.put(h.units, h, holdfast.Held)
	return holdfast.OK
}

func (m *model) extend(e *modelEvent, c *command.Extend) holdfast.Outcome {
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o != holdfast.OK {
		return o
	}
	if h.extended {
		return holdfast.HoldNotExtendable
	}
	h.extended, h.deadline = true, h.deadline.Add(ms(e.rules().ExtensionMs))
	return holdfast.OK
}

func (m *model) release(e *modelEvent, c *command.Release) holdfast.Outcome {
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o == holdfast.OK {
		m.end(h, holdfast.HoldReleased)
		if rules := e.rules(); c.CoolDown {
			whole := ms(rules.HoldTTLMs)
			if h.extended {
				whole += ms(rules.ExtensionMs)
			}
			used := max(whole-m.clock.Until(h.deadline).Truncate(time.Millisecond), 0)
			wait := (ms(rules.CoolDownMs) * (used / time.Millisecond) / (whole / time.Millisecond)).Truncate(time.Second)
			e.coolUntil[h.buyer] = max(e.coolUntil[h.buyer], m.clock.Add(wait))
		}
	}
	return o
}

func (m *model) beginPayment(e *modelEvent, c *command.BeginPayment) holdfast.Outcome {
	h, o := m.findHold(e, c.Hold)
	switch {
	case o != holdfast.OK:
		return o
	case h.buyer != c.Buyer:
		return holdfast.HoldNotYours
	case h.state == holdfast.HoldClosing:
		return holdfast.HoldInPayment
	case h.state == holdfast.HoldSold:
		return holdfast.HoldAlreadySold
	case h.state == holdfast.HoldHeld && c.Attempt != 1, h.state == holdfast.HoldPaying && c.Attempt != h.attempt && c.Attempt != h.attempt+1:
		return holdfast.AttemptStale
	case h.amount().AmountMinor == 0 || c.Amount != h.amount():
		return holdfast.AmountMismatch
	}
	if h.state == holdfast.HoldHeld {
		h.state, h.deadline = holdfast.HoldPaying, max(h.deadline, m.clock.Add(ms(e.rules().PayWindowMs)))
		e.put(h.units, h, holdfast.Paying)
	}
	h.attempt = c.Attempt
	return holdfast.OK
}

func (m *model) sell(e *modelEvent, c *command.Sell) holdfast.Outcome {
	h, o := m.findHold(e, c.Hold)
	if o != holdfast.OK {
		return o
	}
	if h.state == holdfast.HoldSold {
		if c.SaleKind == h.sale.SaleKind && c.Attempt == h.sale.Attempt && c.Amount == h.sale.Amount && c.Payment == h.sale.Payment {
			return holdfast.OK
		}
		return holdfast.HoldAlreadySold
	}
	inPayment := h.state != holdfast.HoldHeld
	switch c.SaleKind {
	case command.SoldByPayment:
		if !inPayment || c.Attempt != h.attempt {
			return holdfast.AttemptStale
		}
		if c.Amount != h.amount() {
			return holdfast.AmountMismatch
		}
		for _, other := range m.holds {
			if other.state == holdfast.HoldSold && other.sale.SaleKind == command.SoldByPayment && other.sale.Payment == c.Payment {
				return holdfast.PaymentReused
			}
		}
	case command.SoldFree:
		free := holdfast.Money{Currency: e.spec.Currency}
		switch {
		case inPayment:
			return holdfast.HoldInPayment
		case c.Amount != free:
			return holdfast.AmountMismatch
		case h.amount() != free:
			return holdfast.PaymentRequired
		}
	case command.SoldByInvoice:
		if inPayment {
			return holdfast.HoldInPayment
		}
		if c.Amount != h.amount() {
			return holdfast.AmountMismatch
		}
	}
	m.sold++
	h.state, h.deadline, h.sold, h.sale, h.atMs = holdfast.HoldSold, 0, m.sold, *c, m.wallMs
	e.put(h.units, h, holdfast.Sold)
	m.bought(h)
	return holdfast.OK
}

func (m *model) putEvent(e *modelEvent, c *command.PutEvent) holdfast.Outcome {
	spec := c.Spec
	switch {
	case e == nil && (c.Event == 0 || c.Expect != 0):
		return holdfast.EventUnknown
	case e == nil && len(m.events) == holdfast.EventsPerShardMax:
		return holdfast.EventsFull
	case e == nil:
		e = &modelEvent{id: c.Event, coolUntil: map[holdfast.BuyerID]holdfast.Clock{}, codes: map[holdfast.AccessCode]command.CodeTerms{}}
		e.phase = phaseAt(&spec, m.wallMs)
		m.events[c.Event] = e
	case bytes.Equal(spec.Append(nil), e.spec.Append(nil)):
		return holdfast.OK
	case c.Expect != e.version:
		return holdfast.EventChanged
	case !compatible(&e.spec, &spec) || e.queue != nil && !m.sameQueue(e, &spec) || len(e.codes) > 0 && !sameNames(&e.spec, &spec):
		return holdfast.EventConflict
	}
	e.cameFree = true
	e.version++
	e.revision++
	e.describe(spec)
	m.sellAllocations(e)
	for _, h := range m.holds { // add the prices of new tiers and price types to existing holds
		if h.event == e {
			for at, price := range e.normalPrices() {
				if _, had := h.prices[at]; !had {
					h.prices[at] = price
				}
			}
		}
	}
	m.onTime(e)
	return holdfast.OK
}

// sameDraw reports whether a and b agree on the rules that cannot change once the queue is open.
func sameDraw(a, b *command.QueueRules) bool {
	x, y := *a, *b
	for _, l := range []*command.QueueRules{&x, &y} {
		*l = command.QueueRules{Enabled: l.Enabled, OpensMs: l.OpensMs, DrawMs: l.DrawMs, Beacon: l.Beacon, FallbackMs: l.FallbackMs, Who: l.Who}
	}
	return x == y
}

func (m *model) setSale(e *modelEvent, c *command.SetSale) holdfast.Outcome {
	switch {
	case c.State == e.sale:
		return holdfast.OK
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case e.sale == holdfast.SaleDraft && c.State == holdfast.SalePaused:
		return holdfast.EventNotOpen
	case c.State == holdfast.SaleOpen && !m.inPhase(e) && e.sale == holdfast.SaleDraft:
		return e.saleRefusal()
	case c.State == holdfast.SaleOpen && !m.inPhase(e):
		m.changeSale(e, holdfast.SaleDraft)
		return holdfast.OK
	}
	m.changeSale(e, c.State)
	return holdfast.OK
}

func (m *model) block(e *modelEvent, c *command.Block) holdfast.Outcome {
	for _, u := range c.Seats {
		if int(u) >= len(e.units) {
			return holdfast.SelectionInvalid
		}
	}
	if len(e.takenOf(c.Seats)) > 0 {
		return holdfast.SeatTaken
	}
	to := holdfast.Blocked
	if c.Unblock {
		to = holdfast.Free
	}
	e.put(c.Seats, nil, to)
	return holdfast.OK
}

// findHold looks up a hold or order of the event. If the hold has ended, it returns nil and the reason, such as
// HoldExpired.
func (m *model) findHold(e *modelEvent, id holdfast.HoldID) (*modelHold, holdfast.Outcome) {
	if h := m.holds[id]; h != nil && h.event == e {
		return h, holdfast.OK
	}
	if endReason, ok := m.ended[id]; ok {
		return nil, endReason
	}
	return nil, holdfast.HoldUnknown
}

// openHold returns the hold if it is open and belongs to the buyer. Otherwise it returns the reason to refuse the
// command.
func (m *model) openHold(e *modelEvent, id holdfast.HoldID, buyer holdfast.BuyerID) (*modelHold, holdfast.Outcome) {
	h, o := m.findHold(e, id)
	switch {
	case o != holdfast.OK:
		return nil, o
	case h.buyer != buyer:
		return nil, holdfast.HoldNotYours
	case h.state == holdfast.HoldPaying || h.state == holdfast.HoldClosing:
		return nil, holdfast.HoldInPayment
	case h.state == holdfast.HoldSold:
		return nil, holdfast.HoldAlreadySold
	}
	return h, holdfast.OK
}

func (m *model) end(h *modelHold, endReason holdfast.Outcome) {
	h.event.put(h.units, nil, holdfast.Free)
	delete(m.holds, h.id)
	m.ended[h.id] = endReason
	m.holdEnded(h, endReason)
}

// liveHolds returns the buyer's unsold holds for the event, oldest first.
func (m *model) liveHolds(e *modelEvent, buyer holdfast.BuyerID) (live []*modelHold) {
	for _, h := range m.holds {
		if h.event == e && h.buyer == buyer && h.state != holdfast.HoldSold {
			live = append(live, h)
		}
	}
	slices.SortFunc(live, func(a, b *modelHold) int { return cmp.Compare(a.made, b.made) })
	return live
}

// unitsOf counts the units that a buyer holds, is paying for, or has bought.
func (m *model) unitsOf(e *modelEvent, buyer holdfast.BuyerID) (n int) {
	for _, h := range m.holds {
		if h.event == e && h.buyer == buyer {
			n += len(e.tickets(h.units))
		}
	}
	return n
}

// orders returns the event's orders, in the order of sale.
func (m *model) orders(e *modelEvent) (orders []*modelHold) {
	for _, h := range m.holds {
		if h.event == e && h.state == holdfast.HoldSold {
			orders = append(orders, h)
		}
	}
	slices.SortFunc(orders, func(a, b *modelHold) int { return cmp.Compare(a.sold, b.sold) })
	return orders
}

func (h *modelHold) amount() holdfast.Money {
	total := holdfast.Money{Currency: h.event.spec.Currency}
	for _, u := range h.units {
		total.AmountMinor += h.priceOf(u)
	}
	return total
}

func countOf(selections []command.SeatSelection) (n int) {
	for _, selection := range selections {
		if selection.Kind != command.SelectExtra {
			n += max(int(selection.Count), len(selection.Seats))
		}
	}
	return n
}

// fillResult fills in the details of a command's result, depending on its outcome. For a retried command they describe
// the current state, not that of the first attempt.
func (m *model) fillResult(c command.Command, r *command.Result) {
	e := m.events[c.Head().Event]
	switch c := c.(type) {
	case *command.HashState:
		m.marked = true
	case *command.PutCodes:
	case *command.PutEvent, *command.SetSale:
		if e != nil {
			r.Event, r.Shard, r.Version = e.id, m.shard, e.version
		}
	case *command.Block:
		if r.Outcome == holdfast.SeatTaken {
			taken := e.takenOf(c.Seats)
			r.Unavailable = taken[:min(len(taken), command.ResultSeatsMax)]
		}
	case *command.Hold:
		if r.Outcome == holdfast.OK {
			m.addHoldToResult(holdfast.HoldID(c.ID), r)
		}
		if e != nil {
			m.fillSelections(e, c.Buyer, e.ask(e.unlocked(c.Allocation, c.Code), c.Selections, nil), r)
		}
	case *command.Swap:
		if e == nil {
			return
		}
		var own []holdfast.SeatIndex
		h, outcome := m.findHold(e, c.Hold)
		// Reveal an existing hold only to its owner. The swap may have been refused before ownership was checked, so
		// check it again here.
		if outcome != holdfast.HoldUnknown && (h == nil || h.buyer == c.Buyer) {
			m.fillHoldUnlessUnknown(c.Hold, r)
		}
		code := e.counted(c.Code)
		if h != nil && h.buyer == c.Buyer {
			code = cmp.Or(code, h.code)
		}
		if h != nil && h.buyer == c.Buyer && h.state == holdfast.HoldHeld {
			own = h.units
		}
		m.fillSelections(e, c.Buyer, e.ask(e.unlocked(c.Allocation, code), c.Selections, own), r)
	case *command.Extend:
		m.fillHoldUnlessUnknown(c.Hold, r)
	case *command.Release:
		m.fillHoldUnlessUnknown(c.Hold, r)
	case *command.BeginPayment:
		m.fillHoldUnlessUnknown(c.Hold, r)
	case *command.SetPriceTypes:
		m.fillHoldUnlessUnknown(c.Hold, r)
	case *command.Sell:
		m.fillHoldUnlessUnknown(c.Hold, r)
	default:
		m.fillQueue(e, c, r)
	}
}

// addHoldToResult adds a hold's details to the result, or only its ID if the hold has ended.
func (m *model) addHoldToResult(id holdfast.HoldID, r *command.Result) {
	r.Hold = id
	if h := m.holds[id]; h != nil {
		r.Deadline, r.Amount, r.Seats, r.Attempt = h.deadline, h.amount(), h.units, h.attempt
	}
}

func (m *model) fillHoldUnlessUnknown(id holdfast.HoldID, r *command.Result) {
	if r.Outcome != holdfast.EventUnknown && r.Outcome != holdfast.HoldUnknown && r.Outcome != holdfast.HoldNotYours {
		m.addHoldToResult(id, r)
	}
}

// fillSelections adds to the result how many more seats the buyer may hold, which requested seats are unavailable, and
// which seats are suggested instead.
func (m *model) fillSelections(e *modelEvent, buyer holdfast.BuyerID, ask modelSelection, r *command.Result) {
	m.addBuyerToResult(e, buyer, r)
	switch r.Outcome {
	case holdfast.SeatRestricted, holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld:
		r.Unavailable = e.refused(ask)
		if len(r.Unavailable) > 0 && !e.extra(r.Unavailable[0]) {
			r.Alternatives = e.near(ask, r.Unavailable[0])
		}
	case holdfast.SeatOrphaned:
		if pick := e.pickNamed(ask); pick.outcome == holdfast.OK {
			r.Alternatives = e.orphanFreeAlternative(ask)
		}
	}
}

// addBuyerToResult adds to the result how many more seats the buyer may hold. If an existing hold caused the refusal, it adds
// that hold too.
func (m *model) addBuyerToResult(e *modelEvent, buyer holdfast.BuyerID, r *command.Result) {
	if limit := int(e.rules().SeatsPerBuyer); limit > 0 {
		r.RemainingLimit = uint16(max(limit-m.unitsOf(e, buyer), 0))
	}
	switch r.Outcome {
	case holdfast.BuyerHasHold:
		if live := m.liveHolds(e, buyer); len(live) > 0 {
			m.addHoldToResult(live[len(live)-1].id, r)
		}
	case holdfast.BuyerCoolingDown:
		left := m.clock.Until(e.coolUntil[buyer])
		r.RetryAfterMs = uint32((left + time.Millisecond - 1) / time.Millisecond)
	}
}

// timed reports whether any timer is running on the hold clock, such as the expiry of a hold.
func (m *model) timed() bool {
	for _, h := range m.holds {
		if h.state != holdfast.HoldSold {
			return true
		}
	}
	for _, e := range m.events {
		for _, until := range e.coolUntil {
			if until > m.clock {
				return true
			}
		}
		if e.queue == nil {
			continue
		}
		running := func(c modelCall) bool { return !c.over && c.at.Add(ms(e.queueRules().CallMs)) > m.clock }
		if m.browsing(e) > 0 || !e.queue.stopped && slices.ContainsFunc(e.queue.calls, running) {
			return true
		}
	}
	return len(m.remembered) > 0
}

func (m *model) eventIDs() []holdfast.EventID { return slices.Sorted(maps.Keys(m.events)) }

// withID returns a copy of a command with another id.
func withID(c command.Command, id holdfast.CommandID) command.Command {
	copied := reflect.New(reflect.TypeOf(c).Elem())
	copied.Elem().Set(reflect.ValueOf(c).Elem())
	other := copied.Interface().(command.Command)
	other.Head().ID = id
	return other
}

func packWithoutID(c command.Command) string {
	return string(withID(c, holdfast.CommandID{}).Append(nil))
}
