package report

import (
	"iter"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file has the accountant's tables. docs/organizers/accounting.md explains the columns.

// LedgerTable has one row for each month, currency, payment method and tax rate.
func LedgerTable(ledger organizer.Ledger) sheet.Table {
	var rows [][]any
	for _, month := range ledger.Months {
		first, _, _ := holdfast.Period(month.Month).Days()
		state := "open"
		if month.Closed {
			state = "closed"
		}
		for _, t := range month.Totals {
			row := []any{first.Year(), int(first.Month()), state, modeName(t.Test), string(t.Currency), t.By,
				rateCell(t.TaxBps, t.Donation)}
			rows = append(rows, appendAmounts(row, t.Currency, t.SalesMinor, t.CreditsMinor, t.NetMinor, t.TaxMinor,
				t.GrossMinor, t.ReclassifiedMinor, t.BalanceMinor, t.VouchersMinor))
		}
	}
	return sheet.Table{
		Name: "Ledger",
		Rows: rowSeq(rows),
		Columns: []string{"year", "month", "state", "mode", "currency",
			"sold_by", "tax_percent", "sales", "credits", "net", "tax", "gross", "reclassified", "balance", "vouchers"},
	}
}

// rateCell returns a tax rate in percent. A donation is outside the scope of the tax, which is not the same as a rate of 0.
func rateCell(bps uint16, isDonation bool) any {
	if isDonation {
		return "donation"
	}
	return float64(bps) / 100
}

// ReceiptTable has one row for each receipt or credit note and each of its payment methods and tax rates. A document
// that moves no money has one row without a payment method, so that the numbers have no gap.
func ReceiptTable(all iter.Seq2[holdfast.Receipt, error]) sheet.Table {
	rows := func(yield func([]any, error) bool) {
		for r, err := range all {
			if err != nil {
				yield(nil, err)
				return
			}
			var starts any // tells the dates of a show apart
			if !r.Starts.IsZero() {
				starts = startCell(timezone.In(r.Starts.UnixMilli(), r.TimeZone), r.DayOnly)
			}
			shares := r.Shares
			if len(shares) == 0 {
				shares = []holdfast.TenderShare{{}}
			}
			for _, t := range shares {
				method := ""
				if !t.IsZero() {
					method = t.Tender.String()
				}
				row := []any{r.Number, receipt.Kind(&r), r.Kind.String(), r.Corrects, receipt.IssuedAt(&r),
					r.Title, starts, r.Order.String(), r.Code.String(), r.SellerName, r.SellerTaxID, modeName(r.Test),
					string(r.Currency), method, rateCell(t.TaxBps, t.IsDonation)}
				amounts := []int64{t.NetMinor(), t.TaxMinor, t.GrossMinor, 0}
				if r.ForVouchers {
					amounts = []int64{0, 0, 0, t.GrossMinor}
				}
				if !yield(appendAmounts(row, r.Currency, amounts...), nil) {
					return
				}
			}
		}
	}
	return sheet.Table{Name: "Receipts", Rows: rows, Columns: []string{"number", "kind", "reason", "corrects",
		"issued_at", "event", "event_starts", "order", "code", "seller", "seller_tax_id", "mode", "currency", "sold_by",
		"tax_percent", "net", "tax", "gross", "vouchers"}}
}

func modeName(test bool) string {
	if test {
		return holdfast.ModeTest.String()
	}
	return holdfast.ModeLive.String()
}

func appendAmounts(row []any, currency holdfast.Currency, amounts ...int64) []any {
	for _, minor := range amounts {
		row = append(row, holdfast.Money{AmountMinor: minor, Currency: currency})
	}
	return row
}
