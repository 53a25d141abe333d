package dashboard

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/view"
)

func TestChartsChooseAUnitThatFitsTheSale(t *testing.T) {
	for _, c := range []struct {
		stepMs  int64
		sold    []int
		lastDay string
		want    string // the title, the number of bars, and the first bar
	}{
		{1000, []int{2, 0, 1}, "", "Tickets per minute; 1; 00:00: 3"},
		{1000, []int{200, 300}, "", "Tickets per second; 2; 00:00:00: 200"},
		{30 * minuteMs, []int{1, 2, 4}, "", "Tickets per hour; 2; 1 Jan 00:00: 3"},
		{6 * hourMs, []int{7}, "2027-03-12", "Tickets per day, after refunds; 12; 1 Mar 2027: 1"},
		{2 * dayMs, []int{7}, "2027-06-01", "Tickets per week, after refunds; 14; 1 Mar 2027: 3"},
	} {
		var s view.Sales
		s.Event.Spec.TimeZone.Name = "UTC"
		s.LastHour = view.Series{StepMs: minuteMs, Sold: []int{0}}
		s.Timeline = view.Series{StepMs: c.stepMs, Sold: c.sold}
		s.Days = []view.Group{{Name: "2027-03-01", Sold: 6, Refunded: 5}, {Name: "2027-03-07", Sold: 2}, {Name: c.lastDay, Sold: 4}}
		chart := salesCharts(&s)[0]
		if got := fmt.Sprintf("%s; %d; %s: %d", chart.Title, len(chart.Bars), chart.Bars[0].Time, chart.Bars[0].Value); got != c.want {
			t.Errorf("%v in steps of %d ms: got %q, want %q", c.sold, c.stepMs, got, c.want)
		}
	}
}
