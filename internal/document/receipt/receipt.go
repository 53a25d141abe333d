// Package receipt shows receipts and credit notes: their words, and their PDF. It uses only what the shard has put into
// a holdfast.Receipt, so a document reads the same whatever has changed since it was issued.
package receipt

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Heading returns what the document of a kind of ledger entry is called, with its number.
func Heading(kind holdfast.LedgerEntryKind, number string, l *locale.Locale) string {
	if kind == holdfast.LedgerSale {
		return l.Text("Receipt {number}", "number", number)
	}
	return l.Text("Credit note {number}", "number", number)
}

// Kind returns "receipt" or "credit_note", for programs.
func Kind(r *holdfast.Receipt) string {
	if r.IsCreditNote() {
		return "credit_note"
	}
	return "receipt"
}

// IssuedAt returns the document's time in the venue's time zone, which decides its month.
func IssuedAt(r *holdfast.Receipt) time.Time { return timezone.In(r.At.UnixMilli(), r.TimeZone) }

// LineText returns what a line is for.
func LineText(line holdfast.ReceiptLine, l *locale.Locale) string {
	switch line.Kind {
	case holdfast.PartOrderFee:
		return cmp.Or(line.Name, l.Text("Fees"))
	case holdfast.PartKeptFees:
		return l.Text("Kept by the organizer")
	case holdfast.PartCredit:
		if line.GrossMinor > 0 {
			return l.Text("Already given back")
		}
		return l.Text("Price reduction")
	}
	return line.Name
}

var reasons = map[holdfast.LedgerEntryKind]string{
	holdfast.LedgerRefund:           locale.Message("Refund"),
	holdfast.LedgerProviderRefund:   locale.Message("Refund"),
	holdfast.LedgerCaptureFailed:    locale.Message("Payment failed"),
	holdfast.LedgerInvoiceCancelled: locale.Message("Invoice cancelled"),
	holdfast.LedgerChargeback:       locale.Message("Charged back"),
}

var waysOfPayment = map[holdfast.SaleKind]string{
	holdfast.SoldByPayment: locale.Message("Online"),
	holdfast.SoldByInvoice: locale.Message("By invoice"),
	holdfast.SoldForCash:   locale.Message("Cash"),
	holdfast.SoldByCard:    locale.Message("Card at the box office"),
}
