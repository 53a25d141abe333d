package refmodel

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file says who may pay by bank transfer, and how long the seats wait: see "Bank transfers" in docs/concepts/money.md, and
// docs/organizers/bank-transfer.md. The model takes it that the site sends emails. banktransfer_money.go books the money.

// modelBankTransfer is what a buyer's transfer has beyond a payment link.
type modelBankTransfer struct {
	reference holdfast.BankReference // the test tells it to the model
	iban      string
	dueDay    int32 // 0 until the buyer has followed the emailed link
	isCovered bool  // by statements

	late   *modelPayment // what money may buy after the hold has ended; nil once the buyer is forgotten
	units  []holdfast.SeatIndex
	mail   holdfast.EmailHash
	traits holdfast.Traits

	parts []holdfast.OrderPayment
}

func (l *modelPaymentLink) isLink() bool { return l.transfer == nil }

func (l *modelPaymentLink) isConfirmedTransfer() bool { return !l.isLink() && l.transfer.dueDay != 0 }

// refusal answers a command that would change the hold.
func (l *modelPaymentLink) refusal() holdfast.Outcome {
	if l.isLink() {
		return holdfast.HoldHasPaymentLink
	}
	return holdfast.HoldAwaitsTransfer
}

func (l *modelPaymentLink) canBePaidOnline() bool {
	return l.isLink() || l.isConfirmedTransfer() && len(l.transfer.liveParts()) == 0
}

func (h *modelHold) hasPaymentLink() bool { return h.openLink() != nil && h.openLink().isLink() }

func (h *modelHold) hasBankTransfer() bool { return h.openLink() != nil && !h.openLink().isLink() }

// unpaidTransfers returns those that are confirmed and open.
func (e *modelEvent) unpaidTransfers() []*modelPaymentLink {
	return filter(e.paymentLinks, func(l *modelPaymentLink) bool { return l.isConfirmedTransfer() && l.State == holdfast.PaymentLinkOpen })
}

// isWorkingDay follows the calendar of TARGET. Easter is by the rule in Meeus, "Astronomical Algorithms", chapter 8.
func isWorkingDay(day int32) bool {
	date := time.Unix(int64(day)*86_400, 0).UTC()
	golden := date.Year() % 19
	century := date.Year() / 100
	rest := date.Year() % 100
	moon := (19*golden + century - century/4 - (century-(century+8)/25+1)/3 + 15) % 30
	toSunday := (32 + 2*(century%4) + 2*(rest/4) - moon - rest%4) % 7
	easter := time.Date(date.Year(), time.March, 22+moon+toSunday-7*((golden+11*moon+22*toSunday)/451), 0, 0, 0, 0, time.UTC)
	isWeekend := date.Weekday() == time.Saturday || date.Weekday() == time.Sunday
	isFixedHoliday := slices.Contains([]string{"01-01", "05-01", "12-25", "12-26"}, date.Format("01-02"))
	return !isWeekend && !isFixedHoliday && !date.Equal(easter.AddDate(0, 0, -2)) && !date.Equal(easter.AddDate(0, 0, 1))
}

func afterWorkingDays(day int32, n int) int32 {
	for range n {
		day++
		for !isWorkingDay(day) {
			day++
		}
	}
	return day
}

func (e *modelEvent) venueDayAt(ms int64) int32 { return int32((ms + e.spec.UTCOffsetMs()) / dayMs) }

func (e *modelEvent) endOfDayMs(day int32) int64 { return int64(day+1)*dayMs - e.spec.UTCOffsetMs() }

func (m *model) nextDueDay(e *modelEvent) int32 {
	return afterWorkingDays(e.venueDayAt(m.wallMs), int(cmp.Or(e.spec.PaymentRules.BankTransferDays, 5)))
}

// clockAt returns when the hold clock reaches a coming time of day.
func (m *model) clockAt(wallMs int64) holdfast.Clock {
	return m.clock.Add(time.Duration(wallMs-m.wallMs) * time.Millisecond)
}

func (m *model) offersBankTransfer(h *modelHold) bool {
	e := h.event
	starts := e.spec.Details.Starts
	unpaid := len(e.withoutAddOns(h.units))
	for _, l := range e.unpaidTransfers() {
		unpaid += len(e.withoutAddOns(l.transfer.units))
	}
	switch {
	case !e.spec.PaymentRules.BankTransfer, e.spec.Seller.Name == "", e.spec.Seller.IBAN() == "":
		return false
	case h.buyer == h.id.StaffBuyer(), h.change != nil, m.checkOnSale(e) != holdfast.OK:
		return false
	case starts.IsSet() && e.endOfDayMs(m.nextDueDay(e)) > starts.UnixMs-3*dayMs:
		return false
	}
	tickets := e.unitsWhere(func(u holdfast.SeatIndex) bool {
		return !e.isAddOn(u) && e.onSale(u) && e.units[u].state != holdfast.Blocked
	})
	return 10*unpaid <= len(tickets)
}

func (m *model) beginBankTransfer(e *modelEvent, c *command.BeginBankTransfer) holdfast.Outcome {
	h, outcome := m.openHold(e, c.Hold, c.Buyer)
	if outcome != holdfast.OK {
		return outcome
	}
	traits := c.Traits
	traits[holdfast.Card] = holdfast.Trait{}
	bill := h.bill(c.Promo)
	total := bill.total()
	switch promo := m.checkPromo(h, c.Promo); {
	case !m.offersBankTransfer(h), traits[holdfast.Mailbox].IsZero(), c.EmailHash == holdfast.EmailHash{}:
		return holdfast.BankTransferUnavailable
	case promo != holdfast.PromoUnknown && total != c.AmountMinor:
		return holdfast.AmountMismatch
	case promo != holdfast.OK:
		return promo
	case total == 0, e.tooSmall(total):
		return holdfast.AmountTooSmall
	}
	if outcome := m.checkPersonOf(h, traits); outcome != holdfast.OK {
		return outcome
	}
	late := &modelPayment{event: e, hold: h.id, bill: bill, wanted: h.clone(), remembersPrices: e.spec.HasPriceRanges()}
	l := &modelPaymentLink{discount: holdfast.Discount{Promo: c.Promo}, bill: bill, transfer: &modelBankTransfer{
		iban: e.spec.Seller.IBAN(), late: late, units: slices.Clone(h.units), mail: c.EmailHash, traits: traits}}
	l.PaymentLink = holdfast.PaymentLink{Hold: h.id, State: holdfast.PaymentLinkOpen, Amount: e.money(total), SentAt: holdfast.WallTime(m.wallMs)}
	e.paymentLinks = append(e.paymentLinks, l)
	h.usesPromo = c.Promo
	// The buyer has the pay window to confirm, but choosing again and again cannot keep the seats.
	rules := e.rules()
	latest := holdfast.CommandID(h.id).ValidUntil().Add(ms(rules.HoldTTLMs) + ms(rules.ExtensionMs) + ms(rules.PayWindowMs))
	m.setDeadline(h, max(h.deadline, min(m.clock.Add(ms(rules.PayWindowMs)), latest)))
	return holdfast.OK
}

func (m *model) decideBankTransfer(e *modelEvent, c *command.DecideBankTransfer) holdfast.Outcome {
	h, outcome := m.holdOfLink(e, c.Hold)
	if h == nil {
		return outcome
	}
	switch l := h.openLink(); {
	case l.isLink(), c.Confirm != 0 && c.Confirm != l.transfer.reference:
		return holdfast.HoldUnknown
	case c.Confirm != 0 && !l.isConfirmedTransfer():
		return m.confirmBankTransfer(h, l.transfer)
	case c.Confirm == 0 && !l.isConfirmedTransfer():
		e.paymentLinks = without(e.paymentLinks, l)
		h.usesPromo = holdfast.PromoCode{}
	case c.Confirm == 0:
		m.endHold(h, holdfast.HoldReleased)
		e.coolDownUntil[h.buyer] = max(e.coolDownUntil[h.buyer], m.clock.Add(ms(e.rules().CoolDownMs)))
	}
	return holdfast.OK
}

func (m *model) confirmBankTransfer(h *modelHold, x *modelBankTransfer) holdfast.Outcome {
	traits := x.traits
	traits[holdfast.ConfirmedMailbox] = traits[holdfast.Mailbox]
	if !m.offersBankTransfer(h) {
		return holdfast.BankTransferUnavailable
	}
	if outcome := m.checkPersonOf(h, traits); outcome != holdfast.OK {
		return outcome
	}
	for _, date := range m.datesOf(h.event) {
		for _, other := range date.unpaidTransfers() {
			if shares(other.transfer.traits, traits, holdfast.Mailbox) {
				return holdfast.MailboxHasTransfer
			}
		}
	}
	x.traits = traits
	x.dueDay = m.nextDueDay(h.event)
	m.setDeadline(h, m.clockAt(h.event.endOfDayMs(x.dueDay)))
	return holdfast.OK
}

func (m *model) coverBankTransfers(e *modelEvent, c *command.CoverBankTransfers) holdfast.Outcome {
	for _, l := range e.unpaidTransfers() {
		x := l.transfer
		isWithin := c.FromDay <= e.venueDayAt(l.SentAt.UnixMilli()) && x.dueDay <= min(c.UntilDay, e.venueDayAt(m.wallMs)-1)
		if x.isCovered || x.iban != c.IBAN || !isWithin {
			continue
		}
		x.isCovered = true
		switch h := m.holds[l.Hold]; h.state {
		case holdfast.HoldHeld:
			m.setDeadline(h, m.clock+1)
		case holdfast.HoldPaying:
			m.setDeadline(h, min(h.deadline, m.clock.Add(ms(e.rules().PayWindowMs))))
		}
	}
	return holdfast.OK
}

// waitForStatement moves the deadline of an unpaid transfer whose statement may still come, and reports whether it did.
func (m *model) waitForStatement(h *modelHold) bool {
	e := h.event
	if !h.hasBankTransfer() || !h.openLink().isConfirmedTransfer() || h.state == holdfast.HoldClosing {
		return false
	}
	x := h.openLink().transfer
	untilMs := e.endOfDayMs(afterWorkingDays(x.dueDay, 3))
	if starts := e.spec.Details.Starts; starts.IsSet() {
		untilMs = min(untilMs, starts.UnixMs-dayMs)
	}
	if x.isCovered || untilMs < e.endOfDayMs(x.dueDay) {
		untilMs = e.endOfDayMs(x.dueDay)
	}
	if untilMs > m.wallMs {
		m.setDeadline(h, m.clockAt(untilMs))
	}
	return untilMs > m.wallMs
}

// cancelBankTransfers is for a postponement. Money that comes later buys nothing, even for a transfer that had expired.
func (m *model) cancelBankTransfers(e *modelEvent) {
	for _, l := range filter(e.paymentLinks, func(l *modelPaymentLink) bool { return !l.isLink() }) {
		switch l.State {
		case holdfast.PaymentLinkOpen:
			m.endHold(m.holds[l.Hold], holdfast.HoldReleased)
		case holdfast.PaymentLinkExpired:
			l.State = holdfast.PaymentLinkCancelled
		}
	}
}

// cancelBannedTransfers leaves those alone whose buyers are paying online.
func (m *model) cancelBannedTransfers(e *modelEvent) {
	banned := filter(e.paymentLinks, func(l *modelPaymentLink) bool {
		isWaiting := !l.isLink() && l.State == holdfast.PaymentLinkOpen && m.holds[l.Hold].state == holdfast.HoldHeld
		return isWaiting && m.isBanned(e, l.transfer.traits)
	})
	slices.SortFunc(banned, func(a, b *modelPaymentLink) int { return bytes.Compare(a.Hold[:], b.Hold[:]) })
	for _, l := range banned {
		m.endHold(m.holds[l.Hold], holdfast.HoldReleased)
	}
}

// forgetBuyer does nothing if l is nil, or a payment link.
func (l *modelPaymentLink) forgetBuyer() {
	if l != nil && !l.isLink() {
		l.transfer.late = nil
		l.transfer.mail = holdfast.EmailHash{}
		l.transfer.traits = holdfast.Traits{}
	}
}

// awaitsLateMoney reports whether the event must stay in memory for its transfers.
func (m *model) awaitsLateMoney(e *modelEvent) bool {
	return slices.ContainsFunc(e.paymentLinks, func(l *modelPaymentLink) bool {
		return l.isConfirmedTransfer() && m.wallMs < e.endOfDayMs(l.transfer.dueDay+30)
	})
}
