package frontend

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/state/organization"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// familySpec sells seats for 20.00, and for 12.00 to children, with a booking fee of 1.00 a seat.
func familySpec() eventspec.Spec {
	return eventspec.Spec{
		Name:     "family",
		Title:    "For all",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "Stalls", PriceMinor: 2000}},
		Sections: []eventspec.Section{
			{Name: "Floor", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 10}}},
		},
		Prices: eventspec.Prices{
			Types: []eventspec.PriceType{{Name: "Adult"}, {Name: "Child", PerOrderMax: 2, TierMinor: []int64{1200}}},
		},
		PaymentRules: eventspec.PaymentRules{
			Mode:            holdfast.ModeTest,
			Account:         "main",
			FeeName:         "Booking fee",
			FeePerUnitMinor: 100,
		},
	}
}

// Without JavaScript, a buyer sees both prices, reserves three seats, and chooses a price for each at the checkout.
func TestAdultsAndChildrenSideBySide(t *testing.T) {
	g := newTestCluster(t, familySpec())
	s := g.serve()
	b := newBrowser(t)
	b.get(s, "/e/family").want(200).wantText("€21.00", "Child €13.00")
	b.form(s, "/e/family/seats", "/e/family/hold", url.Values{"count": {"3"}}).want(http.StatusSeeOther)
	checkout := func(page answer, wants ...string) []string {
		t.Helper()
		text := regexp.MustCompile(`\s+`).ReplaceAllString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(page.want(200).body), " "), " ")
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("the checkout lacks %q:\n%s", want, text)
			}
		}
		var fields []string
		for _, m := range regexp.MustCompile(`name="(type-\d+)"`).FindAllStringSubmatch(string(page.body), -1) {
			fields = append(fields, m[1])
		}
		return fields
	}
	fields := checkout(b.get(s, "/e/family/checkout"), "Adult × 3 €63.00", "Booking fee included: €3.00",
		"Total €63.00")
	if len(fields) != 3 {
		t.Fatalf("the checkout has the fields %v", fields)
	}
	children := url.Values{
		"action":  {"prices"},
		"email":   {"ada@example.org"},
		fields[0]: {"0"},
		fields[1]: {"1"},
		fields[2]: {"1"},
	}
	page := b.form(s, "/e/family/checkout", "/e/family/checkout", children)
	checkout(page, "Adult × 1 €21.00", "Child × 2 €26.00", "Booking fee included: €3.00", "Total €47.00")
	page.wantText(`value="ada@example.org"`)
	children.Set(fields[0], "1")
	checkout(b.form(s, "/e/family/checkout", "/e/family/checkout", children),
		"An order cannot have that many tickets at this price", "Total €47.00")

	// A buyer who changes a price type and presses Pay in the same form submission is shown the new total before
	// paying.
	checkout(
		b.form(s, "/e/family/checkout", "/e/family/checkout", url.Values{
			"action":  {"pay"},
			"email":   {"ada@example.org"},
			"name":    {"Ada"},
			fields[1]: {"0"},
		}),
		"Total €55.00",
	)
}

func TestPriceTypesInTheAPI(t *testing.T) {
	g := newTestCluster(t, familySpec())
	s := g.serve()
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	if h.Amount.AmountMinor != 4200 || h.Seats[1].PriceType != "Adult" || h.Seats[1].PriceMinor != 2100 {
		t.Errorf("a new hold: %+v", h)
	}
	path := "/api/v1/holds/" + h.ID
	child := func(name string) shop.PriceTypesRequest {
		return shop.PriceTypesRequest{Seats: []shop.SeatPriceTypeRequest{{Index: h.Seats[1].Index, PriceType: name}}}
	}
	h = b.api(s, "POST", path+"/price-types", child("cHILD")).want(200).hold()
	if h.Amount.AmountMinor != 3400 || h.Seats[0].PriceType != "Adult" || h.Seats[1].PriceType != "Child" ||
		h.Seats[1].PriceMinor != 1300 {
		t.Errorf("with a child: %+v", h)
	}
	b.api(s, "POST", path+"/price-types", child("Senior")).want(400).wantText("seats[0].price_type")
	// A replacement seat inherits the child price type of the seat it replaces.
	h = b.api(s, "PATCH", path, theSeats(h.Seats[0].Index, 9)).want(200).hold()
	if h.Amount.AmountMinor != 3400 || h.Seats[1].PriceType != "Child" {
		t.Errorf("after a change of seats: %+v", h)
	}
}

// An early price for two seats ends within a hold of three. Each choice beside a seat says what it is then charged.
func TestPriceTypesWhenAnEarlyPriceEnds(t *testing.T) {
	spec := familySpec()
	spec.Prices.Steps = []eventspec.PriceStep{
		{Name: "Early", Tier: eventspec.TierOf(0), TypeMinor: []int64{1500, 700}, Seats: 2}}
	s := newTestCluster(t, spec).serve()
	b := newBrowser(t)
	want := func(h shop.HoldResponse, prices string) {
		t.Helper()
		var got [][]int64
		for _, seat := range h.Seats {
			got = append(got, []int64{seat.PriceMinor})
			for _, kind := range seat.PriceTypes {
				got[len(got)-1] = append(got[len(got)-1], kind.PriceMinor)
			}
		}
		if fmt.Sprint(got) != prices {
			t.Errorf("the seats cost, and would cost by type, %v, want %s", got, prices)
		}
	}
	h := b.hold(s, theSeats(0, 1))
	want(h, "[[1600 1600 800] [1600 1600 800]]")
	path := "/api/v1/holds/" + h.ID
	want(b.api(s, "PATCH", path, theSeats(0, 1, 2)).want(200).hold(),
		"[[1600 1600 1300] [1600 1600 1300] [2100 2100 1300]]")
	for _, page := range []string{"checkout", "seats"} {
		b.get(s, "/e/family/"+page).want(200).find(
			`(?s)(€16.00 · Adult.*€13.00 · Child.*€16.00 · Adult.*€13.00 · Child.*€21.00 · Adult.*€13.00 · Child)`)
	}
	child := shop.PriceTypesRequest{Seats: []shop.SeatPriceTypeRequest{{Index: 0, PriceType: "Child"}}}
	want(b.api(s, "POST", path+"/price-types", child).want(200).hold(),
		"[[1300 2100 1300] [1600 1600 1300] [2100 2100 1300]]")
}

func TestCheckoutHasTheOrganizersTermsAndTranslations(t *testing.T) {
	spec := familySpec()
	spec.Organization = "acme"
	g := newTestCluster(t, spec)
	for _, c := range []command.Command{
		&command.PutProfile{Organization: "acme", Profile: organization.Profile{TermsURL: "https://example.org/terms"}},
		&command.PutTranslations{Organization: "acme",
			Translations: []organization.Translation{{Language: "de", Original: "Adult", Text: "Erwachsene"}}},
	} {
		must(t, conn.Of(g.client).SubmitToDirectory(t.Context(), c))
	}
	s := g.serve()
	b := newBrowser(t)
	b.hold(s, theSeats(0, 1))
	page := b.get(s, "/e/family/checkout?lang=de").want(200)
	page.find(`(<a href="https://example.org/terms"[^>]*>Für diese Bestellung)`)
	page.wantText("Erwachsene × 2").wantNoText("Adult")
}
