package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file says what the organization has owed on each voucher over time. It stores nothing: all follows from the ledger of the
// voucher's order, its charges and its expiry.

// A liability replays what has happened to one voucher. The movements always add up to owed().
type liability struct {
	movements []holdfast.VoucherMovement

	restMinor     int64 // the value, less what is spent or has expired
	discountMinor int64
	hasEnded      bool // refunded, cancelled, or not paid
	chargebacks   int
	endedAs       holdfast.VoucherMovementKind // of the latest end
}

func (l *liability) owed() int64 {
	if l.hasEnded || l.chargebacks > 0 {
		return 0
	}
	return max(l.restMinor, 0)
}

func (l *liability) add(kind holdfast.VoucherMovementKind, atMs, minor int64) {
	if minor != 0 {
		l.movements = append(l.movements, holdfast.VoucherMovement{Kind: kind, At: holdfast.WallTime(atMs), AmountMinor: minor})
	}
}

// spend also books a charge that the voucher does not cover, as after a restore or a chargeback during a checkout.
func (l *liability) spend(x *voucherCharge) {
	before := l.owed()
	l.restMinor -= x.AmountMinor
	l.movements = append(l.movements, holdfast.VoucherMovement{Kind: holdfast.VoucherSpent, At: holdfast.WallTime(x.AtMs),
		AmountMinor: -x.AmountMinor, Order: x.Pays.Order()})
	l.add(cmp.Or(l.endedAs, holdfast.VoucherGiven), x.AtMs, x.AmountMinor-(before-l.owed()))
}

func (l *liability) expire(atMs, minor int64) {
	before := l.owed()
	l.restMinor -= minor
	l.add(holdfast.VoucherLapsed, atMs, l.owed()-before)
}

// book applies an entry of the order's ledger. index is that of the voucher's ticket.
func (l *liability) book(entry *entryRecord, index int) {
	before := l.owed()
	switch entry.Kind {
	case holdfast.LedgerChargeback:
		l.chargebacks++
	case holdfast.LedgerChargebackReversed:
		l.chargebacks--
	}
	if entry.Tickets.has(index) {
		l.hasEnded = entry.Kind != holdfast.LedgerSale
	}
	change := l.owed() - before
	if change == 0 {
		return
	}
	l.endedAs = holdfast.VoucherCancelled
	if entry.Kind == holdfast.LedgerRefund || entry.Kind == holdfast.LedgerProviderRefund {
		paidOut := max(before-l.discountMinor, 0)
		l.add(holdfast.VoucherPaidOut, entry.AtMs, -paidOut)
		l.endedAs = holdfast.VoucherPaidOut
		change += paidOut
	}
	l.add(holdfast.VoucherCancelled, entry.AtMs, change)
}

// voucherMovements returns those of the order's voucher t, which has this index, oldest first.
func (s *state) voucherMovements(o *orderRecord, details *orderDetails, index int, t *ticketRecord) []holdfast.VoucherMovement {
	l := liability{restMinor: t.PriceMinor, discountMinor: t.DiscountMinor}
	issued := holdfast.VoucherSold
	if o.Kind == holdfast.SoldAsCredit {
		issued = holdfast.VoucherCredited
	}
	l.add(issued, o.SoldAtMs, t.PriceMinor-t.DiscountMinor)
	l.add(holdfast.VoucherGiven, o.SoldAtMs, t.DiscountMinor)

	type step struct {
		atMs  int64
		apply func()
	}
	var steps []step // those of one instant keep this order
	unchargedMinor := t.PriceMinor
	for _, x := range s.chargesOf(details, index) {
		unchargedMinor -= x.AmountMinor
		if x.IsSettled && x.AmountMinor > 0 {
			steps = append(steps, step{x.AtMs, func() { l.spend(&x) }})
		}
	}
	if isDue(details.ExpiresMs, s.wallMs) { // what a checkout had reserved by then can still be spent
		steps = append(steps, step{details.ExpiresMs, func() { l.expire(details.ExpiresMs, max(unchargedMinor, 0)) }})
	}
	for _, entry := range s.entriesOf(details) {
		steps = append(steps, step{entry.AtMs, func() { l.book(entry, index) }})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.atMs, b.atMs) })
	for _, each := range steps {
		each.apply()
	}
	return l.movements
}

func answerVoucherTotals(sv *StateView, c *query.Call, q query.VoucherTotalsRequest) (view.VoucherPeriods, error) {
	s := &sv.state
	e := sv.event(c.Event)
	if !e.spec.Vouchers.Enabled {
		return view.VoucherPeriods{}, query.NotFound("voucher shop", c.Event)
	}
	periods := view.VoucherPeriods{Totals: make([]view.VoucherTotals, len(q.EndsMs)), WallMs: s.wallMs}
	for _, o := range s.ordersOf(e) {
		c.Pause()
		details := s.detailsOf(o)
		for index, t := range s.ticketsOf(o) {
			for _, x := range s.voucherMovements(o, &details, index, t) {
				if at, _ := slices.BinarySearch(q.EndsMs, x.At.UnixMilli()+1); at < len(q.EndsMs) {
					periods.Totals[at].Add(x)
				}
			}
		}
	}
	var balanceMinor int64
	for i := range periods.Totals {
		balanceMinor = periods.Totals[i].Close(balanceMinor)
	}
	return periods, nil
}
