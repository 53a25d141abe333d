package refmodel

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for payments and refunds as records: see "How money moves" in docs/concepts/money.md.

// modelRefund is one refund. Its State is due, paid, offset or void; view says more of one that is due.
type modelRefund struct {
	holdfast.Refund
	order, payer *modelHold    // nil for a payment without an order
	payment      *modelPayment // nil if the provider has never had the money
	effect       *modelEffect  // that sends it
}

// modelCredit is money of one payer that an exchange has brought to an order.
type modelCredit struct {
	payer                 *modelHold
	got, has, chargedBack int64
}

// modelFund is money that one order was paid.
type modelFund struct {
	payer  *modelHold
	amount int64
}

func (o *modelOrder) worth() int64 { return o.remaining + o.kept.sum() + o.donation }

func (o *modelOrder) creditOf(payer *modelHold) *modelCredit {
	return first(o.credits, func(c *modelCredit) bool { return c.payer == payer })
}

func (h *modelHold) ownFund() int64 {
	own := h.order.worth() - h.order.invoiceDue()
	for _, c := range h.order.credits {
		own -= c.has
	}
	return own
}

// funds returns the money that the order has, that of the latest payer first.
func (h *modelHold) funds() (funds []modelFund) {
	if h.order.state != holdfast.OrderUnpaid {
		funds = append(funds, modelFund{h, h.ownFund()})
	}
	for _, other := range slices.Backward(h.linked()) {
		if c := h.order.creditOf(other); c != nil {
			funds = append(funds, modelFund{other, c.has})
		}
	}
	return filter(funds, func(f modelFund) bool { return f.amount > 0 })
}

// firstOf takes an amount from funds: first what the provider has refunded of them unasked, and then in their order. A
// manual payout takes everything else first.
func firstOf(funds []modelFund, amount int64, how modelPayout) []modelFund {
	taken := make([]modelFund, len(funds))
	take := func(i int, most int64) {
		part := min(most, funds[i].amount-taken[i].amount, amount)
		taken[i] = modelFund{funds[i].payer, taken[i].amount + part}
		amount -= part
	}
	for i, f := range funds {
		unasked := int64(0)
		if p := f.payer.order.payment; p != nil {
			unasked = max(p.reportedRefunds-p.refundedByProvider()-p.books().Owed, 0)
		}
		if how.manual {
			take(i, max(f.amount-unasked, 0))
		} else {
			take(i, unasked)
		}
	}
	for i := range funds {
		take(i, amount)
	}
	return filter(taken, func(f modelFund) bool { return f.amount > 0 })
}

func needsStaff(funds []modelFund) bool {
	return slices.ContainsFunc(funds, func(f modelFund) bool { return f.payer.order.payment == nil })
}

func (h *modelHold) refundsOnline() bool {
	return h.order.kind != holdfast.SoldElsewhere && h.order.invoiceDue() == 0 && !needsStaff(h.funds())
}

func (h *modelHold) isSuspended() bool {
	return h.order.payment.suspends() ||
		slices.ContainsFunc(h.order.credits, func(c *modelCredit) bool { return c.payer.order.payment.suspends() })
}

func (h *modelHold) refundsWait() bool {
	return h.order.payment.isDisputed() ||
		slices.ContainsFunc(h.order.credits, func(c *modelCredit) bool { return c.has > 0 && c.payer.order.payment.isDisputed() })
}

// paidFor returns the linked orders that have got money of the payment's order.
func (p *modelPayment) paidFor() []*modelHold {
	if p.order == nil {
		return nil
	}
	return filter(p.order.linked(), func(h *modelHold) bool { return h.order.creditOf(p.order) != nil })
}

func (r *modelRefund) counts() bool { return r.State != holdfast.RefundIsVoid }

// allPayments returns what the provider has of the order, and what staff have recorded.
func (o *modelOrder) allPayments() []holdfast.OrderPayment {
	if p := o.payment; p != nil {
		return append([]holdfast.OrderPayment{{Number: 1, Method: holdfast.Online, AmountMinor: p.total,
			At: holdfast.WallTime(max(p.startedMs, o.soldMs)), Author: o.cashier}}, o.payments...)
	}
	return o.payments
}

func (o *modelOrder) paid() (sum int64) {
	for _, p := range o.allPayments() {
		sum += p.AmountMinor
	}
	return sum
}

// method returns that of the latest payment that counts.
func (o *modelOrder) method() (method holdfast.PaymentMethod) {
	for _, p := range o.allPayments() {
		if p.PaysForOrder() {
			method = p.Method
		}
	}
	return method
}

// original returns the payment that p corrects, through all corrections, or else p.
func (o *modelOrder) original(p holdfast.OrderPayment) holdfast.OrderPayment {
	if p.Corrects == 0 {
		return p
	}
	return o.original(o.allPayments()[p.Corrects-1])
}

// sourcesOf returns the payments from which a fund goes back, with those parts as their amounts. Only an invoice numbers them.
func sourcesOf(f modelFund) (parts []holdfast.OrderPayment) {
	o := f.payer.order
	if !o.invoiced {
		return []holdfast.OrderPayment{{Method: o.method(), AmountMinor: f.amount}}
	}
	for _, p := range o.payments {
		if p.PaysForOrder() {
			p.Number = o.original(p).Number
			for _, h := range append(filter(f.payer.linked(), func(h *modelHold) bool { return h != f.payer }), f.payer) {
				p.AmountMinor -= sumOf(filter(h.order.refunds, func(r *modelRefund) bool { return r.payer == f.payer && r.Payment == p.Number }))
			}
			parts = append(parts, p)
		}
	}
	slices.SortFunc(parts, func(a, b holdfast.OrderPayment) int { return cmp.Compare(b.Number, a.Number) })
	for i := range parts {
		parts[i].AmountMinor = min(parts[i].AmountMinor, f.amount)
		f.amount -= parts[i].AmountMinor
	}
	return filter(parts, func(p holdfast.OrderPayment) bool { return p.AmountMinor > 0 })
}

func (m *model) addPayment(o *modelOrder, p holdfast.OrderPayment) {
	p.Number = uint16(len(o.allPayments()) + 1)
	p.At = holdfast.WallTime(m.wallMs)
	o.payments = append(o.payments, p)
}

// modelPayout is what the sender of a refund says. It is zero if the shard refunds by itself.
type modelPayout struct {
	byStaff, manual bool
	method          holdfast.PaymentMethod
	reference       string
}

// grant makes a refund of each payment in some funds.
func (m *model) grant(h *modelHold, funds []modelFund, tickets []*modelTicket, how modelPayout) (refunds []*modelRefund) {
	for _, f := range funds {
		if f.payer != h {
			h.order.creditOf(f.payer).has -= f.amount
		}
		for _, source := range sourcesOf(f) {
			r := m.addRefund(f.payer.order.payment, h, source.AmountMinor)
			r.payer = f.payer
			r.Tickets = numbersOf(tickets)
			r.Method = source.Method
			r.Payment = source.Number
			switch {
			case source.BankEntry != holdfast.BankEntryID{} && !how.manual:
			case how.byStaff && r.Method.IsManual():
				m.paidOut(r, cmp.Or(how.method, r.Method), how.reference)
			case how.manual:
				m.paidOut(r, cmp.Or(how.method, holdfast.ByBankTransfer), how.reference)
			}
			refunds = append(refunds, r)
		}
	}
	return refunds
}

// send asks the provider for the refunds that are not paid out.
func (m *model) send(refunds []*modelRefund) {
	for _, r := range refunds {
		if r.payment != nil {
			m.payOut(r.payment)
		}
	}
}

// addRefund adds a refund that is due. Either p or h may be nil.
func (m *model) addRefund(p *modelPayment, h *modelHold, amount int64) *modelRefund {
	r := &modelRefund{order: h, payment: p, Refund: holdfast.Refund{State: holdfast.RefundIsDue, Method: holdfast.Online,
		AmountMinor: amount, GrantedAt: holdfast.WallTime(m.wallMs)}}
	if p != nil {
		r.payer = p.order
		p.refunded = append(p.refunded, r)
	}
	if h != nil {
		h.order.refunds = append(h.order.refunds, r)
		r.Number = uint16(len(h.order.refunds))
	}
	return r
}

func (m *model) paidOut(r *modelRefund, method holdfast.PaymentMethod, reference string) {
	setState([]*modelRefund{r}, holdfast.RefundIsPaid, nil)
	r.Method = method
	r.Reference = reference
	if method.IsManual() {
		r.Author = m.author
	}
	r.PaidAt = holdfast.WallTime(m.wallMs)
}

func setState(refunds []*modelRefund, state holdfast.RefundState, x *modelEffect) {
	for _, r := range refunds {
		r.State = state
		r.effect = x
		r.PaidAt = time.Time{}
	}
}

// atProvider returns the payment's refunds that are the provider's, and are in a state and an effect, which may be nil.
func (p *modelPayment) atProvider(state holdfast.RefundState, x *modelEffect) []*modelRefund {
	return p.refundsByAge(func(r *modelRefund) bool { return r.Method == holdfast.Online && r.State == state && r.effect == x })
}

func (p *modelPayment) failedRefunds() []*modelRefund {
	return p.refundsByAge(func(r *modelRefund) bool { return r.view().State == holdfast.RefundHasFailed })
}

// refundsByAge returns some of the payment's refunds.
func (p *modelPayment) refundsByAge(keep func(*modelRefund) bool) []*modelRefund {
	found := filter(p.refunded, keep)
	if p.order == nil {
		return found
	}
	slices.SortStableFunc(found, func(a, b *modelRefund) int { return a.GrantedAt.Compare(b.GrantedAt) })
	return found
}

func (x *modelEffect) refunds() []*modelRefund { return x.payment.atProvider(holdfast.RefundIsDue, x) }

func sumOf(refunds []*modelRefund) (sum int64) {
	for _, r := range refunds {
		sum += r.AmountMinor
	}
	return sum
}

// latest returns the last refunds that add up to an amount, or all. It splits one if it must.
func (m *model) latest(refunds []*modelRefund, amount int64) []*modelRefund {
	for len(refunds) > 0 && sumOf(refunds[1:]) >= amount {
		refunds = refunds[1:]
	}
	if excess := sumOf(refunds) - amount; excess > 0 {
		whole := refunds[0]
		part := m.addRefund(whole.payment, whole.order, 0)
		number := part.Number
		*part = *whole
		part.Number = number
		part.AmountMinor -= excess
		whole.AmountMinor = excess
		return append([]*modelRefund{part}, refunds[1:]...)
	}
	return refunds
}

// sendInOneEffect adds an effect for refunds. It becomes the payment's current one if there is none.
func (m *model) sendInOneEffect(p *modelPayment, refunds []*modelRefund) *modelEffect {
	x := m.addEffect(p.event, modelEffect{kind: holdfast.EffectRefund, payment: p, order: p.order, amount: sumOf(refunds)})
	for _, r := range refunds {
		if r.order == p.order {
			x.tickets = slices.Compact(slices.Sorted(slices.Values(append(x.tickets, r.Tickets...))))
		}
	}
	p.current = cmp.Or(p.current, x)
	setState(refunds, holdfast.RefundIsDue, x)
	return x
}

// giveUp dead-letters an effect. The failure of a refund is booked.
func (m *model) giveUp(x *modelEffect) {
	if isRefund(x) && !x.dead {
		for _, r := range filter(x.refunds(), func(r *modelRefund) bool { return r.order != nil }) {
			m.book(r.order.order, holdfast.LedgerRefundFailed, r.AmountMinor)
		}
	}
	x.dead = true
}

func (m *model) lacksAccount(e *modelEvent) bool {
	return e.takesPayments() && slices.Contains(m.disconnected, e.spec.PaymentRules.Account)
}

// failIfDisconnected fails a refund that no worker could send, unless the provider may have it.
func (m *model) failIfDisconnected(x *modelEffect) {
	if isRefund(x) && !x.dead && x.deadlineMs == 0 && m.lacksAccount(x.event) {
		x.code = holdfast.CodeAccountDisconnected
		if !x.undecided {
			m.giveUp(x)
		}
	}
}

func (m *model) setAccount(_ *modelEvent, c *command.SetAccount) holdfast.Outcome {
	if slices.Contains(m.disconnected, c.Account) != c.Connected {
		return holdfast.OK
	}
	m.disconnected = without(m.disconnected, c.Account)
	if !c.Connected {
		m.disconnected = append(m.disconnected, c.Account)
	}
	if len(m.disconnected) > m.limits.DisconnectedMax {
		m.disconnected = m.disconnected[1:]
	}
	usesIt := func(e *modelEvent) bool { return e.takesPayments() && e.spec.PaymentRules.Account == c.Account }
	for _, x := range filter(m.allEffects(), func(x *modelEffect) bool { return isRefund(x) && usesIt(x.event) }) {
		if !c.Connected {
			m.failIfDisconnected(x)
			m.payOut(x.payment)
		} else if x.dead && !x.payment.isDisputed() && x.code == holdfast.CodeAccountDisconnected {
			m.revive(x)
		}
	}
	return holdfast.OK
}

func (r *modelRefund) view() holdfast.Refund {
	v := r.Refund
	if r.payer != r.order {
		v.Payer = r.payer.id.Order()
	}
	switch x := r.effect; {
	case r.State != holdfast.RefundIsDue || r.payment == nil:
	case r.payment.isDisputed() && (x == nil || x.dead):
		v.State = holdfast.RefundIsOnHold
	case x != nil && x.dead:
		v.State = holdfast.RefundHasFailed
		v.Effect = x.id
		v.Code = x.code
	case x != nil && x.deadlineMs != 0:
		v.State = holdfast.RefundIsAtBank
	default:
		v.State = holdfast.RefundIsPending
	}
	return v
}

func (m *model) markRefunded(e *modelEvent, c *command.MarkRefunded) holdfast.Outcome {
	var named []*modelRefund
	switch x, h := e.effect(c.Effect), m.findOrder(e, c.Order); {
	case c.Effect != 0 && (x == nil || !isRefund(x)):
		return holdfast.EffectNotFound
	case c.Effect != 0:
		named = x.refunds()
	case h == nil:
		return holdfast.OrderUnknown
	default:
		named = filter(h.order.refunds, func(r *modelRefund) bool { return r.Number == c.Refund })
	}
	if len(named) == 0 || named[0].State != holdfast.RefundIsDue {
		return holdfast.RefundUnknown
	}
	switch named[0].view().State {
	case holdfast.RefundIsOnHold:
		return holdfast.OrderDisputed
	case holdfast.RefundIsPending, holdfast.RefundIsAtBank:
		return holdfast.RefundPending
	}
	x := named[0].effect
	if x != nil && m.suspended {
		return holdfast.RefundPending
	}
	for _, r := range named {
		m.paidOut(r, cmp.Or(c.Method, holdfast.ByBankTransfer), c.Reference)
	}
	if x == nil {
		return holdfast.OK
	}
	m.sendRestAnew(x)
	return holdfast.OK
}

// sendRestAnew replaces an effect of which some refunds were paid in another way.
func (m *model) sendRestAnew(x *modelEffect) {
	wasDead := x.dead
	dropEffect(x)
	if rest := x.refunds(); len(rest) > 0 {
		again := m.sendInOneEffect(x.payment, rest)
		if wasDead {
			again.dead = true
			again.code = x.code
		}
		m.failIfDisconnected(again)
	}
	m.refundEnded(x.payment)
}

// paidAtProvider records that refunds in effects were made directly at the provider.
func (m *model) paidAtProvider(refunds []*modelRefund) {
	var effects []*modelEffect
	for _, r := range refunds {
		if !slices.Contains(effects, r.effect) {
			effects = append(effects, r.effect)
		}
		m.paidOut(r, holdfast.Online, "")
	}
	for _, x := range effects {
		m.sendRestAnew(x)
	}
}

// books returns the payment's ledger.
func (p *modelPayment) books() holdfast.Ledger {
	l := p.ledger
	l.Capturing = p.capturing()
	l.Owed = sumOf(filter(p.refunded, func(r *modelRefund) bool { return r.State == holdfast.RefundIsDue }))
	l.Refunded = sumOf(filter(p.refunded, func(r *modelRefund) bool { return r.State == holdfast.RefundIsPaid }))
	l.ManuallyRefunded = l.Refunded - p.refundedByProvider()
	if h := p.order; h != nil {
		l.NetSales = h.order.remaining + h.order.donation
		l.RetainedFees = h.order.kept.sum()
		l.Exchanged = h.ownFund() - h.order.worth()
		for _, other := range p.paidFor() {
			l.Exchanged += other.order.creditOf(h).has
		}
	}
	return l
}
