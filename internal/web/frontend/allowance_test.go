package frontend

import (
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

func TestSubaddressesShareTheLimitOfTheirMailbox(t *testing.T) {
	box := &mailbox{}
	s := newTestCluster(t, hallSpec("evening")).serve(withoutLimits, withEmail(box), withPersons)
	b := newBrowser(t)
	for n := range 5 {
		b.askForLink(s, fmt.Sprintf("ada+%d@mail.example", n))
	}
	const want = "ada+0@mail.example ada+1@mail.example ada+2@mail.example"
	if got := strings.Join(box.recipients(), " "); got != want {
		t.Errorf("emails went to %s, want %s", got, want)
	}
}

// Whatever a limit allows for one address, its subaddresses together get no more. Mailer.AllowSearch says why it differs.
func TestEveryLimitOnEmailsCountsSubaddressesTogether(t *testing.T) {
	m := newTestCluster(t, hallSpec("evening")).serve(withEmail(&mailbox{}), withPersons).mailer
	var order holdfast.OrderID // another for each transfer, so that only the address limits them
	for name, allow := range map[string]func(email.Address) (time.Duration, bool){
		"corrections": func(to email.Address) (time.Duration, bool) { return m.AllowTo(mailer.AddressChange, to) },
		"invitations": func(to email.Address) (time.Duration, bool) { return m.AllowInvitation("acme", to) },
		"transfers": func(to email.Address) (time.Duration, bool) {
			order[0]++
			return m.AllowTransfer(netip.MustParseAddr("192.0.2.1"), to, order, holdfast.Ticket{})
		},
	} {
		var plain, suffixed int
		for n := range 50 {
			if _, ok := allow(email.MustParse("ada@mail.example")); ok {
				plain++
			}
			if _, ok := allow(email.MustParse(fmt.Sprintf("ben+%d@mail.example", n))); ok {
				suffixed++
			}
		}
		if suffixed != plain || plain == 50 {
			t.Errorf("%s: subaddresses got %d of 50 emails and a plain address %d, want the same few", name, suffixed, plain)
		}
	}
}

// Using a link or a code gives back the one email that it has cost, so that many visitors can share a network. It gives
// no more, however often and at whichever frontend it is used.
func TestOpenedLinkEarnsNoEmailsToOthers(t *testing.T) {
	// Each flow requests an email, and returns a function that uses it at a frontend.
	for name, flow := range map[string]func(*handoverShop, *browser) func(*testFrontend){
		"sign-in": func(w *handoverShop, b *browser) func(*testFrontend) {
			b.askForLink(w.s, "bot@example.org")
			site, _ := url.Parse(w.s.base)
			cookies := b.http.Jar.Cookies(site)
			return func(s *testFrontend) {
				for _, cookie := range cookies {
					b.setCookie(s, cookie)
				}
				b.get(s, w.found.link(0)).want(303)
			}
		},
		"waitlist": func(w *handoverShop, b *browser) func(*testFrontend) {
			b.get(w.s, "/find")
			join := shop.JoinWaitlistRequest{Count: 1, Email: "bot@example.org"}
			b.api(w.s, "POST", "/api/v1/events/"+w.s.g.event.Name+"/waitlist", join).want(200)
			path, token, _ := strings.Cut(w.found.link(0), "?"+shop.WaitlistLinkField+"=")
			return func(s *testFrontend) {
				b.form(s, "/find", path, url.Values{shop.WaitlistLinkField: {token}}).want(303)
			}
		},
		"confirmation code": func(w *handoverShop, b *browser) func(*testFrontend) {
			path := below(w.link, "/verify")
			b.form(w.s, "/find", path, url.Values{"email": {"ann@example.org"}}).want(200)
			code := regexp.MustCompile(`Your code is (\S+)`).FindStringSubmatch(w.found.all()[0])[1]
			return func(s *testFrontend) {
				b.form(s, "/find", path, url.Values{"action": {"code"}, "code": {code}}).want(303)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newHandoverShopOf(t, floorSpec(1), oneGeneralTicket) // sold out, for the waitlist
			other := w.s.g.serve(withEmail(w.found), func(c *Config) { c.Persons = w.vault })
			use := flow(w, newBrowser(t))
			for s, want := range map[*testFrontend]int{w.s: 1, other: 0} {
				tokensLeft(s.mailer.UnusedLinks)
				use(s)
				use(s)
				if got := tokensLeft(s.mailer.UnusedLinks); got != want {
					t.Errorf("at the frontend that sent it (%t), the email has earned %d more, want %d", s == w.s, got, want)
				}
			}
		})
	}
}
