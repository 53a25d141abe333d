package report

// This file joins the reports of all dates of a show.

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// OpenShow is like Open for all dates of the event's show, one after the other. Each row begins with the name and the
// start of its date. The sales report ends with the sums, under the date "all". The dates are not read at one moment.
func OpenShow(
	ctx context.Context, c *client.Client, vault *person.Vault, e *view.Event, kind string,
) (sheet.Table, error) {
	dates, err := c.Dates(ctx, e)
	if err != nil {
		return sheet.Table{}, err
	}
	all := sheet.Table{Columns: []string{"date", "starts"}}
	tables := make([]sheet.Table, len(dates))
	for i := range dates {
		if tables[i], err = Open(ctx, c, vault, &dates[i], kind); err != nil {
			return sheet.Table{}, err
		}
		all.Name = tables[i].Name
		for _, column := range tables[i].Columns { // the dates may have asked different questions
			if !slices.Contains(all.Columns, column) {
				all.Columns = append(all.Columns, column)
			}
		}
	}
	hasTitles := slices.ContainsFunc(dates, func(date view.Event) bool { return date.Spec.OwnTitle() != "" })
	if hasTitles { // last, so that the other columns are where they are without it
		all.Columns = append(all.Columns, "date_title")
	}
	all.Rows = func(yield func([]any, error) bool) {
		var sums [][]any
		for i, date := range dates {
			at := make([]int, len(tables[i].Columns))
			for j, column := range tables[i].Columns {
				at[j] = slices.Index(all.Columns, column)
			}
			for cells, err := range tables[i].Rows {
				row := make([]any, len(all.Columns))
				row[0] = date.Name
				if starts := date.Spec.Details.Starts; starts.IsSet() {
					row[1] = startCell(timezone.In(starts.UnixMs, date.Spec.TimeZone.Name), starts.DayOnly)
				}
				for j, cell := range cells {
					row[at[j]] = cell
				}
				if kind == "sales" && err == nil {
					sums = addSales(sums, row)
				}
				if hasTitles {
					row[len(row)-1] = date.Spec.Title
				}
				if !yield(row, err) || err != nil {
					return
				}
			}
		}
		rowSeq(sums)(yield)
	}
	return all, nil
}

// addSales adds a row of a show's sales report to the sum that has the same texts.
func addSales(sums [][]any, row []any) [][]any {
	// Columns.
	const (
		by       = 2
		name     = 3
		currency = 5
	)
	i := slices.IndexFunc(sums, func(sum []any) bool {
		return sum[by] == row[by] && sum[name] == row[name] && sum[currency] == row[currency]
	})
	if i < 0 { // keep the rows of one grouping together, and days in their order
		at := len(sums)
		for j, sum := range sums {
			if sum[by] != row[by] {
				continue
			}
			if row[by] == "day" && sum[name].(string) > row[name].(string) {
				at = j
				break
			}
			at = j + 1
		}
		return slices.Insert(sums, at, append([]any{"all", nil}, row[by:]...))
	}
	for j, cell := range row {
		switch cell := cell.(type) {
		case int:
			sums[i][j] = sums[i][j].(int) + cell
		case holdfast.Money:
			cell.AmountMinor += sums[i][j].(holdfast.Money).AmountMinor
			sums[i][j] = cell
		}
	}
	return sums
}

// startCell returns the cell for an event's start. One without a time of day has only the day.
func startCell(starts time.Time, dayOnly bool) any {
	if dayOnly {
		return starts.Format(time.DateOnly)
	}
	return starts
}
