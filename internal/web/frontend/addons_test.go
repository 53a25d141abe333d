package frontend

import (
	"errors"
	"maps"
	"net/url"
	"testing"

	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// dinnerSpec returns an event with two seats (20.00 plus a 1.00 fee each), three parking spaces (8.00 each) and three
// checkout questions.
func dinnerSpec() eventspec.Spec {
	spec := familySpec()
	spec.HoldRules.SeatsPerHold = 2
	spec.PaymentRules.Account = pricedSpec().PaymentRules.Account
	spec.Sections[0].Rows[0].Seats = 2
	spec.AddAddOn("Parking", 800, 3, 2)
	spec.Questions = []eventspec.Question{{Name: "guest", Label: "Guest", PerTicket: true, Required: true},
		{Name: "meal", Label: "Meal", Kind: eventspec.AskChoice, PerTicket: true, Choices: []string{"Fish", "Greens"}},
		{Name: "terms", Label: "I accept the terms", Kind: eventspec.AskConsent, Required: true}}
	return spec
}

func TestAddOnsAndQuestionsFromHoldToTicket(t *testing.T) {
	s, money := newPaidShop(t, dinnerSpec(), withPersons)
	b := newBrowser(t)
	seats := []holdfast.SeatIndex{0, 1}
	for _, addOns := range []map[string]int{{"Parking": 3}, {"Parking": -1}, {"Floor": 1}} {
		b.requestHold(s, shop.CreateHoldRequest{Seats: seats, AddOns: addOns}).want(400).wantText(`"add_ons"`)
	}
	h := b.hold(s, shop.CreateHoldRequest{Seats: seats, AddOns: map[string]int{"Parking": 2}})
	path := "/api/v1/holds/" + h.ID
	h = b.api(s, "PATCH", path, shop.CreateHoldRequest{AddOns: map[string]int{"Parking": 1}}).want(200).hold()
	if h.Amount.AmountMinor != 5000 || len(h.Seats) != 3 || !h.Seats[2].AddOn || h.Seats[2].PriceMinor != 800 {
		t.Fatalf("two seats with parking: %+v", h)
	}

	in := checkouthttp.CheckoutRequest{Email: "ada@example.org", Name: "Ada",
		Answers: map[string]string{"guest.0": "Ada Vogel", "guest.1": "Ben <Vogel>", "meal.1": "Fish", "terms": "yes"}}
	for _, c := range [][3]string{{"guest.1", " ", "answers.guest.1"}, {"guest.1", "a\nb", "answers.guest.1"},
		{"meal.0", "Beef", "answers.meal.0"}, {"terms", "no", "answers.terms"}, {"guest.2", "The car", "answers"}} {
		wrong := in
		wrong.Answers = maps.Clone(in.Answers)
		wrong.Answers[c[0]] = c[1]
		b.requestCheckout(s, h, wrong).want(400).wantText(`"` + c[2] + `"`)
	}
	begun := b.checkout(s, h, in)
	if begun.Attempt != 1 || begun.Quote.Total != h.Amount {
		t.Errorf("after the refusals: %+v", begun)
	}
	money.pay(begun.ClientSecret, "pm_card_visa")
	paid := b.confirm(s, h).wantPayment("sold")
	b.get(s, "/o/"+paid.Order).wantText("Ada Vogel", "Ben &lt;Vogel&gt;", "Fish", "Add-on, not valid for entry")

	var got orders.TicketsResponse
	until(t, "the tickets are valid", func() bool {
		b.api(s, "GET", "/api/v1/orders/"+paid.Order+"/tickets", nil).want(200).into(&got)
		return got.Tickets[0].Valid
	})
	verifier, _ := ticket.NewVerifier(s.ticketSigner().Public())
	for i, want := range []error{nil, nil, ticket.ErrAddOn} {
		if _, err := verifier.Verify(got.Tickets[i].Code); !errors.Is(err, want) {
			t.Errorf("code %d at the door: %v, want %v", i, err, want)
		}
	}
	until(t, "the event is sold out although parking is left", func() bool {
		var e shop.EventResponse
		b.api(s, "GET", "/api/v1/events/family", nil).want(200).into(&e)
		return e.Available == 0 && *e.Sold == 2 && e.Total == 2 && *e.Tiers[1].Available == 2 && len(e.Questions) == 3
	})
}

func TestAddOnsAndQuestionsWithoutScripts(t *testing.T) {
	g := newTestCluster(t, dinnerSpec())
	s := g.serve()
	b := newBrowser(t)
	b.get(s, "/").wantText("from <strong>€21.00")
	b.form(s, "/e/family/seats", "/e/family/hold", url.Values{"count": {"1"}}).want(303)
	newBrowser(t).hold(s, shop.CreateHoldRequest{Best: &shop.BestRequest{Count: 1}, AddOns: map[string]int{"Parking": 2}})
	const at = "/e/family/checkout"
	form := url.Values{
		"action":          {"pay"},
		"email":           {"ada@example.org"},
		"name":            {"Ada"},
		"answers.guest.0": {"Ben"},
		"add-on-1":        {"2"},
	}
	b.form(s, at, at, form).wantText("have that many left", `value="Ben"`)
	form.Set("add-on-1", "1")
	// The first submission of the form only adds parking and shows the new total. The second submission tries to pay.
	b.form(s, at, at, form).wantText("Parking × 1", "€29.00")
	b.form(s, at, at, form).wantText("Please tick this box", `value="Ben"`)
}

func TestPriceTypeThatNeedsACode(t *testing.T) {
	spec := familySpec()
	spec.Prices.Types[1].NeedsCode = true
	g := newTestCluster(t, spec)
	g.putCode("SCHOOL", holdfast.CodeTerms{PriceType: 1})
	s := g.serve()
	b := newBrowser(t)
	b.form(s, "/e/family/seats", "/e/family/hold", url.Values{"count": {"3"}}).want(303)
	for _, path := range []string{"/e/family", "/e/family/checkout", "/api/v1/events/family"} {
		b.get(s, path).want(200).wantNoText("Child")
	}
	b.form(s, "/e/family/seats", "/e/family/hold", url.Values{"count": {"3"}, "code": {"school"}}).want(303)
	b.get(s, "/e/family/checkout").wantText("Child × 2", "Adult × 1", "€47.00")
}

// The waitlist only ever offers seats. It must refuse a request to wait for an add-on, such as parking, because that
// wait would never end.
func TestWaitlistRefusesAddOns(t *testing.T) {
	g := newTestCluster(t, dinnerSpec())
	b := newBrowser(t)
	parking := len(dinnerSpec().Tiers) - 1
	s := g.serve(withPersons)
	b.get(s, "/e/family/waitlist").want(200)
	in := shop.JoinWaitlistRequest{Count: 1, Tier: &parking, Email: "ada@example.org"}
	b.api(s, "POST", "/api/v1/events/family/waitlist", in).want(400).wantText(`"tier"`)
}
