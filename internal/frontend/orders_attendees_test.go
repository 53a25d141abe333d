package frontend_test

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// buyForAttendees buys a personalized ticket for each address. Ticket n has the name "Guest n".
func buyForAttendees(t *testing.T, attendees ...string) (_ *webtest.FullShop, buyer *webtest.Browser, order string) {
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees+"email_attendees: true\npersonalized: true\n")
	buyer = webtest.NewBrowser(t)
	h := buyer.Hold(s.Frontend, webtest.BestSeats(len(attendees)))
	buyer.Get(s.Frontend, "/e/first/checkout").WantText("We will send this ticket to them")
	details := checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Answers: map[string]string{}}
	for i, seat := range h.Seats {
		details.Answers[fmt.Sprint(eventspec.HolderQuestionID, ".", seat.Index)] = fmt.Sprint("Guest ", i+1)
		details.Answers[fmt.Sprint(eventspec.AttendeeQuestionID, ".", seat.Index)] = "nonsense"
	}
	buyer.RequestCheckout(s.Frontend, h, details).Want(400).WantText("attendee_email_invalid")
	for i, seat := range h.Seats {
		details.Answers[fmt.Sprint(eventspec.AttendeeQuestionID, ".", seat.Index)] = attendees[i]
	}
	secret := buyer.Checkout(s.Frontend, h, details).ClientSecret
	if emails, _ := s.Settle(); len(emails) > 0 {
		t.Fatalf("%d emails were sent before the payment", len(emails))
	}
	s.Bank.Pay(secret, "pm_card_visa")
	return s, buyer, buyer.Confirm(s.Frontend, h).WantPayment("sold").Order
}

// wantEmailsTo returns the emails that are due by their address. Each of these addresses must get exactly one.
func wantEmailsTo(s *webtest.FullShop, want ...string) map[string]mail.Message {
	s.T.Helper()
	emails, _ := s.Settle()
	byAddress := map[string]mail.Message{}
	var got []string
	for _, e := range emails {
		byAddress[e.To.Email.String()] = e.Message
		got = append(got, e.To.Email.String())
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.T.Fatalf("emails went to %v, want %v", got, want)
	}
	return byAddress
}

func linksIn(m mail.Message) []string { return regexp.MustCompile(`/o/\S+`).FindAllString(m.Text, -1) }

func bounceEmail(s *webtest.FullShop, m mail.Message) {
	s.T.Helper()
	notice := "Content-Type: message/delivery-status\r\n\r\nAction: failed\r\nStatus: 5.1.1\r\n\r\n" + m.BounceToken + "\r\n"
	r, err := http.NewRequest("POST", s.URL+"/webhooks/bounces", strings.NewReader(notice))
	must(s.T, err)
	webtest.NewBrowser(s.T).Send(r).Want(204)
}

func TestEachAttendeeGetsOneEmailWithOnlyTheirTickets(t *testing.T) {
	t.Parallel()
	s, buyer, order := buyForAttendees(t, "bob@example.org", "Bob@Example.org", "ann@example.org", "cy@example.org")
	emails := wantEmailsTo(s, "ann@example.org", "bob@example.org", "cy@example.org")
	for address, tickets := range map[string][]int{"bob@example.org": {1, 2}, "cy@example.org": {4}, "ann@example.org": {3}} {
		m := emails[address]
		if len(linksIn(m)) != len(tickets) {
			t.Fatalf("the email to %s should have a link for each of %v:\n%s", address, tickets, m.Text)
		}
		for i, link := range linksIn(m) {
			page := webtest.NewBrowser(t).Get(s.Frontend, link).Want(200).WantText(fmt.Sprint("Guest ", tickets[i]))
			if codesOn(page) != 1 || strings.Count(string(page.Body), "Guest ") != 1 {
				t.Errorf("a link of %s shows more or less than one ticket", address)
			}
		}
	}

	if text := emails["cy@example.org"].Text; !strings.Contains(text, "Ann has booked for you.") {
		t.Errorf("the email does not name the buyer:\n%s", text)
	}
	buyer.Get(s.Frontend, s.Link(order)).WantText("Sent to", "bob@example.org", "cy@example.org")
	webtest.NewBrowser(t).Get(s.Frontend, s.Link(order)).Want(200).WantNoText("bob@example.org", "cy@example.org")

	buyer.Form(s.Frontend, s.Link(order), webtest.Below(s.Link(order), "/email"), nil).Want(303)
	wantEmailsTo(s, "ann@example.org")
	buyer.API(s.Frontend, "POST", "/api/v1/orders/"+order+"/tickets/1/attendee", orders.TransferRequest{Email: "eve@example.org"}).
		WantError(409, holdfast.TransferNotAllowed.String())
}

func TestTheBuyerCorrectsAnAttendeesAddressThatHasBounced(t *testing.T) {
	t.Parallel()
	s, buyer, order := buyForAttendees(t, "bob@exmaple.org", "bob@exmaple.org", "cy@exmaple.org")
	emails := wantEmailsTo(s, "ann@example.org", "bob@exmaple.org", "cy@exmaple.org")
	link := s.Link(order)
	buyer.Get(s.Frontend, link).WantNoText("could not be delivered")
	bounceEmail(s, emails["bob@exmaple.org"])
	page := buyer.Get(s.Frontend, link).WantText("Our email to bob@exmaple.org could not be delivered")
	page.WantNoText("Our email to cy@exmaple.org")
	action := page.Find(`action="([^"]*/attendee[^"]*)"`)

	// The link alone may have been forwarded.
	stranger := webtest.NewBrowser(t)
	stranger.Get(s.Frontend, link).WantText("could not be delivered").WantNoText("bob@exmaple.org")
	stranger.Form(s.Frontend, link, action, url.Values{"email": {"eve@example.org"}}).Want(303)
	wantEmailsTo(s)

	buyer.Form(s.Frontend, link, action, url.Values{"email": {"bob@example.org"}}).WantRedirect(link)
	bobs := linksIn(wantEmailsTo(s, "bob@example.org")["bob@example.org"])
	if len(bobs) != 2 {
		t.Fatalf("Bob has %d links, want 2", len(bobs))
	}
	stranger.Get(s.Frontend, bobs[1]).WantText("Guest 2", "data-code=")
	stranger.Get(s.Frontend, linksIn(emails["bob@exmaple.org"])[0]).Want(410)
	bounceEmail(s, emails["bob@exmaple.org"])
	buyer.Get(s.Frontend, link).WantNoText("could not be delivered")

	// Through an edge frontend, the buyer takes Cy's ticket back.
	bounceEmail(s, emails["cy@exmaple.org"])
	edge := serveEdgeOf(s.Frontend)
	buyer.Move(s.Frontend, edge)
	buyer.API(edge, "GET", "/api/v1/orders/"+order+"/tickets", nil).WantText(`"email_bounced":true`)
	buyer.API(edge, "POST", "/api/v1/orders/"+order+"/tickets/3/attendee", orders.TransferRequest{Email: "ann@example.org"}).Want(204)
	wantEmailsTo(s, "ann@example.org")
	stranger.Get(s.Frontend, link).WantText("Guest 3", "data-code=")
}

// serveEdgeOf starts an edge frontend that forwards to s, and sends emails as s does.
func serveEdgeOf(s *webtest.Frontend) *webtest.Frontend {
	forwarded, err := checkout.NewForwardedPayments(webtest.Secrets.ForwardingKeys, []string{s.URL}, checkout.ProviderInfo{})
	must(s.Cluster.T, err)
	forwarded.Now = s.Cluster.Clock.Now
	return s.Cluster.Serve(func(c *frontend.Config) {
		c.Payments = forwarded
		c.PaymentFrontends = forwarded
		c.Persons = s.Config.Persons
		c.Email = s.Config.Email
		c.PublicURL = s.Config.PublicURL
	})
}

// This shop has no worker for emails, so only the order page can give the ticket away.
func TestTheOrderPageShowsNoCodeOfAnAttendee(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t, func(spec *eventspec.Spec) { spec.EmailsAttendees = true })
	b := s.newBrowser()
	h := s.hold(b, "late", 2)
	answers := map[string]string{fmt.Sprint(eventspec.AttendeeQuestionID, ".", h.Seats[1].Index): "bob@example.org"}
	order := b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Answers: answers}).Order
	b.Get(s.Frontend, "/o/"+order).WantRedirect("/o/" + order)
	if codes := codesOn(b.Get(s.Frontend, "/o/"+order).Want(200)); codes != 1 {
		t.Errorf("the buyer sees %d codes, want 1", codes)
	}
	wantOrders(t, s.signIn("/find", "bob@example.org").Get(s.Frontend, "/find"), order+"-2")
}

func TestFreeTicketsForAttendeesCountAsFreeOrders(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t, func(spec *eventspec.Spec) { spec.EmailsAttendees = true })
	network := s.newBrowser().Header
	sent := 0
	for i := range 5 {
		b := s.newBrowser()
		b.Header = network
		h := b.API(s.Frontend, "POST", "/api/v1/events/late/holds", shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 8}}).Hold()
		details := checkouthttp.CheckoutRequest{Email: fmt.Sprint("eve", i, "@example.org"), Name: "Eve", Answers: map[string]string{}}
		for _, seat := range h.Seats {
			details.Answers[fmt.Sprint(eventspec.AttendeeQuestionID, ".", seat.Index)] = fmt.Sprintf("victim+%d@example.org", seat.Index)
		}
		if b.RequestCheckout(s.Frontend, h, details).Status == 200 {
			sent += len(h.Seats)
		}
	}
	if want := mailer.FreeOrdersPerMailboxPerHour / 8 * 8; sent != want {
		t.Errorf("one network has caused %d emails to a mailbox, want %d", sent, want)
	}
}
