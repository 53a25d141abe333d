package frontend_test

import (
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

const (
	transferRules = `checkout: {mode: test, account: acct_sandbox, bank_transfer: true}
seller: {name: Hall Ltd, pay_to: IBAN DE02120300000000202051}
`
	transferCheckout = "/e/first/checkout"
)

// A transferBuyer holds two tickets for 60.00.
type transferBuyer struct {
	*webtest.FullShop
	browser *webtest.Browser
	hold    shop.HoldResponse
}

func newTransferBuyer(t *testing.T) transferBuyer {
	t.Parallel()
	b := transferBuyer{FullShop: webtest.NewFullShop(t, webtest.TwoDatesFile+transferRules), browser: webtest.NewBrowser(t)}
	if _, err := conn.Of(b.Cluster.Client).SubmitToShard(t.Context(), b.Cluster.Event.Shard, &command.Subscribe{Emails: true}); err != nil {
		t.Fatal(err)
	}
	section := slices.IndexFunc(b.CachedEvent().Spec().Sections, func(s eventspec.Section) bool { return s.Name == "Good" })
	b.hold = b.browser.API(b.Frontend, "POST", "/api/v1/events/first/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: section, Count: 2}}).Want(201).Hold()
	return b
}

func (b transferBuyer) nextEmail(reason holdfast.NotificationReason, texts ...string) mail.Message {
	b.T.Helper()
	emails, _ := b.Settle()
	if len(emails) != 1 {
		b.T.Fatalf("%d emails, want one about %s", len(emails), reason)
	}
	return webtest.WantEmail(b.T, emails, reason, texts...).Message
}

var transferLink = regexp.MustCompile(`(/e/first/checkout\?t=[\w-]+)&r=(RF\d{12})`)

// choose submits the checkout's form, and returns the two parts of the emailed link.
func (b transferBuyer) choose(address string) (path, reference string) {
	b.T.Helper()
	b.browser.FormAndBack(b.Frontend, transferCheckout, url.Values{"action": {"transfer"}, "name": {"Ann"}, "email": {address}}).
		WantText("Check your email", address).WantNoText("DE02", `value="RF`)
	email := b.nextEmail(holdfast.NotificationPaymentLink, "Please confirm your address")
	match := transferLink.FindStringSubmatch(email.Text)
	if match == nil || email.To.Email.String() != address || strings.Contains(email.Text, "DE02") {
		b.T.Fatalf("%s gets %s", email.To.Email, email.Text)
	}
	return match[1], match[2]
}

// confirm follows the link on another device, and returns that.
func (b transferBuyer) confirm(path, reference string) *webtest.Browser {
	b.T.Helper()
	phone := webtest.NewBrowser(b.T)
	phone.Form(b.Frontend, path+"&r="+reference, path, url.Values{"action": {"confirm"}, "r": {reference}}).WantRedirect(path)
	b.nextEmail(holdfast.NotificationPaymentLink, "Hall Ltd", "DE02 1203 0000 0000 2020 51", reference, "€60.00")
	return phone
}

func (b transferBuyer) record(reference string, minor int64) organizer.BankTransfer {
	b.T.Helper()
	return webtest.StaffCall(b.FullShop, organizer.RecordBankTransfer, organizer.TransferPayment{
		EventAction: organizer.EventAction{Event: "first"}, Reference: reference, AmountMinor: &minor, EvenIfPaid: true})
}

// sendReminder makes the only effect in the outbox due, and waits until it is done.
func (b transferBuyer) sendReminder() {
	c := conn.Of(b.Cluster.Client)
	for e, err := range c.Effects(b.T.Context(), b.Cluster.Event.Shard) {
		if err == nil {
			err = c.Send(b.T.Context(), b.Cluster.Event, &command.RetryEffect{Effect: e.ID})
		}
		if err != nil {
			b.T.Fatal(err)
		}
	}
	webtest.Until(b.T, "the reminder is sent", func() bool {
		for _, err := range c.Effects(b.T.Context(), b.Cluster.Event.Shard) {
			if err != nil {
				b.T.Fatal(err)
			}
			return false
		}
		return true
	})
}

func TestBankTransferFromCheckoutToTickets(t *testing.T) {
	b := newTransferBuyer(t)
	b.browser.Get(b.Frontend, transferCheckout).WantText("Pay by bank transfer")
	path, mistyped := b.choose("ann@example.com")
	b.browser.FormAndBack(b.Frontend, transferCheckout, url.Values{"action": {"back"}}).WantText("Contact details")
	_, reference := b.choose("ann@example.org")
	webtest.NewBrowser(t).Get(b.Frontend, path+"&r="+mistyped).WantText("Check your email").WantNoText(reference, "ann@")
	image := strings.Replace(path, "?", "/transfer.png?", 1)
	b.browser.Get(b.Frontend, image).Want(404)

	phone := b.confirm(path, reference)
	phone.Get(b.Frontend, image).Want(200).WantText("PNG")
	b.browser.Get(b.Frontend, transferCheckout).WantText("Hall Ltd", reference, "QR code for your banking app", "Pay online instead")
	const list = "/dashboard/events/first/sell/bank-transfers"
	b.Owner.Get(b.Frontend, list).WantText(reference, "ann@example.org")
	b.Owner.Get(b.Frontend, list+"?reference=RF1").WantText("Look for a typo")

	b.sendReminder()
	b.nextEmail(holdfast.NotificationBankTransferReminder, reference, "you need do nothing more")

	b.Owner.Form(b.Frontend, list, list, url.Values{"reference": {strings.ToLower(reference)}, "amount": {"20,00"}, "due": {"6000"}})
	b.nextEmail(holdfast.NotificationPaymentLink, "Please transfer the rest", "€40.00")
	phone.Get(b.Frontend, path).WantText("€40.00").WantNoText("Pay online instead")
	order := b.record(reference, 40_00).Order
	b.nextEmail(holdfast.NotificationPaid, "Your tickets are ready")
	phone.Get(b.Frontend, path).WantText("Paid. Thank you!").WantNoText("/o/")
	tickets := html.UnescapeString(b.browser.Get(b.Frontend, path).Find(`href="(/o/[^"]*)">View my tickets`))
	b.browser.Get(b.Frontend, tickets).WantText("Your tickets", "QR code of the ticket").WantNoText("not paid")
	b.Dashboard(order).WantText("Bank transfer")
	b.Owner.Get(b.Frontend, list+"?reference="+reference).WantText("Open the order")
}

func TestBankTransferSwitchesToACard(t *testing.T) {
	b := newTransferBuyer(t)
	path, reference := b.choose("ann@example.org")
	phone := b.confirm(path, reference)
	phone.Get(b.Frontend, path+"&by=card").WantText("only if you have not sent your bank transfer").WantNoText("Pay by bank transfer")
	_, token, _ := strings.Cut(path, "?")
	api := "/api/v1/holds/" + b.hold.ID
	var begun checkouthttp.CheckoutResponse
	phone.API(b.Frontend, "POST", api+"/checkout?"+token, checkouthttp.CheckoutRequest{Name: "Ann", Email: "ann@example.org"}).Want(200).Into(&begun)
	b.Bank.Pay(begun.ClientSecret, "pm_card_visa")
	phone.API(b.Frontend, "POST", api+"/confirm?"+token, nil).WantPayment("sold")
	b.nextEmail(holdfast.NotificationPaid)
	phone.Get(b.Frontend, path+"&by=card").WantText("Paid. Thank you!")
}

func TestMoneyForACancelledBankTransferIsRefunded(t *testing.T) {
	b := newTransferBuyer(t)
	b.browser.RequestCheckout(b.Frontend, b.hold, checkouthttp.CheckoutRequest{Name: "Ann", Email: "ann@example.org", Method: "transfer"}).
		Want(200).WantText(`"awaits_confirmation":true`)
	match := transferLink.FindStringSubmatch(b.nextEmail(holdfast.NotificationPaymentLink).Text)
	phone := b.confirm(match[1], match[2])
	phone.FormAndBack(b.Frontend, match[1], url.Values{"action": {"cancel"}}).WantText("Your reservation has ended")
	b.nextEmail(holdfast.NotificationPaymentLinkCancelled, "Please do not transfer any money")

	order := b.record(match[2], 60_00).Order
	if text := b.nextEmail(holdfast.NotificationCancelled, "You have no tickets from it", "€60.00").Text; strings.Contains(text, "not charged") {
		t.Errorf("the email says %s", text)
	}
	phone.Get(b.Frontend, b.Link(order)).WantText("€60.00").WantNoText("You were not charged", "QR code of the ticket")
	b.Dashboard(order).WantText("Manual refund due")
}

func TestErasureFindsTheBuyerOfAnEndedBankTransfer(t *testing.T) {
	b := newTransferBuyer(t)
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference).FormAndBack(b.Frontend, path, url.Values{"action": {"cancel"}})
	b.Settle()
	search := organizer.BankTransferSearch{EventRef: organizer.EventRef{Event: "first"}, Reference: reference}
	if got := webtest.StaffCall(b.FullShop, organizer.ListBankTransfers, search).Items[0].Email; got != "ann@example.org" {
		t.Fatalf("staff see %q", got)
	}
	order := b.Buy(webtest.NewBrowser(t), 1, "ann@example.org")
	webtest.StaffCall(b.FullShop, organizer.EraseBuyer, organizer.OrderRef{Event: "first", Order: order})
	if got := webtest.StaffCall(b.FullShop, organizer.ListBankTransfers, search).Items[0].Email; got != "" {
		t.Errorf("staff still see %q", got)
	}
}
