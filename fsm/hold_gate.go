package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the gate, which decides whether a buyer may have certain seats at certain price types. Every path to a seat
// describes its request in a ticketPlan, and calls Machine.gate. Whether the seats are available is for package seating to say.
//
// To add a rule, give it a constant, a place in rulesOfPath and a case below. TestEveryPathAgainstEveryRule then fails until
// it has played the rule on each path. docs/reference/rules.md gives the rules in words.

// gateRules is a set of rules. Of several that refuse a request, the first gives the outcome.
type gateRules uint32

const (
	ruleSaleOpen     gateRules = 1 << iota
	ruleBoxOffice              // the event is published, and is neither paused nor over
	ruleNotClosed              // the sale is not closed for good
	ruleRestore                // sales are not paused after a restore
	ruleNotCalledOff           // the event is neither over nor cancelled
	ruleNoBallot               // the phase is no ballot
	rulePublicSale             // the phase is for everyone
	ruleNobodyWaits            // a visitor of the waiting room would get a turn at once
	ruleNetworkBan

	ruleTurn // the buyer has a session, if the event has a waiting room
	ruleCode // the buyer has the access code or the invitation that the phase needs

	ruleSignIn // the date needs no sign-in or challenge that the purchase has not passed
	ruleOrderLimit
	ruleOneDate // the buyer's session has no hold on another date
	ruleOneHold
	ruleCoolDown
	ruleBan
	rulePersonLimit
	ruleMailboxLimit
	ruleCardLimit

	ruleAddOnLimit
	ruleWheelchairLimit
	ruleCompanion // a companion seat needs a wheelchair space
	rulePriceType // the code allows the price type, and the order is within the type's limit
	ruleTierLimit // the order is within each tier's limit per person; ruleMailboxLimit and ruleCardLimit count other orders

	ruleNetworkLimit     // see hold_network.go
	ruleNetworkAllowance // the tickets are held too long to be on credit
	ruleNetworkShare     // the tickets are paid for, so that only the share binds them

	allRules gateRules = 1<<iota - 1
)

// The stages of the gate, by what their rules must know of a request.
const (
	saleRules = ruleSaleOpen | ruleBoxOffice | ruleNotClosed | ruleRestore | ruleNotCalledOff | ruleNoBallot |
		rulePublicSale | ruleNobodyWaits | ruleNetworkBan
	accessRules  = ruleTurn | ruleCode
	buyerRules   = ruleSignIn | ruleOneDate | ruleOneHold | ruleCoolDown | countRules | traitRules
	seatRules    = ruleAddOnLimit | ruleWheelchairLimit | ruleCompanion | rulePriceType | ruleTierLimit
	networkRules = ruleNetworkLimit | ruleNetworkAllowance
	// planRules are judged anew for each result of a search.
	planRules = seatRules | networkRules | ruleNetworkShare
)

// Rules that often go together.
const (
	onSale     = ruleSaleOpen | ruleRestore
	countRules = ruleOrderLimit | rulePersonLimit
	traitRules = ruleBan | ruleMailboxLimit | ruleCardLimit
	// searchRules decide which seats a search may find. In a sealed seating plan they depend only on the ballot's record.
	searchRules = countRules | seatRules
)

// A gatePath is a way to get a seat, an add-on or a price type.
type gatePath uint8

const (
	pathHold gatePath = iota
	pathSwap
	pathAddOnsOfHold // a swap that selects no tickets
	pathPriceTypes
	pathCheckout
	pathLatePayment
	pathWaitlistOffer
	pathBallotWin
	pathBallotOffer  // to an entry that did not win at first
	pathClaimedOffer // a browser takes over an offer that was emailed
	pathExchange
	pathLaterAddOns
	pathCheckoutOfChange
	pathWithdrawnReturn
	pathStaffHold
	pathStaffChange
	pathPaymentLink // the customer pays for a hold or a change that staff have made
	pathImport      // a ticket that another seller has sold gets its seat
	pathFirstRight  // a holder claims their own seats of a renewal
	pathCount
)

// rulesOfPath says which rules bind each path. hold_gate_test.go gives the reason for each exemption.
var rulesOfPath = [pathCount]gateRules{
	pathHold: onSale | ruleNoBallot | ruleNetworkBan | ruleTurn | ruleCode | ruleOneDate | ruleOneHold | ruleCoolDown |
		countRules | seatRules | ruleNetworkLimit,
	pathSwap:         onSale | ruleNoBallot | ruleNetworkBan | ruleTurn | ruleCode | countRules | seatRules | ruleNetworkLimit,
	pathAddOnsOfHold: onSale | ruleCode | ruleAddOnLimit | rulePriceType,
	pathPriceTypes:   rulePriceType,
	pathCheckout:     traitRules,
	pathLatePayment:  ruleSaleOpen | rulePublicSale | ruleOneHold | countRules | traitRules | seatRules | ruleNetworkLimit,

	pathWaitlistOffer: onSale | ruleNoBallot | rulePublicSale | ruleOneHold | countRules | traitRules | seatRules | networkRules,
	pathBallotWin:     ruleNotClosed | ruleOneHold | countRules | traitRules | seatRules,
	pathBallotOffer:   onSale | ruleOneHold | countRules | traitRules | seatRules | networkRules,
	pathClaimedOffer:  ruleOneHold | ruleCoolDown | rulePersonLimit,

	pathExchange: onSale | ruleNoBallot | rulePublicSale | ruleNobodyWaits | ruleNetworkBan | ruleSignIn | ruleCoolDown |
		countRules | traitRules | seatRules | ruleNetworkLimit,
	pathLaterAddOns:      onSale | ruleNetworkBan | ruleCoolDown | ruleBan | ruleAddOnLimit,
	pathCheckoutOfChange: rulePersonLimit | traitRules | ruleAddOnLimit,
	pathWithdrawnReturn:  ruleRestore | ruleNotCalledOff | rulePersonLimit | traitRules | ruleAddOnLimit | ruleNetworkShare,

	pathStaffHold:   ruleBoxOffice | ruleRestore,
	pathStaffChange: ruleBoxOffice | ruleRestore,
	pathPaymentLink: ruleBan, // staff have chosen the tickets, but do not see who pays

	pathImport:     ruleRestore | ruleNotCalledOff,
	pathFirstRight: ruleBoxOffice | ruleNotClosed | ruleRestore | ruleOneHold,
}

// A gateRequest says who asks the gate, and for how many tickets. What a path does not know stays zero.
type gateRequest struct {
	rules     gateRules // those of its path that it has yet to pass
	buyer     holdfast.BuyerID
	buyerSlot buyerSlot      // set by the gate with buyerRules; 0 if the buyer has no record on the date
	network   holdfast.Trait // from which the request comes
	countsFor holdfast.Trait // see holdRecord.Network
	traits    holdfast.Traits
	isOfEntry bool                // the traits are those of an entry in a ballot or a waitlist, whose mailbox is confirmed
	givenCode holdfast.AccessCode // the one in the command

	tickets uint32 // without add-ons
	givenUp uint32 // tickets that count towards the buyer's limits now, and that the new ones replace
	// wereSetAside says that a draw or an offer has set the tickets aside earlier. As a hold keeps what it has when the limit
	// is lowered, they pass if they are the person's only ones.
	wereSetAside bool
	// chosen has the units of a path that ends in a sale, for the limits of tiers.
	chosen []holdfast.SeatIndex
	// inBallot says that the request is that of a ballot's entry, and ballotDemand how many tickets its other entries could want.
	inBallot     bool
	ballotDemand int

	order  orderSlot      // the order that gets or exchanges the tickets; 0 for a new purchase
	ending ticketSet      // its tickets that end
	kept   []ticketRecord // the other valid tickets and add-ons of its purchase on the date
}

// describePurchase fills in what the purchase of an order says about a request on the date e, for which some tickets end.
func (m *Machine) describePurchase(e *event, r *gateRequest, order orderSlot, ending ticketSet) {
	s := &m.state
	r.buyer = s.buyerIDOf(order)
	r.traits = *s.traitsOf(s.orders.At(order))
	r.givenUp = uint32(len(s.ticketsIn(order, ending.without(s.addOnsOf(order)))))
	r.order = order
	r.ending = ending
	r.kept = m.ticketsKeptOn(e, order, ending)
}

// enterCode gives staff's request the customer's access code, unless that is zero. Staff need no code, but one that they enter
// must be good for a buyer.
func (r *gateRequest) enterCode(code holdfast.AccessCode) {
	if code != (holdfast.AccessCode{}) {
		r.givenCode = code
		r.rules |= ruleCode
	}
}

// gate returns OK if a plan passes those rules of its path that are in stage, and otherwise the first refusal. It changes
// no state. A path ends with allRules, and may ask earlier for a stage, to refuse before it searches for seats. Only
// planRules are judged more than once, because a search can be repeated.
func (m *Machine) gate(e *event, p *ticketPlan, stage gateRules) holdfast.Outcome {
	rules := p.rules & stage
	outcome := holdfast.OK
	if rules&saleRules != 0 {
		outcome = m.state.checkSaleRules(e, p.network, rules)
	}
	if rules&accessRules != 0 && outcome == holdfast.OK {
		outcome = m.checkAccessRules(e, p, rules)
	}
	if rules&buyerRules != 0 && outcome == holdfast.OK {
		outcome = m.checkBuyerRules(e, &p.gateRequest, rules)
	}
	if rules&seatRules != 0 && outcome == holdfast.OK {
		outcome = m.checkSeatRules(e, p, rules)
	}
	if rules&(networkRules|ruleNetworkShare) != 0 && outcome == holdfast.OK && m.exceedsNetworkLimit(e, p) {
		outcome = holdfast.NetworkAtLimit
	}
	if outcome == holdfast.OK {
		p.rules &^= rules &^ planRules
	}
	return outcome
}

// askGate is gate for a request whose seats need no judging.
func (m *Machine) askGate(e *event, r gateRequest) holdfast.Outcome {
	return m.gate(e, &ticketPlan{gateRequest: r}, allRules&^planRules)
}

// askAhead says whether an entry of a waitlist or a ballot would pass some rules of the path that its offer will take.
func (m *Machine) askAhead(e *event, path gatePath, rules gateRules, r gateRequest) holdfast.Outcome {
	r.rules = rulesOfPath[path] & rules
	return m.askGate(e, r)
}

// isOpenTo reports whether the state of the sale lets anyone pass the gate on a path.
func (s *state) isOpenTo(e *event, path gatePath) bool {
	return s.checkSaleRules(e, holdfast.Trait{}, rulesOfPath[path]) == holdfast.OK
}

func (s *state) checkSaleRules(e *event, network holdfast.Trait, rules gateRules) holdfast.Outcome {
	switch {
	case rules&ruleSaleOpen != 0 && e.saleState != holdfast.SaleOpen:
		return e.saleRefusal()
	case rules&ruleBoxOffice != 0 && e.boxOfficeOutcome() != holdfast.OK:
		return e.boxOfficeOutcome()
	case rules&ruleNotClosed != 0 && e.saleState == holdfast.SaleClosed:
		return holdfast.EventClosed
	case rules&ruleRestore != 0 && s.pausedAfterRestore:
		return holdfast.EventPaused
	case rules&ruleNotCalledOff != 0 && e.isCalledOff():
		return holdfast.EventClosed
	case rules&ruleNoBallot != 0 && e.inBallotPhase:
		return holdfast.BallotOnly
	case rules&rulePublicSale != 0 && e.audience != eventspec.ForEveryone:
		return holdfast.ChangeNotAllowed
	case rules&ruleNobodyWaits != 0 && s.makesVisitorsWait(e):
		return holdfast.ChangeNotAllowed
	case rules&ruleNetworkBan != 0 && s.isNetworkBanned(e, network):
		return holdfast.BuyerBanned
	}
	return holdfast.OK
}

// checkAccessRules also sets the code that the hold will use. The hold keeps its own, unless the command gives another, or
// chooses seats while that code is not valid.
func (m *Machine) checkAccessRules(e *event, p *ticketPlan, rules gateRules) holdfast.Outcome {
	if rules&ruleTurn != 0 && e.needsSession && !m.hasTurn(e, p.buyer) {
		return holdfast.SessionRequired
	}
	if p.tickets > 0 && p.code != 0 && !m.codeIsValid(e, p.code) {
		p.code = 0
	}
	needsCode := e.audience.NeedsAddress() || e.audience == eventspec.ForCodes && p.code == 0
	keepsSeats := p.hold != 0 && p.tickets == 0
	if rules&ruleCode == 0 || (keepsSeats || !needsCode) && p.givenCode == (holdfast.AccessCode{}) {
		return holdfast.OK
	}
	given, outcome := m.checkAccess(e, p.requested, p.givenCode, p.oldCode)
	p.code = cmp.Or(given, p.code)
	return outcome
}

func (m *Machine) checkBuyerRules(e *event, r *gateRequest, rules gateRules) holdfast.Outcome {
	r.buyerSlot = m.findBuyer(e, r.buyer)
	switch {
	case rules&ruleSignIn != 0 && asksMoreOfBuyers(e, m.state.dateOf(r.order)):
		return holdfast.ChangeNotAllowed
	case rules&ruleOrderLimit != 0 && m.exceedsOrderLimit(e, r):
		return holdfast.HoldTooLarge
	case rules&ruleOneDate != 0 && e.needsSession && m.holdsOnAnotherDate(e, r.buyer):
		return holdfast.BuyerHasHold
	case rules&ruleOneHold != 0 && m.hasOpenHold(e, r.buyerSlot):
		return holdfast.BuyerHasHold
	case rules&ruleCoolDown != 0 && m.isCoolingDown(r.buyerSlot):
		return holdfast.BuyerCoolingDown
	case rules&ruleBan != 0 && m.isPurchaseBanned(e, r):
		return holdfast.BuyerBanned
	case rules&rulePersonLimit != 0 && m.exceedsPersonLimit(e, r):
		return holdfast.BuyerOverLimit
	case rules&ruleMailboxLimit != 0 && m.exceedsMailboxLimit(e, r):
		return holdfast.MailboxOverLimit
	case rules&ruleCardLimit != 0 && m.exceedsCardLimit(e, r):
		return holdfast.CardOverLimit
	}
	return holdfast.OK
}

// checkSeatRules judges what the plan changes. What the hold or the purchase has already stays allowed, even if the event's
// rules have changed since.
func (m *Machine) checkSeatRules(e *event, p *ticketPlan, rules gateRules) holdfast.Outcome {
	switch accessible := p.accessibleSeats(e); {
	case rules&ruleAddOnLimit != 0 && p.exceedsAddOnLimit(e):
		return holdfast.BuyerOverLimit
	case rules&ruleWheelchairLimit != 0 && accessible.limitedSpaces > e.spacesPerOrder():
		return holdfast.WheelchairLimit
	case rules&ruleCompanion != 0 && accessible.hasCompanionAlone(),
		rules&ruleCompanion != 0 && !p.ending.isEmpty() && m.leavesCompanionAlone(e, p.order, p.ending, p.units):
		return holdfast.CompanionAlone
	case rules&rulePriceType != 0 && e.priceTypeCount > 1 && m.hasForbiddenType(e, p):
		return holdfast.PriceTypeLimit
	case rules&ruleTierLimit != 0 && p.tierOverLimit(e) != holdfast.AnyTier:
		return holdfast.TierLimit
	}
	return holdfast.OK
}

// tierOverLimit returns the first tier to which the plan adds a ticket beyond the tier's limit per person, or AnyTier.
func (p *ticketPlan) tierOverLimit(e *event) holdfast.TierIndex {
	if !e.limitsTiers {
		return holdfast.AnyTier
	}
	for i, unit := range p.units {
		tier := e.units.Tier(unit)
		limit := uint32(e.spec.Tiers[tier].PerPersonMax)
		if limit > 0 && p.adds(e, i) && e.countTier(p.units, tier)+e.countTier(seatsOfTickets(p.kept), tier) > limit {
			return tier
		}
	}
	return holdfast.AnyTier
}

// boxOfficeOutcome returns OK from an event's publication to its end, unless its sale is paused. An event without a date
// ends when its sale closes.
func (e *event) boxOfficeOutcome() holdfast.Outcome {
	switch {
	case e.saleState == holdfast.SaleClosed && (e.isCalledOff() || e.endMs() == 0):
		return holdfast.EventClosed
	case !e.isPublished():
		return holdfast.EventNotOpen
	case e.saleState == holdfast.SalePaused:
		return holdfast.EventPaused
	}
	return holdfast.OK
}

func (s *state) makesVisitorsWait(e *event) bool {
	q := s.roomOf(e).queue
	return e.needsSession && (q == nil || !q.drawn || q.paused || q.calledUpTo < q.tail)
}

func (m *Machine) hasTurn(e *event, buyer holdfast.BuyerID) bool {
	state, queued := m.queueStateOf(m.findBuyer(m.state.roomOf(e), buyer))
	return queued && state == holdfast.QueueEntryAdmitted
}

// asksMoreOfBuyers reports whether one date needs a sign-in or a challenge that the buyers of another have not passed.
// Signing in for the exchange would not do: the purchase keeps its buyer, so the account's limit would not count it.
func asksMoreOfBuyers(date, other *event) bool {
	to := &date.spec.Queue
	from := &other.spec.Queue
	needsOtherSignIn := to.Identity != eventspec.Anonymous && to.Identity != from.Identity
	// Without a waiting room, a buyer who pays meets no challenge.
	hasSameChallenge := to.Challenge == from.Challenge && (from.Enabled || !to.Enabled)
	return needsOtherSignIn || to.Challenge != eventspec.ChallengeNone && !hasSameChallenge
}

// exceedsOrderLimit counts tickets that come from another date together with those that their purchase has on this one.
func (m *Machine) exceedsOrderLimit(e *event, r *gateRequest) bool {
	tickets := r.tickets
	if r.order != 0 && m.state.dateOf(r.order) != e {
		tickets += e.units.TicketsAmong(seatsOfTickets(r.kept))
	}
	return tickets > uint32(e.rules.SeatsPerHold)
}

func (m *Machine) exceedsPersonLimit(e *event, r *gateRequest) bool {
	if e.rules.SeatsPerBuyer == 0 {
		return false
	}
	others := m.ticketsInShow(e, r.buyer) - r.givenUp
	return r.tickets > e.remainingLimit(others) && !(r.wereSetAside && others == 0)
}

func (p *ticketPlan) exceedsAddOnLimit(e *event) bool {
	for i, unit := range p.units {
		if !e.units.IsAddOn(unit) || !p.adds(e, i) {
			continue
		}
		tier := e.units.Tier(unit)
		if e.countTier(p.units, tier)+e.countTier(seatsOfTickets(p.kept), tier) > uint32(e.spec.Tiers[tier].PerOrderMax) {
			return true
		}
	}
	return false
}

func (m *Machine) hasForbiddenType(e *event, p *ticketPlan) bool {
	for i, unit := range p.units {
		t := p.types[i]
		if t != 0 && p.changes(e, i) && (!m.mayHaveType(e, p.code, unit, t) || p.countType(t) > e.typeLimit(t)) {
			return true
		}
	}
	return false
}

// accessibleCounts counts wheelchair spaces and companion seats. Those that are on general sale have no limits.
type accessibleCounts struct{ spaces, limitedSpaces, limitedCompanions int }

func (n *accessibleCounts) add(e *event, units []holdfast.SeatIndex) {
	for _, unit := range units {
		access := e.units.Access(unit)
		if access == eventspec.WheelchairSpace {
			n.spaces++
		}
		switch {
		case e.units.IsReleased(unit):
		case access == eventspec.WheelchairSpace:
			n.limitedSpaces++
		case access == eventspec.CompanionSeat:
			n.limitedCompanions++
		}
	}
}

func (n *accessibleCounts) hasCompanionAlone() bool {
	return n.limitedCompanions > n.spaces*eventspec.CompanionsPerSpaceMax
}

// accessibleSeats counts those of the plan and of its purchase. It counts nothing if the plan has none, or leaves the
// hold's seats as they are.
func (p *ticketPlan) accessibleSeats(e *event) (n accessibleCounts) {
	if e.spec.Accessible.Allocation == holdfast.Public || !p.changesSeats(e) {
		return n
	}
	n.add(e, p.units)
	if n != (accessibleCounts{}) {
		n.add(e, seatsOfTickets(p.kept))
	}
	return n
}

// leavesCompanionAlone reports whether an exchange for units of e gives up a wheelchair space that a companion needs.
func (m *Machine) leavesCompanionAlone(e *event, order orderSlot, ending ticketSet, units []holdfast.SeatIndex) bool {
	from := m.state.dateOf(order)
	var left accessibleCounts
	left.add(from, seatsOfTickets(m.ticketsKeptOn(from, order, ending)))
	if from == e {
		left.add(e, units)
	}
	isSpace := func(t ticketRecord) bool { return from.units.Access(t.Seat) == eventspec.WheelchairSpace }
	return left.hasCompanionAlone() && slices.ContainsFunc(m.state.ticketsIn(order, ending), isSpace)
}

// spacesPerOrder returns how many wheelchair spaces an order may have.
func (e *event) spacesPerOrder() int {
	return int(cmp.Or(e.spec.Accessible.SpacesPerOrder, eventspec.SpacesPerOrderDefault))
}
