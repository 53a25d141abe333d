package eventfile

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

const showFile = `name: hamlet
title: Hamlet
currency: eur
venue: {name: Hall, time_zone: Europe/Berlin}
tiers: [{name: A, price: "10.00"}]
sections: [{name: Stalls, tier: A, rows: [{rows: A-C, seats: 1-5}]}]
allocations: [{name: Press, seats: [{section: Stalls, rows: A}]}]
dates:
  - {starts: 2027-03-12 19:30, name: premiere, allocations: [{name: Press, seats: [{section: Stalls, rows: B}]}]}
  - {starts: 2027-03-13 19:30, doors: 2027-03-13 19:00}
  - {starts: 2027-03-14 15:00, venue: {name: Park}}
  - doors: 2027-03-20 18:15
    starts: 2027-03-20 19:00
    ends: 2027-03-20 22:10
    venue: {name: Pier, time_zone: America/New_York}
  - {starts: 2027-03-29 20:00, ends: 2027-03-29 23:05}
`

func TestAShowsFileHasAnEventForEachDate(t *testing.T) {
	f, err := Parse("show", []byte(showFile))
	if err != nil {
		t.Fatal(err)
	}
	dates := f.Events()
	var got []string
	for _, s := range dates {
		got = append(got, strings.Join([]string{s.Name, s.ShowName(), s.Details.Venue.Name,
			strings.Repeat("+", len(s.Allocations[0].Spans)), s.TimeZone.Name,
			inUTC(s.Details.Doors), inUTC(s.Details.Starts), inUTC(s.Details.Ends)}, " "))
	}
	want := `premiere hamlet Hall ++ Europe/Berlin - 03-12T18:30 -
hamlet-2027-03-13-1930 hamlet Hall + Europe/Berlin 03-13T18:00 03-13T18:30 -
hamlet-2027-03-14-1500 hamlet Park + Europe/Berlin - 03-14T14:00 -
hamlet-2027-03-20-1900 hamlet Pier + America/New_York 03-20T22:15 03-20T23:00 03-21T02:10
hamlet-2027-03-29-2000 hamlet Hall + Europe/Berlin - 03-29T18:00 03-29T21:05`
	if strings.Join(got, "\n") != want {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), want)
	}

	text, err := new(FileOf(f.Show())).Format()
	if err != nil {
		t.Fatalf("the dates have no file: %v", err)
	}
	if f, err = Parse("export", text); err != nil || !eventspec.Equal(f.Events(), dates) {
		t.Errorf("the export describes other events (%v):\n%s", err, text)
	}
}

func inUTC(at eventspec.LocalTime) string {
	if !at.IsSet() {
		return "-"
	}
	return time.UnixMilli(at.UnixMs).UTC().Format("01-02T15:04")
}

func TestMistakesOfDatesAreAtTheirFields(t *testing.T) {
	for _, c := range []struct{ old, mistake, field string }{
		{"title: Hamlet", "starts: 2027-03-12 19:30", "starts"},
		{"2027-03-14 15:00", "2027-03-13 19:30", "dates[2].starts"},
		{"2027-03-13 19:00", "2027-03-13 20:00", "dates[1].starts"},
		{"venue: {name: Park}", "prices: {B: 5}", "dates[2].prices.B"},
		{"venue: {name: Park}", "price_class: Top", "dates[2].price_class"},
		{"title: Hamlet", "price_classes: [{name: Top, prices: {B: 5}}]", "price_classes[0].prices.B"},
		{"name: premiere", "name: Premiere", "dates[0].name"},
		{"venue: {name: Park}", "name: premiere", "dates[2].name"},
		{"premiere, allocations: [{name: Press", "premiere, allocations: [{name: Guests", "dates[0].allocations[0].name"},
	} {
		_, err := Parse("show", []byte(strings.Replace(showFile, c.old, c.mistake, 1)))
		if all := Errors(err); len(all) != 1 || all[0].Field != c.field {
			t.Errorf("%s: %v, want a mistake at %s", c.mistake, err, c.field)
		}
	}
}

func TestADateHasItsOwnPrices(t *testing.T) {
	f, err := Parse("show", []byte(strings.Replace(showFile, "name: premiere", "name: premiere, prices: {A: 25}", 1)))
	must(t, err)
	dates := f.Events()
	if premiere, next := dates[0].Tiers[0].PriceMinor, dates[1].Tiers[0].PriceMinor; premiere != 25_00 || next != 10_00 {
		t.Errorf("the premiere costs %d, and the next date %d; want premiere = 2500, next = 1000", premiere, next)
	}
	if back, err := f.Describe().Build(); err != nil || back.Spec.Tiers[0].PriceMinor != 10_00 || !eventspec.Equal(back.Events(), dates) {
		t.Errorf("the export describes other events: %+v; got err = %v; want no error, back.Spec.Tiers[0].PriceMinor = 1000, back.Events() = %+v",
			back, err, dates)
	}
}
