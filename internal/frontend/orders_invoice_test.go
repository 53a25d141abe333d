package frontend_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

func TestAnEdgeFrontendPrintsNoInvoiceAsAReceipt(t *testing.T) {
	box := &webtest.Mailbox{}
	s, money := webtest.NewPaidShop(t, webtest.PricedSpec(), webtest.WithEmail(box), webtest.WithPersons)
	forwarded, err := checkout.NewForwardedPayments(webtest.Secrets.ForwardingKeys, []string{s.URL}, checkout.ProviderInfo{})
	if err != nil {
		t.Fatal(err)
	}
	forwarded.Now = s.Cluster.Clock.Now
	edge := s.Cluster.Serve(webtest.WithEmail(box), webtest.WithPersons, func(c *frontend.Config) {
		c.Payments = forwarded
		c.PaymentFrontends = forwarded
	})
	for status, billing := range map[int]*organizer.Billing{
		http.StatusOK:        nil,
		http.StatusForbidden: {Name: "Hill School", Address: "1 Hill Road"},
	} {
		b := webtest.NewBrowser(t)
		h := b.Hold(s, webtest.BestSeats(1))
		money.Pay(b.Checkout(s, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Billing: billing}).ClientSecret, "pm_card_visa")
		path := "/o/" + b.Confirm(s, h).WantPayment("sold").Order + "/receipts.pdf"
		b.Get(s, path).Want(http.StatusOK)
		b.Get(edge, path).Want(status)
	}
}

func TestStaffFindAnOpenBankTransfer(t *testing.T) {
	b := newTransferBuyer(t)
	path, reference := b.choose("ann@example.org")
	find := func(text string) []organizer.FoundPayment {
		return webtest.StaffCall(b.FullShop, organizer.FindOrders, organizer.FindRequest{Query: text}).OpenPayments
	}
	if found := find("ann@example.org"); len(found) > 0 {
		t.Errorf("before its address is confirmed, the search finds %+v", found)
	}
	b.confirm(path, reference)
	for _, text := range []string{"ann", "ann@example.org", strings.ToLower(reference[:4] + " " + reference[4:])} {
		if found := find(text); len(found) != 1 || found[0].Kind != "bank_transfer" || found[0].Name != "Ann" || found[0].Reference != reference {
			t.Errorf("%q finds %+v", text, found)
		}
	}
	b.record(reference, 60_00)
	paid := webtest.StaffCall(b.FullShop, organizer.FindOrders, organizer.FindRequest{Query: reference})
	if len(paid.Items) != 1 || len(paid.OpenPayments) > 0 {
		t.Errorf("after the payment, the search finds %d orders and %d transfers", len(paid.Items), len(paid.OpenPayments))
	}
}
