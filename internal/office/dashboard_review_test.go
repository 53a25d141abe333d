package office_test

// This file checks that the editor says what really happens: in its hints, in the review of a change, and before a confirmation.

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestABlankEndOfAPhaseNamesItsTime(t *testing.T) {
	b := newHamlet(t)
	b.form(hamlet+"/edit/phases").send("add", "phases").send("add", "phases").send(
		"phases[#1].name", "Presale", "phases[#1].opens", "2041-01-10T10:00",
		"phases[#2].name", "Public", "phases[#2].opens", "2041-01-20T10:00").saved()
	b.form(hamlet+"/edit/phases").is(200, "when “Public” opens: Sunday, 20 January 2041, 10:00.").
		send("phases[public].waiting_room", "yes", "phases[public].join_before", "45").saved()
	b.form(hamlet+"/edit/phases").is(200, "when the waiting room of “Public” opens: Sunday, 20 January 2041, 09:15.")
}

func TestTheReviewNamesEachPromoCode(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	const promos = "checkout.promos"
	b.form(gala+"/edit/codes").send("add", promos).send("add", promos).send(promos+"[#1].code", "EARLY", promos+"[#1].percent", "10",
		promos+"[#2].code", "FIVER", promos+"[#2].amount", "5", promos+"[#2].uses", "20").lists(
		"Promo codes › FIVER |  | Added",
		"Promo codes › FIVER › Or a fixed amount | – | 5.00",
		"Promo codes › FIVER › Maximum uses | – | 20",
		"Promo codes › EARLY |  | Added",
		"Promo codes › EARLY › Discount | – | 10 %").confirm()
	f := b.form(gala + "/edit/codes")
	first := f.values[promos][0]
	f.send(promos+"["+first+"].remove", "on").lists("Promo codes › Hidden (…" + first[len(first)-4:] + ") |  | Removed")
}

func TestTheReviewCountsTheTicketsOfAnAllocation(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	addDates(b)
	f := b.form(gala+"/edit/allocations").send("add", "allocations").set("allocations[#1].name", "Press")
	f.values["seat"] = []string{"4", "5", "6"}
	f.send().lists("Allocations › Press | 0 tickets | 3 tickets", "Allocations › Press |  | Added").confirm()
	b.form(gala+"/edit/allocations").send("seat", "5", "target", "").lists("Allocations › Press | 3 tickets | 2 tickets")
}

func TestRenamedDaysAreReviewedAsRenamed(t *testing.T) {
	b := newFestival(t)
	b.form(dunes+"/edit/details").send("days[Friday].name", "Day one").is(200, "Festival days › Day one › Name").
		lacks("Added", "Removed")
}

func TestMovedDraftsAreReviewedAsMoved(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	addDates(b)
	b.form(gala+"/edit/dates").send("add", "dates").send("dates[#1].day", "2041-04-02", "dates[#1].time", "19:30").confirm()
	b.form(gala+"/edit/dates").send("dates[gala-2041-04-02-1930].time", "20:00").
		is(200, "Tuesday, 2 April 2041, 19:30<td>Tuesday, 2 April 2041, 20:00").lacks("(new)", "(deleted)")
}

// More dates than the table has rows for settings, without names, as a person writes them into a file.
func TestTheReviewHasThePricesOfEveryNewDate(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	addDates(b)
	const dates = 42
	var added strings.Builder
	for i := range dates {
		fmt.Fprintf(&added, "  - {starts: %d-05-01 19:30, title: %s, prices: {stalls: %d}}\n", 2042+i, strings.Repeat("a", 150), 100+i)
	}
	f := b.form(gala + "/edit/file")
	before, rest, _ := strings.Cut(strings.ReplaceAll(f.values.Get("text"), "\r", ""), "\ndates:\n")
	lines := strings.SplitAfter(rest, "\n")
	end := 0
	for end < len(lines) && strings.HasPrefix(lines[end], " ") {
		end++
	}
	f = f.send("text", before+"\ndates:\n"+strings.Join(lines[:end], "")+added.String()+strings.Join(lines[end:], ""))
	for i := range dates {
		f.is(200, fmt.Sprintf("stalls €%d.00", 100+i))
	}
}

func TestADateWithItsOwnStandingPlanHasAQuantity(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	addDates(b)
	const date = "/dashboard/events/" + secondDate
	b.form(date+"/edit/plan").send("seating.template", "standing", "seating.capacity", "70", "for_dates", secondDate).confirm()
	b.form(date+"/edit/seating").send("tiers[admission].quantity", "90").is(200, ">70<td>90").confirm()
	b.form(date+"/edit/prices").send("tiers[admission].name", "Floor", "tiers[admission].price", "12").confirm()
	b.form(date+"/edit/plan").is(200, `value="standing" checked`, `value="90"`).send("seating.capacity", "80").confirm()
	own := new(s.named(secondDate).Spec).WithoutRemoved()
	if own.Capacity() != 80 || own.Tiers[0].Name != "Floor" || own.Tiers[0].PriceMinor != 12_00 {
		t.Errorf("the date has %d tickets of %+v, want 80 of Floor at 12.00", own.Capacity(), own.Tiers)
	}
	if !new(s.current()).Spec.HasSeats() {
		t.Error("the first date has lost its seats")
	}
}

func TestTheFormForAnotherSizeOpensOnTheCurrentPlan(t *testing.T) {
	b := newHamlet(t)
	for _, want := range []map[string]string{
		{"template": "theatre", "rows": "9", "seats": "12", "balcony": "0"},
		{"template": "theatre", "rows": "7", "seats": "31", "balcony": "3"},
		{"template": "arena", "rows": "4", "seats": "10", "capacity": "321"},
		{"template": "standing", "capacity": "77"},
	} {
		f := b.form(hamlet + "/edit/plan")
		for key, value := range want {
			f.set("seating."+key, value)
		}
		f.send().confirm()
		for key, value := range want {
			if got := b.form(hamlet + "/edit/plan").values.Get("seating." + key); got != value {
				t.Errorf("after %v, the form opens with the %s %q", want, key, got)
			}
		}
	}
	b.form(hamlet+"/edit/plan").attach("seating.plan", "a.csv", []byte("section,row,seat\nPit,A,1\n")).send("seating.template", "own").confirm()
	b.form(hamlet+"/edit/plan").is(200, `value="own" checked`)
}

func TestPaymentMethodsAreTicked(t *testing.T) {
	b := newHamlet(t)
	f := b.form(hamlet+"/edit/payment").is(200, `value="card"> Card`, `value="ideal"> iDEAL`)
	f.lacks("TWINT") // it takes no euros
	f.values["checkout.methods"] = []string{"card", "ideal"}
	f.send().saved()
	b.file("hamlet").want(200, "methods: - card - ideal")
	b.form(hamlet+"/edit/payment").is(200, `value="ideal" checked`)
}

func TestADraftIsNeitherPostponedNorCancelled(t *testing.T) {
	b := newHamlet(t)
	b.get(hamlet+"/date").want(200, "This is still a draft").lacks("Review the")
	b.post(hamlet+"/date/cancel").want(200, "delete it instead").lacks(`name="confirm"`)
}

func TestACancellationNamesItsDates(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	addDates(b)
	b.post(gala+"/date/cancel", "all-dates", "on").want(200, "<li>Wednesday, 13 March 2041, 19:30").lacks("<li>" + secondDate)
}

func TestTheEditorAndItsReviewSpeakGerman(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.post("/dashboard/language", "language", "de", "back", gala)
	// The category has a name that the catalogue knows, and must keep it.
	f := b.form(gala+"/edit/prices").is(200, "Preiskategorien", `value="25,00"`).send("tiers[stalls].name", "Balcony").confirm()
	f.send("tiers[stalls].price", "").wrong("tiers[stalls].price", "Bitte ausfüllen").
		send("tiers[stalls].price", "1.030,50").is(200, `<td>Preiskategorien › Balcony › Preis<td class="note">25,00<td>1030,50`).confirm()
	version := b.current().Version
	b.form(gala + "/edit/prices").send().saved()
	if e := b.current(); e.Version != version || e.Spec.Tiers[0].PriceMinor != 1030_50 {
		t.Errorf("version %d costs %d, want version %d with 1030.50", e.Version, e.Spec.Tiers[0].PriceMinor, version)
	}
}
