package office_test

import (
	"html"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestEqualTicketsAreOneLineItem(t *testing.T) {
	t.Parallel()
	b := newSite(t, withChildrenAndPress).as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "seat", "0", "seat", "1", "seat", "2", "seat", "4", "seat", "15", "seat", "16").
		want(200, "6 × Stalls", "Row A: 1–3, 5 · Row B: 6, 7", "€25.00 each", "6 tickets").find(holdField)
	press := func(fields ...string) page { return b.post(gala+"/sell", append(fields, "hold", hold)...) }
	press("type.1", "child").want(200, "5 × Stalls", "Row A: 1, 3, 5 ·", "1 × Stalls", `id="total">€136.00`)
	press("type.1", "child", "remove_all", "15").want(200, "1 × Stalls", `id="total">€11.00`).lacks("5 × Stalls")

	floor := press("type.1", "child", "tile", "2 Floor", "type", "child").want(200, "2 × Floor").find(`name="more" value="(\d+)"`)
	children := []string{"type.1", "child", "type.20", "child", "type.21", "child", "type.22", "child"}
	press(append(children, "more", floor, "type", "adult")...).want(200, "3 × Floor", `id="total">€41.00`)
	press(append(children, "fewer", floor)...).want(200, "2 × Floor", `id="total">€31.00`)
	press("tile", "0 Floor").want(400, "1 to 250 tickets")
	press("tile", "2 Balcony").want(400, "reload the page")
}

func TestTheTillReadsSeparatorsOfThousands(t *testing.T) {
	t.Parallel()
	b := newSite(t, func(spec *eventspec.Spec) { spec.Tiers[0].PriceMinor = 1500_00 }).as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "seat", "0", "seat", "1", "discount", "1,400.00").want(200, `id="total">€1,600.00`).find(holdField)
	order := b.post(gala+"/sell/complete", "hold", hold, "by", "cash", "discount", "1.400,00", "total", "160000", "cash", "2,000.00").
		want(200, "Change €400.00").find(`/orders/(ord_\w+)`)
	b.post(gala+"/orders/"+order+"/refund/preview", "amount", "1,400.00").want(200, "Refund €1,400.00")
	b.post(gala+"/orders/"+order+"/refund/preview", "amount", "1,400").want(200, "nothing was changed")
}

// sellToAnn sells two seats for cash, and returns the path of the order.
func sellToAnn(b *browser) string {
	page := b.post(gala+"/sell", "seat", "0", "seat", "1")
	return gala + "/orders/" + b.post(gala+"/sell/complete", "hold", page.find(holdField), "by", "cash",
		"total", page.find(`name="total" value="(\d+)"`), "name", "Ann Müller", "email", "ann@example.org").find(`/orders/(ord_\w+)`)
}

func TestACallerIsFoundAndRefundedInThreeSteps(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleBoxOffice)
	order := sellToAnn(b)
	b.post("/dashboard/orders", "find", "muellen").want(200).lacks(`id="order-head"`) // only similar
	found := b.post("/dashboard/orders", "find", "müller").want(200, `id="order-head"`)
	if first := found.find(`<h2[^>]*>([^<]*)`); first != "Ann Müller" {
		t.Errorf("the page begins with %q, want the buyer", first)
	}
	all := found.find(`(?s)id="all-tickets"(.*?)</form>`)
	if strings.Count(all, `name="ticket"`) != 2 || !strings.Contains(all, `name="resell"`) {
		t.Errorf("Refund all does not put both tickets back on sale:\n%s", all)
	}
	b.post(order+"/refund", "ticket", "1", "ticket", "2", "resell", "on").want(200, "The refund is recorded").lacks("Refund all")
}

func TestARefusedFormOfAnOrderStaysOpenAndFilledIn(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleBoxOffice)
	order := sellToAnn(b)
	typed := []string{"form", "refund", "ticket", "2", "by", "card"}
	filledIn := []string{`value="2" checked`, `<option value="card" selected>My`}
	b.post(order+"/refund/preview", append(typed, "amount", "ten")...).
		want(200, append(filledIn, "nothing was changed", `name="amount" value="ten"`)...).lacks(`value="1" checked`, `name="resell" checked`)
	back := html.UnescapeString(b.post(order+"/refund/preview", typed...).find(`href="([^"]+)">Back to the order`))
	if !strings.HasSuffix(back, "#refund") {
		t.Errorf("%s does not open the form", back)
	}
	b.get(back).want(200, filledIn...)
	b.post(order+"/invoice", "form", "surplus", "even_if_paid", "1", "amount", "5x", "by", "cash").
		want(200, `id="surplus" open`, `name="amount" value="5x"`, `value="cash" selected`)
}

func TestGoodwillIsPreviewedAsOneAmount(t *testing.T) {
	t.Parallel()
	b := newSite(t, func(spec *eventspec.Spec) { spec.PaymentRules.FeePerUnitMinor = 1_50 }).as(holdfast.RoleBoxOffice)
	order := sellToAnn(b)
	for _, amount := range []string{"10.00", "52.00"} { // the second also lowers the fees
		page := b.post(order+"/refund/preview", "amount", amount).want(200, "Goodwill<td>€"+amount)
		if lines := strings.Count(page.text, "Goodwill<td>"); lines != 1 {
			t.Errorf("%s is previewed in %d lines, want 1", amount, lines)
		}
	}
	b.post(order+"/refund/preview", "amount", "10%").want(200, "Goodwill<td>€5.30", `name="amount" value="5.30"`)
	b.post(order+"/refund/preview", "amount", "50 %", "ticket", "1").want(200, "Refund €13.25")
	for _, wrong := range []string{"0%", "101%", "NaN%", "%"} {
		b.post(order+"/refund/preview", "amount", wrong).want(200, "at most 100; nothing was changed")
	}
}

func TestSupportIsOfferedNoPaymentThatItMayNotTake(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}, {Name: "patron", TierMinor: []int64{40_00, 6_00}}}
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: "parking", PriceMinor: 6_00, AddOn: true, PerOrderMax: 2})
		spec.Sections = append(spec.Sections, eventspec.Section{Name: "parking", Tier: eventspec.TierOf(1), Capacity: 3})
	})
	cashier := s.as(holdfast.RoleBoxOffice)
	support := s.as(holdfast.RoleSupport)
	order := sellToAnn(cashier)
	upgrade := []string{"ticket", "1", "price-type-1", "patron"}
	cashier.get(order+"/change").want(200, "Add-ons to sell")
	cashier.post(order+"/change", upgrade...).want(200, `value="cash"`, `value="card"`, `value="waive"`)
	support.get(order).want(200).lacks("sell add-ons")
	support.get(order + "/change").want(200).lacks("Add-ons to sell")
	support.post(order+"/change", upgrade...).want(200, `value="waive"`, "ask the box office").lacks(`value="cash"`, `value="card"`)
}
