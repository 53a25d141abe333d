package eventspec

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestADatesPricesReplaceThoseOfItsClass(t *testing.T) {
	top := PriceClass{Name: "Top", Prices: []TierPrice{{Tier: "Stalls", PriceMinor: 50}, {Tier: "Stalls", PriceMinor: 35, PriceType: "child"}}}
	// Each list has the adult, child and patron prices of the stalls: first the early ones, and then the normal ones.
	for want, own := range map[string][]TierPrice{
		"[50 35 60] [50 35 60]": nil,
		"[55 35 60] [55 35 60]": {{Tier: "Stalls", PriceMinor: 55}},
		"[30 30 60] [30 30 60]": {{Tier: "Stalls", PriceMinor: 30}},
		"[50 9 60] [50 9 60]":   {{Tier: "Stalls", PriceMinor: 9, PriceType: "child"}},
		"[45 35 60] [50 35 60]": {{Tier: "Stalls", PriceMinor: 45, Early: true}},
	} {
		show := Show{Spec: runOfDates(), Classes: []PriceClass{top}, Dates: []Date{{Name: "derby", Class: "Top", Prices: own}}}
		if err := show.Validate(); err != nil {
			t.Fatal(err)
		}
		e := show.Event(&show.Dates[0])
		early := e.PriceList(0, func(holdfast.TierIndex) uint32 { return 0 })
		if got := fmt.Sprint(early[:3], e.NormalPrices()[:3]); got != want || fmt.Sprint(early[3:]) != "[21 10 21]" {
			t.Errorf("%+v: the stalls cost %s, want %s; the circle %v", own, got, want, early[3:])
		}
		if e.Details.PriceClass != "Top" || !Equal(show.Spec, runOfDates()) {
			t.Errorf("%+v: the event has the class %q, or the show has changed", own, e.Details.PriceClass)
		}
	}
}

func TestInvalidPriceClassesAreRefused(t *testing.T) {
	for field, classes := range map[string][]PriceClass{
		"dates[0].price_class":         {{Name: "B"}},
		"price_classes":                make([]PriceClass, PriceClassesMax+1),
		"price_classes[0].name":        {{}},
		"price_classes[1].name":        {{Name: "A"}, {Name: "A"}},
		"price_classes[0].prices":      {{Name: "A", Prices: []TierPrice{{Tier: "Roof"}}}},
		"price_classes[0].type_prices": {{Name: "A", Prices: []TierPrice{{Tier: "Stalls", PriceType: "dog"}}}},
	} {
		show := Show{Spec: runOfDates(), Classes: classes, Dates: []Date{{Name: "derby", Class: "A"}}}
		if e, ok := errors.AsType[*holdfast.Error](show.CheckStructure()); !ok || e.Field != field {
			t.Errorf("got %v, want an error about %s", e, field)
		}
	}
}
