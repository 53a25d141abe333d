package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file keeps the balances of gift vouchers, which are the tickets of a voucher shop. voucher_payment.go has the other side.

func init() { handle((*Machine).chargeVoucher, nil) }

// A voucherCharge is a holdfast.VoucherCharge. It is stored with the voucher's order, which has at most one for each use.
type voucherCharge struct {
	Use         holdfast.VoucherUseID
	Pays        holdfast.HoldID
	AmountMinor int64
	AtMs        int64
	Ticket      holdfast.TicketNumber
	IsSettled   bool
}

// releasedChargeMs is how long a released charge is kept, to refuse a reservation that it has overtaken.
const releasedChargeMs = 86_400_000

func (x *voucherCharge) fields(c *wire.Codec) {
	c.Fixed(1, x.Use[:])
	c.Fixed(2, x.Pays[:])
	wire.Int(c, 3, &x.AmountMinor)
	wire.Int(c, 4, &x.AtMs)
	wire.Uint(c, 5, &x.Ticket)
	c.Bool(6, &x.IsSettled)
}

// findVoucher returns the order of a voucher, or 0.
func (m *Machine) findVoucher(shop holdfast.EventID, id holdfast.TicketID) orderSlot {
	e, hold, outcome := m.findOrder(shop, id.Order)
	if outcome != holdfast.OK || !e.spec.Vouchers.Enabled || id.Number == 0 {
		return 0
	}
	order := m.state.holds.At(hold).Order
	if m.state.ticketSlot(m.state.orders.At(order), int(id.Number)-1) == 0 {
		return 0
	}
	return order
}

// chargesOf returns the charges of an order's voucher with this index, oldest first.
func (s *state) chargesOf(details *orderDetails, index int) []voucherCharge {
	return slices.DeleteFunc(s.voucherCharges.Values(details.Charges), func(x voucherCharge) bool { return int(x.Ticket) != index+1 })
}

// voucherBalance returns what is left of an order's voucher t, which has this index, whatever its status.
func (s *state) voucherBalance(details *orderDetails, index int, t *ticketRecord) holdfast.VoucherBalance {
	b := holdfast.VoucherBalance{ValidUntil: holdfast.LastVoucherDay(details.ExpiresMs), IsExpired: isDue(details.ExpiresMs, s.wallMs)}
	unchargedMinor := t.PriceMinor
	for _, x := range s.chargesOf(details, index) {
		unchargedMinor -= x.AmountMinor
		if !x.IsSettled {
			b.ReservedMinor += x.AmountMinor
		}
	}
	if !b.IsExpired && !details.endedTickets().has(index) {
		b.BalanceMinor = max(unchargedMinor, 0) + b.ReservedMinor
	}
	return b
}

// isVoucherUnpaid reports whether an order has vouchers whose money is due, or has been refunded in part at the provider.
// Unlike a ticket, a voucher waits for its money: what it has bought could not be taken back.
func (s *state) isVoucherUnpaid(o *orderRecord, details *orderDetails) bool {
	return s.eventOf(o).spec.Vouchers.Enabled && (details.UnassignedMinor > 0 || s.invoiceDue(o, details) > 0)
}

func (s *state) voucherView(o *orderRecord, number holdfast.TicketNumber) holdfast.Voucher {
	e := s.eventOf(o)
	details := s.detailsOf(o)
	index := int(number) - 1
	v := holdfast.Voucher{ID: holdfast.TicketID{Order: s.idOf(o), Number: number}, Currency: e.spec.Currency,
		Mode: e.paymentRules.Mode, ValueMinor: s.tickets.At(s.ticketSlot(o, index)).PriceMinor}
	if !details.IsCardExempt {
		v.Card = s.traitsOf(o)[holdfast.Card]
	}
	isCaptured := o.State == holdfast.OrderPaid
	v.IsUsable = isCaptured && s.ticketStatus(o, &details, index) == holdfast.TicketValid && !isDue(details.ExpiresMs, s.wallMs)
	v.BalanceMinor = v.ValueMinor
	for _, x := range s.chargesOf(&details, index) {
		v.BalanceMinor -= x.AmountMinor
		v.Charges = append(v.Charges, holdfast.VoucherCharge{Use: x.Use, Hold: x.Pays, AmountMinor: x.AmountMinor,
			IsSettled: x.IsSettled, At: holdfast.WallTime(x.AtMs)})
	}
	return v
}

func (m *Machine) chargeVoucher(c *command.ChargeVoucher) holdfast.Outcome {
	s := &m.state
	if m.event(c.Event) == nil {
		return holdfast.EventUnknown
	}
	order := m.findVoucher(c.Event, holdfast.TicketID{Order: c.Order, Number: c.Ticket})
	if order == 0 {
		return holdfast.VoucherUnusable
	}
	o := s.orders.At(order)
	all := s.voucherCharges.Values(s.detailsOf(o).Charges)
	charge := voucherCharge{Use: c.Use, Pays: c.Pays, AmountMinor: c.AmountMinor, AtMs: s.wallMs, Ticket: c.Ticket, IsSettled: c.Settle}
	if at := slices.IndexFunc(all, func(x voucherCharge) bool { return x.Use == c.Use }); at >= 0 {
		charge.AtMs = all[at].AtMs
		switch {
		case all[at] == charge:
			return holdfast.OK
		case !c.Settle:
			return holdfast.VoucherUnusable
		}
		charge.AtMs = s.wallMs
		all = slices.Delete(all, at, at+1)
	}
	switch v := s.voucherView(o, c.Ticket); {
	case c.Settle:
	case s.pausedAfterRestore: // it may have been spent in the lost time
		return holdfast.PaymentsPaused
	case !v.IsUsable, c.AmountMinor == 0, c.AmountMinor > v.BalanceMinor, len(v.Charges) >= holdfast.ChargesPerVoucherMax:
		return holdfast.VoucherUnusable
	}

	all = slices.DeleteFunc(all, func(x voucherCharge) bool { return x.AmountMinor == 0 && x.AtMs+releasedChargeMs < s.wallMs })
	s.voucherCharges.Replace(&s.storeDetails(order).Charges, append(all, charge))
	return holdfast.OK
}

func answerVoucher(m *Machine, c *query.Call, q query.VoucherRequest) (holdfast.Voucher, error) {
	order := m.findVoucher(c.Event, q.Voucher)
	if order == 0 {
		return holdfast.Voucher{}, query.NotFound("voucher", q.Voucher)
	}
	s := &m.state
	o := s.orders.At(order)
	index := int(q.Voucher.Number) - 1
	v := s.voucherView(o, q.Voucher.Number)
	v.Movements = s.voucherMovements(o, new(s.detailsOf(o)), index, s.tickets.At(s.ticketSlot(o, index)))
	return v, nil
}
