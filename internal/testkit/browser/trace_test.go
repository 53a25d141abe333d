package browser

import (
	"context"
	"flag"
	"os"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/testkit/frontendtest"
)

var update = flag.Bool("update", false, "record the requests of an arrival")

// The crowd of the benchmarks must make the same requests: see TestCrowdMakesTheRequestsOfChromium in package crowd.
func TestChromiumMakesTheRecordedRequests(t *testing.T) {
	if *proxy != "" {
		t.Skip("its frontends are of two builds")
	}
	s := testShop(t, nil)
	s.AddLaterEvent()
	trace := s.NewTrace()
	v := visit(t, trace.URL, phone)
	v.do("give the phone a sharp screen", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
			Width: phone.width, Height: phone.height, DeviceScaleFactor: 2, Mobile: true})
		return err
	}))
	frontendtest.Rush(t, s.URL, frontendtest.LaterEvent)
	v.open("/e/" + frontendtest.LaterEvent)
	v.do("join", click("#join button"))
	v.until("the waiting room is shown with its images",
		`document.querySelector('#queue .waiting') !== null && [...document.images].every(image => image.complete)`)
	got := trace.String()
	if *update {
		must(t, os.WriteFile("../frontendtest/testdata/arrival.txt", []byte(got), 0o644))
	} else if got != frontendtest.ArrivalTrace {
		t.Errorf("Chromium requested:\n%swant:\n%sif that is intended, run this test with -update", got,
			frontendtest.ArrivalTrace)
	}
}
