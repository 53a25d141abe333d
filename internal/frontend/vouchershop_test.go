package frontend_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

const (
	voucherShopPage    = "/e/acme-vouchers"
	voucherCodePattern = `((?:[A-Z0-9]{4}-){3}[A-Z0-9]{4})`
	unusableVoucher    = "This code cannot be used"
)

// giftShop is a shop whose owner has set up vouchers of 25 and 50 euros in the dashboard.
type giftShop struct {
	*webtest.FullShop
	vouchers holdfast.EventRef
}

// newGiftShop takes further lines of the show's file.
func newGiftShop(t *testing.T, more ...string) giftShop {
	s := giftShop{FullShop: webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees+strings.Join(more, "\n"))}
	s.Owner.Get(s.Frontend, "/dashboard/vouchers").Want(200).WantText("VAT may be due at once")
	s.staffForm("/dashboard/vouchers", url.Values{"action": {"setup"}, "currency": {"EUR"}, "amounts": {"50, 25"}, "any_amount": {"on"},
		"valid_months": {"36"}, "time_zone": {"Europe/Berlin"}}).Want(303)
	first, err := s.Cluster.Client.Event(t.Context(), s.Dates[0])
	must(t, err)
	s.vouchers, err = voucher.ShopFor(t.Context(), s.Cluster.Client, &first.Spec)
	must(t, err)
	webtest.Until(t, "the shop links to the vouchers", func() bool { return webtest.NewBrowser(t).Get(s.Frontend, "/").Has(voucherShopPage) })
	return s
}

func (s giftShop) staffForm(action string, fields url.Values) webtest.Response {
	return s.Owner.Form(s.Frontend, "/dashboard/vouchers", action, fields)
}

// buyFifty returns the path of the order's page.
func (s giftShop) buyFifty(b *webtest.Browser) (order holdfast.OrderID, link string) {
	h := b.API(s.Frontend, "POST", "/api/v1/events/acme-vouchers/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: 1, Count: 1}}).Want(201).Hold()
	c := b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann"})
	s.Bank.Pay(c.ClientSecret, "pm_card_visa")
	id := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	b.AwaitOrder(s.Frontend, id, "paid")
	return webtest.MustOrder(s.T, id), s.Link(id)
}

func (s giftShop) balance(site *webtest.Frontend, code string) webtest.Response {
	return webtest.NewBrowser(s.T).Form(site, voucherShopPage, voucherShopPage+"/balance", url.Values{"voucher": {code}})
}

func (s giftShop) send(c command.Command) {
	must(s.T, conn.Of(s.Cluster.Client).Send(s.T.Context(), s.vouchers, c))
}

func TestAVoucherIsSoldCheckedReplacedAndPaidOut(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	b := webtest.NewBrowser(t)
	b.Get(s.Frontend, voucherShopPage).Want(200).WantText("It is valid for 36 months.")
	b.Get(s.Frontend, voucherShopPage+"/seats").Want(200).WantText("Choose a voucher", "Voucher for €50.00", "an amount of your choice")
	order, link := s.buyFifty(b)
	page := b.Get(s.Frontend, link).Want(200).WantText("Your vouchers", "Valid until")
	page.WantNoText("at the door", "QR code", "your tickets")
	code := page.Find(voucherCodePattern)
	emails, _ := s.Settle()
	sent := webtest.WantEmail(t, emails, holdfast.NotificationPaid, code, "€50.00")
	if !strings.HasPrefix(sent.TicketsName, "voucher-") || strings.Contains(strings.ToLower(sent.Message.Subject+sent.Message.Text), "your tickets") {
		t.Errorf("the email has the file %q, and says %s\n%s", sent.TicketsName, sent.Message.Subject, sent.Message.Text)
	}

	s.send(&command.ChargeVoucher{Order: order, Ticket: 1, Use: holdfast.VoucherUseID{1}, AmountMinor: 1800, Settle: true})
	edge := s.Cluster.ServeEdge(checkout.ProviderInfo{}, s.URL)
	for _, site := range []*webtest.Frontend{s.Frontend, edge} {
		s.balance(site, strings.ToLower(strings.ReplaceAll(code, "-", " "))).Want(200).WantText("Your balance is €32.00.").WantNoText(code)
		s.balance(site, "3333-3333-3333-3333").Want(422).WantText(unusableVoucher)
		b.Get(site, link).Want(200).WantText(code, "€32.00")
	}

	s.staffForm("/dashboard/vouchers", url.Values{"voucher": {code}}).Want(200).WantText("Can be spent", "Spent", "Exempt its card").WantNoText(code)
	action := organizer.OrderAction{Event: s.vouchers.Name, Order: order.String()}
	changed := webtest.StaffCall(s.FullShop, organizer.ChangeVoucher,
		organizer.VoucherChange{OrderAction: action, Number: "1", ReplaceCode: true, ExemptCard: true})
	if changed.HasCard || changed.BalanceMinor != 3200 {
		t.Errorf("after the change: %+v", changed)
	}
	s.balance(s.Frontend, code).Want(422).WantText(unusableVoucher)
	newCode := b.Get(s.Frontend, link).Find(voucherCodePattern)
	emails, _ = s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationVoucherReplaced, newCode, "€32.00")
	s.balance(s.Frontend, newCode).Want(200)
	s.Dashboard(order.String()).WantText("Balance: €32.00")

	webtest.StaffCall(s.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: action, All: true})
	emails, _ = s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationRefunded, "€32.00", "Refunded vouchers are no longer valid")
	s.balance(s.Frontend, newCode).Want(422).WantText(unusableVoucher)
	for _, path := range []string{"/sell", "/orders", "/sell/cash-report", "/edit/prices", "/edit/details", "/edit/publish", "/controls"} {
		webtest.Until(t, "the rate limit allows "+path, func() bool {
			page = s.Owner.Get(s.Frontend, "/dashboard/events/acme-vouchers"+path)
			return page.Status != 429
		})
		page.Want(200)
	}
}

func TestVouchersAreALiabilityAndNoRevenue(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	s.buyFifty(webtest.NewBrowser(t))
	for _, by := range []string{"cash", "complimentary"} {
		webtest.StaffCall(s.FullShop, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: s.vouchers.Name},
			Selection: organizer.Selection{General: 1, Section: "Voucher for €25.00"}, By: by})
	}

	// In Berlin it may be next year already.
	year := time.Now().UTC().Format("2006")
	byMethod := map[string]int64{}
	var issuedMinor int64
	for _, period := range []string{year, time.Now().UTC().AddDate(1, 0, 0).Format("2006")} {
		for _, month := range webtest.StaffCall(s.FullShop, organizer.GetLedger, organizer.LedgerRequest{Period: period}).Months {
			for _, total := range month.Totals {
				byMethod[total.By] += total.BalanceMinor
				if total.GrossMinor != 0 || total.NetMinor != 0 || total.VouchersMinor != total.BalanceMinor {
					t.Errorf("the ledger has %+v", total)
				}
			}
		}
		for _, month := range webtest.StaffCall(s.FullShop, organizer.GetVoucherReport, organizer.VoucherReportRequest{Period: period}).Items {
			issuedMinor += month.IssuedMinor
		}
	}
	if byMethod["payment"] != 5000 || byMethod["cash"] != 2500 || issuedMinor != 10000 {
		t.Errorf("the methods have gained %v, and %d are issued", byMethod, issuedMinor)
	}
	if days := webtest.StaffCall(s.FullShop, organizer.GetDailySales, organizer.DailySalesRequest{}).Days; len(days) > 0 {
		t.Errorf("the daily sales are %+v", days)
	}
	s.Owner.Get(s.Frontend, "/dashboard/").Want(200).WantNoText("acme-vouchers")
	s.staffForm("/dashboard/vouchers", url.Values{"action": {"setup"}, "currency": {"eur"}, "amounts": {"10"}, "time_zone": {"UTC"}}).
		Want(422).WantText("already")
}

func TestCreditIsEmailedLikeAVoucher(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	address, err := email.Parse("bob@example.org")
	must(t, err)
	refunded := holdfast.OrderID{1}
	order := holdfast.CreditOrderID(s.vouchers.ID, refunded, 1)
	buyer, err := s.Vault.Encrypt(t.Context(), s.vouchers.ID, order.Hold(), person.Person{Email: address, Language: "de"})
	must(t, err)
	s.send(&command.IssueCredit{Refunded: refunded, Refund: 1, Amount: holdfast.Money{AmountMinor: 1230, Currency: "eur"}, Person: buyer,
		EmailHash: s.Vault.EmailHash("acme", address)})
	page := webtest.NewBrowser(t).Get(s.Frontend, s.Link(order.String())).Want(200).WantText("Store credit", "€12.30")
	page.WantNoText("Voucher for")
	emails, _ := s.Settle()
	sent := webtest.WantEmail(t, emails, holdfast.NotificationPaid, "Guthaben", page.Find(voucherCodePattern))
	if strings.Contains(sent.Message.Text, "Gift vouchers") {
		t.Errorf("the email is partly in English:\n%s", sent.Message.Text)
	}

	signInTo(s.FullShop, "bob@example.org").Get(s.Frontend, "/find").Want(200).
		WantText("Vouchers and credit", "€12.30", page.Find(voucherCodePattern))
}

// signInTo returns a browser that is signed in to My tickets. It drops other emails.
func signInTo(s *webtest.FullShop, address string) *webtest.Browser {
	s.T.Helper()
	s.Settle()
	b := webtest.NewBrowser(s.T)
	b.Form(s.Frontend, "/find", "/find", url.Values{"email": {address}}).Want(200)
	var emails []webtest.SentEmail
	webtest.Until(s.T, "the code is emailed", func() bool {
		emails, _ = s.Settle()
		return len(emails) > 0
	})
	b.Form(s.Frontend, "/find", "/find", url.Values{"action": {"code"}, "code": {webtest.CodeIn(emails[0].Message.Text)}}).Want(303)
	return b
}

func TestAnOperatorFindsTheVouchersOfAllOrganizations(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	order, _ := s.buyFifty(webtest.NewBrowser(t))
	office := operation.New(operation.Config{DataClient: s.Cluster.Client})
	defer office.Close()
	for organization, want := range map[string]int{"": 1, "acme": 1, "bolt": 0} {
		shops, err := organizer.ListVoucherShops.Call(t.Context(), office.AsOperator(organization), organizer.None{})
		must(t, err)
		search := organizer.VoucherSearch{Voucher: s.Order(order.String()).Code.String() + "-1"}
		if _, err = organizer.FindVoucher.Call(t.Context(), office.AsOperator(organization), search); len(shops.Items) != want || (err == nil) != (want == 1) {
			t.Errorf("an operator of %q finds %d shops, and the voucher with the error %v", organization, len(shops.Items), err)
		}
	}
}

func TestAVoucherShopSpeaksTheBuyersLanguageAndAsksForNoPromoCode(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	b := webtest.NewBrowser(t)
	b.Header.Set("Accept-Language", "de")
	b.Get(s.Frontend, "/").WantText(voucherShopPage).WantNoText("Gift vouchers")
	b.API(s.Frontend, "POST", "/api/v1/events/acme-vouchers/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: 1, Count: 1}}).Want(201)
	for _, path := range []string{"/seats", "/checkout"} {
		b.Get(s.Frontend, voucherShopPage+path).Want(200).WantText("Gutschein über 50,00").WantNoText("Gift vouchers", "Voucher for", `id="promo"`)
	}
}

func TestAVoucherShopFindsItsSeller(t *testing.T) {
	t.Parallel()
	for seller, want := range map[string]string{"": "acme", "seller: {name: Acme Ltd, address: 1 High Street}\n": "Acme Ltd"} {
		s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithFees+seller)
		for range 2 { // a repeat changes nothing
			webtest.StaffCall(s, organizer.SetUpVouchers, organizer.VoucherShopRequest{Currency: "eur", TimeZone: "UTC", Amounts: []string{"25"}})
		}
		e, err := s.Cluster.Client.Event(t.Context(), client.Named("acme-vouchers"))
		must(t, err)
		if e.Spec.Seller.Name != want {
			t.Errorf("the seller is %+v, want %s", e.Spec.Seller, want)
		}
	}
}

func TestVoucherCodesCannotBeGuessedForLong(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	for range 2 * codecheck.WrongCodesPerHour {
		if s.balance(s.Frontend, "3333-3333-3333-3333").Status == 429 {
			return
		}
	}
	t.Error("every attempt was answered")
}
