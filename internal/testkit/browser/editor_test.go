package browser

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// organizerTab counts what an organizer does: clicks on buttons, links, boxes and seats, and fields that are filled in.
type organizerTab struct {
	*tab
	clicks, fields int
	looks          int
}

func (o *organizerTab) click(selector string) {
	o.t.Helper()
	o.clicks++
	o.unfold(selector)
	o.do("click "+selector, click(selector))
}

// unfold opens the folded card that has an element, if there is one, or the menu of a phone.
func (v *tab) unfold(selector string) {
	v.t.Helper()
	v.eval("open the menu for "+selector, fmt.Sprintf(
		`void (document.querySelector(%q)?.closest("#menu")?.offsetWidth === 0 && document.querySelector(".open-menu").click())`, selector))
	v.eval("unfold "+selector, fmt.Sprintf(
		`void document.querySelector(%q)?.closest("details.card:not([open])")?.querySelector("summary").click()`, selector))
}

// press clicks, and waits for a new page with the text.
func (o *organizerTab) press(selector, text string) {
	o.t.Helper()
	o.eval("mark the page", "void (window.old = true)")
	o.click(selector)
	o.until(text, "!window.old && "+shows(text))
}

// shows returns a JavaScript expression that is true if the page shows the text.
func shows(text string) string {
	return fmt.Sprintf("document.body.innerText.includes(%q)", text)
}

// invitation waits for the email that invites a colleague, and returns the path of its link.
func (o *organizerTab) invitation() string {
	o.t.Helper()
	const link = `document.querySelector('a[href*="/invitations/"]')`
	o.openUntil("/dashboard/email", "the invitation", link)
	return eval[string](o.tab, link+".pathname")
}

// signInCode waits for the email with a colleague's sign-in code, and returns the code.
func (o *organizerTab) signInCode() string {
	o.t.Helper()
	const code = `document.body.textContent.match(/[A-Z2-7]{5}-[A-Z2-7]{5}/)`
	o.openUntil("/dashboard/email", "the sign-in code", code)
	return eval[string](o.tab, code+"[0]")
}

// fill sets inputs. The arguments are pairs of a name and a value.
func (o *organizerTab) fill(pairs ...string) {
	o.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		o.fields++
		o.eval("fill in "+pairs[i],
			fmt.Sprintf("void (document.querySelector(%q).value = %q)", named(pairs[i]), pairs[i+1]))
	}
}

func named(input string) string { return fmt.Sprintf("[name=%q]", input) }

// cutOffDates is a script that lists the visible date inputs that are narrower than their text.
const cutOffDates = `[...document.querySelectorAll("[type=datetime-local]")].filter(input => {
  const free = input.cloneNode();
  Object.assign(free.style, {position: "absolute", width: "auto"});
  input.after(free);
  const needed = free.offsetWidth;
  free.remove();
  return input.checkVisibility() && input.offsetWidth < needed;
}).map(input => input.name)`

// look checks the page with axe: in a short run on one of three screens in turn, and otherwise on all of them.
func (o *organizerTab) look(name string) {
	o.t.Helper()
	own := o.screen
	screens := []screen{own, phone, {name: own.name, width: own.width, height: own.height, dark: true}}
	o.looks++
	if *shots == "" && !soak.Enabled() {
		screens = screens[o.looks%len(screens):][:1]
	}
	o.lookOn("editor-"+name, screens...)
}

func (o *organizerTab) lookOn(name string, screens ...screen) {
	o.t.Helper()
	own := o.screen
	for _, o.screen = range screens {
		o.screen.mobile = false // changing this needs a reload
		o.emulate()
		o.check(name)
		if cut := eval[[]string](o.tab, cutOffDates); len(cut) > 0 {
			o.t.Errorf("%s on screen %s cuts off the dates %q, want none", name, o.screen.name, cut)
		}
		o.wellBehaved()
	}
	o.screen = own
	o.emulate()
}

// With nothing but a browser, an organizer sets up a theatre with three dates, child prices, a presale with codes, a
// general sale with a waiting room and its own logo, and invites a colleague. Then a member buys tickets for the second
// date, and the colleague finds the order. The organizer exchanges it for another date, refunds a ticket and reads the ledger.
func TestServeAnEventFromTheEditor(t *testing.T) {
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	addresses, err := loopback.Reserve(1)
	must(t, err)
	dir := t.TempDir()
	site := "http://" + addresses[0]
	link, _ := startServe(t, dir, addresses[0], "/setup/")
	o := &organizerTab{tab: visit(t, site, screen{name: "1280", width: 1280, height: 900})}
	o.open(strings.TrimPrefix(link, site))
	o.fill("organization", "City Theatre", "email", "olga@example.org")
	o.press("main button", "Create an event")
	o.clicks = 0
	o.fields = 0
	today := time.Now()
	day := func(days int, clock string) string {
		return today.AddDate(0, 0, days).Format("2006-01-02T") + clock
	}
	forDocs := func(name, top string) {
		if *images != "" {
			writeImage(t, name, o.image(top))
		}
	}

	o.press(`a[href$="/new"]`, "New event")
	o.fill("title", "The Lighthouse Keeper", "starts", day(90, "19:30"), "venue.time_zone", "Europe/London",
		"venue.name", "City Theatre")
	o.look("1-new")
	forDocs("editor-new.png", "body")
	o.press("#continue", "The draft is created")

	image, err := filepath.Abs("../../office/eventexample/lighthouse.jpg")
	must(t, err)
	o.fields++
	o.do("choose an image", chromedp.SetUploadFiles(chromedp.CSS(named("image")), []string{image}))
	o.until("the image shows", `document.querySelector('.is-image canvas')`)
	o.fill("description", "A **musical for everyone from eight years**, with a storm on stage.")
	clicks := o.clicks
	fields := o.fields
	o.fill("contact.email", "box office", "doors", day(91, "18:45"))
	o.press("#continue", "these 2 things")
	o.look("2-mistakes")
	o.fill("contact.email", "", "doors", "")
	// The mistakes do not count.
	o.clicks = clicks
	o.fields = fields
	o.press(".save [name=stay]", "Saved")
	o.press(`.scope a[href$="/dates"]`, "Paste a fixture list")
	o.fill("fixtures.text", day(91, "19:30")+" Second night\n"+day(92, "19:30")+" Last night")
	o.press("[name=button]", "2 new")
	o.look("2-dates")
	o.cardForDocs("editor-dates.png", ".card:has(.date-table)")
	o.press("#continue", "capacity 456")
	o.look("3-hall")
	o.press("#continue", "Add a price type")

	o.press(`[name=add][value=price_types]`, "Child")
	o.fill("tiers[stalls].prices.#2", "19", "tiers[rear-stalls].prices.#2", "15", "tiers[balcony].prices.#2", "9,50")
	o.look("4-prices")
	o.press("#continue", "How buyers pay")
	o.fill("seller.name", "City Theatre Ltd", "seller.address", "1 Market Street, London", "seller.tax_id",
		"GB123456789")
	o.look("4-payment")
	o.formForDocs("editor-seller.png", "seller.")
	o.press("#continue", "Add an allocation")

	clicks = o.clicks
	fields = o.fields
	o.press(`[name=add]`, "Assign the selected seats to")
	o.fill("allocations[#1].name", "Press")
	o.click(".seatmap g:nth-of-type(4) text")
	o.click(`.seatmap [value="55"]`)
	o.do("mark with the keys", chromedp.KeyEvent(kb.ArrowRight+" "))
	o.untilText("a row and two seats", "#marked", "26 seats selected")
	o.press(".save [name=stay]", "Press: 26")
	o.look("5-allocations")
	forDocs("editor-seats.png", "body")
	// Neither does the allocation.
	o.clicks = clicks
	o.fields = fields
	o.press("#continue", "Add a phase")

	o.press(`[name=add]`, "Who may buy")
	o.fill("phases[#1].name", "Members' presale", "phases[#1].opens", day(-1, "10:00"), "phases[#1].audience", "codes")
	o.press(`[name=add]`, "Who may buy")
	o.fill("phases[#2].name", "General sale", "phases[#2].opens", day(7, "10:00"))
	o.click(named("phases[#2].waiting_room"))
	o.press("#continue", "New access codes")

	o.fill("access.count", "200")
	o.press(`section [name=button]`, "Your 200 new codes")
	code := strings.Fields(eval[string](o.tab, `document.querySelector('#new-codes').value`))[7]
	o.look("6-codes")
	o.press(`#menu a[href$="/edit/publish"]`, "Publish 3 dates")
	o.untilText("the general sale has a waiting room", ".timeline", "Waiting room")
	o.look("7-publish")
	forDocs("editor-publish.png", "body")
	preview := o.anotherTab()
	preview.open(eval[string](o.tab, `document.querySelector('.subject a').pathname`))
	preview.until("the image", `document.querySelector('img.image').naturalWidth`)
	preview.check("editor-8-preview")
	preview.open("/")
	o.toFront()
	o.press("#publish", "published and on sale")
	t.Logf("from the list of events to the published show: %d clicks and %d fields", o.clicks, o.fields)
	shop := eval[string](o.tab, `document.querySelector('#shop').pathname`)

	o.press(`#menu a[href$="/organization"]`, "Legal links")
	logo := filepath.Join(t.TempDir(), "logo.svg")
	must(t, os.WriteFile(logo, []byte(logoSVG), 0o600))
	o.fields++
	o.do("choose a logo", chromedp.SetUploadFiles(chromedp.CSS(named("logo")), []string{logo}))
	o.until("the logo is drawn", `document.getElementById('logo').files[0]?.type === 'image/png'`)
	o.press(".save button", "Saved")
	o.press(`nav a[href*="/people"]`, "Invite a team member")
	o.fill("email", "sam@example.org", "role", "box-office")
	o.press("[value=invite]", "on its way")
	t.Logf("with the logo and the invitation: %d clicks and %d fields", o.clicks, o.fields)
	sam := &organizerTab{tab: visit(t, site, phone)}
	sam.open(o.invitation())
	sam.press("[name=accept]", "You have joined")
	sam.fill("email", "sam@example.org")
	sam.press("main form button", "Request a new code")
	sam.fill("code", o.signInCode())
	sam.click("main form button")
	sam.untilText("the colleague sees the show", "main", "3 upcoming dates")

	buyer := visit(t, site, phone)
	buyer.openUntil(shop, "the logo and all dates", showsLogo+` && document.querySelectorAll('.tour a').length === 3`)
	buyer.check("editor-8-shop")
	second := eval[string](buyer, `document.querySelectorAll('.tour a')[1].pathname.slice('/e/'.length)`)
	if want := "the-lighthouse-keeper-" + day(91, "")[:10] + "-1930"; second != want {
		t.Errorf("the next date is %s, want %s", second, want)
	}
	buyer.openUntil("/e/"+second, "the presale asks for a code", `document.querySelector('#code')`)
	buyer.do("enter the code", chromedp.SendKeys(chromedp.CSS("#code"), code+"\r"))
	buyer.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	buyer.do("reserve", click("#best button"))
	buyer.until("the checkout", shows("Card number"))
	buyer.eval("choose a child's ticket", `{ const type = document.querySelector('select[form=pay]')
		type.value = [...type.options].find(option => option.text === '€19.00 · Child').value
		type.dispatchEvent(new Event('change', {bubbles: true})) }`)
	buyer.until("an adult pays €45, and the child less", shows("€64.00"))
	buyer.payWith("pm_card_visa", "ada@example.org")
	buyer.until("the tickets", shows("Your tickets"))
	buyer.untilText("one ticket is a child's", ".tickets", "Child")
	buyer.check("editor-8-tickets")

	sam.open("/dashboard/orders")
	sam.fill("query", "lovelase")
	sam.press("#search button", "Ada Lovelace")
	sam.check("editor-8-colleague")
	sam.wellBehaved()

	o.open(eval[string](sam.tab, `document.querySelector('.orders a').pathname`))
	o.click(`#actions a[href="#reseat-exchange"]`)
	o.press(`#reseat-exchange a[href$="/change"]`, "Tickets to exchange")
	o.eval("choose another date", `void (document.querySelector('#date select').value =
		document.querySelector('#date option:not([selected])').value)`)
	o.press("#date button", "Tickets to exchange")
	o.markASeatForEachTicket()
	o.look("order-change")
	o.press("#change button", "No longer valid")
	o.eval("settle any difference", `void document.querySelector('[value=waive]')?.click()`)
	o.press("#confirm-change button", "Replaced by")
	o.click(`#actions a[href="#reseat-exchange"]`)
	o.press(`#reseat-exchange a[href$="/reseat"]`, "New seats")
	o.look("order-reseat")
	o.press("#reseat a.plain", "History")
	o.click(`#actions a[href="#refund"]`)
	o.click("#refund [name=ticket]")
	o.press("#refund button", "The buyer gets")
	o.look("order-refund")
	o.press("#confirm-refund button", "History")
	o.look("order-history")
	o.press(`#menu a[href$="/dates"]`, "Total, excluding cancelled dates")
	o.look("all-dates")
	o.press(`#menu a[href$="/ledger"]`, "not for the books")
	o.look("ledger")
	o.press(`#menu a[href="/dashboard/orders"]`, "Latest orders")
	o.fill("query", "ADA")
	o.press("#search button", "Ada Lovelace")
	o.look("search")

	o.open("/dashboard/events/the-lighthouse-keeper/edit/phases")
	o.look("9-phases")
	forDocs("editor-phases.png", "body")
	o.press(`#menu a[href$="/edit/details"]`, "About the event")
	o.fill("venue.name", "Town Hall")
	o.press("#continue", "Every buyer gets an email")
	o.look("10-review")
	o.press("[name=confirm]", "Saved")
	o.press(`#menu a[href$="/edit/website"]`, "Sell on your own website")
	o.fill("embed", "www.city-theatre.example")
	o.press("#continue", "What this changes")
	o.press("[name=confirm]", "Paste this into your page")
	o.look("11-website")
	if *shots != "" || soak.Enabled() {
		for _, path := range []string{"checkout", "file", "plan", "payment", "prices"} {
			o.open("/dashboard/events/the-lighthouse-keeper/edit/" + path)
			o.look("11-" + path)
		}
		o.press(`[name=add][value=price_steps]`, "Or after this many seats")
		o.look("11-early-prices")
		o.eval("discard", `void document.querySelector('.editor > form').dispatchEvent(new Event('submit'))`)
		o.open("/dashboard/new")
		o.fill("title", "Arena")
		o.click(`[value=arena]`)
		o.press("#continue", "The draft is created")
		o.press(`#menu a[href$="/edit/seating"]`, "capacity")
		o.look("12-arena")
	}

	holdfast := func(args ...string) string {
		t.Helper()
		out, err := exec.Command(*binary, append(args, "--data-dir", dir)...).Output()
		if err != nil {
			t.Fatalf("holdfast %v: %v\n%s", args, err, out)
		}
		return string(out)
	}
	// The JSON form has the version too.
	before := holdfast("event", "export", "the-lighthouse-keeper", "-o", "json")
	file := filepath.Join(t.TempDir(), "show.yaml")
	text := holdfast("event", "export", "the-lighthouse-keeper")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	holdfast("event", "plan", "-f", file) // fails if there are changes
	holdfast("event", "apply", "-f", file)
	if after := holdfast("event", "export", "the-lighthouse-keeper", "-o", "json"); after != before ||
		strings.Count(text, "starts:") != 3 {
		t.Errorf("before the file was applied:\n%s\nand after:\n%s", before, after)
	}
}
