package rehearsal

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file writes a report as one HTML file, without scripts or other files.

//go:embed report.html
var reportSource string

var reportTemplate = sync.OnceValue(func() *template.Template {
	funcs := template.FuncMap{"count": count, "duration": duration}
	return template.Must(template.New("").Funcs(funcs).Parse(reportSource))
})

// reportPage is the data of the template.
type reportPage struct {
	*organizer.RehearsalReport
	Outlook         Outlook
	Summary, Cached string
	Charts          []chart
	Pace            []stretch
	Limits          []limitName // the legend of Pace
	Passed          int         // checks of the audit
}

// WriteHTML writes a report for people.
func WriteHTML(w io.Writer, r *organizer.RehearsalReport) error {
	page := reportPage{RehearsalReport: r, Outlook: OutlookOf(r, locale.English), Summary: Summary(r), Cached: "too few to tell"}
	if share, known := cachedShare(r); known {
		page.Cached = percent(share)
	}
	for _, check := range r.Audit {
		if check.OK {
			page.Passed++
		}
	}
	if len(r.Timeline) > 0 {
		page.Charts = []chart{
			newChart("Seats sold", r, r.Seats, func(p organizer.SalePoint) int { return p.Sold }),
			newChart("People waiting", r, 0, func(p organizer.SalePoint) int { return p.Waiting }),
			newChart("People shopping", r, 0, func(p organizer.SalePoint) int { return p.Shopping }),
			newChart("Time to reserve seats (p90, ms)", r, 0, func(p organizer.SalePoint) int { return p.HoldP90Ms }),
		}
		page.Pace, page.Limits = paceOf(r.Timeline)
	}
	return reportTemplate().Execute(w, page)
}

// The size of a chart's plot, in the units of its SVG.
const (
	plotWidth  = 360
	plotHeight = 110
)

// chart is one figure of the sale over time.
type chart struct {
	Title    string
	Line     string // the points of an SVG polyline
	Top      int    // the value at the top of the plot
	Mid, End string // the labels of the time axis
}

// newChart draws a chart whose axis reaches at least top.
func newChart(title string, r *organizer.RehearsalReport, top int, value func(organizer.SalePoint) int) chart {
	endMs := float64(max(r.Timeline[len(r.Timeline)-1].AtMs, 1))
	c := chart{Title: title, Top: top, Mid: duration(endMs / 2), End: duration(endMs)}
	for _, p := range r.Timeline {
		if value(p) > c.Top {
			c.Top = roundUp(value(p))
		}
	}
	c.Top = max(c.Top, 2)
	var line strings.Builder
	for _, p := range r.Timeline {
		fmt.Fprintf(&line, "%.1f,%.1f ", plotWidth*float64(p.AtMs)/endMs, plotHeight*(1-float64(value(p))/float64(c.Top)))
	}
	c.Line = line.String()
	return c
}

// roundUp returns the next even number that has one or two digits before its zeros.
func roundUp(n int) int {
	step := 2 * int(math.Pow10(max(int(math.Log10(float64(n)))-1, 0)))
	return (n + step - 1) / step * step
}

// stretch is a time in which one limit decided how many visitors were let in. From and Width are percentages.
type stretch struct {
	Limit       string
	From, Width float64
}

type limitName struct{ Limit, Text string }

var limitNames = []limitName{
	{"ramp_up", "ramp-up"},
	{"latency", "the servers"},
	{"provider", "the payment provider"},
	{"rate", "your rate"},
	{"ceiling", "your ceiling"},
	{"stock", "few available seats"},
	{"queue", "nobody waiting"},
}

// paceOf returns the stretches of a timeline, and the names of the limits in them.
func paceOf(points []organizer.SalePoint) (all []stretch, names []limitName) {
	endMs := float64(max(points[len(points)-1].AtMs, 1))
	from := 0.0
	for _, p := range points {
		to := 100 * float64(p.AtMs) / endMs
		if n := len(all); n > 0 && all[n-1].Limit == p.LimitedBy {
			all[n-1].Width += to - from
		} else {
			all = append(all, stretch{Limit: p.LimitedBy, From: from, Width: to - from})
		}
		from = to
	}
	for _, name := range limitNames {
		if slices.ContainsFunc(all, func(s stretch) bool { return s.Limit == name.Limit }) {
			names = append(names, name)
		}
	}
	return all, names
}
