package dashboard

import (
	"fmt"
	"slices"
	"strings"
	"time"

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
	Area, Line string // SVG path data

	zone, timeLayout string
}

type bar struct{ Path, Text string }

func newChart(title string, maxValue int, fromMs, toMs int64, zone string) chart {
	c := chart{Title: title, Half: roundUp((maxValue + 1) / 2), zone: zone, timeLayout: time.TimeOnly}
	if span := time.Duration(toMs-fromMs) * time.Millisecond; span > 12*time.Hour {
		c.timeLayout = "2 Jan 15:04"
	} else if span > 40*time.Minute {
		c.timeLayout = "15:04"
	}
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
	if len(s.Timeline.Sold) > 0 {
		all = append(all, barChart(s.Timeline, zone))
	}
	return all
}

func barChart(s view.Series, zone string) chart {
	// Reserve room for this many bars, so that the first few bars of a sale are not stretched across the chart.
	const barsAtLeast = 20
	bars := max(len(s.Sold), barsAtLeast)
	per := strings.TrimPrefix(locale.English.Duration(s.StepMs), "1 ")
	c := newChart("Tickets per "+per, slices.Max(s.Sold), s.FromMs, s.FromMs+int64(bars)*s.StepMs, zone)
	width := 100 / float64(bars)
	for i, n := range s.Sold {
		c.Bars = append(c.Bars, bar{fmt.Sprintf("M%.2f 100V%.1fh%.2fV100z", (float64(i)+.1)*width, c.y(n), .8*width),
			c.time(s.FromMs+int64(i)*s.StepMs) + ": " + count(n)})
	}
	return c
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
	c := newChart("Visitors waiting, and admitted so far", maxValue, from, to, s.Event.Spec.TimeZone.Name)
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
