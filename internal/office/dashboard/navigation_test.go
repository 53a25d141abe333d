package dashboard_test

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
		"":                   "Overview",
		"/sell":              "Box office",
		"/sell/cash-report":  "Reports | Cash report",
		"/reports/statement": "Reports | Settlement statement",
		"/edit/prices":       "Manage | Edit event | Prices",
	} {
		owner.get(gala+path).matches(`aria-current="\w+">([^<]+)`, want)
	}
	owner.get(gala+"/guests").want(200, "<title>Guest list · Winter Gala")
	owner.get("/dashboard/organization/venues").want(200, "<title>Venues · ")
}
