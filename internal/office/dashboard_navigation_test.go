package office_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// matches checks the first group of each match of an expression. want has them with " | " in between.
func (p page) matches(expression, want string) {
	p.Helper()
	var all []string
	for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(p.text, -1) {
		all = append(all, match[1])
	}
	if got := strings.Join(all, " | "); got != want {
		p.Errorf("%s has %q at %s, want %q", p.Request.URL.Path, got, expression, want)
	}
}

func TestAnEventsPagesAreArrangedByTask(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for role, want := range map[holdfast.UserRole]string{
		holdfast.RoleOwner:   "Overview | Box office | Orders | Check-in | Reports | Manage",
		holdfast.RoleCheckIn: "Check-in | Reports",
	} {
		p := s.as(role).get(gala+"/door").want(200, ">Guest list</a>")
		p.text = p.find(`(?s)<nav aria-label="Event">(.*?)</nav>`)
		p.matches(`>([^<]+)</a>`, want)
	}
	owner := s.as(holdfast.RoleOwner)
	for path, want := range map[string]string{
		"":                   "Overview | Sales",
		"/sell":              "Box office | Box office",
		"/sell/cash-report":  "Reports | Cash report",
		"/reports/statement": "Reports | Settlement statement",
		"/edit/prices":       "Manage | Edit event | Prices",
	} {
		owner.get(gala+path).matches(`aria-current="\w+">([^<]+)`, want)
	}
	owner.get(gala+"/guests").want(200, "<title>Guest list · Winter Gala")
	owner.get("/dashboard/organization/venues").want(200, "<title>Venues · ")
}

func TestTheEditorNumbersItsStepsAndFoldsWhatIsNotInUse(t *testing.T) {
	const (
		open   = `<details class="card" open><summary><h2>([^<]+)`
		closed = `<details class="card"><summary><h2>([^<]+)`
		prices = hamlet + "/edit/prices"
	)
	b := newHamlet(t)
	p := b.get(prices)
	p.matches(`data-step="(\d+)"`, "1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9")
	p.matches(`(?s)^.*?<h2>([^<]+)`, "Price categories")
	p.matches(closed, "Price types (concessions) | Early bird prices | Booking fees | Tax on fees and add-ons | Seller details | Donations")

	b.form(prices).send("add", "price_steps").matches(open, "Early bird prices")
	b.form(prices).send("checkout.fees.per_seat", "much").matches(open, "Booking fees")
	b.form(prices).send("seller.name", "Acme Ltd").saved()
	b.get(prices).matches(open, "Seller details")
}
