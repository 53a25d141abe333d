package browser

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

func TestEnginesBuyATicket(t *testing.T) {
	inEachEngine(t, func(t *testing.T, w *window) {
		shop := testShop(t, func(s *eventspec.Spec) {
			s.Queue.Challenge = eventspec.ChallengeWork
			s.Queue.WorkBits = 16
			s.AddAddOn("Parking", 800, 5, 1)
		})
		shop.PauseQueue()
		w.open(shop.URL + "/e/" + eventName)
		w.look("engine-1-event")
		w.click("#join button")
		w.until("the waiting room says to stay", `document.querySelector('[data-show=near]:not([hidden])')`)
		w.look("engine-2-queue")
		shop.ResumeQueue()
		w.click("#queue .turn a.main")
		w.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
		w.look("engine-3-map")
		w.click("#show-list")
		w.click(`.sections a[data-section="1"]`)
		w.until("the map has come to rest", `(at => at && at === window.lastAt || void (window.lastAt = at))(
			document.querySelector('.plan .seat.available')?.getBoundingClientRect().x)`)
		w.eval(`(r => [...document.querySelectorAll('.plan .seat.available')]
			.map(seat => [seat, seat.getBoundingClientRect()])
			.find(([, s]) => s.x > r.x + r.width / 3 && s.y > r.y + r.height / 3)[0].setAttribute('data-chosen', '')
		)(document.querySelector('.plan').getBoundingClientRect())`)
		w.click("[data-chosen]")
		w.until("the way to the checkout is on the screen",
			`(r => r.height > 0 && r.bottom <= innerHeight)(document.querySelector('#held a.main').getBoundingClientRect())`)
		w.look("engine-4-seat")
		w.click("#held a.main")
		w.until("the checkout", `document.querySelector('#pay')`)
		w.eval(`(s => void (s.value = 1, s.dispatchEvent(new Event('change'))))(document.querySelector('.add-ons select'))`)
		w.until("the total has the add-on", `document.querySelector('#quote').textContent.includes('Parking')`)
		w.eval(`(f => void (f.email.value = 'ada@example.org', f.name.value = 'Ada'))(document.forms.pay.elements)`)
		w.look("engine-5-checkout")
		w.click("#pay button.large")
		w.until("the tickets", `/Stalls centre/.test(document.querySelector('.tickets')?.textContent) &&
			/Parking/.test(document.querySelector('.extras')?.textContent)`)
		w.look("engine-6-tickets")
	})
}

// The device has the French layout, on which the key of the 4 opens Firefox's Quick Find.
func TestEnginesTakeAHandScanner(t *testing.T) {
	inEachEngine(t, func(t *testing.T, w *window) {
		v := newVenue(t, "North gate", "Hospitality", "1st floor")
		order, codes := v.sell("Ada Lovelace", 95, 96, 97, 98)
		owner := holdfast.User{Organization: "acme", Email: "olga@example.org", Role: holdfast.RoleOwner}
		must(t, conn.Of(v.client).SubmitToDirectory(t.Context(), &command.PutUser{User: owner}))
		signer := staff.Service{Config: staff.Config{AddMAC: v.secrets.AddMAC, Now: v.now}}
		link, err := signer.Link(email.MustParse(owner.Email), time.Hour)
		must(t, err)
		w.open(v.url.String() + "/dashboard/signin/" + link)
		w.until("the owner is signed in", `document.querySelector('form[action*=signout]')`)
		w.open(v.url.String() + doorPages + "/scanner")
		w.until("the offline list is loaded", `document.querySelector('#list-state').textContent.includes('4 tickets')`)
		w.run("xdotool", "mousemove", "200", "330", "click", "1", "key", "shift") // the page gets the focus, and X11 a keyboard
		w.run("setxkbmap", "fr")

		// A busy machine can split a code with a pause, so a scan is repeated until it is read.
		scan := func(code, focus, what, expression string) {
			t.Helper()
			w.await(what, func() error {
				w.eval(fmt.Sprintf(`void document.querySelector(%q)?.focus()`, focus))
				w.pressKeys(code + "\n\n") // some scanners end with CR and LF
				for range 50 {
					if got, _ := w.tryEval("Boolean(" + expression + ")"); got == "true" {
						return nil
					}
					time.Sleep(100 * time.Millisecond)
				}
				return fmt.Errorf("the page says %.600s", w.eval("document.body.innerText"))
			})
		}
		for i, focus := range []string{"#door", "#recent button", "#sound", "#text"} {
			scan(codes[i], focus, "a scan with the focus on "+focus,
				fmt.Sprintf(`document.querySelector('#recent li')?.textContent.includes('%s-%d')`, order.Code, i+1))
			const state = `[door.value, text.value, sound.checked, /Undone/.test(recent.textContent)]`
			got := w.eval(`(({ door, text, sound, recent }) => ` + state + `)(Object.fromEntries(
				[...document.querySelectorAll('[id]')].map(e => [e.id, e])))`)
			if want := `["North gate","",true,false]`; got != want {
				t.Errorf("after a scan with the focus on %s, %s is %s, want %s", focus, state, got, want)
			}
			if i == 0 {
				w.look("engine-scanner")
			}
		}
		w.until("all are inside", `document.querySelector('#inside').textContent === '4 of 4 inside'`)

		w.run("setxkbmap", "us")
		w.eval(`void document.querySelector('#door').focus()`)
		w.run("xdotool", "type", "--delay", "100", "hos")
		w.until("a person can still choose by typing", `document.querySelector('#door').value === 'Hospitality'`)
		w.eval(`void document.querySelector('#text').focus()`)
		w.run("xdotool", "type", "--delay", "60", "Ada Lovelace")
		w.click("#search button")
		w.until("and can search", `document.querySelectorAll('#guests li').length === 4`)
		w.run("setxkbmap", "fr")

		// Elsewhere a scan finds the order. At the box office its Enter would add tickets to the basket, or sell them.
		found := fmt.Sprintf(`/^HF/.test(document.querySelector('#search [name=query]')?.value) && document.body.innerText.includes('%s')`, order.Code)
		for page, focus := range map[string]string{"/orders": "#search [name=query]", "/sell": "[name=count]"} {
			w.open(v.url.String() + doorPages + page)
			scan(codes[0], focus, "a scan on "+page, found)
		}
		w.run("setxkbmap", "us")
		w.open(v.url.String() + doorPages + "/sell")
		scan("4006381333931", "[name=count]", "a product's barcode is no number of tickets", `location.pathname.endsWith('/orders')`)
	})
}

// BenchmarkPuzzle reports the seconds that 18 bits take on average, and their ratio to those of awaiting the browser's digest.
func BenchmarkPuzzle(b *testing.B) {
	source, err := page.StaticFiles.ReadFile("static/puzzle.js")
	must(b, err)
	script := `(async () => {` + strings.Replace(string(source), "export ", "", 1) + `
		const challenge = '0123456789abcdef'.repeat(2), text = new TextEncoder();
		let start = performance.now(), tries = 0;
		for (let i = 0; i < 4; i++) tries += await solve(challenge.slice(1) + i, 18) - 1e12 + 1;
		const own = (performance.now() - start) / tries;
		start = performance.now();
		const zeros = async n => Math.clz32(new DataView(await crypto.subtle.digest('SHA-256', text.encode(challenge + ':' + n))).getUint32(0));
		for (let n = 0; n < 2 ** 18; n += 512) await Promise.all(Array.from({ length: 512 }, (_, i) => zeros(n + i)));
		return [own, (performance.now() - start) / 2 ** 18];
	})()`
	url := testShop(b, nil).URL + "/find"
	for _, engine := range []string{"chromium", "webkit", "firefox"} {
		b.Run(engine, func(b *testing.B) {
			var msPerTry [2]float64
			if engine == "chromium" {
				v := visit(b, url, desktop)
				v.open("")
				msPerTry = eval[[2]float64](v, script)
			} else {
				w := newDesktop(b).openWindow(engine)
				w.open(url)
				must(b, json.Unmarshal([]byte(w.eval(script)), &msPerTry))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(msPerTry[0]*(1<<18)/1000, "s/puzzle")
			b.ReportMetric(msPerTry[0]/msPerTry[1], "of-digest")
		})
	}
}
