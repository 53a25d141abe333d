package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// makeWish joins the queue, fills in the form for a wish, and saves it. fields maps selectors of lists to their values.
func (v *tab) makeWish(count int, fields map[string]string) {
	v.t.Helper()
	v.open("/e/" + *event)
	v.do("join", click("#join button"))
	v.until("the form for a wish is there", `document.querySelector('#wish') && document.querySelector('.polling')`)
	// One step, because the page can replace its content between two.
	script := fmt.Sprintf(`document.querySelector('#wish [name=count][value="%d"]').click();`, count)
	for selector, value := range fields {
		script += fmt.Sprintf(`document.querySelector(%q).value = %q;`, selector, value)
	}
	v.eval("save the wish", script+`void document.querySelector('#wish [value=save]').click()`)
}

func TestBuyWithAWishWithoutATap(t *testing.T) {
	s := testShop(t, func(e *eventspec.Spec) { e.HoldRules.ManyOpenHolds = true })
	s.PauseQueue()
	v := visit(t, s.URL, phone)
	picky := visit(t, s.URL, phone)
	rush(t, s.URL) // picky then sees only pages that all visitors share
	v.makeWish(3, map[string]string{"#wish-price": "6400", "#wish-section-0": "1"})
	picky.makeWish(2, map[string]string{"#wish-price": "6400", "#wish-section-0": "1"})
	picky.eval("accept no other section", `void document.querySelector('#wish [name=anywhere]').click()`)

	// The wish survives a reload, and a second tab has it too.
	second := v.anotherTab()
	for _, tab := range []*tab{v, second} {
		tab.open("/e/" + *event + "/queue")
		tab.until(
			"the page shows the wish",
			`document.querySelector('#wish.is-saved [name=count]:checked')?.value === '3' &&
			document.querySelector('#wish-price').value === '6400' && !document.querySelector('#wish-section-0 + .warn').hidden`,
		)
	}
	v.shoot("queue-wish-saved")
	if n := s.Requests("POST /api/v1/events/{event}/holds") + s.Requests("POST /e/{event}/wish"); n != 0 {
		t.Errorf("%d requests about wishes while waiting", n)
	}

	s.ResumeQueue()
	// The tab that comes second opens the checkout too, or else links to it.
	const (
		paying = `document.querySelector('#pay')`
		linked = `document.querySelector('#queue a[href$="/checkout"]')`
	)
	var holds []string
	for _, tab := range []*tab{v, second} {
		tab.until("the seats are reserved", paying+" || "+linked)
		if eval[bool](tab, "!!"+paying) {
			holds = append(holds, eval[string](tab, `document.querySelector('#checkout').dataset.hold`))
			order := tab.text("#checkout")
			if !strings.Contains(order, "Circle") ||
				!strings.Contains(order, "€192.00") {
				t.Errorf("the checkout shows %s", order)
			}
		}
	}
	if len(holds) == 0 || holds[0] != holds[len(holds)-1] {
		t.Errorf("the tabs show the payment forms of %q", holds)
	}

	picky.until("the map offers the nearest choices", `document.querySelector('.nearest button')`)
	picky.shoot("seats-nearest")
	picky.wellBehaved()
	picky.do("take the first choice", click(".nearest li:first-child button"))
	picky.until("the checkout opens", paying+` && document.querySelector('#checkout').textContent.includes('€128.00')`)
	v.wellBehaved()
}
