package office_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

const holdField = `name="hold" value="([^"]+)"`

func withChildrenAndPress(spec *eventspec.Spec) {
	spec.PaymentRules.FeePerOrderMinor = 1_00
	spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}, {Name: "child", TierMinor: []int64{10_00}}}
	spec.Sections = append(spec.Sections, eventspec.Section{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 5})
	spec.Allocations = []eventspec.Allocation{{Name: "press", Spans: []eventspec.Span{{Row: 1, First: 0, Last: 1}}}}
}

func TestCashierSellsOnceAndPaysOut(t *testing.T) {
	s := newSite(t, withChildrenAndPress)
	s.as(holdfast.RoleSupport).get(gala + "/sell").want(403)
	b := s.as(holdfast.RoleBoxOffice)
	b.get(gala+"/sell").want(200, "Best seats", "Floor, €26.00", `data-seats="..........aa.............`)
	b.get(gala+"/sell/seating-plan.json").want(200, `"name":"Stalls"`, `"price_minor":2600`)
	b.get("/dashboard/static/shop/map.js").want(200, "newMap")

	// A seat of the public, one of the press, and a standing ticket for a child.
	hold := b.post(gala+"/sell", "key", "1", "seat", "0", "seat", "10").want(200, "€51.00").find(holdField)
	b.post(gala+"/sell", "hold", hold, "seat", "0", "seat", "10", "type.0", "adult", "type.10", "adult",
		"do", "add", "count", "1", "option", "Floor", "type", "child").want(200, "€61.00")
	b.post(gala+"/sell", "key", "2", "seat", "0").want(409, "No longer available: Stalls, row A, seat 1")

	sale := []string{"hold", hold, "by", "cash", "name", "Ann Müller", "email", "ann@example.org"}
	b.post(gala+"/sell/complete", append(sale, "total", "5100")...).want(400, "cost 61.00 EUR now", "Ann Müller")
	b.post(gala+"/sell/complete", append(sale, "total", "6100", "cash", "50")...).want(400, "not less than the total")
	order := ""
	for range 2 {
		order = b.post(gala+"/sell/complete", append(sale, "total", "6100", "cash", "70,50")...).
			want(200, "Change €9.50", "by email").find(`/orders/(ord_\w+)/tickets.pdf`)
	}
	b.post(gala+"/sell/complete", "hold", hold, "by", "card", "total", "6100").want(409, "already been sold", "give it back")
	if e := s.current(); e.Orders != 1 || e.Total.Sold != 3 {
		t.Fatalf("%d orders with %d seats", e.Orders, e.Total.Sold)
	}

	path := gala + "/orders/" + order
	b.get(path+"/tickets.pdf").want(200, "%PDF")
	b.get(path+"/tickets.pdf?paper=stock").want(200, "/MediaBox[0 0 396 144]")
	b.get(path+"/tickets.pdf?paper=roll").want(400, "a4 or stock")
	b.get(path).want(200, "Ann Müller", "Cash · sold by")
	b.post(path+"/refund/preview", "ticket", "2").want(200, "Pay €25.00 out in cash")
	b.post(path+"/refund", "ticket", "2").want(200, "Refund 1: Cash")
	cashReport := "/sell/cash-report?day=" + s.cluster.Wall().UTC().Format(time.DateOnly)
	b.get(gala+cashReport).want(200, "<td>Cash<td>1<td>3<td>€61.00<td>€0.00<td>€0.00<td>€25.00<td><b>€36.00")
	b.get(gala+"/sell/cash-report?day=2001-01-01").want(200, "No sales").lacks("€")
	b.get(gala+"/reports").want(200, "Taken in cash<td>", "<td>Cash<td>2<td>€36.00")

	// Another organization's cash report is its own.
	rival := s.current().Spec
	rival.Name = "rival"
	rival.Organization = "rival"
	s.cluster.LoadEvent(rival)
	s.signIn(holdfast.User{Organization: "rival", Email: "eve@example.org", Role: holdfast.RoleOwner}).
		get("/dashboard/events/rival"+cashReport).want(200, "No sales").lacks("€")
}

func TestCashierSellsAddOnsAndAsksQuestions(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: "parking", PriceMinor: 6_00, AddOn: true, PerOrderMax: 2})
		spec.Sections = append(spec.Sections, eventspec.Section{
			Name:     "parking",
			Tier:     eventspec.TierOf(1),
			Capacity: 3,
		})
		spec.Questions = []eventspec.Question{
			{
				Name:      "meal",
				Label:     "Meal",
				Kind:      eventspec.AskChoice,
				Choices:   []string{"fish", "beans"},
				PerTicket: true,
				Required:  true,
			},
			{Name: "rules", Label: "House rules", Kind: eventspec.AskConsent, Required: true},
		}
	})
	b := s.as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "seat", "0", "seat", "1").
		want(200, `name="add-on.1" type="number" min="0" max="2" value="0"`, "House rules", "<option>beans").
		find(holdField)
	basket := []string{"hold", hold, "seat", "0", "seat", "1"}
	b.post(gala+"/sell", append(basket, "add-on.1", "3")...).want(400, "0 to 2").lacks("€68.00")
	page := b.post(gala+"/sell", append(basket, "add-on.1", "2")...).want(200, "€62.00", `max="2" value="2"`)
	meals := regexp.MustCompile(`<select name="([^"]*meal[^"]*)"`).FindAllStringSubmatch(page.text, -1)
	if len(meals) != 2 {
		t.Fatalf("two seats and two add-ons have %d questions about the meal", len(meals))
	}
	sale := []string{"hold", hold, "by", "card", "total", "6200", meals[0][1], "fish", meals[1][1], "beans"}
	b.post(gala+"/sell/complete", sale...).want(400, "ules: an answer is missing", "<option selected>beans")
	b.post(gala+"/sell/complete", append(sale, page.find(`name="([^"]*rules[^"]*)"`), "yes")...).want(200, "Last sale")
	b.get(gala+"/reports/orders.csv").want(200, "seat 1, 2; 2 × parking", "fish; beans,yes")

	hold = b.post(gala+"/sell", "seat", "2").find(holdField)
	b.post(gala+"/sell", "hold", hold, "seat", "2", "add-on.1", "2").want(409).lacks("€37.00") // one is left
	b.post(gala+"/sell/complete", "hold", hold, "by", "cash", "total", "2500", "skip", "on").want(200, "Last sale")
}

func TestEmptiedBasketReleasesItsSeats(t *testing.T) {
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	hold := b.post(gala+"/sell", "do", "add", "count", "2", "option", "Best seats").want(200, "€50.00").find(holdField)
	b.post(gala+"/sell", "hold", hold, "seat", "4", "seat", "5", "remove", "4").want(200, "€25.00").lacks("€50.00")
	b.post(gala+"/sell", "hold", hold, "seat", "5", "do", "clear").want(200).lacks(`name="hold"`)
	if held := s.current().Total.Held; held != 0 {
		t.Errorf("%d seats are held", held)
	}
	// A buyer's hold is no basket.
	h, err := s.client.Hold(t.Context(), client.HoldRequest{Event: s.event, Buyer: holdfast.BuyerOf("ann"),
		Selections: []client.Selection{client.Best{Count: 1}}})
	s.must(err)
	b.get(gala + "/sell?hold=" + h.ID.String()).want(200).lacks(`name="hold"`)
}

func TestInvoiceIsPaidOrCancelled(t *testing.T) {
	s := newSite(t)
	b := s.as(holdfast.RoleBoxOffice)
	invoice := func(seat string) string {
		hold := b.post(gala+"/sell", "seat", seat).find(holdField)
		return gala + "/orders/" + b.post(gala+"/sell/complete", "hold", hold, "by", "invoice", "total", "2500", "name", "Ida").
			find(`/orders/(ord_\w+)/tickets.pdf`)
	}
	paid := invoice("0")
	cancelled := invoice("1")
	b.get(gala+"/orders?state=invoice_open").want(200, paid, cancelled)
	b.get(paid).want(200, "The invoice for €25.00 is not paid yet")
	b.post(paid+"/invoice").want(200, "the invoice is paid").lacks("not paid yet")
	b.post(paid+"/invoice", "cancel", "1").want(200, "no open invoice")
	b.post(cancelled+"/invoice", "cancel", "1").want(200, "on sale again", "Invoice cancelled")
	if sold := s.current().Total.Sold; sold != 1 {
		t.Errorf("%d seats are sold", sold)
	}
}

func TestCashierLeavesOutFeesAndWritesAnInvoice(t *testing.T) {
	s := newSite(t, withChildrenAndPress, func(spec *eventspec.Spec) {
		spec.Seller = eventspec.Seller{Name: "Acme Ltd", PayTo: "IBAN NO9386011117947", InvoiceDays: 30}
	})
	s.cluster.SetWall(time.Date(2040, 6, 15, 12, 0, 0, 0, time.UTC))
	b := s.as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "seat", "0").want(200, `id="total">€26.00`).find(holdField)
	b.post(gala+"/sell", "hold", hold, "without_fees", "on").want(200, `id="total">€25.00`).lacks("Order fee")
	sale := []string{"hold", hold, "by", "invoice", "total", "2500", "without_fees", "on", "billing.name", "Hill School"}
	b.post(gala+"/sell/complete", sale...).want(400, "the address of its addressee", `value="Hill School"`)
	order := b.post(gala+"/sell/complete", append(sale, "billing.address", "1 Hill Road")...).
		want(200, `name="without_fees" checked`).find(`/orders/(ord_\w+)/tickets.pdf`)
	b.get(gala+"/orders/"+order).want(200, "Invoice to Hill School, 1 Hill Road", "Invoice E1-000001")

	page := b.get(gala + "/orders/" + order).find(`href="[^"]*(/o/[^"]*)"`)
	s.stranger().get(page).want(200, "Please pay €25.00 by 15 July 2040", "IBAN NO9386011117947")

	documents := "/dashboard/api/events/gala/orders/" + order + "/receipts"
	issued := b.get(documents).want(200, `"2040-07-15"`, `"IBAN NO9386011117947"`).text
	b.post(gala+"/orders/"+order+"/invoice").want(200, "the invoice is paid")
	if now := b.get(documents).text; now != issued {
		t.Errorf("the payment has changed\n%s\nto\n%s", issued, now)
	}
}

// Money that staff pay out counts under the payment method that they name, or else under the original one.
func TestPayoutsCountUnderTheirOwnMethod(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleBoxOffice)
	sell := func(by, total string, seats ...string) string {
		hold := b.post(gala+"/sell", seats...).find(holdField)
		return gala + "/orders/" + b.post(gala+"/sell/complete", "hold", hold, "by", by, "total", total, "name", "Ida").
			find(`/orders/(ord_\w+)/tickets.pdf`)
	}
	cash := sell("cash", "2500", "seat", "0")
	invoice := sell("invoice", "5000", "seat", "1", "seat", "2")
	b.post(invoice+"/invoice", "by", "cash").want(200, "the invoice is paid")
	b.post(invoice+"/refund/preview", "ticket", "1").want(200, "Pay €25.00 out in cash")
	b.post(invoice+"/refund", "ticket", "1").want(200, "Refund 1: ")
	cashReport := gala + "/sell/cash-report?day=" + s.cluster.Wall().UTC().Format(time.DateOnly)
	b.get(cashReport).want(200, "<td>Cash<td>1<td>1<td>€25.00<td>€50.00<td>€0.00<td>€25.00<td><b>€50.00")

	s.as(holdfast.RoleOwner).post(gala+"/date/cancel", "confirm", "gala").want(200)
	if form := b.get(cash).want(200).find(`(?s)class="card pay-out"(.*?)</form>`); !strings.Contains(form, `value="transfer"`) {
		t.Errorf("the form does not ask for the payment method:\n%s", form)
	}
	b.post(cash+"/pay-out", "refund", "1", "by", "transfer").want(200, "Refund 1: ")
	b.post(invoice+"/pay-out", "refund", "2", "by", "cash", "reference", "till 1").want(200, "Refund 2: Cash")
	b.get(cashReport).want(200, "<td>€50.00<td>€0.00<td>€50.00<td><b>€25.00",
		"<td>Bank transfer<td>0<td>0<td>€0.00<td>€0.00<td>€0.00<td>€25.00")
}

func TestAnExpiredBasketDoesNotSayThatNothingWasCharged(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "seat", "0").want(200, "Held until").find(holdField)
	s.cluster.Advance(time.Hour)
	b.post(gala+"/sell/complete", "hold", hold, "by", "card", "total", "2500").want(410, "give it back").lacks("charged")
}

// Two colleagues have the same order open.
func TestAConfirmationBooksOnlyTheMoneyThatItsPageShowed(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "seat", "0").find(holdField)
	b.post(gala+"/sell", "hold", hold, "seat", "1").want(200, `id="total">€50.00`)
	order := gala + "/orders/" + b.post(gala+"/sell/complete", "hold", hold, "by", "invoice", "total", "5000", "name", "Ida").
		find(`/orders/(ord_\w+)/tickets.pdf`)

	b.get(order).want(200, `name="due" value="5000"`)
	b.post(order+"/refund", "amount", "10").want(200)
	b.post(order+"/invoice", "due", "5000").want(200, "another one is due by now", "€40.00 is not paid yet")

	b.post(order+"/refund/preview", "ticket", "1").
		want(200, "Invoice reduced by", `name="expected" value="2500"`, `name="paid_out" value=""`)
	b.post(order+"/invoice", "due", "4000", "by", "cash").want(200, "the invoice is paid")
	b.post(order+"/refund", "ticket", "1", "expected", "2500", "paid_out", "").want(200, "changed since the preview")
	b.post(order+"/refund", "ticket", "1", "expected", "2400", "paid_out", "cash").want(200, "changed since the preview")
	b.post(order+"/refund", "ticket", "1", "expected", "2500", "paid_out", "cash").want(200, "The refund is recorded")
}

func TestARefundSaysThatTheWaitlistGetsTheSeats(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(spec *eventspec.Spec) { spec.Sections[0].Rows = []eventspec.Row{{Label: "A", First: 1, Seats: 1}} })
	preview := gala + "/orders/" + s.sell(0).String() + "/refund/preview"
	b := s.as(holdfast.RoleBoxOffice)
	b.post(preview, "ticket", "1", "resell", "on").want(200).lacks("waitlist")
	s.must(conn.Of(s.client).Send(t.Context(), s.event, &command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{1}},
		WithoutQueueEntry: true, Count: 1,
		Offer: holdfast.NewOfferID(s.event.ID, time.Now(), [6]byte{1}), Person: []byte("ann")}))
	b.post(preview, "ticket", "1", "resell", "on").want(200, "People are on the waitlist")
}

func TestCashierGivesADiscountAndSendsAPaymentLink(t *testing.T) {
	b := newSite(t, withChildrenAndPress).as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "key", "1", "seat", "0", "discount", "10%").want(200, "€23.50").find(holdField)
	b.get(gala+"/sell?promo=wrong&hold="+hold).want(400, "no such promo code", "€26.00")
	b.get(gala+"/sell?discount=x&hold="+hold).want(400, "must be an amount", "€26.00")
	order := gala + "/orders/" + b.post(gala+"/sell/complete", "hold", hold, "by", "cash", "discount", "5", "total", "2100").
		want(200, "Cash, €21.00").find(`/orders/(ord_\w+)`)
	b.get(order).want(200, "Refund only the booking fees")
	b.post(order+"/refund/preview", "only_fees", "1").want(200, "Refund €1.00")
	b.post(order+"/refund", "only_fees", "1", "expected", "100", "paid_out", "cash").want(200, "The refund is recorded", "Refunded fees<td>−€1.00").
		lacks("Refund only the booking fees", "Partial refund")
	b.post(order+"/correct-payment", "payment", "1", "by", "transfer").want(200, "Bank transfer · sold by")

	hold = b.post(gala+"/sell", "key", "2", "seat", "1").find(holdField)
	for range 2 {
		b.post(gala+"/sell/complete", "hold", hold, "by", "link", "total", "2600", "email", "ann@example.org").
			want(200, "Emailed to ann@example.org", "/checkout?t=")
	}
	b.post(gala+"/sell/complete", "hold", hold, "by", "cash", "total", "2600", "email", "bob@example.org").want(409, "payment link")
	b.post(gala+"/sell/payment-links/resend", "hold", hold).want(200, "on its way again", "ann@example.org")
	b.post(gala+"/sell/payment-links/cancel", "hold", hold).want(200, "No open payment links", "Cancelled")
}

func TestCashierEntersAnAccessCode(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}, {Name: "member", NeedsCode: true, TierMinor: []int64{10_00}}}
	})
	const code = "FRIEND-1"
	s.must(conn.Of(s.client).Send(t.Context(), s.event, &command.PutCodes{
		Codes: []holdfast.AccessCode{eventspec.AccessCodeOf(code)}, CodeTerms: holdfast.CodeTerms{PriceType: 1, UsesMax: 1}}))
	b := s.as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "key", "1", "seat", "0", "type", "adult").find(holdField)
	for _, step := range []struct {
		shown, entered, priceType string
		status                    int
		want                      string
	}{
		{"", "wrong", "adult", 403, "not currently valid"},
		{"wrong", code, "adult", 200, `id="total">€10.00`},
		{code, code, "adult", 200, `id="total">€25.00`},
		{code, "", "member", 200, `id="total">€25.00`},
	} {
		b.post(gala+"/sell", "key", "2", "hold", hold, "type.0", step.priceType, "shown_access_code", step.shown,
			"access_code", step.entered).want(step.status, step.want)
	}
	order := b.post(gala+"/sell/complete", "hold", hold, "by", "cash", "total", "2500").find(`/orders/(ord_\w+)`)
	change := gala + "/orders/" + order + "/change"
	b.post(change, "ticket", "1", "access_code", code).want(200, "(member)", `value="-1500"`, code)
	b.post(change, "ticket", "1", "access_code", code, "difference", "-1500", "by", "cash").want(200, "The order was changed")
	b.post(gala+"/sell", "key", "3", "seat", "1", "access_code", code).want(403, "already been used")
}
