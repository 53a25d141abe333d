package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/testkit/companytest"
)

// These tests start from a company with a year behind it, so that their pages are full.

func serveCompany(t *testing.T, size company.Size) (*companytest.Site, *companytest.Frontend) {
	skipIfExternal(t)
	s := companytest.New(t, size)
	return s, s.Serve()
}

// An owner goes from the first page to an email to tonight's guests, repeats that date, finds last winter's show and copies
// it, and looks at the defaults.
func TestAnOrganizersWeek(t *testing.T) {
	s, site := serveCompany(t, companytest.Small)
	o := &organizerTab{tab: visit(t, site.URL, desktop)}
	o.open(strings.TrimPrefix(site.SignInLink(s.Organizations[0].Staff(holdfast.RoleOwner)), site.URL))
	o.untilText("the week's sales", ".sales", "€")
	o.untilText("tonight", ".tonight", "The Glass Harbour")
	o.look("week")
	o.screen = phone
	o.screen.mobile = false
	o.emulate()
	o.until("a title has room on a phone", `document.querySelector(".show-card h3").offsetWidth > 100`)
	o.screen = desktop
	o.emulate()

	o.press(`.tonight a[href$="/write"]`, "New email")
	o.fill("subject", "Tonight we start at 20:00", "text", "The ferry is late, and so are we.\nThe bar is open.")
	o.press("#write button", "Not sent yet")
	o.look("week-email")
	o.press("#send button", "on its way")

	o.open("/dashboard/events/" + s.Tonight.Name + "/edit/copy")
	o.look("week-copy")
	o.fill("weeks", "3")
	o.press("#repeat button", "Dates added: 3")
	o.press(`#menu a[href="/dashboard/events"]`, "All dates")
	o.look("week-events")

	o.fill("search", "winter tale")
	o.press("main [role=search] button", "No upcoming event was found")
	o.press(`.empty a[href*="list=past"]`, "Finished")
	o.press(".dates a.title", "Tickets sold")
	o.open("/dashboard/events/" + s.Offloaded.Name + "/edit/copy")
	o.fill("starts", time.Now().AddDate(0, 2, 0).Format(time.DateOnly)+"T19:00")
	o.press("#copy button", "This is the copy")

	o.open("/dashboard/organization/defaults")
	o.fill("terms", "I accept the terms", "terms_url", "https://example.org/terms")
	o.press(".save button", "Saved")
	o.look("week-defaults")
}

// A visitor narrows the programme down by organization, by month and by a search.
func TestProgrammeOfACompany(t *testing.T) {
	_, site := serveCompany(t, company.Size{Events: 20, Coming: 10, Orders: 1})
	for _, screen := range []screen{desktop, phone} {
		o := &organizerTab{tab: visit(t, site.URL, screen)}
		o.open("/")
		o.check("programme")
		o.press(`a[href="/organizers/`+company.Theatre+`"]`, "Storm Warning")
		o.check("programme-organizer")
		o.press(`a[href*="month="]`, "The Glass Harbour")
		o.check("programme-month")
		o.open("/?q=lighthouse")
		o.until("only one show is found", shows("The Lighthouse Keeper")+" && !"+shows("Storm Warning"))
		o.wellBehaved()
	}
}

func TestAnOwnerCancelsAGroup(t *testing.T) {
	s, site := serveCompany(t, companytest.Small)
	o := &organizerTab{tab: visit(t, site.URL, desktop)}
	o.open(strings.TrimPrefix(site.SignInLink(s.Organizations[0].Staff(holdfast.RoleOwner)), site.URL))
	o.open("/dashboard/events/" + s.Everything.Name)
	o.press(`.of-event a[href$="/orders"]`, "Find an order")
	o.press(`#menu a[href$="/review"]`, "Possible touts")
	o.look("review")
	o.press("#groups a", "Ban, cancel and refund")
	o.fill("appeal", "Write to help@example.org.")
	o.press("#preview button", "Not confirmed yet")
	o.look("review-preview")
	o.press("#cancel button", "Banned and cancelled")
	o.wellBehaved()
}
