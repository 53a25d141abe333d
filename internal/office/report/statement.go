package report

// This file lays out a settlement statement once, for the page, the PDF, the spreadsheet and the terminal.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
)

// StatementPart is one table of a statement. Its title heads the first column.
type StatementPart struct {
	Title   string
	Columns []string
	Lines   []StatementLine
}

// StatementLine is a line of a part. Its cells are the last of the part's columns; each is nil, an int or a holdfast.Money.
type StatementLine struct {
	Text       string
	Cells      []any
	IsSubtotal bool

	name string // the start of Text, if the organizer has written it
}

// In returns the part with its texts in a language. The names that the organizer has written stay.
func (part StatementPart) In(l *locale.Locale) StatementPart {
	l = l.ForStaff()
	out := StatementPart{Title: l.Translate(part.Title)}
	for _, column := range part.Columns {
		out.Columns = append(out.Columns, l.Translate(column))
	}
	for _, line := range part.Lines {
		line.Text = line.name + l.Translate(strings.TrimPrefix(line.Text, line.name))
		out.Lines = append(out.Lines, line)
	}
	return out
}

// Texts returns a text for each of so many columns.
func (line StatementLine) Texts(columns int, l *locale.Locale) []string {
	texts := make([]string, columns-len(line.Cells), columns)
	for _, cell := range line.Cells {
		switch v := cell.(type) {
		case holdfast.Money:
			texts = append(texts, l.Money(v))
		case int:
			texts = append(texts, l.Count(int64(v)))
		default:
			texts = append(texts, "")
		}
	}
	return texts
}

// DateLabel returns the own title, the start, the city and the venue of a date, and whether it is cancelled.
func DateLabel(d *organizer.StatementDate) string {
	label := d.Event
	if !d.Starts.IsZero() {
		label = eventinfo.ShortStart(d.Starts, d.DayOnly, "Mon 2 Jan 2006")
	}
	if d.IsSeason {
		label = "Season"
	}
	label = strings.TrimPrefix(d.Title+" · "+label, " · ")
	if place := (eventspec.Venue{Name: d.Venue, City: d.City}).ShortName(); place != "" {
		label += " · " + place
	}
	if d.Cancelled {
		label += " (cancelled)"
	}
	return label
}

// StatementParts returns the parts of a statement. That of several dates begins with a line for each.
func StatementParts(s *organizer.Statement) (parts []StatementPart) {
	w := statementWriter{currency: s.Currency, tax: eventinfo.TaxName(s.Dates[0].TimeZone, locale.English)}
	for i := range s.Dates {
		if eventinfo.TaxName(s.Dates[i].TimeZone, locale.English) != w.tax {
			w.tax = "tax"
		}
	}
	if len(s.Dates) > 1 {
		parts = append(parts, w.dates(s))
	}
	parts = append(parts, w.boxOffice(&s.Statement), w.settlement(s), w.addOns(&s.Statement), w.taxes(&s.Statement),
		w.seasonTickets(s), w.imported(s.Imported), house(&s.Statement), holds(&s.Statement))
	return slices.DeleteFunc(parts, func(p StatementPart) bool { return len(p.Lines) == 0 })
}

// StatementNotes returns the sentences below a statement.
func StatementNotes(s *organizer.Statement) (notes []string) {
	if s.OpenInvoicesMinor != 0 {
		notes = append(notes, "The revenue includes "+locale.English.Money(holdfast.Money{AmountMinor: s.OpenInvoicesMinor, Currency: s.Currency})+
			" of invoices that are not paid yet.")
	}
	if s.Exchanged > 0 {
		notes = append(notes, "An exchanged ticket is taken off its old date, and sold on its new one.")
	}
	return append(notes, "The payment provider's own fees are not included.")
}

// ofDate returns the statement of one of a statement's dates.
func ofDate(s *organizer.Statement, date int) *organizer.Statement {
	one := *s
	one.Dates = s.Dates[date : date+1]
	one.Statement = s.Dates[date].Statement
	return &one
}

type statementWriter struct {
	currency holdfast.Currency
	tax      string // such as VAT or sales tax
}

func (w statementWriter) money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: w.currency}
}

func (w statementWriter) amount(text string, minor int64) StatementLine {
	return StatementLine{Text: text, Cells: []any{w.money(minor)}}
}

func (w statementWriter) subtotal(text string, minor int64) StatementLine {
	return StatementLine{Text: text, Cells: []any{w.money(minor)}, IsSubtotal: true}
}

func (w statementWriter) dates(s *organizer.Statement) StatementPart {
	part := StatementPart{Title: "Dates", Columns: []string{"Capacity", "Valid tickets", "Attendance", "Gross", "Net", "To settle"}}
	line := func(text string, d *view.Statement) StatementLine {
		return StatementLine{Text: text,
			Cells: []any{d.Capacity, d.Valid, d.Attended, w.money(d.GrossMinor), w.money(d.NetMinor), w.money(d.SettleMinor)}}
	}
	for i := range s.Dates {
		date := line(DateLabel(&s.Dates[i]), &s.Dates[i].Statement)
		date.name = s.Dates[i].Title
		part.Lines = append(part.Lines, date)
	}
	total := line("Total", &s.Statement)
	total.IsSubtotal = true
	part.Lines = append(part.Lines, total)
	return part
}

// seasonTickets divides the revenue of a season, or says what a single game has of its seasons.
func (w statementWriter) seasonTickets(s *organizer.Statement) StatementPart {
	part := StatementPart{Title: "Season tickets", Columns: []string{"Amount"}}
	sums := s.Season
	switch {
	case sums.EarnedMinor != 0 || sums.DeferredMinor != 0 || sums.OtherMinor != 0:
		part.Lines = []StatementLine{
			w.amount("Earned: games that have begun", sums.EarnedMinor),
			w.amount("Deferred revenue: games to come", sums.DeferredMinor),
			w.amount("Add-ons, order fees and other amounts", sums.OtherMinor),
			w.subtotal("Revenue of season tickets", sums.EarnedMinor+sums.DeferredMinor+sums.OtherMinor),
			w.amount("Deferred revenue without "+w.tax, sums.DeferredMinor-sums.DeferredTaxMinor),
		}
	case sums.Tickets > 0 && len(s.Dates) == 1:
		part.Lines = []StatementLine{
			w.amount("Shares of season tickets ("+locale.English.Count(int64(sums.Tickets))+")", sums.SharesMinor),
			w.subtotal("Revenue with season tickets", s.RevenueMinor+sums.SharesMinor),
		}
	}
	return part
}

func (w statementWriter) boxOffice(s *view.Statement) StatementPart {
	return w.proceeds("Box office", &s.Proceeds, "Gross box office", "Net box office")
}

func (w statementWriter) addOns(s *view.Statement) StatementPart {
	if len(s.AddOns.Prices) == 0 && s.AddOns.GrossMinor == 0 {
		return StatementPart{}
	}
	return w.proceeds("Add-ons", &s.AddOns, "Gross add-ons", "Net add-ons")
}

// proceeds leaves out the lines that most events never have.
func (w statementWriter) proceeds(title string, p *view.Proceeds, gross, net string) StatementPart {
	part := StatementPart{Title: title, Columns: []string{priceColumn, "Quantity", "Amount"}}
	add := func(lines ...StatementLine) { part.Lines = append(part.Lines, lines...) }
	addIfAny := func(text string, minor int64) {
		if minor != 0 {
			add(w.amount(text, minor))
		}
	}
	for _, price := range p.Prices {
		name := strings.TrimSuffix(price.Tier+", "+price.PriceType, ", ")
		text := name
		if price.PriceMinor == 0 {
			text += " (comp)"
		}
		add(StatementLine{Text: text, name: name,
			Cells: []any{w.money(price.PriceMinor), price.Count, w.money(price.AmountMinor)}})
	}
	add(w.subtotal("Face value", p.FaceValueMinor), w.amount("Discounts", p.DiscountsMinor), w.amount("Booking fees charged", p.FeesAddedMinor))
	addIfAny(eventinfo.Capitalize(w.tax)+" added to prices and fees", p.TaxAddedMinor)
	add(w.subtotal("Gross sales", p.GrossSalesMinor), w.amount("Refunds", p.RefundsMinor))
	addIfAny("Given in exchange", p.ExchangesMinor)
	addIfAny("Chargebacks", p.ChargebacksMinor)
	add(w.subtotal(gross, p.GrossMinor), w.amount("Booking fees, without "+w.tax, p.BookingFeesMinor),
		w.amount(eventinfo.Capitalize(w.tax)+", on prices and fees", p.TaxMinor), w.subtotal(net, p.NetMinor))
	return part
}

// settlement lists the deductions. One that does not apply to all dates alike gets a line for each date that has it, because
// its sum could not be recomputed from the totals.
func (w statementWriter) settlement(s *organizer.Statement) StatementPart {
	part := StatementPart{Title: "Deductions", Columns: []string{"Amount"}}
	for _, sum := range s.Deductions {
		var byDate []StatementLine
		isAlike := true
		for i := range s.Dates {
			date := &s.Dates[i]
			at := slices.IndexFunc(date.Deductions, func(d view.DeductionLine) bool { return d.Name == sum.Name })
			if at < 0 {
				isAlike = false
				continue
			}
			d := date.Deductions[at]
			isAlike = isAlike && d.Bps == sum.Bps && d.PerTicketMinor == sum.PerTicketMinor
			base := "its net box office of " + locale.English.Money(w.money(date.NetMinor))
			byDate = append(byDate, w.deduction(d, " ("+DateLabel(date)+")", base))
		}
		if isAlike || len(s.Dates) == 1 {
			part.Lines = append(part.Lines, w.deduction(sum, "", "the net box office"))
		} else {
			part.Lines = append(part.Lines, byDate...)
		}
	}
	if len(part.Lines) > 0 {
		part.Lines = append(part.Lines, w.subtotal("To settle: net box office after deductions", s.SettleMinor))
	}
	return part
}

// deduction describes a deduction. date follows its name, and base is what its percentage is of.
func (w statementWriter) deduction(d view.DeductionLine, date, base string) StatementLine {
	var terms []string
	if d.Bps != 0 {
		terms = append(terms, percentText(d.Bps)+" of "+base)
	}
	if d.PerTicketMinor != 0 {
		terms = append(terms, locale.English.Money(w.money(d.PerTicketMinor))+" per paid ticket, after refunds")
	}
	if d.FixedMinor != 0 && len(terms) > 0 {
		terms = append(terms, locale.English.Money(w.money(d.FixedMinor)))
	}
	line := w.amount(strings.TrimSuffix(d.Name+date+": "+strings.Join(terms, " + "), ": "), d.AmountMinor)
	line.name = d.Name
	return line
}

func (w statementWriter) imported(sold view.Imported) StatementPart {
	part := StatementPart{Title: "Sold elsewhere, and not in the revenue", Columns: []string{"Quantity", "Amount"}}
	if sold != (view.Imported{}) {
		part.Lines = append(part.Lines, StatementLine{Text: "Imported tickets, with their add-ons", Cells: []any{sold.Tickets, w.money(sold.AmountMinor)}})
	}
	if sold.RefundedMinor != 0 {
		part.Lines = append(part.Lines, w.amount("Refunded here, to be paid back outside holdfast", sold.RefundedMinor))
	}
	return part
}

func percentText(bps uint16) string { return strconv.FormatFloat(float64(bps)/100, 'f', -1, 64) + "%" }

func (w statementWriter) taxes(s *view.Statement) StatementPart {
	name := eventinfo.Capitalize(w.tax)
	part := StatementPart{Title: name + " by rate", Columns: []string{"Net", name, "Gross"}}
	line := func(text string, grossMinor, taxMinor int64) StatementLine {
		return StatementLine{Text: text, Cells: []any{w.money(grossMinor - taxMinor), w.money(taxMinor), w.money(grossMinor)}}
	}
	for _, rate := range s.Taxes {
		part.Lines = append(part.Lines, line(percentText(rate.TaxBps), rate.GrossMinor, rate.TaxMinor))
	}
	if len(part.Lines) > 0 {
		total := line("Revenue: box office and add-ons", s.RevenueMinor, -s.TaxMinor-s.AddOns.TaxMinor)
		total.IsSubtotal = true
		part.Lines = append(part.Lines, total)
	}
	return part
}

func house(s *view.Statement) StatementPart {
	line := func(text string, n int) StatementLine { return StatementLine{Text: text, Cells: []any{n}} }
	held := 0
	for _, h := range s.Holds {
		held += h.Held
	}
	lines := []StatementLine{line("Capacity", s.Capacity), line("Blocked", s.Blocked), line("On hold", held), line("Paid", s.Paid),
		line("Comps", s.Comps), line("Refunded", -s.Refunded), line("Exchanged", -s.Exchanged)}
	if s.Imported.Tickets > 0 {
		lines = append(lines, line("Imported", s.Imported.Tickets))
	}
	if s.Tickets != s.Valid {
		lines = append(lines, line("Disputed, suspended, returned or cancelled", s.Valid-s.Tickets))
	}
	lines = append(lines, StatementLine{Text: "Valid tickets", Cells: []any{s.Valid}, IsSubtotal: true}, line("Attendance", s.Attended))
	return StatementPart{Title: "Tickets", Columns: []string{"Quantity"}, Lines: lines}
}

func holds(s *view.Statement) StatementPart {
	part := StatementPart{Title: "Holds", Columns: []string{"Held", "Issued", "Released"}}
	for _, h := range s.Holds {
		part.Lines = append(part.Lines, StatementLine{Text: h.Name, name: h.Name, Cells: []any{h.Held, h.Issued, h.Released}})
	}
	return part
}

// StatementTable returns a statement with one row for each figure, so that a spreadsheet can filter and add them. That of
// several dates has the sums first, under the date "all".
func StatementTable(s *organizer.Statement) sheet.Table {
	var rows [][]any
	add := func(s *organizer.Statement, date ...any) {
		for _, part := range StatementParts(s) {
			for _, line := range part.Lines {
				for _, figures := range line.figures(part) {
					rows = append(rows, slices.Concat(date, []any{part.Title}, figures, []any{string(s.Currency)}))
				}
			}
		}
	}
	if len(s.Dates) > 1 {
		sums := *s
		sums.Dates = s.Dates[:1] // without the part that lists the dates
		add(&sums, "all", nil, "", "", "")
	}
	for i, d := range s.Dates {
		var starts any
		if !d.Starts.IsZero() {
			starts = startCell(d.Starts, d.DayOnly)
		}
		add(ofDate(s, i), d.Event, starts, d.City, d.Venue, map[bool]string{true: "cancelled"}[d.Cancelled])
	}
	return sheet.Table{Name: "Statement", Rows: rowSeq(rows),
		Columns: []string{"date", "starts", "city", "venue", "state", "part", "item", "price", "count", "amount", "currency"}}
}

// figures returns the item, the price, the quantity and the amount of the line's rows in StatementTable.
func (line StatementLine) figures(part StatementPart) (rows [][]any) {
	if part.Columns[0] == priceColumn && len(line.Cells) == len(part.Columns) {
		return [][]any{append([]any{line.Text}, line.Cells...)}
	}
	for i, cell := range line.Cells {
		text := line.Text
		if len(line.Cells) > 1 {
			text = fmt.Sprint(text, ": ", part.Columns[i])
		}
		if _, isCount := cell.(int); isCount {
			rows = append(rows, []any{text, nil, cell, nil})
		} else {
			rows = append(rows, []any{text, nil, nil, cell})
		}
	}
	return rows
}

const priceColumn = "Price"
