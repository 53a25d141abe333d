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

// part returns the page with only the first group of an expression as its text.
func (p page) part(expression string) page {
	p.Helper()
	p.text = p.find(expression)
	return p
}

const (
	sidebarPart     = `(?s)<nav class="sidebar"(.*?)</nav>`
	breadcrumbsPart = `(?s)<nav class="breadcrumbs"(.*?)</nav>`
	linkText        = `>([^<]+)</a>`
	currentLinkText = `aria-current="page">(?:<svg.*?</svg>)?([^<]+)`
)

func TestAnEventsPagesAreArrangedByTask(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for role, want := range map[holdfast.UserRole]string{
		holdfast.RoleOwner: "Overview | Box office | Orders | Check-in | Guest list | Turnstiles | Reports | Sale controls | " +
			"Postpone or cancel | Prices | Edit event",
		holdfast.RoleCheckIn: "Check-in | Guest list | Reports",
	} {
		s.as(role).get(gala+"/door").part(`(?s)<div class="of-event">(.*?)</div>`).matches(linkText, want)
	}
	owner := s.as(holdfast.RoleOwner)
	for path, want := range map[string]struct{ above, current string }{
		gala:                             {"Events", "Overview"},
		gala + "/sell":                   {"Events | Winter Gala", "Box office"},
		gala + "/sell/cash-report":       {"Events | Winter Gala | Reports", "Cash report"},
		gala + "/edit":                   {"Events | Winter Gala | Edit event", "Details"},
		gala + "/edit/plan":              {"Events | Winter Gala | Edit event", "Seating plan"},
		"/dashboard/new":                 {"Events", "Events"},
		"/dashboard/organization/venues": {"Settings", "Venues"},

		gala + "/orders/" + s.sell(0).String(): {"Events | Winter Gala | Orders", "Orders"},
	} {
		p := owner.get(path)
		p.part(breadcrumbsPart).matches(linkText, want.above)
		p.part(sidebarPart).matches(currentLinkText, want.current)
	}
	owner.get(gala+"/guests").want(200, "<title>Guest list · Winter Gala", "<h1>Guest list</h1>")
	owner.get("/dashboard/organization/venues").want(200, "<title>Venues · ")
}

func TestAShowsPagesAreUnderItsTitleAndADatesOneLevelBelow(t *testing.T) {
	b := newTour(t)
	const date = "Wed 13 Mar 2041, 19:30"
	for path, above := range map[string]string{
		"/dates":      "Events",
		"/edit/codes": "Events | Winter Gala | Edit show",
		"":            "Events | Winter Gala",
		"/holds":      "Events | Winter Gala | " + date,
		"/edit/date":  "Events | Winter Gala | " + date,
		"/guests":     "Events | Winter Gala | " + date + " | Check-in",

		"/reports/statement":           "Events | Winter Gala | " + date + " | Reports",
		"/reports/statement?dates=all": "Events | Winter Gala",
	} {
		b.get(atBarn+path).part(breadcrumbsPart).matches(linkText, above)
	}
	const subject = `(?s)<p class="subject">(.*?)</p>`
	b.get(atBarn+"/edit/prices").part(subject).want(200, "Winter Gala").lacks("March", "Barn")
	b.get(atBarn+"/holds").part(subject).want(200, "13 March 2041", "Barn")
}

func TestNoTwoLinksOfTheSidebarHaveOneName(t *testing.T) {
	b := newTour(t)
	for _, path := range []string{gala, gala + "/sell", gala + "/orders", gala + "/reports", gala + "/edit", "/dashboard/bank",
		"/dashboard/organization"} {
		seen := map[string]bool{}
		for _, link := range regexp.MustCompile(linkText).FindAllStringSubmatch(b.get(path).part(sidebarPart).text, -1) {
			if seen[link[1]] {
				t.Errorf("%s has two links called %q", path, link[1])
			}
			seen[link[1]] = true
		}
	}
}

func TestTheEditorNumbersItsStepsAndFoldsWhatIsNotInUse(t *testing.T) {
	const (
		open   = `<details class="card" open><summary><h2>([^<]+)`
		closed = `<details class="card"><summary><h2>([^<]+)`
		prices = hamlet + "/edit/prices"
	)
	b := newHamlet(t)
	p := b.get(prices)
	p.matches(`data-step="(\d+)"`, "1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10")
	p.matches(`(?s)^.*?<h2>([^<]+)`, "Price categories")
	p.matches(closed, "Early bird prices | Currency")

	b.form(prices).send("add", "price_steps").matches(open, "Early bird prices")
	const payment = hamlet + "/edit/payment"
	b.form(payment).send("checkout.fees.per_seat", "much").matches(open, "Booking fees")
	b.form(payment).send("checkout.fees.per_seat", "1,50").saved()
	b.get(payment).want(200, `Booking fees</h2> <span class="note">Fee per ticket: 1.50 EUR<`).matches(open, "")
}
