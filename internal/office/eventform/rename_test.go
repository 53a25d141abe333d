package eventform

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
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
	page, _ := New(step, loaded, "")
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
	f, _ := New(step, stored, "")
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
		"allocated ticket type": {Prices, oneDate + types + "allocations: [{name: press, seats: [{section: Gold, units: 1-2}]}]",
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

func TestAnEditOfARowWhoseNameHasPassedToAnotherIsAConflict(t *testing.T) {
	const (
		gold   = "{name: Gold, price: 80, quantity: 5}"
		silver = "{name: Silver, price: 30, quantity: 5}"
		cheap  = "{name: Gold, price: 30, quantity: 5}"
	)
	loaded := parseGala(t, oneDate+"tiers: [{name: Box, price: 99, quantity: 5}, "+gold+", "+silver+"]")
	for name, c := range map[string]struct {
		tiers string // after the colleague's save
		want  bool
	}{
		"swap":            {"{name: Box, price: 99, quantity: 5}, {name: Silver, price: 80, quantity: 5}, " + cheap, true},
		"takeover":        {"{name: Box, price: 99, quantity: 5}, " + cheap, true},
		"with a new one":  {"{name: Box, price: 99, quantity: 5}, " + cheap + ", {name: Silver, price: 9, quantity: 5}", true},
		"with new prices": {"{name: Silver, price: 81, quantity: 5}, {name: Gold, price: 31, quantity: 5}", true},
		"another removed": {gold + ", " + silver, false},
		"another renamed": {"{name: Loge, price: 99, quantity: 5}, " + gold + ", " + silver, false},
		"another field":   {"{name: Box, price: 99, quantity: 5}, {name: Gold, price: 85, quantity: 5}, " + silver, false},
	} {
		stored := parseGala(t, oneDate+"tiers: ["+c.tiers+"]")
		for _, edit := range [][]string{{"tiers[Gold].quantity", "50"}, {"tiers[Gold].remove", "on"}} {
			f := submit(Prices, loaded, stored, edit...)
			if got := strings.Contains(fmt.Sprint(f.Mistakes()), "colleague"); got != c.want {
				t.Errorf("%s, %v: the mistakes are %v, want a conflict: %t", name, edit, f.Mistakes(), c.want)
			}
		}
	}

	// Their inputs do not tell these rows apart.
	swapped := strings.NewReplacer("members", "sponsor", "sponsor", "members").Replace(kept)
	f := submit(Allocations, parseGala(t, oneDate+seats+kept), parseGala(t, oneDate+seats+swapped), "allocations[members].owner", "Club")
	if !f.Failed() {
		t.Error("swapped allocations: no mistake, want a conflict")
	}
}
