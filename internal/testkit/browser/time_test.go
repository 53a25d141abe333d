package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// lastMinute gives buyers so little time that the warning is due at once. An extension ends it. These tests must be
// done within that minute.
func lastMinute(s *eventspec.Spec) {
	s.Queue.IdleMs = 60_000
	s.HoldRules.HoldTTLMs = 60_000
	s.HoldRules.ExtensionMs = 1_200_000
}

// Using the map is reported as activity, and a warned buyer gets more time with the keyboard alone.
func TestMoreTime(t *testing.T) {
	v := visit(t, testShop(t, lastMinute).URL, phone)
	v.joinAndWait()
	v.until("the warning", `document.querySelector('#time-warning').innerText.includes('Your turn ends')`)
	v.eval("use the map", `void document.dispatchEvent(new CustomEvent('holdfast:activity'))`)
	v.until("the shop hears of it",
		`performance.getEntriesByType('resource').some(r => r.name.endsWith('/activity') && r.responseStatus === 200)`)
	v.do("reserve", click("#best button"), whenShown("#pay"))
	v.until("the warning", `document.querySelector('#time-warning.shown')?.innerText.includes('Your reservation ends')`)
	v.tabTo("more time", `document.activeElement.id === 'more-time'`)
	v.do("ask for it", chromedp.KeyEvent(kb.Enter))
	v.hears("*Your reservation ends in less than a minute. I need more time*You have more time. Time left: 2* minutes.")
	v.until("the timer has it",
		`!document.querySelector('#time-warning.shown') && parseInt(document.querySelector('#timer .countdown').textContent) > 9`)
	v.eval("scroll down", `scrollTo(0, 9999)`)
	v.until("the timer stays in view",
		`scrollY > 0 && document.querySelector('#timer').getBoundingClientRect().top >= 0`)
	v.payWith("pm_card_chargeDeclinedExpiredCard", "ada@example.org")
	v.untilText("the reason", "#payment-error", "it has expired. Please use another card.")
	v.hears(v.text("#payment-error"))
	v.until("Pay has the focus again", `document.activeElement.matches('#pay button.large')`)
	v.wellBehaved()
}

// Without JavaScript the style sheet shows the warning, and asking for more time keeps what the buyer has typed.
func TestMoreTimeWithoutJavaScript(t *testing.T) {
	s := phone
	s.noScripts = true
	v := visit(t, testShop(t, func(s *eventspec.Spec) {
		lastMinute(s)
		s.Queue.IdleMs = 0
	}).URL, s)
	v.open("/e/" + *event)
	v.do("join", click("#join button"))
	v.goIn()
	v.do("reserve and type", click("#best button"), whenShown("#pay"),
		chromedp.SendKeys(chromedp.CSS("#name"), "Ada"))
	v.until("the warning", `getComputedStyle(document.querySelector('#time-warning')).visibility === 'visible'`)
	v.do("ask for more time", click("#more-time"))
	v.until("the timer has it, and the name is kept",
		`document.querySelector('#timer').dataset.ms > 600000 && document.querySelector('#name').value === 'Ada'`)
}
