package command_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/command"
)

func details(t *rapid.T) (d command.Details) {
	if rapid.Bool().Draw(t, "without details") {
		return d
	}
	text := rapid.StringMatching(`[A-Za-zäß ]{0,60}`)
	d = command.Details{Show: text.Draw(t, "show"), Description: rapid.StringMatching(`[a-zé\n]{0,300}`).Draw(t, "description"),
		Venue:      command.Venue{Name: text.Draw(t, "venue"), Address: text.Draw(t, "address")},
		Performers: rapid.SliceOfN(rapid.StringMatching(`[A-Z][a-z]{0,9}`), 0, command.PerformersMax).Draw(t, "performers")}
	if len(d.Performers) == 0 {
		d.Performers = nil
	}
	if rapid.Bool().Draw(t, "picture") {
		d.Picture = command.Picture{Hash: [32]byte{1}, Width: rapid.Uint16Min(1).Draw(t, "width"), Height: rapid.Uint16Min(1).Draw(t, "height")}
	}
	if rapid.Bool().Draw(t, "contact") {
		d.Contact = command.Contact{Name: text.Draw(t, "contact name"), Mail: "tickets@example.org"}
	}
	if rapid.Bool().Draw(t, "times") {
		at := rapid.Int64Range(1, command.InstantMsMax-2).Draw(t, "doors")
		d.Doors, d.Starts, d.Ends = command.LocalTime{UnixMs: at}, command.LocalTime{UnixMs: at + 1}, command.LocalTime{UnixMs: at + 2}
	}
	return d
}

func TestInvalidDetailsNameTheirField(t *testing.T) {
	at := func(ms int64) command.LocalTime { return command.LocalTime{UnixMs: ms} }
	for _, c := range []struct {
		field   string
		details command.Details
	}{
		{"", command.Details{Description: strings.Repeat("x", command.DescriptionBytesMax), Doors: at(1), Starts: at(1), Ends: at(2), Contact: command.Contact{Mail: "a@b.example"}}},
		{"description", command.Details{Description: strings.Repeat("x", command.DescriptionBytesMax+1)}},
		{"description", command.Details{Description: "a\tb"}},
		{"venue.address", command.Details{Venue: command.Venue{Address: "two\nlines"}}},
		{"venue.name", command.Details{Venue: command.Venue{Name: strings.Repeat("x", command.DetailBytesMax+1)}}},
		{"performers", command.Details{Performers: make([]string, command.PerformersMax+1)}},
		{"performers[1]", command.Details{Performers: []string{"Ensemble", ""}}},
		{"starts", command.Details{Starts: at(-1)}},
		{"starts", command.Details{Doors: at(2), Starts: at(1)}},
		{"ends", command.Details{Doors: at(2), Ends: at(1)}},
		{"contact.mail", command.Details{Contact: command.Contact{Mail: "tickets"}}},
		{"picture", command.Details{Picture: command.Picture{Width: 1, Height: 1}}},
		{"picture", command.Details{Picture: command.Picture{Hash: [32]byte{1}, Width: 1}}},
	} {
		s := command.EventSpec{Name: "a", Currency: "eur", Tiers: []command.Tier{{Name: "one"}}, Sections: []command.Section{{Name: "Floor", Capacity: 1}}, Details: c.details}
		if err := s.Validate(); (err == nil) != (c.field == "") || err != nil && fieldOf(err) != c.field {
			t.Errorf("got %v, want an error of %q", err, c.field)
		}
	}
}

func TestMissingFieldsBeforePublishing(t *testing.T) {
	s := command.EventSpec{Title: "Hamlet", Details: command.Details{Venue: command.Venue{Name: "Stadttheater"}}}
	if got := s.MissingFields(); !slices.Equal(got, []string{"venue.time_zone", "starts"}) {
		t.Errorf("missing: %q", got)
	}
	s.TimeZone.Name, s.Details.Starts = "Europe/Berlin", command.LocalTime{UnixMs: 1}
	if got := s.MissingFields(); got != nil {
		t.Errorf("missing: %q", got)
	}
}
