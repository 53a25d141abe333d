package model

import (
	"slices"
	"sort"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// EventModel is the reference model of an event. Commands are applied one after the other, each at its time on the hold
// clock.
type EventModel struct {
	rules         Rules
	seats         []seat
	blocks        []history.UnitBlock       // the event's rows and sections
	unitsOf       map[holdfast.BuyerID]int  // number of tickets that each buyer holds or has bought
	holds         map[holdfast.HoldID]*hold // holds that have not ended
	deadlines     []deadlineEntry           // earliest first; outdated entries are skipped by expire
	ended         map[holdfast.HoldID]holdfast.Outcome
	coolDownUntil map[holdfast.BuyerID]holdfast.Clock
	openHoldOf    map[holdfast.BuyerID]holdfast.HoldID
	// Organizers can change the fields below.
	sale    holdfast.SaleState
	version uint32
}

// hold is the model's record of a hold that is open, being paid for, or sold.
type hold struct {
	id       holdfast.HoldID
	buyer    holdfast.BuyerID
	seats    []holdfast.SeatIndex
	state    holdfast.HoldState
	deadline holdfast.Clock
	attempt  holdfast.Attempt
	extended bool
	price    int64 // unit price when the hold was created
}

// Answer is the result that the model expects for a command.
type Answer struct {
	Outcome     holdfast.Outcome
	Unavailable []holdfast.SeatIndex // all unavailable seats of a refused request
	// Wrong says why the seats that the shard has chosen are wrong. It is empty if they are valid.
	Wrong    string
	Deadline holdfast.Clock // deadline of a hold or a payment attempt
	Amount   int64          // price of the hold; if 0, it is not checked
}

// NewEventModel makes an event with free seats and version 1.
func NewEventModel(rules Rules, seats int, layout history.Layout) *EventModel {
	return &EventModel{
		rules: rules, blocks: slices.Clone(layout), sale: holdfast.SaleOpen, version: 1,
		seats: make([]seat, seats), holds: map[holdfast.HoldID]*hold{},
		unitsOf: map[holdfast.BuyerID]int{}, ended: map[holdfast.HoldID]holdfast.Outcome{}, coolDownUntil: map[holdfast.BuyerID]holdfast.Clock{}, openHoldOf: map[holdfast.BuyerID]holdfast.HoldID{},
	}
}

// States returns the states of all seats at the given hold clock time.
func (h *EventModel) States(at holdfast.Clock) []holdfast.SeatState {
	h.expire(at)
	states := make([]holdfast.SeatState, len(h.seats))
	for i, s := range h.seats {
		states[i] = s.state
	}
	return states
}

// SeatStates returns the states of the given seats at the given hold clock time.
func (h *EventModel) SeatStates(at holdfast.Clock, seats []holdfast.SeatIndex) []holdfast.SeatState {
	h.expire(at)
	states := make([]holdfast.SeatState, len(seats))
	for i, s := range seats {
		states[i] = h.stateOf(s)
	}
	return states
}

// Apply applies a command to the model at the given hold clock time, and returns the expected answer.
func (h *EventModel) Apply(at holdfast.Clock, c *history.Operation) Answer {
	h.expire(at)
	if c.Command.ValidUntil() < at {
		return Answer{Outcome: holdfast.CommandExpired}
	}
	switch c.Kind {
	case history.Hold:
		return h.hold(at, c)
	case history.Block:
		return h.setBlocked(c.Seats, holdfast.Blocked)
	case history.Unblock:
		return h.setBlocked(c.Seats, holdfast.Free)
	case history.SetSale:
		return Answer{Outcome: h.setSale(c.Sale)}
	case history.PutEvent:
		return Answer{Outcome: h.put(c.EventChange)}
	case history.Swap:
		if refusal := h.saleRefusal(); refusal != 0 {
			return Answer{Outcome: refusal}
		}
	}
	on := h.holds[c.Hold]
	if on == nil {
		if how, ok := h.ended[c.Hold]; ok {
			return Answer{Outcome: how}
		}
		return Answer{Outcome: holdfast.HoldUnknown}
	}
	if c.Kind != history.Sell && c.Buyer != on.buyer {
		return Answer{Outcome: holdfast.HoldNotYours}
	}
	switch c.Kind {
	case history.Pay:
		return h.pay(at, c, on)
	case history.Sell:
		return h.sell(c, on)
	}
	switch on.state {
	case holdfast.HoldSold:
		return Answer{Outcome: holdfast.HoldAlreadySold}
	case holdfast.HoldPaying, holdfast.HoldClosing:
		return Answer{Outcome: holdfast.HoldInPayment}
	}
	switch c.Kind {
	case history.Swap:
		return h.swap(c, on)
	case history.Extend:
		return h.extend(on)
	}
	h.end(on, holdfast.HoldReleased)
	return Answer{Outcome: holdfast.OK}
}

func (h *EventModel) hold(at holdfast.Clock, c *history.Operation) Answer {
	if refusal := h.saleRefusal(); refusal != 0 {
		return Answer{Outcome: refusal}
	}
	units := c.Units()
	switch _, has := h.openHoldOf[c.Buyer]; {
	case has && !h.rules.ManyHolds:
		return Answer{Outcome: holdfast.BuyerHasHold}
	case h.coolDownUntil[c.Buyer] > at:
		return Answer{Outcome: holdfast.BuyerCoolingDown}
	case h.rules.SeatsPerBuyer > 0 && h.unitsOf[c.Buyer]+units > h.rules.SeatsPerBuyer:
		return Answer{Outcome: holdfast.BuyerOverLimit}
	}
	judged := h.checkSelection(c, nil)
	if judged.Outcome != 0 {
		return judged
	}
	on := &hold{id: c.Hold, buyer: c.Buyer, seats: c.Seats, state: holdfast.HoldHeld, price: h.rules.Price}
	h.setDeadline(on, at.Add(h.rules.HoldTTL))
	h.holds[c.Hold], h.openHoldOf[c.Buyer] = on, c.Hold
	h.unitsOf[c.Buyer] += units
	h.set(on, holdfast.Held)
	return h.successAnswer(on, judged.Wrong)
}

// successAnswer is the answer to a successful command.
func (h *EventModel) successAnswer(on *hold, wrong string) Answer {
	return Answer{Outcome: holdfast.OK, Deadline: on.deadline, Amount: on.price * int64(len(on.seats)), Wrong: wrong}
}

// swap replaces all seats of a hold, or changes nothing if the request is refused. The new seats may include seats that
// the hold already has.
func (h *EventModel) swap(c *history.Operation, on *hold) Answer {
	if h.rules.SeatsPerBuyer > 0 && h.unitsOf[c.Buyer]-len(on.seats)+c.Units() > h.rules.SeatsPerBuyer {
		return Answer{Outcome: holdfast.BuyerOverLimit}
	}
	judged := h.checkSelection(c, on.seats)
	if judged.Outcome != 0 {
		return judged
	}
	h.set(on, holdfast.Free)
	h.unitsOf[c.Buyer] += len(c.Seats) - len(on.seats)
	on.seats = c.Seats
	h.set(on, holdfast.Held)
	return h.successAnswer(on, judged.Wrong)
}

// extend moves a hold's deadline later. Each hold can be extended only once.
func (h *EventModel) extend(on *hold) Answer {
	if on.extended {
		return Answer{Outcome: holdfast.HoldNotExtendable}
	}
	on.extended = true
	h.setDeadline(on, on.deadline.Add(h.rules.Extension))
	return h.successAnswer(on, "")
}

// stateOf returns a seat's state; seats that do not exist count as blocked.
func (h *EventModel) stateOf(s holdfast.SeatIndex) holdfast.SeatState {
	if int(s) >= len(h.seats) {
		return holdfast.Blocked
	}
	return h.seats[s].state
}

// unavailable returns a refusal that lists the requested seats that are not free, except those that the hold already
// owns. If their states differ, the most permanent state decides the outcome: for example, sold outranks held.
func (h *EventModel) unavailable(seats, own []holdfast.SeatIndex) (refusal Answer) {
	worst := holdfast.Free
	for _, s := range seats {
		if state := h.stateOf(s); state != holdfast.Free && !slices.Contains(own, s) {
			refusal.Unavailable = append(refusal.Unavailable, s)
			if severity(state) > severity(worst) {
				worst = state
			}
		}
	}
	for outcome, state := range stateOf {
		if state == worst {
			refusal.Outcome = outcome
		}
	}
	return refusal
}

func (h *EventModel) pay(at holdfast.Clock, c *history.Operation, on *hold) Answer {
	switch {
	case on.state == holdfast.HoldClosing:
		return Answer{Outcome: holdfast.HoldInPayment}
	case on.state == holdfast.HoldSold:
		return Answer{Outcome: holdfast.HoldAlreadySold}
	case c.Attempt != on.attempt && c.Attempt != on.attempt+1:
		return Answer{Outcome: holdfast.AttemptStale}
	}
	on.attempt = c.Attempt
	if on.state == holdfast.HoldHeld {
		on.state = holdfast.HoldPaying
		h.setDeadline(on, max(on.deadline, at.Add(h.rules.PayWindow)))
		h.set(on, holdfast.Paying)
	}
	return h.successAnswer(on, "")
}

func (h *EventModel) sell(c *history.Operation, on *hold) Answer {
	switch paid := c.Attempt != 0; {
	case on.state == holdfast.HoldSold && c.Attempt == on.attempt:
	case on.state == holdfast.HoldSold:
		return Answer{Outcome: holdfast.HoldAlreadySold}
	case !paid && on.state != holdfast.HoldHeld:
		return Answer{Outcome: holdfast.HoldInPayment}
	case paid && c.Attempt != on.attempt:
		return Answer{Outcome: holdfast.AttemptStale}
	default:
		on.state = holdfast.HoldSold
		h.removeOpenHold(on)
		h.set(on, holdfast.Sold)
	}
	return Answer{Outcome: holdfast.OK, Amount: h.successAnswer(on, "").Amount}
}

// expire ends the holds whose deadline has passed. A hold that is being paid for first gets a grace period.
func (h *EventModel) expire(at holdfast.Clock) {
	for len(h.deadlines) > 0 && h.deadlines[0].at <= at {
		next := h.deadlines[0]
		h.deadlines = h.deadlines[1:]
		on := next.hold
		switch {
		case h.holds[on.id] != on || on.state == holdfast.HoldSold || on.deadline != next.at:
			// Skip this deadline: the hold has since ended, been sold, or got a new deadline.
		case on.state == holdfast.HoldPaying:
			on.state = holdfast.HoldClosing
			h.setDeadline(on, on.deadline.Add(h.rules.Grace))
		default:
			h.coolDownUntil[on.buyer] = max(h.coolDownUntil[on.buyer], on.deadline.Add(h.rules.CoolDown))
			h.end(on, holdfast.HoldExpired)
		}
	}
}

func (h *EventModel) setDeadline(on *hold, deadline holdfast.Clock) {
	on.deadline = deadline
	i := sort.Search(len(h.deadlines), func(i int) bool { return h.deadlines[i].at > deadline })
	h.deadlines = slices.Insert(h.deadlines, i, deadlineEntry{deadline, on})
}

type deadlineEntry struct {
	at   holdfast.Clock
	hold *hold
}

func (h *EventModel) end(on *hold, how holdfast.Outcome) {
	h.set(on, holdfast.Free)
	h.unitsOf[on.buyer] -= len(on.seats)
	h.ended[on.id] = how
	delete(h.holds, on.id)
	h.removeOpenHold(on)
}

// removeOpenHold records that the given hold is no longer its buyer's open hold.
func (h *EventModel) removeOpenHold(on *hold) {
	if h.openHoldOf[on.buyer] == on.id {
		delete(h.openHoldOf, on.buyer)
	}
}

// set sets the state of all seats of a hold.
func (h *EventModel) set(on *hold, state holdfast.SeatState) {
	s := seat{state, on.id}
	if state == holdfast.Free {
		s = seat{}
	}
	for _, at := range on.seats {
		// Skip seats that do not exist. The answer that assigned them has already been reported as wrong.
		if int(at) < len(h.seats) {
			h.seats[at] = s
		}
	}
}
