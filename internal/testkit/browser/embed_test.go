package browser

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// embeddedShop starts a shop, and opens an organizer's site on another domain that embeds it with the script.
func embeddedShop(t *testing.T, provider ...func(*checkout.ProviderInfo)) (shop *webtest.LiveShop, site, frame *tab) {
	web := httptest.NewUnstartedServer(nil)
	origin := "http://" + strings.Replace(web.Listener.Addr().String(), "127.0.0.1", "theatre.localhost", 1)
	shop = testShop(t, func(s *eventspec.Spec) { s.Embed = []string{origin} }, provider...)
	web.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<!doctype html><meta name="viewport" content="width=device-width"><title>City Theatre</title>
			<main><h1>City Theatre</h1><script src=%q data-event=%q async></script><p>Our next season</p></main>`,
			shop.URL+page.EmbedScriptPath, eventName)
	})
	web.Start()
	t.Cleanup(web.Close)
	site = visit(t, origin, desktop)
	site.open("/")
	return shop, site, site.attach("iframe", shop.URL)
}

// attach waits for a frame of another site, or for a tab that the page has opened, whose address begins with prefix.
func (v *tab) attach(kind, prefix string) *tab {
	v.t.Helper()
	for deadline := time.Now().Add(*stepTimeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		targets, err := chromedp.Targets(v.ctx)
		must(v.t, err)
		for _, target := range targets {
			if target.Type == kind && strings.HasPrefix(target.URL, prefix) &&
				target.BrowserContextID == chromedp.FromContext(v.ctx).BrowserContextID {
				found := &tab{t: v.t, base: prefix, screen: v.screen}
				var cancel context.CancelFunc
				found.ctx, cancel = chromedp.NewContext(v.ctx, chromedp.WithTargetID(target.TargetID),
					chromedp.WithListener(found.listen))
				v.t.Cleanup(cancel)
				must(v.t, chromedp.Do(found.ctx))
				found.startScreenReader()
				return found
			}
		}
	}
	v.t.Fatalf("no %s at %s", kind, prefix)
	return nil
}

// pressWhenThere clicks from a script, because mouse events cannot be sent to a frame.
func (v *tab) pressWhenThere(selector string) {
	v.t.Helper()
	v.until(selector, fmt.Sprintf("document.querySelector(%q)", selector))
	v.eval("press "+selector, fmt.Sprintf("void document.querySelector(%q).click()", selector))
}

// reserveInFrame goes through the waiting room to the checkout.
func (v *tab) reserveInFrame(shop *webtest.LiveShop) {
	v.t.Helper()
	shop.PauseQueue()
	v.pressWhenThere("#join button")
	v.until("the waiting room", `document.querySelector('#queue [data-show=ahead]')`)
	shop.ResumeQueue()
	v.goIn()
	v.pressWhenThere("#best button")
	v.until("the checkout", `document.querySelector('#pay')`)
}

func (v *tab) payInFrame() {
	v.t.Helper()
	v.eval("fill in",
		`{ const f = document.forms.pay.elements; f.email.value = 'ada@example.org'; f.name.value = 'Ada'; }`)
	v.pressWhenThere("#pay button.large")
}

// The browser blocks third-party cookies. The bank asks for a confirmation, which needs a tab.
func TestBuyOnAnotherSite(t *testing.T) {
	shop, site, frame := embeddedShop(t)
	const fits = `Math.abs(document.body.offsetHeight - innerHeight) <= 1`
	frame.until("the frame is as high as the event's page", fits+` && document.querySelector('#join')`)
	if eval[bool](frame, `(document.cookie = 'third=1; SameSite=None; Secure') && document.cookie.includes('third')`) {
		t.Fatal("the browser accepts third-party cookies")
	}
	site.shoot("embed-1-event")
	frame.reserveInFrame(shop)
	site.until("the timer stays in view", `document.querySelector('iframe').offsetHeight <= innerHeight`)
	site.shoot("embed-2-checkout")
	frame.pressWhenThere(`[value^="pm_card_authenticationRequired_"]`)
	frame.payInFrame()

	bank := site.attach("page", eval[string](frame, `document.querySelector('#checkout').dataset.sandbox`)+"/sandbox/")
	bank.pressWhenThere(`button[value="yes"]`)
	bank.until("the tab has the tickets", `document.querySelectorAll('.tickets .ticket').length === 2`)
	site.toFront()
	frame.until("the frame has the tickets", fits+` && document.querySelectorAll('.tickets .ticket').length === 2`)
	site.shoot("embed-3-tickets")
	frame.wellBehaved()
	site.wellBehaved()
}

// With Stripe, a payment method that leads to a bank's site continues in a tab, with the same payment.
func TestStripeLeavesAFrameForTheBank(t *testing.T) {
	shop, site, frame := embeddedShop(t, func(p *checkout.ProviderInfo) {
		p.Name = "stripe"
		p.Methods = []string{"card", "ideal"}
	})
	frame.beforeEveryPage("install the stand-in for Stripe.js", stripeStub)
	frame.reserveInFrame(shop)
	frame.eval("choose iDEAL", `window.field.change({ value: { type: 'ideal' } })`)
	frame.payInFrame()
	site.attach("page", shop.URL).until("the payment waits in the tab", `document.querySelector('#pay-again')`)
	if eval[bool](frame, `Boolean(window.confirming)`) {
		t.Error("the frame has confirmed the payment itself")
	}
}

// A wallet opens a dialog of the browser, and so is confirmed in the frame.
func TestWalletIsConfirmedInAFrame(t *testing.T) {
	shop, _, frame := embeddedShop(t, func(p *checkout.ProviderInfo) { p.Name = "stripe" })
	frame.beforeEveryPage("install the stand-in for Stripe.js", stripeStub)
	frame.reserveInFrame(shop)
	frame.eval("choose Google Pay", `window.field.change({ value: { type: 'google_pay' } })`)
	frame.payInFrame()
	frame.until("the frame confirms the payment", `window.confirming && document.querySelector('#new-tab').hidden`)
}

// Safari keeps no cookies in a frame before version 26.2.
func TestEmbedWithoutCookiesShowsTheEvent(t *testing.T) {
	shop, site, frame := embeddedShop(t)
	frame.beforeEveryPage("refuse cookies", `Object.defineProperty(document, 'cookie', { get: () => '', set() {} })`)
	frame.eval("load again", `void location.reload()`)
	frame.until("the frame has the event, its prices and one button", `document.querySelector('.no-cookies') &&
		/Moonlight Serenade[^]*from €45.00[^]*Continue in a new tab[^]*Stalls\s+\d+ available\s+€89.00/.test(document.body.innerText) &&
		[...document.querySelectorAll('button, .button.main')].filter(button => button.offsetParent).length === 1`)
	site.shoot("embed-without-cookies")
	frame.pressWhenThere(".action .needs-tab a")
	site.attach("page", shop.URL).until("the tab can join the queue", `document.querySelector('#join button')?.offsetParent`)
}
