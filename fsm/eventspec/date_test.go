package eventspec

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func runOfDates() Spec {
	return Spec{Name: "run", Currency: "eur", Tiers: []Tier{{Name: "Stalls", PriceMinor: 40}, {Name: "Circle", PriceMinor: 25}},
		Sections: []Section{{Name: "Stalls", Tier: TierOf(0), Capacity: 5}, {Name: "Circle", Tier: TierOf(1), Capacity: 5}},
		Prices: Prices{
			Types: []PriceType{{Name: "adult"}, {Name: "child", TierMinor: []int64{20, 10}}, {Name: "patron", TierMinor: []int64{60, 25}}},
			Steps: []PriceStep{{Name: "early", Tier: TierOf(0), Seats: 1, TypeMinor: []int64{30, 15, 60}},
				{Name: "early", Tier: TierOf(1), Seats: 1, TypeMinor: []int64{21, 10, 21}}},
		},
		PaymentRules: PaymentRules{Mode: holdfast.ModeTest, Account: "a", TaxBps: 700, FeeTax: OwnRate{Set: true, Bps: 1900}}}
}

func TestADatesPriceReplacesAllThatDependsOnIt(t *testing.T) {
	// Each list has the adult, child and patron prices of the stalls: first the early ones, and then the normal ones.
	for want, prices := range map[string][]TierPrice{
		"[30 15 60] [40 20 60]": nil,
		"[90 20 90] [90 20 90]": {{Tier: "Stalls", PriceMinor: 90}},
		"[18 18 60] [18 18 60]": {{Tier: "Stalls", PriceMinor: 18}},
		"[70 45 70] [90 45 90]": {{Tier: "Stalls", PriceMinor: 70, Early: true}, {Tier: "Stalls", PriceMinor: 90},
			{Tier: "Stalls", PriceMinor: 45, PriceType: "child"}},
		"[12 12 60] [40 20 60]": {{Tier: "Stalls", PriceMinor: 12, Early: true}},
		"[30 5 60] [40 5 60]":   {{Tier: "Stalls", PriceMinor: 5, PriceType: "child"}},
	} {
		show := Show{Spec: runOfDates(), Dates: []Date{{Name: "gala", Prices: prices}}}
		if err := show.Validate(); err != nil {
			t.Fatal(err)
		}
		e := show.Event(&show.Dates[0])
		early := e.PriceList(0, func(holdfast.TierIndex) uint32 { return 0 })
		if got := fmt.Sprint(early[:3], e.NormalPrices()[:3]); got != want || fmt.Sprint(early[3:]) != "[21 10 21]" {
			t.Errorf("%+v: the stalls cost %s, want %s; the circle %v", prices, got, want, early[3:])
		}
		if !Equal(show.Spec, runOfDates()) {
			t.Errorf("%+v has changed the show", prices)
		}
	}
}

func TestADatesTaxRateIsAlsoThatOfItsFees(t *testing.T) {
	show := Show{Spec: runOfDates()}
	for want, own := range map[TaxRates]DateTax{
		{700, 700, 1900}: {},
		{900, 900, 900}:  {Tickets: OwnRate{true, 900}},
		{0, 0, 0}:        {Tickets: OwnRate{true, 0}},
		{0, 2100, 500}:   {Tickets: OwnRate{true, 0}, AddOns: OwnRate{true, 2100}, Fees: OwnRate{true, 500}},
	} {
		if rules := show.Event(&Date{Name: "a", Tax: own}).PaymentRules; rules.TaxRates() != want || !rules.HasTaxRate() {
			t.Errorf("%+v: the rates are %v, want %v", own, rules.TaxRates(), want)
		}
	}
}

func TestADatesOnSaleTakesItsPresaleAlong(t *testing.T) {
	const hour = 3_600_000
	at := func(hours int64) LocalTime { return LocalTime{UnixMs: hours * hour} }
	beforeStart := func(hours int64) LocalTime { return LocalTime{Relative: true, OffsetMs: -hours * hour} }
	for want, change := range map[string]func(*Spec){
		"[0 0 0] 50-0": func(*Spec) {},
		"[0 0 0] 46-49 50-90": func(s *Spec) {
			s.Phases = []Phase{{Name: "a", Opens: at(6), Closes: at(9), Audience: ForCodes}, {Name: "b", Opens: at(10), Closes: at(90)}}
		},
		"[0 0 0] 50-0 98-0": func(s *Spec) {
			s.Phases = []Phase{{Name: "a", Opens: beforeStart(80)}, {Name: "door", Opens: beforeStart(2)}}
		},
		"[0 0 0] 40-50 50-0": func(s *Spec) {
			s.Phases = []Phase{{Name: "a", Opens: beforeStart(90), Closes: beforeStart(80), Audience: ForCodes},
				{Name: "b", Opens: beforeStart(80)}}
		},
		"[48 49 50]": func(s *Spec) {
			s.Queue = QueueRules{Enabled: true, OpensMs: 8 * hour, DrawMs: 9 * hour, SaleMs: 10 * hour}
		},
	} {
		show := Show{Spec: runOfDates()}
		change(&show.Spec)
		e := show.Event(&Date{Name: "a", Starts: at(100), OnSale: at(50)})
		got := fmt.Sprint([]int64{e.Queue.OpensMs / hour, e.Queue.DrawMs / hour, e.Queue.SaleMs / hour})
		for _, p := range e.Phases {
			got += fmt.Sprint(" ", p.Opens.UnixMs/hour, "-", p.Closes.UnixMs/hour)
		}
		if err := e.Validate(); got != want || err != nil {
			t.Errorf("the schedule is %s, want %s; %v", got, want, err)
		}
	}
}

func TestADateWithBadOverridesIsRefused(t *testing.T) {
	for field, d := range map[string]Date{
		"on_sale":       {OnSale: LocalTime{Relative: true, OffsetMs: -1}},
		"tax.percent":   {Tax: DateTax{Fees: OwnRate{true, 100}}},
		"tax.fees":      {Tax: DateTax{Tickets: OwnRate{true, 100}, Fees: OwnRate{true, BpsMax + 1}}},
		"type_prices":   {Prices: []TierPrice{{Tier: "Stalls", PriceType: "adult"}}},
		"prices":        {Prices: []TierPrice{{Tier: "Stalls", Early: true}, {Tier: "Stalls", Early: true}}},
		"door_staff[1]": {DoorStaff: []string{"a@example.org", "B@example.org"}},
	} {
		d.Name = "gala"
		err, _ := (&Show{Spec: runOfDates(), Dates: []Date{d}}).Validate().(*holdfast.Error)
		if err == nil || err.Field != "dates[0]."+field {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestDoorStaffHasALimit(t *testing.T) {
	s := runOfDates()
	s.DoorStaff = slices.Repeat([]string{"a@example.org"}, DoorStaffMax)
	if err := s.Validate(); err != nil {
		t.Error(err)
	}
	s.DoorStaff = append(s.DoorStaff, "b@example.org")
	if s.Validate() == nil {
		t.Error("one more person was accepted")
	}
}
