package frontend_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testbank"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
)

// This file plays random histories of one purchase. After each step, everything that tells of its orders must say the same,
// and that must be what the payment provider and the cashiers have.

// A history is a purchase, with all orders that changes have made of it.
type history struct {
	*webtest.FullShop
	random  *rand.Rand
	buyer   *webtest.Browser // nil if staff have sold it
	orders  []string
	latest  map[string]organizer.Order // from the newest webhook of each order
	steps   int
	isOver  bool     // a date is cancelled
	till    byMethod // what the steps have taken and paid out as cashiers, and on the bank account
	account testbank.Account
	// unsoldMinor is the money on the account that has bought nothing so far, and that no order of the purchase has.
	unsoldMinor int64

	calendar map[string]bool // by UID: whether the buyer's calendar shows the entry, after all emails so far
}

// A historyStep does something to an order. It returns a refusal, or errSkipped, if it has changed nothing.
type historyStep struct {
	name string
	play func(h *history, o *holdfast.Order) error
	// The topics of the emails and the webhooks that it may cause. It must cause the first webhook.
	emails, hooks string
}

var errSkipped = errors.New("the step does not fit the order")

const (
	refundHooks    = " refund_granted refunded refund_failed"
	payInvoiceStep = "pay a part of the invoice"
)

var historySteps = []historyStep{
	{"refund a ticket", (*history).refundTicket, "refunded", refundHooks},
	{"goodwill", (*history).refundAmount, "refunded", refundHooks},
	{payInvoiceStep, (*history).payInvoice, "invoice_part_paid invoice_paid", "? invoice_part_paid invoice_paid"},
	{"correct the payment method", (*history).correctPayment, "", "payment_corrected"},
	{"pay out", (*history).payOut, "refunded", "refunded"},
	{"staff exchange", (*history).exchangeAtCounter, "exchanged", "exchanged" + refundHooks},
	{"staff sell an add-on", (*history).sellAddOn, "paid", "add_ons_bought paid"},
	{"the buyer exchanges", (*history).exchangeOnline, "exchanged", "exchanged" + refundHooks},
	{"the buyer adds an add-on", (*history).buyAddOn, "paid", "add_ons_bought paid"},
	{"the bank returns refunds", (*history).bounce, "refund_failed", "refund_failed"},
	{"disconnect, refund, reconnect", (*history).refundWithoutAccount, "refunded refund_failed refund_retried",
		refundHooks + " refund_retried"},
	{"dispute", (*history).dispute, "disputed dispute_won dispute_lost refunded",
		"disputed dispute_won dispute_lost" + refundHooks},
	{"a chargeback is reversed", (*history).reverseChargeback, "dispute_won refunded", "dispute_won" + refundHooks},
	{"postpone twice", (*history).postponeTwice, "", "?"},
	{"cancel the date", (*history).cancelDate, "event_cancelled", "? event_cancelled cancelled" + refundHooks},
}

var salesChannels = []string{"online", "cash", "online", "invoice", "card", "online", "complimentary"}

func TestEverythingAgreesAboutAnOrder(t *testing.T) {
	seeds := soak.Seeds(2*uint64(len(salesChannels)), 100)
	var mu sync.Mutex
	played := map[string]int{}
	ran := 0
	t.Run("histories", func(t *testing.T) {
		for _, seed := range seeds {
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
				t.Parallel()
				steps := playHistory(t, int(seed))
				mu.Lock()
				defer mu.Unlock()
				ran++
				for _, name := range steps {
					played[name]++
				}
			})
		}
	})
	hasPlayedAll := ran == len(seeds) && !testing.Short()
	for _, step := range historySteps {
		if hasPlayedAll && played[step.name] == 0 {
			t.Errorf("no history has played the step %q: %v", step.name, played)
		}
	}
}

// newHistory sells three tickets.
func newHistory(t *testing.T, seed int, file, channel, promo string) *history {
	h := &history{FullShop: webtest.NewFullShop(t, file), random: rand.New(rand.NewPCG(uint64(seed), 67)),
		latest: map[string]organizer.Order{}, calendar: map[string]bool{}, till: byMethod{}}
	switch channel {
	case "transfer":
		h.buyByTransfer()
	case "online":
		h.buyer = webtest.NewBrowser(t)
		h.orders = []string{h.BuyAs(h.buyer, 3, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Promo: promo})}
	default:
		h.orders = []string{webtest.StaffCall(h.FullShop, organizer.Sell, organizer.SellRequest{
			EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{General: 3, Section: "Good"},
			By: channel, Name: "Ann", Email: "ann@example.org"}).Order}
	}
	if channel == "cash" || channel == "card" {
		h.till.add(channel, h.Order(h.orders[0]).Amount.AmountMinor)
	}
	sale := historyStep{name: "the sale", emails: "paid invoiced", hooks: "? paid invoiced captured"}
	if len(h.Order(h.orders[0]).Refunds) > 0 { // of a surplus
		sale.emails += " refunded"
		sale.hooks += " refund_granted"
	}
	h.compareMessages(sale)
	h.compareAll()
	return h
}

func playHistory(t *testing.T, seed int) (played []string) {
	file := []string{webtest.TwoDatesFile, webtest.FestivalFile}[seed%2] + []string{webtest.WithFees, webtest.WithFees, webtest.WithoutFees}[seed%3]
	h := newHistory(t, seed, file, salesChannels[seed%len(salesChannels)], "")
	for tries := 0; tries < 60 && len(played) < 9 && !t.Failed(); tries++ {
		step := oneOf(h.random, historySteps...)
		if tries == 0 { // each step gets its turn on a fresh order
			step = historySteps[(seed+7)%len(historySteps)]
		}
		if tries == 1 && h.Order(h.orders[0]).InvoiceOpen { // few histories have an invoice
			step = stepNamed(payInvoiceStep)
		}
		if h.try(step, oneOf(h.random, h.orders...)) {
			played = append(played, step.name)
		}
	}
	t.Logf("a chain of %d changes", len(h.orders)-1)
	return played
}

// try plays a step on an order, compares everything, and reports whether the step has happened.
func (h *history) try(step historyStep, order string) bool {
	if err := step.play(h, new(h.Order(order))); err != nil {
		if err != errSkipped && !errors.As(err, new(*holdfast.Refusal)) && !errors.Is(err, holdfast.Invalid) {
			h.T.Fatalf("%s: %v", step.name, err)
		}
		h.compareMessages(historyStep{name: step.name + ", refused", hooks: "?"})
		return false
	}
	h.T.Log(step.name)
	h.steps++
	h.compareMessages(step)
	h.compareAll()
	return true
}

func oneOf[T any](random *rand.Rand, all ...T) T { return all[random.IntN(len(all))] }

func tryCall[In, Out any](h *history, op organizer.Operation[In, Out], in In) error {
	_, err := op.Call(h.T.Context(), h.Staff, in)
	return err
}

// anyTicket prefers a valid ticket.
func (h *history) anyTicket(o *holdfast.Order) holdfast.Ticket {
	return oneOf(h.random, append(slices.DeleteFunc(slices.Repeat(o.Tickets, 5), func(t holdfast.Ticket) bool { return !t.Valid() }),
		o.Tickets...)...)
}

// hasFailedRefund reports whether reconciliation would stop at a dead letter.
func (h *history) hasFailedRefund() bool {
	return slices.ContainsFunc(h.orders, func(id string) bool { return h.Order(id).Balance.RefundFailedMinor > 0 })
}

func (h *history) refundTicket(o *holdfast.Order) error {
	t := h.anyTicket(o)
	if t.Actions&holdfast.StaffMayRefund == 0 {
		return errSkipped
	}
	return h.refund(organizer.RefundRequest{OrderAction: h.Action(o.ID.String()),
		Tickets: []string{strconv.Itoa(int(t.Number))}, AmountMinor: oneOf(h.random, nil, nil, new(int64(5_00))),
		By: oneOf(h.random, "", "", "", "cash"), Reason: oneOf(h.random, "buyer", "organizer")})
}

func (h *history) refundAmount(o *holdfast.Order) error {
	return h.refund(organizer.RefundRequest{OrderAction: h.Action(o.ID.String()), AmountMinor: new(int64(3_33)), Purchase: true})
}

func (h *history) refund(in organizer.RefundRequest) error {
	preview, err := organizer.PreviewRefund.Call(h.T.Context(), h.Staff, in)
	if err == nil {
		err = tryCall(h, organizer.Refund, in)
	}
	if err == nil {
		h.payFromTill(preview.Payouts)
	}
	return err
}

func (h *history) payInvoice(o *holdfast.Order) error {
	in := organizer.InvoicePayment{OrderAction: h.Action(o.ID.String()),
		AmountMinor: oneOf(h.random, nil, new(o.Balance.DueMinor/2)), By: oneOf(h.random, "cash", "transfer")}
	err := tryCall(h, organizer.RecordPayment, in)
	if err == nil {
		h.till.add(in.By, *cmp.Or(in.AmountMinor, &o.Balance.DueMinor))
	}
	return err
}

func (h *history) correctPayment(o *holdfast.Order) error {
	by := oneOf(h.random, "cash", "card", "transfer")
	if len(o.Payments) == 0 || o.Payments[len(o.Payments)-1].Method.String() == by {
		return errSkipped
	}
	err := tryCall(h, organizer.CorrectPayment, organizer.PaymentCorrection{OrderAction: h.Action(o.ID.String()),
		Payment: strconv.Itoa(len(o.Payments)), By: by})
	if err == nil {
		wrong := o.Payments[len(o.Payments)-1]
		h.till.add(wrong.Method.String(), -wrong.AmountMinor)
		h.till.add(by, wrong.AmountMinor)
	}
	return err
}

func (h *history) payOut(o *holdfast.Order) error {
	owed := o.RefundsIn(holdfast.RefundIsDue, holdfast.RefundHasFailed)
	if len(owed) == 0 {
		return errSkipped
	}
	by := oneOf(h.random, "cash", "transfer")
	h.till.add(by, -owed[0].AmountMinor)
	webtest.StaffCall(h.FullShop, organizer.PayOutRefund, organizer.RefundPayout{OrderAction: h.Action(o.ID.String()),
		Refund: strconv.Itoa(int(owed[0].Number)), By: by})
	return nil
}

// target returns a date, and either a tier with seats or a section.
func (h *history) target() (date, tier, section string) {
	date = oneOf(h.random, h.Dates...).Name
	if section = oneOf(h.random, "Good", "Best"); section == "Best" && len(h.Dates) > 1 {
		return date, "Best", ""
	}
	return date, "", section
}

func (h *history) exchangeAtCounter(o *holdfast.Order) error {
	t := h.anyTicket(o)
	date, tier, section := h.target()
	in := organizer.ChangeRequest{OrderAction: h.Action(o.ID.String()), Date: date, Tickets: []string{strconv.Itoa(int(t.Number))},
		Selection: organizer.Selection{General: 1, Section: section}, By: oneOf(h.random, "", "cash", "card")}
	if tier != "" {
		in.Selection = organizer.Selection{Best: 1, Tier: tier}
	}
	in.Waive = in.By == "" && h.random.IntN(2) == 0
	return h.changeAtCounter(in)
}

func (h *history) sellAddOn(o *holdfast.Order) error {
	return h.changeAtCounter(organizer.ChangeRequest{OrderAction: h.Action(o.ID.String()), By: "cash",
		Selection: organizer.Selection{AddOns: h.anyAddOn()}})
}

func (h *history) anyAddOn() map[string]int {
	return map[string]int{oneOf(h.random, "Parking", "Programme"): 1}
}

func (h *history) changeAtCounter(in organizer.ChangeRequest) error {
	preview, err := organizer.PreviewChange.Call(h.T.Context(), h.Staff, in)
	if err != nil {
		return err
	}
	in.DifferenceMinor = &preview.DifferenceMinor
	made, err := organizer.ChangeOrder.Call(h.T.Context(), h.Staff, in)
	if err != nil {
		return err
	}
	h.orders = append(h.orders, made.Order)
	h.till.add(in.By, max(preview.DifferenceMinor, 0))
	h.payFromTill(preview.Payouts)
	if moved := made.PaidMinor - made.RefundedMinor - made.OwedMinor(); moved != preview.DifferenceMinor {
		h.T.Errorf("the difference was %d, and its preview %d", moved, preview.DifferenceMinor)
	}
	return nil
}

func (h *history) exchangeOnline(o *holdfast.Order) error {
	in := checkouthttp.ChangeRequest{Tickets: []int{int(h.anyTicket(o).Number)}}
	in.Date, in.Tier, in.Section = h.target()
	return h.changeOnline(o, in)
}

func (h *history) buyAddOn(o *holdfast.Order) error {
	return h.changeOnline(o, checkouthttp.ChangeRequest{AddOns: h.anyAddOn()})
}

func (h *history) changeOnline(o *holdfast.Order, in checkouthttp.ChangeRequest) error {
	if h.buyer == nil {
		return errSkipped
	}
	a, path := h.Change(h.buyer, o.ID.String(), in, "pm_card_visa")
	if path == "" {
		return errSkipped
	}
	h.orders = append(h.orders, a.WantPayment("sold").Order)
	return nil
}

// bounce fails the refunds of a payment, if the provider has made any.
func (h *history) bounce(o *holdfast.Order) error {
	if o.Ledger.Refunded == o.Ledger.ManuallyRefunded || o.Disputed || o.Ledger.ChargedBack > 0 || h.hasFailedRefund() {
		return errSkipped
	}
	h.AtBank(o.ID.String(), sandbox.ActFailRefunds)
	return nil
}

func (h *history) refundWithoutAccount(o *holdfast.Order) error {
	h.SetAccount(false)
	defer h.SetAccount(true)
	if err := h.refundAmount(o); err != nil {
		return err
	}
	for _, id := range h.orders {
		if b := h.Order(id).Balance; b.RefundPendingMinor > 0 {
			h.T.Errorf("money is on its way without an account: %+v", b)
		}
		h.compareOrder(new(h.Order(id)))
	}
	return nil
}

func (h *history) dispute(o *holdfast.Order) error {
	return h.disputeUntil(o, oneOf(h.random, sandbox.ActWinDispute, sandbox.ActWinDispute, sandbox.ActLoseDispute))
}

// disputeUntil opens a dispute, compares everything while it is open, and has the bank decide.
func (h *history) disputeUntil(o *holdfast.Order, decision sandbox.Act) error {
	if o.Ledger.Captured == o.Ledger.Refunded || h.hasFailedRefund() || slices.ContainsFunc(o.Entries, func(e holdfast.LedgerEntry) bool {
		return e.Kind == holdfast.LedgerDisputeOpened
	}) {
		return errSkipped
	}
	h.AtBank(o.ID.String(), sandbox.ActDispute)
	for _, id := range h.orders {
		h.compareOrder(new(h.Order(id)))
	}
	h.AtBank(o.ID.String(), decision)
	return nil
}

func (h *history) reverseChargeback(o *holdfast.Order) error {
	if err := h.disputeUntil(o, sandbox.ActLoseDispute); err != nil {
		return err
	}
	h.compareMessages(historyStep{name: "the chargeback", emails: "disputed dispute_lost refunded",
		hooks: "dispute_lost disputed" + refundHooks})
	h.AtBank(o.ID.String(), sandbox.ActWinDispute)
	return nil
}

var returnParagraph = regexp.MustCompile(`(?s)If you cannot attend.*?\n\n`)

// postponeTwice allows returns only the first time. Each preview must say about returns what the email then says.
func (h *history) postponeTwice(o *holdfast.Order) error {
	if h.isOver || !slices.ContainsFunc(o.Tickets, holdfast.Ticket.Valid) {
		return errSkipped
	}
	for _, refundUntil := range []string{"", organizer.NoReturns} {
		starts := holdfast.WallTime(h.specOf(o).Details.Starts.UnixMs).AddDate(0, 0, 7)
		in := organizer.Postponement{EventAction: organizer.EventAction{Event: o.Event.ID.String()},
			Starts: starts.Format(time.RFC3339), RefundUntil: refundUntil, Confirm: true}
		preview := webtest.StaffCall(h.FullShop, organizer.PreviewPostponement, in).Text
		webtest.StaffCall(h.FullShop, organizer.PostponeEvent, in)
		want := ""
		for _, email := range h.compareMessages(historyStep{name: "postpone", emails: "postponed", hooks: "postponed"}) {
			if strings.Contains(preview, "Order "+h.Order(h.orders[0]).Code.String()) {
				want = returnParagraph.FindString(email.Message.Text)
			}
		}
		if got := returnParagraph.FindString(preview); got != want || want == "" {
			h.T.Errorf("the preview of a postponement says %q, and the email %q", got, want)
		}
	}
	return nil
}

func (h *history) specOf(o *holdfast.Order) *eventspec.Spec {
	event, err := h.Cluster.Client.Event(h.T.Context(), o.Event)
	must(h.T, err)
	return &event.Spec
}

func (h *history) cancelDate(o *holdfast.Order) error {
	if h.isOver || len(h.orders) < 2 || h.steps < 6 {
		return errSkipped
	}
	h.isOver = true
	must(h.T, conn.Of(h.Cluster.Client).Send(h.T.Context(), o.Event, &command.CancelEvent{Confirm: true}))
	webtest.Until(h.T, "the date's orders are refunded", func() bool {
		return !slices.ContainsFunc(h.orders, func(id string) bool {
			other := h.Order(id)
			return other.Event.ID == o.Event.ID && other.AllowsAny(holdfast.StaffMayRefund, time.Time{})
		})
	})
	return nil
}

// compareMessages waits for the emails and webhooks of a step, checks what they say, and returns the emails.
func (h *history) compareMessages(step historyStep) []webtest.SentEmail {
	t := h.T
	emails, hooks := h.Settle()
	allowed := strings.Fields(step.hooks)
	var topics []string
	for _, hook := range hooks {
		sent := hook.Data.Order
		topics = append(topics, strings.TrimPrefix(hook.Type, "order."))
		if sent.Index >= h.latest[sent.Order].Index {
			h.latest[sent.Order] = sent
		}
		isNamed := func(r organizer.OrderRefund) bool { return r.ID == hook.Data.Refund }
		if hook.Data.Refund != "" && !slices.ContainsFunc(sent.Refunds, isNamed) {
			t.Errorf("%s: the webhook %s names the refund %s, and has %+v", step.name, hook.Type, hook.Data.Refund, sent.Refunds)
		}
	}
	isOther := func(topic string) bool { return !slices.Contains(allowed, topic) }
	if slices.ContainsFunc(topics, isOther) || allowed[0] != "?" && !slices.Contains(topics, allowed[0]) {
		t.Errorf("%s: the webhooks are %v, want those of %v", step.name, topics, allowed)
	}
	for _, email := range emails {
		o := h.Order(email.Hold.Order().String())
		if !slices.Contains(strings.Fields(step.emails), email.Reason.String()) {
			t.Errorf("%s: the buyer got the email %q", step.name, email.Message.Subject)
		}
		text := email.Message.Text
		h.compareRefundsIn(email, step)
		isOnline := func(r holdfast.Refund) bool { return r.Method == holdfast.Online }
		claimsMoney := strings.Contains(text, "We have refunded") || strings.Contains(text, "We are refunding")
		if claimsMoney && !slices.ContainsFunc(slices.Concat(o.Refunds, email.Refunds), isOnline) {
			t.Errorf("%s: the provider refunds nothing, but the email says:\n%s", step.name, text)
		}
		if o.InvoiceOpen && !strings.Contains(text, "Please pay "+webtest.Euros(o.Balance.DueMinor)) {
			t.Errorf("%s: %d is due, and the email says:\n%s", step.name, o.Balance.DueMinor, text)
		}
		for _, entry := range calendarEntry.FindAllStringSubmatch(string(email.Calendar), -1) {
			if slices.Contains(h.orders, o.ID.String()) { // and not another buyer's
				h.calendar[entry[1]] = !strings.Contains(entry[0], "STATUS:CANCELLED")
			}
		}
	}
	return emails
}

var onlineRefundSentence = regexp.MustCompile(`(?:We have refunded|We are refunding|Your refund of|A refund of) €([\d,]+)\.(\d\d)`)

// compareRefundsIn checks that an email tells the amount and the state of each of its refunds, and of no other online refund.
func (h *history) compareRefundsIn(email webtest.SentEmail, step historyStep) {
	text := email.Message.Text
	var untold int64
	sums := map[string]int64{}
	for _, r := range email.Refunds {
		sums[sentenceAbout(r, 0)] += r.AmountMinor
		if r.Method == holdfast.Online && r.State != holdfast.RefundIsOffset {
			untold += r.AmountMinor
		}
	}
	for _, amount := range onlineRefundSentence.FindAllStringSubmatch(text, -1) {
		minor, _ := strconv.ParseInt(strings.ReplaceAll(amount[1], ",", "")+amount[2], 10, 64)
		untold -= minor
	}
	isRight := len(email.Refunds) == 0 || untold == 0
	for _, r := range email.Refunds {
		sum := sums[sentenceAbout(r, 0)]
		isRight = isRight && strings.Contains(text, sentenceAbout(r, sum))
	}
	if !isRight {
		h.T.Errorf("%s: the email about %+v says:\n%s", step.name, email.Refunds, text)
	}
}

var calendarEntry = regexp.MustCompile(`(?s)UID:(.*?)@.*?END:VEVENT`)

// compareCalendar checks that the buyer's calendar shows each day for which the order has a valid ticket.
func (h *history) compareCalendar(o *holdfast.Order) {
	spec := h.specOf(o)
	for _, t := range o.Tickets {
		for _, entry := range eventinfo.CalendarEntries(eventinfo.OnDays(spec, t.Days)) {
			if t.Valid() && !t.AddOn && !h.calendar[entry.UID()] {
				h.T.Errorf("ticket %d of %s is valid for %s, and the calendar has %v",
					t.Number, o.Code, entry.UID(), h.calendar)
			}
		}
	}
}

func sentenceAbout(r holdfast.Refund, minor int64) string {
	if r.HasAccount {
		return "The organizer will transfer " + webtest.Euros(minor) + " back"
	}
	return sentenceOf(r.State, r.Method, minor)
}

// sentenceOf returns how buyers are told of refunded money, or "" if they are not.
func sentenceOf(state holdfast.RefundState, method holdfast.PaymentMethod, minor int64) string {
	if state == holdfast.RefundIsPaid && method != holdfast.Online {
		return "The organizer has paid " + webtest.Euros(minor) + " back"
	}
	return strings.Replace(map[holdfast.RefundState]string{
		holdfast.RefundIsPaid:    "We have refunded AMOUNT",
		holdfast.RefundIsPending: "We are refunding AMOUNT",
		holdfast.RefundIsDue:     "The organizer owes you AMOUNT",
		holdfast.RefundIsOnHold:  "A refund of AMOUNT is on hold",
		holdfast.RefundHasFailed: "Your refund of AMOUNT could not be sent",
	}[state], "AMOUNT", webtest.Euros(minor), 1)
}

// compareAll compares each order, and then the sums of all.
func (h *history) compareAll() {
	t := h.T
	var sum holdfast.Balance
	recorded := byMethod{}
	recorded.add("transfer", h.unsoldMinor)
	var orderFees int64
	valid := 0
	for _, id := range h.orders {
		o := h.Order(id)
		h.compareOrder(&o)
		h.compareCalendar(&o)
		if sent := h.latest[id]; sent.Balance != o.Balance || sent.Status != o.Status.String() {
			t.Errorf("the last webhook of %s has %s %+v, want %s %+v", o.Code, sent.Status, sent.Balance, o.Status, o.Balance)
		}
		sum.TotalMinor += o.Balance.TotalMinor
		orderFees += orderFeesOf(&o)
		sum.DueMinor += o.Balance.DueMinor
		sum.CreditMinor += o.Balance.CreditMinor - o.Balance.ExchangedMinor
		for _, p := range o.Payments {
			recorded.add(p.Method.String(), p.AmountMinor)
		}
		for _, r := range o.RefundsIn(holdfast.RefundIsPaid) {
			recorded.add(r.Method.String(), -r.AmountMinor)
		}
		for _, ticket := range o.Tickets {
			if !ticket.AddOn && ticket.Status != holdfast.TicketExchanged {
				valid++
			}
		}
	}
	if valid != 3 || sum.CreditMinor != 0 {
		t.Errorf("exchanges have made %d of 3 tickets, and %d of money; want valid = 3, sum.CreditMinor = 0",
			valid, sum.CreditMinor)
	}
	for _, p := range h.Bank.Payments() {
		recorded.add("online", p.RefundedMinor-p.CapturedMinor)
	}
	if reported := h.cashReports(); !maps.Equal(recorded, h.till) || !maps.Equal(reported, h.till) {
		t.Errorf("the till has %v, the cash reports %v, and the orders %v more than the provider", h.till, reported, recorded)
	}
	if orderFees > orderFeeMinor {
		t.Errorf("the purchase was charged %d in fees per order", orderFees)
	}
	h.compareStatement(sum)
}

func (h *history) cashReports() byMethod {
	reported := byMethod{}
	for _, day := range []time.Time{time.Now().Add(-24 * time.Hour), time.Now()} { // the test may pass midnight
		for _, total := range webtest.StaffCall(h.FullShop, organizer.GetCashReport,
			organizer.CashReportRequest{Day: day.UTC().Format(time.DateOnly)}).Totals {
			if total.By != "invoice" {
				reported.add(total.By, total.NetMinor())
			}
		}
	}
	return reported
}

func (h *history) compareStatement(sum holdfast.Balance) {
	s := webtest.StaffCall(h.FullShop, organizer.GetStatement,
		organizer.StatementRequest{EventRef: organizer.EventRef{Event: "first"}, Dates: "all"})
	var revenue, tax int64
	for _, date := range h.Dates {
		sales, err := report.Sales(h.T.Context(), h.Cluster.Client, date)
		must(h.T, err)
		revenue += sales.Total.RevenueMinor
		tax += sales.Total.TaxMinor
	}
	if s.RevenueMinor != sum.TotalMinor || revenue != sum.TotalMinor || s.TaxMinor+s.AddOns.TaxMinor != -tax || s.OpenInvoicesMinor != sum.DueMinor {
		h.T.Errorf("the orders are worth %d with %d due; the sales report has %d with %d tax, and the statement %+v",
			sum.TotalMinor, sum.DueMinor, revenue, tax, s.Statement)
	}
	h.compareBooks(s.RevenueMinor)
	for _, part := range report.StatementParts(&s) {
		if part.Title != "Box office" && part.Title != "Add-ons" {
			continue
		}
		var subtotal int64
		for _, line := range part.Lines {
			minor := line.Cells[len(line.Cells)-1].(holdfast.Money).AmountMinor
			if !line.IsSubtotal {
				subtotal += minor
			} else if minor != subtotal {
				h.T.Errorf("%s is %d, and the lines above it add up to %d", line.Text, minor, subtotal)
			}
		}
	}
}

// compareOrder compares the shard's order with both JSON forms, both pages and the report.
func (h *history) compareOrder(o *holdfast.Order) {
	t := h.T
	id := o.ID.String()
	b := o.Balance
	if b.PaidMinor+b.CreditMinor+b.DueMinor != b.TotalMinor+b.ExchangedMinor+b.RefundedMinor+b.OwedMinor()+b.ChargedBackMinor &&
		b.ChargedBackMinor == 0 {
		t.Errorf("the balance of %s is uneven: %+v", o.Code, b)
	}
	link := h.Link(id)
	var buyers orders.OrderResponse
	visitor := webtest.NewBrowser(t)
	visitor.API(h.Frontend, "GET", "/api/v1/orders/"+strings.TrimPrefix(link, "/o/"), nil).Want(200).Into(&buyers)
	for name, json := range map[string]organizer.OrderBasics{"buyers": buyers.OrderBasics, "organizers": h.Show(id).OrderBasics} {
		if json.Balance != b || json.Status != o.Status.String() || len(json.Links) != len(h.orders)-1 {
			t.Errorf("the JSON for %s has %+v, want %s %+v", name, json, o.Status, b)
		}
	}
	h.comparePages(o, visitor.Get(h.Frontend, link).Want(200))
	h.compareReport(o)
}

// comparePages compares the shard's purchase with the pages that one of its orders opens, for the buyer and for staff.
func (h *history) comparePages(o *holdfast.Order, page webtest.Response) {
	id := o.ID.String()
	p, err := h.Cluster.Client.GetPurchase(h.T.Context(), o.Event, o.ID)
	must(h.T, err)
	b := p.Balance
	status := strings.ReplaceAll(p.Status.String(), "_", " ")
	staff := h.Dashboard(id).WantText(">" + strings.ToUpper(status[:1]) + status[1:] + "</span>")
	for _, state := range []holdfast.RefundState{holdfast.RefundIsPaid, holdfast.RefundIsPending, holdfast.RefundIsDue,
		holdfast.RefundIsOnHold, holdfast.RefundHasFailed} {
		sums := map[string]int64{sentenceOf(state, holdfast.Online, 0): 0, sentenceOf(state, holdfast.InCash, 0): 0}
		for _, r := range p.Refunds() {
			if r.State != state {
				continue
			}
			sums[sentenceAbout(r.Refund, 0)] += r.AmountMinor
			staff.WantText("<td>−" + webtest.Euros(r.AmountMinor))
		}
		for sentence, minor := range sums {
			start, _, _ := strings.Cut(sentence, webtest.Euros(0))
			if minor == 0 {
				page.WantNoText(start + "€")
			} else {
				page.WantText(strings.Replace(sentence, webtest.Euros(0), webtest.Euros(minor), 1))
			}
		}
	}
	if b.DueMinor > 0 {
		page.WantText("Please pay " + webtest.Euros(b.DueMinor))
		staff.WantText("Balance due<td>" + webtest.Euros(b.DueMinor))
	}
	var sum int64
	for _, item := range h.Show(id).Purchase.LineItems {
		sum += item.AmountMinor
		amount := webtest.Euros(item.AmountMinor)
		page.WantText(item.Text, `<td class="num">`+amount)
		staff.WantText(item.Text, "<td>"+amount)
	}
	if sum != b.TotalMinor {
		h.T.Errorf("the breakdown of %s adds up to %d, want %d", p.Code, sum, b.TotalMinor)
	}
	page.WantText(`Total</th><td class="num">` + webtest.Euros(b.TotalMinor))
	staff.WantText("Total<td>" + webtest.Euros(b.TotalMinor))
}

func (h *history) compareReport(o *holdfast.Order) {
	b := o.Balance
	row := h.ReportRow(o)
	tickets := 0
	for _, t := range o.Tickets {
		if !t.AddOn && (t.Valid() || t.Status == holdfast.TicketDisputed) {
			tickets++
		}
	}
	want := map[string]any{"state": o.Status.String(), "tickets": strconv.Itoa(tickets)}
	if len(o.Payments) > 0 && o.SaleKind != holdfast.SoldByInvoice {
		paying := slices.DeleteFunc(slices.Clone(o.Payments), func(p holdfast.OrderPayment) bool { return !p.PaysForOrder() })
		if len(paying) == 0 { // it has been reversed
			paying = o.Payments
		}
		by := strings.Replace(paying[len(paying)-1].Method.String(), "online", "payment", 1)
		if b.CreditMinor > 0 {
			by += "; exchange"
		}
		want["sold_by"] = by
	}
	var fees int64
	for _, entry := range h.Show(o.ID.String()).Ledger {
		fees += entry.FeesMinor
	}
	for column, minor := range map[string]int64{"revenue": b.TotalMinor, "revenue_fees": fees, "paid": b.PaidMinor,
		"credit": b.CreditMinor, "invoice_due": b.DueMinor, "exchanged": b.ExchangedMinor, "refunded": b.RefundedMinor,
		"refund_pending": b.RefundPendingMinor, "refund_due": b.RefundDueMinor, "refund_failed": b.RefundFailedMinor,
		"charged_back": b.ChargedBackMinor} {
		want[column] = holdfast.Money{AmountMinor: minor, Currency: "eur"}.Decimal()
	}
	for column, value := range want {
		if got := row[sheet.Heading(column)]; got != value {
			h.T.Errorf("the report has %s %q for %s, want %q", column, got, o.Code, value)
		}
	}
}
