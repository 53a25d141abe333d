package browser

import (
	"fmt"
	"os"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/systeminfo"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
)

const stadiumOf60000 = `{tiers: [Lower, Upper], shapes: [{text: Pitch, points: [[-2100, -6300], [2100, -3700]]}],
	sections: [{names: 101-136, tier: Lower, at: [0, 0], radius: 5000, rows: 1-25 x 30},
		{names: 201-244, tier: Upper, at: [0, 900], radius: 5900, rows: 1-25 x 30}]}`

// BenchmarkPlanEditor opens a saved stadium of 60,000 seats in curved rows. Then it drags a block and moves the view, with the
// whole plan shown and from near, where each seat has its number. The CPU times are those of Chromium and the server together,
// and depend less on other work on the machine.
func BenchmarkPlanEditor(b *testing.B) {
	const frames = 60
	p, _ := newPlanTab(b)
	p.saveVenue("Stadium", "Leeds", "Europe/London")
	p.upload("#plan-upload", "stadium.yaml", []byte(stadiumOf60000))
	p.save()
	p.want("capacity", "document.querySelector('#plan-capacity').textContent", "60,000")
	path := eval[string](p.tab, "location.pathname + location.search")

	sums := map[string]float64{}
	// gesture moves the pressed pointer once in each frame, and then back.
	gesture := func(name string, button int) {
		before := cpuSeconds(b)
		sums["frames/s/"+name] += frames / eval[float64](p.tab, onScreen(middleOf("101"))+fmt.Sprintf(`.then(async ([x, y]) => {
			window.send = (type, by) => document.querySelector('#plan-canvas').dispatchEvent(
				new PointerEvent(type, { clientX: x + by, clientY: y - by, button: %d, isPrimary: true, bubbles: true }));
			send('pointerdown', 0);
			const began = performance.now();
			for (let i = 0; i < %d; i++) await new Promise(drawn => (send('pointermove', 5 + i), requestAnimationFrame(drawn)));
			return (performance.now() - began) / 1000;
		})`, button, frames))
		sums["cpu-ms/frame/"+name] += 1000 * (cpuSeconds(b) - before) / frames
		p.eval("let go", "void (send('pointermove', 0), send('pointerup', 0))")
		p.rest()
	}
	for b.Loop() {
		before := cpuSeconds(b)
		p.open(path)
		p.until("the plan is drawn", shows("60,000"))
		sums["s/open"] += eval[float64](p.tab, "new Promise(requestAnimationFrame).then(() => performance.now() / 1000)")
		sums["cpu-s/open"] += cpuSeconds(b) - before
		p.rest()
		p.shoot("plan-stadium")
		gesture("drag", 0)
		gesture("pan", 2)
		eval[float64](p.tab, inEditor(middleOf("101"))+`.then(async ({ x, y }) => {
			const { fit } = await import('/dashboard/static/plan-canvas.js');
			fit({ x, y, width: 0, height: 0 });
			return new Promise(requestAnimationFrame);
		})`)
		p.shoot("plan-stadium-near")
		gesture("near-drag", 0)
		gesture("near-pan", 2)
		p.keys("zz", kb.ModifierCtrl) // no draft is left for the next round
	}
	b.ReportMetric(0, "ns/op")
	for unit, sum := range sums {
		b.ReportMetric(sum/float64(b.N), unit)
	}
}

// cpuSeconds returns the CPU time of Chromium's processes and of this one, which has the server.
func cpuSeconds(t testing.TB) float64 {
	info, err := cdp.Call(t.Context(), chromedp.FromContext(chromium).Browser, systeminfo.GetProcessInfo, cdp.Empty{})
	must(t, err)
	seconds := localcluster.CPUTime(os.Getpid()).Seconds()
	for _, process := range info.ProcessInfo {
		seconds += process.CPUTime
	}
	return seconds
}
