package frontend_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// A changedPurchase began with four tickets. One was upgraded, one exchanged for the second date and one refunded, and parking
// was added. So each of its four orders has one valid code.
type changedPurchase struct {
	*webtest.FullShop
	buyer  *webtest.Browser
	orders []string
}

func newChangedPurchase(t *testing.T) changedPurchase {
	p := changedPurchase{FullShop: webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees), buyer: webtest.NewBrowser(t)}
	first := p.Buy(p.buyer, 4, "ann@example.org")
	p.buyer.Get(p.Frontend, p.Link(first)).WantText("€126.00", `Order fee</th><td class="num">€2.00`).WantNoText("already charged")
	p.orders = []string{first}
	for _, change := range []checkouthttp.ChangeRequest{
		{Tickets: []int{1}, Tier: "Best"},
		{Tickets: []int{2}, Date: "second", Section: "Good"},
		{AddOns: map[string]int{"Parking": 1}},
	} {
		answer, _ := p.Change(p.buyer, first, change, "pm_card_visa")
		p.orders = append(p.orders, answer.WantPayment("sold").Order)
	}
	webtest.StaffCall(p.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: p.Action(first), Tickets: []string{"3"}})
	p.Settle()
	return p
}

// wantCodes checks how many tickets a link gives a visitor, on the page and in the PDF. It returns the page.
func (p changedPurchase) wantCodes(b *webtest.Browser, link string, want int) webtest.Response {
	p.T.Helper()
	page := b.Get(p.Frontend, link).Want(200)
	pdf := b.Get(p.Frontend, webtest.Below(link, "/tickets.pdf")).Want(200)
	shown := strings.Count(string(page.Body), "data-code=")
	if printed := pdf.Find(`/Count (\d+)`); shown != want || printed != fmt.Sprint(want) {
		p.T.Errorf("%s shows %d codes and prints %s, want %d", link, shown, printed, want)
	}
	return page
}

func TestEachOrderOpensTheSamePurchase(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	code := p.Show(p.orders[0]).Code
	const breakdown = "Good × 1 Wednesday €31.50 Best × 1 Wednesday €51.50 Good × 1 Thursday €31.50 Parking × 1 Wednesday €8.00 " +
		"Order fee €2.00 Non-refunded amount €1.50 Total €126.00"
	tagsAndDates := regexp.MustCompile(`(?:, \d May[^<]*|<[^>]*>|\s)+`)
	for _, id := range p.orders {
		for _, page := range []webtest.Response{p.wantCodes(p.buyer, p.Link(id), 4), p.Dashboard(id)} {
			page.WantText(code+"<", "Replaced by Stalls", ">Refunded<", "€128.00", "€20.00", "−€30.00", "E2-000001").
				WantNoText("Credit from", "Credited", "partly-hidden")
			if text := tagsAndDates.ReplaceAllString(string(page.Body), " "); !strings.Contains(text, breakdown) ||
				strings.Count(text, "Order fee") != 1 {
				t.Errorf("a page of %s lacks the one breakdown: %s", id, text)
			}
		}
		var buyers organizer.Purchase
		answer := p.buyer.API(p.Frontend, "GET", "/api/v1/orders/"+id+"/purchase", nil).Want(200)
		answer.WantNoText(`"reference"`)
		answer.Into(&buyers)
		for _, got := range []organizer.Purchase{buyers, *p.Show(id).Purchase} {
			if got.Code != code || !slices.Equal(got.Orders, p.orders) || got.PaidMinor-got.RefundedMinor != 126_00 {
				t.Errorf("the purchase of %s is %+v", id, got)
			}
		}
	}

	for _, query := range []string{"ann", "ann@example.org", p.Show(p.orders[2]).Code} {
		found := webtest.StaffCall(p.FullShop, organizer.FindOrders, organizer.FindRequest{Query: query}).Items
		if len(found) != 1 || found[0].Purchase.Code != code {
			t.Errorf("a search for %q finds %+v, want the purchase once", query, found)
		}
	}
	for date, want := range map[string]int{"first": 6, "second": 1} {
		search := organizer.GuestSearch{EventRef: organizer.EventRef{Event: date}, Text: code}
		if found := webtest.StaffCall(p.FullShop, organizer.FindGuests, search).Guests; len(found) != want {
			t.Errorf("the door of the %s date finds %d tickets by the order code, want %d", date, len(found), want)
		}
	}
	download := p.Dashboard(p.orders[3]).Find(`href="([^"]*)">Download as PDF`)
	p.Owner.Get(p.Frontend, download).Want(200).WantText("/Count 4")
}

func TestALinkAloneGivesOutOnlyItsOwnTickets(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	visitor := webtest.NewBrowser(t)
	for _, id := range p.orders {
		page := p.wantCodes(visitor, p.Link(id), 1).WantText("partly-hidden", "Code hidden", "€126.00")
		for _, other := range p.orders {
			if other != id {
				page.WantNoText("/o/" + other)
			}
		}
	}
	staffLink := strings.TrimPrefix(p.Dashboard(p.orders[0]).Find(`href="([^"]*)">View as the buyer`), p.URL)
	p.buyer.Get(p.Frontend, staffLink).Want(200).WantText("Parking").WantNoText("data-code=", "/o/"+p.orders[1])

	// One code proves the buyer for all orders.
	verify := webtest.Below(p.Link(p.orders[3]), "/verify")
	visitor.Form(p.Frontend, verify, verify, url.Values{"email": {"ann@example.org"}}).Want(200)
	emails, _ := p.Settle()
	code := regexp.MustCompile(`Your code is (\S+)`).FindStringSubmatch(emails[0].Message.Text)[1]
	visitor.Form(p.Frontend, verify, verify, url.Values{"action": {"code"}, "code": {code}})
	page := p.wantCodes(visitor, p.Link(p.orders[3]), 4)
	visitor.Get(p.Frontend, page.Find(`href="(/o/`+p.orders[2]+`/change[^"]*)"`)).Want(200)
}

func TestStaffRefundAnyTicketsOfAPurchase(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	path := "/dashboard/events/first/orders/" + p.orders[3]
	review := func(form url.Values, amount string) url.Values {
		page := p.Owner.Form(p.Frontend, path, path+"/refund/preview", form).Want(200).WantText("The buyer gets<td>" + amount)
		confirmed := url.Values{}
		for _, field := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(string(page.Body), -1) {
			confirmed.Add(field[1], html.UnescapeString(field[2]))
		}
		return confirmed
	}
	confirmTwice := func(form url.Values, says string, totalMinor int64) {
		t.Helper()
		for range 2 {
			p.Owner.Form(p.Frontend, path, path+"/refund", form)
			p.Dashboard(p.orders[3]).WantText(says)
			if got := p.Show(p.orders[0]).Purchase.TotalMinor; got != totalMinor {
				t.Fatalf("the purchase is worth %d, want %d", got, totalMinor)
			}
		}
	}
	confirmTwice(review(url.Values{"ticket": {"1", p.orders[2] + "-1"}}, "€38.00"), "The refund is recorded", 88_00)
	// No single order is worth this much.
	confirmTwice(review(url.Values{"amount": {"60"}}, "€60.00"), "The refund is recorded", 28_00)

	// Another refund comes between the review and its confirmation, which then refunds nothing.
	stale := review(url.Values{"amount": {"28"}}, "€28.00")
	webtest.StaffCall(p.FullShop, organizer.Refund,
		organizer.RefundRequest{OrderAction: p.Action(p.orders[2]), Purchase: true, AmountMinor: new(int64(1_00))})
	confirmTwice(stale, "nothing was refunded", 27_00)

	p.Settle()
	webtest.StaffCall(p.FullShop, organizer.Refund,
		organizer.RefundRequest{OrderAction: p.Action(p.orders[0]), All: true, Reason: "organizer"})
	emails, _ := p.Settle()
	if left := p.Show(p.orders[0]).Purchase.TotalMinor; left != 50 || len(emails) != 1 {
		t.Errorf("the refund of the whole purchase leaves %d and sends %d emails, want 50 of fees kept earlier, and 1", left, len(emails))
	}
}

func TestTheEmailOfRefundedFeesNamesThem(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	p.Settle()
	webtest.StaffCall(p.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: p.Action(p.orders[0]), OnlyFees: true})
	emails, _ := p.Settle()
	if text := emails[0].Message.Text; strings.Count(text, "Refunded fees:") != 2 || strings.Contains(text, "Partial refund") {
		t.Errorf("want the fees named in the refund and in the breakdown:\n%s", text)
	}
}

func TestTheEmailOfAnAddOnOpensNoOtherTicket(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	buyer := webtest.NewBrowser(t)
	first := s.Buy(buyer, 1, "ann@example.org")
	s.Settle()
	answer, _ := s.Change(buyer, first, checkouthttp.ChangeRequest{AddOns: map[string]int{"Parking": 1}}, "pm_card_visa")
	parking := s.Link(answer.WantPayment("sold").Order)
	wantLinks := func(want int, link string) {
		t.Helper()
		emails, _ := s.Settle()
		if text := emails[0].Message.Text; strings.Count(text, "/o/ord_")+strings.Count(text, "&also=") != want || !strings.Contains(text, link) {
			t.Errorf("the email should open %d orders, with %s:\n%s", want, link, text)
		}
	}
	wantLinks(1, parking)

	// Sending again is about the whole purchase.
	buyer.Form(s.Frontend, parking, webtest.Below(parking, "/email"), url.Values{})
	wantLinks(2, "&also=")
}

func TestATemporaryLinkDoesNotRenewItselfThroughAnotherOrder(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	first, _ := holdfast.ParseOrderID(p.orders[0])
	other, _ := holdfast.ParseOrderID(p.orders[2])
	until := time.Now().Add(10 * time.Minute)
	link := "/o/" + first.String() + "?t=" + webtest.Secrets.OrderTokenUntil(first.Event(), first, 0, until)
	for _, ending := range []string{"", "%0A"} { // base64 allows line breaks
		got := p.buyer.Get(p.Frontend, link+ending).Want(200).Find(`href="/o/` + other.String() + `/change\?t=([^"]*)"`)
		if got != webtest.Secrets.OrderTokenUntil(other.Event(), other, 0, until) {
			t.Errorf("with the ending %q, the link to the other order has another expiry than the one that opened the page", ending)
		}
	}
}

func TestThePageOffersAddOnsOnlyIfThereAreAny(t *testing.T) {
	c := newCaller(t)
	c.browser.Get(c.Frontend, c.Link(c.order)).WantText("Exchange tickets or buy add-ons")
	withoutAddOns := regexp.MustCompile(`(?m)^add_ons:.*\n(?: .*\n)*`).ReplaceAllString(webtest.TwoDatesFile, "")
	s := webtest.NewFullShop(t, withoutAddOns+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	b.Get(s.Frontend, s.Link(s.Buy(b, 1, "ann@example.org"))).WantText("Exchange or upgrade tickets").WantNoText("add-ons</a>")
}
