package fsm

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file gives buyers back the orders that a restore has lost. Each capture stores a short record of its sale
// with the payment at the provider. It has no name or address, which could not be erased there. The payment of a change
// is captured automatically, so it has no record, and is refunded.
//
//	buyer [16] | promotion: its position in the event's list + 1, or 0 | for each unit: unit, price type, price | any donation
//
// The numbers are varints.

// SaleRecord returns the record of an order that lets recoverSale make it again. It returns nil if there is no such
// order, or if the record would be longer than holdfast.PurchaseBytesMax.
func (m *Machine) SaleRecord(id holdfast.OrderID) []byte {
	slot := m.findHold(id.Hold())
	if slot == 0 || m.state.holds.At(slot).State != holdfast.HoldSold {
		return nil
	}
	h := m.state.holds.At(slot)
	e := m.state.events[h.Event]
	details := m.state.detailsOf(m.state.orders.At(h.Order))
	promo := slices.IndexFunc(e.paymentRules.Promos, func(p eventspec.Promo) bool { return p.Code == details.Promo })
	buyer := m.state.buyers.At(h.Buyer).ID
	b := binary.AppendUvarint(slices.Clone(buyer[:]), uint64(promo+1))
	for _, unit := range e.unitsOf(h, nil) {
		for _, n := range [...]uint64{uint64(unit), uint64(e.units.PriceType(unit)), uint64(e.units.Price(unit))} {
			b = binary.AppendUvarint(b, n)
		}
	}
	// A payment after a failed capture is without the donation.
	hasFailed := func(x *entryRecord) bool { return x.Kind == holdfast.LedgerCaptureFailed }
	if details.Quote.DonationMinor > 0 && !slices.ContainsFunc(m.state.entriesOf(&details), hasFailed) {
		b = binary.AppendUvarint(b, uint64(details.Quote.DonationMinor))
	}
	if len(b) > holdfast.PurchaseBytesMax {
		return nil
	}
	return b
}

// lostSale is a decoded Machine.SaleRecord.
type lostSale struct {
	fixedSale
	promo *eventspec.Promo
	quote eventspec.Quote // with the event's present fees and tax
}

// parseSaleRecord returns false if the record is malformed, or names what the event does not have.
func (e *event) parseSaleRecord(b []byte) (p lostSale, ok bool) {
	if len(b) < len(p.buyer) {
		return p, false
	}
	b = b[copy(p.buyer[:], b):]
	ok = true
	below := func(limit uint64) uint64 {
		n, length := binary.Uvarint(b)
		if length <= 0 || n >= limit {
			b = nil
			ok = false
			return 0
		}
		b = b[length:]
		return n
	}
	if promo := below(uint64(len(e.paymentRules.Promos)) + 1); promo > 0 {
		p.promo = &e.paymentRules.Promos[promo-1]
	}
	basket := eventspec.Basket{Currency: e.spec.Currency}
	afterAddOn := false
	var donationMinor int64
	for len(b) > 0 {
		if _, length := binary.Uvarint(b); length == len(b) {
			donationMinor = int64(below(eventspec.PriceMinorMax + 1))
			ok = ok && donationMinor > 0
			break
		}
		unit := holdfast.SeatIndex(below(uint64(e.units.Len())))
		kind := holdfast.PriceTypeIndex(below(uint64(e.spec.PriceTypes())))
		price := int64(below(eventspec.PriceMinorMax + 1))
		addOn := ok && e.units.IsAddOn(unit)
		if !ok || slices.Contains(p.units, unit) || len(p.units) == holdfast.UnitsPerOrderMax ||
			addOn && (kind != 0 || len(p.units) == 0) || !addOn && afterAddOn {
			return p, false
		}
		p.units = append(p.units, unit)
		p.types = append(p.types, kind)
		p.prices = append(p.prices, price)
		basket.Add(price, addOn)
		afterAddOn = addOn
	}
	p.quote = e.paymentRules.Quote(basket, p.promo)
	p.quote.DonationMinor = donationMinor
	p.quote.TotalMinor += donationMinor
	return p, ok && len(p.units) > 0 && p.buyer != holdfast.BuyerID{}
}

// recoverSale makes the order of a captured payment that the shard does not know, while sales are suspended after a
// restore. The order gets the id, seats and prices that it had, so the buyer's link and tickets work again. The rules
// for new holds do not apply, because the buyer has passed them once. It returns false and makes no order if a seat is
// sold or blocked, a day is full, or the amount is not the one that the sale costs.
func (m *Machine) recoverSale(e *event, c *command.ReportUnmatchedPayment) bool {
	if !m.state.pausedAfterRestore || !c.Captured || e.Life.Over || e.spec.Status == eventspec.StatusCancelled ||
		e.saleState == holdfast.SaleDraft && e.renewal == nil || c.Hold.IsZero() || c.Hold.IsReservation() ||
		c.Attempt > holdfast.AttemptsMax ||
		m.findAttempt(c.Hold, c.Attempt) != 0 {
		return false
	}
	bought, ok := e.parseSaleRecord(c.Purchase)
	if link := e.findExpected(c.Hold); link != nil && !link.isUnconfirmed() {
		// The quoted price applies, and the link or transfer has the use of its code.
		buyer := c.Hold.StaffBuyer()
		if !link.isLink() {
			buyer = link.Transfer.Buyer
		}
		isSame := link.Quote.SeatsMinor == bought.quote.SeatsMinor && link.Quote.AddOnsMinor == bought.quote.AddOnsMinor
		ok = ok && isSame && link.Changes == holdfast.OrderID{} && bought.buyer == buyer && link.allowsCard()
		bought.quote = link.Quote
		bought.promo = nil
	}
	if !ok || bought.quote.TotalMinor != c.Amount.AmountMinor || len(bought.units) > m.state.unitsPerOrderMax() {
		return false
	}
	// An unsold hold on one of the seats must have ended in the lost time, or this buyer could not have paid for it.
	var ended []holdSlot
	p := paymentRecord{Hold: c.Hold, Buyer: bought.buyer, Quote: bought.quote, Attempt: c.Attempt, Event: e.index,
		SeatCount: uint8(len(bought.units)), Capture: holdfast.CaptureManual, State: holdfast.PaymentCaptured,
		Captured: c.Amount.AmountMinor}
	if own := m.findHold(c.Hold); own != 0 {
		ended = append(ended, own)
		if earlier := m.findAttempt(c.Hold, m.state.holds.At(own).Attempt); earlier != 0 {
			p.EmailHash = m.state.payments.At(earlier).EmailHash
			p.Traits = m.state.payments.At(earlier).Traits
		}
	}
	p.Traits[holdfast.Card] = c.Card
	for _, unit := range bought.units {
		if e.units.OwnState(unit) == holdfast.Blocked {
			return false
		}
		if owner := e.units.Owner(unit); owner != 0 && !slices.Contains(ended, owner) {
			ended = append(ended, owner)
		}
	}
	var released []holdfast.SeatIndex
	for _, slot := range ended {
		h := m.state.holds.At(slot)
		if h.State == holdfast.HoldSold || h.Event != e.index {
			return false
		}
		released = e.unitsOf(h, released)
	}
	if e.units.CheckDays(bought.units, released) != holdfast.OK {
		return false
	}
	if bought.promo != nil {
		p.Promo = bought.promo.Code
		if !m.canUsePromo(e, bought.promo, false) {
			return false
		}
	}

	if !m.freeForLostSale(e, bought.units) {
		return false
	}

	person := m.state.personAt(m.findPerson(c.Hold), c.Hold)
	for _, slot := range ended {
		if m.state.holds.Has(slot) { // it may have ended with its basket
			m.endHold(slot, holdfast.HoldExpired)
		}
	}
	m.dropOfferOf(c.Hold)
	bought.seatsMinor = bought.quote.SeatsMinor
	slot := m.holdFixedSale(e, c.Hold, &bought.fixedSale)
	m.state.holds.Edit(slot).Attempt = c.Attempt
	if person != nil {
		m.setPerson(c.Hold, person)
	}
	payment := m.addPayment(p)
	m.attachRef(payment, c.Payment)
	m.sellCaptured(e, slot, payment)
	m.creditEntryOf(e, bought.buyer)
	return true
}

// creditEntryOf is creditRecoveredOrder for the buyer's entries in the event's ballots that have their positions.
func (m *Machine) creditEntryOf(e *event, buyer holdfast.BuyerID) {
	for _, b := range m.state.ballotsOfShow(e) {
		if slot := b.entries.findBuyer(buyer); slot != 0 && b.entries.At(slot).Position != 0 {
			m.creditRecoveredOrder(b, slot, e)
		}
	}
}

// creditRecoveredOrder notes that a waiting entry has had its offer, if recoverSale has made its order on one of the
// dates. The entrant is then neither told that they have lost, nor offered more seats.
func (m *Machine) creditRecoveredOrder(b *ballot, slot ballotEntrySlot, dates ...*event) {
	for _, date := range dates {
		if b.entries.At(slot).State != entryWaiting {
			return
		}
		hold := m.findHold(b.entries.At(slot).ID.BallotOffer(date.id))
		if hold != 0 && m.state.holds.At(hold).State == holdfast.HoldSold {
			b.setState(slot, entryOffered)
			b.entries.Edit(slot).Date = date.id
			b.offers++
		}
	}
}

// dropOfferOf removes the waitlist entry that would be offered seats under this id, if there is one.
func (m *Machine) dropOfferOf(id holdfast.HoldID) {
	if !id.IsEmailedOffer() {
		return
	}
	for e := range m.state.eachEvent {
		i := slices.IndexFunc(e.waitlist, func(r waitlistSlot) bool { return m.state.waitlist.At(r).Offer == id })
		if i >= 0 {
			m.removeFromWaitlist(e, m.state.waitlist.At(e.waitlist[i]).Buyer)
		}
	}
}
