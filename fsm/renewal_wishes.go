package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file gives the seats that nobody has claimed to holders who have renewed and wish for a better place. Those seats stay reserved
// until then. draw.WishBallot has the rules of the draw.

func init() {
	handleChange((*Machine).putWish)
	handleChange((*Machine).drawWishes)
}

const (
	// A ballot is sealed in one log entry, and drawn in another. Seats beyond the limit go on sale.
	wishBallotSeatsMax = 60_000
	// wishDrawDelayMs is the time in which the digest can be seen, and the beacon's round is unknown.
	wishDrawDelayMs = 10 * 60_000
	// wishDrawLateMsMax ends a ballot whose randomness does not come, so that its seats are sold.
	wishDrawLateMsMax = 60 * 60_000
	wishOfferMs       = 3 * 86_400_000
	wishMovesPerStep  = 32
)

// wishBallot is replaced, never changed.
type wishBallot struct {
	Record draw.WishBallot `cbor:"1,keyasint,omitzero"`
	Rights []uint32        `cbor:"2,keyasint,omitempty"` // the position of each wish's right
	DrawMs int64           `cbor:"3,keyasint,omitzero"`  // Unix milliseconds
}

func (m *Machine) putWish(e *event, c *command.PutWish) holdfast.Outcome {
	r := e.renewal
	hasNoRight := func(ticket holdfast.TicketID) bool {
		_, exists := r.byTicket[ticket]
		return !exists
	}
	switch {
	case !r.isOpen() || r.Wishes == holdfast.NoWishes:
		return holdfast.RenewalNotOpen
	case slices.ContainsFunc(c.Tickets, hasNoRight):
		return holdfast.RightNotOpen
	case slices.ContainsFunc(c.Places[:], func(place holdfast.Place) bool { return place != 0 && e.spec.PlaceName(place) == "" }):
		return holdfast.SelectionInvalid
	}
	for _, ticket := range c.Tickets {
		r.rights.Edit(r.byTicket[ticket]).Wish = c.Places
	}
	return holdfast.OK
}

// sealWishes fixes who takes part, and which seats there are. It releases the seats if there is nothing to draw.
func (m *Machine) sealWishes(e *event) {
	r := e.renewal
	b := &wishBallot{Record: draw.WishBallot{Event: uint32(e.id), Blocks: m.unclaimedBlocks(e)}, DrawMs: m.state.wallMs}
	hasEntered := map[holdfast.OrderCode]bool{}
	for position := range r.count() {
		right := r.rights.At(position)
		if right.Answer != rightClaimed || right.Wish == (holdfast.Places{}) || hasEntered[right.Order] || len(b.Rights) == holdfast.WishesMax {
			continue
		}
		hasEntered[right.Order] = true
		if _, seats := m.partyOf(e, m.findOrderByCode(e.index, right.Order)); len(seats) > 0 {
			b.Rights = append(b.Rights, position)
			b.Record.Wishes = append(b.Record.Wishes, draw.Wish{ID: draw.WishID(right.Ticket), Count: uint8(len(seats)),
				Own: holdfast.SectionPlace(e.units.Section(seats[0])), Places: right.Wish})
			r.rights.Edit(position).WishState = holdfast.WishEntered
		}
	}
	if len(b.Rights) == 0 || len(b.Record.Blocks) == 0 {
		r.State = holdfast.RenewalReleasing
		return
	}
	if r.Wishes == holdfast.WishesByBeacon {
		beacon := holdfast.Quicknet()
		b.Record.Round = draw.RoundFor(&beacon, m.state.wallMs+wishDrawDelayMs)
		b.DrawMs = beacon.RoundTimeMs(b.Record.Round)
	}
	b.Record.Digest = b.Record.ComputeDigest()
	r.Ballot = b
	m.updateNextScheduled()
}

// isForWishes reports whether a party can leave a seat, or get it. A box is sold whole, and accessible seats are kept for those who need them.
func (e *event) isForWishes(seat holdfast.SeatIndex) bool {
	return !e.units.IsInBox(seat) && e.units.Access(seat) == eventspec.OrdinarySeat
}

// unclaimedBlocks returns the reserved seats that would go on public sale.
func (m *Machine) unclaimedBlocks(e *event) (blocks []draw.Block) {
	count := 0
	var last holdfast.SeatIndex
	for seat := holdfast.SeatIndex(0); int(seat) < e.units.Len() && count < wishBallotSeatsMax; seat++ {
		if !m.state.isReserved(e, seat) || !e.isForWishes(seat) || e.units.Allocation(seat) != holdfast.Public {
			continue
		}
		if count == 0 || !e.units.AreTogether(last, seat) {
			blocks = append(blocks, draw.Block{Section: holdfast.SectionPlace(e.units.Section(seat)), Tier: holdfast.TierPlace(e.units.Tier(seat))})
		}
		block := &blocks[len(blocks)-1]
		block.Seats = append(block.Seats, seat)
		last = seat
		count++
	}
	return blocks
}

// partyOf returns the valid tickets of an order, or none if one of them cannot move. order may be 0.
func (m *Machine) partyOf(e *event, order orderSlot) (numbers []holdfast.TicketNumber, seats []holdfast.SeatIndex) {
	if order == 0 {
		return nil, nil
	}
	o := m.state.orders.At(order)
	details := m.state.detailsOf(o)
	for index, t := range m.state.ticketsOf(o) {
		switch {
		case t.AddOn || m.state.ticketStatus(o, &details, index) != holdfast.TicketValid:
		case !e.isForWishes(t.Seat):
			return nil, nil
		default:
			numbers = append(numbers, holdfast.TicketNumber(index+1))
			seats = append(seats, t.Seat)
		}
	}
	return numbers, seats
}

func (m *Machine) drawWishes(e *event, c *command.DrawWishes) holdfast.Outcome {
	r := e.renewal
	beacon := holdfast.Quicknet()
	switch {
	case r == nil || r.Ballot == nil:
		return holdfast.BallotNotOpen
	case r.State != holdfast.RenewalSealed:
		return holdfast.OK
	case m.state.pausedAfterRestore:
		return holdfast.EventPaused
	case c.Beacon.Round != r.Ballot.Record.Round, c.Beacon.Round == 0 && !c.Beacon.IsZero(),
		c.Beacon.Round != 0 && !draw.ValidRound(&beacon, &c.Beacon):
		return holdfast.BeaconInvalid
	}
	drawn := *r.Ballot
	if c.Beacon.Round != 0 {
		drawn.Record.Signature = slices.Clone(c.Beacon.Signature[:draw.QuicknetSignatureBytes])
	} else {
		drawn.Record.Secret = slices.Clone(c.Secret[:])
	}
	drawn.Record.Awards = drawn.Record.ComputeAwards()
	r.Ballot = &drawn
	r.State = holdfast.RenewalMoving
	m.updateNextScheduled()
	return holdfast.OK
}

// moveWinners carries out the next awards.
func (m *Machine) moveWinners(e *event) {
	r := e.renewal
	awards := r.Ballot.Record.Awards
	m.author = ""
	for end := min(r.NextMove+wishMovesPerStep, uint32(len(awards))); r.NextMove < end; r.NextMove++ {
		position := r.Ballot.Rights[awards[r.NextMove].Wish]
		result := m.moveParty(e, m.findOrderByCode(e.index, r.rights.At(position).Order), awards[r.NextMove].Seats)
		r.rights.Edit(position).WishState = result
		if len(m.resalesDue) > 0 {
			m.refundResales()
		}
	}
	if int(r.NextMove) == len(awards) {
		r.State = holdfast.RenewalReleasing
	}
}

// moveParty does what the box office would do: it reseats within a tier, and otherwise exchanges. Seats that it cannot use are released.
func (m *Machine) moveParty(e *event, order orderSlot, to []holdfast.SeatIndex) holdfast.WishState {
	r := e.renewal
	numbers, from := m.partyOf(e, order)
	if len(from) != len(to) || slices.ContainsFunc(to, func(seat holdfast.SeatIndex) bool { return !m.state.isReserved(e, seat) }) {
		return holdfast.WishFailed
	}
	for _, seat := range to {
		r.dropSeat(r.bySeat[seat])
	}
	m.endReservations(e, to...)
	id := m.state.orderID(order)
	if slices.ContainsFunc(from, func(seat holdfast.SeatIndex) bool { return e.units.Tier(seat) != e.units.Tier(to[0]) }) {
		return m.exchangeForWish(e, command.OrderChange{Order: id, Tickets: numbers}, to)
	}
	if m.reseatOrder(&command.ReseatOrder{Header: command.Header{Event: e.id}, Order: id, From: from, To: to}) != holdfast.OK {
		return holdfast.WishFailed
	}
	return holdfast.WishMoved
}

// exchangeForWish completes an exchange that costs nothing more. For any other it emails a payment link, so the buyer decides.
func (m *Machine) exchangeForWish(e *event, change command.OrderChange, to []holdfast.SeatIndex) holdfast.WishState {
	head := command.Header{Event: e.id, ID: wishExchangeID(e.id, change.Order)}
	hold := holdfast.HoldID(head.ID)
	choice := &changeChoice{OrderChange: change, selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: to}},
		byStaff: true, keepsLink: true, isWish: true}
	if m.holdChoice(&head, choice) != holdfast.OK {
		return holdfast.WishFailed
	}
	slot := m.findHold(hold)
	request, _ := m.pendingChangeOf(hold)
	plan, outcome := m.planChangeOfHold(e, m.state.holds.At(slot), request)
	result := holdfast.WishMoved
	switch {
	case outcome != holdfast.OK:
	case plan.difference() <= 0:
		outcome = m.changeOrder(&command.ChangeOrder{Header: head, Order: change.Order, Hold: hold, DifferenceMinor: plan.difference()})
	default:
		result = holdfast.WishOffered
		outcome = m.sendPaymentLink(&command.SendPaymentLink{Header: head, Hold: hold, AmountMinor: plan.difference(), ValidMs: wishOfferMs})
	}
	if outcome != holdfast.OK {
		m.endHold(slot, holdfast.HoldReleased)
		return holdfast.WishFailed
	}
	return result
}

// wishExchangeID returns an id that is as hard to guess as the order's, and has expired with it.
func wishExchangeID(event holdfast.EventID, order holdfast.OrderID) holdfast.CommandID {
	id := holdfast.CommandID(order)
	hash := hashdomain.WishExchange.Sum(id[:])
	copy(id[10:], hash[:])
	return id.ForEvent(event)
}

// hasAllGamesAhead reports whether some tickets of a season are still for all of their games, so that an exchange may credit them in full.
func (s *state) hasAllGamesAhead(order orderSlot, tickets ticketSet) bool {
	r := s.dateOf(order).season
	return r != nil && !slices.ContainsFunc(tickets.numbers(), func(n holdfast.TicketNumber) bool {
		number := s.seasonTicketNumber(order, int(n)-1)
		return r.admits(number).And(r.Open) != r.covered(number)
	})
}

// isConsistent reports whether a stored ballot names only rights, wishes and seats that exist.
func (b *wishBallot) isConsistent(e *event) bool {
	isNoSeat := func(seat holdfast.SeatIndex) bool { return int(seat) >= e.units.Len() }
	return len(b.Rights) > 0 && len(b.Rights) == len(b.Record.Wishes) && slices.Max(b.Rights) < e.renewal.count() &&
		!slices.ContainsFunc(b.Record.Blocks, func(block draw.Block) bool { return slices.ContainsFunc(block.Seats, isNoSeat) }) &&
		!slices.ContainsFunc(b.Record.Awards, func(a draw.Award) bool {
			return int(a.Wish) >= len(b.Rights) || len(a.Seats) == 0 || slices.ContainsFunc(a.Seats, isNoSeat)
		})
}
