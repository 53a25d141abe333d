package browser

import (
	"context"
	"flag"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

var compare = flag.String("compare", "", "another holdfast binary, whose seat map BenchmarkSeatMap measures too")

// largeVenues are two venues with 90,000 seats.
var largeVenues = []struct{ name, sections string }{
	{"blocks", `[{names: 101-124, tier: a, rows: "1-30 x 50"}, {names: 201-236, tier: b, rows: "1-30 x 50"}]`},
	{"stands", `[{names: 1-2, tier: a, rows: "1-75 x 300"}, {names: 3-4, tier: b, rows: "1-75 x 300"}]`},
}

// timeTheMap notes when the map is on the screen. It then opens a section, and notes how long its seats take to appear.
const timeTheMap = `window.timed = (async () => {
	const frame = () => new Promise(requestAnimationFrame);
	const shown = async ready => { while (!ready()) await frame(); await frame(); await frame(); return performance.now(); };
	const map = await shown(() => document.body?.dataset.ready === 'seats');
	document.querySelector('.sections a').click();
	return [map, await shown(() => document.querySelector('.plan .seat.available')) - map];
})()`

// BenchmarkSeatMap measures the seat map of 90,000 seats in Chromium without a GPU, on a phone's and a desktop's screen:
//
//   - usable-ms: from the request for the page until the map is on the screen and reacts
//   - section-ms: from choosing a section until its seats can be pressed, without the animation
//   - pan-fps: frames a second while a finger drags the seats
//   - far-pan-fps: the same after zooming out twice, with thousands of seats in view
//
// Each figure is the median of the iterations. It needs -binary, and also measures the binary of -compare.
func BenchmarkSeatMap(b *testing.B) {
	own := *binary
	defer func() { *binary = own }()
	for _, build := range []struct{ name, path string }{{"this", own}, {"other", *compare}} {
		if build.path == "" {
			continue
		}
		b.Run(build.name, func(b *testing.B) {
			*binary = build.path
			s := startDemo(b)
			for _, hall := range largeVenues {
				s.sell(hall.name,
					"queue: {}\ntiers: [{name: a, price: 80}, {name: b, price: 50}]\nsections: "+hall.sections+"\n")
				for _, screen := range []screen{phone, desktop} {
					b.Run(hall.name+"/"+screen.name, func(b *testing.B) {
						measureMap(b, visit(b, s.Addresses[0], screen), hall.name)
					})
				}
			}
		})
	}
}

func measureMap(b *testing.B, v *tab, event string) {
	v.beforeEveryPage("time the map", timeTheMap)
	figures := map[string][]float64{}
	note := func(unit string, value float64) { figures[unit] = append(figures[unit], value) }
	v.open("/e/" + event + "/seats") // the browser and the frontend are warm, the browser's cache is not
	eval[[]float64](v, "timed")
	for b.Loop() {
		v.do("empty the cache", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
			_, err := cdp.Call(ctx, tab, network.ClearBrowserCache, cdp.Empty{})
			return err
		}))
		v.open("/e/" + event + "/seats")
		times := eval[[]float64](v, "timed")
		note("usable-ms", times[0])
		note("section-ms", times[1])
		note("pan-fps", v.pan())
		v.eval("zoom out", `for (const _ of [1, 2]) document.querySelector('[data-zoom^="0."]').click()`)
		note("far-pan-fps", v.pan())
	}
	b.ReportMetric(0, "ns/op")
	for unit, values := range figures {
		slices.Sort(values)
		b.ReportMetric(values[len(values)/2], unit)
	}
}

// pan drags the map back and forth for about two seconds, and returns the frames a second, or 0 if it did not move.
func (v *tab) pan() float64 {
	v.t.Helper()
	const where = `JSON.stringify(document.querySelector('.seat-layer')?.style.transform ??
		[document.querySelector('.plan').scrollLeft, document.querySelector('.plan').scrollTop])`
	at := eval[[]float64](v, `(async () => {
		const plan = document.querySelector('.plan');
		plan.scrollIntoView({ block: 'nearest' });
		for (const _ of [1, 2, 3]) await new Promise(requestAnimationFrame);
		const box = plan.getBoundingClientRect(), own = window.frameTimes = [], count = now => {
			own.push(now);
			if (own === window.frameTimes) requestAnimationFrame(count);
		};
		requestAnimationFrame(count);
		return [box.x + box.width / 2, box.y + box.height / 2];
	})()`)
	places := map[string]bool{}
	source := input.GestureSourceType("touch")
	if eval[bool](v, `!document.querySelector('.seat-layer')`) {
		source = "mouse" // a map that is a scrolling box moves with the wheel
	}
	for _, way := range []float64{-1, 1, -1, 1} {
		v.do("drag", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
			_, err := cdp.Call(ctx, tab, input.SynthesizeScrollGesture, input.SynthesizeScrollGestureParams{
				X: at[0] - 120*way, Y: at[1] - 120*way, XDistance: 240 * way, YDistance: 240 * way, Speed: 700,
				GestureSourceType: source})
			return err
		}))
		places[eval[string](v, where)] = true
	}
	if len(places) < 2 {
		return 0
	}
	return eval[float64](v,
		`{ const all = frameTimes; frameTimes = null; 1000 * (all.length - 1) / (all.at(-1) - all[0]) }`)
}
