package frontend_test

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

var subscribeLink = regexp.MustCompile(`/e/first/subscribe\?t=\S+`)

// tick buys a ticket with the box for marketing ticked, and returns the order and its email.
func (c club) tick(b *webtest.Browser, address string) (order string, _ webtest.SentEmail) {
	c.T.Helper()
	order = c.BuyAs(b, 1, checkouthttp.CheckoutRequest{Email: address, Name: "Ada", Answers: map[string]string{"news": "yes"}})
	emails, _ := c.Settle()
	return order, webtest.WantEmail(c.T, emails, holdfast.NotificationPaid)
}

// press opens a link in a new browser, and presses the button of its page.
func (c club) press(link string) webtest.Response {
	c.T.Helper()
	path, token, _ := strings.Cut(link, "?t=")
	return webtest.NewBrowser(c.T).Form(c.Frontend, link, path, url.Values{"t": {token}})
}

func (c club) subscribe(address string) (order string, _ webtest.SentEmail) {
	c.T.Helper()
	order, email := c.tick(webtest.NewBrowser(c.T), address)
	c.press(subscribeLink.FindString(email.Message.Text)).WantRedirect("/e/first")
	return order, email
}

func (c club) mailingList() webtest.Response {
	c.T.Helper()
	return c.Owner.Get(c.Frontend, "/dashboard/organization/mailing-list?format=csv").Want(200)
}

func (c club) customerPage(order string) webtest.Response {
	c.T.Helper()
	return c.Owner.Get(c.Frontend, "/dashboard/events/first/orders/"+order+"/customer").Want(200)
}

func (c club) linkOnPageOf(order string) string {
	c.T.Helper()
	return webtest.NewBrowser(c.T).Get(c.Frontend, c.Link(order)).Find(`href="(/e/first/unsubscribe[^"]+)"`)
}

func TestAConsentCountsOnlyOnceTheOwnerOfTheAddressConfirmsIt(t *testing.T) {
	c := newClub(t)
	c.Buy(webtest.NewBrowser(t), 1, "cleo@example.org")
	if emails, _ := c.Settle(); subscribeLink.MatchString(emails[0].Message.Text) {
		t.Errorf("a buyer who has ticked nothing is asked to confirm:\n%s", emails[0].Message.Text)
	}
	stranger := webtest.NewBrowser(t)
	order, email := c.tick(stranger, "ada@example.org")
	link := subscribeLink.FindString(email.Message.Text)
	if !strings.Contains(email.Message.Text, "“Send me news”") || !strings.Contains(email.HTML, link) {
		t.Errorf("the email lacks the wording, or its HTML the link:\n%s", email.Message.Text)
	}
	stranger.Get(c.Frontend, c.Link(order)).WantNoText("/subscribe")
	stranger.Get(c.Frontend, strings.Replace(c.linkOnPageOf(order), "unsubscribe", "subscribe", 1)).Want(404)
	webtest.NewBrowser(t).Get(c.Frontend, link).Want(200) // as a scanner does
	c.mailingList().WantNoText("ada@")
	c.customerPage(order).WantText("they have not confirmed it").WantNoText("Subscribed")

	c.press(link).WantRedirect("/e/first")
	c.subscribe("ada@example.org")
	list := c.mailingList().WantText("ada@example.org,Ada,en,"+time.Now().UTC().Format("2006-"), "Send me news,first,")
	if strings.Count(string(list.Body), "ada@") != 1 {
		t.Errorf("the list is %s, want Ada once", list.Body)
	}
	c.customerPage(order).WantText("Subscribed", "They confirmed it on")

	// The link of the first purchase also withdraws the later consent.
	webtest.NewBrowser(t).Get(c.Frontend, c.linkOnPageOf(order)).Want(200)
	c.mailingList().WantText("ada@")
	c.press(c.linkOnPageOf(order)).WantRedirect("/e/first")
	c.mailingList().WantNoText("ada@")
	c.customerPage(order).WantText("Withdrawn on", "Send me news").WantNoText("they have not confirmed it")
	c.tick(stranger, "ada@example.org")
	c.mailingList().WantNoText("ada@")
}

func TestABuyerWhoIsSignedInConfirmsOnlyTheirOwnAddress(t *testing.T) {
	c := newClub(t)
	b := webtest.NewBrowser(t)
	b.SignInByEmail(c.Frontend, "ada@example.org")
	order, own := c.tick(b, "ada@example.org")
	_, other := c.tick(b, "ben@example.org")
	if subscribeLink.MatchString(own.Message.Text) || !subscribeLink.MatchString(other.Message.Text) {
		t.Errorf("only the second email should ask for a confirmation:\n%s\n%s", own.Message.Text, other.Message.Text)
	}
	c.mailingList().WantText("ada@").WantNoText("ben@")

	c.api("POST", "/orders/"+order+"/unsubscribe", nil).Want(200).WantText("withdrawn_at")
	webtest.StaffCall(c.FullShop, organizer.EmailOrder, c.Action(order))
	c.Settle()
	c.mailingList().WantNoText("ada@")
}

func TestAConsentStaysWithItsAddress(t *testing.T) {
	c := newClub(t)
	order, email := c.subscribe("ada@example.org")
	adasLink := c.linkOnPageOf(order)
	c.subscribe("ben@example.org")
	giveTo := func(order, address string) {
		webtest.StaffCall(c.FullShop, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: c.Action(order), Email: address})
		emails, _ := c.Settle()
		for _, email := range emails {
			if subscribeLink.MatchString(email.Message.Text) {
				t.Errorf("%s is asked to confirm another person's box", email.To.Email)
			}
		}
	}
	giveTo(order, "cleo@example.org")
	c.press(subscribeLink.FindString(email.Message.Text)).Want(404)
	c.mailingList().WantText("ada@").WantNoText("cleo@")
	c.customerPage(order).WantText("They have not agreed").WantNoText("Send me news")

	giveTo(order, "ben@example.org")
	c.press(adasLink).WantRedirect("/e/first")
	c.mailingList().WantNoText("ada@")
	bensLink := c.mailingList().Find(`ben@.*(/unsubscribe[^,]+)`)
	webtest.NewBrowser(t).Get(c.Frontend, bensLink+"x").Want(404)
	next := c.press(bensLink).Want(303)
	c.mailingList().WantNoText("ben@")
	if got := next.Header.Get("Location"); got != "/find" {
		t.Errorf("the button leads to %q", got)
	}
}

func TestTheMailingListLeavesOutBouncesAndComplaints(t *testing.T) {
	c := newClub(t)
	bounced, email := c.subscribe("ada@example.org")
	postToBounces(c.FullShop, fmt.Sprintf(bounceText, "failed", email.BounceToken))
	complained, email := c.subscribe("ben@example.org")
	hook := map[string]any{"event-data": map[string]any{"event": "complained", "user-variables": map[string]string{"holdfast_ref": email.BounceToken}}}
	webtest.NewBrowser(t).Do("POST", c.URL+"/webhooks/bounces", hook).Want(200)
	c.subscribe("dora@example.org")
	c.mailingList().WantText("dora@").WantNoText("ada@", "ben@")
	c.customerPage(bounced).WantText("Email bounced")
	c.customerPage(complained).WantText("Reported spam", "Withdrawn on")
}

func TestStaffSeeThatAPaymentLinkHasBounced(t *testing.T) {
	c := newClub(t)
	for _, address := range []string{"ada@example.org", "typo@example.org"} {
		webtest.StaffCall(c.FullShop, organizer.SendPaymentLink, organizer.PaymentLinkRequest{
			EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{Best: 2}, Email: address})
	}
	postToBounces(c.FullShop, fmt.Sprintf(bounceText, "failed", tokenTo(c.FullShop, "typo@example.org")))
	c.Owner.Get(c.Frontend, "/dashboard/events/first/sell/payment-links").
		WantText(`typo@example.org. <span class="pill bad">Email bounced`).WantNoText("ada@example.org. <span")
}

func TestStaffFindASubscriberWithoutAnOrder(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees)
	const address = "nora@example.org"
	signInTo(s, address).Form(s.Frontend, "/find", "/find/preferences", url.Values{"organization": {"acme"}, "marketing": {"yes"}}).Want(303)
	search := func() webtest.Response {
		return s.Owner.Form(s.Frontend, "/dashboard/orders", "/dashboard/orders", url.Values{"find": {address}}).Want(200)
	}
	path := search().Find(`href="([^"]+/sub_\w+)/customer"`)
	s.Owner.Get(s.Frontend, path+"/customer").Want(200).WantText(address, "Subscribed").WantNoText("Back to the order")
	s.Owner.Get(s.Frontend, strings.Replace(path, "/dashboard/", "/dashboard/api/", 1)+"/personal-data").Want(200).
		WantText(address, "Email me news")
	s.Owner.Form(s.Frontend, path+"/customer", path+"/unsubscribe", nil).Want(303)
	s.Owner.Get(s.Frontend, path+"/customer").WantText("Withdrawn on")
	for range 2 {
		s.Owner.Form(s.Frontend, path+"/personal-data", path+"/erase", url.Values{"sure": {"on"}, "email": {address}}).Want(303)
	}
	s.Owner.Get(s.Frontend, path+"/customer").WantNoText(address)
	search().WantNoText("/sub_")
}
