package fsm

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file decides who may pay a hold by bank transfer, and how long the seats wait. payment_banktransfer_money.go books the
// money. docs/concepts/money.md has the rules in words.

func init() {
	handle((*Machine).beginBankTransfer, nil)
	handle((*Machine).decideBankTransfer, nil)
	handle((*Machine).coverBankTransfers, nil)
}

const (
	// Unpaid transfers may hold one in transferShareDivisor of a date's tickets.
	transferShareDivisor = 10
	// A transfer is offered only if it is due transferLeadMs before the event.
	transferLeadMs = 3 * transferDayMs
	// Seats wait statementDelayDays working days for the statement, but are released releaseLeadMs before the event.
	statementDelayDays = 3
	releaseLeadMs      = transferDayMs
	// An event stays in memory for lateMoneyMs after a transfer was due, so that late money finds its reference.
	lateMoneyMs = 30 * transferDayMs

	transferDayMs = 86_400_000
	reminderHour  = 9
)

// bankTransfer is the part of an expectedPayment that a buyer pays to the organizer's account. One that ends unconfirmed is
// deleted, because its buyer was never told the account.
type bankTransfer struct {
	Reference holdfast.BankReference `cbor:"1,keyasint"`
	IBAN      string                 `cbor:"2,keyasint"`
	Holder    string                 `cbor:"3,keyasint"`
	DueDay    int32                  `cbor:"4,keyasint,omitzero"` // 0 until the address is confirmed
	IsCovered bool                   `cbor:"5,keyasint,omitzero"` // the statements until DueDay are recorded

	// What late money needs to buy the seats again.
	Buyer     holdfast.BuyerID          `cbor:"6,keyasint"`
	EmailHash holdfast.EmailHash        `cbor:"7,keyasint,omitzero"`
	Traits    holdfast.Traits           `cbor:"8,keyasint,omitzero"`
	Units     []holdfast.SeatIndex      `cbor:"9,keyasint"`
	Types     []holdfast.PriceTypeIndex `cbor:"10,keyasint"`
	Prices    []int64                   `cbor:"20,keyasint,omitempty"` // see pricesToChooseAgain
	Tickets   uint32                    `cbor:"11,keyasint"`           // the units that are no add-ons

	Parts []transferPart `cbor:"12,keyasint,omitempty"`
}

func (t *bankTransfer) isConfirmed() bool { return t.DueDay != 0 }

// dueDayOfNewTransfer returns the deadline of a transfer that is confirmed now.
func (s *state) dueDayOfNewTransfer(e *event) int32 {
	today := int32((s.wallMs + e.spec.UTCOffsetMs()) / transferDayMs)
	return eventspec.AddBankDays(today, int(cmp.Or(e.paymentRules.BankTransferDays, holdfast.BankTransferDaysDefault)))
}

// endOfDayMs returns when a day ends at the venue.
func (e *event) endOfDayMs(day int32) int64 { return int64(day+1)*transferDayMs - e.spec.UTCOffsetMs() }

// offersBankTransfer reports whether the buyer of an open hold may keep its seats for days without paying.
func (m *Machine) offersBankTransfer(e *event, h *holdRecord) bool {
	s := &m.state
	if !e.paymentRules.BankTransfer || e.spec.Seller.IBAN() == "" || e.spec.Seller.Name == "" || m.isInBasket(h.ID) {
		return false
	}
	canConfirm := s.hasEmailWorker && eventspec.ReachesOutside(e.spec.Organization)
	isOwnChoice := s.buyers.At(h.Buyer).ID != h.ID.StaffBuyer() && !isOffer(h.ID) && !m.isForChange(h.ID) && !e.hasVouchers(h.ID)
	isOnSale := e.saleState == holdfast.SaleOpen && !e.inBallotPhase && !s.pausedAfterRestore
	othersWait := s.makesVisitorsWait(e) || len(e.waitlist) > 0 || m.isOversubscribed(e)
	stock := e.units.Sellable(e.spec.EndedTiers(s.wallMs))
	all := stock[holdfast.Available] + stock[holdfast.Held] + stock[holdfast.Paying] + stock[holdfast.Sold]
	hasRoom := e.expected.tickets+int(e.ticketCount(h)) <= int(all/transferShareDivisor)
	starts := e.spec.Details.Starts
	isInTime := !starts.IsSet() || e.endOfDayMs(s.dueDayOfNewTransfer(e))+transferLeadMs <= starts.UnixMs
	return canConfirm && isOwnChoice && isOnSale && !othersWait && hasRoom && isInTime
}

// offersNewBankTransfer is offersBankTransfer for a hold that has none yet.
func (m *Machine) offersNewBankTransfer(e *event, h *holdRecord) bool {
	return m.offersBankTransfer(e, h) && e.bankTransferCount() < holdfast.BankTransfersMax
}

func (m *Machine) beginBankTransfer(c *command.BeginBankTransfer) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	h := m.state.holds.At(slot)
	if outcome := m.checkMayChange(h, c.Buyer); outcome != holdfast.OK {
		return outcome
	}
	traits := m.traitsOfBuyer(e, h, withCard(c.Traits, holdfast.Trait{}))
	if !m.offersNewBankTransfer(e, h) || traits[holdfast.Mailbox].IsZero() || c.EmailHash == (holdfast.EmailHash{}) {
		return holdfast.BankTransferUnavailable
	}
	discount := holdfast.Discount{Promo: c.Promo}
	quote := e.discountedQuote(h, discount)
	switch promo := m.checkPromo(e, c.Promo, 0); {
	case promo != holdfast.PromoUnknown && quote.TotalMinor != c.AmountMinor:
		return holdfast.AmountMismatch
	case promo != holdfast.OK:
		return promo
	case quote.TotalMinor < max(e.smallestCharge(), 1): // the buyer can switch to a card
		return holdfast.AmountTooSmall
	}
	if outcome := m.checkTraitsOfHold(e, h, &traits); outcome != holdfast.OK {
		return outcome
	}

	t := &bankTransfer{Reference: m.newBankReference(c), IBAN: e.spec.Seller.IBAN(), Holder: e.spec.Seller.Name,
		Buyer: c.Buyer, EmailHash: c.EmailHash, Traits: traits, Units: e.unitsOf(h, nil), Tickets: e.ticketCount(h)}
	for _, unit := range t.Units {
		t.Types = append(t.Types, e.units.PriceType(unit))
	}
	t.Prices = e.pricesToChooseAgain(t.Units)
	x := &expectedPayment{Hold: c.Hold, State: holdfast.PaymentLinkOpen, Discount: discount, Quote: quote, SentMs: m.state.wallMs,
		Emails: 1, Recipient: slices.Clone(c.Person), Transfer: t}
	if c.Promo != (holdfast.PromoCode{}) {
		m.incrementPromo(e.index, c.Promo)
	}
	m.state.addExpected(e, x)
	m.leaveTimeToConfirm(e, slot)
	m.emailAboutExpected(e, x, holdfast.NotificationPaymentLink)
	return holdfast.OK
}

// leaveTimeToConfirm gives a hold the pay window for the email to arrive. A buyer can choose a transfer again and again, so the hold
// lasts no longer than with an extension and a card. A hold on credit gets no more time.
func (m *Machine) leaveTimeToConfirm(e *event, slot holdSlot) {
	h := m.state.holds.At(slot)
	if m.ticketsOnCredit(e, h.Network) > 0 {
		return
	}
	window := clockFromMs(e.rules.PayWindowMs)
	madeBy := holdfast.CommandID(h.ID).ValidUntil()
	latest := madeBy + clockFromMs(e.rules.HoldTTLMs) + clockFromMs(e.rules.ExtensionMs) + window
	m.setDeadlines(slot, max(h.Deadline, min(m.state.clock+window, latest)), h.UsualDeadline)
}

// newBankReference returns a reference that no event in memory has. The buyer cannot compute it, because the hash of their
// address has a secret key.
func (m *Machine) newBankReference(c *command.BeginBankTransfer) holdfast.BankReference {
	for try := uint64(0); ; try++ {
		sum := hashdomain.BankReference.Sum(c.Hold[:], c.EmailHash[:], binary.BigEndian.AppendUint64(nil, try))
		reference := holdfast.BankReference(binary.BigEndian.Uint64(sum[:])%holdfast.BankReferenceMax + 1)
		if !m.state.hasEventThat(func(e *event) bool { return !e.expected.byReference[reference].IsZero() }) {
			return reference
		}
	}
}

func (m *Machine) decideBankTransfer(c *command.DecideBankTransfer) holdfast.Outcome {
	e, slot, outcome := m.findOpenExpected(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	switch x := e.findExpected(c.Hold); {
	case x.isLink(), c.Confirm != 0 && c.Confirm != x.Transfer.Reference:
		return holdfast.HoldUnknown
	case c.Confirm != 0 && x.isUnconfirmed():
		return m.confirmBankTransfer(e, slot, x)
	case c.Confirm != 0:
	case x.isUnconfirmed():
		m.endExpected(e, x, holdfast.HoldReleased)
	default:
		buyer := m.state.holds.At(slot).Buyer
		m.endHold(slot, holdfast.HoldReleased)
		m.coolDownAfterExpiry(e, buyer, m.state.clock)
	}
	return holdfast.OK
}

// confirmBankTransfer gives a hold its long time. Only now does the mailbox count, so that a stranger cannot use it up.
func (m *Machine) confirmBankTransfer(e *event, slot holdSlot, x *expectedPayment) holdfast.Outcome {
	s := &m.state
	h := s.holds.At(slot)
	traits := x.Transfer.Traits
	traits.Confirm(traits[holdfast.Mailbox], traits[holdfast.Domain])
	if !m.offersBankTransfer(e, h) {
		return holdfast.BankTransferUnavailable
	}
	if outcome := m.checkTraitsOfHold(e, h, &traits); outcome != holdfast.OK {
		return outcome
	}
	if slices.ContainsFunc(s.showOf(e), func(date *event) bool { return date.expected.mailboxes[traits[holdfast.Mailbox]] > 0 }) {
		return holdfast.MailboxHasTransfer
	}

	x = s.updateExpected(e, x.Hold, func(x *expectedPayment) {
		x.Transfer.Traits = traits
		x.Transfer.DueDay = s.dueDayOfNewTransfer(e)
	})
	m.setDeadlines(slot, s.clockAt(e.endOfDayMs(x.Transfer.DueDay)), 0)
	s.holds.Edit(slot).TermsVersion = 0 // it outlasts its turn
	m.updateEntriesAfterHold(s.holds.At(slot), holdfast.OK)
	m.removeFromWaitlist(e, s.holds.At(slot).Buyer)
	m.dropBankTransferEmails(x.Hold)
	m.emailAboutExpected(e, x, holdfast.NotificationPaymentLink)
	const hourMs = 3_600_000
	dayBefore := eventspec.AddBankDays(x.Transfer.DueDay, -1)
	if atMs := e.endOfDayMs(dayBefore-1) + reminderHour*hourMs; atMs > s.wallMs+transferDayMs/2 {
		reminder := e.emailAboutExpected(x, holdfast.NotificationBankTransferReminder)
		reminder.NotBefore = s.clockAt(atMs)
		m.addEffect(reminder)
	}
	return holdfast.OK
}

// clockAt returns the hold clock at a time of the wall clock, but at least its next instant.
func (s *state) clockAt(wallMs int64) holdfast.Clock {
	return s.clock + holdfast.Clock(max(wallMs-s.wallMs, 1))*1000
}

// releaseMs returns when an unpaid transfer loses its seats. Money that came in time shows only in the statement of that day.
func (e *event) releaseMs(t *bankTransfer) int64 {
	dueMs := e.endOfDayMs(t.DueDay)
	if t.IsCovered {
		return dueMs
	}
	latestMs := e.endOfDayMs(eventspec.AddBankDays(t.DueDay, statementDelayDays))
	if starts := e.spec.Details.Starts; starts.IsSet() {
		latestMs = min(latestMs, starts.UnixMs-releaseLeadMs)
	}
	return max(dueMs, latestMs)
}

// awaitStatement gives a hold at its deadline more time if its transfer may yet prove to be paid, and reports whether it did.
func (m *Machine) awaitStatement(slot holdSlot) bool {
	h := m.state.holds.At(slot)
	x := m.state.expectedOf(h)
	if x == nil || !x.isOpenTransfer() || h.State == holdfast.HoldClosing {
		return false
	}
	releaseMs := m.state.events[h.Event].releaseMs(x.Transfer)
	if releaseMs <= m.state.wallMs {
		return false
	}
	m.setDeadline(slot, m.state.clockAt(releaseMs))
	return true
}

func (x *expectedPayment) awaitsStatementOf(day int32) bool {
	return x.isOpenTransfer() && !x.Transfer.IsCovered && x.Transfer.DueDay <= day
}

func (m *Machine) coverBankTransfers(c *command.CoverBankTransfers) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	for _, x := range e.Expected {
		// A statement that claims a day which is not over cannot have all of its money.
		if !x.awaitsStatementOf(c.UntilDay) || x.Transfer.IBAN != c.IBAN || e.endOfDayMs(x.Transfer.DueDay) > m.state.wallMs {
			continue
		}
		if x.SentMs < e.endOfDayMs(c.FromDay-1) { // its money may have come before the first statement
			continue
		}
		m.state.updateExpected(e, x.Hold, func(x *expectedPayment) { x.Transfer.IsCovered = true })
		if slot := m.findHold(x.Hold); m.state.holds.At(slot).State == holdfast.HoldHeld {
			m.setDeadline(slot, m.state.clock+1)
		} else if m.state.holds.At(slot).State == holdfast.HoldPaying { // by card, perhaps just now
			m.setDeadline(slot, min(m.state.holds.At(slot).Deadline, m.state.clock+clockFromMs(e.rules.PayWindowMs)))
		}
	}
	return holdfast.OK
}

// endBankTransfer is the part of endExpected for a transfer. If that has money, its order tells the buyer: see refundParts.
func (m *Machine) endBankTransfer(e *event, x *expectedPayment, isSilent bool) {
	m.dropBankTransferEmails(x.Hold)
	switch {
	case x.isUnconfirmed():
		m.state.removeExpected(e, x)
	case !isSilent && x.Transfer.receivedMinor() == 0:
		m.emailAboutExpected(e, x, holdfast.NotificationPaymentLinkCancelled)
	}
}

// cancelBankTransfers keeps all transfers of a date that is postponed from buying their seats. Their buyers have agreed to the old
// date, and would have no right to a return.
func (m *Machine) cancelBankTransfers(e *event) {
	for _, x := range slices.Clone(e.Expected) {
		switch {
		case x.isLink():
		case !x.hasEnded():
			m.endHold(m.findHold(x.Hold), holdfast.HoldReleased)
		case x.State == holdfast.PaymentLinkExpired:
			m.state.updateExpected(e, x.Hold, func(x *expectedPayment) { x.State = holdfast.PaymentLinkCancelled })
		}
	}
}

// forgetBuyersOfBankTransfers is for an event that leaves memory, where an erasure finds only the addresses of orders.
func (s *state) forgetBuyersOfBankTransfers(e *event) {
	for _, x := range e.Expected {
		if len(x.Recipient) > 0 {
			s.updateExpected(e, x.Hold, (*expectedPayment).forgetBuyer)
		}
	}
}

// dropBankTransferEmails removes the emails about a transfer that are still to be sent, such as its reminder.
func (m *Machine) dropBankTransferEmails(hold holdfast.HoldID) {
	var outdated []effectSlot
	m.emailsByOffer.Find(m.hashOffer(hold), func(slot effectSlot) bool {
		if x := m.state.effects.At(slot); x.Subject.unsoldHold() == hold && x.Reason != holdfast.NotificationPaymentReturned {
			outdated = append(outdated, slot)
		}
		return false
	})
	slices.Sort(outdated) // the index has them in another order on each replica
	for _, slot := range slices.Compact(outdated) {
		m.dropEffect(slot)
	}
}

// awaitsLateMoney reports whether a statement may still name one of the event's references.
func (e *event) awaitsLateMoney(nowMs int64) bool {
	return slices.ContainsFunc(e.Expected, func(x *expectedPayment) bool {
		return !x.isLink() && nowMs < e.endOfDayMs(x.Transfer.DueDay)+lateMoneyMs
	})
}

func (m *Machine) bankTransferView(e *event, x *expectedPayment) *holdfast.BankTransfer {
	t := x.Transfer
	v := &holdfast.BankTransfer{Reference: t.Reference, IBAN: t.IBAN, Holder: t.Holder, Confirmed: t.isConfirmed(), DueDay: t.DueDay,
		HasOrder: m.isSold(x.Hold)}
	if !v.HasOrder {
		v.DueMinor = x.dueMinor()
	}
	for i, p := range t.Parts {
		v.Parts = append(v.Parts, holdfast.OrderPayment{Number: uint16(i + 1), Method: holdfast.ByBankTransfer, AmountMinor: p.AmountMinor,
			At: holdfast.WallTime(p.AtMs), Author: e.cashier(p.Cashier), Reference: p.Reference, Reversed: p.IsReversed,
			BankEntry: p.BankEntry, BookedOn: holdfast.WallTime(p.BookedMs)})
	}
	return v
}

func answerBankTransfers(m *Machine, c *query.Call, q query.BankTransfersRequest) (query.Part[[]query.EventTransfer], error) {
	organizations := m.state.organizationsFor(c, q.Organization)
	part, err := newPart[[]query.EventTransfer](&m.state, m.shard, organizations)
	isForAll := c.User.Role == holdfast.NoRole && q.Organization == "" // an organization may have no order yet
	for e := range m.state.eachEvent {
		if e.bankTransferCount() > 0 && (isForAll || slices.Contains(organizations, e.spec.Organization)) {
			for _, x := range e.selectTransfers(&q) {
				part.Answer = append(part.Answer, query.EventTransfer{Event: e.id, Name: e.spec.Name, PaymentLink: m.expectedView(c, e, x)})
			}
		}
	}
	return part, err
}

func answerTransfersOfAddress(m *Machine, c *query.Call, q query.TransfersOfAddressRequest) (found []query.EventTransfer, _ error) {
	for e := range m.state.eachEvent {
		if e.expected.addresses[q.EmailHash] == 0 {
			continue
		}
		for _, x := range e.Expected {
			if x.isOpenTransfer() && x.Transfer.EmailHash == q.EmailHash {
				found = append(found, query.EventTransfer{Event: e.id, Name: e.spec.Name, PaymentLink: m.expectedView(c, e, x)})
			}
		}
	}
	return found, nil
}

func (e *event) selectTransfers(q *query.BankTransfersRequest) (selected []*expectedPayment) {
	for _, reference := range q.References {
		if hold, ok := e.expected.byReference[reference]; ok && !e.findExpected(hold).isUnconfirmed() {
			selected = append(selected, e.findExpected(hold))
		}
	}
	if q.AwaitingDay == 0 && q.OpenIn != e.id {
		return selected
	}
	awaited := map[string]bool{}
	for _, x := range slices.Backward(e.Expected) {
		switch {
		case q.OpenIn == e.id && x.isOpenTransfer() && len(selected) < query.OpenTransfersMax:
			selected = append(selected, x)
		case x.awaitsStatementOf(q.AwaitingDay) && !awaited[x.Transfer.IBAN]:
			awaited[x.Transfer.IBAN] = true
			selected = append(selected, x)
		}
	}
	return selected
}
