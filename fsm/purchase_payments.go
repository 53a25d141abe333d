package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the record of a payment, lists an order's payments, and says from which of them a refund comes.

// orderPayment is a holdfast.OrderPayment, or the payment that an invoice or a link expects. It never changes. A payment at the provider has
// a paymentRecord instead, which also follows its capture and its disputes.
//
// An order stores its vouchers first, then the rest of its sale, and then what has come later.
type orderPayment struct {
	AtMs, AmountMinor int64
	SurplusMinor      int64
	BookedMs          int64
	// DeadlineMs is set if the payment is only expected. Later payments meet it: see invoiceDue.
	DeadlineMs       int64
	BankEntry        holdfast.BankEntryID
	Voucher          holdfast.TicketID
	VoucherUse       holdfast.VoucherUseID
	Cashier          uint16 // see state.cashierNumber
	Corrects         uint16
	Method           holdfast.PaymentMethod
	IsExpected       bool
	IsAtSale         bool
	IsReturnedRefund bool
	HasPayer         bool // staff know the account that it came from
	Reference        reference
}

func (p *orderPayment) isFromStatement() bool { return p.BankEntry != holdfast.BankEntryID{} }

// expectPayment makes a future order an invoice. Its sale completes the record: see storePaymentAtSale.
func (s *state) expectPayment(details *orderDetails) {
	s.orderPayments.Append(&details.Payments, orderPayment{Method: holdfast.ByBankTransfer, IsExpected: true, IsAtSale: true})
}

// expectOnlinePayment keeps the reference that staff have given a payment link, for the payment of its future order.
func (s *state) expectOnlinePayment(details *orderDetails, text string) {
	s.orderPayments.Append(&details.Payments,
		orderPayment{Method: holdfast.Online, IsExpected: true, IsAtSale: true, Reference: newReference(text)})
}

func (p *orderPayment) isOfLink() bool { return p.IsExpected && p.Method == holdfast.Online }

// invoiceOf returns the payment that an order was sold without, or nil.
func (s *state) invoiceOf(details *orderDetails) *orderPayment {
	for p := range s.orderPayments.Backward(details.Payments) {
		if p.IsExpected && !p.isOfLink() {
			return p
		}
	}
	return nil
}

func (s *state) isInvoiced(details *orderDetails) bool { return s.invoiceOf(details) != nil }

// storePaymentAtSale records how the rest of a new order is paid, after its credit and its vouchers.
func (s *state) storePaymentAtSale(order orderSlot) {
	o := s.orders.At(order)
	if o.Kind == holdfast.SoldByPayment {
		return
	}
	details := s.detailsOf(o)
	p := orderPayment{AtMs: o.SoldAtMs, Cashier: o.Cashier, Method: o.Kind.Method(), IsAtSale: true,
		AmountMinor: details.Quote.TotalMinor - s.exchangeCreditOf(o) - s.voucherShareOf(o, &details)}
	if p.AmountMinor <= 0 {
		return
	}
	if details.Payments == 0 {
		s.orderPayments.Append(&s.storeDetails(order).Payments, p)
		return
	}
	_, vouchers := s.paidByVouchers(&details)
	all := s.orderPayments.Values(details.Payments)
	if s.isInvoiced(&details) {
		days := cmp.Or(s.eventOf(o).letterheadFor(o.Receipt).Seller.InvoiceDays, eventspec.InvoiceDaysDefault)
		all[vouchers].AtMs = p.AtMs
		all[vouchers].AmountMinor = p.AmountMinor
		all[vouchers].DeadlineMs = p.AtMs + int64(days)*24*3_600_000
	} else {
		all = slices.Insert(all, int(vouchers), p) // an order that is converted may have later ones
	}
	s.orderPayments.Replace(&s.storeDetails(order).Payments, all)
}

// providerPaymentOf returns what an order was paid online: at the event's provider or, without one, at that of another shop.
// Its amount is 0 if nothing was, as after a failed capture.
func (s *state) providerPaymentOf(o *orderRecord, details *orderDetails) orderPayment {
	p := orderPayment{AtMs: o.SoldAtMs, Cashier: o.Cashier, IsAtSale: true}
	switch {
	case o.Payment != 0:
		p.Method = holdfast.Online
		p.AmountMinor = s.payments.At(o.Payment).chargeMinor()
		p.AtMs = max(p.AtMs, s.payments.At(o.Payment).StartedMs)
	case o.Kind == holdfast.SoldByPayment && !s.eventOf(o).spec.PaymentRules.Enabled(): // Restore asks before anything is derived
		p.Method = holdfast.External
		p.AmountMinor = details.Quote.TotalMinor
	}
	return p
}

// manualPaymentsOf returns the payments that staff have recorded for an order after its sale, oldest first.
func (s *state) manualPaymentsOf(o *orderRecord) []orderPayment {
	if o.Details == 0 {
		return nil
	}
	return slices.DeleteFunc(s.orderPayments.Values(s.orderDetails.At(o.Details).Payments), func(p orderPayment) bool { return p.IsAtSale })
}

// paymentsFor returns all payments that an order has received. The one at the index i has the number i+1.
func (s *state) paymentsFor(o *orderRecord, details *orderDetails) []orderPayment {
	all := slices.DeleteFunc(s.orderPayments.Values(details.Payments), func(p orderPayment) bool { return p.IsExpected })
	if online := s.providerPaymentOf(o, details); online.AmountMinor > 0 {
		for p := range s.orderPayments.Backward(details.Payments) {
			if p.isOfLink() {
				online.Reference = p.Reference
			}
		}
		_, vouchers := s.paidByVouchers(details)
		return slices.Insert(all, int(vouchers), online)
	}
	return all
}

// paidFor returns the sum of an order's payments.
func (s *state) paidFor(o *orderRecord, details *orderDetails) int64 {
	minor := s.providerPaymentOf(o, details).AmountMinor
	for p := range s.orderPayments.Backward(details.Payments) {
		if !p.IsExpected {
			minor += p.AmountMinor
		}
	}
	return minor
}

// methodOf returns the method of the latest payment for an order; 0 if it has none.
func (s *state) methodOf(o *orderRecord, details *orderDetails) holdfast.PaymentMethod {
	for _, p := range slices.Backward(s.paymentViews(o, details)) {
		if p.PaysForOrder() {
			return p.Method
		}
	}
	return 0
}

func (s *state) paymentViews(o *orderRecord, details *orderDetails) (views []holdfast.OrderPayment) {
	for i, p := range s.paymentsFor(o, details) {
		views = append(views, holdfast.OrderPayment{Number: uint16(i + 1), Method: p.Method, AmountMinor: p.AmountMinor,
			At: holdfast.WallTime(p.AtMs), Author: s.eventOf(o).cashier(p.Cashier), Reference: p.Reference.String(),
			Corrects: p.Corrects, SurplusMinor: p.SurplusMinor, IsReturnedRefund: p.IsReturnedRefund, BankEntry: p.BankEntry,
			BookedOn: holdfast.WallTime(p.BookedMs), Voucher: p.Voucher, VoucherUse: p.VoucherUse})
		if p.Corrects != 0 {
			views[p.Corrects-1].Reversed = true
		}
	}
	return views
}

// invoiceDue returns what the buyer has yet to pay of an invoice. The invoice is open while that is above 0.
func (s *state) invoiceDue(o *orderRecord, details *orderDetails) int64 {
	if !s.isInvoiced(details) {
		return 0
	}
	due := details.worth() + s.exchangedOf(details) - s.paidFor(o, details)
	for _, r := range s.refundsOf(o) {
		if r.Stage != refundVoid {
			due += r.AmountMinor
		}
	}
	return due
}

// originalOf returns the number of the payment that a payment replaces or reverses, through all corrections, or its own.
func originalOf(payments []orderPayment, number uint16) uint16 {
	for payments[number-1].Corrects != 0 {
		number = payments[number-1].Corrects
	}
	return number
}

// A refundSource is a payment after its corrections, with what has not yet gone back of it.
type refundSource struct {
	minor           int64
	number          uint16 // see holdfast.Refund.Payment
	method          holdfast.PaymentMethod
	isFromStatement bool
}

// refundSources returns one source for each original payment of an order, oldest first. planned are refunds that are not
// stored yet.
func (s *state) refundSources(payer orderSlot, planned []refundRecord) (sources []refundSource) {
	o := s.orders.At(payer)
	payments := s.paymentsFor(o, new(s.detailsOf(o)))
	indexes := make([]int, len(payments)) // of each original payment's source
	for i, p := range payments {
		if p.Corrects == 0 {
			indexes[i] = len(sources)
			sources = append(sources, refundSource{number: uint16(i + 1), isFromStatement: p.isFromStatement()})
		}
		source := &sources[indexes[originalOf(payments, uint16(i+1))-1]]
		source.minor += p.AmountMinor
		source.method = p.Method
	}
	var unnamed int64 // refunds of the provider's payment, and those of cluster version 1
	for _, r := range append(s.refunds.Values(s.purchaseOf(o).Refunds), planned...) {
		switch {
		case r.Payer != payer, r.Stage == refundVoid:
		case r.Payment == 0:
			unnamed += r.AmountMinor
		default:
			sources[indexes[r.Payment-1]].minor -= r.AmountMinor
		}
	}
	if o.Payment != 0 { // chargebacks take from it too
		l := s.ledgerOf(s.payments.At(o.Payment))
		online := &sources[slices.IndexFunc(sources, func(x refundSource) bool { return x.method == holdfast.Online })]
		online.number = 0
		online.minor += l.ChargebackLoss - l.ChargedBack - l.Owed - l.Refunded - sumOfRefunds(slices.DeleteFunc(slices.Clone(planned),
			func(r refundRecord) bool { return r.Payer != payer || r.Payment != 0 }))
		return sources
	}
	for i := range slices.Backward(sources) {
		part := min(unnamed, sources[i].minor)
		sources[i].minor -= part
		unnamed -= part
	}
	return sources
}

// splitFund divides a fund among the payments of its payer, the latest first. Only an invoice and an order with vouchers can have
// the money of several. At cluster version 1, all of it went back by the method of the latest.
func (s *state) splitFund(f fund, withDonation bool, planned []refundRecord) (parts []refundSource) {
	o := s.orders.At(f.payer)
	details := s.detailsOf(o)
	if _, vouchers := s.paidByVouchers(&details); vouchers == 0 && !s.isInvoiced(&details) || s.clusterVersion < 2 {
		return []refundSource{{minor: f.minor, method: s.methodOf(o, &details)}}
	}
	sources := s.refundSources(f.payer, planned)
	if !withDonation {
		sources = withoutDonation(sources, details.DonationMinor)
	}
	for _, source := range slices.Backward(sources) {
		source.minor = min(source.minor, f.minor)
		f.minor -= source.minor
		if source.minor > 0 {
			parts = append(parts, source)
		}
	}
	return parts
}
