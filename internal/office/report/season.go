package report

// This file lays out a season's report, for the page, the spreadsheet and the terminal.

import (
	"cmp"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
)

// SeasonTable has a row for each game, and then the total. A cell is empty if its game has no such figure yet.
func SeasonTable(r *organizer.SeasonReport) sheet.Table {
	table := sheet.Table{Name: "Season", Columns: []string{"game", "day", "class", "season_tickets", "single_tickets", "attendance",
		"no_shows", "average_price", "revenue", "deferred"}}
	hasImports := r.Total.ImportedMinor != 0
	if hasImports {
		table.Columns = append(table.Columns, "sold_elsewhere")
	}
	var lastTotal *organizer.GameFigures
	if r.Last != nil {
		table.Columns = append(table.Columns, "last_attendance", "last_average_price", "last_revenue")
		lastTotal = &r.Last.Total
	}
	money := func(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: r.Currency} }
	row := func(title, day, class string, f organizer.GameFigures, last *organizer.GameFigures) []any {
		var attendance, noShows any
		if f.Played > 0 {
			noShows = f.NoShows
		}
		if cmp.Or(f.Played, f.Attendance) > 0 {
			attendance = f.Attendance
		}
		cells := []any{title, day, class, f.SeasonTickets, f.SingleTickets, attendance, noShows, money(f.AveragePriceMinor),
			money(f.RevenueMinor), money(f.DeferredMinor)}
		if hasImports {
			cells = append(cells, money(f.ImportedMinor))
		}
		if last != nil {
			cells = append(cells, last.Attendance, money(last.AveragePriceMinor), money(last.RevenueMinor))
		}
		return append(cells, make([]any, len(table.Columns)-len(cells))...)
	}
	var rows [][]any
	for _, game := range r.Games {
		title := game.Title
		if game.Cancelled {
			title += " (cancelled)"
		}
		var day string
		if !game.Starts.IsZero() {
			day = game.Starts.Format("2006-01-02")
		}
		rows = append(rows, row(title, day, game.PriceClass, game.GameFigures, game.Last))
	}
	table.Rows = rowSeq(append(rows, row("Total", "", "", r.Total, lastTotal)))
	return table
}

// SeasonLines returns the headings of SeasonTable, and its rows as texts.
func SeasonLines(r *organizer.SeasonReport, l *locale.Locale) (headings []string, rows [][]string) {
	table := SeasonTable(r)
	for _, column := range table.Columns {
		headings = append(headings, l.Translate(sheet.Heading(column)))
	}
	const texts = 3 // columns before the figures

	for cells := range table.Rows { //nolint:errcheck // the rows are in memory
		var row []string
		for _, cell := range cells[:texts] {
			row = append(row, cell.(string))
		}
		row[1] = l.Translate(row[1]) // the day
		rows = append(rows, append(row, StatementLine{Cells: cells[texts:]}.Texts(len(cells)-texts, l)...))
	}
	total := rows[len(rows)-1]
	total[0] = l.Translate(total[0])
	return headings, rows
}
