package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// TestBuyTicket joins the queue, waits, chooses a seat on the map, and pays.
func TestBuyTicket(t *testing.T) {
	for _, s := range []screen{phone, desktop} {
		t.Run(s.name, func(t *testing.T) {
			v := visit(t, frontendURL(t), s)
			v.enterShop(v.check)
			v.openFirstSection()
			v.check("buy-4-section")
			v.do("press an available seat", click(".plan .seat.available"))
			v.until("the seat is reserved",
				`!document.querySelector('#held').hidden && document.querySelectorAll('.plan .seat.mine').length === 1`)
			v.until("the countdown runs", `/^\d+:\d\d$/.test(document.querySelector('#timer .countdown').textContent)`)
			v.check("buy-5-hold")
			v.wellBehaved()
			v.do("go to the checkout", click(`#held a[href$="/checkout"]`), whenShown("#pay"))
			v.check("buy-6-checkout")
			v.do("fill in and pay",
				chromedp.SendKeys(chromedp.CSS("#email"), "ada@example.org"),
				chromedp.SendKeys(chromedp.CSS("#name"), "Ada Lovelace"),
				click(`#pay button.large`),
				whenShown(".tickets .ticket"))
			v.check("buy-7-ticket")
			v.wellBehaved()
			if where := eval[string](v, `location.pathname`); !strings.HasPrefix(where, "/o/") {
				t.Errorf("the page after the payment is %s, not an order", where)
			}
		})
	}
}

// When the buyer adds an add-on such as parking, the page must update the total without losing what was typed. The
// answers to the organizer's questions must be submitted with the order.
func TestBuyWithAnAddOnAndAnswers(t *testing.T) {
	v := visit(t, testShop(t, func(s *eventspec.Spec) {
		s.AddAddOn("Parking", 800, 5, 1)
		s.Questions = []eventspec.Question{{Name: "guest", Label: "Guest", PerTicket: true},
			{Name: "terms", Label: "I accept the terms", Kind: eventspec.AskConsent, Required: true}}
	}).URL, phone)
	v.joinAndWait()
	v.do("reserve", click("#best button"), whenShown("#pay"))
	v.until("the script runs", `!document.querySelector('#update-prices').offsetParent`)
	v.do("fill in",
		chromedp.SendKeys(chromedp.CSS("#email"), "ada@example.org"), chromedp.SendKeys(chromedp.CSS("#name"), "Ada"),
		chromedp.SendKeys(chromedp.CSS(".questions:first-of-type input"), "Ben Vogel"), click(`[name="answers.terms"]`))
	v.open(eval[string](v, `location.pathname + location.search`))
	v.until("what was typed but not submitted is still there", `document.querySelector('#name')?.value === 'Ada'`)
	v.until("the script runs again", `!document.querySelector('#update-prices').offsetParent`)
	v.eval("add parking",
		`{ const s = document.querySelector('.add-ons select'); s.focus(); s.value = 1; s.dispatchEvent(new Event('change')); }`)
	v.until("the total has it", `document.querySelector('#quote').textContent.includes('Parking')`)
	v.hears("*Total: " + v.text("#pay-total"))
	v.until("the focus is back", `document.activeElement.matches('.add-ons select')`)
	v.check("add-ons-checkout")
	v.do("pay", click(`#pay button.large`), whenShown(".tickets .ticket"))
	v.until("the tickets have the answer and the add-on",
		`/Ben Vogel/.test(document.querySelector('.tickets')?.textContent) &&
		/Parking/.test(document.querySelector('.extras')?.textContent)`)
	v.wellBehaved()
}

// joinAndWait joins the queue and continues to the seat map when it is the visitor's turn.
func (v *tab) joinAndWait() {
	v.t.Helper()
	v.enterShop(v.shoot)
}

// enterShop is joinAndWait with a function that looks at each page on the way.
func (v *tab) enterShop(look func(name string)) {
	v.t.Helper()
	v.open("/e/" + *event)
	look("buy-1-event")
	v.wellBehaved()
	v.do("join the queue", click(wayToJoin))
	v.until("it is the visitor's turn", admitted)
	look("buy-2-turn")
	v.wellBehaved()
	v.goIn()
	look("buy-3-map")
	v.wellBehaved()
}

const (
	wayToJoin = `form#join button, a.main[href$="/queue"], a.main[href$="/seats"]`
	// admitted is true on the seat map, and on the last page of the waiting room, which no longer changes by itself.
	admitted = `document.querySelector('#seats, #queue a.main[href$="/seats"]')`
)

// goIn waits for the visitor's turn, and goes on to the seat map. The waiting room can reload at any moment, so a script
// presses the button, once on each page.
func (v *tab) goIn() {
	v.t.Helper()
	v.until("the seat map", `(way => {
		if (way && !way.pressed) way.pressed = !way.click();
		return document.querySelector('#seats');
	})(document.querySelector('#queue .turn .main'))`)
	if !v.screen.noScripts {
		v.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	}
}

// openFirstSection opens the first section with an available numbered seat.
func (v *tab) openFirstSection() {
	v.t.Helper()
	for _, index := range eval[[]int](v, `[...document.querySelectorAll('.sections a')].map(a => +a.dataset.section)`) {
		v.openSection(index)
		if eval[bool](v,
			`document.querySelector('#unavailable').hidden && !!document.querySelector('.plan .seat.available')`) {
			return
		}
	}
	v.t.Fatal("no section has an available numbered seat")
}

// TestBuyTicketWithKeyboard buys a ticket without a mouse.
func TestBuyTicketWithKeyboard(t *testing.T) {
	v := visit(t, frontendURL(t), desktop)
	v.open("/e/" + *event)
	v.do("the first stop is the skip link", chromedp.KeyEvent(kb.Tab))
	if class := eval[string](v, `document.activeElement.className`); class != "skip" {
		t.Errorf("the first stop has class %q, want the skip link", class)
	}
	v.tabTo("what to do next", `document.activeElement.matches('#join button, a.main')`)
	v.do("join", chromedp.KeyEvent(kb.Enter))
	v.until("it is the visitor's turn", admitted)
	if eval[bool](v, `!document.querySelector('#seats')`) {
		v.tabTo("the way in", `document.activeElement.matches('a.main[href$="/seats"]')`)
		v.do("go in", chromedp.KeyEvent(kb.Enter))
	}
	v.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	v.tabTo("the map", `document.activeElement.matches('.plan')`)
	if name := v.spoken(); name != "application: Seat map" {
		t.Errorf("a screen reader calls the map %q", name)
	}
	v.do("go to a seat", chromedp.KeyEvent(kb.Enter))
	v.until("a seat has the focus", `document.activeElement.matches('.seat.available')`)
	if name := v.spoken(); !regexp.MustCompile(`^button: .+, row \w+, seat \d+, .+, €[\d.]+, available$`).
		MatchString(name) {
		t.Errorf("a screen reader calls the seat %q", name)
	}
	v.stepAsideAndBack("right and left", kb.ArrowRight, kb.ArrowLeft)
	v.stepAsideAndBack("down and up", kb.ArrowDown, kb.ArrowUp)
	v.shoot("keyboard-seat")
	v.do("hold it", chromedp.KeyEvent(kb.Enter))
	v.until("it is held, and the focus stays on it",
		`document.activeElement.matches('.seat.mine[aria-pressed=true]') && !document.querySelector('#held').hidden`)
	v.hears("*Reserved: *, row *, seat *. You have 1 reserved, total €*. Time left: *.")
	v.tabTo("the checkout", `document.activeElement.matches('#held a.main')`)
	v.do("go there", chromedp.KeyEvent(kb.Enter), whenShown("#pay"))
	v.tabTo("the email address", `document.activeElement.id === 'email'`)
	v.do("type", chromedp.KeyEvent("ada@example.org"), chromedp.KeyEvent(kb.Tab), chromedp.KeyEvent("Ada Lovelace"),
		chromedp.KeyEvent(kb.Enter))
	v.do("the ticket", whenShown(".tickets .ticket"))
	v.wellBehaved()
}

// stepAsideAndBack checks that one of two opposite arrow keys leaves the seat, and that the other returns to it. The arrows
// follow the screen, so one of them leads nowhere from the edge of a venue.
func (v *tab) stepAsideAndBack(what, aside, back string) {
	v.t.Helper()
	from := v.focused()
	v.do(what, chromedp.KeyEvent(aside))
	if v.focused() == from {
		aside, back = back, aside
		v.do(what, chromedp.KeyEvent(aside))
	}
	if v.focused() == from {
		v.t.Fatalf("%s: neither key leaves %q", what, from)
	}
	v.do(what, chromedp.KeyEvent(back))
	if got := v.focused(); got != from {
		v.t.Errorf("%s lead to %q, not back to %q", what, got, from)
	}
}

func (v *tab) focused() (label string) {
	v.t.Helper()
	return eval[string](v, `document.activeElement.getAttribute('aria-label') || ''`)
}

// spoken returns the role and the name that the browser tells a screen reader about the element with the focus.
func (v *tab) spoken() (text string) {
	v.t.Helper()
	v.do("read the accessibility tree", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		focused, err := cdp.Call(ctx, tab, runtime.Evaluate,
			runtime.EvaluateParams{Expression: "document.activeElement"})
		if err != nil {
			return err
		}
		tree, err := cdp.Call(ctx, tab, accessibility.GetPartialAXTree,
			accessibility.GetPartialAXTreeParams{ObjectID: focused.Result.ObjectID})
		if err != nil {
			return err
		}
		var both []string
		err = json.Unmarshal(fmt.Appendf(nil, "[%s, %s]", tree.Nodes[0].Role.Value, tree.Nodes[0].Name.Value), &both)
		text = strings.Join(both, ": ")
		return err
	}))
	return text
}

// tabTo presses Tab until the JavaScript expression `there` is true.
func (v *tab) tabTo(what, there string) {
	v.t.Helper()
	for range 60 {
		if eval[bool](v, there) {
			return
		}
		v.do("tab to "+what, chromedp.KeyEvent(kb.Tab))
	}
	v.shoot("stuck-keyboard")
	v.t.Fatalf("%s cannot be reached with the keyboard", what)
}

// TestBuyTicketWithoutJavaScript buys the best available seats with forms alone.
func TestBuyTicketWithoutJavaScript(t *testing.T) {
	s := phone
	s.noScripts = true
	v := visit(t, frontendURL(t), s)
	v.open("/e/" + *event)
	v.do("join the queue", click(wayToJoin))
	v.goIn()
	v.shoot("no-js-map")
	v.do("ask for two", chromedp.SetAttributeValue(chromedp.CSS(`#best-count option[value="2"]`), "selected", ""),
		click("#best button"))
	v.do("the checkout", whenShown("#pay"))
	v.shoot("no-js-checkout")
	v.do("say who buys", chromedp.SendKeys(chromedp.CSS("#email"), "ada@example.org"),
		chromedp.SendKeys(chromedp.CSS("#name"), "Ada Lovelace"), click("#pay button.large"), whenShown("#pay-again"))
	v.shoot("no-js-pay")
	v.do("pay, at the bank's own address, and come back", click("#pay-again button.large"),
		whenShown(".tickets .ticket"))
	v.shoot("no-js-ticket")
	if n := eval[int](v, `document.querySelectorAll('.tickets .ticket').length`); n != 2 {
		t.Errorf("%d tickets, want 2", n)
	}
}
