package bench

import (
	"bytes"
	"net/url"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file has the dashboard's features: every page, and the forms that staff use most.

// dashboardOwners is how many owners take turns, so that none reaches the rate limit.
const dashboardOwners = 8

func (s *stage) newUser(role holdfast.UserRole) holdfast.User {
	user := holdfast.User{Organization: company.Theatre, Email: s.newAddress(), Role: role}
	s.fail(conn.Of(s.client).SubmitToDirectory(s.ctx, &command.PutUser{User: user}))
	return user
}

// owner returns a browser that is signed in to the dashboard.
func (s *stage) owner() *browser {
	for len(s.made.dashboard) < dashboardOwners {
		link, err := s.shop.SignInLink(s.ctx, s.client, s.newUser(holdfast.RoleOwner))
		s.fail(err)
		s.made.dashboard = append(s.made.dashboard, s.newBrowser().get(link))
	}
	return s.made.dashboard[s.next()%dashboardOwners]
}

// pagePaths has the paths of the pages that need more than the arena and its order.
var pagePaths = map[string]func(*stage) string{
	"/{$}":           func(*stage) string { return "/" },
	"/ledger/{file}": func(*stage) string { return "/ledger/receipts.csv?period=" + lastMonth() },
	"/bank": func(s *stage) string {
		s.withStatement()
		return "/bank"
	},
	"/bank/refunds/{file}": func(s *stage) string { return "/bank/refunds/" + s.newRefundFile().File },
	"/organization/venues/plan": func(s *stage) string {
		plan := s.savedPlan()
		return "/organization/venues/plan?" + url.Values{"venue": {plan.Venue}, "plan": {plan.Plan}}.Encode()
	},
	"/events/{event}/reports/{file}": func(*stage) string { return "/events/{event}/reports/tickets.csv" },
	"/events/{event}/reports/season": func(s *stage) string { return "/events/" + s.season() + "/reports/season" },
	"/events/{event}/renewal":        func(s *stage) string { return "/events/" + s.renewal().Event + "/renewal" },
	"/events/{event}/review/{group}": func(s *stage) string {
		group := s.group()
		return "/events/" + group.Event + "/review/" + group.Group
	},
	"/events/{event}/orders/{order}/games": func(s *stage) string {
		return "/events/" + s.season() + "/orders/" + s.newSeasonTicket().Order + "/games?ticket=1"
	},
}

// editorSteps are timed for the pattern that ends in {step}.
var editorSteps = []string{"details", "dates", "seating", "seats", "prices", "allocations", "phases", "codes", "checkout", "payment"}

func dashboardPages() (all []feature) {
	reasons := leftOut()
	for _, pattern := range dashboard.Patterns() {
		path, isPage := strings.CutPrefix(pattern, "GET ")
		if !isPage || reasons[pattern] != "" {
			continue
		}
		if editor, isStep := strings.CutSuffix(path, "{step}"); isStep {
			for _, step := range editorSteps {
				all = append(all, dashboardPage(editor+step))
			}
		} else {
			all = append(all, dashboardPage(path))
		}
	}
	return all
}

func dashboardPage(pattern string) feature {
	return feature{dashboard.Path + pattern, []string{viaPage}, func(s *stage) func() {
		path := pattern
		if special := pagePaths[pattern]; special != nil {
			path = special(s)
		}
		path = dashboard.Path + strings.NewReplacer("{event}", s.arena.Name, "{order}", s.order.Order).Replace(path)
		b := s.owner()
		return func() { b.get(path) }
	}}
}

// eventPage opens a page of the arena in the dashboard.
func (s *stage) eventPage(path string) *browser {
	return s.owner().get(dashboard.Path + "/events/" + s.arena.Name + path)
}

var confirmButton = regexp.MustCompile(`name="confirm" value="([^"]+)"`)

func dashboardForms() []feature {
	form := func(name string, prepare func(*stage) func()) feature {
		return feature{"dashboard: " + name, []string{viaPage}, prepare}
	}
	return []feature{
		form("search an event", func(s *stage) func() {
			b := s.eventPage("/orders")
			return func() { b.submit("search", "query", s.order.Name).shows(s.order.Code) }
		}),
		form("search all events", func(s *stage) func() {
			b := s.owner().get(dashboard.Path + "/orders")
			return func() { b.submit("search", "query", rareName(s)).shows(s.regulars[0].Name) }
		}),
		form("sell at the box office", func(s *stage) func() {
			b := s.eventPage("/sell")
			return func() {
				b.submit("/sell", "do", "add", "count", "1", "option", "Best seats")
				action, values := b.form("/sell")
				values.Set("by", "cash")
				b.post(action+"/complete", values).shows("/tickets.pdf")
			}
		}),
		form("refund", func(s *stage) func() {
			order := s.sell("cash", twoStanding)
			b := s.eventPage("/orders/" + order.Order)
			return func() { b.submit("refund", "ticket", "1").submit("confirm-refund").shows("Refund 1") }
		}),
		form("edit an event", func(s *stage) func() {
			b := s.eventPage("/edit/details")
			text := s.unique("Edition")
			return func() {
				b.submit("/edit/details", "description", text)
				if token := confirmButton.FindSubmatch(b.page); token != nil {
					b.submit("/edit/details", "confirm", string(token[1]))
				}
				s.want(!bytes.Contains(b.page, []byte("Not saved yet")), "the change was not applied")
				b.shows(text)
			}
		}),
	}
}
