package frontend_test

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
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

func TestSubaddressesShareTheLimitOfTheirMailbox(t *testing.T) {
	box := &webtest.Mailbox{}
	s := webtest.NewCluster(t, webtest.VenueSpec("evening")).Serve(withoutLimits, webtest.WithEmail(box), webtest.WithPersons)
	b := webtest.NewBrowser(t)
	for n := range 5 {
		b.AskForLink(s, fmt.Sprintf("ada+%d@mail.example", n))
	}
	const want = "ada+0@mail.example ada+1@mail.example ada+2@mail.example"
	if got := strings.Join(box.Recipients(), " "); got != want {
		t.Errorf("emails went to %s, want %s", got, want)
	}
}

// Whatever a limit allows for one address, its subaddresses together get no more.
func TestEveryLimitOnEmailsCountsSubaddressesTogether(t *testing.T) {
	m := webtest.NewCluster(t, webtest.VenueSpec("evening")).Serve(webtest.WithEmail(&webtest.Mailbox{}), webtest.WithPersons).Mailer()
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

// A free order costs its sender nothing, and is emailed to an address that nobody has confirmed.
func TestFreeOrdersFloodNoMailbox(t *testing.T) {
	spec := webtest.VenueSpec("evening")
	spec.Sections[2].Capacity = 100
	s := webtest.NewCluster(t, spec).Serve(withoutLimits, webtest.WithEmail(&webtest.Mailbox{}), webtest.WithPersons)
	order := func(address string) webtest.Response {
		b := webtest.NewBrowser(t)
		h := b.Hold(s, shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: 2, Count: 1}})
		return b.RequestCheckout(s, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ada"})
	}
	for n := range mailer.FreeOrdersPerMailboxPerHour {
		order(fmt.Sprintf("ada+%d@mail.example", n)).Want(200)
	}
	for _, address := range []string{"ada@mail.example", "ADA+0@mail.example", "ada+new@mail.example"} {
		order(address).Want(429).WantText("too_many_free_orders")
	}
	order("ben@mail.example").Want(200)
}

// Neither another topic nor another organization can use up the emails that a mailbox may get.
func TestLimitsOnEmailsToOneMailboxAreIndependent(t *testing.T) {
	m := webtest.NewCluster(t, webtest.VenueSpec("evening")).Serve(webtest.WithEmail(&webtest.Mailbox{}), webtest.WithPersons).Mailer()
	to := email.MustParse("ada@mail.example")
	limits := map[string]func() (time.Duration, bool){
		"invitations of acme": func() (time.Duration, bool) { return m.AllowInvitation("acme", to) },
		"invitations of bolt": func() (time.Duration, bool) { return m.AllowInvitation("bolt", to) },
		"corrections":         func() (time.Duration, bool) { return m.AllowTo(mailer.AddressChange, to) },
		"tickets":             func() (time.Duration, bool) { return m.AllowTo(mailer.Tickets, to) },
		"test emails":         func() (time.Duration, bool) { return m.AllowTo(mailer.Test, to) },
	}
	for name, allow := range limits {
		allowed := 0
		for range 10 {
			if _, ok := allow(); ok {
				allowed++
			}
		}
		if allowed != 3 {
			t.Errorf("%s: %d of 10 emails are allowed, want 3", name, allowed)
		}
	}
}

// Using a link or a code gives back the one email that it has cost, so that many visitors can share a network. It gives
// no more, however often and at whichever frontend it is used.
func TestOpenedLinkEarnsNoEmailsToOthers(t *testing.T) {
	// Each flow requests an email, and returns a function that uses it at a frontend.
	for name, flow := range map[string]func(*webtest.TransferShop, *webtest.Browser) func(*webtest.Frontend){
		"sign-in": func(w *webtest.TransferShop, b *webtest.Browser) func(*webtest.Frontend) {
			b.AskForLink(w.Frontend, "bot@example.org")
			site, _ := url.Parse(w.Frontend.URL)
			cookies := b.HTTP.Jar.Cookies(site)
			return func(s *webtest.Frontend) {
				for _, cookie := range cookies {
					b.SetCookie(s, cookie)
				}
				b.Get(s, w.Found.Link(0)).Want(303)
			}
		},
		"waitlist": func(w *webtest.TransferShop, b *webtest.Browser) func(*webtest.Frontend) {
			b.Get(w.Frontend, "/find")
			join := shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 1}, Email: "bot@example.org"}
			b.API(w.Frontend, "POST", "/api/v1/events/"+w.Frontend.Cluster.Event.Name+"/waitlist", join).Want(200)
			path, token, _ := strings.Cut(w.Found.Link(0), "?"+shop.WaitlistLinkField+"=")
			return func(s *webtest.Frontend) {
				b.Form(s, "/find", path, url.Values{shop.WaitlistLinkField: {token}}).Want(303)
			}
		},
		"confirmation code": func(w *webtest.TransferShop, b *webtest.Browser) func(*webtest.Frontend) {
			path := webtest.Below(w.Link, "/verify")
			b.Form(w.Frontend, "/find", path, url.Values{"email": {"ann@example.org"}}).Want(200)
			code := regexp.MustCompile(`Your code is (\S+)`).FindStringSubmatch(w.Found.All()[0])[1]
			return func(s *webtest.Frontend) {
				b.Form(s, "/find", path, url.Values{"action": {"code"}, "code": {code}}).Want(303)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := webtest.NewTransferShopOf(t, webtest.FloorSpec(1), oneGeneralTicket) // sold out, for the waitlist
			other := w.Frontend.Cluster.Serve(webtest.WithEmail(w.Found), func(c *frontend.Config) { c.Persons = w.Vault })
			use := flow(w, webtest.NewBrowser(t))
			for s, want := range map[*webtest.Frontend]int{w.Frontend: 1, other: 0} {
				tokensLeft(s.Mailer().UnusedLinks)
				use(s)
				use(s)
				if got := tokensLeft(s.Mailer().UnusedLinks); got != want {
					t.Errorf("at the frontend that sent it (%t), the email has earned %d more, want %d", s == w.Frontend, got, want)
				}
			}
		})
	}
}
