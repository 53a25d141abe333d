package voucherworker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file makes voucher shops agree with the orders of other events after a restore, which can leave each shard at another moment.
// An order says what it was paid with, so charges follow the orders. Credit that was issued may be spent already, so it stands if
// its refund can be made again.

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
	RefundMissing Finding = "refund_missing" // the refund of some credit is lost, and cannot be made again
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
	r := &reconciliation{Worker: w, ctx: ctx, events: events, vouchers: map[holdfast.TicketID]bool{}}
	for _, step := range []func() error{r.readEvents, r.issueLostCredit, r.matchCreditWithRefunds, r.chargeForOrders, r.releaseOtherCharges} {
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

	restoredTo time.Time        // the earliest moment to which a shard was restored
	orders     []refundedOrder  // of the events that are no voucher shops
	spends     []spend          // of those orders
	credits    []holdfast.Order // of the voucher shops
	vouchers   map[holdfast.TicketID]bool
	withdrawn  []holdfast.Order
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
		}
	}
	return nil
}

func (r *reconciliation) addOrder(e *view.Event, shop holdfast.EventRef, o *holdfast.Order) {
	if e.Spec.Vouchers.Enabled {
		for _, t := range o.Tickets {
			r.vouchers[o.TicketID(t)] = true
		}
		if o.SaleKind == holdfast.SoldAsCredit {
			r.credits = append(r.credits, *o)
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

// creditOf returns the voucher that one of the order's refunds has become, in any shop of the organization.
func (r *reconciliation) creditOf(o *refundedOrder, refund uint16) (id holdfast.TicketID, exists bool) {
	for _, shop := range r.events {
		if shop.Spec.Vouchers.Enabled && shop.Spec.Organization == o.event.Spec.Organization {
			id = holdfast.TicketID{Order: holdfast.CreditOrderID(shop.ID, o.id, refund), Number: 1}
			if r.vouchers[id] {
				return id, true
			}
		}
	}
	return holdfast.TicketID{Order: holdfast.CreditOrderID(o.shop.ID, o.id, refund), Number: 1}, false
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
			id, exists := r.creditOf(&o, refund.Number)
			if exists {
				continue
			}
			isPending, err := r.isCreditPending(&o, refund.Number)
			if err != nil {
				return err
			}
			if isPending && !slices.ContainsFunc(r.spends, func(s spend) bool { return s.voucher == id }) {
				continue
			}
			amount := holdfast.Money{AmountMinor: refund.AmountMinor, Currency: o.event.Spec.Currency}
			if o.shop.ID != 0 {
				_, err = conn.Of(r.Client).Submit(r.ctx, o.shop, &command.IssueCredit{Refunded: o.id, Refund: refund.Number, Amount: amount})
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

// matchCreditWithRefunds looks for the refund of each credit that was issued after some shard's data ends. The id of credit is a
// hash, so it tries the numbers that each order's refunds may have had.
func (r *reconciliation) matchCreditWithRefunds() error {
	recent := map[holdfast.OrderID]holdfast.Order{}
	for _, credit := range r.credits {
		if !r.restoredTo.IsZero() && credit.SoldAt.After(r.restoredTo.Add(-clockSkewMax)) {
			recent[credit.ID] = credit
		}
	}
	for i := 0; i < len(r.orders) && len(recent) > 0; i++ {
		o := &r.orders[i]
		for number := uint16(1); int(number) <= len(o.refunds)+lostRefundsMax; number++ {
			id, _ := r.creditOf(o, number)
			credit, isRecent := recent[id.Order]
			delete(recent, id.Order)
			if isRecent && (int(number) > len(o.refunds) || !isCredit(o.refunds[number-1])) {
				if err := r.repeatRefund(o, number, &credit); err != nil {
					return err
				}
			}
		}
	}
	for _, credit := range r.credits {
		if _, isLeft := recent[credit.ID]; isLeft {
			r.withdrawn = append(r.withdrawn, credit)
		}
	}
	return nil
}

// repeatRefund books a lost refund under its number, so that it finds its credit. It refunds the amount and no tickets, because the
// credit does not say which they were.
func (r *reconciliation) repeatRefund(o *refundedOrder, number uint16, credit *holdfast.Order) error {
	var again command.Command
	switch {
	case int(number) == len(o.refunds)+1:
		again = &command.Refund{Order: o.id, Reason: holdfast.RefundOrganizer, NoTickets: true, Amount: credit.Amount, AsCredit: true}
	case int(number) <= len(o.refunds) && o.refunds[number-1].AmountMinor == credit.Amount.AmountMinor:
		again = &command.MarkRefunded{Order: o.id, Refund: number, AsCredit: true}
	default:
		r.note(RefundMissing, credit.ID, o.id, credit.Amount)
		return nil
	}
	if _, err := conn.Of(r.Client).Submit(r.ctx, o.event.EventRef, again); isRefusal(err) {
		r.note(RefundMissing, credit.ID, o.id, credit.Amount)
		return nil
	} else if err != nil {
		return err
	}
	now, err := r.Client.GetOrder(r.ctx, o.event.EventRef, o.id)
	if err != nil {
		return err
	}
	o.refunds = now.Refunds
	finding := RefundMissing
	if int(number) <= len(o.refunds) && o.refunds[number-1].AmountMinor == credit.Amount.AmountMinor {
		finding = RefundRepeated
	}
	r.note(finding, credit.ID, o.id, credit.Amount)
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
// its unsold holds, or does so when it resumes.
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
			isWithdrawal := c.Hold == id.Order.Hold()
			if c.AmountMinor == 0 || isSpent[c.Use] || isWithdrawal || !r.mayHaveLost(c.Hold) {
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
		if slices.ContainsFunc(r.withdrawn, func(credit holdfast.Order) bool { return credit.ID == id.Order }) {
			// The credit pays for itself, so what orders have spent of it shows as overdrawn.
			use := holdfast.VoucherUseID(id.Order)
			if !slices.ContainsFunc(v.Charges, func(c holdfast.VoucherCharge) bool { return c.Use == use }) {
				if err := r.settle(id, use, id.Order.Hold(), v.ValueMinor); err != nil {
					return err
				}
				v.BalanceMinor -= v.ValueMinor
				r.note(CreditWithdrawn, id.Order, holdfast.OrderID{}, money(v.ValueMinor))
			}
		}
		if v.BalanceMinor < 0 {
			r.note(Overdrawn, id.Order, holdfast.OrderID{}, money(-v.BalanceMinor))
		}
	}
	return nil
}
