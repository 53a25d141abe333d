package frontend_test

import (
	"bytes"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

const withDonations = `checkout: {mode: test, account: acct_sandbox, tax: {percent: 10}, fees: {percent: 10},
  donations: {max: "100.00", purpose: For the roof}}
`

func TestADonationFromTheCheckoutToTheCancellation(t *testing.T) {
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+withDonations)
	b := webtest.NewBrowser(t)
	b.API(s.Frontend, "GET", "/api/v1/events/first", nil).Want(200).WantText(`"donations":{"max_minor":10000,"purpose":"For the roof"}`)
	const checkout = "/e/first/checkout"
	b.Form(s.Frontend, "/e/first/seats", "/e/first/hold", url.Values{"count": {"1"}}) // 50.00, with 10% twice
	page := b.Get(s.Frontend, checkout).Want(200).WantText("For the roof", `name="before.donation" value=""`, "€60.50")
	h := shop.HoldResponse{ID: page.Find(`data-hold="(\w+)"`)}
	donate := func(text string) webtest.Response {
		return b.FormAndBack(s.Frontend, checkout, url.Values{"action": {"prices"}, "donation": {text}})
	}
	donate("100.01").WantText("You can donate up to €100.00.", "€60.50")
	donate("7,5").WantText(`value="7.50"`, "€68.00")
	donate("").WantNoText("€68.00")
	path := "/api/v1/holds/" + h.ID
	b.API(s.Frontend, "POST", path+"/donation", shop.DonationRequest{AmountMinor: new(int64(-1))}).WantError(400, "donation_not_allowed")
	b.API(s.Frontend, "POST", path+"/donation", shop.DonationRequest{AmountMinor: new(int64(500))}).Want(200)
	h = b.API(s.Frontend, "PATCH", path, webtest.TheSeats(0)).Want(200).Hold()
	if h.DonationMinor != 500 || h.Amount.AmountMinor != 6550 {
		t.Fatalf("after a change of seats: %+v", h)
	}

	s.Bank.Pay(b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: "ada@example.org", Name: "Ada"}).ClientSecret, "pm_card_visa")
	order := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	b.AwaitOrder(s.Frontend, order, "paid")
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationPaid, "Donation", "€5.00", "€65.50")
	page = s.Dashboard(order).WantText("Donation of €5.00", "Refund the donation")
	for _, form := range regexp.MustCompile(`class="card action"[^>]* id="([^"]+)"`).FindAllSubmatch(page.Body, -1) {
		page.WantText(`href="#` + string(form[1]) + `"`) // it is hidden until a link leads to it
	}
	receipt := webtest.StaffCall(s, organizer.GetReceipts, organizer.OrderRef{Event: "first", Order: order}).Receipts[0]
	if receipt.DonationMinor != 500 || len(receipt.Taxes) != 1 || receipt.Taxes[0].GrossMinor != 6050 {
		t.Errorf("the receipt: %+v", receipt)
	}
	var ledger bytes.Buffer
	file := webtest.StaffCall(s, organizer.ExportLedger,
		organizer.LedgerExport{Report: "totals", Format: "csv", LedgerRequest: organizer.LedgerRequest{Period: receipt.IssuedAt[:4]}})
	if err := file.Write(&ledger); err != nil || !strings.Contains(ledger.String(), "payment,donation,5.00,0.00,5.00,0.00,5.00") {
		t.Errorf("the ledger (%v):\n%s", err, &ledger)
	}

	webtest.StaffCall(s, organizer.CancelEvent, organizer.Cancellation{EventAction: organizer.EventAction{Event: "first"}, Confirm: true})
	emails, _ = s.Settle()
	// The provider gets the two refunds in turn. The email names them apart if it is written between the two.
	text := webtest.WantEmail(t, emails, holdfast.NotificationEventCancelled).Message.Text
	if isBetween := strings.Contains(text, "refunded €60.50") && strings.Contains(text, "refunding €5.00"); !isBetween && !strings.Contains(text, "€65.50") {
		t.Errorf("the email does not name both refunds:\n%s", text)
	}
	if got := s.Order(order).Balance; got != (holdfast.Balance{PaidMinor: 6550, RefundedMinor: 6550}) || len(emails) != 1 {
		t.Errorf("after the cancellation: %+v, and %d emails", got, len(emails))
	}
}
