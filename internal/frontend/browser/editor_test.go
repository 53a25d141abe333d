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

	"github.com/holdfast-db/holdfast/internal/loopback"
	"github.com/holdfast-db/holdfast/internal/soak"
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
	o.do("click "+selector, chromedp.Click(chromedp.CSS(selector)))
}

// press clicks, and waits for a new page with the text.
func (o *organizerTab) press(selector, text string) {
	o.t.Helper()
	o.eval("mark the page", "void (window.old = true)")
	o.click(selector)
	o.until(
		text,
		fmt.Sprintf("!window.old && document.readyState === 'complete' && document.body.innerText.includes(%q)", text),
	)
}

// fill sets inputs. The arguments are pairs of a name and a value.
func (o *organizerTab) fill(pairs ...string) {
	o.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		o.fields++
		o.eval(
			"fill in "+pairs[i],
			fmt.Sprintf("void (document.querySelector(%q).value = %q)", named(pairs[i]), pairs[i+1]),
		)
	}
}

func named(input string) string { return fmt.Sprintf("[name=%q]", input) }

// look checks the page with axe: in a short run on one of three screens in turn, and otherwise on all of them.
func (o *organizerTab) look(name string) {
	o.t.Helper()
	own := o.screen
	screens := []screen{own, phone, {name: own.name, width: own.width, height: own.height, dark: true}}
	if o.looks++; *shots == "" && !soak.Enabled() {
		screens = screens[o.looks%len(screens):][:1]
	}
	for _, o.screen = range screens {
		o.screen.mobile = false // changing this needs a reload
		o.emulate()
		o.check("editor-" + name)
		o.wellBehaved()
	}
	o.screen = own
	o.emulate()
}

// An organizer sets up a theatre with child prices, a presale with codes and a general sale with a waiting room, and
// publishes it, with nothing but a browser. Then a member buys tickets.
func TestServeAnEventFromTheEditor(t *testing.T) {
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	addresses, err := loopback.Reserve(1)
	must(t, err)
	dir, site := t.TempDir(), "http://"+addresses[0]
	link, _ := startServe(t, dir, addresses[0], "/setup/")
	o := &organizerTab{tab: visit(t, site, screen{name: "1280", width: 1280, height: 900})}
	o.open(strings.TrimPrefix(link, site))
	o.fill("organization", "City Theatre", "mail", "olga@example.org")
	o.press("main button", "Create an event")
	o.clicks, o.fields = 0, 0
	day := func(days int, clock string) string {
		return time.Now().AddDate(0, 0, days).Format("2006-01-02T") + clock
	}
	forDocs := func(name string) {
		if *pictures != "" {
			writePicture(t, name, o.picture("body"))
		}
	}

	o.press(`a[href$="/new"]`, "New event")
	o.fill("title", "The Lighthouse Keeper", "starts", day(90, "19:30"), "venue.time_zone", "Europe/London",
		"venue.name", "City Theatre")
	o.look("1-new")
	o.press("#continue", "The draft is created")

	picture, err := filepath.Abs("../../eventexample/lighthouse.jpg")
	must(t, err)
	o.fields++
	o.do("choose a picture", chromedp.SetUploadFiles(chromedp.CSS(named("picture")), []string{picture}))
	o.until("the picture shows", `document.querySelector('.is-picture canvas')`)
	o.fill("description", "A **musical for everyone from eight years**, with a storm on stage.")
	clicks, fields := o.clicks, o.fields
	o.fill("contact.mail", "box office", "doors", day(91, "18:45"))
	o.press("#continue", "these 2 things")
	o.look("2-mistakes")
	o.fill("contact.mail", "", "doors", "")
	o.clicks, o.fields = clicks, fields // the mistakes do not count
	o.press("#continue", "456 places")
	o.look("3-hall")
	o.press("#continue", "Price types")

	o.press(`[name=add][value=price_types]`, "Child")
	o.fill("tiers[Stalls].prices.#2", "19", "tiers[Rear%20stalls].prices.#2", "15", "tiers[Balcony].prices.#2", "9,50")
	o.look("4-prices")
	o.press("#continue", "Add an allocation")

	clicks, fields = o.clicks, o.fields
	o.press(`[name=add]`, "Give the marked seats to")
	o.fill("allocations[#1].name", "Press")
	o.click(".seatmap g:nth-of-type(4) text")
	o.click(`.seatmap [value="55"]`)
	o.do("mark with the keys", chromedp.KeyEvent(kb.ArrowRight+" "))
	o.untilText("a row and two seats", "#marked", "26 seats marked")
	o.press(".save [name=stay]", "Press: 26")
	o.look("5-allocations")
	forDocs("editor-seats.png")
	o.clicks, o.fields = clicks, fields // neither does the allocation
	o.press("#continue", "Add a phase")

	o.press(`[name=add]`, "Who may buy")
	o.fill("phases[#1].name", "Members' presale", "phases[#1].opens", day(-1, "10:00"), "phases[#1].audience", "codes")
	o.press(`[name=add]`, "Who may buy")
	o.fill("phases[#2].name", "General sale", "phases[#2].opens", day(7, "10:00"))
	o.click(named("phases[#2].waiting_room"))
	o.press("#continue", "New access codes")

	o.fill("access.count", "200")
	o.press(`section [name=button]`, "Your 200 new codes")
	code := strings.Fields(o.text("#new-codes"))[7]
	o.look("6-codes")
	o.press(`.steps a[href$="/publish"]`, "Publish the event")
	o.look("7-publish")
	preview := o.anotherTab()
	preview.open(eval[string](o.tab, `document.querySelector('.steps p a').pathname`))
	preview.until("the picture", `document.querySelector('.hero img').naturalWidth`)
	preview.check("editor-8-preview")
	preview.open("/")
	o.toFront()
	o.press("#publish", "published and on sale")
	t.Logf("from the list of events to the published event: %d clicks and %d fields", o.clicks, o.fields)

	buyer := visit(t, site, phone)
	buyer.open(eval[string](o.tab, `document.querySelector('#shop').pathname`))
	buyer.do("enter the code", chromedp.SendKeys(chromedp.CSS("#code"), code+"\r"))
	buyer.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	buyer.do("reserve", chromedp.Click(chromedp.CSS("#best button")), chromedp.WaitVisible(chromedp.CSS("#pay")))
	buyer.untilText("children pay less", "select[form=pay]", "Child, €19.00")
	buyer.payWith("pm_card_visa", "ada@example.org")
	buyer.do("the tickets", chromedp.WaitVisible(chromedp.CSS(".tickets .ticket")))

	o.press(`.steps a[href$="/phases"]`, "Timeline")
	o.look("9-phases")
	forDocs("editor-phases.png")
	o.press(`.steps a[href$="/details"]`, "About the event")
	o.fill("venue.name", "Town Hall")
	o.press("#continue", "Every buyer gets a mail")
	o.look("10-review")
	o.press("[name=confirm]", "Saved")
	o.press(`.steps a[href$="/website"]`, "Sell on your own website")
	o.fill("embed", "www.city-theatre.example")
	o.press("#continue", "What this changes")
	o.press("[name=confirm]", "Paste this into your page")
	o.look("11-website")
	if *shots != "" || soak.Enabled() {
		for _, path := range []string{"checkout", "file", "plan", "prices"} {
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
		o.press(`.steps a[href$="/hall"]`, "places")
		o.look("12-arena")
	}

	file := filepath.Join(t.TempDir(), "event.yaml")
	text, err := exec.Command(*binary, "event", "show", "the-lighthouse-keeper", "-o", "yaml", "--data-dir", dir).
		Output()
	must(t, err)
	must(t, os.WriteFile(file, text, 0o600))
	if out, err := exec.Command(*binary, "event", "plan", "-f", file, "--data-dir", dir).CombinedOutput(); err != nil {
		t.Errorf("the exported file would change the event: %v\n%s", err, out)
	}
}
