// Package receipt shows receipts and credit notes: their words, and their PDF. Apart from the addressee, it uses only
// what the shard has put into a holdfast.Receipt, so only what a document says of payments can change.
package receipt

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Heading returns what the document of a kind of ledger entry is called, with its number. isInvoice is that of its order.
func Heading(kind holdfast.LedgerEntryKind, number string, isInvoice bool, l *locale.Locale) string {
	switch {
	case !kind.HasReceipt():
		return l.Text("Credit note {number}", "number", number)
	case isInvoice:
		return l.Text("Invoice {number}", "number", number)
	}
	return l.Text("Receipt {number}", "number", number)
}

// DueAt returns when an invoice is due, in the venue's time zone. r.Due must be set.
func DueAt(r *holdfast.Receipt) time.Time { return timezone.In(r.Due.UnixMilli(), r.TimeZone) }

// Reminder returns the sentences that ask for what an order still owes, if anything. all has its documents.
func Reminder(o *holdfast.Order, all []holdfast.Receipt, l *locale.Locale) []string {
	if !o.InvoiceOpen || len(all) == 0 || all[0].Due.IsZero() {
		return nil
	}
	return demand(&all[0], holdfast.Money{AmountMinor: o.Balance.DueMinor, Currency: o.Amount.Currency}, l)
}

// demand returns the sentences that ask for the payment of an invoice. r.Due must be set.
func demand(r *holdfast.Receipt, due holdfast.Money, l *locale.Locale) []string {
	sentences := []string{l.Text("Please pay {amount} by {day}, quoting the reference {number}.",
		"amount", l.Money(due), "day", l.Day(DueAt(r)), "number", r.Number)}
	if r.PayTo == "" {
		return sentences
	}
	sentences = append(sentences, l.Text("Pay to: {value}", "value", r.PayTo))
	// A bank compares the name that the payer types with the account's, and warns of fraud if they differ.
	if holder := cmp.Or(r.AccountHolder, r.SellerName); holder != "" {
		sentences = append(sentences, l.Text("Account holder: {name}", "name", holder))
	}
	return sentences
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

// LineText returns what a line of a document is for.
func LineText(r *holdfast.Receipt, line holdfast.ReceiptLine, l *locale.Locale) string {
	if r.Kind == holdfast.LedgerChargebackReversed {
		return l.Text("Chargeback reversed")
	}
	switch line.Kind {
	case holdfast.PartOrderFee:
		return cmp.Or(line.Name, l.Text("Fees"))
	case holdfast.PartRefundedFees:
		if line.GrossMinor > 0 {
			return l.Text("Already refunded")
		}
		return cmp.Or(line.Name, l.Text("Fees"))
	case holdfast.PartGameShare:
		if line.GameStarts.IsZero() {
			return l.Text("Cancelled or separate games")
		}
		return l.Text("Season ticket: share of the game on {day}", "day", l.Day(timezone.In(line.GameStarts.UnixMilli(), r.TimeZone)))
	case holdfast.PartKeptFees, holdfast.PartKeptPrice:
		return l.Text("Retained by the organizer")
	case holdfast.PartCredit, holdfast.PartChargeback:
		if line.GrossMinor > 0 {
			return l.Text("Already refunded")
		}
		if line.Kind == holdfast.PartChargeback {
			return l.Text("Chargeback")
		}
		return l.Text("Price reduction")
	}
	return line.Name
}

var reasons = map[holdfast.LedgerEntryKind]string{
	holdfast.LedgerRefund:           locale.Message("Refund"),
	holdfast.LedgerProviderRefund:   locale.Message("Refund"),
	holdfast.LedgerExchange:         locale.Message("Exchange"),
	holdfast.LedgerCaptureFailed:    locale.Message("Payment failed"),
	holdfast.LedgerInvoiceCancelled: locale.Message("Invoice cancelled"),
	holdfast.LedgerChargeback:       locale.Message("Charged back"),
}

// methodText says how the money of a document has moved, or returns "". A receipt follows a correction of its payment.
func methodText(r *holdfast.Receipt, l *locale.Locale) string {
	if isIssueOfCredit(r) {
		return l.Text("Refund as credit")
	}
	var texts []string
	for _, share := range r.Shares {
		tender := share.Tender
		if r.Method != 0 && (tender == holdfast.TenderCash || tender == holdfast.TenderCard || tender == holdfast.TenderTransfer) {
			tender = r.Method.Tender()
		}
		if text, ok := tenderTexts[tender]; ok && !slices.Contains(texts, l.Text(text)) {
			texts = append(texts, l.Text(text))
		}
	}
	return strings.Join(texts, ", ")
}

// isIssueOfCredit reports whether a document is that of a refund as credit. The shard books it as a voucher that a voucher has paid.
func isIssueOfCredit(r *holdfast.Receipt) bool {
	return r.SaleKind == holdfast.SoldAsCredit && !r.IsCreditNote()
}

// itemText is LineText with the count, and with the names that holdfast has given to vouchers in the reader's language.
func itemText(r *holdfast.Receipt, line holdfast.ReceiptLine, l *locale.Locale) string {
	text := LineText(r, line, l)
	switch {
	case line.Count == 0:
		return text
	case r.SaleKind == holdfast.SoldAsCredit:
		text = l.Text("Store credit")
	case r.ForVouchers:
		each := holdfast.Money{AmountMinor: max(line.GrossMinor, -line.GrossMinor) / int64(line.Count), Currency: r.Currency}
		text = brand.TranslateVoucherText(l, text, each)
	}
	return strconv.Itoa(line.Count) + " × " + text
}

// paymentTexts returns the sentences that say how far the sale of a receipt is paid.
func paymentTexts(r *holdfast.Receipt, isInvoice bool, l *locale.Locale) (sentences []string) {
	money := func(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: r.Currency} }
	add := func(text string) { sentences = append(sentences, text) }
	if isIssueOfCredit(r) {
		return []string{l.Text("Issued as credit for a refund: {amount}.", "amount", l.Money(money(r.Taxes().Sum().GrossMinor)))}
	}
	if r.CreditMinor > 0 {
		add(l.Text("Credit for your exchanged tickets: {amount}.", "amount", l.Money(money(r.CreditMinor))))
	}
	if minor := paidByVouchers(r); minor > 0 {
		add(l.Text("Paid by gift voucher: {amount}.", "amount", l.Money(money(minor))))
	}
	switch {
	case r.DueMinor > 0 && r.PaidMinor > 0:
		add(l.Text("We have received {amount} so far.", "amount", l.Money(money(r.PaidMinor))))
		fallthrough
	case r.DueMinor > 0:
		sentences = append(sentences, demand(r, money(r.DueMinor), l)...)
	case !r.Due.IsZero() && r.PaidMinor == 0:
		add(l.Text("This invoice is cancelled. You owe nothing."))
	case !r.Due.IsZero():
		add(l.Text("We have received {amount} by {day}. Nothing more is due.", "amount", l.Money(money(r.PaidMinor)),
			"day", l.Day(timezone.In(r.PaidAt.UnixMilli(), r.TimeZone))))
		if r.PaidMinor >= r.Taxes().Sum().GrossMinor+r.DonationMinor {
			add(l.Text("This invoice is paid."))
		}
	case isInvoice:
		add(l.Text("This invoice is paid."))
	}
	return sentences
}

func paidByVouchers(r *holdfast.Receipt) (minor int64) {
	for _, share := range r.Shares {
		if share.Tender == holdfast.TenderVoucher {
			minor += share.GrossMinor
		}
	}
	return minor
}

// tenderTexts lacks a refund that is due, whose method is not known yet.
var tenderTexts = map[holdfast.Tender]string{
	holdfast.TenderOnline:   locale.Message("Online"),
	holdfast.TenderInvoice:  locale.Message("By invoice"),
	holdfast.TenderExchange: locale.Message("Exchange"),
	holdfast.TenderTransfer: locale.Message("Bank transfer"),
	holdfast.TenderVoucher:  locale.Message("Gift voucher"),
	holdfast.TenderCash:     locale.Message("Cash"),
	holdfast.TenderCard:     locale.Message("Card at the box office"),
}
