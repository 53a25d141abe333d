package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// This file plays one purchase of the workload "exchanges". Faults and races may refuse any step.

const (
	changesPerChain = 8 // that are tried
	changePause     = 200 * time.Millisecond
	webStepTimeout  = 8 * time.Second
)

// A chain is a purchase that is being changed.
type chain struct {
	load   *exchangeLoad
	staff  *script
	buyer  *visitor.Visitor // nil if staff have sold it
	number int              // of its customer
	random *rand.Rand
	record history.Purchase
	// hasTillMoney is true once staff have taken money for it. They then name the method of every payout, so that the
	// till does not depend on what holdfast decides.
	hasTillMoney bool
}

// A wantedChange replaces a ticket of an order or, with addOnSection, adds an add-on.
type wantedChange struct {
	order   *holdfast.Order
	ticket  holdfast.Ticket
	date    holdfast.EventRef
	section int
}

func (w wantedChange) name() string {
	if w.section == addOnSection {
		return "add-on"
	}
	return "exchange"
}

func (load *exchangeLoad) playChain(lc *loadClient) {
	c := &chain{load: load, random: lc.random, record: history.Purchase{Tickets: 1 + lc.random.IntN(3)}}
	load.withScript(func(s *script) {
		c.staff = s
		lc.buyerCount++
		c.number = lc.number + chainsAtOnce*int(lc.buyerCount)
		switch lc.random.IntN(8) {
		case 0, 1:
			c.sellAtCounter()
		case 2:
			c.sellByInvoice()
		case 3, 4:
			c.buyByTransfer()
		default:
			c.buyOnline()
		}
		defer c.payRefunds()
		for range changesPerChain {
			lc.pause(changePause)
			if c.record.ID == "" || lc.shouldStop() || !c.change() {
				return
			}
		}
	})
	load.mu.Lock()
	defer load.mu.Unlock()
	if c.record.ID != "" {
		load.books.Purchases = append(load.books.Purchases, c.record)
	}
}

// agree records what the buyer accepts for a hold. The result is valid until the next call.
func (c *chain) agree(what string, hold holdfast.HoldID, minor int64) *history.PurchaseStep {
	c.record.Steps = append(c.record.Steps, history.PurchaseStep{Order: hold.Order().String(), What: what, Agreed: minor})
	c.record.ID = c.record.Steps[0].Order
	return &c.record.Steps[len(c.record.Steps)-1]
}

func (c *chain) tillMethod() holdfast.PaymentMethod {
	return []holdfast.PaymentMethod{holdfast.InCash, holdfast.ByCard}[c.random.IntN(2)]
}

func generalTickets(section, count int) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectGeneral, Section: holdfast.SectionIndex(section), Count: uint8(count)}}
}

// holdAtCounter reports false if the hold is refused, or has ended before staff could read its price.
func (c *chain) holdAtCounter(cmd *command.StaffHold) (h holdfast.Hold, ok bool) {
	if c.staff.submit(cmd).Outcome != holdfast.OK {
		return h, false
	}
	ctx, cancel := context.WithTimeout(c.staff.ctx, staffTimeout)
	defer cancel()
	h, err := c.load.Client.GetHold(ctx, c.staff.event, holdfast.HoldID(cmd.ID))
	return h, err == nil
}

func (c *chain) sellAtCounter() {
	h, ok := c.holdAtCounter(&command.StaffHold{Selections: generalTickets(c.random.IntN(addOnSection), c.record.Tickets)})
	if !ok {
		return
	}
	method := c.tillMethod()
	sale := &command.Sell{Hold: h.ID, SaleKind: holdfast.SoldForCash, Amount: h.Total()}
	if method == holdfast.ByCard {
		sale.SaleKind = holdfast.SoldByCard
	}
	c.completeAtCounter(c.agree("staff sale", h.ID, sale.Amount.AmountMinor), sale, method)
}

func (c *chain) completeAtCounter(step *history.PurchaseStep, cmd command.Command, method holdfast.PaymentMethod) {
	step.Done = c.staff.submit(cmd).Outcome == holdfast.OK
	if step.Done {
		c.load.addToTill(method, step.Agreed)
		c.hasTillMoney = c.hasTillMoney || step.Agreed > 0
	}
}

// holdOnline gives the chain its buyer.
func (c *chain) holdOnline(ctx context.Context) (visitor.Hold, error) {
	c.buyer = visitor.New(visitor.Config{Frontends: c.load.Shop.Frontends, Event: c.load.event.Name, HTTP: c.load.http,
		Address: visitor.NumberedAddress(c.number), OnRetry: func(err error) { c.failed(err) }})
	wanted := visitor.General{Section: c.random.IntN(addOnSection), Count: c.record.Tickets}
	return c.buyer.Hold(ctx, visitor.NewKey(), visitor.SeatSelection{General: &wanted})
}

func (c *chain) buyOnline() {
	ctx, cancel := context.WithTimeout(c.staff.ctx, webStepTimeout)
	defer cancel()
	hold, err := c.holdOnline(ctx)
	if c.failed(err) {
		return
	}
	details := visitor.NumberedBuyer(c.number)
	if c.random.IntN(3) == 0 {
		details.Promo = promoCode
	}
	begun, err := c.buyer.Checkout(ctx, visitor.NewKey(), hold.ID, details)
	if c.failed(err) {
		return
	}
	step := c.agree("buyer's sale", c.holdID(hold.ID), begun.Quote.Total.AmountMinor)
	step.Done = c.pay(ctx, begun, func() (visitor.Confirmation, error) { return c.buyer.Confirm(ctx, hold.ID) })
}

func (c *chain) holdID(name string) holdfast.HoldID {
	id, err := holdfast.ParseHoldID(name)
	c.staff.fail("read the id of a hold", err)
	return id
}

// wrongAnswers are the codes that no fault and no race explains.
var wrongAnswers = []string{"hold_not_yours", "payment_key_reused"}

// failed reports whether a buyer's request has failed, and records a wrong answer.
func (c *chain) failed(err error) bool {
	if refused, ok := errors.AsType[*visitor.APIError](err); ok && slices.Contains(wrongAnswers, refused.Code) {
		c.load.addError(fmt.Errorf("the buyer of %s was told: %w", c.record.ID, err))
	}
	return err != nil
}

// pay submits a card, and reports whether the buyer is told of the sale. They ask the frontend that has not begun the
// payment, or leave the sale to the provider's webhook.
func (c *chain) pay(ctx context.Context, begun visitor.Checkout, confirm func() (visitor.Confirmation, error)) bool {
	if c.buyer.Pay(ctx, c.load.Shop.Provider, begun, visitor.CardAccepted) != nil || c.random.IntN(8) == 0 {
		return false
	}
	c.buyer.SwitchFrontend()
	time.Sleep(time.Duration(c.random.IntN(400)) * time.Millisecond) // about as long as the webhook takes
	told, err := visitor.AwaitPayment(ctx, 100*time.Millisecond, confirm)
	return !c.failed(err) && told.State == visitor.PaymentSold
}

// change tries one change, sometimes during a refund. It reports false if the purchase has no valid ticket.
func (c *chain) change() bool {
	c.staff.event = c.load.event
	var choices []wantedChange
	for _, o := range readPurchase(c.staff, c.record.ID).Orders {
		for _, t := range o.Tickets {
			if t.Valid() && !t.AddOn && !o.InvoiceOpen {
				choices = append(choices, wantedChange{order: &o, ticket: t, date: c.load.dateOf(&o)})
			}
		}
	}
	if len(choices) == 0 {
		return false
	}
	w := choices[c.random.IntN(len(choices))]
	w.section = c.random.IntN(len(exchangeSections))
	if w.section != addOnSection {
		w.date = c.load.dates[c.random.IntN(2)].event
	}
	isOnline := c.buyer != nil && c.random.IntN(3) > 0
	if c.random.IntN(4) == 0 {
		defer c.startRefund(choices[c.random.IntN(len(choices))], isOnline).Wait()
	}
	if isOnline {
		c.changeOnline(w)
	} else {
		c.changeAtCounter(w)
	}
	return true
}

func (load *exchangeLoad) dateOf(o *holdfast.Order) holdfast.EventRef {
	if o.Event.ID == load.event.ID {
		return load.event
	}
	return load.dates[1].event
}

func (c *chain) changeOnline(w wantedChange) {
	ctx, cancel := context.WithTimeout(c.staff.ctx, webStepTimeout)
	defer cancel()
	request := visitor.ChangeRequest{Tickets: []int{int(w.ticket.Number)}, Date: w.date.Name, Section: exchangeSections[w.section]}
	if w.section == addOnSection {
		request = visitor.ChangeRequest{AddOns: map[string]int{exchangeSections[w.section]: 1}}
	}
	held, err := c.buyer.HoldChange(ctx, w.order.ID.String(), request)
	if c.failed(err) {
		return
	}
	step := c.agree("buyer's "+w.name(), c.holdID(held.ID), held.DifferenceMinor)
	begun, err := c.buyer.CheckoutChange(ctx, held)
	if c.failed(err) {
		return
	}
	step.Done = begun.Order != "" ||
		c.pay(ctx, begun, func() (visitor.Confirmation, error) { return c.buyer.ConfirmChange(ctx, held) })
}

func (c *chain) changeAtCounter(w wantedChange) {
	c.staff.event = w.date
	hold := &command.StaffHold{Selections: generalTickets(w.section, 1), Change: command.OrderChange{Order: w.order.ID}}
	if w.section == addOnSection {
		hold.Selections[0].Kind = command.SelectAddOn
	} else {
		hold.Change.Tickets = []holdfast.TicketNumber{w.ticket.Number}
	}
	h, ok := c.holdAtCounter(hold)
	if !ok || h.Change == nil {
		return
	}
	change := &command.ChangeOrder{Order: w.order.ID, Hold: h.ID, DifferenceMinor: h.Change.DifferenceMinor}
	if change.DifferenceMinor > 0 || c.hasTillMoney || c.random.IntN(2) == 0 {
		change.Method = c.tillMethod()
	}
	c.completeAtCounter(c.agree("staff "+w.name(), h.ID, change.DifferenceMinor), change, change.Method)
}

// startRefund has another cashier refund the ticket of w, an amount or the fees, at some moment of the change that
// follows. Such a change takes longer online.
func (c *chain) startRefund(w wantedChange, isOnline bool) *sync.WaitGroup {
	refund := &command.Refund{Order: w.order.ID, Reason: holdfast.RefundOrganizer}
	switch c.random.IntN(4) {
	case 0:
		refund.NoTickets = true
		refund.WholePurchase = true
		refund.Amount = euroCents(333)
	case 1:
		refund.OnlyFees = true
	default:
		refund.Seats = []holdfast.SeatIndex{w.ticket.Seat}
		refund.ReturnSeats = true
	}
	if c.hasTillMoney || c.random.IntN(4) == 0 {
		refund.Method = c.tillMethod()
	}
	delay := time.Duration(c.random.IntN(4000)) * time.Microsecond
	if isOnline {
		delay *= 100
	}
	var running sync.WaitGroup
	running.Go(func() {
		time.Sleep(delay)
		c.load.withScript(func(s *script) {
			s.event = w.date
			c.refund(s, refund)
		})
	})
	return &running
}

// refund pays out the amount that the preview has shown, as a cashier does.
func (c *chain) refund(s *script, refund *command.Refund) {
	ctx, cancel := context.WithTimeout(s.ctx, staffTimeout)
	defer cancel()
	preview, err := conn.Ask(ctx, s.Client, s.event, query.RefundPreview, *refund)
	if err != nil || preview.AmountMinor == 0 {
		return
	}
	refund.ExpectedMinor = preview.AmountMinor
	refund.ExpectedMethod = refund.Method
	if s.submit(refund).Outcome == holdfast.OK {
		c.load.addToTill(refund.Method, -refund.ExpectedMinor)
		c.record.Refunded += len(refund.Seats)
	}
}
