package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// A cashier sells with the keyboard alone, and then with the mouse, while the waiting room keeps buyers out.
func TestDashboardSellsAtTheCounter(t *testing.T) {
	s := startDemo(t)
	page := "/dashboard/events/" + s.Event + "/sell"
	v := visit(t, s.Addresses[0], desktop)
	v.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	v.open(page)
	basketHas := func(tickets string) {
		t.Helper()
		v.until(tickets+" tickets in the basket", `!document.querySelector('[aria-busy]') &&
			document.querySelectorAll('#basket [name=remove]').length === `+tickets+` &&
			document.querySelector('#basket').dataset.seats.split('x').length - 1 === `+tickets)
	}
	v.do("ask for two seats", chromedp.KeyEvent("2"+kb.Enter))
	basketHas("2")
	v.do("type the cash", chromedp.KeyEvent("5000"))
	v.untilText("the change is shown", "#change", "Change ")
	change := strings.TrimPrefix(eval[string](v, `document.querySelector('#change').textContent`), "Change ")
	v.check("sell-basket")
	v.do("take the cash", chromedp.KeyEvent(kb.Enter))
	v.untilText("the sale is confirmed", "#sold", "Change")
	shown := v.text("#sold b")
	if !strings.HasSuffix(shown, change) {
		t.Errorf("the page computed %s, and the server %s", change, shown)
	}
	v.do("reload the page", chromedp.Reload())
	v.check("sell-sold")

	// Three quick clicks, of which the last takes back the first.
	v.until("the map is drawn", `!!document.querySelector('#seating[data-ready]')`)
	v.eval("go to the map", `document.querySelector('.plan').focus()`)
	v.do("go to a seat", chromedp.KeyEvent(kb.Enter))
	v.until("seats can be pressed", `document.querySelectorAll('.plan .seat.available').length > 1`)
	if name := eval[string](v, `document.querySelector('.plan .seat.available').ariaLabel`); !strings.Contains(name, ", seat ") ||
		!strings.Contains(name, ".00") {
		t.Errorf("a seat is called %q", name)
	}
	v.eval("click seats",
		`{ const [a, b] = document.querySelectorAll('.plan .seat.available'); a.click(); b.click(); a.click() }`)
	basketHas("1")
	v.check("sell-map")
	v.eval("click twice",
		`{ const card = document.querySelector('[value=card]'); card.click(); setTimeout(() => card.click(), 5) }`)
	v.untilText("the sale is confirmed", "#sold", "Card")
	v.open(page + "/cash-report")
	if rows := eval[string](v, `[...document.querySelectorAll('tr:has(td)')].map(
		row => [...row.cells].slice(0, 3).map(cell => cell.innerText.trim())).join(';')`); rows != "Card terminal,1,1;Cash,1,2" {
		t.Errorf("the totals are %s", rows)
	}
	v.check("sell-cash-report")
	v.wellBehaved()

	small := visit(t, s.Addresses[0], phone)
	small.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	small.open(page)
	small.do("add a seat", click("[value=add]"))
	small.untilText("the basket is filled", "#basket", "Total")
	small.check("sell-phone")
}

func TestTillKeepsItsTotalAndPayButtonsInView(t *testing.T) {
	skipIfExternal(t)
	s := webtest.NewFullShop(t, strings.Replace(clubFile, "capacity: 60", "capacity: 200", 1))
	link, err := officehttp.DashboardLink(webtest.Secrets, nil, "", "owner@example.org", time.Hour)
	must(t, err)
	const inView = `['#total', '[value=cash]', '[value=card]'].every(selector => {
		const e = document.querySelector(selector), box = e.getBoundingClientRect();
		return e.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2));
	})`
	for _, v := range []*tab{visit(t, s.URL, desktop), visit(t, s.URL, phone)} {
		v.open(link)
		v.open("/dashboard/events/first/sell")
		v.do("ask for 62 tickets", chromedp.KeyEvent("62"+kb.Enter))
		v.untilText("they are one line", "#basket", "62 × Good")
		v.eval("add two", `document.querySelector('[name=tile][value="2 Good"]').click()`)
		v.untilText("they join the line", "#basket", "64 × Good")
		v.eval("make all of them children", `{
			const all = document.querySelector('select.all');
			all.value = 'Child';
			all.dispatchEvent(new Event('change', { bubbles: true }));
		}`)
		v.untilText("the total follows", "#total", "€2,018.00")
		v.check("till-64")
		v.eval("list the tickets, and go to the top", `{ document.querySelector('.line-item details').open = true; scrollTo(0, 0) }`)
		v.until("the total and the buttons are in view", inView)
		v.eval("go to the middle", `scrollTo(0, 1200)`)
		v.until("they are still in view", inView)
		v.wellBehaved()
	}
}
