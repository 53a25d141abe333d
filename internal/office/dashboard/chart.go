package dashboard

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// chart is an SVG drawing of 100 × 100 units that is stretched to fill its container. The labels are HTML, so they stay
// readable on a phone.
type chart struct {
	Title      string
	Top, Half  int    // labels of the vertical axis
	From, To   string // labels at the ends of the time axis
	Bars       []bar
	Area, Line string            // SVG path data
	Currency   holdfast.Currency // if the values are amounts, in minor units

	zone, timeLayout string
}

type bar struct {
	Path, Time string
	Value      int
}

// Amount returns a value of a chart that has a currency.
func (c chart) Amount(minor int) holdfast.Money {
	return holdfast.Money{AmountMinor: int64(minor), Currency: c.Currency}
}

// layoutFor returns how an axis of this length writes its times.
func layoutFor(spanMs int64) string {
	switch {
	case spanMs > 12*hourMs:
		return "2 Jan 15:04"
	case spanMs >= 20*minuteMs:
		return "15:04"
	}
	return time.TimeOnly
}

func newChart(title string, maxValue int, fromMs, toMs int64, zone, timeLayout string) chart {
	c := chart{Title: title, Half: roundUp((maxValue + 1) / 2), zone: zone, timeLayout: timeLayout}
	c.Top = 2 * c.Half
	c.From = c.time(fromMs)
	c.To = c.time(toMs)
	return c
}

// roundUp rounds n up to a number that makes a neat axis label.
func roundUp(n int) int {
	for power := 1; ; power *= 10 {
		for _, tenths := range []int{10, 15, 20, 25, 30, 40, 50, 60, 80} {
			if round := tenths * power / 10; round >= n {
				return round
			}
		}
	}
}

func (c *chart) time(ms int64) string { return timezone.In(ms, c.zone).Format(c.timeLayout) }
func (c *chart) y(n int) float64      { return 100 - 100*float64(n)/float64(c.Top) }

// salesCharts returns a bar chart of the tickets sold over the whole sale. If its bars cover more than a minute each
// and there are recent sales, a more detailed chart of the last hour precedes it.
func salesCharts(s *view.Sales) (all []chart) {
	zone := s.Event.Spec.TimeZone.Name
	if s.Timeline.StepMs > s.LastHour.StepMs && slices.Max(s.LastHour.Sold) > 0 {
		all = append(all, barChart(s.LastHour, zone))
	}
	switch {
	case s.Timeline.StepMs > hourMs && len(s.Days) > 0:
		all = append(all, calendarChart(s.Days))
	case len(s.Timeline.Sold) > 0:
		all = append(all, barChart(inFittingUnit(s.Timeline), zone))
	}
	return all
}

const (
	minuteMs = 60_000
	hourMs   = 60 * minuteMs
	dayMs    = 24 * hourMs
)

// inFittingUnit merges intervals that are too short to mean anything. Only a rush is counted in seconds.
func inFittingUnit(s view.Series) view.Series {
	const rushPerSecond = 10
	isRush := int64(slices.Max(s.Sold))*1000 >= rushPerSecond*s.StepMs && len(s.Sold) > 1
	switch {
	case s.StepMs < minuteMs && !isRush:
		return merged(s, minuteMs)
	case s.StepMs >= 15*minuteMs && s.StepMs < hourMs:
		return merged(s, hourMs)
	}
	return s
}

// merged returns a series with longer intervals. stepMs must be a multiple of the series' own.
func merged(s view.Series, stepMs int64) view.Series {
	factor := int(stepMs / s.StepMs)
	sold := make([]int, (len(s.Sold)+factor-1)/factor)
	for i, n := range s.Sold {
		sold[i/factor] += n
	}
	return view.Series{FromMs: s.FromMs, StepMs: stepMs, Sold: sold}
}

// calendarChart draws a long sale by the venue's days, as the reports count them, or by week.
func calendarChart(days []view.Group) chart {
	const dailyBarsMax = 70
	sold := map[int64]int{}
	for _, day := range days {
		date, _ := time.Parse(time.DateOnly, day.Name) // the shard names days in this layout
		sold[date.UnixMilli()] = day.NetSold()
	}
	dates := slices.Sorted(maps.Keys(sold))
	s := view.Series{FromMs: dates[0], StepMs: dayMs}
	for ms := s.FromMs; ms <= dates[len(dates)-1]; ms += dayMs {
		s.Sold = append(s.Sold, sold[ms])
	}
	title := "Tickets per day, after refunds"
	if len(s.Sold) > dailyBarsMax {
		title = "Tickets per week, after refunds"
		s = merged(s, daysPerWeek*dayMs)
	}
	c := newChart(title, slices.Max(s.Sold), s.FromMs, dates[len(dates)-1], "UTC", "2 Jan 2006")
	c.addBars(s, len(s.Sold))
	return c
}

// revenueChart draws an amount for each day from the first.
func revenueChart(first time.Time, minor []int, currency holdfast.Currency) chart {
	const topAtLeast = 200 // so that the axis has whole amounts
	last := first.AddDate(0, 0, len(minor)-1)
	c := newChart("Revenue per day", max(slices.Max(minor), topAtLeast), first.UnixMilli(), last.UnixMilli(), "UTC", "Mon 2 Jan")
	c.Currency = currency
	c.addBars(view.Series{FromMs: first.UnixMilli(), StepMs: dayMs, Sold: minor}, len(minor))
	return c
}

// salesCurve draws how the tickets of some days, in any order, add up over time. It returns nil without days.
func salesCurve(days []view.Group) *chart {
	sold := map[int64]int{}
	for _, day := range days {
		date, _ := time.Parse(time.DateOnly, day.Name) // the shard names days in this layout
		sold[date.UnixMilli()] += day.NetSold()
	}
	if len(sold) == 0 {
		return nil
	}
	dates := slices.Sorted(maps.Keys(sold))
	var total, most int
	for _, ms := range dates {
		total += sold[ms]
		most = max(most, total)
	}
	from := dates[0]
	to := dates[len(dates)-1]
	c := newChart("Tickets sold so far, after refunds", most, from, to, "UTC", "2 Jan 2006")
	x := func(ms int64) float64 { return 100 * float64(ms-from) / float64(to+dayMs-from) }
	var points strings.Builder
	total = 0
	for _, ms := range dates {
		fmt.Fprintf(&points, " %.1f %.1f %.1f %.1f", x(ms), c.y(total), x(ms+dayMs), c.y(total+sold[ms]))
		total += sold[ms]
	}
	c.Line = "M" + points.String()
	c.Area = c.Line + "V100z"
	return &c
}

func barChart(s view.Series, zone string) chart {
	// Reserve room for this many bars, so that the first few bars of a sale are not stretched across the chart.
	const barsAtLeast = 20
	bars := max(len(s.Sold), barsAtLeast)
	spanMs := int64(bars) * s.StepMs
	per := strings.TrimPrefix(locale.English.Duration(s.StepMs), "1 ")
	c := newChart("Tickets per "+per, slices.Max(s.Sold), s.FromMs, s.FromMs+spanMs, zone, layoutFor(spanMs))
	c.addBars(s, bars)
	return c
}

// addBars draws a series in a chart that has room for so many bars. More refunds than sales leave a gap.
func (c *chart) addBars(s view.Series, bars int) {
	width := 100 / float64(bars)
	for i, n := range s.Sold {
		c.Bars = append(c.Bars, bar{
			Path:  fmt.Sprintf("M%.2f 100V%.1fh%.2fV100z", (float64(i)+.1)*width, c.y(max(n, 0)), .8*width),
			Time:  c.time(s.FromMs + int64(i)*s.StepMs),
			Value: n,
		})
	}
}

// queueChart draws the queue's length as an area and the admissions as a line. It returns nil if there are fewer than
// two samples.
func queueChart(s *view.Sales) *chart {
	samples := s.QueueHistory
	maxValue := 0
	if len(samples) < 2 {
		return nil
	}
	for _, sample := range samples {
		maxValue = max(maxValue, sample.Waiting(), int(sample.Admitted))
	}
	from := samples[0].AtMs
	to := samples[len(samples)-1].AtMs
	c := newChart("Visitors waiting, and admitted so far", maxValue, from, to, s.Event.Spec.TimeZone.Name, layoutFor(to-from))
	var waiting, admitted strings.Builder
	for _, sample := range samples {
		x := 100 * float64(sample.AtMs-from) / float64(to-from)
		fmt.Fprintf(&waiting, " %.1f %.1f", x, c.y(sample.Waiting()))
		fmt.Fprintf(&admitted, " %.1f %.1f", x, c.y(int(sample.Admitted)))
	}
	c.Area = "M0 100" + waiting.String() + "V100z"
	c.Line = "M" + admitted.String()
	return &c
}
