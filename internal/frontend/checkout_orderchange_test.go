package frontend_test

import (
	"cmp"
	"net/url"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

var upgrade = checkouthttp.ChangeRequest{Tickets: []int{1}, Tier: "Best"}

// exchangedOrder returns an order for one ticket that was paid online, and the order for the second date that replaces it.
func exchangedOrder(s *webtest.FullShop, b *webtest.Browser) (first, second string) {
	first = s.Buy(b, 1, "ann@example.org")
	a, _ := s.Change(b, first, checkouthttp.ChangeRequest{Tickets: []int{1}, Date: "second", Section: "Good"}, "")
	second = a.WantPayment("sold").Order
	s.Settle()
	return first, second
}

func TestAKeptPriceIsNoFee(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	id := s.Buy(webtest.NewBrowser(t), 1, "ann@example.org")
	o := webtest.StaffCall(s, organizer.Refund, organizer.RefundRequest{OrderAction: s.Action(id), All: true, AmountMinor: new(int64(20_00))})
	row := s.ReportRow(new(s.Order(id)))
	if o.Ledger[1].FeesMinor != 0 || o.KeptMinor != 10_00 || row["Fees in revenue"] != "0.00" || row["Revenue"] != "10.00" {
		t.Errorf("the JSON has %+v, and the report %v", o.Ledger, row)
	}
}

func TestAnInvoiceIsIssuedAfterTheSale(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	first, second := exchangedOrder(s, webtest.NewBrowser(t))
	billing := organizer.Billing{Name: "Ann Ltd", Address: "1 High Street"}
	webtest.StaffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(second), Billing: &billing})
	emails, _ := s.Settle()
	if got := s.Show(first).Billing; got == nil || *got != billing || len(webtest.WantEmail(t, emails, holdfast.NotificationPaid).Invoice) == 0 {
		t.Errorf("the first order has %v, or the email lacks the invoice", got)
	}
}

func TestAnExchangeOfOneTicketSaysThatTheOtherStaysValid(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 2, "ann@example.org")
	s.Settle()
	s.Change(b, first, checkouthttp.ChangeRequest{Tickets: []int{1}, Date: "second", Section: "Good"}, "")
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationExchanged, "No longer valid", "New in your order", "Still valid",
		"Order "+s.Order(first).Code.String())
}

func TestGoodwillAndItsFailureShowOnAnExchangedOrder(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	first, second := exchangedOrder(s, webtest.NewBrowser(t))
	webtest.StaffCall(s, organizer.Refund, organizer.RefundRequest{OrderAction: s.Action(second), AmountMinor: new(int64(10_00))})
	s.Settle()
	if o := s.Show(second); o.RefundedMinor != 10_00 || o.TotalMinor != 20_00 || o.Refunds[0].Payer != first {
		t.Errorf("after goodwill, the order has %+v and %+v", o.Balance, o.Refunds)
	}
	s.Dashboard(second).WantText("Refund granted: <b>€10.00")

	s.AtBank(first, sandbox.ActFailRefunds)
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationRefundFailed, "Your refund of €10.00 could not be sent")
	if o := s.Show(second); o.Status != "refund_failed" || o.RefundedMinor != 0 || o.RefundFailedMinor != 10_00 {
		t.Errorf("after the failure, the order is %+v", o.OrderBasics)
	}
	s.Owner.Get(s.Frontend, "/dashboard/").WantText("Needs attention", "1 stuck refund")
	page := "/dashboard/events/second/orders/" + second
	s.Owner.Form(s.Frontend, page, page+"/retry-refund", url.Values{"refund": {"1"}})
	s.Settle()
	if o := s.Show(second); o.Status != "paid" || o.RefundedMinor != 10_00 {
		t.Errorf("after the retry, the order is %+v; got o.Status = %q, o.RefundedMinor = %v; want o.Status = %q, o.RefundedMinor = 1000",
			o.OrderBasics, o.Status, o.RefundedMinor, "paid")
	}
	s.Owner.Get(s.Frontend, "/dashboard/").Want(200).WantNoText("Needs attention")
}

func TestLinkedOrdersHaveOneBuyer(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	first, second := exchangedOrder(s, b)
	webtest.StaffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(second), Name: "Anne"})
	if o := s.Show(first); o.Name != "Anne" || o.Email != "ann@example.org" {
		t.Errorf("the first order is of %s, %s; want o.Name = %q, o.Email = %q",
			o.Name, o.Email, "Anne", "ann@example.org")
	}
	s.Settle()

	old := s.Link(second)
	b.Form(s.Frontend, s.Link(first), strings.Replace(s.Link(first), "?", "/email?", 1), url.Values{"email": {"anne@example.org"}})
	emails, _ := s.Settle()
	for _, email := range emails {
		if (email.To.Email.String() == "ann@example.org") != (email.Reason == holdfast.NotificationAddressChanged) {
			t.Errorf("%s has got %q", email.To.Email, email.Message.Subject)
		}
	}
	if a := webtest.NewBrowser(t).Get(s.Frontend, old); a.Status == 200 || s.Show(second).Email != "anne@example.org" {
		t.Errorf("the old link answers %d, and the order is of %s; want a.Status != 200, s.Show(second).Email = %q",
			a.Status, s.Show(second).Email, "anne@example.org")
	}

	again := s.Buy(webtest.NewBrowser(t), 1, "anne@example.org")
	stranger := s.Buy(webtest.NewBrowser(t), 1, "bob@example.org")
	erased := webtest.StaffCall(s, organizer.EraseBuyer, organizer.OrderRef{Event: "second", Order: second})
	if erased != (organizer.Erasure{Records: 2, Events: 1, Complete: true}) {
		t.Errorf("the erasure is %+v, want %+v", erased, organizer.Erasure{Records: 2, Events: 1, Complete: true})
	}
	for _, id := range []string{first, second, again, stranger} {
		if o := s.Show(id); (o.Name+o.Email+o.Contact != "") != (id == stranger) {
			t.Errorf("order %s is of %q, %q", o.Code, o.Name, o.Email)
		}
	}
}

func TestTheOldTicketIsValidUntilTheDifferenceIsPaid(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 2, "ann@example.org")
	s.Settle()
	a, path := s.Change(b, first, upgrade, "pm_card_visa_chargeDeclined")
	a.WantPayment("declined")
	if o := s.Order(first); !o.Tickets[0].Valid() || o.Balance.TotalMinor != 65_00 {
		t.Fatalf("after a declined card, the order is %+v", o)
	}
	b.API(s.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 19_00}).
		WantError(409, "hold_changed")
	var again checkouthttp.CheckoutResponse
	b.API(s.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 20_00}).Want(200).Into(&again)
	s.Bank.Pay(again.ClientSecret, "pm_card_visa")
	second := b.API(s.Frontend, "POST", path+"/confirm", nil).WantPayment("sold").Order
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationExchanged, "Hello Ann", "You have paid the difference of €20.00", "Stalls")
	if old := s.Order(first).Tickets; old[0].Status != holdfast.TicketExchanged || !old[1].Valid() || !s.Show(second).TicketsValid {
		t.Errorf("the old tickets are %+v", old)
	}
}

func TestAChangeThatIsGivenUpReleasesItsSeats(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 1, "ann@example.org")
	_, path := s.Change(b, first, upgrade, "pm_card_visa_chargeDeclined")
	b.API(s.Frontend, "DELETE", path, nil).Want(204)
	b.API(s.Frontend, "POST", path+"/confirm", nil).Want(410)
	e, err := s.Cluster.Client.Event(t.Context(), s.Cluster.Event)
	if err != nil || e.Total.Held+e.Total.Paying != 0 || !s.Order(first).Tickets[0].Valid() {
		t.Errorf("the seats are %+v, %v", e.Total, err)
	}
}

func TestALinkAloneChangesNothingAndOpensNoLinkedOrder(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	first, second := exchangedOrder(s, b)
	_, token, _ := strings.Cut(s.Link(second), "?")
	stranger := webtest.NewBrowser(t)
	stranger.API(s.Frontend, "POST", "/api/v1/orders/"+second+"/changes?"+token, upgrade).WantError(403, "verification_required")
	stranger.Get(s.Frontend, s.Link(first)).WantText("Exchanged", "Code hidden").WantNoText("data-code=", token)
	if to := stranger.Get(s.Frontend, "/o/"+second+"/change?"+token).Header.Get("Location"); !strings.Contains(to, "/verify?") {
		t.Errorf("the page of changes leads a stranger to %q, want it to contain %q", to, "/verify?")
	}
	b.Get(s.Frontend, s.Link(first)).WantText("data-code=", token)

	// Nor does one's own order open the change of another.
	other := webtest.NewBrowser(t)
	own := s.Buy(other, 1, "bob@example.org")
	_, path := s.Change(b, second, upgrade, "pm_card_visa_chargeDeclined")
	other.API(s.Frontend, "DELETE", strings.Replace(path, second, own, 1), nil).Want(410)
}

// Without email, a visitor with only the link cannot prove to be the buyer. The buyer's own browser needs no proof.
func TestAShopWithoutEmailOffersEachVisitorTheLinksThatWork(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	buyer := webtest.NewBrowser(t)
	first, second := exchangedOrder(s, buyer)
	withoutEmail := s.Cluster.Serve(s.Bank.Configure, func(c *frontend.Config) { c.Persons = s.Vault })
	stranger := webtest.NewBrowser(t)
	for from, to := range map[string]string{first: second, second: first} {
		buyer.Get(withoutEmail, s.Link(from)).Want(200).WantText("data-code=", "/o/"+to)
		stranger.Get(withoutEmail, s.Link(from)).Want(200).WantNoText("/o/"+to, "/verify")
	}
}

func TestABuyerChangesAnOrderWithoutJavaScript(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.FestivalFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 2, "ann@example.org")
	edge := s.Cluster.ServeEdge(s.Bank.DirectPayments().ProviderInfo(), s.URL)
	b.Move(s.Frontend, edge)
	choice := b.Get(edge, s.Link(first)).Find(`id="change-order" href="([^"]*)"`)
	b.Get(edge, choice).WantText("Parking", `value="section:Best"`).WantNoText(" checked")
	b.Form(edge, choice, choice, url.Values{"ticket": {"2"}}).WantRedirect(choice + "&date=first&ticket=2")

	review := b.Form(edge, choice, choice, url.Values{"ticket": {"2"}, "target": {"section:Best"}, "add-on-3": {"1"}}).
		Header.Get("Location")
	b.Get(edge, review).WantText("€58.00", "€28.00", "Continue to payment")
	b.Form(edge, review, review, url.Values{"difference": {"2800"}}).WantRedirect(review)
	s.Bank.Pay(b.Get(edge, review).WantText(`data-capture="automatic"`, "€28.00").Find(webtest.ClientSecretField), "pm_card_visa")
	done := b.Get(edge, review).Header.Get("Location")
	b.Get(edge, done).Want(200).WantText("Parking", "Replaced by")
	if o := s.Show(s.Show(first).Links[0].Order); o.Name != "Ann" || len(o.Tickets[0].Days) != 2 {
		t.Errorf("the new order is %+v; want o.Name = %q, len(o.Tickets[0].Days) = 2", o, "Ann")
	}
}

func TestACashierExchangesAfterAReview(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.FestivalFile+webtest.WithoutFees)
	first := webtest.StaffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{General: 2, Section: "Best"}, By: "cash"}).Order
	page := "/dashboard/events/first/orders/" + first
	post := func(path string, form url.Values) webtest.Response {
		return s.Owner.Form(s.Frontend, page, page+path, form)
	}
	for _, path := range []string{"/reseat", "/change"} {
		s.Owner.Get(s.Frontend, page+path).Want(200).WantNoText(" checked", " selected")
	}
	post("/reseat", url.Values{"ticket": {"1"}, "standing": {"Good"}, "reviewed": {"1"}}).WantText("different days")

	form := url.Values{"ticket": {"1"}, "standing": {"Good"}}
	post("/change", form).WantText("The buyer gets<td>€20.00", "Pay €20.00 out in cash").WantNoText(" checked")
	if len(s.Show(first).Links) > 0 {
		t.Fatal("the review has changed the order")
	}
	form.Set("by", "original")
	form.Set("difference", "-1000")
	post("/change", form).WantText("has changed since the review")
	form.Set("difference", "-2000")
	form.Set("key", "double click")
	if one, two := post("/change", form).Header.Get("Location"), post("/change", form).Header.Get("Location"); one != two || one == "" {
		t.Errorf("two clicks lead to %q and %q", one, two)
	}
	if links := s.Show(first).Links; len(links) != 1 || s.Show(links[0].Order).RefundedMinor != 20_00 {
		t.Errorf("the links are %+v", links)
	}
}

func TestAnExchangedTicketEarnsOnTheNightThatItIsUsed(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees)
	exchangedOrder(s, webtest.NewBrowser(t))
	webtest.StaffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "second"},
		Selection: organizer.Selection{Best: 1}, By: "complimentary"})
	show := webtest.StaffCall(s, organizer.GetStatement, organizer.StatementRequest{EventRef: organizer.EventRef{Event: "gala"}})
	// 33.50 contain 5.35 of VAT. The fees of 3.50 are 2.94 without it, and the ticket 25.21.
	if d := show.Dates; d[0].GrossMinor != 0 || d[1].GrossMinor != 33_50 || d[1].NetMinor != 25_21 || show.Tickets != 2 || show.Comps != 1 {
		t.Errorf("the statement is %+v", show)
	}
	s.Owner.Get(s.Frontend, "/dashboard/events/second/reports/statement").Want(200).
		WantText("(comp)", "Net box office<td><td><td>€25.21", "€2.94", "€5.35").WantNoText("Given in exchange")
}

// A new address takes a purchase from the browser that has bought it. A later exchange must not give it back.
func TestAnExchangeKeepsWhoHasThePurchase(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 1, "ann@example.org")
	webtest.StaffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(first), Email: "bob@example.org"})
	second := webtest.StaffCall(s, organizer.ChangeDate, organizer.DateChange{OrderAction: s.Action(first), Date: "second"}).Order
	if a := b.API(s.Frontend, "GET", "/api/v1/orders/"+second, nil); a.Status == 200 {
		t.Errorf("the former buyer opens the new order: %s", a.Body)
	}

	// The new one proves their address, upgrades, and sees the new ticket with the link of each order.
	bob := webtest.NewBrowser(t)
	verify := strings.Replace(s.Link(second), "?", "/verify?", 1)
	s.Settle()
	bob.Form(s.Frontend, verify, verify, url.Values{"email": {"bob@example.org"}}).Want(200)
	emails, _ := s.Settle()
	code := regexp.MustCompile(`Your code is (\S+)`).FindStringSubmatch(emails[0].Message.Text)[1]
	bob.Form(s.Frontend, verify, verify, url.Values{"action": {"code"}, "code": {code}}).WantRedirect(s.Link(second))
	page := strings.Replace(s.Link(second), "?", "/change?", 1)
	review := bob.Form(s.Frontend, page, page, url.Values{"ticket": {"1"}, "target": {"section:Good"}}).Header.Get("Location")
	bob.Form(s.Frontend, review, review, url.Values{"difference": {"0"}})
	bob.Get(s.Frontend, bob.Get(s.Frontend, review).Header.Get("Location")).Want(200).WantText("Your tickets")
	for _, link := range s.Show(second).Links {
		bob.Get(s.Frontend, s.Link(link.Order)).WantText("data-code=").WantNoText("Code hidden")
	}
}

func TestAnInterruptedCorrectionLeavesOneBuyer(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	first, second := exchangedOrder(s, webtest.NewBrowser(t))
	// As after a buyer's own correction that was interrupted.
	_, err := s.Vault.ChangeEmail(t.Context(), s.Cluster.Client, s.Dates[1], webtest.MustOrder(t, second), email.MustParse("bob@example.org"))
	must(t, err)
	webtest.StaffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(second), Name: "Anne"})
	if o := s.Show(first); o.Name != "Anne" || o.Email != "bob@example.org" {
		t.Errorf("the first order is of %s, %s; want o.Name = %q, o.Email = %q",
			o.Name, o.Email, "Anne", "bob@example.org")
	}
}

func TestAddOnsCountTogetherForAPurchase(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 1, "ann@example.org")
	for i, count := range []int{3, 2, 1, 1} { // of at most 4
		_, path := s.Change(b, order, checkouthttp.ChangeRequest{AddOns: map[string]int{"Parking": count}}, "pm_card_visa")
		if isSold := path != ""; isSold != (i%2 == 0) {
			t.Errorf("request %d, for %d: sold: %t, want %v", i, count, isSold, i%2 == 0)
		}
		s.Settle()
	}
}

func TestACorrectionKeepsWhatItDoesNotName(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	id := s.Buy(webtest.NewBrowser(t), 1, "ann@example.org")
	want := organizer.BuyerChange{Name: "Ann", Email: "ann@example.org"}
	for _, change := range []organizer.BuyerChange{{Billing: &organizer.Billing{Name: "Ann Ltd", Address: "1 High Street"}},
		{Name: "Anna"}, {Email: "anna@example.org"}} {
		change.OrderAction = s.Action(id)
		webtest.StaffCall(s, organizer.ChangeBuyer, change)
		want.Name = cmp.Or(change.Name, want.Name)
		want.Email = cmp.Or(change.Email, want.Email)
		want.Billing = cmp.Or(change.Billing, want.Billing)
		if got := s.Show(id); got.Name != want.Name || got.Email != want.Email || !reflect.DeepEqual(got.Billing, want.Billing) {
			t.Errorf("the buyer is %s, %s, %v; want %+v", got.Name, got.Email, got.Billing, want)
		}
	}
}

func TestABuyerIsToldOfTheRefundOfARefusedUpgrade(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 1, "ann@example.org")
	_, path := s.Change(b, order, upgrade, "pm_card_visa_chargeDeclined")
	var begun checkouthttp.CheckoutResponse
	b.API(s.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 20_00}).Want(200).Into(&begun)
	webtest.StaffCall(s, organizer.Refund, organizer.RefundRequest{OrderAction: s.Action(order), All: true})
	s.Bank.Pay(begun.ClientSecret, "pm_card_visa")

	const want = "We will refund what your bank has charged"
	if got := b.API(s.Frontend, "POST", path+"/confirm", nil).WantPayment("failed").Message; !strings.Contains(got, want) {
		t.Errorf("the message is %q, want it to contain %q", got, want)
	}
	_, change, _ := strings.Cut(path, "/changes/")
	b.Get(s.Frontend, strings.Replace(s.Link(order), "?", "/change/"+change+"?", 1)).WantText(want)
	emails, _ := s.Settle()
	email := wantEmailAbout(t, emails, "We are refunding your payment", "€20.00", "Hello Ann")
	if email.To.Email.String() != "ann@example.org" {
		t.Errorf("the email went to %s", email.To.Email)
	}
}

func wantEmailAbout(t *testing.T, emails []webtest.SentEmail, subject string, texts ...string) webtest.SentEmail {
	t.Helper()
	for _, e := range emails {
		if strings.Contains(e.Message.Subject, subject) {
			return webtest.WantEmail(t, emails, e.Reason, texts...)
		}
	}
	t.Fatalf("none of %d emails has the subject %q", len(emails), subject)
	return webtest.SentEmail{}
}

// A buyer who has left the page, and the staff whom they call, must still learn where the money is.
func TestAPaymentThatBuysNothingIsExplained(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 1, "ann@example.org")
	_, path := s.Change(b, order, upgrade, "pm_card_visa_chargeDeclined")
	var begun checkouthttp.CheckoutResponse
	b.API(s.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 20_00}).Want(200).Into(&begun)
	s.Settle()
	s.Bank.Pay(begun.ClientSecret, "pm_card_visa")
	// A new address ends the change, before the shop has heard of its payment.
	webtest.StaffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(order), Email: "anne@example.org"})
	emails, _ := s.Settle()
	wantEmailAbout(t, emails, "We are refunding your payment", "€20.00", "no valid tickets from it")

	ref, _, _ := strings.Cut(begun.ClientSecret, "_secret_")
	s.Owner.Form(s.Frontend, "/dashboard/orders", "/dashboard/orders", url.Values{"query": {ref}}).
		WantText("has no order", "20.00", "it has been refunded")
}

// Each ticket has a share of its order's fee and tax. Alone, the same ticket can be rounded the other way.
func TestRoundingBlocksNoExchangeAtTheSamePrice(t *testing.T) {
	t.Parallel()
	const checkout = "checkout: {mode: test, account: acct_sandbox, tax: {percent: 8.25}, fees: {percent: 3.35}}\n"
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+checkout)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 4, "ann@example.org")
	paid := s.Order(first).Balance.PaidMinor
	worth := int64(0)
	for ticket := 1; ticket <= 4; ticket++ {
		a, _ := s.Change(b, first, checkouthttp.ChangeRequest{Tickets: []int{ticket}, Date: "second", Section: "Good"}, "")
		balance := s.Order(a.WantPayment("sold").Order).Balance
		worth += balance.TotalMinor + balance.RefundedMinor + balance.OwedMinor()
	}
	if worth += s.Order(first).Balance.TotalMinor; worth != paid {
		t.Errorf("the orders and their refunds add up to %d, want the %d that were paid", worth, paid)
	}
}

func TestATooSmallDifferenceGetsAdviceThatFitsAChange(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, strings.Replace(webtest.TwoDatesFile, `"50.00"`, `"30.30"`, 1)+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	a, _ := s.Change(b, s.Buy(b, 1, "ann@example.org"), upgrade, "")
	a.WantError(409, "amount_too_small").WantText("your order is unchanged").WantNoText("promo")
}

func TestTheHoldsOfChangesCountTowardsTheShareOfTheirNetwork(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	// The network may hold 30 of the 120 seats at first, and never fewer than 20.
	exchange := checkouthttp.ChangeRequest{Tickets: []int{1, 2, 3, 4}, Date: "second", Section: "Good"}
	type buyer struct {
		*webtest.Browser
		order, path string
	}
	var buyers []buyer
	for i := range 8 {
		b := webtest.NewBrowser(t)
		order := s.Buy(b, 4, strconv.Itoa(i)+"@example.org")
		buyers = append(buyers, buyer{b, order, "/api/v1/orders/" + order + "/changes"})
	}
	s.Settle()
	hold := func(b buyer) webtest.Response { return b.API(s.Frontend, "POST", b.path, exchange) }
	for range 9 { // a change that is replaced stops counting
		hold(buyers[0]).Want(201)
	}
	for _, b := range buyers[1:7] {
		hold(b)
	}
	hold(buyers[7]).Want(429).WantText("network_at_limit")
	webtest.NewBrowser(t).API(s.Frontend, "POST", "/api/v1/events/second/holds", webtest.BestSeats(4)).
		Want(429).WantText("network_at_limit")
}

func TestAChangeThatHasEndedLeavesTheShareOfItsNetwork(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	exchange := checkouthttp.ChangeRequest{Tickets: []int{1, 2, 3, 4}, Date: "second", Tier: "Best"}
	for i := range 8 {
		b := webtest.NewBrowser(t)
		order := s.Buy(b, 4, strconv.Itoa(i)+"@example.org")
		path := "/api/v1/orders/" + order + "/changes"
		var held checkouthttp.ChangeResponse
		b.API(s.Frontend, "POST", path, exchange).Want(201).Into(&held)
		b.API(s.Frontend, "DELETE", path+"/"+held.ID, nil).Want(204)
		a, _ := s.Change(b, order, exchange, "pm_card_visa")
		a.WantPayment("sold")
	}
}

func TestNoEmailCallsACancelledInvoicePaid(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	id := webtest.StaffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{Best: 2}, By: "invoice", Name: "Ann", Email: "ann@example.org"}).Order
	webtest.StaffCall(s, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: s.Action(id), AmountMinor: new(int64(40_00))})
	webtest.StaffCall(s, organizer.CancelInvoice, organizer.InvoiceCancellation{OrderAction: s.Action(id)})
	if got := s.Order(id).State; got != holdfast.OrderCancelled {
		t.Errorf("the order is %s, want %s", got, holdfast.OrderCancelled)
	}
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationCancelled, "€40.00")
	for _, e := range emails {
		if strings.Contains(e.Message.Text, "This invoice is paid") {
			t.Errorf("the email about %s calls the invoice paid:\n%s", e.Reason, e.Message.Text)
		}
	}
}

func TestABuyerKeepsAnAddOnAndIsToldWhatStaysBehind(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	first := s.Buy(b, 1, "ann@example.org")
	a, _ := s.Change(b, first,
		checkouthttp.ChangeRequest{Tickets: []int{1}, Tier: "Best", AddOns: map[string]int{"Parking": 1}}, "pm_card_visa")
	order := a.WantPayment("sold").Order
	path := "/api/v1/orders/" + order + "/changes"
	b.API(s.Frontend, "POST", path, checkouthttp.ChangeRequest{Tickets: []int{1, 2}, Tier: "Best", AddOns: map[string]int{"Parking": -1}}).
		Want(400).WantText(`"add_ons"`)

	var held checkouthttp.ChangeResponse
	b.API(s.Frontend, "POST", path, checkouthttp.ChangeRequest{Tickets: []int{1}, Date: "second"}).Want(201).Into(&held)
	if len(held.Notices) != 1 || held.Notices[0].Kind != "add_on_left_alone" { // the other venue has the same seat
		t.Errorf("the notices are %+v, want only add_on_left_alone", held.Notices)
	}
	b.Get(s.Frontend, "/o/"+order+"/change/"+held.ID).WantText("Parking: this add-on stays on the old date")
}

func TestACashierChangesAPriceTypeOnTheSameSeat(t *testing.T) {
	t.Parallel()
	file := strings.Replace(webtest.FestivalFile, `price: "50.00"`, `price: "50.00", prices: {child: "20.00"}`, 1)
	file = strings.Replace(file, `price: "30.00"`, `price: "30.00", prices: {child: "10.00"}`, 1)
	s := webtest.NewFullShop(t, file+"price_types: [{name: adult}, {name: child}]\n"+webtest.WithoutFees)
	first := s.Buy(webtest.NewBrowser(t), 2, "ann@example.org")
	page := "/dashboard/events/first/orders/" + first + "/change"
	s.Owner.Get(s.Frontend, page).WantText(`name="price-type-2"`, "<option>child")
	form := url.Values{"ticket": {"1", "2"}}
	s.Owner.Form(s.Frontend, page, page, form).WantText("another price type")
	form.Set("price-type-2", "child")
	s.Owner.Form(s.Frontend, page, page, form).WantText("Good (child)", "The buyer gets<td>€20.00", `name="price-type-2" value="child"`)
	form.Set("by", "original")
	form.Set("difference", "-2000")
	s.Owner.Form(s.Frontend, page, page, form).Want(303)
	old := s.Order(first)
	for i, ticket := range s.Order(old.Links[0].Order.String()).Tickets {
		if ticket.Seat != old.Tickets[i].Seat || int(ticket.Type) != i {
			t.Errorf("the new ticket is %+v, want the seat %d and the price type %d", ticket, old.Tickets[i].Seat, i)
		}
	}
}
