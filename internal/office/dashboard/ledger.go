package dashboard

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has the accountant's page: the ledger of a year, month by month.

type ledgerView struct {
	Year, Show, Organization string
	Shows                    []settingsOption
	Organizations            []string
	Months                   []ledgerMonth // those with documents, the latest first
	Summaries                []ledgerSummary
}

// ledgerSummary has the year in one currency, and either in test mode or not.
type ledgerSummary struct {
	Sum    view.LedgerTotal
	Months []monthSum
}

type monthSum struct {
	Name string
	view.LedgerTotal
}

// Money returns an amount in the summary's currency.
func (s ledgerSummary) Money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: s.Sum.Currency}
}

type ledgerMonth struct {
	Month, Name string
	Closed      bool
	Tables      []ledgerTable
}

// ledgerTable has a month's totals in one currency, and either in test mode or not.
type ledgerTable struct {
	Rows   []view.LedgerTotal // by payment method and rate
	ByRate view.LedgerTotals  // all payment methods together; empty if that would repeat other rows
	Sum    view.LedgerTotal
}

// ledgerRow is a row of a ledgerTable, in words.
type ledgerRow struct {
	By, Rate string
	Amounts  []holdfast.Money
}

// LedgerRow returns the cells of a total. Only the sum of a table has no rate.
func (req *request) LedgerRow(by string, t view.LedgerTotal, withRate bool) ledgerRow {
	row := ledgerRow{By: req.PaidBy(by)}
	if withRate {
		row.Rate = locale.English.Percent(t.TaxBps)
		if t.Donation {
			row.Rate = "Donations"
		}
	}
	for _, minor := range []int64{t.NetMinor, t.TaxMinor, t.GrossMinor, t.SalesMinor, t.CreditsMinor, t.ReclassifiedMinor,
		t.VouchersMinor, t.BalanceMinor} {
		row.Amounts = append(row.Amounts, holdfast.Money{AmountMinor: minor, Currency: t.Currency})
	}
	return row
}

// ledgerDownloads is the query for the files of a period.
type ledgerDownloads url.Values

// Downloads returns the files of a month or a year.
func (v ledgerView) Downloads(period string) ledgerDownloads {
	return ledgerDownloads{"period": {period}, "show": {v.Show}, "organization": {v.Organization}}
}

// URL returns the address of a file, such as totals.csv.
func (query ledgerDownloads) URL(file string) string {
	return Path + "/ledger/" + file + "?" + url.Values(query).Encode()
}

// LedgerOrganizations returns the organizations whose ledger the signed-in person may read.
func (req *request) LedgerOrganizations() (names []string) {
	for _, u := range req.users {
		if slices.Contains(organizer.GetLedger.Row.Roles, u.Role) {
			names = append(names, u.Organization)
		}
	}
	return names
}

func (d *Dashboard) ledgerPage(req *request) error {
	page := ledgerView{
		Year:          cmp.Or(req.FormValue("year"), strconv.Itoa(d.Staff.Now().Year())),
		Show:          req.FormValue("show"),
		Organization:  cmp.Or(req.FormValue("organization"), req.User.Organization),
		Organizations: req.LedgerOrganizations(),
	}
	caller := req.callerFor(page.Organization)
	var ledger organizer.Ledger
	var events []holdfast.EventSummary
	err := parallel.Do(func() (err error) {
		ledger, err = organizer.GetLedger.Call(req.Context(), caller, organizer.LedgerRequest{Period: page.Year, Show: page.Show})
		return err
	}, func() error { // without the list, a show has its name for a title
		events, _ = pagedata.Summaries.Call(req.Context(), caller, holdfast.EventFilter{Show: page.Show, NewestFirst: true})
		return nil
	})
	if err != nil {
		return err
	}
	if page.Show != "" {
		ledger.Shows = []string{page.Show}
	}
	page.Shows = showOptions(ledger.Shows, page.Show, events)
	for _, m := range slices.Backward(ledger.Months) {
		first, _ := time.Parse(holdfast.MonthLayout, m.Month)
		if len(m.Totals) > 0 {
			page.Months = append(page.Months, ledgerMonth{
				Month:  m.Month,
				Name:   first.Format("January 2006"),
				Closed: m.Closed,
				Tables: ledgerTables(m.Totals),
			})
		}
	}
	page.Summaries = summarize(page.Months)
	return req.render("ledger", page)
}

// showOptions calls shows by their titles. If two have the same title, their names tell them apart.
func showOptions(shows []string, chosen string, events []holdfast.EventSummary) (options []settingsOption) {
	titles := map[string]string{}
	for _, event := range events {
		titles[strings.ToLower(event.Show)] = cmp.Or(event.ShowTitle, event.Title)
	}
	uses := map[string]int{}
	for _, show := range shows {
		title := cmp.Or(titles[strings.ToLower(show)], show)
		uses[title]++
		options = append(options, settingsOption{show, title, show == chosen})
	}
	for i, option := range options {
		if uses[option.Text] > 1 {
			options[i].Text += " (" + option.Value + ")"
		}
	}
	slices.SortFunc(options, func(a, b settingsOption) int { return cmp.Compare(a.Text, b.Text) })
	return options
}

func summarize(months []ledgerMonth) (all []ledgerSummary) {
	var sums view.LedgerTotals
	for _, month := range months {
		for _, table := range month.Tables {
			sums.Add(table.Sum)
		}
	}
	for _, sum := range sums {
		summary := ledgerSummary{Sum: sum}
		for _, month := range months {
			for _, table := range month.Tables {
				if table.Sum.Currency == sum.Currency && table.Sum.Test == sum.Test {
					summary.Months = append(summary.Months, monthSum{month.Name, table.Sum})
				}
			}
		}
		all = append(all, summary)
	}
	return all
}

func ledgerTables(totals []view.LedgerTotal) (tables []ledgerTable) {
	for i, t := range totals {
		if i == 0 || t.Currency != totals[i-1].Currency || t.Test != totals[i-1].Test {
			tables = append(tables, ledgerTable{Sum: view.LedgerTotal{Currency: t.Currency, Test: t.Test}})
		}
		table := &tables[len(tables)-1]
		table.Rows = append(table.Rows, t)
		table.Sum.AddAmounts(t)
		t.By = ""
		table.ByRate.Add(t)
	}
	for i, table := range tables {
		if table.Rows[0].By == table.Rows[len(table.Rows)-1].By {
			tables[i].ByRate = nil
		}
	}
	return tables
}

func (d *Dashboard) downloadLedger(req *request) error {
	report, format, _ := strings.Cut(req.PathValue("file"), ".")
	file, err := organizer.ExportLedger.Call(req.Context(),
		req.callerFor(cmp.Or(req.FormValue("organization"), req.User.Organization)),
		organizer.LedgerExport{Report: report, Format: format,
			LedgerRequest: organizer.LedgerRequest{Period: req.FormValue("period"), Show: req.FormValue("show")}})
	if err != nil {
		return err
	}
	return operation.SendFile(req.Context(), req.w, file, d.Log)
}

// ReceiptName returns what the document of a ledger entry is called, with its number.
func (o orderView) ReceiptName(l *locale.Locale, entry holdfast.LedgerEntry) string {
	return receipt.Heading(entry.Kind, entry.Receipt, person.IsInvoice(o.SaleKind, cmp.Or(o.Person, o.Kept.Person)), l)
}
