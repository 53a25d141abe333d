package frontend_test

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// In a giftShop, one of the best seats costs 53.50, and two cost 105.00.

const firstCheckout = "/e/first/checkout"

// newCode returns the code of a new voucher of 50.00.
func (s giftShop) newCode() string {
	b := webtest.NewBrowser(s.T)
	_, link := s.buyFifty(b)
	s.Settle()
	return b.Get(s.Frontend, link).Find(voucherCodePattern)
}

func (s giftShop) holdBest(b *webtest.Browser, count int) shop.HoldResponse {
	return b.API(s.Frontend, "POST", "/api/v1/events/first/holds", webtest.BestSeats(count)).Want(201).Hold()
}

func addVoucher(b *webtest.Browser, site *webtest.Frontend, hold, code string) webtest.Response {
	return b.API(site, "POST", "/api/v1/holds/"+hold+"/vouchers", checkouthttp.VoucherRequest{Code: code})
}

func wantLeftToPay(t *testing.T, answer webtest.Response, minor int64) ordersummary.Bill {
	t.Helper()
	var out checkouthttp.VouchersResponse
	answer.Want(200).Into(&out)
	if out.Quote.Total.AmountMinor != minor {
		t.Fatalf("the quote is %+v, want %d left to pay", out.Quote, minor)
	}
	return out.Quote
}

func (s giftShop) wantBalance(code string, minor int64) {
	s.T.Helper()
	s.Settle()
	if v := webtest.StaffCall(s.FullShop, organizer.FindVoucher, organizer.VoucherSearch{Voucher: code}); v.BalanceMinor != minor || v.ReservedMinor != 0 {
		s.T.Errorf("the voucher has %+v, want %d", v.VoucherBalance, minor)
	}
}

// wantCredit expects one email to Ann with the code of credit.
func (s giftShop) wantCredit(emails []webtest.SentEmail, minor int64) {
	s.T.Helper()
	var codes []string
	for _, e := range emails {
		if e.Event.ID == s.vouchers.ID && e.To.Email.String() == webtest.AnnsDetails.Email {
			codes = append(codes, regexp.MustCompile(voucherCodePattern).FindString(e.Message.Text))
		}
	}
	if len(codes) != 1 {
		s.T.Fatalf("%d emails have credit, want 1", len(codes))
	}
	s.wantBalance(codes[0], minor)
}

func TestAVoucherAndACardPayTogether(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	code := s.newCode()
	b := webtest.NewBrowser(t)
	h := s.holdBest(b, 2)
	b.Checkout(s.Frontend, h, webtest.AnnsDetails) // the voucher cancels this payment
	wantLeftToPay(t, addVoucher(b, s.Frontend, h.ID, strings.ToLower(code)), 5500)
	other := webtest.NewBrowser(t)
	addVoucher(other, s.Frontend, s.holdBest(other, 1).ID, code).WantError(409, "voucher_unusable")
	addVoucher(other, s.Frontend, h.ID, code).Want(403)

	c := b.Checkout(s.Frontend, h, webtest.AnnsDetails)
	wantLeftToPay(t, addVoucher(b, s.Frontend, h.ID, code), 5500) // a late copy cancels nothing
	b.Get(s.Frontend, firstCheckout).Want(200).WantText("Left to pay", `data-amount="5500"`, `data-capture="automatic"`).WantNoText(code)
	s.Bank.Pay(c.ClientSecret, "pm_card_visa")
	order := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	paid, err := s.Bank.Provider.Fetch(t.Context(), payment.Ref(s.Order(order).Payment))
	if err != nil || paid.Amount.AmountMinor != 5500 || paid.Status != payment.StatusCaptured {
		t.Fatalf("the provider has %+v, %v", paid, err)
	}
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationPaid, "Total: €105.00", "Paid by gift voucher: €50.00")
	s.wantBalance(code, 0)
	if by := fmt.Sprint(s.Show(order).PaidBy); by != "[voucher payment]" {
		t.Errorf("it is paid by %s", by)
	}

	preview := webtest.StaffCall(s.FullShop, organizer.PreviewCancellation, organizer.Cancellation{EventAction: organizer.EventAction{Event: "first"}})
	if preview.Refund.AmountMinor != 5500 || preview.Credit == nil || preview.Credit.AmountMinor != 5000 {
		t.Errorf("a cancellation would refund %v, and give %v as credit", preview.Refund, preview.Credit)
	}

	webtest.StaffCall(s.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: s.Action(order), AmountMinor: new(int64(6500))})
	emails, _ = s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationRefunded, "€55.00", "€10.00 as credit")
	s.wantCredit(emails, 1000)
	b.API(s.Frontend, "GET", "/api/v1/orders/"+order+"/purchase", nil).Want(200)
	b.Get(s.Frontend, s.Link(order)).Want(200).WantText("Gift voucher", "Online payment", "Refund as credit")
	credit := s.Dashboard(order).WantText("Open the voucher").Find(`href="([^"]+)">Open the credit`)
	s.Owner.Get(s.Frontend, credit).Want(200)
	s.WantReconciled(s.Dates[0])
}

func TestVouchersPayForEverythingWithoutScripts(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	first := s.newCode()
	second := s.newCode()
	b := webtest.NewBrowser(t)
	s.holdBest(b, 1)
	b.Get(s.Frontend, firstCheckout).WantText("Have a gift voucher")
	b.Form(s.Frontend, firstCheckout, firstCheckout, url.Values{"action": {"voucher"}, "voucher": {"3333"}}).Want(200).
		WantText(unusableVoucher, `value="3333"`)
	details := url.Values{"email": {"ann@example.org"}, "name": {"Ann"}, "action": {"pay"}, "voucher": {first}, "total": {"5350"}}
	remove := b.FormAndBack(s.Frontend, firstCheckout, details).WantText("€3.50", "This uses it up.", `value="Ann"`).Find(`value="(voucher:[^"]+)"`)
	b.FormAndBack(s.Frontend, firstCheckout, url.Values{"action": {remove}}).WantNoText("Left to pay")
	b.FormAndBack(s.Frontend, firstCheckout, url.Values{"action": {"voucher"}, "voucher": {first}})
	b.FormAndBack(s.Frontend, firstCheckout, url.Values{"action": {"voucher"}, "voucher": {second}}).
		WantText("€46.50 stays on it.", "Pay by voucher", "I need an invoice").WantNoText("Add another gift voucher")
	b.Get(s.Frontend, firstCheckout, "Accept-Language", "de").WantText("Noch zu zahlen")

	details.Del("voucher")
	details.Set("total", "0")
	b.Form(s.Frontend, firstCheckout, firstCheckout, details).Want(303)
	_, hooks := s.Settle()
	if len(hooks) != 1 || hooks[0].Data.Order.Kind != "voucher" {
		t.Errorf("the webhooks are %+v", hooks)
	}
	s.wantBalance(first, 0)
	s.wantBalance(second, 4650)
}

func TestAnEdgeFrontendAndAPaymentLinkTakeVouchers(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	code := s.newCode()
	link := webtest.StaffCall(s.FullShop, organizer.SendPaymentLink, organizer.PaymentLinkRequest{
		EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{General: 1, Section: "Good"}, Reference: "PO 7"})
	_, token, _ := strings.Cut(link.URL, "?")
	edge := s.Cluster.ServeEdge(checkout.ProviderInfo{}, s.URL)
	b := webtest.NewBrowser(t)
	path := "/api/v1/holds/" + link.Hold
	add := func(code string) webtest.Response {
		return b.API(edge, "POST", path+"/vouchers?"+token, checkouthttp.VoucherRequest{Code: code})
	}
	add("3333-3333-3333-3333").WantError(409, "voucher_unusable")
	id := wantLeftToPay(t, add(code), 0).Vouchers[0].ID
	wantLeftToPay(t, b.API(edge, "DELETE", path+"/vouchers/"+id+"?"+token, nil), 3350)
	wantLeftToPay(t, add(code), 0)
	b.Get(s.Frontend, pathOfLink(link)).Want(200).WantText("Pay by voucher")
	b.API(s.Frontend, "POST", path+"/checkout?"+token, webtest.AnnsDetails).Want(200)
	s.wantBalance(code, 1650)
}

func TestGuessingVoucherCodesIsLimited(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	code := s.newCode()
	b := webtest.NewBrowser(t)
	h := s.holdBest(b, 1)
	for range 2 * codecheck.WrongCodesPerHour {
		if addVoucher(b, s.Frontend, h.ID, "3333-3333-3333-3333").Status == 429 {
			addVoucher(b, s.Frontend, h.ID, code).Want(429)
			return
		}
	}
	t.Error("every guess was answered")
}

func TestTheBoxOfficeTakesVouchers(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	code := s.newCode()
	sale := organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{General: 1, Section: "Good"},
		By: "voucher"}
	if _, err := organizer.Sell.Call(t.Context(), s.Staff, sale); err == nil {
		t.Fatal("a sale by voucher needs none")
	}
	sale.Vouchers = []string{code}
	sale.IdempotencyKey = "once"
	for range 2 {
		if o := webtest.StaffCall(s.FullShop, organizer.Sell, sale); o.Kind != "voucher" {
			t.Errorf("the sale is of the kind %s", o.Kind)
		}
	}
	s.wantBalance(code, 1650)

	const till = "/dashboard/events/first/sell"
	hold := webtest.StaffCall(s.FullShop, organizer.HoldAtBoxOffice,
		organizer.BoxOfficeHoldRequest{EventAction: organizer.EventAction{Event: "first"}, Selection: sale.Selection}).Hold
	s.staffForm(till, url.Values{"hold": {hold}, "voucher": {"3333"}}).WantText("cannot be used")
	s.staffForm(till, url.Values{"hold": {hold}, "voucher": {code}}).Want(303)
	s.Owner.Get(s.Frontend, till+"?hold="+hold).WantText("Left to pay", `name="due" value="1700"`).WantNoText(code)
	cash := url.Values{"hold": {hold}, "by": {"cash"}, "total": {"3350"}, "due": {"1000"}, "cash": {"20"}}
	s.staffForm(till+"/complete", cash).WantText("17.00 is left to pay")
	cash.Set("due", "1700")
	s.Owner.Get(s.Frontend, s.staffForm(till+"/complete", cash).Want(303).Header.Get("Location")).WantText("Change €3.00", "Voucher, Cash")
	s.wantBalance(code, 0)

	sale = organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{Best: 2}, By: "invoice",
		Vouchers: []string{s.newCode()}}
	invoice := webtest.StaffCall(s.FullShop, organizer.Sell, sale)
	if invoice.DueMinor != 5500 {
		t.Errorf("%d of the invoice is due", invoice.DueMinor)
	}
	taken := map[string]int64{}
	day := s.Order(invoice.Order).SoldAt.UTC()
	for _, at := range []time.Time{day.AddDate(0, 0, -1), day} { // midnight may have passed
		for _, total := range webtest.StaffCall(s.FullShop, organizer.GetCashReport, organizer.CashReportRequest{Day: at.Format(time.DateOnly)}).Totals {
			taken[total.By] += total.SoldMinor
		}
	}
	if got := fmt.Sprint(taken); got != "map[cash:1700 invoice:5500 voucher:10000]" {
		t.Errorf("the cash report has %s", got)
	}
}

func TestBuyersChooseCreditAfterACancellation(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	ann := webtest.NewBrowser(t)
	bob := webtest.NewBrowser(t)
	anns := s.Buy(ann, 1, webtest.AnnsDetails.Email)
	bobs := s.Buy(bob, 1, "bob@example.org")
	s.Settle()
	cancellation := organizer.Cancellation{EventAction: organizer.EventAction{Event: "first"}, CreditDays: 7, Confirm: true}
	if preview := fmt.Sprint(webtest.StaffCall(s.FullShop, organizer.PreviewCancellation, cancellation)); !strings.Contains(preview, "take it as credit") {
		t.Errorf("the preview is %s", preview)
	}
	webtest.StaffCall(s.FullShop, organizer.CancelEvent, cancellation)
	webtest.Until(t, "the refunds wait", func() bool { return len(s.Order(anns).Refunds)+len(s.Order(bobs).Refunds) == 2 })

	link := s.Link(anns)
	stranger := webtest.NewBrowser(t)
	action := strings.Replace(link, "?", "/credit?", 1)
	stranger.Form(s.Frontend, link, action, url.Values{"choice": {"credit"}}).Want(303)
	ann.Get(s.Frontend, link).WantText("Would you prefer credit?", "€33.50", "Refund my money now")
	ann.Form(s.Frontend, link, action, url.Values{"choice": {"credit"}}).Want(303)
	bob.API(s.Frontend, "DELETE", "/api/v1/orders/"+bobs+"/credit", nil).Want(204)
	emails, _ := s.Settle()
	s.wantCredit(emails, 3350)
	ann.Get(s.Frontend, link).WantText("€33.50 as credit").WantNoText("Would you prefer credit?")
	bob.API(s.Frontend, "POST", "/api/v1/orders/"+bobs+"/credit", nil).WantError(409, "credit_unavailable")
	if r := s.Order(bobs).Refunds[0]; r.State != holdfast.RefundIsPaid || r.Method != holdfast.Online {
		t.Errorf("the other refund is %+v", r)
	}
	s.WantReconciled(s.Dates[0])
}

func TestStaffAndReturnsGiveCredit(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 2, webtest.AnnsDetails.Email)
	s.Settle()
	s.Dashboard(order).WantText(`value="credit"`)
	refund := "/dashboard/events/first/orders/" + order + "/refund"
	form := url.Values{"amount": {"5.00"}, "by": {"credit"}}
	s.staffForm(refund+"/preview", form).Want(200).WantText("€5.00 as credit")
	form.Set("expected", "500")
	form.Set("key", "once")
	s.staffForm(refund, form).Want(303)
	emails, _ := s.Settle()
	s.wantCredit(emails, 500)

	webtest.StaffCall(s.FullShop, organizer.PostponeEvent,
		organizer.Postponement{EventAction: organizer.EventAction{Event: "first"}, Starts: "2091-06-02 20:00", Confirm: true})
	s.Settle()
	link := s.Link(order)
	b.Get(s.Frontend, link).WantText(`name="as_credit"`)
	b.Form(s.Frontend, link, strings.Replace(link, "?", "/return?", 1), url.Values{"as_credit": {"true"}}).Want(303)
	emails, _ = s.Settle()
	s.wantCredit(emails, 6000)
}

func TestCreditFollowsACorrectedAddress(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t)
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 2, "ann@example.org")
	s.Settle()
	var credits []string
	for number := range uint16(2) {
		webtest.StaffCall(s.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: s.Action(order), AmountMinor: new(int64(500)), AsCredit: true})
		s.Settle()
		credits = append(credits, holdfast.CreditOrderID(s.vouchers.ID, webtest.MustOrder(t, order), number+1).String())
	}
	correct := func(order, address string) {
		webtest.StaffCall(s.FullShop, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(order), Email: address})
	}
	correct(credits[1], "friend@example.org")
	s.Settle()
	movesTo := func(address string, change func()) {
		t.Helper()
		link := s.Link(credits[0])
		code := webtest.NewBrowser(t).Get(s.Frontend, link).Find(voucherCodePattern)
		change()
		emails, _ := s.Settle()
		emails = slices.DeleteFunc(emails, func(e webtest.SentEmail) bool { return e.Event.ID != s.vouchers.ID || e.To.Email.String() != address })
		if len(emails) != 1 {
			t.Fatalf("%s gets %d emails with credit, want 1", address, len(emails))
		}
		s.wantBalance(regexp.MustCompile(voucherCodePattern).FindString(emails[0].Message.Text), 500)
		s.balance(s.Frontend, code).Want(422)
		webtest.NewBrowser(t).Get(s.Frontend, link).Want(410)
	}

	movesTo("anna@example.org", func() {
		b.Form(s.Frontend, "/o/"+order, "/o/"+order+"/email", url.Values{"email": {"anna@example.org"}}).Want(303)
	})
	movesTo("anne@example.org", func() {
		correct(order, "anne@example.org")
		correct(order, "anne@example.org")
	})
	movesTo("annie@example.org", func() { // after a correction that was cut short
		for _, id := range []string{order, credits[0]} {
			o := s.Order(id)
			_, err := s.Vault.ChangeEmail(t.Context(), s.Cluster.Client, o.Event, o.ID, email.MustParse("annie@example.org"))
			must(t, err)
		}
		correct(order, "annie@example.org")
	})
	if got := s.Show(credits[1]).Email; got != "friend@example.org" {
		t.Errorf("the credit that was given away has gone to %s", got)
	}
	signInTo(s.FullShop, "ann@example.org").Get(s.Frontend, "/find").WantNoText("Vouchers and credit")
}

func TestAVoucherOverItsCardsLimitIsNamed(t *testing.T) {
	t.Parallel()
	s := newGiftShop(t, "rules: {seats_per_buyer: 2}\n")
	code := s.newCode()
	s.Buy(webtest.NewBrowser(t), 2, "bob@example.org") // with the same card
	s.Settle()
	b := webtest.NewBrowser(t)
	addVoucher(b, s.Frontend, s.holdBest(b, 1).ID, code).WantError(409, "card_over_limit")
	b.FormAndBack(s.Frontend, firstCheckout, url.Values{"action": {"voucher"}, "voucher": {code}}).
		WantText("The voucher was not charged").WantNoText("cancelled the payment")
	s.wantBalance(code, 5000)
}

func TestNothingAsksForVouchersWithoutAVoucherShop(t *testing.T) {
	c := newCaller(t)
	c.Dashboard(c.order).WantNoText(`value="credit"`)
	_, err := organizer.Refund.Call(t.Context(), c.Staff, organizer.RefundRequest{OrderAction: c.Action(c.order), All: true, AsCredit: true})
	if err == nil || !strings.Contains(err.Error(), "needs a voucher shop") {
		t.Errorf("a refund as credit: %v", err)
	}
	c.browser.API(c.Frontend, "POST", "/api/v1/orders/"+c.order+"/credit", nil).WantError(409, "credit_unavailable")
	b := webtest.NewBrowser(t)
	h := b.API(c.Frontend, "POST", "/api/v1/events/first/holds", webtest.BestSeats(1)).Want(201).Hold()
	b.Get(c.Frontend, firstCheckout).Want(200).WantNoText("gift voucher")
	addVoucher(b, c.Frontend, h.ID, "3333-3333-3333-3333").WantError(409, "voucher_unusable")
}
