package frontend_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// This file has the part of the test of agreement that plays long chains of changes, and that compares the books with the
// provider and the till.

const (
	chainLength   = 6
	orderFeeMinor = 2_00 // of webtest.WithFees
)

// chainFile has price types and a promo code.
var chainFile = strings.Replace(webtest.TwoDatesFile, `price: "30.00"`, `price: "30.00", prices: {child: "18.00"}`, 1) +
	"price_types: [{name: adult}, {name: child}]\n" +
	strings.Replace(webtest.WithFees, "invoices: true,", "invoices: true, promos: [{code: TEN, percent: 10}],", 1)

// callerSteps are what the box office does for a caller. Each chain begins with one of them.
var callerSteps = []historyStep{
	{"another price type on the same seat", (*history).changePriceType, "exchanged", "exchanged" + refundHooks},
	{"refund the fees", (*history).refundFees, "refunded", refundHooks},
	{"an upgrade with a discount, by payment link", (*history).upgradeByLink, "exchanged", "exchanged"},
}

func TestEverythingAgreesAfterAChainOfChanges(t *testing.T) {
	steps := slices.Clone(callerSteps)
	for _, name := range []string{"staff exchange", "staff exchange", "the buyer exchanges", "the buyer exchanges",
		"staff sell an add-on", "the buyer adds an add-on", "goodwill", "correct the payment method"} {
		steps = append(steps, stepNamed(name))
	}
	for _, seed := range soak.Seeds(3, 20) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, int(seed), chainFile, []string{"online", "online", "cash"}[seed%3], []string{"TEN", ""}[seed%2])
			if first := callerSteps[(seed+seed/3)%3]; !h.try(first, h.orders[0]) {
				t.Errorf("%s was refused", first.name)
			}
			for tries := 0; tries < 200 && len(h.orders) <= chainLength && !t.Failed(); tries++ {
				h.try(oneOf(h.random, steps...), oneOf(h.random, h.orders[len(h.orders)-1], oneOf(h.random, h.orders...)))
			}
			if h.buyer != nil {
				h.overtakeUpgrade(seed%3 == 0)
			}
			t.Logf("a chain of %d changes, with a till of %v", len(h.orders)-1, h.till)
			if len(h.orders) <= chainLength {
				t.Errorf("the chain is shorter than %d changes", chainLength)
			}
			h.try(stepNamed("cancel the date"), h.orders[len(h.orders)-1])
			for _, id := range h.orders {
				h.try(stepNamed("pay out"), id)
			}
		})
	}
}

func stepNamed(name string) historyStep {
	return historySteps[slices.IndexFunc(historySteps, func(s historyStep) bool { return s.name == name })]
}

func (h *history) changePriceType(o *holdfast.Order) error {
	t := h.anyTicket(o)
	return h.changeAtCounter(organizer.ChangeRequest{OrderAction: h.Action(o.ID.String()), Tickets: []string{fmt.Sprint(t.Number)},
		PriceTypes: []string{[]string{"child", "adult"}[t.Type]}, By: oneOf(h.random, "", "cash", "card")})
}

func (h *history) refundFees(o *holdfast.Order) error {
	return h.refund(organizer.RefundRequest{OrderAction: h.Action(o.ID.String()), OnlyFees: true})
}

func (h *history) upgradeByLink(o *holdfast.Order) error {
	link, err := organizer.SendChangeLink.Call(h.T.Context(), h.Staff, organizer.ChangeLinkRequest{ChangeRequest: organizer.ChangeRequest{
		OrderAction: h.Action(o.ID.String()), Date: "second", Tickets: []string{fmt.Sprint(h.anyTicket(o).Number)},
		Selection: organizer.Selection{Best: 1, Tier: "Best"}, Discount: organizer.Discount{DiscountPercent: "5"}}})
	if err != nil {
		return err
	}
	emails, _ := h.Settle()
	webtest.WantEmail(h.T, emails, holdfast.NotificationPaymentLink, webtest.Euros(link.Amount.AmountMinor))
	_, token, _ := strings.Cut(link.URL, "?")
	payer := webtest.NewBrowser(h.T)
	path := "/api/v1/holds/" + link.Hold
	var begun checkouthttp.CheckoutResponse
	payer.API(h.Frontend, "POST", path+"/checkout?"+token, checkouthttp.CheckoutRequest{}).Want(200).Into(&begun)
	h.Bank.Pay(begun.ClientSecret, "pm_card_visa")
	made := payer.API(h.Frontend, "POST", path+"/confirm?"+token, nil).WantPayment("sold").Order
	if paid := h.Order(made).Balance.PaidMinor; paid != link.Amount.AmountMinor {
		h.T.Errorf("the link was for %d, and has charged %d", link.Amount.AmountMinor, paid)
	}
	h.orders = append(h.orders, made)
	return nil
}

// overtakeUpgrade has the buyer pay for an upgrade. Before the shop learns of that from the provider's webhook, which comes
// twice, the leader changes. If withRefund is set, staff also refund the old ticket, so the payment must go back.
func (h *history) overtakeUpgrade(withRefund bool) {
	var id string
	var ticket int
	for _, each := range h.orders {
		for _, t := range h.Order(each).Tickets {
			if t.Valid() && !t.AddOn {
				id = each
				ticket = int(t.Number)
			}
		}
	}
	path := "/api/v1/orders/" + id + "/changes"
	var held checkouthttp.ChangeResponse
	h.buyer.API(h.Frontend, "POST", path, checkouthttp.ChangeRequest{Tickets: []int{ticket}, Date: "second", Tier: "Box"}).
		Want(http.StatusCreated).Into(&held)
	path += "/" + held.ID
	var begun checkouthttp.CheckoutResponse
	h.buyer.API(h.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: held.DifferenceMinor}).
		Want(200).Into(&begun)
	h.Bank.Pay(begun.ClientSecret, "pm_card_visa")
	if withRefund {
		must(h.T, h.refund(organizer.RefundRequest{OrderAction: h.Action(id), Tickets: []string{fmt.Sprint(ticket)}}))
		h.compareMessages(stepNamed("refund a ticket"))
	}
	h.Cluster.Shards.StepDown()
	h.sendProviderWebhook(begun.ClientSecret)
	h.sendProviderWebhook(begun.ClientSecret)
	told := h.buyer.API(h.Frontend, "POST", path+"/confirm", nil)
	if withRefund {
		told.WantPayment("failed")
		h.buyer.API(h.Frontend, "DELETE", path, nil).Want(http.StatusNoContent)
		emails, _ := h.Settle()
		webtest.WantEmail(h.T, emails, holdfast.NotificationPaymentReturned, webtest.Euros(held.DifferenceMinor))
	} else {
		h.orders = append(h.orders, told.WantPayment("sold").Order)
		h.compareMessages(stepNamed("the buyer exchanges"))
	}
	h.compareAll()
}

func (h *history) sendProviderWebhook(clientSecret string) {
	payment, _, _ := strings.Cut(clientSecret, "_secret_")
	body := fmt.Sprintf(`{"id":"evt_1","type":"payment_intent.succeeded","livemode":false,"data":{"object":{"id":%q}}}`, payment)
	at := time.Now().Unix()
	code := hmac.New(sha256.New, []byte("whsec_test"))
	fmt.Fprintf(code, "%d.%s", at, body)
	must(h.T, h.Bank.DirectPayments().HandleWebhook(h.T.Context(), []byte(body), fmt.Sprintf("t=%d,v1=%x", at, code.Sum(nil))))
}

// byMethod has amounts in minor units by the name of their payment method, and no zeros.
type byMethod map[string]int64

func (m byMethod) add(method string, minor int64) {
	m[method] += minor
	if m[method] == 0 {
		delete(m, method)
	}
}

// payFromTill takes from the till what a preview has told the cashier to pay out.
func (h *history) payFromTill(payouts []organizer.Payout) {
	for _, p := range payouts {
		if p.State == "paid" {
			h.till.add(p.Method, -p.AmountMinor)
		}
	}
}

// money returns what the till and the provider have, with what buyer and organizer still owe each other.
func (h *history) money() (all byMethod, atProvider int64) {
	all = maps.Clone(h.till)
	for _, p := range h.Bank.Payments() {
		atProvider += p.CapturedMinor - p.RefundedMinor - p.DisputedMinor
	}
	all.add("payment", atProvider)
	all.add("refund_due", -h.unsoldMinor)
	for _, id := range h.orders {
		o := h.Order(id)
		all.add("invoice", o.Balance.DueMinor)
		all.add("payment", o.Ledger.ChargebackLoss) // the revenue never had it
		for _, r := range o.RefundsIn(holdfast.RefundIsDue) {
			all.add("refund_due", -r.AmountMinor)
		}
		for _, r := range o.RefundsIn(holdfast.RefundIsOnHold, holdfast.RefundHasFailed) {
			all.add("payment", -r.AmountMinor)
		}
	}
	return all, atProvider
}

// compareBooks compares every figure by payment method with the money. gross is the statement's.
func (h *history) compareBooks(gross int64) {
	want, atProvider := h.money()
	ledger, documents := h.ledgerByMethod()
	for name, got := range map[string]byMethod{"ledger": ledger, "documents": documents, "sales": h.salesByMethod(atProvider)} {
		if !maps.Equal(got, want) {
			h.T.Errorf("by the %s, the show has %v; the provider and the till have %v", name, got, want)
		}
	}
	for _, minor := range want {
		gross -= minor
	}
	if gross != 0 {
		h.T.Errorf("the statement has %d more than %v", gross, want)
	}
}

// ledgerByMethod returns the balances of the ledger, and the same from its documents.
func (h *history) ledgerByMethod() (balances, documents byMethod) {
	balances = byMethod{}
	documents = byMethod{}
	for year := time.Now().Add(-24 * time.Hour).UTC().Year(); year <= time.Now().UTC().Year(); year++ {
		request := query.PeriodRequest{Period: holdfast.Period(fmt.Sprint(year))}
		ledger, err := report.Ledger(h.T.Context(), h.Cluster.Client, request)
		must(h.T, err)
		for _, total := range ledger.Totals {
			balances.add(total.By, total.BalanceMinor)
			documents.add(total.By, total.ReclassifiedMinor)
		}
		for r, err := range report.Receipts(h.T.Context(), h.Cluster.Client, request) {
			must(h.T, err)
			for _, share := range r.Shares {
				documents.add(share.Tender.String(), share.GrossMinor)
			}
		}
	}
	return balances, documents
}

// salesByMethod adds up the sales reports of all dates. It also checks the way from their revenue to the payout.
func (h *history) salesByMethod(atProvider int64) byMethod {
	sum := byMethod{}
	adjustments := byMethod{}
	var payout int64
	for _, date := range h.Dates {
		sales, err := report.Sales(h.T.Context(), h.Cluster.Client, date)
		must(h.T, err)
		var fees, tax int64
		for _, total := range sales.PaymentMethods {
			sum.add(total.By, total.RevenueMinor)
			fees += total.FeesMinor
			tax += total.TaxMinor
		}
		if fees != sales.Total.FeesMinor || tax != sales.Total.TaxMinor {
			h.T.Errorf("the fees and the tax of %+v do not add up to %+v", sales.PaymentMethods, sales.Total)
		}
		payout += sales.Total.RevenueMinor
		for _, a := range report.Adjustments(&sales.Figures) {
			adjustments.add(a.Name, a.Minor)
			payout += a.Minor
		}
	}
	for name, want := range (byMethod{"taken in cash": h.till["cash"], "taken on your own card terminal": h.till["card"],
		"taken by bank transfer": h.till["transfer"], "paid outside the shop": 0, "went to other dates in exchanges": 0}) {
		if adjustments[name] != -want {
			h.T.Errorf("the sales reports have %d %s, want %d", -adjustments[name], name, want)
		}
	}
	if payout != atProvider {
		h.T.Errorf("%v lead to a payout of %d, and the provider has %d", adjustments, payout, atProvider)
	}
	return sum
}

// orderFeesOf returns what an order's sale has charged as the fee per order, less what an exchange has credited.
func orderFeesOf(o *holdfast.Order) (minor int64) {
	for _, entry := range o.Entries {
		for _, part := range entry.Parts {
			if part.Kind == holdfast.PartOrderFee && entry.Kind != holdfast.LedgerRefund {
				minor += part.Amounts.Total()
			}
		}
	}
	return minor
}
