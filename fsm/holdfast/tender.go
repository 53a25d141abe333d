package holdfast

import "slices"

// A Tender is what the reports by payment method list revenue under: a way in which money moves, or an account in which
// revenue waits for its money. One document can have several, as in a split tender at a till.
type Tender uint8

// The tenders. The numbers are stored and sent on the wire.
const (
	TenderOnline   Tender = 0 // the payment provider. A refund counts from when it is granted
	TenderCash     Tender = 1
	TenderCard     Tender = 2 // the venue's own terminal
	TenderTransfer Tender = 3
	// TenderInvoice has invoices until staff record their payments, and sales that were paid outside the shop.
	TenderInvoice Tender = 4
	// TenderExchange has the value that goes from old tickets to new ones. Its sum over the dates of a show is 0.
	TenderExchange  Tender = 5
	TenderRefundDue Tender = 6 // refunds until staff pay them out
	TenderVoucher   Tender = 7 // gift vouchers and credit

	TenderCount = 8
)

var tenderNames = []string{"payment", "cash", "card", "transfer", "invoice", "exchange", "refund_due", "voucher"}

func (t Tender) String() string { return enumName(tenderNames, "tender_", uint8(t)) }

// Tender returns the tender of money that moves by this method.
func (m PaymentMethod) Tender() Tender {
	switch m {
	case InCash:
		return TenderCash
	case ByCard:
		return TenderCard
	case ByBankTransfer:
		return TenderTransfer
	case ByVoucher:
		return TenderVoucher
	}
	return TenderOnline
}

// TenderShare is the part of a receipt or credit note that has one tender and one tax rate.
type TenderShare struct {
	Tender     Tender `cbor:",omitzero"`
	IsDonation bool   `cbor:",omitzero"` // it has no tax rate
	Taxed
}

// PaidBy returns the names of the tenders that have paid for the order, after corrections: those of its payments, and then
// an open invoice and exchanged tickets. If there is none, it returns the name of the SaleKind, such as complimentary.
func (o *Order) PaidBy() (names []string) {
	add := func(t Tender) {
		if !slices.Contains(names, t.String()) {
			names = append(names, t.String())
		}
	}
	for _, p := range o.Payments {
		if p.PaysForOrder() && p.Method != External {
			add(p.Method.Tender())
		}
	}
	if o.InvoiceOpen {
		add(TenderInvoice)
	}
	if o.Balance.CreditMinor > 0 {
		add(TenderExchange)
	}
	if len(names) == 0 {
		return []string{o.SaleKind.String()}
	}
	return names
}
