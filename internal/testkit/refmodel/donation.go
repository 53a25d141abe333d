package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the rules for donations: see "Donations" in docs/concepts/money.md.

// donate gives a hold the donation of a command, if that has one. It returns false if the event does not take the amount.
func (h *modelHold) donate(donation holdfast.ChosenPrice) bool {
	if !donation.IsSet {
		return true
	}
	currency, _ := h.event.spec.Currency.Rule()
	minor := donation.AmountMinor
	h.donation = minor
	return minor >= 0 && minor <= h.event.spec.PaymentRules.Donations.MaxMinor && minor%currency.ChargeStep == 0
}

// total returns what the buyer pays for a bill.
func (b modelBill) total() int64 { return b.totals().Total() + b.donation }

// donationRefund returns the terms for the donation of a purchase, or none.
func (p *modelPurchase) donationRefund(isPaidOut bool) []refundTerms {
	first := p.orders[0]
	if first.order.donation == 0 {
		return nil
	}
	terms := refundTerms{h: first, onlyDonation: true}
	if !isPaidOut {
		terms.unassigned = first.order.unassigned
	}
	return []refundTerms{terms}
}

// lowerByDonation is lowerByRefund for a donation.
func (m *model) lowerByDonation(o *modelOrder, unassigned int64) (gets int64) {
	counted := min(unassigned, o.donation)
	gets = o.donation - counted
	o.donation = 0
	o.unassigned -= counted
	o.remaining += counted
	m.book(o, holdfast.LedgerRefund, gets)
	return gets
}

// isCalledOff reports whether a purchase has no tickets, and one of its dates is cancelled.
func (p *modelPurchase) isCalledOff() bool {
	return len(p.ticketsLeft()) == 0 && slices.ContainsFunc(p.orders, func(h *modelHold) bool { return h.event.isCancelled() })
}

func (m *model) returnDonation(p *modelPurchase) {
	if p.isCalledOff() {
		for _, terms := range p.donationRefund(false) {
			m.refundBy(terms)
		}
	}
}
