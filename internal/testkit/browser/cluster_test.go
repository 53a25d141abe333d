package browser

import (
	"bytes"
	"encoding/json"
	"io"
	"mime/quotedprintable"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// These browser tests run against a full cluster. They cover crashes, the test cards, refunds, disputes, the waitlist
// and expiring holds.

// Partial event files for small test events. openQueue adds the name, title, currency and checkout settings.
const (
	pairFile      = "queue: {}\nrules: {hold_ttl: 5m, cool_down: 1s}\ntiers: [{name: seat, price: \"20.00\"}]\nsections: [{name: Stalls, tier: seat, rows: \"A x 2\"}]\n"
	rowsFile      = "queue: {}\nrules: {hold_ttl: 5m, cool_down: 1s}\ntiers: [{name: seat, price: \"20.00\"}]\nsections: [{name: Stalls, tier: seat, rows: \"A-D x 10\"}]\n"
	shortHoldFile = "queue: {session: 1m, idle: 30s}\nrules: {hold_ttl: 4s, pay_window: 30s, cool_down: 1s}\ntiers: [{name: seat, price: \"20.00\"}]\nsections: [{name: Stalls, tier: seat, rows: \"A-B x 4\"}]\n"
)

// about sets the event on which this browser tab's later steps act.
func (v *tab) about(name string) {
	before := *event
	*event = name
	v.t.Cleanup(func() { *event = before })
}

// hold joins the queue and reserves the first available seat on the map.
func (v *tab) hold() {
	v.t.Helper()
	v.joinAndWait()
	v.openFirstSection()
	v.do("press an available seat", click(".plan .seat.available"))
	v.until("the seat is reserved", `!document.querySelector('#held').hidden`)
}

// payWith fills in the checkout and pays with a test card of the sandbox.
func (v *tab) payWith(card, mail string) {
	v.t.Helper()
	v.do("fill in and pay", whenShown("#pay"), chromedp.SetValue(chromedp.CSS("#email"), mail),
		chromedp.SetValue(chromedp.CSS("#name"), "Ada Lovelace"), chooseCard(card), click(`#pay button.large`))
}

// chooseCard chooses one of the test cases that are folded away below the card form.
func chooseCard(id string) chromedp.Action[chromedp.Void] {
	return chromedp.Evaluate[chromedp.Void](`void [...document.querySelectorAll('#test-cases [value]')]
		.find(card => card.value.replace(/_\d+$/, '') === '` + id + `').click()`) // each buyer's card has a number of its own
}

// buy pays for the reserved seats and returns the order's id.
func (v *tab) buy(card, mail string) (order string) {
	v.t.Helper()
	v.open("/e/" + *event + "/checkout")
	v.payWith(card, mail)
	return v.orderShown()
}

func (v *tab) orderShown() string {
	v.t.Helper()
	v.until("the order",
		`location.pathname.startsWith('/o/') && /ord_[0-9a-f]{32}/.test(document.querySelector('main').textContent)`)
	return eval[string](v, `document.querySelector('main').textContent.match(/ord_[0-9a-f]{32}/)[0]`)
}

func (v *tab) untilText(what, selector, part string) {
	v.t.Helper()
	quoted, _ := json.Marshal(part)
	v.until(what,
		`(document.querySelector('`+selector+`')?.textContent || '').replace(/\s+/g, ' ').includes(`+string(quoted)+`)`)
}

func TestFrontendCrashKeepsHold(t *testing.T) {
	s := startDemo(t)
	s.sell("rows", rowsFile)
	v := visit(t, s.Addresses[0], desktop)
	v.about("rows")
	v.hold()
	back := s.kill("f1")
	// Fail over to the other frontend, as a load balancer would. The session survives because cookies ignore the port.
	v.base = s.Addresses[1]
	v.open("/e/rows/checkout")
	v.check("cluster-other-frontend")
	if held := v.text("#checkout"); !strings.Contains(held, "Stalls, row A, seat 1") {
		t.Errorf("the other frontend shows %q", held)
	}
	back()
	v.buy("pm_card_visa", "ada@example.org")
	v.do("the ticket", whenShown(".tickets .ticket"))
	v.wellBehaved()
}

func TestEventStreamReconnectsAfterCrash(t *testing.T) {
	s := startDemo(t)
	s.sell("rows", rowsFile)
	v := visit(t, s.Addresses[0], desktop)
	other := visit(t, s.Addresses[1], phone)
	v.about("rows")
	v.joinAndWait()
	v.openFirstSection()
	v.eval("mark the window", `void (window.mark = 1)`)
	s.kill("f1")()
	other.hold()
	v.until("the page shows another buyer's reservation without reloading",
		`window.mark === 1 && document.querySelector('.plan .seat.held')`)
	v.wellBehaved()
}

func TestTabsShareHold(t *testing.T) {
	s := startDemo(t)
	s.sell("rows", rowsFile)
	v := visit(t, s.Addresses[0], desktop)
	v.about("rows")
	v.hold()
	second := v.anotherTab()
	second.open("/e/rows/seats?section=0")
	second.until("the second tab shows the reservation of the first",
		`document.querySelectorAll('.plan .seat.mine').length === 1 && !document.querySelector('#held').hidden`)
	second.do("reserve another seat in the second tab", click(".plan .seat.available"))
	second.until("two seats are reserved there", `document.querySelectorAll('.plan .seat.mine').length === 2`)
	v.do("reserve a third seat in the first tab, which does not know of the second",
		click(`.plan .seat.available:last-child`))
	v.until("the first tab has reserved seats", `document.querySelectorAll('.plan .seat.mine').length > 0`)
	v.open("/e/rows/checkout")
	second.open("/e/rows/checkout")
	if a, b := v.text("#checkout .units"), second.text("#checkout .units"); a != b {
		t.Errorf("the tabs show different reservations: %q and %q", a, b)
	}
	v.buy("pm_card_visa", "ada@example.org")
	second.open("/e/rows/checkout")
	second.until("the second tab shows the order as well", `location.pathname.startsWith('/o/')`)
	v.wellBehaved()
	second.wellBehaved()
}

func TestCards(t *testing.T) {
	s := startDemo(t)
	s.sell("rows", rowsFile)
	atCheckout := func(t *testing.T, address string, s screen) *tab {
		v := visit(t, address, s)
		v.about("rows")
		v.hold()
		v.open("/e/rows/checkout")
		return v
	}
	t.Run("another card after a declined one", func(t *testing.T) {
		v := atCheckout(t, s.Addresses[0], desktop)
		v.payWith("pm_card_visa_chargeDeclined", "nobody")
		if !eval[bool](v, `document.querySelector('#email:invalid') !== null`) {
			t.Error("an email address without @ was sent")
		}
		v.payWith("pm_card_visa_chargeDeclined", "ada@example.org")
		v.untilText("it is declined", "#payment-error", "declined")
		v.check("cluster-declined")
		v.do("another card", chooseCard("pm_card_visa"), click(`#pay button.large`), whenShown(".ticket"))
		v.wellBehaved()
	})
	t.Run("3-D Secure", func(t *testing.T) {
		v := atCheckout(t, s.Addresses[1], phone)
		v.payWith("pm_card_authenticationRequired", "ada@example.org")
		v.until("the bank's page", `location.origin === '`+s.Sandbox+`'`)
		v.do("say yes", whenShown("button[value=yes]"))
		// Take a screenshot only. This page belongs to the payment sandbox, so its accessibility is not checked.
		v.shoot("cluster-bank")
		v.do("say yes", click("button[value=yes]"), whenShown(".ticket"))
		v.wellBehaved()
	})
	t.Run("another card after refused 3-D Secure", func(t *testing.T) {
		v := atCheckout(t, s.Addresses[1], desktop)
		v.payWith("pm_card_authenticationRequired", "ada@example.org")
		v.until("the bank's page", `location.origin === '`+s.Sandbox+`'`)
		v.do("say no", click("button[value=no]"), whenShown("#pay-again"))
		v.check("cluster-refused-at-bank")
		v.do("another card", chooseCard("pm_card_visa"), click(`#pay-again button.large`), whenShown(".ticket"))
		v.wellBehaved()
	})
	t.Run("a card that answers late", func(t *testing.T) {
		v := atCheckout(t, s.Addresses[0], desktop)
		v.payWith("pm_sandbox_late", "ada@example.org")
		v.until("the order", `location.pathname.startsWith('/o/')`)
		v.do("the ticket", whenShown(".tickets .ticket"))
		v.wellBehaved()
	})
}

func TestOrderShowsRefundAndDispute(t *testing.T) {
	dir := t.TempDir()
	s := startDemo(t, "--data-dir", dir)
	s.sell("rows", rowsFile)
	v := visit(t, s.Addresses[0], phone)
	v.about("rows")
	v.hold()
	order := v.buy("pm_card_visa", "ada@example.org")
	v.do("the ticket", whenShown(".ticket img"))
	v.untilText("it is paid", "h1", "Your tickets")
	s.must("order", "refund", "rows", order)
	v.reloadUntil("the page shows the refund", "h1", "Your order was refunded")
	v.check("cluster-refunded")
	if page := v.text("main"); !strings.Contains(page, "refunded €20.00") {
		t.Errorf("the page shows %q", page)
	}
	other := visit(t, s.Addresses[1], desktop)
	other.about("rows")
	other.hold()
	other.buy("pm_card_visa", "bob@example.org")
	other.untilText("it is paid", "h1", "Your tickets")
	s.dispute(dir)
	other.reloadUntil("the page shows the dispute", "h1", "Your payment is disputed")
	other.check("cluster-disputed")
}

// dispute makes the sandbox provider open a dispute on the only payment that is captured and not refunded.
func (s *demoCluster) dispute(dir string) {
	s.t.Helper()
	key, err := os.ReadFile(filepath.Join(dir, "shop", "key"))
	must(s.t, err)
	do := func(method, path, body string, into any) {
		r, err := http.NewRequest(method, s.Sandbox+path, strings.NewReader(body))
		must(s.t, err)
		r.SetBasicAuth(strings.TrimSpace(string(key)), "")
		answer, err := http.DefaultClient.Do(r)
		must(s.t, err)
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			s.t.Fatalf("%s: %s", path, answer.Status)
		}
		if into != nil {
			must(s.t, json.NewDecoder(answer.Body).Decode(into))
		}
	}
	var payments struct {
		Payments []struct {
			Payment            string
			Captured, Refunded int64
		}
	}
	do("GET", "/sandbox/books", "", &payments)
	for _, p := range payments.Payments {
		if p.Captured > p.Refunded {
			do("POST", "/sandbox/payments/"+p.Payment+"/dispute", "{}", nil)
			return
		}
	}
	s.t.Fatalf("no payment to dispute in %+v", payments)
}

// reloadUntil reloads the page until the element contains the text.
func (v *tab) reloadUntil(what, selector, part string) {
	v.t.Helper()
	for end := time.Now().Add(*stepTimeout); !strings.Contains(v.text(selector), part); {
		if time.Now().After(end) {
			v.t.Fatalf("%s: not within %v: %s", what, *stepTimeout, v.text("main"))
		}
		v.do("reload", chromedp.Sleep(500*time.Millisecond), chromedp.Reload(),
			chromedp.WaitReady(chromedp.CSS("main")))
	}
}

func TestWaitlistOffersReturnedSeats(t *testing.T) {
	s := startDemo(t)
	s.sell("pair", pairFile)
	first := visit(t, s.Addresses[0], desktop)
	second := visit(t, s.Addresses[1], phone)
	first.about("pair")
	first.joinAndWait()
	second.open("/e/pair")
	second.do("join while seats are available", click("form#join button"), chromedp.WaitReady(chromedp.CSS("#queue, #seats")))
	first.do("hold both", click("#best button"), whenShown("#pay"))
	order := first.buy("pm_card_visa", "ada@example.org")
	second.open("/e/pair")
	second.reloadUntil("the page shows that the event is sold out", "main", "All tickets are sold")
	second.check("cluster-sold-out")
	second.open("/e/pair/waitlist")
	second.check("cluster-returns")
	second.do("join the waitlist", chromedp.SetValue(chromedp.CSS("#w-email"), "bob@example.org"),
		click(`form[action$="/waitlist"] button.main`))
	second.untilText("the page says that a link was sent", ".notice", "We have sent you a link")
	second.open(s.emailedLink("to get offers", `/e/pair/waitlist\?[^\s"<]+`))
	second.do("confirm the address", click("main form button.main"))
	second.untilText("the page shows the position", "main", "You're next")
	second.check("cluster-returns-joined")
	s.must("order", "refund", "pair", order)
	second.reloadUntil("the offer", "main", "These seats are reserved for you")
	second.check("cluster-offer")
	second.do("take it", click(`.turn a.main`), whenShown("#pay"))
	second.payWith("pm_card_visa", "bob@example.org")
	second.do("the tickets", whenShown(".tickets .ticket"))
	if n := eval[int](second, `document.querySelectorAll('.tickets .ticket').length`); n != 2 {
		t.Errorf("%d tickets, want 2", n)
	}
}

func TestHoldExpiryIsShown(t *testing.T) {
	s := startDemo(t)
	s.sell("hasty", shortHoldFile)
	v := visit(t, s.Addresses[0], phone)
	v.about("hasty")
	v.hold()
	v.do("go to the checkout", click(`#held a[href$="/checkout"]`), whenShown("#pay"))
	v.untilText("the page shows by itself that the reservation has expired", "main", "Your reservation has expired")
	v.check("cluster-hold-expired")
	v.open("/e/hasty/queue")
	v.until("the visitor is admitted again, because no other visitor waits",
		`document.querySelector('#queue a.main[href$="/seats"]')`)
	v.check("cluster-in-again")
	v.do("choose again", click(`#queue a.main`))
	v.until("seats can be chosen",
		`document.body.dataset.ready === 'seats' && !('readonly' in document.querySelector('#seats').dataset)`)
	v.wellBehaved()
}

// TestDrawIsVerifiedByBrowserAndOperator lets visitors join before the draw, then verifies the draw both in the browser
// and on the command line.
func TestDrawIsVerifiedByBrowserAndOperator(t *testing.T) {
	s := startDemo(t)
	s.openQueue("rows", rowsFile)
	var visitors []*tab
	for i := range 3 {
		v := visit(t, s.Addresses[i%2], desktop)
		v.about("rows")
		v.open("/e/rows")
		v.do("join", click("form#join button"), chromedp.WaitReady(chromedp.CSS("#queue")))
		visitors = append(visitors, v)
	}
	s.must("queue", "draw", "rows")
	positions := map[string]bool{}
	for _, v := range visitors {
		v.open("/e/rows/draw")
		v.until("the draw is published", `document.querySelector('#verify[data-drawn]') || void location.reload()`)
		v.until("the scripts have started", `!!document.querySelector('.needs-js').offsetParent`)
		checks, result := v.verifyDraw()
		if strings.Contains(checks, "wrong") || result != "The draw is correct." {
			t.Errorf("a valid record is refused: %s", checks)
		}
		_, position, _ := strings.Cut(checks, "Your position is ")
		positions[position] = true
		v.wellBehaved()
	}
	visitors[0].check("cluster-draw")
	// The draw can give two visitors the same position (see docs/concepts/fairness.md), so check only that each is between 1 and 3.
	for position := range positions {
		if position != "1" && position != "2" && position != "3" {
			t.Errorf("one of three visitors has position %q", position)
		}
	}
	if out := s.must("queue", "verify-draw", "rows"); !strings.Contains(out, "the draw is valid") {
		t.Errorf("holdfast queue verify-draw prints %s", out)
	}
	record, err := http.Get(s.Addresses[0] + "/api/v1/events/rows/draw")
	must(t, err)
	defer record.Body.Close()
	file := filepath.Join(t.TempDir(), "draw.json")
	body, err := io.ReadAll(record.Body)
	must(t, err)
	must(t, os.WriteFile(file, body, 0o600))
	s.must("queue", "verify-draw", file)
}

// TestWaitingRoomShowsPauseAndOutage pauses the queue, and later stalls a quorum of the nodes. The waiting room page
// must report both at its next poll.
func TestWaitingRoomShowsPauseAndOutage(t *testing.T) {
	const (
		untilInStatus = 2 * time.Second
		pollInterval  = 3 * time.Second // of a small crowd before the draw: see docs/concepts/admission.md
	)
	s := startDemo(t)
	s.openQueue("rows", rowsFile)
	v := visit(t, s.Addresses[0], phone)
	v.about("rows")
	v.open("/e/rows")
	v.do("join", click("form#join button"), chromedp.WaitReady(chromedp.CSS("#queue")))
	within := func(what, holds string, do func()) {
		t.Helper()
		do()
		from := time.Now()
		v.until(what, holds)
		if took := time.Since(from); took > untilInStatus+pollInterval {
			t.Errorf("%s after %v", what, took)
		} else {
			t.Logf("%s after %v", what, took.Round(time.Millisecond))
		}
	}
	within("the page shows the pause", `document.querySelector('#queue .notice')?.textContent.includes('paused')`,
		func() { s.must("queue", "pause", "rows") })
	v.check("cluster-paused")
	within("the page shows the end of the pause", `!document.querySelector('#queue .notice')`, func() {
		s.must("queue", "resume", "rows")
	})
	leader := s.leader("rows")
	var resume []func()
	within("the page shows the outage", `document.querySelector('#queue .notice')`, func() {
		// Stall two of the three nodes. If only the leader stalled, the others would replace it too quickly for the
		// page to show an outage.
		for _, member := range []string{leader, map[bool]string{true: "n2", false: "n1"}[leader == "n1"]} {
			resume = append(resume, s.stall(member))
		}
	})
	v.check("cluster-leaderless")
	for _, f := range resume {
		f()
	}
	v.until("the page shows the end of the outage", `!document.querySelector('#queue .notice')`)
	if !strings.Contains(v.text("h1"), "You're in the queue") {
		t.Errorf("the visitor has left the queue: %s", v.text("main"))
	}
	v.wellBehaved()
}

// leader returns the node that leads an event's shard.
func (s *demoCluster) leader(event string) string {
	s.t.Helper()
	shown := answer[struct{ Shard int }](s, "event", "show", event)
	status := answer[struct {
		Shards []struct {
			Shard  int
			Leader string
		}
	}](s, "cluster", "status")
	for _, shard := range status.Shards {
		if shard.Shard == shown.Shard {
			return shard.Leader
		}
	}
	s.t.Fatalf("no leader of shard %d in %+v", shown.Shard, status)
	return ""
}

func TestFindOrderByEmail(t *testing.T) {
	s := startDemo(t)
	s.sell("rows", rowsFile)
	v := visit(t, s.Addresses[0], phone)
	v.about("rows")
	v.hold()
	order := v.buy("pm_card_visa", "ada@example.org")
	stranger := visit(t, s.Addresses[1], desktop)
	stranger.open("/find")
	stranger.do("enter an invalid address", chromedp.SendKeys(chromedp.CSS("#email"), "ada"), click("form button.main"))
	stranger.untilText("the address is refused", ".error", "Please enter an email address")
	stranger.do("ask", chromedp.SetValue(chromedp.CSS("#email"), "ada@example.org"), click("form button.main"))
	stranger.untilText("the page asks to check the email", ".notice", "Check your email")
	stranger.check("cluster-find")
	stranger.open(s.emailedLink("Sign in to My tickets", `/find/link[^\s"<]+`))
	stranger.until("the ticket is shown", `document.querySelector('.ticket .stub img')?.complete`)
	stranger.check("cluster-my-tickets")
	stranger.do("open the order", click(".my-date .links a"))
	stranger.until("the order is shown", `document.querySelector('#receipt-h') !== null`)
	if found := stranger.orderShown(); found != order {
		t.Errorf("the link leads to %s, not to %s", found, order)
	}
	s.until("the receipt has arrived", func() bool { return len(s.emails.Emails()) >= 2 })
}

// emailedLink waits for an email that has these words, and returns what the pattern matches in it.
func (s *demoCluster) emailedLink(words, pattern string) (link string) {
	s.until("an email that says "+words, func() bool {
		for _, m := range s.emails.Emails() {
			text, err := io.ReadAll(quotedprintable.NewReader(bytes.NewReader(m.Raw)))
			if err == nil && bytes.Contains(text, []byte(words)) {
				link = regexp.MustCompile(pattern).FindString(string(text))
			}
		}
		return link != ""
	})
	return link
}
