package frontend_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// A caller has bought two tickets for the first date.
type caller struct {
	*webtest.FullShop
	browser *webtest.Browser
	order   string
}

func newCaller(t *testing.T) caller {
	t.Parallel()
	c := caller{FullShop: webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees), browser: webtest.NewBrowser(t)}
	c.order = c.Buy(c.browser, 2, "ann@example.org")
	c.Settle()
	return c
}

// sendUpgrade offers a better seat on a date for the first ticket.
func (c caller) sendUpgrade(date string) organizer.PaymentLink {
	return webtest.StaffCall(c.FullShop, organizer.SendChangeLink, organizer.ChangeLinkRequest{ChangeRequest: organizer.ChangeRequest{
		OrderAction: c.Action(c.order), Date: date, Tickets: []string{"1"}, Selection: organizer.Selection{Best: 1, Tier: "Best"}}})
}

// sendSale sends the caller a link for a new sale, whose checkout a stranger then begins.
func (c caller) sendSale() organizer.PaymentLink {
	link := webtest.StaffCall(c.FullShop, organizer.SendPaymentLink, organizer.PaymentLinkRequest{
		EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{Best: 1}, Email: "ann@example.org"})
	c.Settle()
	c.checkOutAsStranger(link).Want(200)
	return link
}

func (c caller) checkOutAsStranger(link organizer.PaymentLink) webtest.Response {
	_, token, _ := strings.Cut(link.URL, "?")
	return webtest.NewBrowser(c.T).API(c.Frontend, "POST", "/api/v1/holds/"+link.Hold+"/checkout?"+token,
		checkouthttp.CheckoutRequest{Name: "Eve", Email: "eve@example.org"})
}

func pathOfLink(link organizer.PaymentLink) string { return link.URL[strings.Index(link.URL, "/e/"):] }

func (c caller) wantCancelled(link organizer.PaymentLink) {
	c.T.Helper()
	if state := webtest.StaffCall(c.FullShop, organizer.ListPaymentLinks, organizer.EventRef{Event: link.Event}).Links[0].State; state != "cancelled" {
		c.T.Errorf("the link is %s", state)
	}
}

// wantOneEmail expects that the caller gets an email, and that no other is sent.
func (c caller) wantOneEmail(reason holdfast.NotificationReason, texts ...string) {
	c.T.Helper()
	emails, _ := c.Settle()
	if to := webtest.WantEmail(c.T, emails, reason, texts...).To.Email.String(); to != "ann@example.org" || len(emails) != 1 {
		c.T.Errorf("%d emails, and that about %s goes to %s", len(emails), reason, to)
	}
}

func TestErasureCancelsPaymentLinks(t *testing.T) {
	c := newCaller(t)
	links := []organizer.PaymentLink{c.sendUpgrade("second"), c.sendSale()}
	ref := organizer.OrderRef{Event: "first", Order: c.order}
	for _, record := range webtest.StaffCall(c.FullShop, organizer.ExportBuyer, ref).Items {
		if record.Email != "ann@example.org" {
			t.Errorf("the export has %+v", record)
		}
	}
	webtest.StaffCall(c.FullShop, organizer.EraseBuyer, ref)
	for _, link := range links {
		c.wantCancelled(link)
	}
}

func TestTheOrderOfALinkHasWhatStaffHaveEntered(t *testing.T) {
	c := newCaller(t)
	school := &organizer.Billing{Name: "Hill School", Address: "1 Hill Road"}
	council := &organizer.Billing{Name: "Council", Address: "2 Town Square"}
	for i, x := range []struct {
		address       string
		entered, want *organizer.Billing
	}{{"ann@example.org", nil, school}, {"", nil, school}, {"ann@example.org", council, council}} {
		reference := fmt.Sprint("PO-77", i)
		link := webtest.StaffCall(c.FullShop, organizer.SendPaymentLink, organizer.PaymentLinkRequest{
			EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{Best: 1},
			Name: "Ann", Email: x.address, Billing: school, Reference: reference})
		if emails, _ := c.Settle(); len(emails) != min(len(x.address), 1) || link.Emails != len(emails) || link.Name != "Ann" {
			t.Errorf("%d emails for the link %+v", len(emails), link)
		}
		id := payLink(c.FullShop, link, checkouthttp.CheckoutRequest{Name: "Ann", Email: "ann@example.org", Billing: x.entered})
		if order := c.Show(id); order.Status != "paid" || len(order.Payments) != 1 || order.Payments[0].Reference != reference {
			t.Errorf("the order is %s, with the payments %+v", order.Status, order.Payments)
		}
		c.Dashboard(id).WantText(reference, x.want.Name)
		found := webtest.StaffCall(c.FullShop, organizer.SearchOrders,
			organizer.OrderSearch{EventRef: organizer.EventRef{Event: "first"}, Query: reference})
		if len(found.Items) != 1 || found.Items[0].Order != id {
			t.Errorf("%s finds %d orders", reference, len(found.Items))
		}
	}
}

func TestTheLinkOfAnUpgradeSaysWhatEnds(t *testing.T) {
	c := newCaller(t)
	link := c.sendUpgrade("second")
	texts := []string{"You return", "Good · Wednesday", "stays valid for the old date"}
	c.wantOneEmail(holdfast.NotificationPaymentLink, texts...)
	c.browser.Get(c.Frontend, pathOfLink(link)).WantText(texts...)
}

func TestAPurchaseShowsAndKeepsItsPaymentLink(t *testing.T) {
	c := newCaller(t)
	link := c.sendUpgrade("second")
	c.Settle()
	changes := "/api/v1/orders/" + c.order + "/changes"
	parking := map[string]any{"add_ons": map[string]int{"Parking": 1}}
	c.browser.API(c.Frontend, "POST", changes, parking).WantError(409, "hold_has_payment_link")
	const notice = "payment link for €26.00"
	c.Dashboard(c.order).WantText(notice)
	c.browser.Get(c.Frontend, c.Link(c.order)).WantText(notice, pathOfLink(link))
	webtest.NewBrowser(t).Get(c.Frontend, c.Link(c.order)).WantText(notice).WantNoText(pathOfLink(link))
	c.browser.Get(c.Frontend, webtest.Below(c.Link(c.order), "/change")).WantText(notice, "cancel_payment_link").
		WantNoText("Nothing changes")

	parking["cancel_payment_link"] = true
	c.browser.API(c.Frontend, "POST", changes, parking).Want(201)
	c.wantOneEmail(holdfast.NotificationPaymentLinkCancelled, "€26.00")
}

func TestAnUnpaidCheckoutDoesNotRedirectAPaymentLink(t *testing.T) {
	c := newCaller(t)
	link := c.sendSale()
	action := organizer.PaymentLinkAction{EventAction: organizer.EventAction{Event: "first"}, Hold: link.Hold}
	if shown := webtest.StaffCall(c.FullShop, organizer.ResendPaymentLink, action).Email; shown != "ann@example.org" {
		t.Errorf("staff see %s", shown)
	}
	c.wantOneEmail(holdfast.NotificationPaymentLink)
	webtest.StaffCall(c.FullShop, organizer.CancelPaymentLink, action)
	c.wantOneEmail(holdfast.NotificationPaymentLinkCancelled)
	c.checkOutAsStranger(link).Want(409).WantText("This payment link can no longer be paid.")
}

func TestAPaymentLinkEndsWithItsTicketsInOneEmail(t *testing.T) {
	t.Run("refund", func(t *testing.T) {
		c := newCaller(t)
		link := c.sendUpgrade("second")
		c.Settle()
		webtest.StaffCall(c.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: c.Action(c.order), Tickets: []string{"1"}})
		c.wantOneEmail(holdfast.NotificationRefunded, "Your payment link for €26.00 no longer works")
		c.wantCancelled(link)
	})
	for _, date := range []string{"first", "second"} {
		t.Run("cancellation, with a link for the "+date, func(t *testing.T) {
			c := newCaller(t)
			link := c.sendUpgrade(date)
			c.Settle()
			var cancel organizer.Cancellation
			cancel.Event = "first"
			cancel.Confirm = true
			webtest.StaffCall(c.FullShop, organizer.CancelEvent, cancel)
			c.wantOneEmail(holdfast.NotificationEventCancelled)
			c.wantCancelled(link)
		})
	}
}

func TestThePagesOfAPurchaseTellItsPast(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	for _, page := range []webtest.Response{p.Dashboard(p.orders[0]), p.buyer.Get(p.Frontend, p.Link(p.orders[0]))} {
		numbers := regexp.MustCompile(`number=E1-\d+`).FindAllString(string(page.Body), -1)
		if len(numbers) < 5 || !slices.IsSorted(numbers) {
			t.Errorf("the receipts are %v", numbers)
		}
	}
	p.Dashboard(p.orders[0]).WantText("Issued in exchange, difference paid: <b>€20.00")
	p.AtBank(p.orders[1], sandbox.ActDispute)
	p.AtBank(p.orders[1], sandbox.ActLoseDispute)
	p.Settle()
	p.buyer.Get(p.Frontend, p.Link(p.orders[0])).WantText("Your bank has reversed a payment.").WantNoText("is resolved", "Your payment is disputed")
}
