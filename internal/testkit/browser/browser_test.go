package browser

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/testkit/proxytest"
)

var (
	base = flag.String("base", os.Getenv("HOLDFAST_BASE"),
		"test the frontend at this address instead of one in this process (also HOLDFAST_BASE)")
	event = flag.String("event", cmp.Or(os.Getenv("HOLDFAST_EVENT"), eventName),
		"the event to buy tickets for (also HOLDFAST_EVENT)")
	binary = flag.String("binary", os.Getenv("HOLDFAST_BINARY"),
		"holdfast binary: each test starts a cluster with holdfast demo (also HOLDFAST_BINARY)")
	proxy = flag.String("proxy", "",
		"nginx, varnish, haproxy, caddy or traefik: put it in front of two frontends in this process, as of two builds")
	shots = flag.String("shots", os.Getenv("HOLDFAST_SHOTS"),
		"write screenshots into this folder (also HOLDFAST_SHOTS)")
	axe = flag.String("axe", os.Getenv("HOLDFAST_AXE"),
		"path of axe.min.js, for the accessibility checks (also HOLDFAST_AXE)")
	stepTimeout = flag.Duration("step-timeout", time.Minute,
		"how long one step of a test may take, such as waiting in the queue")

	// chromium is the context of the browser process that all tests share. Each visitor gets separate cookies.
	chromium context.Context
	// cameraFile is the video that the browser's fake camera shows.
	cameraFile = filepath.Join(os.TempDir(), fmt.Sprintf("holdfast-camera-%d.y4m", os.Getpid()))
)

// plainHost leads to this machine, but the browser treats it like any site without HTTPS.
const plainHost = "venue.test"

func TestMain(m *testing.M) {
	flag.Parse()
	options := append(
		chromedp.DefaultExecAllocatorOptions[:],
		chromedp.NoSandbox,
		chromedp.DisableGPU,
		chromedp.Flag("disable-dev-shm-usage", true),
		// The first two are chromedp's. The others draw each window's address bar, which takes two seconds of CPU.
		chromedp.Flag("disable-features", "Translate,BlinkGenPropertyTrees,"+
			"WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton"),
		chromedp.Flag("use-fake-ui-for-media-stream", true),
		chromedp.Flag("use-fake-device-for-media-stream", true),
		chromedp.Flag("use-file-for-fake-video-capture", cameraFile),
		chromedp.Flag("test-third-party-cookie-phaseout", true), // blocks third-party cookies, as Safari does
		chromedp.Flag("host-resolver-rules", "MAP "+plainHost+" 127.0.0.1"),
	)
	if *proxy != "" {
		options = append(options, chromedp.Flag("ignore-certificate-errors", true))
		http.DefaultClient.Transport = proxytest.Transport()
	}
	allocator, stopAllocator := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, stop := chromedp.NewContext(allocator)
	if err := chromedp.Do(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "chromium does not start:", err)
		os.Exit(1)
	}
	chromium = ctx
	if *shots != "" {
		if err := os.MkdirAll(*shots, 0o755); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	code := m.Run()
	stop()
	stopAllocator()
	_ = os.Remove(cameraFile)
	os.Exit(code)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// screen describes a visitor's device.
type screen struct {
	name          string
	width, height int64
	mobile, dark  bool
	noScripts     bool
	density       float64 // pixels for each point; 0 means 1
}

var (
	phone   = screen{name: "390", width: 390, height: 844, mobile: true}
	desktop = screen{name: "1440", width: 1440, height: 900}
	dark    = screen{name: "1440", width: 1440, height: 900, dark: true}
)

// tab is a browser tab with its own cookies.
type tab struct {
	t      testing.TB
	ctx    context.Context
	base   string
	screen screen

	mu      sync.Mutex          // guards faults and reports
	faults  []string            // exceptions of the page's scripts
	reports map[string][]string // of the screen reader, by kind
}

// frontendURL returns the URL of the frontend to test. It uses the -base flag if set, starts a demo cluster if -binary
// is set, and otherwise starts a frontend in this process.
func frontendURL(t testing.TB) string {
	switch {
	case *base != "":
		return strings.TrimSuffix(*base, "/")
	case *binary != "":
		s := startDemo(t)
		before := *event
		*event = s.Event
		t.Cleanup(func() { *event = before })
		return s.Addresses[0]
	}
	return testShop(t, nil).URL
}

// skipIfExternal skips tests that need a frontend in this process.
func skipIfExternal(t testing.TB) {
	if *base != "" || *binary != "" {
		t.Skip("runs without -base and -binary only")
	}
}

func visit(t testing.TB, url string, s screen) *tab {
	t.Helper()
	v := &tab{t: t, base: url, screen: s}
	v.openTab(chromium, chromedp.WithNewBrowserContext())
	return v
}

// anotherTab opens a second tab with the same cookies.
func (v *tab) anotherTab() *tab {
	v.t.Helper()
	second := &tab{t: v.t, base: v.base, screen: v.screen}
	second.openTab(v.ctx)
	return second
}

func (v *tab) openTab(parent context.Context, options ...chromedp.ContextOption) {
	v.t.Helper()
	t := v.t
	ctx, cancel := chromedp.NewContext(parent, append(options, chromedp.WithListener(v.listen))...)
	v.ctx = ctx
	t.Cleanup(cancel)
	// Open the tab without a timeout, because chromedp closes a tab when the context of its first action ends.
	must(t, chromedp.Do(ctx))
	v.startScreenReader()
	v.emulate()
}

// emulate makes the tab behave like the device v.screen.
func (v *tab) emulate() {
	v.t.Helper()
	s := v.screen
	scheme := "light"
	if s.dark {
		scheme = "dark"
	}
	v.do("set up the tab", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
			Width:             s.width,
			Height:            s.height,
			DeviceScaleFactor: max(s.density, 1),
			Mobile:            s.mobile,
		})
		if err == nil {
			_, err = cdp.Call(ctx, tab, emulation.SetEmulatedMedia,
				emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
					{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}}})
		}
		if err == nil {
			_, err = cdp.Call(ctx, tab, emulation.SetScriptExecutionDisabled,
				emulation.SetScriptExecutionDisabledParams{Value: s.noScripts})
		}
		return err
	}))
}

// listen records exceptions of the page's scripts, and the screen reader's reports.
func (v *tab) listen(event any) {
	if call, ok := event.(*runtime.EventBindingCalled); ok {
		v.record(call)
	}
	thrown, ok := event.(*runtime.EventExceptionThrown)
	if !ok {
		return
	}
	d := thrown.ExceptionDetails
	text := fmt.Sprintf("%s at %s:%d", d.Text, d.URL, d.LineNumber+1)
	if d.Exception != nil {
		text += " " + d.Exception.Description
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.faults = append(v.faults, text)
}

// do runs browser actions. If one fails, it takes a screenshot and fails the test.
func (v *tab) do(what string, actions ...chromedp.Action[chromedp.Void]) {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.ctx, *stepTimeout)
	defer cancel()
	for _, action := range actions {
		if _, err := run(ctx, action); err != nil {
			v.shoot("stuck-" + strings.ReplaceAll(v.t.Name(), "/", "-"))
			v.t.Fatalf("%s: %v\n%.600s", what, err, v.text("main"))
		}
	}
}

// run runs an action, and repeats it if the id of its element was void. A page's elements get new ids when it has been
// parsed, and chromedp may learn of that late. The error comes before any click or key.
func run[T any](ctx context.Context, action chromedp.Action[T]) (T, error) {
	for {
		value, err := chromedp.Run(ctx, action)
		if err == nil || ctx.Err() != nil || !strings.Contains(strings.ToLower(err.Error()), "node with given id") {
			return value, err
		}
	}
}

func (v *tab) open(path string) {
	v.t.Helper()
	v.do("open "+path, chromedp.Navigate(v.base+path), chromedp.WaitReady(chromedp.CSS("main")))
}

// toFront shows the tab again after another one was opened. A hidden tab draws nothing.
func (v *tab) toFront() {
	v.t.Helper()
	v.do("come back", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, page.BringToFront, cdp.Empty{})
		return err
	}))
}

// beforeEveryPage runs a script before the scripts of every page that the tab loads from now on.
func (v *tab) beforeEveryPage(what, script string) {
	v.t.Helper()
	v.do(what, chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		params := page.AddScriptToEvaluateOnNewDocumentParams{Source: script}
		_, err := cdp.Call(ctx, tab, page.AddScriptToEvaluateOnNewDocument, params)
		return err
	}))
}

// shoot writes a screenshot of the whole page, if -shots is set.
func (v *tab) shoot(name string) {
	if *shots == "" {
		return
	}
	ctx, cancel := context.WithTimeout(v.ctx, 10*time.Second)
	defer cancel()
	png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err != nil {
		v.t.Logf("no screenshot of %s: %v", name, err)
		return
	}
	if v.screen.dark {
		name += "-dark"
	}
	if err := os.WriteFile(filepath.Join(*shots, name+"-"+v.screen.name+".png"), png, 0o644); err != nil {
		v.t.Error(err)
	}
}

func (v *tab) text(selector string) string {
	ctx, cancel := context.WithTimeout(v.ctx, 5*time.Second)
	defer cancel()
	text, err := run(ctx, chromedp.TextContent(chromedp.CSS(selector)))
	if err != nil {
		return err.Error()
	}
	return strings.Join(strings.Fields(text), " ")
}

// eval returns the value of a JavaScript expression.
func eval[T any](v *tab, expression string) T {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.ctx, *stepTimeout)
	defer cancel()
	value, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		v.t.Fatalf("%.200s: %v", expression, err)
	}
	return value
}

func (v *tab) eval(what, expression string) {
	v.t.Helper()
	v.do(what, chromedp.Evaluate[chromedp.Void](expression))
}

// until waits until a JavaScript expression is true, even across page loads.
func (v *tab) until(what, expression string) {
	v.t.Helper()
	v.do(what, whenTrue(expression))
}

// whenTrue waits for a page in which the expression is true. The page must be loaded, because before that it can lack
// its end, its style sheet and its scripts.
func whenTrue(expression string) chromedp.Action[chromedp.Void] {
	evaluate := chromedp.Evaluate[bool]("document.readyState === 'complete' && Boolean(" + expression + ")")
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		for {
			// Errors are retried, because evaluation fails while the browser is loading the next page.
			if holds, err := evaluate(ctx, tab); err == nil && holds {
				return nil
			}
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
				return fmt.Errorf("not within %v", *stepTimeout)
			}
		}
	})
}

// whenShown waits for a loaded page that shows an element.
func whenShown(selector string) chromedp.Action[chromedp.Void] {
	return whenTrue(fmt.Sprintf("document.querySelector(%q)?.checkVisibility()", selector))
}

// click clicks an element with the mouse, once its page is loaded.
func click(selector string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := whenShown(selector)(ctx, tab)
		if err == nil {
			_, err = chromedp.Click(chromedp.CSS(selector))(ctx, tab)
		}
		return err
	})
}

// openUntil opens a page again and again until a JavaScript expression is true. Emails are sent in the background, and
// frontends learn of a change to an event within seconds.
func (v *tab) openUntil(path, what, expression string) {
	v.t.Helper()
	for end := time.Now().Add(*stepTimeout); ; time.Sleep(200 * time.Millisecond) {
		v.open(path)
		if eval[bool](v, "Boolean("+expression+")") {
			return
		}
		if time.Now().After(end) {
			v.t.Fatalf("%s: not within %v\n%.600s", what, *stepTimeout, v.text("main"))
		}
	}
}

// wellBehaved fails the test if a script threw an exception or the page is wider than the screen.
func (v *tab) wellBehaved() {
	v.t.Helper()
	v.mu.Lock()
	for _, fault := range v.faults {
		v.t.Errorf("the page's scripts: %s", fault)
	}
	v.mu.Unlock()
	if eval[bool](v, `document.documentElement.scrollWidth > innerWidth + 1`) {
		v.shoot("wide-" + strings.ReplaceAll(v.t.Name(), "/", "-"))
		v.t.Errorf("the page is wider than the screen of %d px", v.screen.width)
	}
}
