package eventfile

import (
	"slices"
	"strings"
	"testing"
)

const festivalFile = `name: dunes
currency: eur
venue: {name: Meadow, time_zone: Europe/Berlin}
days:
  - {name: Friday, starts: 2027-09-03 14:00, ends: 2027-09-04 04:00, capacity: 9}
  - {name: Saturday, starts: 2027-09-04 12:00, ends: 2027-09-05 04:00}
tiers: [{name: Pass, price: 90}, {name: One day, price: 50, days: [Saturday]}]
sections: [{name: Pass, tier: Pass, capacity: 5}, {name: One day, tier: One day, capacity: 5}]
add_ons: [{name: Camping, price: 5, stock: 3, days: [Friday]}]
entrances: [{name: Gate}, {name: Camp site, admits: [Camping]}]
`

func TestAFestivalLastsAsLongAsItsDays(t *testing.T) {
	spec := read(t, festivalFile)
	if spec.Details.Starts != spec.Days[0].Starts || spec.Details.Ends != spec.Days[1].Ends {
		t.Errorf("it lasts from %v to %v", spec.Details.Starts, spec.Details.Ends)
	}
	if spec.Tiers[1].Days != 0b10 || spec.Tiers[2].Days != 0b01 || !slices.Equal(spec.AdmittedNames("Camp site"), []string{"Camping"}) {
		t.Errorf("the tiers are %+v", spec.Tiers)
	}
	roundTrip(t, spec)
}

func TestMistakesOfDaysAreAtTheirFields(t *testing.T) {
	for _, c := range []struct{ old, mistake, field string }{
		{"ends: 2027-09-04 04:00", "ends: 2027-09-03 04:00", "days[0].ends"},
		{"starts: 2027-09-04 12:00", "starts: 2027-09-04 03:00", "days[1].starts"},
		{"days: [Saturday]", "days: [Sunday]", "tiers[1].days"},
		{"days: [Friday]", "days: [Freitag]", "add_ons[0].days"},
		{"admits: [Camping]", "admits: [Tent]", "entrances[1].admits"},
		{"name: Camp site", "name: gate", "entrances[1].name"},
		{"tier: Pass, capacity: 5", "tier: Pass, rows: A x 5", "days[0].capacity"},
	} {
		_, err := Parse("festival", []byte(strings.Replace(festivalFile, c.old, c.mistake, 1)))
		if all := Errors(err); len(all) != 1 || all[0].Field != c.field {
			t.Errorf("%s: %v, want a mistake at %s", c.mistake, err, c.field)
		}
	}
}
