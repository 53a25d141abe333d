package eventform

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

const (
	galaFile = `name: gala
currency: eur
venue: {name: Hall, time_zone: UTC}
checkout: {mode: test, account: acct_test}
`
	oneDate = "starts: 2041-01-01 20:00\n"
	types   = "tiers: [{name: Gold, price: 80, quantity: 5}, {name: Silver, price: 30, quantity: 5}]\n"
	seats   = "tiers: [{name: Gold, price: 80}, {name: Silver, price: 30}]\n" +
		"sections: [{name: A, tier: Gold, rows: A-B x 4}, {name: B, tier: Silver, rows: A-B x 4}]\n"
	kept   = "allocations: [{name: members, seats: [{section: A, rows: A}]}, {name: sponsor, seats: [{section: B, rows: B}]}]\n"
	addOns = "add_ons: [{name: Bus, price: 5, stock: 9}, {name: Car, price: 9, stock: 9}]\n"
)

func parseGala(t *testing.T, text string) eventfile.File {
	t.Helper()
	file, err := eventfile.Parse("test", []byte(galaFile+text))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// submit loads a step's page from one file, types pairs of a name and a value, and sends it when the stored file is another.
func submit(step *Step, loaded, stored eventfile.File, inputs ...string) *Form {
	page, _ := New(step, loaded, "first", locale.English)
	posted := url.Values{"saved": {page.Saved()}}
	for name, value := range page.typed {
		posted.Set(name, value)
	}
	for list, ids := range page.rows {
		posted[list] = ids
	}
	for i := 0; i < len(inputs); i += 2 {
		posted.Set(inputs[i], inputs[i+1])
	}
	f, _ := New(step, stored, "first", locale.English)
	f.Read(posted)
	return f
}

func TestAReferenceToARemovedRowDoesNotPassToTheRowThatTakesItsName(t *testing.T) {
	const twoDays = "days: [{name: Fri, starts: 2041-01-04 10:00, ends: 2041-01-04 20:00},\n" +
		"  {name: Sat, starts: 2041-01-05 10:00, ends: 2041-01-05 20:00}]\n"
	for name, c := range map[string]struct {
		step                       *Step
		file, list, removed, other string
	}{
		"entrance": {Prices, oneDate + types + "entrances: [{name: VIP, admits: [Gold]}]", "tiers", "Gold", "Silver"},
		"section":  {Prices, oneDate + seats, "tiers", "Gold", "Silver"},
		"allocated ticket type": {Prices, oneDate + types + "allocations: [{name: press, seats: [{section: Gold, quantity: 2}]}]",
			"tiers", "Gold", "Silver"},
		"allocated section": {SeatingPlan, oneDate + seats + kept, "sections", "A", "B"},
		"phase": {Allocations, oneDate + seats + kept + "phases: [{name: Sale, opens: 2040-01-01 10:00, allocations: [members]}]",
			"allocations", "members", "sponsor"},
		"add-on": {Checkout, oneDate + types + addOns + "entrances: [{name: Gate, admits: [Bus]}]", "add_ons", "Bus", "Car"},
		"day":    {Details, twoDays + "tiers: [{name: Day, price: 5, quantity: 5, days: [Fri]}]", "days", "Fri", "Sat"},
	} {
		t.Run(name, func(t *testing.T) {
			stored := parseGala(t, c.file)
			for _, otherName := range []string{c.other, c.removed} {
				f := submit(c.step, stored, stored,
					rowName(c.list, c.removed)+removeKey, "on", rowName(c.list, c.other)+".name", otherName)
				if _, ok := f.Build(); ok {
					t.Errorf("with the other row called %s the form is accepted, want a mistake", otherName)
				}
			}
		})
	}
}

func TestATickedAddOnFollowsItsNewName(t *testing.T) {
	stored := parseGala(t, oneDate+types+addOns+"entrances: [{name: Gate, admits: [Bus]}]")
	for _, bus := range [][]string{{"add_ons[Bus].name", "Car"}, {"add_ons[Bus].remove", "on"}} {
		f := submit(Checkout, stored, stored, append(bus, "add_ons[Car].name", "Bus", "entrances[Gate].admits", "Car")...)
		file, _ := f.Build()
		if got := fmt.Sprint(file.Spec.AdmittedNames("Gate")); got != "[Bus]" {
			t.Errorf("%v: the gate admits %s, want [Bus]; mistakes: %v", bus, got, f.Mistakes())
		}
	}
}

func TestAnEditOfASectionWhoseNameHasPassedToAnotherIsAConflict(t *testing.T) {
	parse := func(sections string) eventfile.File {
		sections = strings.NewReplacer("{", "{tier: Gold, name: ", ":", ", capacity:").Replace(sections)
		return parseGala(t, oneDate+"tiers: [{name: Gold, price: 8}, {name: Silver, price: 3}]\nsections: ["+sections+"]")
	}
	loaded := parse("{Box: 99}, {A: 80}, {B: 30}")
	for name, c := range map[string]struct {
		sections string // after the colleague's save
		want     bool
	}{
		"swap":            {"{Box: 99}, {B: 80}, {A: 30}", true},
		"takeover":        {"{Box: 99}, {A: 30}", true},
		"with a new one":  {"{Box: 99}, {A: 30}, {B: 9}", true},
		"with new sizes":  {"{B: 81}, {A: 31}", true},
		"another removed": {"{A: 80}, {B: 30}", false},
		"another renamed": {"{Loge: 99}, {A: 80}, {B: 30}", false},
		"another field":   {"{Box: 99}, {A: 85}, {B: 30}", false},
	} {
		for _, edit := range [][]string{{"sections[A].tier", "Silver"}, {"sections[A].remove", "on"}} {
			f := submit(SeatingPlan, loaded, parse(c.sections), edit...)
			if got := strings.Contains(fmt.Sprint(f.Mistakes()), "colleague"); got != c.want {
				t.Errorf("%s, %v: the mistakes are %v, want a conflict: %t", name, edit, f.Mistakes(), c.want)
			}
		}
	}

	// Their inputs do not tell these rows apart.
	if f := submit(SeatingPlan, parse("{A: 5}, {B: 5}"), parse("{B: 5}, {A: 5}"), "sections[A].tier", "Silver"); !f.Failed() {
		t.Error("swapped sections: no mistake, want a conflict")
	}
}

func TestAColleagueSwapsTheNamesOfEntriesWithIDs(t *testing.T) {
	const file = "tiers: [{id: g, name: Gold, price: 80, quantity: 5}, {id: s, name: Silver, price: 30, quantity: 5}]\n" +
		"entrances: [{name: Gate}]\nallocations: [{name: press}]\ndates: [{name: first, starts: 2041-01-01 20:00}]"
	loaded := parseGala(t, file)
	stored := parseGala(t, strings.NewReplacer("Gold", "Silver", "Silver", "Gold").Replace(file))
	built, ok := submit(Prices, loaded, stored, "tiers[g].price", "90").Build()
	if !ok || built.Spec.Tiers[0].Name != "Silver" || built.Spec.Tiers[0].PriceMinor != 90_00 {
		t.Errorf("the tiers are %+v, want the new price for the one that was Gold", built.Spec.Tiers)
	}
	for step, edit := range map[*Step][]string{
		Checkout:    {"entrances[Gate].admits", "Gold"},
		Allocations: {"allocations[press].standing:Gold", "2"},
		OneDate:     {"dates[first].price.Gold", "70"},
	} {
		if submit(step, loaded, loaded, edit...).Failed() || submit(step, loaded, stored).Failed() {
			t.Errorf("%v: a mistake without the swap or without the edit, want none", edit)
		}
		if !submit(step, loaded, stored, edit...).Failed() {
			t.Errorf("%v: no mistake, want a conflict", edit)
		}
	}
}

func TestADateThatIsNamedLikeAFieldKeepsItsTimeZoneToItself(t *testing.T) {
	wording := Wording{Locale: locale.English, TimeZone: "UTC", Zones: map[string]string{"doors": "Asia/Tokyo"}}
	rows := wording.Changes([]organizer.Difference{{Field: "doors", After: "2041-01-01T10:00:00Z"}})
	if !strings.Contains(rows[0].After, "10:00") {
		t.Errorf("the doors open at %s, want 10:00", rows[0].After)
	}
}
