package eventfile

import (
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

const family = `name: family
currency: eur
venue: {time_zone: Europe/Berlin}
price_types: [{name: adult}, {name: child, per_order: 4}]
tiers:
  - name: Stalls
    price: 49
    prices: {child: 20}
    steps:
      - {name: Early bird, price: 39, prices: {child: 15}, until: 2027-01-31 23:59}
      - {name: First seats, price: 45, seats: 200}
  - {name: Circle, price: 30}
sections:
  - {name: Floor, tier: Stalls, capacity: 500}
`

func TestPriceTypesAndSteps(t *testing.T) {
	spec := read(t, family)
	want := eventspec.Prices{
		Types: []eventspec.PriceType{{Name: "adult"}, {Name: "child", PerOrderMax: 4, TierMinor: []int64{2000, 3000}}},
		Steps: []eventspec.PriceStep{
			// 23:59 at the venue is 22:59 UTC.
			{
				Name:      "Early bird",
				Tier:      eventspec.TierOf(0),
				Until:     eventspec.LocalTime{UnixMs: 1_801_436_340_000, Local: "2027-01-31 23:59"},
				TypeMinor: []int64{3900, 1500},
			},
			{Name: "First seats", Tier: eventspec.TierOf(0), Seats: 200, TypeMinor: []int64{4500, 4500}},
		},
	}
	if !reflect.DeepEqual(spec.Prices, want) {
		t.Errorf("got %+v, want %+v", spec.Prices, want)
	}
	for _, c := range []struct{ old, new, want string }{
		{"prices: {child: 20}", "prices: {chld: 20}", `x.yaml:8: tiers[0].prices.chld: there is no other price type "chld"; did you mean "child"?`},
		{"prices: {child: 20}", "prices: {child: 20.5}", "x.yaml:8: tiers[0].prices.child: "},
		{"{name: adult}", "{name: adult, per_order: 2}", "x.yaml:4: price_types[0]: "},
		{", seats: 200", "", "x.yaml:11: tiers[0].steps[1]"},
		{"until: 2027-01-31 23:59", "until: 2027-02-31 23:59", "x.yaml:10: tiers[0].steps[0].until: "},
	} {
		refused(t, strings.Replace(family, c.old, c.new, 1), c.want)
	}
}
