package voucherworker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
)

// This file makes voucher shops agree with the orders of other events after a restore, which can leave each shard at another moment.
// An order says what it was paid with, so charges follow the orders. Credit that was issued may be spent already, so it stands if
// its refund can be made again. Otherwise it is withdrawn, or a later refund with the same number would take it for its own.

// Finding says what Reconcile has found, and what it has done about it.
type Finding string

// The findings. Those from Overdrawn on need an operator.
const (
	SpendBooked     Finding = "spend_booked"     // the voucher had not been charged for an order
	AmountReturned  Finding = "amount_returned"  // the voucher had been charged for an order that is lost
	CreditIssued    Finding = "credit_issued"    // the credit of a refund was lost
	RefundRepeated  Finding = "refund_repeated"  // the refund of some credit was lost
	CreditWithdrawn Finding = "credit_withdrawn" // the refunded order is lost too

	Overdrawn     Finding = "overdrawn"      // orders have spent more than the voucher was worth
	VoucherLost   Finding = "voucher_lost"   // an order was paid with a voucher that does not exist
	CreditMissing Finding = "credit_missing" // the voucher shop is lost, or refuses the credit
	RefundMissing Finding = "refund_missing" // the refund of some credit is lost, and cannot be made again: it is withdrawn
)

// NeedsAttention reports whether the books still differ.
func (f Finding) NeedsAttention() bool {
	return slices.Contains([]Finding{Overdrawn, VoucherLost, CreditMissing, RefundMissing}, f)
}

// Repair is a difference between a voucher shop and another event.
type Repair struct {
	Finding Finding
	Voucher holdfast.OrderID // the order of the voucher or credit; zero if there is none
	Order   holdfast.OrderID // that was paid or refunded; zero if it is not known
	Amount  holdfast.Money
}

const (
	// clockSkewMax is by how much the wall clocks of two shards may differ.
	clockSkewMax = 5 * time.Minute
	// lostRefundsMax is how many refunds of one order are searched for beyond those that it has.
	lostRefundsMax = 16
)

// Reconcile compares every voucher shop with the orders of its organization, and repairs what it can. Call it while sales are
// suspended, after the provider's payments are recovered, with all events of the cluster. It can be repeated. After an error, the
// result has what was done so far.
func (w Worker) Reconcile(ctx context.Context, events []view.Event) ([]Repair, error) {
	if !slices.ContainsFunc(events, func(e view.Event) bool { return e.Spec.Vouchers.Enabled }) {
		return nil, nil
	}
	r := &reconciliation{Worker: w, ctx: ctx, events: events, vouchers: map[holdfast.TicketID]bool{},
		credits: map[holdfast.OrderID]*credit{}}
	steps := []func() error{r.endPayments, r.readEvents, r.matchCreditWithRefunds, r.issueLostCredit, r.chargeForOrders, r.releaseOtherCharges}
	for _, step := range steps {
		if err := step(); err != nil {
			return r.repairs, fmt.Errorf("vouchers: %w", err)
		}
	}
	return r.repairs, nil
}

type reconciliation struct {
	Worker
	ctx     context.Context
	events  []view.Event
	repairs []Repair

	restoredTo time.Time       // the earliest moment to which a shard was restored
	orders     []refundedOrder // of the events that are no voucher shops
	spends     []spend         // of those orders
	credits    map[holdfast.OrderID]*credit
	vouchers   map[holdfast.TicketID]bool
}

// A credit is an order of a voucher shop that a refund has made.
type credit struct {
	id          holdfast.TicketID
	amount      holdfast.Money
	issuedAt    time.Time
	isWithdrawn bool
	hasOrder    bool // the refunded order was found
}

// A refundedOrder is what is needed of an order to find its credit.
type refundedOrder struct {
	id      holdfast.OrderID
	event   *view.Event
	shop    holdfast.EventRef // zero if there is none
	refunds []holdfast.Refund
}

type spend struct {
	order   holdfast.OrderID
	voucher holdfast.TicketID
	use     holdfast.VoucherUseID
	amount  holdfast.Money
}

func (r *reconciliation) note(finding Finding, voucher, order holdfast.OrderID, amount holdfast.Money) {
	r.repairs = append(r.repairs, Repair{finding, voucher, order, amount})
}

func (r *reconciliation) shopOf(e *view.Event) holdfast.EventRef {
	for _, shop := range r.events {
		s := &shop.Spec
		if isShop := s.Vouchers.Enabled && s.Status != eventspec.StatusDraft; isShop && s.Organization == e.Spec.Organization && s.VoucherKind() == e.Spec.VoucherKind() {
			return shop.EventRef
		}
	}
	return holdfast.EventRef{}
}

// endPayments makes sure that no order spends of a voucher after the orders are read.
func (r *reconciliation) endPayments() error {
	suspended, err := admin.Of(r.Client).SuspendedShards(r.ctx)
	if err != nil {
		return err
	}
	for shard, epoch := range suspended {
		if _, err := conn.Of(r.Client).SubmitToShard(r.ctx, shard, &command.SetRestoreEpoch{RestoreEpoch: epoch, EndVoucherPayments: true}); err != nil {
			return err
		}
	}
	return nil
}

// readEvents passes over offloaded events, which have had no sale and no refund for a long time.
func (r *reconciliation) readEvents() error {
	for i := range r.events {
		e := &r.events[i]
		if e.Offloaded {
			continue
		}
		shop := r.shopOf(e)
		if e.Suspended && shop.ID != 0 {
			payments, err := r.Client.Payments(r.ctx, e.EventRef)
			if err != nil {
				return err
			}
			if r.restoredTo.IsZero() || payments.RestoredTo.Before(r.restoredTo) {
				r.restoredTo = payments.RestoredTo
			}
		}
		for o, err := range r.Client.Orders(r.ctx, e.EventRef) {
			if err != nil {
				return err
			}
			r.addOrder(e, shop, &o)
			if o.SaleKind == holdfast.SoldAsCredit {
				v, err := r.Client.GetVoucher(r.ctx, holdfast.TicketID{Order: o.ID, Number: 1})
				if err != nil {
					return err
				}
				r.credits[o.ID] = &credit{id: v.ID, amount: o.Amount, issuedAt: o.SoldAt, isWithdrawn: voucher.IsWithdrawn(&v)}
			}
		}
	}
	return nil
}

func (r *reconciliation) addOrder(e *view.Event, shop holdfast.EventRef, o *holdfast.Order) {
	if e.Spec.Vouchers.Enabled {
		for _, t := range o.Tickets {
			r.vouchers[o.TicketID(t)] = true
		}
	}
	for _, p := range o.Payments {
		if p.VoucherUse != (holdfast.VoucherUseID{}) {
			r.spends = append(r.spends, spend{o.ID, p.Voucher, p.VoucherUse, holdfast.Money{AmountMinor: p.AmountMinor, Currency: e.Spec.Currency}})
		}
	}
	if shop.ID != 0 || slices.ContainsFunc(o.Refunds, isCredit) {
		r.orders = append(r.orders, refundedOrder{o.ID, e, shop, o.Refunds})
	}
}

func isCredit(refund holdfast.Refund) bool { return refund.Method == holdfast.ByVoucher }

// creditOf is voucher.CreditOf for what was read, and looks in every shop of the organization.
func (r *reconciliation) creditOf(o *refundedOrder, refund uint16) voucher.Credit {
	in := func(shop holdfast.EventID) voucher.Credit {
		found := voucher.FirstCredit(shop, o.id, refund)
		for c := r.credits[found.ID.Order]; c != nil && c.isWithdrawn; c = r.credits[found.ID.Order] {
			found = voucher.FirstCredit(shop, c.id.Order, refund)
		}
		found.Exists = r.credits[found.ID.Order] != nil
		return found
	}
	for _, shop := range r.events {
		if shop.Spec.Vouchers.Enabled && shop.Spec.Organization == o.event.Spec.Organization {
			if found := in(shop.ID); found.Exists {
				return found
			}
		}
	}
	return in(o.shop.ID)
}

func isRefusal(err error) bool { return errors.As(err, new(*holdfast.Refusal)) }

// issueLostCredit sends no email, because the same order has the code that the buyer got in the lost time. Credit whose effect is
// pending is left to the worker, which emails it, unless an order has spent of it.
func (r *reconciliation) issueLostCredit() error {
	for _, o := range r.orders {
		for _, refund := range o.refunds {
			if !isCredit(refund) {
				continue
			}
			found := r.creditOf(&o, refund.Number)
			if found.Exists {
				continue
			}
			id := found.ID
			isPending, err := r.isCreditPending(&o, refund.Number)
			if err != nil {
				return err
			}
			if isPending && !slices.ContainsFunc(r.spends, func(s spend) bool { return s.voucher == id }) {
				continue
			}
			amount := holdfast.Money{AmountMinor: refund.AmountMinor, Currency: o.event.Spec.Currency}
			if o.shop.ID != 0 {
				_, err = conn.Of(r.Client).Submit(r.ctx, o.shop, &command.IssueCredit{Refunded: found.Refunded, Refund: refund.Number, Amount: amount})
			}
			switch {
			case o.shop.ID == 0, isRefusal(err):
				r.note(CreditMissing, holdfast.OrderID{}, o.id, amount)
			case err != nil:
				return err
			default:
				r.vouchers[id] = true
				r.note(CreditIssued, id.Order, o.id, amount)
			}
		}
	}
	return nil
}

func (r *reconciliation) isCreditPending(o *refundedOrder, refund uint16) (bool, error) {
	for e, err := range r.Client.Effects(r.ctx, o.event.EventRef) {
		if err != nil || e.Kind == holdfast.EffectCredit && e.Order == o.id && e.Refund == refund {
			return true, err
		}
	}
	return false, nil
}

// isRecent reports whether credit was issued after some shard's data ends.
func (r *reconciliation) isRecent(c *credit) bool {
	return !r.restoredTo.IsZero() && c.issuedAt.After(r.restoredTo.Add(-clockSkewMax))
}

// refund returns the zero value if the order has no refund with this number.
func (o *refundedOrder) refund(number uint16) (found holdfast.Refund) {
	if at := slices.IndexFunc(o.refunds, func(x holdfast.Refund) bool { return x.Number == number }); at >= 0 {
		found = o.refunds[at]
	}
	return found
}

func (o *refundedOrder) lastRefund() (number uint16) {
	for _, refund := range o.refunds {
		number = max(number, refund.Number)
	}
	return number
}

func (c *credit) isFor(refund holdfast.Refund) bool {
	return isCredit(refund) && refund.AmountMinor == c.amount.AmountMinor
}

// matchCreditWithRefunds looks for the refund of each recent credit. The id of credit is a hash, so it tries the numbers that each
// order's refunds may have had.
func (r *reconciliation) matchCreditWithRefunds() error {
	for i := 0; i < len(r.orders) && len(r.credits) > 0; i++ {
		o := &r.orders[i]
		for number := uint16(1); int(number) <= int(o.lastRefund())+lostRefundsMax; number++ {
			if c := r.credits[r.creditOf(o, number).ID.Order]; c != nil {
				if err := r.matchCredit(o, number, c); err != nil {
					return err
				}
			}
		}
	}
	for _, c := range r.credits {
		if !c.hasOrder && !c.isWithdrawn && r.isRecent(c) {
			if err := r.withdraw(c, CreditWithdrawn, holdfast.OrderID{}); err != nil {
				return err
			}
		}
	}
	return nil
}

// matchCredit leaves credit standing only if the order has its refund. One that staff have repeated with the same amount counts.
func (r *reconciliation) matchCredit(o *refundedOrder, number uint16, c *credit) error {
	c.hasOrder = true
	if c.isFor(o.refund(number)) {
		return nil
	}
	if err := r.repeatRefund(o, number, c); err != nil {
		return err
	}
	if !c.isFor(o.refund(number)) {
		return r.withdraw(c, RefundMissing, o.id)
	}
	r.note(RefundRepeated, c.id.Order, o.id, c.amount)
	return nil
}

// repeatRefund tries to book a lost refund under its number, so that it finds its credit. It refunds the amount and no tickets,
// because the credit does not say which they were.
func (r *reconciliation) repeatRefund(o *refundedOrder, number uint16, c *credit) error {
	var again command.Command
	switch {
	case number == o.lastRefund()+1:
		again = &command.Refund{Order: o.id, Reason: holdfast.RefundOrganizer, NoTickets: true, Amount: c.amount, AsCredit: true}
	case o.refund(number).AmountMinor == c.amount.AmountMinor:
		again = &command.MarkRefunded{Order: o.id, Refund: number, AsCredit: true}
	default:
		return nil
	}
	if _, err := conn.Of(r.Client).Submit(r.ctx, o.event.EventRef, again); err != nil && !isRefusal(err) {
		return err
	}
	now, err := r.Client.GetOrder(r.ctx, o.event.EventRef, o.id)
	o.refunds = now.Refunds
	return err
}

// withdraw lets credit pay for itself, so what orders have spent of it shows as overdrawn.
func (r *reconciliation) withdraw(c *credit, why Finding, refunded holdfast.OrderID) error {
	if err := r.settle(c.id, voucher.Withdrawal(c.id), c.id.Order.Hold(), c.amount.AmountMinor); err != nil {
		return err
	}
	c.isWithdrawn = true
	r.note(why, c.id.Order, refunded, c.amount)
	return nil
}

func (r *reconciliation) settle(id holdfast.TicketID, use holdfast.VoucherUseID, pays holdfast.HoldID, minor int64) error {
	_, err := conn.Of(r.Client).Submit(r.ctx, holdfast.EventRef{ID: id.Order.Event()},
		&command.ChargeVoucher{Order: id.Order, Ticket: id.Number, Use: use, Pays: pays, AmountMinor: minor, Settle: true})
	return err
}

// chargeForOrders does not wait for pending effects: once sales resume, another buyer could reserve the amount first.
func (r *reconciliation) chargeForOrders() error {
	for _, s := range r.spends {
		if !r.vouchers[s.voucher] {
			r.note(VoucherLost, s.voucher.Order, s.order, s.amount)
			continue
		}
		v, err := r.Client.GetVoucher(r.ctx, s.voucher)
		if err != nil {
			return err
		}
		isBooked := func(c holdfast.VoucherCharge) bool {
			return c.Use == s.use && c.IsSettled && c.AmountMinor == s.amount.AmountMinor
		}
		if slices.ContainsFunc(v.Charges, isBooked) {
			continue
		}
		if err := r.settle(s.voucher, s.use, s.order.Hold(), s.amount.AmountMinor); err != nil {
			return err
		}
		r.note(SpendBooked, s.voucher.Order, s.order, s.amount)
	}
	return nil
}

// mayHaveLost reports whether the event of a hold was restored, and does not sell yet. Its shard has then taken the vouchers off
// its unsold holds.
func (r *reconciliation) mayHaveLost(hold holdfast.HoldID) bool {
	at := slices.IndexFunc(r.events, func(e view.Event) bool { return e.ID == hold.Order().Event() })
	return at < 0 || r.events[at].Suspended && !r.events[at].Offloaded
}

// releaseOtherCharges gives each voucher back what no order has spent of it.
func (r *reconciliation) releaseOtherCharges() error {
	isSpent := map[holdfast.VoucherUseID]bool{}
	for _, s := range r.spends {
		isSpent[s.use] = true
	}
	for id := range r.vouchers {
		v, err := r.Client.GetVoucher(r.ctx, id)
		if err != nil {
			return err
		}
		money := func(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: v.Currency} }
		for _, c := range v.Charges {
			if c.AmountMinor == 0 || isSpent[c.Use] || c.Use == voucher.Withdrawal(id) || !r.mayHaveLost(c.Hold) {
				continue
			}
			if err := r.settle(id, c.Use, c.Hold, 0); err != nil {
				return err
			}
			v.BalanceMinor += c.AmountMinor
			if c.IsSettled {
				r.note(AmountReturned, id.Order, c.Hold.Order(), money(c.AmountMinor))
			}
		}
		if v.BalanceMinor < 0 {
			r.note(Overdrawn, id.Order, holdfast.OrderID{}, money(-v.BalanceMinor))
		}
	}
	return nil
}
