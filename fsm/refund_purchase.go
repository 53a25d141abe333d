package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file divides a refund among the orders of a purchase. Every refund of tickets is planned here, because the last one
// takes the fee per order along, which may be in another order's ledger.

// ticketsByOrder are open tickets of several orders. It is only looked up, never iterated.
type ticketsByOrder map[orderSlot]ticketSet

// refundPlans is one refund of a purchase, with at most one plan for each order.
type refundPlans []refundPlan

func (plans refundPlans) owed() (minor int64) {
	for i := range plans {
		minor += plans[i].owed
	}
	return minor
}

// endsPurchase reports whether an order's purchase has no open tickets but the selected ones.
func (s *state) endsPurchase(o *orderRecord, selected ticketsByOrder) bool {
	return !slices.ContainsFunc(s.ordersOfPurchase(o), func(order orderSlot) bool {
		return s.openTickets(s.orders.At(order)) != selected[order]
	})
}

// linesToRefund returns what ends with some tickets of an order's purchase: those tickets, oldest order first, and with the
// last of the purchase its fee per order.
func (s *state) linesToRefund(of *orderRecord, selected ticketsByOrder) (lines []refundLines) {
	isLast := s.endsPurchase(of, selected)
	for _, order := range s.ordersOfPurchase(of) {
		o := s.orders.At(order)
		if tickets := selected[order]; !tickets.isEmpty() {
			feeEnds := tickets == s.openTickets(o) && (isLast || !s.hasEarnedOrderFee(o))
			lines = append(lines, refundLines{order: order, tickets: tickets, orderFee: feeEnds})
		}
	}
	if carrier := s.purchaseOf(of).FeeOrder; isLast && s.detailsOf(s.orders.At(carrier)).FeeStays {
		lines = append(lines, refundLines{order: carrier, orderFee: true})
	}
	return lines
}

// hasEarnedOrderFee reports whether an order has a fee per order that can outlast its tickets. That of a payment which has
// failed, or still can, does not: the buyer could not be asked to pay again for no ticket.
func (s *state) hasEarnedOrderFee(o *orderRecord) bool {
	details := s.detailsOf(o)
	return o.State == holdfast.OrderPaid && details.Quote.OrderFeeMinor > 0 && !details.FeesRefunded
}

// planRefunds computes the refund of what some lines are worth. Each date's rules say whether a buyer loses its fees.
func (s *state) planRefunds(lines []refundLines, reason holdfast.RefundReason) (plans refundPlans) {
	for _, l := range lines {
		keepFees := reason == holdfast.RefundBuyer && s.eventOf(s.orders.At(l.order)).paymentRules.KeepFees
		plans = append(plans, s.planRefund(l, 0, keepFees))
	}
	return plans
}

// divideAmount computes a refund for which the buyer gets an amount, which may be 0. That pays for the lines in turn. Any
// excess comes from what else their orders are worth, and then from those of others, which end nothing.
func (s *state) divideAmount(minor int64, lines, others []refundLines) (plans refundPlans, _ holdfast.Outcome) {
	shares := map[orderSlot]int64{}
	raiseShare := func(order orderSlot, limit int64) {
		more := min(minor, limit-shares[order])
		shares[order] += more
		minor -= more
	}
	worthOf := func(l refundLines) int64 {
		details := s.detailsOf(s.orders.At(l.order))
		return details.worth() - details.DonationMinor + l.unassignedMinor
	}
	for _, l := range lines {
		whole := s.planRefund(l, 0, false)
		raiseShare(l.order, whole.owed+whole.counted)
	}
	for _, l := range lines {
		raiseShare(l.order, worthOf(l))
		plans = append(plans, s.planRefund(l, cmp.Or(shares[l.order], nothingBack), false))
	}
	for _, l := range others {
		if minor > 0 && shares[l.order] < worthOf(l) { // if an amount is left, the orders above have given all
			raiseShare(l.order, worthOf(l))
			plans = append(plans, s.planRefund(l, shares[l.order], false))
		}
	}
	if minor > 0 {
		return nil, holdfast.RefundTooLarge
	}
	return plans, holdfast.OK
}

// payOut decides how the money of each plan goes back from the funds of its order, and returns copies of all those refunds.
// The money first lowers an open invoice.
func (plans refundPlans) payOut(s *state, how payoutChoice) (all []refundRecord) {
	for i := range plans {
		p := &plans[i]
		o := s.orders.At(p.order)
		funds := s.fundsOf(o)
		for _, earlier := range all { // orders can share a payment, whose unbooked refunds count once
			at := slices.IndexFunc(funds, func(f fund) bool { return f.payer == earlier.Payer })
			if at >= 0 && earlier.Method == holdfast.Online {
				funds[at].unbookedMinor = max(funds[at].unbookedMinor-earlier.AmountMinor, 0)
			}
		}
		unpaid := min(p.owed, s.invoiceDue(o, new(s.detailsOf(o))))
		how.withDonation = p.isDonation
		p.refunds = s.planPayouts(takeFunds(funds, p.owed-unpaid, how.manual), how, all)
		p.entry.setTenders(p.refunds, holdfast.TenderInvoice)
		all = append(all, p.refunds...)
	}
	return all
}

// planInFull computes the refund of some tickets of an order's purchase, with their fees.
func (s *state) planInFull(o *orderRecord, selected ticketsByOrder) refundPlans {
	return s.withKeptByExchanges(s.planRefunds(s.linesToRefund(o, selected), holdfast.RefundOrganizer))
}

// refundInFull refunds some of an order's open tickets, with their fees, even if the payment is disputed. What staff have
// taken becomes due. If returnSeats is set, the seats go back on sale. It returns the plan of that order.
func (m *Machine) refundInFull(order orderSlot, tickets ticketSet, returnSeats bool) refundPlan {
	plans := m.state.planInFull(m.state.orders.At(order), ticketsByOrder{order: tickets})
	m.applyRefunds(plans, returnSeats)
	return plans[0]
}

// applyRefunds pays out and applies a refund that the shard makes by itself.
func (m *Machine) applyRefunds(plans refundPlans, returnSeats bool) {
	m.applyRefundsAs(payoutChoice{}, plans, returnSeats)
}

// applyRefundsAs is applyRefunds for a buyer who has said how they want their money.
func (m *Machine) applyRefundsAs(how payoutChoice, plans refundPlans, returnSeats bool) {
	plans.payOut(&m.state, how)
	for i := range plans {
		m.applyRefund(&plans[i], returnSeats)
	}
}

// A refundForecast collects the tickets that an order sweep would refund in full. The zero value is empty.
type refundForecast struct {
	tickets   ticketsByOrder
	purchases []orderSlot // their first orders, each once
}

func (f *refundForecast) add(s *state, o *orderRecord, tickets ticketSet) {
	if f.tickets == nil {
		f.tickets = ticketsByOrder{}
	}
	first := s.purchaseOf(o).First
	if _, isListed := f.tickets[first]; !isListed {
		f.tickets[first] = noTickets
		f.purchases = append(f.purchases, first)
	}
	f.tickets[s.slotOf(o)] = tickets
}

// sums returns what the buyers would get, and adds to a how it would be paid out.
func (f *refundForecast) sums(s *state, a *holdfast.Affected) (owedMinor int64) {
	for _, first := range f.purchases {
		plans := s.planInFull(s.orders.At(first), f.tickets)
		owedMinor += plans.owed()
		plans.forecastPayouts(s, a)
	}
	return owedMinor
}

// forecastPayouts adds to a how a refund that the shard makes by itself would be paid out.
func (plans refundPlans) forecastPayouts(s *state, a *holdfast.Affected) {
	for _, r := range plans.payOut(s, payoutChoice{}) {
		switch {
		case r.waitsForStaff():
			a.ManualMinor += r.AmountMinor
		case r.Method == holdfast.ByVoucher:
			a.CreditMinor += r.AmountMinor
		default:
			a.RefundMinor += r.AmountMinor
		}
	}
}
