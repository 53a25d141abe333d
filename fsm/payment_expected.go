package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the record of an expected payment: a hold that waits for its money at a fixed price. Staff make one with a payment
// link (payment_link.go), and buyers with a bank transfer (payment_banktransfer.go). Either can be paid online like any hold.

// An expectedPayment records what was quoted for a hold. It outlives the hold, so that its page and a late payment know what
// became of it. Its deadline is that of the hold.
//
// It is open exactly while its hold exists and is not sold. For that time the hold's units do not change, and it counts as one
// use of its promotion code.
type expectedPayment struct {
	Hold     holdfast.HoldID           `cbor:"1,keyasint"`
	Changes  holdfast.OrderID          `cbor:"2,keyasint,omitzero"` // zero for a sale
	State    holdfast.PaymentLinkState `cbor:"3,keyasint"`
	Discount holdfast.Discount         `cbor:"4,keyasint,omitzero"`
	Quote    eventspec.Quote           `cbor:"5,keyasint"` // of its payment; for a change, only the difference
	SentMs   int64                     `cbor:"6,keyasint"` // wall clock
	Cashier  uint16                    `cbor:"7,keyasint,omitzero"`
	Emails   uint8                     `cbor:"8,keyasint,omitzero"`
	// Recipient is the encrypted person who gets the emails of a sale. The hold's own person is replaced by each checkout, which
	// anyone with the link can begin. A link has it while it is open, and a transfer until it has an order.
	Recipient []byte        `cbor:"9,keyasint,omitempty"`
	Transfer  *bankTransfer `cbor:"10,keyasint,omitempty"` // nil for a link
	// The next two are those of command.SendPaymentLink.
	Reference    string `cbor:"21,keyasint,omitzero"`
	WithoutEmail bool   `cbor:"22,keyasint,omitzero"`
}

func (x *expectedPayment) hasEnded() bool { return x.State != holdfast.PaymentLinkOpen }

func (x *expectedPayment) isLink() bool { return x.Transfer == nil }

func (x *expectedPayment) isUnconfirmed() bool { return x.Transfer != nil && !x.Transfer.isConfirmed() }

func (x *expectedPayment) isOpenTransfer() bool {
	return x.Transfer != nil && x.Transfer.isConfirmed() && !x.hasEnded()
}

// forgetBuyer removes all personal data.
func (x *expectedPayment) forgetBuyer() {
	x.Recipient = nil
	if x.Transfer != nil {
		x.Transfer.EmailHash = holdfast.EmailHash{}
		x.Transfer.Traits = noTraits
	}
}

// expectedIndex finds and counts an event's expected payments. A StateView must not use it.
type expectedIndex struct {
	byHold      map[holdfast.HoldID]int // position in event.Expected
	byReference map[holdfast.BankReference]holdfast.HoldID
	// The transfers that are confirmed and open.
	mailboxes map[holdfast.Trait]uint32
	addresses map[holdfast.EmailHash]uint32
	tickets   int
}

func (e *event) indexExpected() {
	for i, x := range e.Expected {
		e.expected.add(x, i)
	}
}

func (index *expectedIndex) add(x *expectedPayment, position int) {
	if index.byHold == nil {
		index.byHold = map[holdfast.HoldID]int{}
		index.byReference = map[holdfast.BankReference]holdfast.HoldID{}
	}
	index.byHold[x.Hold] = position
	if x.Transfer != nil {
		index.byReference[x.Transfer.Reference] = x.Hold
	}
	index.count(x, +1)
}

func (index *expectedIndex) count(x *expectedPayment, sign int) {
	if x.isOpenTransfer() {
		countIn(&index.mailboxes, x.Transfer.Traits[holdfast.Mailbox], sign)
		countIn(&index.addresses, x.Transfer.EmailHash, sign)
		index.tickets += sign * int(x.Transfer.Tickets)
	}
}

func (e *event) bankTransferCount() int { return len(e.expected.byReference) }

// findExpected returns the expected payment of a hold, in any state, or nil. The caller must not change it: see updateExpected.
func (e *event) findExpected(hold holdfast.HoldID) *expectedPayment {
	if position, ok := e.expected.byHold[hold]; ok {
		return e.Expected[position]
	}
	return nil
}

// expectedOf returns the expected payment of an unsold hold, or nil. It does not search for the holds of buyers unless the event
// has had a transfer.
func (s *state) expectedOf(h *holdRecord) *expectedPayment {
	e := s.events[h.Event]
	if len(e.Expected) == 0 || h.State == holdfast.HoldSold || e.bankTransferCount() == 0 && s.buyers.At(h.Buyer).ID != h.ID.StaffBuyer() {
		return nil
	}
	return e.findExpected(h.ID)
}

// refusalOfChange returns the answer to a command that would change the hold.
func (x *expectedPayment) refusalOfChange() holdfast.Outcome {
	if x.isLink() {
		return holdfast.HoldHasPaymentLink
	}
	return holdfast.HoldAwaitsTransfer
}

// entryMark tells one log entry from all others, also from those of FastForward, which share an index.
type entryMark struct {
	index uint64
	clock holdfast.Clock
}

// ownExpected copies the list that views may be reading. It does so once in a log entry, in which thousands can expire.
func (s *state) ownExpected(e *event) {
	if now := (entryMark{s.index, s.clock}); e.expectedCopiedIn != now {
		e.Expected = slices.Clone(e.Expected)
		e.expectedCopiedIn = now
	}
}

func (s *state) addExpected(e *event, x *expectedPayment) {
	s.ownExpected(e)
	e.expected.add(x, len(e.Expected))
	e.Expected = append(e.Expected, x)
}

// updateExpected replaces the expected payment of a hold by a changed copy, and returns that.
func (s *state) updateExpected(e *event, hold holdfast.HoldID, change func(*expectedPayment)) *expectedPayment {
	s.ownExpected(e)
	x := new(*e.findExpected(hold))
	if x.Transfer != nil {
		x.Transfer = new(*x.Transfer)
		x.Transfer.Parts = slices.Clone(x.Transfer.Parts)
	}
	e.expected.count(x, -1)
	change(x)
	e.expected.count(x, +1)
	e.Expected[e.expected.byHold[hold]] = x
	return x
}

// removeExpected deletes an ended link or an unconfirmed transfer.
func (s *state) removeExpected(e *event, x *expectedPayment) {
	s.ownExpected(e)
	position := e.expected.byHold[x.Hold]
	delete(e.expected.byHold, x.Hold)
	if x.Transfer != nil {
		delete(e.expected.byReference, x.Transfer.Reference)
	}
	e.Expected = slices.Delete(e.Expected, position, position+1)
	for i := position; i < len(e.Expected); i++ {
		e.expected.byHold[e.Expected[i].Hold] = i
	}
}

func (m *Machine) emailAboutExpected(e *event, x *expectedPayment, reason holdfast.NotificationReason) {
	m.addEffect(e.emailAboutExpected(x, reason))
}

func (e *event) emailAboutExpected(x *expectedPayment, reason holdfast.NotificationReason) effectRecord {
	return effectRecord{Kind: holdfast.EffectReceipt, Reason: reason, Subject: aboutUnsoldHold(x.Hold),
		Amount: x.Quote.TotalMinor, Event: e.index, State: holdfast.EffectPending}
}

// endExpected ends the expected payment of a hold that ends unsold.
func (m *Machine) endExpected(e *event, x *expectedPayment, endReason holdfast.Outcome) {
	if x.Discount.Promo != (holdfast.PromoCode{}) {
		m.decrementPromo(e.index, x.Discount.Promo)
	}
	isSilent := x.hasEnded() // see cancelWithoutEmail
	if !isSilent {
		x = m.state.updateExpected(e, x.Hold, func(x *expectedPayment) {
			x.State = holdfast.PaymentLinkCancelled
			if endReason == holdfast.HoldExpired {
				x.State = holdfast.PaymentLinkExpired
			}
		})
	}
	if !x.isLink() {
		m.endBankTransfer(e, x, isSilent)
		return
	}
	if !isSilent && x.State == holdfast.PaymentLinkCancelled { // its customer knows the deadline
		m.emailCancelledLink(e, x)
	}
	m.state.updateExpected(e, x.Hold, (*expectedPayment).forgetBuyer)
}

func (m *Machine) cancelWithoutEmail(e *event, hold holdfast.HoldID) {
	m.state.updateExpected(e, hold, func(x *expectedPayment) { x.State = holdfast.PaymentLinkCancelled })
	m.endHold(m.findHold(hold), holdfast.HoldReleased)
}

// allowsLateSale reports whether a payment may still buy the seats of an ended hold, as far as its expected payment, if any, decides.
func (m *Machine) allowsLateSale(e *event, hold holdfast.HoldID) bool {
	x := e.findExpected(hold)
	return x == nil || x.State == holdfast.PaymentLinkExpired && m.checkPromo(e, x.Discount.Promo, 0) == holdfast.OK
}

// settleExpected gives the order that a hold is becoming the cashier and the promotion code of its expected payment.
func (m *Machine) settleExpected(e *event, x *expectedPayment, o *orderRecord, details *orderDetails) {
	o.Cashier = x.Cashier
	if x.Reference != "" {
		m.state.expectOnlinePayment(details, x.Reference)
	}
	if x.Discount.Promo != (holdfast.PromoCode{}) {
		details.Promo = x.Discount.Promo
		o.CountsPromo = true
		if x.hasEnded() { // the payment is late
			m.incrementPromo(e.index, x.Discount.Promo)
		}
	}
	if !x.isLink() {
		m.dropBankTransferEmails(x.Hold)
	}
	m.state.updateExpected(e, x.Hold, func(x *expectedPayment) {
		x.State = holdfast.PaymentLinkPaid
		x.forgetBuyer()
	})
}

func (m *Machine) expectedView(c *query.Call, e *event, x *expectedPayment) holdfast.PaymentLink {
	v := holdfast.PaymentLink{Hold: x.Hold, Changes: x.Changes, State: x.State, Amount: e.money(x.Quote.TotalMinor),
		Cashier: e.cashier(x.Cashier), SentAt: holdfast.WallTime(x.SentMs), Emails: int(x.Emails)}
	v.IsWish = e.renewal != nil && x.Hold == holdfast.HoldID(wishExchangeID(e.id, x.Changes))
	if !x.isLink() {
		v.Transfer = m.bankTransferView(e, x)
	}
	if x.hasEnded() {
		return v
	}
	h := m.state.holds.At(m.findHold(x.Hold))
	v.Seats = e.unitsOf(h, nil)
	v.Remaining = c.Left(m.state.clock.Until(h.Deadline))
	if m.isForChange(h.ID) {
		if plan, outcome := m.planBuyersChange(e, h); outcome == holdfast.OK {
			v.Seats = plan.units // with those that stay
		} else {
			v.State = holdfast.PaymentLinkOutdated
		}
	}
	return v
}

func answerPaymentLink(m *Machine, c *query.Call, q query.HoldRequest) (holdfast.PaymentLink, error) {
	e := m.event(c.Event)
	x := e.findExpected(q.Hold)
	if x == nil {
		return holdfast.PaymentLink{}, query.NotFound("payment link", q.Hold)
	}
	return m.expectedView(c, e, x), nil
}

// hasValidExpected reports whether the stored records refer only to units that the event has.
func (e *event) hasValidExpected() bool {
	isUnknown := func(unit holdfast.SeatIndex) bool { return int(unit) >= e.units.Len() }
	return !slices.ContainsFunc(e.Expected, func(x *expectedPayment) bool {
		if x == nil || x.isLink() {
			return x == nil
		}
		t := x.Transfer
		return len(t.Units) == 0 || len(t.Units) > holdfast.UnitsPerOrderMax || len(t.Types) != len(t.Units) ||
			len(t.Prices) > len(t.Units) ||
			slices.ContainsFunc(t.Units, isUnknown)
	})
}

// checkExpected checks that the state of each expected payment is that of its hold, and adds the open ones to the uses of promotions.
func (c *checker) checkExpected(uses map[promoRecord]uint32) {
	for e := range c.state.eachEvent {
		c.require(len(e.Expected)-e.bankTransferCount() <= holdfast.PaymentLinksMax && e.bankTransferCount() <= holdfast.BankTransfersMax,
			RuleEvent, "%s has %d links and transfers", e.id, len(e.Expected))
		for _, x := range e.Expected {
			var state holdfast.PaymentLinkState // 0 for expired or cancelled
			slot := c.findHold(x.Hold)
			switch {
			case slot == 0:
			case c.state.holds.At(slot).State != holdfast.HoldSold:
				state = holdfast.PaymentLinkOpen
			case !c.state.hasBoughtNothing(c.state.holds.At(slot)):
				state = holdfast.PaymentLinkPaid
			}
			isUnsold := x.State == holdfast.PaymentLinkExpired || x.State == holdfast.PaymentLinkCancelled
			c.require(x.State == state || state == 0 && isUnsold, RuleHold, "the expected payment of %s is %s, unlike its hold", x.Hold, x.State)
			mayKnowBuyer := !x.hasEnded() || !x.isLink() && slot == 0
			c.require(mayKnowBuyer || len(x.Recipient) == 0, RulePerson, "the ended link or transfer of %s has a recipient", x.Hold)
			if !x.isLink() {
				c.checkBankTransfer(x)
			}
			if !x.hasEnded() && x.Discount.Promo != (holdfast.PromoCode{}) {
				uses[promoRecord{Code: x.Discount.Promo, Event: e.index}]++
			}
		}
	}
}
