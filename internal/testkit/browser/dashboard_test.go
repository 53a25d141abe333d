package browser

import (
	"bufio"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/archive"
)

var crowd = flag.String("crowd", "--buyers 100 --seats 150", "flags of the demo whose dashboard is tested")

// recordFigures is a script that records the dashboard's numbers and their Raft log index after each page update.
const recordFigures = `window.seen = {};
new MutationObserver(() => {
  const all = selector => [...document.querySelectorAll(selector)];
  const numbers = all('[data-figure], [data-by=tier] td:nth-child(n+3)').map(e => Number(e.textContent.replace(/\D/g, '')));
  seen[document.querySelector('[data-index]').dataset.index] = numbers;
}).observe(document.querySelector('main'), {childList: true, subtree: true})`

// figuresOf computes the dashboard's numbers from the shard's own counters. The demo has no fees and no refunds.
func figuresOf(m *fsm.Machine) []int64 {
	e := m.Events()[0]
	queue, _ := m.Queue(e.ID)
	n := e.Total
	all := []int64{int64(n.Sold), m.Ledger(e.ID).NetSales, int64(e.Orders),
		int64(n.Held + n.Paying), int64(n.Available), int64(queue.Tail - queue.CalledUpTo)}
	for i, n := range e.Tiers {
		if n.Capacity() == 0 {
			continue // the dashboard omits tiers without seats, which a small demo can have
		}
		sold := int64(n.Sold)
		all = append(all, sold, int64(n.Held+n.Paying), int64(n.Available), sold*e.Spec.Tiers[i].PriceMinor)
	}
	return all
}

// This test checks that the dashboard's numbers are exact, even when the leader is killed during a sale. A browser
// records each update of the dashboard together with its log index. The test then replays the shard's log, and compares
// each update with the state at that index.
func TestDashboardEqualsTheShard(t *testing.T) {
	dir := t.TempDir()
	demo := startCrowd(t, dir)
	v := visit(t, "", desktop)
	v.open(demo.readUntil("dashboard: "))
	v.eval("record the figures", recordFigures)
	if *shots != "" { // take a screenshot in the middle of the sale
		v.until("most seats are sold", `Object.values(seen).some(([, sold, , , held, available]) => sold > held + available)`)
		v.shoot("dashboard")
	}
	demo.readUntil("The cluster stays up")
	seen := eval[map[uint64][]int64](v, "seen")
	// The demo ends by killing its nodes, and an archive has its newest entries only in memory.
	awaitArchived(t, dir, slices.Max(slices.Collect(maps.Keys(seen))))
	demo.stop()
	v.untilText("the page says that it is not live", "[data-stream]", "Reconnecting")
	v.wellBehaved()

	compared := map[uint64]bool{}
	sold := map[int64]bool{}
	for _, node := range demoNodes {
		m := fsm.New(fsm.Config{Shard: 1})
		readArchive(t, filepath.Join(dir, node), func(r archive.Record) {
			m.Apply(r.Index, r.Entry, &command.Output{})
			shown := seen[r.Index]
			if shown == nil {
				return
			}
			compared[r.Index] = true
			sold[shown[1]] = true
			if want := figuresOf(m); !slices.Equal(shown, want) {
				t.Fatalf("at index %d the page showed\n%v, but the shard had\n%v", r.Index, shown, want)
			}
		})
	}
	t.Logf("compared %d of %d states, with %d numbers of seats sold", len(compared), len(seen), len(sold))
	if len(compared) != len(seen) || len(sold) < 4 {
		t.Error("that is too few")
	}
}

var demoNodes = []string{"n1", "n2", "n3"}

// readArchive visits the entries of the event's shard that a node has written to its archive.
func readArchive(t *testing.T, nodeDir string, visit func(archive.Record)) {
	archives, err := archive.Find(nodeDir)
	if err != nil || len(archives) != 2 {
		t.Fatal(archives, err)
	}
	_, err = archive.Read(archives[1], 0, func(r archive.Record) error {
		visit(r)
		return nil
	})
	must(t, err)
}

// awaitArchived waits until every node has written the entry at index to its archive.
func awaitArchived(t *testing.T, dir string, index uint64) {
	deadline := time.Now().Add(30 * time.Second)
	for _, node := range demoNodes {
		for last := uint64(0); last < index; time.Sleep(50 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("the archive of %s ends at %d, but the page showed %d", node, last, index)
			}
			readArchive(t, filepath.Join(dir, node), func(r archive.Record) { last = r.Index })
		}
	}
}

// crowdedDemo is a running demo with its buyers.
type crowdedDemo struct {
	t     *testing.T
	cmd   *exec.Cmd
	lines *bufio.Scanner // of both outputs
}

// startCrowd starts a demo that stays up after its sale.
func startCrowd(t *testing.T, dir string) *crowdedDemo {
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	cmd := exec.CommandContext(
		t.Context(),
		*binary,
		append([]string{"demo", "--stay", "--data-dir", dir}, strings.Fields(*crowd)...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	output, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err == nil {
		err = cmd.Start()
	}
	must(t, err)
	t.Cleanup(func() { _ = cmd.Wait() })
	return &crowdedDemo{t: t, cmd: cmd, lines: bufio.NewScanner(output)}
}

// readUntil reads the demo's output up to a line that contains text, and returns the rest of that line.
func (d *crowdedDemo) readUntil(text string) string {
	for d.lines.Scan() {
		d.t.Log(d.lines.Text())
		if _, rest, found := strings.Cut(d.lines.Text(), text); found {
			return rest
		}
	}
	d.t.Fatalf("holdfast demo ended before it printed %q", text)
	return ""
}

// stop interrupts the demo, which then reports a failed audit in its exit code.
func (d *crowdedDemo) stop() {
	must(d.t, d.cmd.Process.Signal(os.Interrupt))
	for d.lines.Scan() {
		d.t.Log(d.lines.Text())
	}
	must(d.t, d.cmd.Wait())
}

// The organizer uses the dashboard to pause admission and post a message, which a waiting visitor must see. After that
// visitor has bought a ticket, the test checks the dashboard's pages at each screen size.
func TestDashboardControlsTheSale(t *testing.T) {
	s := startDemo(t)
	link := strings.TrimPrefix(s.Dashboard, s.Addresses[0])
	pages := "/dashboard/events/" + s.Event
	owner := visit(t, s.Addresses[0], desktop)
	buyer := visit(t, s.Addresses[1], phone)
	owner.open(link)
	owner.open(pages + "/controls")
	press := func(button, says string) {
		t.Helper()
		owner.do("press "+button, click(button))
		owner.untilText("the page confirms", ".notice", says)
	}
	press(`[formaction$="queue/pause"]`, "The queue is paused")
	buyer.about(s.Event)
	buyer.open("/e/" + s.Event + "/queue")
	buyer.do("join", click("form button.main"), chromedp.WaitReady(chromedp.CSS(".waiting")))
	owner.eval("write",
		`void(document.querySelector('[name=message]').value = 'The floor is sold out. Seats are left.')`)
	press(`[action$=message] button`, "shows your message")
	buyer.until("the message arrives", `document.body.innerText.includes('Seats are left')`)
	buyer.shoot("queue-message")
	press(`[formaction$="queue/resume"]`, "has resumed")
	owner.eval("write", `void(document.querySelector('[name=name]').value = 'promoter')`)
	press(`[action$=links] button`, "The link is ready")

	owner.open(pages)
	buyer = visit(t, s.Addresses[1], desktop)
	buyer.hold()
	buyer.buy("pm_card_visa", "anna@example.org")
	owner.until("the sale appears", `document.querySelector('[data-figure=sold]').textContent === '1'`)

	for _, screen := range []screen{desktop, phone, dark} {
		v := visit(t, s.Addresses[0], screen)
		for _, page := range [][2]string{{"signin", "/dashboard/"}, {"overview", link}, {"events", "/dashboard/"},
			{"controls", pages + "/controls"}, {"reports", pages + "/reports"}, {"guests", pages + "/guests"},
			{"ledger", "/dashboard/ledger"}} {
			v.open(page[1])
			v.check("dashboard-" + page[0])
			v.wellBehaved()
		}
	}
}
