package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/companytest"
)

// On a phone without JavaScript, an owner goes from Home to a show, to its second date, and to that date's guest list.
func TestTheSidebarOpensOnAPhoneWithoutJavaScript(t *testing.T) {
	s, site := serveCompany(t, companytest.Small)
	screen := phone
	screen.noScripts = true
	v := visit(t, site.URL, screen)
	v.open(strings.TrimPrefix(site.SignInLink(s.Organizations[0].Staff(holdfast.RoleOwner)), site.URL))
	menuIsClosed := whenTrue(`document.querySelector("#menu").offsetWidth === 0`)
	second := "/dashboard/events/" + s.Show[1].Name

	v.do("open the show", click(`.show-card h3 a[href$="/dates"]`), whenShown("#dates"), menuIsClosed)
	v.do("open the menu, and close it", click(".open-menu"), whenShown("#menu"), click(".close-menu"), menuIsClosed)
	v.do("choose the second date", click(".open-menu"), click("#menu .switcher summary"),
		click(`#menu .switcher a[href="`+second+`"]`), whenShown("#totals"), menuIsClosed)
	v.do("open Check-in", click(".open-menu"), click(`#menu .menu a[href="`+second+`/door"]`), whenShown("#door"))
	v.do("open the guest list", click(".open-menu"), click(`#menu .menu a[href="`+second+`/guests"]`), whenShown("table.guests"))
	v.do("go up to the show", click(`.breadcrumbs a[href$="/dates"]`), chromedp.WaitReady(chromedp.CSS("#dates")))
}

func TestTheComponentsAndTheOpenMenuAreAccessible(t *testing.T) {
	s, site := serveCompany(t, companytest.Small)
	o := &organizerTab{tab: visit(t, site.URL, desktop)}
	o.open(strings.TrimPrefix(site.SignInLink(s.Organizations[0].Staff(holdfast.RoleOwner)), site.URL))
	o.open("/dashboard/components")
	o.lookOn("components", desktop, phone, dark)
	o.open("/dashboard/events/" + s.Show[0].Name + "/edit/prices#menu")
	o.lookOn("menu", phone)
}
