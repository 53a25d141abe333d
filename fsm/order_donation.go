package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the donation of a purchase. docs/concepts/money.md has the rules in words.
//
// A hold has the amount that its buyer has chosen, and its quote adds that to the total. The sale moves it to the first order of
// the purchase, where it is a third part of the order's worth, beside the remaining value and what was kept. So it is paid,
// captured, charged back and refunded like all other money, but no rule about tickets, fees or tax ever sees it.

// checkDonation returns OK if a command sets no donation, or one that the event takes.
func (e *event) checkDonation(donation holdfast.ChosenPrice) holdfast.Outcome {
	if donation.IsSet && !e.spec.MayDonate(donation.AmountMinor) {
		return holdfast.DonationNotAllowed
	}
	return holdfast.OK
}

func (m *Machine) setDonation(slot holdSlot, donation holdfast.ChosenPrice) {
	if donation.IsSet {
		first := m.findHold(m.firstOfBasket(m.state.holds.At(slot).ID))
		m.state.holds.Edit(first).DonationMinor = donation.AmountMinor
	}
}

// donationOf returns the donation of an unsold hold. Without payment rules, a sale has only the prices of its units.
func (e *event) donationOf(h *holdRecord) int64 {
	if !e.paymentRules.Enabled() {
		return 0
	}
	return h.DonationMinor
}

// takeDonation takes up to minor from the donation.
func (v *orderValue) takeDonation(minor int64) { v.donation -= min(minor, v.donation) }

// planDonationRefund computes the refund of the donation of an order's purchase. It returns no plan if there is none. Unassigned
// refunds pay for it first, unless staff pay it out.
func (s *state) planDonationRefund(of *orderRecord, isPaidOut bool) refundPlans {
	order := s.purchaseOf(of).First
	if s.detailsOf(s.orders.At(order)).DonationMinor == 0 {
		return nil
	}
	before := s.valueOf(s.orders.At(order))
	plan := refundPlan{order: order, after: before, isDonation: true}
	if !isPaidOut {
		plan.counted = min(before.donation, before.unassigned)
	}
	plan.owed = before.donation - plan.counted
	plan.after.donation = 0
	plan.after.unassigned -= plan.counted
	plan.after.remaining += plan.counted
	plan.entry = s.newEntry(order, holdfast.LedgerRefund, plan.owed, &before, &plan.after)
	return refundPlans{plan}
}

// losesDonation reports whether an order's purchase has a cancelled date, and no ticket left for another.
func (s *state) losesDonation(o *orderRecord) bool {
	isCancelled := func(order orderSlot) bool { return s.dateOf(order).isCancelled() }
	return s.endsPurchase(o, nil) && slices.ContainsFunc(s.ordersOfPurchase(o), isCancelled)
}

// returnDonation refunds the donation of an order's purchase, if a cancellation has left that without tickets.
func (m *Machine) returnDonation(order orderSlot) refundPlans {
	o := m.state.orders.At(order)
	plans := m.state.planDonationRefund(o, false)
	if len(plans) == 0 || !m.state.losesDonation(o) {
		return nil
	}
	m.applyRefunds(plans, false)
	return plans
}

// addDonationsToAffected adds what returnDonation would give back, once the tickets of a forecast are refunded. orders are those
// of the dates to cancel.
func (s *state) addDonationsToAffected(a *holdfast.Affected, orders []orderSlot, f *refundForecast) {
	seen := map[purchaseSlot]bool{}
	for _, order := range orders {
		o := s.orders.At(order)
		plans := s.planDonationRefund(o, false)
		if len(plans) == 0 || seen[o.Purchase] || !s.endsPurchase(o, f.tickets) {
			continue
		}
		seen[o.Purchase] = true
		plans.forecastPayouts(s, a)
	}
}

// donationChargedBack returns what chargebacks have taken from an order's donation, and a reversal can give back to it.
func (s *state) donationChargedBack(o *orderRecord) (minor int64) {
	for _, entry := range s.entriesOf(new(s.detailsOf(o))) {
		if entry.Kind == holdfast.LedgerChargeback || entry.Kind == holdfast.LedgerChargebackReversed {
			minor -= entry.DonationMinor
		}
	}
	if minor > 0 && s.losesDonation(o) {
		return 0
	}
	return minor
}

// withoutDonation lowers an order's refund sources by the money that has paid for its donation, so that a refund of tickets does
// not leave a voucher to pay for that.
func withoutDonation(sources []refundSource, donationMinor int64) []refundSource {
	for i := range slices.Backward(sources) {
		if sources[i].method != holdfast.ByVoucher {
			part := min(donationMinor, sources[i].minor)
			sources[i].minor -= part
			donationMinor -= part
		}
	}
	return sources
}

// divideByTender returns the tenders of a ledger entry's donation, and those of its other money, which adds up to restMinor.
func (s *state) divideByTender(o *orderRecord, entry *entryRecord, restMinor int64) (donation, rest tenderSums) {
	left := entry.DonationMinor
	rest = s.tendersOf(o, entry, restMinor+left)
	if left == 0 {
		return donation, rest
	}
	move := func(t holdfast.Tender, minor int64) {
		donation[t] += minor
		rest[t] -= minor
		left -= minor
	}
	for t := range holdfast.Tender(holdfast.TenderCount) {
		if sign := int64(cmp.Compare(left, 0)); t != holdfast.TenderVoucher && sign*rest[t] > 0 {
			move(t, sign*min(sign*left, sign*rest[t]))
		}
	}
	move(o.tenderAtSale(), left) // what an unassigned refund has paid
	return donation, rest
}
