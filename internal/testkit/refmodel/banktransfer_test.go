package refmodel

import (
	"math"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This file mixes bank transfers at the checkout into random sales. They need events that are weeks away, and runs in which
// days pass.

const sellersIBAN = "DE02120300000000202051"

// transferGoals are what the runs must reach together.
var transferGoals = map[string]func(l *modelPaymentLink, h *modelHold) bool{
	"a transfer that is paid in parts": func(l *modelPaymentLink, h *modelHold) bool {
		return h.order.invoiced && len(l.transfer.liveParts()) > 0
	},
	"a transfer that late money has paid": func(l *modelPaymentLink, h *modelHold) bool { return h.order.invoiced && l.transfer.isCovered },
	"a transfer that is paid by card":     func(_ *modelPaymentLink, h *modelHold) bool { return h.order.payment != nil },
	"a transfer with a donation":          func(_ *modelPaymentLink, h *modelHold) bool { return h.order.invoiced && h.order.bill.donation > 0 },
	"parts that have bought nothing": func(l *modelPaymentLink, h *modelHold) bool {
		return l.State != holdfast.PaymentLinkPaid && len(l.transfer.liveParts()) > 0
	},
	"a surplus that is paid back": func(_ *modelPaymentLink, h *modelHold) bool {
		return slices.ContainsFunc(h.order.refunds, func(r *modelRefund) bool { return r.IsSurplus && r.State == holdfast.RefundIsPaid })
	},
	"a refund of a transfer's tickets": func(_ *modelPaymentLink, h *modelHold) bool {
		return h.order.invoiced && slices.ContainsFunc(h.order.refunds, func(r *modelRefund) bool { return len(r.Tickets) > 0 })
	},
	"an exchange of a transfer's tickets": func(_ *modelPaymentLink, h *modelHold) bool { return h.order.invoiced && h.order.exchanged > 0 },
}

func TestBankTransfersAgainstTheModel(t *testing.T) {
	var goals []string
	for goal := range transferGoals {
		goals = append(goals, goal)
	}
	playForGoals(t, soak.Pick(4, 100), goals, func(t *dice) map[string]bool {
		d := newDriver(t, fsm.Config{})
		d.hasShows = true
		t.wallMs += int64(below(t, "the day of the year", 365)) * dayMs
		for _, d.shard = range d.shards {
			_ = d.send(t, &command.Subscribe{Header: d.header(0), Emails: true})
		}
		d.shard = d.shards[0]
		for len(d.events) < 3 {
			d.setUpEventWithTransfers(t)
		}
		for round := range 3 {
			if round > 0 {
				d.letDaysPass(t)
			}
			for range 20 {
				t.wallMs += one[int64](t, "time of day", 0, 1, 50)
				d.visitWithTransfers(t, one(t, "event", d.events...))
			}
			d.compareMethods(t)
		}
		d.noteTransferGoals()
		d.endRun(t)
		return d.seen
	})
}

func TestWorkingDaysAreThoseOfTheShard(t *testing.T) {
	for day := range int32(200 * 365) {
		if got, want := eventspec.AddBankDays(day, 1), afterWorkingDays(day, 1); got != want {
			t.Fatalf("the working day after %d is %d, and in the model %d", day, got, want)
		}
	}
}

func (d *driver) setUpEventWithTransfers(t *dice) {
	c := d.newEvent(t)
	for len(c.Spec.Phases) > 0 || c.Spec.Details.Starts.UnixMs < t.wallMs+dayMs || c.Spec.PaymentRules.Mode == 0 {
		c.Spec = drawSpec(t, c.Event)
	}
	s := &c.Spec
	s.Details.Show = "gala-1"
	s.Sections = append(s.Sections, eventspec.Section{Name: t.newName(), Capacity: one[uint32](t, "places", 40, 90), Tier: eventspec.TierOf(0)})
	s.HoldRules = eventspec.HoldRules{HoldTTLMs: 4000, PayWindowMs: 2000, CoolDownMs: 1000, ManyOpenHolds: often(t, "many holds", 2, 3),
		SeatsPerBuyer: one[uint16](t, "limit", 8, 100, 100)}
	s.Exchanges = eventspec.Handover{Enabled: true}
	s.Seller.Name = "Gala Ltd"
	s.Seller.PayTo = "IBAN " + sellersIBAN
	s.PaymentRules.BankTransfer = true
	s.PaymentRules.BankTransferDays = one[uint8](t, "days", 0, 1, 3)
	must(t, "creation", d.send(t, c), holdfast.OK)
	_ = d.send(t, &command.SetSale{Header: d.header(c.Event), State: holdfast.SaleOpen})
}

func (d *driver) visitWithTransfers(t *dice, e *modelEvent) {
	d.goTo(e.shard)
	if d.model.events[e.id] == nil {
		d.visit(t, e)
		return
	}
	d.deliverBacklog(t)
	d.keepSelling(t, e)
	switch word(t, "action", "choose choose choose money money money money orders orders exchange anything anything") {
	case "choose":
		d.chooseTransfer(t, e)
	case "money":
		d.do(t, drawStep(t), between(t, "commands", 1, 5), func() command.Command { return d.aboutTransfer(t, e) })
	case "orders":
		d.do(t, drawStep(t), between(t, "commands", 1, 5), func() command.Command { return d.afterSale(t, e) })
	case "exchange":
		d.changeDates(t, e)
	default:
		d.visit(t, e)
	}
}

// chooseTransfer lets a buyer hold seats, choose a transfer, and usually follow the emailed link.
func (d *driver) chooseTransfer(t *dice, e *modelEvent) {
	hold := d.simpleHold(t, e)
	hold.Code = holdfast.AccessCode{}
	_ = d.send(t, hold)
	held := d.model.holds[holdfast.HoldID(hold.ID)]
	if held == nil || often(t, "another hold", 1, 8) {
		held = d.holdOf(t, e, isOpen)
	}
	if donation := drawDonation(t.aside()); donation.IsSet {
		_ = d.send(t, &command.SetPriceTypes{Header: d.header(e.id), Buyer: d.ownerOf(t, held), Hold: held.id, Donation: donation})
	}
	c := &command.BeginBankTransfer{Header: d.header(e.id), Buyer: d.ownerOf(t, held), Hold: held.id, Traits: drawTraits(t),
		EmailHash: one(t, "email", holdfast.EmailHash{1}, holdfast.EmailHash{2}, drawEmail(t)), Person: drawPerson(t)}
	c.Traits[holdfast.Mailbox] = traitOf(holdfast.Mailbox, between[byte](t, "mailbox", 0, 9))
	if often(t, "a promotion", 1, 2) {
		c.Promo = drawPromo(t)
	}
	c.AmountMinor = drawAmount(t, e.money(held.due(c.Promo))).AmountMinor
	if d.send(t, c) == holdfast.OK && often(t, "confirm", 7, 8) {
		_ = d.send(t, &command.DecideBankTransfer{Header: d.header(e.id), Hold: held.id, Confirm: held.openLink().transfer.reference})
	}
}

// aboutTransfer generates a command about a transfer in any state, mostly its money.
func (d *driver) aboutTransfer(t *dice, e *modelEvent) command.Command {
	h := d.header(e.id)
	transfers := filter(e.paymentLinks, func(l *modelPaymentLink) bool { return !l.isLink() })
	l, ok := preferring(t, transfers, func(l *modelPaymentLink) bool { return d.model.transferWithoutOrder(e, l.Hold.Order()) != nil })
	if !ok {
		return d.recordPayment(t, h, e)
	}
	held := d.model.holds[l.Hold]
	switch word(t, "command", "money money money money money money money money reverse pay-out pay-out card card decide cancel erase ban") {
	case "reverse":
		return &command.CorrectPayment{Header: h, Order: l.Hold.Order(), Payment: between[uint16](t, "payment", 1, 2),
			Method: one(t, "method", 0, 0, holdfast.InCash)}
	case "pay-out":
		return &command.MarkRefunded{Header: h, Order: one(t, "transfer", transfers...).Hold.Order(), Refund: between[uint16](t, "refund", 1, 2)}
	case "card":
		if held != nil && mayPay(held) {
			return d.nextStep(t, held)
		}
	case "decide":
		return &command.DecideBankTransfer{Header: h, Hold: l.Hold, Confirm: one(t, "reference", 0, 0, 1, l.transfer.reference)}
	case "cancel":
		return &command.CancelPaymentLink{Header: h, Hold: l.Hold}
	case "erase":
		return &command.ErasePerson{Header: h, Hold: l.Hold}
	case "ban":
		return d.decideGroup(t, h, e)
	}
	due := l.missing()
	c := &command.RecordPayment{Header: h, Order: l.Hold.Order(), EvenIfPaid: often(t, "even if paid", 3, 4),
		AmountMinor: one(t, "amount", 0, due, due/2, due/2, due/3, max(due-1, 0), due+500, l.Amount.AmountMinor)}
	if often(t, "from a statement", 3, 4) {
		c.BankEntry[0] = between[byte](t, "entry", 1, 8)
		c.BookedMs = t.wallMs / dayMs * dayMs
		c.IsReturnedRefund = often(t, "returned refund", 1, 12)
	} else {
		c.Method = one(t, "method", 0, holdfast.ByBankTransfer, holdfast.InCash)
		c.ExpectedDueMinor = one(t, "expected", 0, due, due+1)
	}
	return c
}

// letDaysPass moves the wall clock to around the deadlines, and lets statements cover some of the days. The hold clock cannot
// pass days in a test, so only statements end transfers. Some money comes after that.
func (d *driver) letDaysPass(t *dice) {
	for _, e := range d.events {
		d.goTo(e.shard)
		d.keepSelling(t, e)
		d.chooseTransfer(t, e)
	}
	days := one[int32](t, "days", 2, 5, 9, 9)
	t.wallMs += int64(days) * dayMs
	for _, d.shard = range d.shards {
		d.collectGarbage(t)
		d.verify(t)
	}
	for _, e := range d.events {
		d.goTo(e.shard)
		today := e.venueDayAt(t.wallMs)
		_ = d.send(t, &command.CoverBankTransfers{Header: d.header(e.id), IBAN: one(t, "account", sellersIBAN, sellersIBAN, sellersIBAN, "DE89"),
			FromDay: today - days + one[int32](t, "from", -30, 0, 0, 1), UntilDay: today + one[int32](t, "until", -3, -1, -1, 5)})
		d.idle(t, 1)
		if often(t, "meanwhile", 1, 3) {
			d.commands(t, e, word(t, "meanwhile", "holds event"), 4)
		}
		for _, l := range filter(e.paymentLinks, func(l *modelPaymentLink) bool { return l.State == holdfast.PaymentLinkExpired }) {
			if !l.isLink() && often(t, "late money", 2, 3) {
				_ = d.send(t, &command.RecordPayment{Header: d.header(e.id), Order: l.Hold.Order()})
			}
		}
	}
}

func (d *driver) noteTransferGoals() {
	for _, e := range d.events {
		for _, l := range e.paymentLinks {
			if h := e.shard.findOrder(e, l.Hold.Order()); h != nil && !l.isLink() {
				for goal, isReached := range transferGoals {
					d.note(goal, isReached(l, h))
				}
			}
		}
	}
}

// compareBankTransfer takes the machine's answer about a transfer, and learns its reference from that.
func (d *driver) compareBankTransfer(t *dice, e *modelEvent, l *modelPaymentLink, got holdfast.BankTransfer) {
	x := l.transfer
	if x.reference == 0 {
		x.reference = got.Reference
	}
	want := got
	want.Reference = x.reference
	want.IBAN = x.iban
	want.Confirmed = x.dueDay != 0
	want.DueDay = x.dueDay
	want.Parts = x.parts
	want.HasOrder = d.model.findOrder(e, l.Hold.Order()) != nil
	want.DueMinor = l.missing()
	if want.HasOrder {
		want.DueMinor = 0
	}
	must(t, "bank transfer", got, want)
}

// moneyOfStaff returns by method what the model's events have taken and not paid out, in their tills and on their accounts.
func (m *model) moneyOfStaff() totals {
	money := totals{}
	add := func(e *modelEvent, method holdfast.PaymentMethod, minor int64) {
		if method.IsManual() {
			money.add(minor, e.spec.Organization, e.spec.Currency, method.String())
		}
	}
	for _, e := range m.arrived {
		for _, h := range e.orders {
			for _, p := range h.order.payments {
				add(e, p.Method, p.AmountMinor)
			}
			for _, r := range filter(h.order.refunds, func(r *modelRefund) bool { return r.State == holdfast.RefundIsPaid }) {
				add(e, r.Method, -r.AmountMinor)
			}
		}
		for _, p := range e.payments {
			for _, r := range filter(p.refunded, func(r *modelRefund) bool { return r.order == nil && r.State == holdfast.RefundIsPaid }) {
				add(e, r.Method, -r.AmountMinor)
			}
		}
		for _, l := range e.unpaidTransfers() {
			add(e, holdfast.ByBankTransfer, l.Amount.AmountMinor-l.missing())
		}
	}
	return money
}

// compareMethods compares the cash reports and the ledger of each shard with the money that staff have.
func (d *driver) compareMethods(t *dice) {
	isManual := func(method string) bool { return slices.Contains([]string{"cash", "card", "transfer"}, method) }
	for _, d.shard = range d.shards {
		stateView := d.answering.StateView()
		cashReports := totals{}
		ledger := totals{}
		isWhole := true
		for _, e := range d.model.arrived {
			for _, total := range stateView.CashReport(e.id, 0, math.MaxInt64) {
				if isManual(total.By) {
					cashReports.add(total.NetMinor(), e.spec.Organization, e.spec.Currency, total.By)
				}
			}
			bookings, ok := bookingsOf(stateView, e.id)
			isWhole = isWhole && ok
			for _, b := range filter(bookings, func(b fsm.Booking) bool { return isManual(b.By.String()) }) {
				ledger.add(b.SalesMinor+b.CreditsMinor+b.ReclassifiedMinor, e.spec.Organization, e.spec.Currency, b.By.String())
			}
		}
		stateView.Release()
		must(t, "the cash reports", cashReports, d.model.moneyOfStaff())
		if isWhole {
			must(t, "the ledger", ledger, d.model.moneyOfStaff())
		}
	}
}
