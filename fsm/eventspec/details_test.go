package eventspec_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

func TestInvalidDetailsNameTheirField(t *testing.T) {
	at := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: ms} }
	for _, c := range []struct {
		field   string
		details eventspec.Details
	}{
		{"", eventspec.Details{Description: strings.Repeat("x", eventspec.DescriptionMax), Doors: at(1), Starts: at(1), Ends: at(2), Contact: eventspec.Contact{Email: "a@b.example"}}},
		{"description", eventspec.Details{Description: strings.Repeat("x", eventspec.DescriptionMax+1)}},
		{"description", eventspec.Details{Description: "a\tb"}},
		{"venue.address", eventspec.Details{Venue: eventspec.Venue{Address: "two\nlines"}}},
		{"venue.name", eventspec.Details{Venue: eventspec.Venue{Name: strings.Repeat("x", eventspec.DetailBytesMax+1)}}},
		{"performers", eventspec.Details{Performers: make([]string, eventspec.PerformersMax+1)}},
		{"performers[1]", eventspec.Details{Performers: []string{"Ensemble", ""}}},
		{"starts", eventspec.Details{Starts: at(-1)}},
		{"starts", eventspec.Details{Doors: at(2), Starts: at(1)}},
		{"ends", eventspec.Details{Doors: at(2), Ends: at(1)}},
		{"contact.email", eventspec.Details{Contact: eventspec.Contact{Email: "tickets"}}},
		{"image", eventspec.Details{Image: eventspec.Image{Width: 1, Height: 1}}},
		{"image", eventspec.Details{Image: eventspec.Image{Hash: [32]byte{1}, Width: 1}}},
	} {
		s := eventspec.Spec{
			Name:     "a",
			Currency: "eur",
			Tiers:    []eventspec.Tier{{Name: "one"}},
			Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 1}},
			Details:  c.details,
		}
		if err := s.Validate(); (err == nil) != (c.field == "") || err != nil && fieldOf(err) != c.field {
			t.Errorf("got %v, want an error of %q", err, c.field)
		}
	}
}

func TestMissingFieldsBeforePublishing(t *testing.T) {
	s := eventspec.Spec{Title: "Hamlet", Details: eventspec.Details{Venue: eventspec.Venue{Name: "Stadttheater"}}}
	if got := s.MissingFields(); !slices.Equal(got, []string{"venue.time_zone", "starts"}) {
		t.Errorf("missing: %q, want %q", got, []string{"venue.time_zone", "starts"})
	}
	s.TimeZone.Name = "Europe/Berlin"
	s.Details.Starts = eventspec.LocalTime{UnixMs: 1}
	if got := s.MissingFields(); got != nil {
		t.Errorf("missing: %q, want nil", got)
	}
}
