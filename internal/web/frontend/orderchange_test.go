package frontend

import (
	"cmp"
	"errors"
	"net/url"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

var upgrade = checkouthttp.ChangeRequest{Tickets: []int{1}, Tier: "Best"}

// exchangedOrder returns an order for one ticket that was paid online, and the order for the second date that replaces it.
func exchangedOrder(s *fullShop, b *browser) (first, second string) {
	first = s.buy(b, 1, "ann@example.org")
	a, _ := s.change(b, first, checkouthttp.ChangeRequest{Tickets: []int{1}, Date: "second", Section: "Good"}, "")
	second = a.wantPayment("sold").Order
	s.settle()
	return first, second
}

func TestAKeptPriceIsNoFee(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	id := s.buy(newBrowser(t), 1, "ann@example.org")
	o := staffCall(s, organizer.Refund, organizer.RefundRequest{OrderAction: s.action(id), All: true, AmountMinor: new(int64(20_00))})
	row := s.reportRow(new(s.order(id)))
	if o.Ledger[1].FeesMinor != 0 || o.KeptMinor != 10_00 || row["Fees in revenue"] != "0.00" || row["Revenue"] != "10.00" {
		t.Errorf("the JSON has %+v, and the report %v", o.Ledger, row)
	}
}

func TestAnInvoiceIsPaidInParts(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	id := staffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{Best: 2}, By: "invoice", Name: "Ann", Email: "ann@example.org"}).Order
	s.settle()
	pay := organizer.InvoicePayment{OrderAction: s.action(id), AmountMinor: new(int64(60_00))}
	if o := staffCall(s, organizer.RecordPayment, pay); o.DueMinor != 40_00 || o.Status != "invoice_open" {
		t.Errorf("after a part, the order is %+v", o.OrderBasics)
	}
	emails, hooks := s.settle()
	wantEmail(t, emails, holdfast.NotificationInvoicePartPaid, "We have received €60.00", "Please pay €40.00")
	if hooks[0].Data.PaidMinor != 60_00 {
		t.Errorf("the webhook has %+v", hooks[0].Data)
	}
	if _, err := organizer.RecordPayment.Call(t.Context(), s.staff, pay); !errors.Is(err, holdfast.AmountMismatch) {
		t.Errorf("more than is due: %v", err)
	}
	staffCall(s, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: s.action(id)})
	emails, _ = s.settle()
	if paid := wantEmail(t, emails, holdfast.NotificationInvoicePaid, "This invoice is paid."); len(paid.Invoice) == 0 {
		t.Error("the email lacks the invoice")
	}
}

func TestAnInvoiceIsIssuedAfterTheSale(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	first, second := exchangedOrder(s, newBrowser(t))
	billing := organizer.Billing{Name: "Ann Ltd", Address: "1 High Street"}
	staffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.action(second), Billing: &billing})
	emails, _ := s.settle()
	if got := s.show(first).Billing; got == nil || *got != billing || len(wantEmail(t, emails, holdfast.NotificationPaid).Invoice) == 0 {
		t.Errorf("the first order has %v, or the email lacks the invoice", got)
	}
}

func TestGoodwillAndItsFailureShowOnAnExchangedOrder(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	first, second := exchangedOrder(s, newBrowser(t))
	staffCall(s, organizer.Refund, organizer.RefundRequest{OrderAction: s.action(second), AmountMinor: new(int64(10_00))})
	s.settle()
	if o := s.show(second); o.RefundedMinor != 10_00 || o.TotalMinor != 20_00 || o.Refunds[0].Payer != first {
		t.Errorf("after goodwill, the order has %+v and %+v", o.Balance, o.Refunds)
	}
	s.dashboard(second).wantText("Refund granted: <b>€10.00")

	s.atBank(first, sandbox.ActFailRefunds)
	emails, _ := s.settle()
	wantEmail(t, emails, holdfast.NotificationRefundFailed, "Your refund of €10.00 could not be sent")
	if o := s.show(second); o.Status != "refund_failed" || o.RefundedMinor != 0 || o.RefundFailedMinor != 10_00 {
		t.Errorf("after the failure, the order is %+v", o.OrderBasics)
	}
	s.owner.get(s.testFrontend, "/dashboard/").wantText("Needs attention", "1 stuck refund")
	page := "/dashboard/events/second/orders/" + second
	s.owner.form(s.testFrontend, page, page+"/retry-refund", url.Values{"refund": {"1"}})
	s.settle()
	if o := s.show(second); o.Status != "paid" || o.RefundedMinor != 10_00 {
		t.Errorf("after the retry, the order is %+v", o.OrderBasics)
	}
	s.owner.get(s.testFrontend, "/dashboard/").want(200).wantNoText("Needs attention")
}

func TestLinkedOrdersHaveOneBuyer(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	b := newBrowser(t)
	first, second := exchangedOrder(s, b)
	staffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.action(second), Name: "Anne"})
	if o := s.show(first); o.Name != "Anne" || o.Email != "ann@example.org" {
		t.Errorf("the first order is of %s, %s", o.Name, o.Email)
	}
	s.settle()

	old := s.link(second)
	b.form(s.testFrontend, s.link(first), strings.Replace(s.link(first), "?", "/email?", 1), url.Values{"email": {"anne@example.org"}})
	emails, _ := s.settle()
	for _, email := range emails {
		if (email.To.Email.String() == "ann@example.org") != (email.Reason == holdfast.NotificationAddressChanged) {
			t.Errorf("%s has got %q", email.To.Email, email.Message.Subject)
		}
	}
	if a := newBrowser(t).get(s.testFrontend, old); a.status == 200 || s.show(second).Email != "anne@example.org" {
		t.Errorf("the old link answers %d, and the order is of %s", a.status, s.show(second).Email)
	}

	again := s.buy(newBrowser(t), 1, "anne@example.org")
	stranger := s.buy(newBrowser(t), 1, "bob@example.org")
	erased := staffCall(s, organizer.EraseBuyer, organizer.OrderRef{Event: "second", Order: second})
	if erased != (organizer.Erasure{Records: 3, Events: 2, Complete: true}) {
		t.Errorf("the erasure is %+v", erased)
	}
	for _, id := range []string{first, second, again, stranger} {
		if o := s.show(id); (o.Name+o.Email+o.Contact != "") != (id == stranger) {
			t.Errorf("order %s is of %q, %q", o.Code, o.Name, o.Email)
		}
	}
}

func TestTheOldTicketIsValidUntilTheDifferenceIsPaid(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withFees)
	b := newBrowser(t)
	first := s.buy(b, 2, "ann@example.org")
	s.settle()
	a, path := s.change(b, first, upgrade, "pm_card_visa_chargeDeclined")
	a.wantPayment("declined")
	if o := s.order(first); !o.Tickets[0].Valid() || o.Balance.TotalMinor != 65_00 {
		t.Fatalf("after a declined card, the order is %+v", o)
	}
	b.api(s.testFrontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 19_00}).
		wantError(409, "hold_changed")
	var again checkouthttp.CheckoutResponse
	b.api(s.testFrontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 20_00}).want(200).into(&again)
	s.bank.pay(again.ClientSecret, "pm_card_visa")
	second := b.api(s.testFrontend, "POST", path+"/confirm", nil).wantPayment("sold").Order
	emails, _ := s.settle()
	wantEmail(t, emails, holdfast.NotificationExchanged, "Hello Ann", "You have paid the difference of €20.00", "Stalls")
	if old := s.order(first).Tickets; old[0].Status != holdfast.TicketExchanged || !old[1].Valid() || !s.show(second).TicketsValid {
		t.Errorf("the old tickets are %+v", old)
	}
}

func TestAChangeThatIsGivenUpReleasesItsSeats(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withFees)
	b := newBrowser(t)
	first := s.buy(b, 1, "ann@example.org")
	_, path := s.change(b, first, upgrade, "pm_card_visa_chargeDeclined")
	b.api(s.testFrontend, "DELETE", path, nil).want(204)
	b.api(s.testFrontend, "POST", path+"/confirm", nil).want(410)
	e, err := s.g.client.Event(t.Context(), s.g.event)
	if err != nil || e.Total.Held+e.Total.Paying != 0 || !s.order(first).Tickets[0].Valid() {
		t.Errorf("the seats are %+v, %v", e.Total, err)
	}
}

func TestALinkAloneChangesNothingAndOpensNoLinkedOrder(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	b := newBrowser(t)
	first, second := exchangedOrder(s, b)
	_, token, _ := strings.Cut(s.link(second), "?")
	stranger := newBrowser(t)
	stranger.api(s.testFrontend, "POST", "/api/v1/orders/"+second+"/changes?"+token, upgrade).wantError(403, "verification_required")
	linked := stranger.get(s.testFrontend, s.link(first)).wantText("Your tickets were exchanged").find(`href="(/o/[^"]*/linked/[^"]*)"`)
	for _, path := range []string{linked, "/o/" + second + "/change?" + token} {
		if to := stranger.get(s.testFrontend, path).header.Get("Location"); !strings.Contains(to, "/verify?") {
			t.Errorf("%s leads a stranger to %q", path, to)
		}
	}
	b.get(s.testFrontend, linked).wantRedirect(s.link(second))

	// Nor does one's own order open the change of another, or lead to another order.
	other := newBrowser(t)
	own := s.buy(other, 1, "bob@example.org")
	_, path := s.change(b, second, upgrade, "pm_card_visa_chargeDeclined")
	other.api(s.testFrontend, "DELETE", strings.Replace(path, second, own, 1), nil).want(410)
	other.get(s.testFrontend, "/o/"+own+"/linked/"+second).want(404)
}

func TestABuyerChangesAnOrderWithoutJavaScript(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, festivalFile+withoutFees)
	b := newBrowser(t)
	first := s.buy(b, 2, "ann@example.org")
	edge := s.g.serveEdge(s.bank.directPayments().ProviderInfo(), s.base)
	b.move(s.testFrontend, edge)
	choice := b.get(edge, s.link(first)).find(`id="change-order" href="([^"]*)"`)
	b.get(edge, choice).wantText("Parking", `value="section:Best"`).wantNoText(" checked")
	b.form(edge, choice, choice, url.Values{"ticket": {"2"}}).wantRedirect(choice + "&date=first")

	review := b.form(edge, choice, choice, url.Values{"ticket": {"2"}, "target": {"section:Best"}, "add-on-2": {"1"}}).
		header.Get("Location")
	b.get(edge, review).wantText("€58.00", "€28.00", "Continue to payment")
	b.form(edge, review, review, url.Values{"difference": {"2800"}}).wantRedirect(review)
	s.bank.pay(b.get(edge, review).wantText(`data-capture="automatic"`, "€28.00").find(clientSecretField), "pm_card_visa")
	done := b.get(edge, review).header.Get("Location")
	b.get(edge, done).want(200).wantText("Parking", "This order replaces tickets of order")
	if o := s.show(s.show(first).Links[0].Order); o.Name != "Ann" || len(o.Tickets[0].Days) != 2 {
		t.Errorf("the new order is %+v", o)
	}
}

func TestACashierExchangesAfterAReview(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, festivalFile+withoutFees)
	first := staffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{General: 2, Section: "Best"}, By: "cash"}).Order
	page := "/dashboard/events/first/orders/" + first
	post := func(path string, form url.Values) answer { return s.owner.form(s.testFrontend, page, page+path, form) }
	for _, path := range []string{"/reseat", "/change"} {
		s.owner.get(s.testFrontend, page+path).want(200).wantNoText(" checked", " selected")
	}
	post("/reseat", url.Values{"ticket": {"1"}, "standing": {"Good"}, "reviewed": {"1"}}).wantText("different days")

	form := url.Values{"ticket": {"1"}, "standing": {"Good"}}
	post("/change", form).wantText("The buyer gets<td>€20.00", "Pay €20.00 out in cash").wantNoText(" checked")
	if len(s.show(first).Links) > 0 {
		t.Fatal("the review has changed the order")
	}
	form.Set("by", "original")
	form.Set("difference", "-1000")
	post("/change", form).wantText("has changed since the review")
	form.Set("difference", "-2000")
	form.Set("key", "double click")
	if one, two := post("/change", form).header.Get("Location"), post("/change", form).header.Get("Location"); one != two || one == "" {
		t.Errorf("two clicks lead to %q and %q", one, two)
	}
	if links := s.show(first).Links; len(links) != 1 || s.show(links[0].Order).RefundedMinor != 20_00 {
		t.Errorf("the links are %+v", links)
	}
}

func TestAnExchangedTicketEarnsOnTheNightThatItIsUsed(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withFees)
	exchangedOrder(s, newBrowser(t))
	staffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "second"},
		Selection: organizer.Selection{Best: 1}, By: "complimentary"})
	show := staffCall(s, organizer.GetStatement, organizer.StatementRequest{EventRef: organizer.EventRef{Event: "gala"}})
	// 33.50 contain 5.35 of VAT. The fees of 3.50 are 2.94 without it, and the ticket 25.21.
	if d := show.Dates; d[0].GrossMinor != 0 || d[1].GrossMinor != 33_50 || d[1].NetMinor != 25_21 || show.Tickets != 2 || show.Comps != 1 {
		t.Errorf("the statement is %+v", show)
	}
	s.owner.get(s.testFrontend, "/dashboard/events/second/reports/statement").want(200).
		wantText("Comp", "Net box office<td>€25.21", "€2.94", "€5.35").wantNoText("Tickets given in exchange")
}

// A new address takes a purchase from the browser that has bought it. A later exchange must not give it back.
func TestAnExchangeKeepsWhoHasThePurchase(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	b := newBrowser(t)
	first := s.buy(b, 1, "ann@example.org")
	staffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.action(first), Email: "bob@example.org"})
	second := staffCall(s, organizer.ChangeDate, organizer.DateChange{OrderAction: s.action(first), Date: "second"}).Order
	if a := b.api(s.testFrontend, "GET", "/api/v1/orders/"+second, nil); a.status == 200 {
		t.Errorf("the former buyer opens the new order: %s", a.body)
	}

	// The new one proves their address, upgrades, and gets from each order to the other.
	bob := newBrowser(t)
	verify := strings.Replace(s.link(second), "?", "/verify?", 1)
	s.settle()
	bob.form(s.testFrontend, verify, verify, url.Values{"email": {"bob@example.org"}}).want(200)
	emails, _ := s.settle()
	code := regexp.MustCompile(`Your code is (\S+)`).FindStringSubmatch(emails[0].Message.Text)[1]
	bob.form(s.testFrontend, verify, verify, url.Values{"action": {"code"}, "code": {code}}).wantRedirect(s.link(second))
	page := strings.Replace(s.link(second), "?", "/change?", 1)
	review := bob.form(s.testFrontend, page, page, url.Values{"ticket": {"1"}, "target": {"section:Good"}}).header.Get("Location")
	bob.form(s.testFrontend, review, review, url.Values{"difference": {"0"}})
	bob.get(s.testFrontend, bob.get(s.testFrontend, review).header.Get("Location")).want(200).wantText("Your tickets")
	for _, link := range s.show(second).Links {
		to := strings.Replace(s.link(second), "?", "/linked/"+link.Order+"?", 1)
		bob.get(s.testFrontend, to).wantRedirect(s.link(link.Order))
	}
}

func TestACorrectionLeavesAnotherBuyerOfALinkedOrderAlone(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	first, second := exchangedOrder(s, newBrowser(t))
	// As after a buyer's own correction that was interrupted.
	_, err := s.vault.ChangeEmail(t.Context(), s.g.client, s.dates[0], mustOrder(t, first), email.MustParse("bob@example.org"))
	must(t, err)
	staffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.action(second), Name: "Anne"})
	if o := s.show(first); o.Name != "Ann" || o.Email != "bob@example.org" {
		t.Errorf("the first order is of %s, %s", o.Name, o.Email)
	}
}

func TestAnExchangedOrderIsNotRefundedInSilence(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	first, _ := exchangedOrder(s, newBrowser(t))
	_, err := organizer.Refund.Call(t.Context(), s.staff, organizer.RefundRequest{OrderAction: s.action(first), All: true})
	if !errors.Is(err, holdfast.TicketNotValid) || !strings.Contains(err.Error(), "refund its linked order") {
		t.Errorf("the refund returns %v", err)
	}
}

func TestAddOnsCountTogetherForAPurchase(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	b := newBrowser(t)
	order := s.buy(b, 1, "ann@example.org")
	for i, count := range []int{3, 2, 1, 1} { // of at most 4
		_, path := s.change(b, order, checkouthttp.ChangeRequest{AddOns: map[string]int{"Parking": count}}, "pm_card_visa")
		if isSold := path != ""; isSold != (i%2 == 0) {
			t.Errorf("request %d, for %d: sold: %t", i, count, isSold)
		}
		s.settle()
	}
}

func TestEachDateOfAShowsStatementIsThatDatesOwn(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withFees)
	statement := func(event string) organizer.Statement {
		return staffCall(s, organizer.GetStatement, organizer.StatementRequest{EventRef: organizer.EventRef{Event: event}})
	}
	for i, date := range s.dates {
		staffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: date.Name},
			Selection: organizer.Selection{Best: 1 + i}, By: "cash"})
	}
	for i, got := range statement("gala").Dates {
		if own := statement(s.dates[i].Name); got.Tickets != own.Tickets || got.GrossMinor != own.GrossMinor || got.NetMinor != own.NetMinor {
			t.Errorf("the show's statement has %+v, and the date's %+v", got, own)
		}
	}
}

func TestACorrectionKeepsWhatItDoesNotName(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	id := s.buy(newBrowser(t), 1, "ann@example.org")
	want := organizer.BuyerChange{Name: "Ann", Email: "ann@example.org"}
	for _, change := range []organizer.BuyerChange{{Billing: &organizer.Billing{Name: "Ann Ltd", Address: "1 High Street"}},
		{Name: "Anna"}, {Email: "anna@example.org"}} {
		change.OrderAction = s.action(id)
		staffCall(s, organizer.ChangeBuyer, change)
		want.Name = cmp.Or(change.Name, want.Name)
		want.Email = cmp.Or(change.Email, want.Email)
		want.Billing = cmp.Or(change.Billing, want.Billing)
		if got := s.show(id); got.Name != want.Name || got.Email != want.Email || !reflect.DeepEqual(got.Billing, want.Billing) {
			t.Errorf("the buyer is %s, %s, %v; want %+v", got.Name, got.Email, got.Billing, want)
		}
	}
}
