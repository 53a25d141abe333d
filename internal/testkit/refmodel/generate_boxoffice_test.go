package refmodel

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file generates the commands of the box office.

func (d *driver) staffHold(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.StaffHold{Header: h, Selections: d.selections(t, e), SpecVersion: d.specVersion(t, e)}
	c.Allocation = drawAllocation(t, e, c.Selections)
	if often(t, "change", 1, 2) {
		held := d.holdOf(t, e, func(h *modelHold) bool { return h.buyer == h.id.StaffBuyer() })
		if kept := held.event.withoutAddOns(held.units); len(kept) > 0 && often(t, "keep seats", 1, 2) {
			c.Selections = append(c.Selections[:1], command.SeatSelection{Kind: command.SelectSeats, Seats: kept})
		}
		c.Hold = held.id
	}
	// Set only the fields that each kind of selection uses.
	if hold, err := command.Decode(command.Encode(&command.Hold{Selections: c.Selections})); err == nil {
		c.Selections = hold.(*command.Hold).Selections
	}
	if len(e.codes) > 0 && often(t, "the customer's code", 1, 2) {
		c.Code = drawCode(t, e)
	}
	for range below(t, "types", 3) {
		c.Types = append(c.Types, holdfast.PriceTypeIndex(indexOrBeyond(t, "type", e.priceTypeCount())))
	}
	c.Price = drawChosenPrice(t, e)
	c.Donation = drawDonation(t.aside())
	return c
}

func hasOpenInvoice(h *modelHold) bool { return isOrder(h) && h.order.invoiceDue() > 0 }

func (d *driver) recordPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.RecordPayment{Header: h, Order: d.holdOf(t, e, hasOpenInvoice).id.Order(), Reference: one(t, "reference", "", "R 1"),
		AmountMinor: one[int64](t, "amount", 0, 0, 100, 500, 1_000_000), Method: between(t, "method", 0, holdfast.ByBankTransfer)}
	if often(t, "from a statement", 1, 2) {
		c.Order = d.holdOf(t, e, one(t, "order", hasOpenInvoice, isOrder)).id.Order()
		c.EvenIfPaid = true
		c.BankEntry[0] = one[byte](t, "entry", 1, 2, 3, 4)
		c.BookedMs = 86_400_000
		c.IsReturnedRefund = often(t, "returned refund", 1, 5)
	}
	return c
}

func (d *driver) correctPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	hasPayments := func(h *modelHold) bool { return isOrder(h) && len(h.order.payments) > 0 }
	return &command.CorrectPayment{Header: h, Order: d.holdOf(t, e, hasPayments).id.Order(),
		Payment: one[uint16](t, "payment", 0, 1, 1, 1, 2, 3), Method: between(t, "method", 0, holdfast.ByBankTransfer)}
}

func (d *driver) setAccount(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.SetAccount{Header: h, Account: cmp.Or(e.spec.PaymentRules.Account, "other"), Connected: often(t, "connected", 2, 3)}
}

func (d *driver) cancelInvoice(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.CancelInvoice{Header: h, Order: d.holdOf(t, e, hasOpenInvoice).id.Order(),
		EvenIfUsed: often(t, "even if used", 1, 2)}
}

func (d *driver) subscribe(t *dice, h command.Header, _ *modelEvent) command.Command {
	c := one(t, "subscriber", command.Subscribe{Organization: "north"}, command.Subscribe{Emails: true},
		command.Subscribe{Organization: "south"}, command.Subscribe{})
	c.Header = h
	return &c
}

func drawDiscount(t *dice) holdfast.Discount {
	d := holdfast.Discount{Promo: drawPromo(t)}
	if often(t, "staff's own", 1, 4) {
		d = one(t, "discount", holdfast.Discount{Bps: 1234}, holdfast.Discount{Bps: 10_000}, holdfast.Discount{AmountMinor: 333},
			holdfast.Discount{AmountMinor: 1 << 62})
	}
	d.WithoutFees = often(t, "without fees", 1, 4)
	return d
}

func (d *driver) sendPaymentLink(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, func(h *modelHold) bool { return isOpen(h) && h.buyer == h.id.StaffBuyer() })
	c := &command.SendPaymentLink{Header: h, Hold: held.id, Discount: drawDiscount(t),
		ValidMs: one[uint32](t, "valid", 0, 500, 5000, 5000, holdfast.PaymentLinkMsMax)}
	if d.model.holds[held.id] == held && !isOrder(held) {
		c.AmountMinor, _ = d.model.dueWith(held, c.Discount)
	}
	return c
}

// serveCaller holds seats for a customer on the phone, and sends a payment link. Single random commands seldom get so far.
func (d *driver) serveCaller(t *dice, e *modelEvent) {
	d.send(t, &command.StaffHold{Header: d.header(e.id), Selections: drawBestSeats(t)})
	d.do(t, drawStep(t), 2, func() command.Command { return d.sendPaymentLink(t, d.header(e.id), e) })
	if often(t, "the customer calls again", 1, 3) {
		d.send(t, d.cancelPaymentLink(t, d.header(e.id), e))
	}
	d.purchases(t, e)
}

func hasOpenLink(h *modelHold) bool { return h.openLink() != nil }

func (d *driver) cancelPaymentLink(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.CancelPaymentLink{Header: h, Hold: d.holdOf(t, e, hasOpenLink).id}
}
