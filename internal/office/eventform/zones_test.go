package eventform

import (
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestAnInstantIsShownOnTheClocksOfItsDatesVenue(t *testing.T) {
	const instant = "2041-01-02T13:00:00Z"
	file, err := eventfile.Parse("tour", []byte(`{name: tour, currency: eur, venue: {name: Hall, time_zone: Europe/Berlin},
tiers: [{name: All, price: 0, quantity: 5}],
dates: [{name: away, starts: "`+instant+`", venue: {name: Barn, time_zone: Europe/Helsinki}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	f, err := New(Dates, file, "", locale.English)
	if got := f.typed["dates[away].time"]; err != nil || got != "15:00" {
		t.Errorf("the form has %q, want 15:00 in Helsinki: %v", got, err)
	}

	w := Wording{Locale: locale.English, TimeZone: "Europe/Berlin", Zones: map[string]string{"away": "Europe/Helsinki"}}
	rows := w.Changes([]organizer.Difference{{Field: "dates[away].starts", Before: instant, After: "2041-01-02 16:00"}})
	if got, want := rows[0].Before, "Wednesday, 2 January 2041, 15:00"; got != want {
		t.Errorf("the review has %q, want %q", got, want)
	}
}
