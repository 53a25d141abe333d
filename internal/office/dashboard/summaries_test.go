package dashboard

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

func TestTheLedgersSummariesKeepCurrenciesAndModesApart(t *testing.T) {
	var month ledgerMonth
	for i, currency := range []holdfast.Currency{"eur", "usd"} {
		for j, test := range []bool{false, true} {
			sum := view.LedgerTotal{Currency: currency, Test: test}
			sum.GrossMinor = int64(100 + 10*i + j)
			month.Tables = append(month.Tables, ledgerTable{Sum: sum})
		}
	}
	summaries := summarize([]ledgerMonth{month, month})
	if len(summaries) != 4 {
		t.Fatalf("got %d summaries, want 4", len(summaries))
	}
	for _, s := range summaries {
		if len(s.Months) != 2 || s.Months[0].GrossMinor+s.Months[1].GrossMinor != s.Sum.GrossMinor {
			t.Errorf("got the rows %+v, want two that add up to %+v", s.Months, s.Sum)
		}
	}
}

func TestTheWeekListsItsBestShowsAndAddsUpTheOthers(t *testing.T) {
	today := time.Date(2027, 3, 8, 0, 0, 0, 0, time.UTC)
	var totals []view.DayTotal
	for shows := 1; shows <= weekShowsMax+2; shows++ {
		totals = append(totals, view.DayTotal{Day: "2027-03-08", Show: fmt.Sprint(shows), GrossMinor: int64(shows)})
		week := addUpSales(view.DayTotal{}, totals, today)
		if want := min(shows, weekShowsMax); len(week.Shows) != want || week.OtherShows != shows-want {
			t.Errorf("%d shows are listed and %d are not, want %d of %d listed", len(week.Shows), week.OtherShows, want, shows)
		}
		sum := week.Others.GrossMinor
		for rank, show := range week.Shows {
			sum += show.GrossMinor
			if want := fmt.Sprint(shows - rank); show.Show != want {
				t.Errorf("row %d has the show %s, want %s", rank, show.Show, want)
			}
		}
		if sum != week.Sum.GrossMinor {
			t.Errorf("the rows of %d shows add up to %d, want %d", shows, sum, week.Sum.GrossMinor)
		}
	}
}
