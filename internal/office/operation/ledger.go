package operation

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

func init() {
	handle(organizer.GetLedger, getLedger)
	handle(organizer.ExportLedger, exportLedger)
	handle(organizer.GetDailySales, getDailySales)
	handle(organizer.GetReceipts, getReceipts)
	handle(organizer.PrintReceipts, printReceipts)
}

// ledgerRequest names the caller's organization, because an operator's client sees all.
func (c *Call) ledgerRequest(in *organizer.LedgerRequest) query.PeriodRequest {
	return query.PeriodRequest{Period: holdfast.Period(in.Period), Organization: c.User.Organization, Show: in.Show}
}

func getLedger(c *Call, in *organizer.LedgerRequest) (out organizer.Ledger, err error) {
	free, err := c.begin(budget.Export, 0)
	if err != nil {
		return out, err
	}
	defer free()
	ledger, err := report.Ledger(c, c.Client, c.ledgerRequest(in))
	if err != nil {
		return out, err
	}
	out.Shows = append([]string{}, ledger.Shows...)
	for day, until, _ := holdfast.Period(in.Period).Days(); day.Before(until); day = day.AddDate(0, 1, 0) {
		name := holdfast.Period(day.Format(holdfast.MonthLayout))
		month := organizer.LedgerMonth{
			Month:  string(name),
			Closed: name.IsClosedAt(ledger.WallMs),
			Totals: []view.LedgerTotal{},
		}
		for _, t := range ledger.Totals {
			if t.Month == name {
				month.Totals = append(month.Totals, t)
			}
		}
		out.Months = append(out.Months, month)
	}
	return out, nil
}

func exportLedger(c *Call, in *organizer.LedgerExport) (file organizer.File, err error) {
	format := cmp.Or(in.Format, sheet.JSON)
	switch {
	case in.Report != "totals" && in.Report != "receipts":
		return file, apierror.NotFound("report")
	case sheet.ContentTypes[format] == "":
		return file, apierror.Invalid("format", "use csv, xlsx or json")
	case in.Report == "totals":
		ledger, err := getLedger(c, &in.LedgerRequest)
		return TableFile("ledger-"+in.Period, format, report.LedgerTable(ledger)), err
	}
	if err := holdfast.Period(in.Period).Validate(); err != nil {
		return file, err
	}
	if err := c.beginExport(); err != nil {
		return file, err
	}
	all := report.Receipts(c, c.Client, c.ledgerRequest(&in.LedgerRequest))
	return TableFile("receipts-"+in.Period, format, report.ReceiptTable(all)), nil
}

func getDailySales(c *Call, in *organizer.DailySalesRequest) (out organizer.DailySales, err error) {
	days := cmp.Or(in.Days, 7)
	if days < 1 || days > query.DaysMax {
		return out, apierror.Invalid("days", "it must be 1 to %d", query.DaysMax)
	}
	if in.ByShow && days > query.DaysByShowMax {
		return out, apierror.Invalid("days", "it must be 1 to %d when split by show", query.DaysByShowMax)
	}
	first := c.now().UTC().AddDate(0, 0, 1-days)
	if in.From != "" {
		if first, err = time.Parse(time.DateOnly, in.From); err != nil {
			return out, apierror.Invalid("from", "give a date such as 2027-03-08")
		}
	}
	byDay, err := report.DailySales(c, c.Client, c.User.Organization, first, days, in.ByShow)
	totals := view.DayTotals{}
	for _, total := range byDay {
		total.Day = ""
		totals.Add(total)
	}
	return organizer.DailySales{Days: append([]view.DayTotal{}, byDay...), Totals: totals}, err
}

// receipts reads an order and its documents.
func (c *Call) receipts(name string) (o report.Order, all []holdfast.Receipt, err error) {
	if o, err = c.Order(name); err == nil {
		all, err = c.Client.OrderReceipts(c, c.Event.EventRef, o.ID)
	}
	return o, all, err
}

func getReceipts(c *Call, in *organizer.OrderRef) (organizer.Receipts, error) {
	_, all, err := c.receipts(in.Order)
	out := organizer.Receipts{Receipts: []organizer.Receipt{}}
	for _, r := range all {
		one := organizer.Receipt{
			Number:        r.Number,
			Kind:          receipt.Kind(&r),
			Reason:        r.Kind.String(),
			Corrects:      r.Corrects,
			IssuedAt:      receipt.IssuedAt(&r).Format(time.RFC3339),
			Test:          r.Test,
			SellerName:    r.SellerName,
			SellerAddress: r.SellerAddress,
			SellerTaxID:   r.SellerTaxID,
			PayTo:         r.PayTo,
			Title:         r.Title,
			Currency:      string(r.Currency),
			Taxes:         orderjson.Taxes(r.Taxes()),
			DonationMinor: r.DonationMinor,
		}
		if !r.Due.IsZero() {
			one.DueOn = receipt.DueAt(&r).Format(time.DateOnly)
		}
		one.PaymentMethods = make([]organizer.ReceiptShare, len(r.Shares))
		for i, share := range r.Shares {
			one.PaymentMethods[i] = organizer.ReceiptShare{By: share.Tender.String(), Donation: share.IsDonation,
				TaxTotal: orderjson.Taxed(share.Taxed)}
		}
		for _, line := range r.Lines {
			one.Lines = append(one.Lines, organizer.ReceiptLine{Text: receipt.LineText(&r, line, locale.English),
				Count: line.Count, TaxTotal: orderjson.Taxed(line.Taxed)})
		}
		out.Receipts = append(out.Receipts, one)
	}
	return out, err
}

func (c *Call) invoices() person.Invoices {
	return person.Invoices{Client: c.DataClient, Vault: c.Vault}
}

func printReceipts(c *Call, in *organizer.ReceiptsPrintRequest) (organizer.File, error) {
	o, all, err := c.receipts(in.Order)
	if err != nil {
		return organizer.File{}, err
	}
	language, err := c.printLanguage(&in.PrintRequest)
	if err != nil {
		return organizer.File{}, err
	}
	var addressee person.Person
	if len(all) > 0 {
		if addressee, err = c.invoices().Addressee(c, &o.Order); err != nil {
			return organizer.File{}, err
		}
	}
	if err := c.takeTurn(budget.PDF, 0); err != nil {
		return organizer.File{}, err
	}
	file, err := c.Printer.Receipts(all, in.Number, addressee, language(o))
	return pdfFile(file.Name, file.Content), err
}
