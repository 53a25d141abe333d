package eventspec_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/spectest"
)

func TestUnitsAreCounted(t *testing.T) {
	s := eventspec.Spec{Sections: []eventspec.Section{
		{
			Tier: eventspec.TierOf(0),
			Rows: []eventspec.Row{{Seats: 3}, {Seats: 4}},
		},
		{Tier: eventspec.TierOf(0), Capacity: 10},
		{Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Seats: 1}}},
	}}
	if s.Units() != 18 {
		t.Errorf("%d units, want 18", s.Units())
	}
	if s.Sections[0].General() || !s.Sections[1].General() {
		t.Error("a section with rows is reserved, one with a capacity is general admission")
	}
}

func TestDefaultsFillWhatIsZero(t *testing.T) {
	for _, c := range []struct{ in, want eventspec.HoldRules }{
		{eventspec.HoldRules{}, eventspec.HoldRules{HoldTTLMs: 300_000, PayWindowMs: 600_000, ExtensionMs: 120_000, CoolDownMs: 30_000, SeatsPerHold: 8}},
		{eventspec.HoldRules{HoldTTLMs: 1, PayWindowMs: 2, ExtensionMs: 3, CoolDownMs: 4, SeatsPerHold: 5, SeatsPerBuyer: 6, NoOrphans: true, ManyOpenHolds: true},
			eventspec.HoldRules{HoldTTLMs: 1, PayWindowMs: 2, ExtensionMs: 3, CoolDownMs: 4, SeatsPerHold: 5, SeatsPerBuyer: 6, NoOrphans: true, ManyOpenHolds: true}},
		{eventspec.HoldRules{CoolDownMs: 4, SkipCoolDown: true}, eventspec.HoldRules{HoldTTLMs: 300_000, PayWindowMs: 600_000, ExtensionMs: 120_000, SeatsPerHold: 8, SkipCoolDown: true}},
	} {
		if got := c.in.WithDefaults(); got != c.want {
			t.Errorf("%+v changed to\n%+v, want\n%+v", c.in, got, c.want)
		}
	}
}

// Validate must name the field of each invalid value. The decoder must return the same error.
func TestValidateNamesTheField(t *testing.T) {
	long := strings.Repeat("x", holdfast.NameBytesMax+1)
	for _, c := range []struct {
		field  string // the field that the error must name; empty if the spec stays valid
		change func(s *eventspec.Spec)
	}{
		{"", func(s *eventspec.Spec) {}},
		{"name", func(s *eventspec.Spec) { s.Name = "" }},
		{"name", func(s *eventspec.Spec) { s.Name = long }},
		{"name", func(s *eventspec.Spec) { s.Name = "Gala" }},
		{"name", func(s *eventspec.Spec) { s.Name = "a_b" }},
		{"", func(s *eventspec.Spec) { s.Name = long[1:] }},
		{"", func(s *eventspec.Spec) { s.Title = strings.Repeat("劇", eventspec.TitleMax) }},
		{"title", func(s *eventspec.Spec) { s.Title = strings.Repeat("a", eventspec.TitleMax+1) }},
		{"", func(s *eventspec.Spec) { s.Tiers[0].Name = strings.Repeat("劇", holdfast.LabelMax) }},
		{"title", func(s *eventspec.Spec) { s.Title = "two\nlines" }},
		{"title", func(s *eventspec.Spec) { s.Title = "not UTF-8 \xC3" }},
		{"", func(s *eventspec.Spec) { s.Title = "Grüße" }},
		{"currency", func(s *eventspec.Spec) { s.Currency = "" }},
		{"currency", func(s *eventspec.Spec) { s.Currency = "EUR" }},
		{"currency", func(s *eventspec.Spec) { s.Currency = "euro" }},
		{"", func(s *eventspec.Spec) {
			s.HoldRules = eventspec.HoldRules{HoldTTLMs: eventspec.DurationMsMax, PayWindowMs: eventspec.DurationMsMax, ExtensionMs: eventspec.DurationMsMax, CoolDownMs: eventspec.DurationMsMax, SeatsPerHold: 64, SeatsPerBuyer: 65535}
		}},
		{"", func(s *eventspec.Spec) { s.TimeZone = eventspec.TimeZone{Name: "Europe/Berlin", Release: "2026f"} }},
		{"venue.time_zone", func(s *eventspec.Spec) { s.TimeZone.Name = "Europe\n" }},
		{"venue.time_zone", func(s *eventspec.Spec) { s.TimeZone.Release = "2026f" }},
		{"queue.sale", func(s *eventspec.Spec) {
			// Invalid: there is a local time, but Queue.SaleMs is not set.
			s.TimeZone = eventspec.TimeZone{Name: "Europe/Berlin", QueueSale: "2026-12-15 10:00"}
		}},
		{"queue.sale", func(s *eventspec.Spec) {
			// Invalid: there is a local time, but no time zone.
			s.Queue = eventspec.QueueRules{Enabled: true, SaleMs: 1}
			s.TimeZone.QueueSale = "2026-12-15 10:00"
		}},
		{"rules.hold_ttl", func(s *eventspec.Spec) { s.HoldRules.HoldTTLMs = eventspec.DurationMsMax + 1 }},
		{"rules.pay_window", func(s *eventspec.Spec) { s.HoldRules.PayWindowMs = eventspec.DurationMsMax + 1 }},
		{"rules.extension", func(s *eventspec.Spec) { s.HoldRules.ExtensionMs = eventspec.DurationMsMax + 1 }},
		{"rules.cool_down", func(s *eventspec.Spec) { s.HoldRules.CoolDownMs = eventspec.DurationMsMax + 1 }},
		{"rules.seats_per_hold", func(s *eventspec.Spec) { s.HoldRules.SeatsPerHold = 65 }},
		{"tiers", func(s *eventspec.Spec) { s.Tiers = nil }},
		{"", func(s *eventspec.Spec) { s.Tiers = tiers(eventspec.TiersMax) }},
		{"tiers", func(s *eventspec.Spec) { s.Tiers = tiers(eventspec.TiersMax + 1) }},
		{"tiers[1].name", func(s *eventspec.Spec) { s.Tiers[1].Name = "" }},
		{"tiers[1].name", func(s *eventspec.Spec) { s.Tiers[1].Name = s.Tiers[0].Name }},
		{"tiers[1].name", func(s *eventspec.Spec) { s.Tiers[1].Name = "a\x7Fb" }},
		{"tiers[1].name", func(s *eventspec.Spec) { s.Tiers[1].Name = "\xFF" }},
		{"tiers[1].price", func(s *eventspec.Spec) { s.Tiers[1].PriceMinor = -1 }},
		{"", func(s *eventspec.Spec) { s.Tiers[1].PriceMinor = eventspec.PriceMinorMax }},
		{"tiers[1].price", func(s *eventspec.Spec) { s.Tiers[1].PriceMinor = eventspec.PriceMinorMax + 1 }},
		{"sections", func(s *eventspec.Spec) {
			s.Sections = nil
			s.Allocations = nil
		}},
		{"sections", func(s *eventspec.Spec) { s.Sections = sections(eventspec.SectionsMax + 1) }},
		{"", func(s *eventspec.Spec) {
			s.Sections = sections(eventspec.SectionsMax)
			s.Allocations = nil
		}},
		{"sections[1].name", func(s *eventspec.Spec) { s.Sections[1].Name = s.Sections[0].Name }},
		{"sections[1].tier", func(s *eventspec.Spec) { s.Sections[1].Tier = eventspec.TierOf(2) }},
		{"sections[1].tier", func(s *eventspec.Spec) { s.Sections[1].Tier = eventspec.TierRef{} }},
		{"sections[0]", func(s *eventspec.Spec) { s.Sections[0].Capacity = 1 }},
		{"sections[1]", func(s *eventspec.Spec) { s.Sections[1].Capacity = 0 }},
		{"sections[1].capacity", func(s *eventspec.Spec) { s.Sections[1].Capacity = holdfast.UnitsPerEventMax + 1 }},
		// This capacity is valid alone, but with the other section's seats the event exceeds its limit.
		{"sections", func(s *eventspec.Spec) { s.Sections[1].Capacity = holdfast.UnitsPerEventMax }},
		{"", func(s *eventspec.Spec) {
			s.Sections[1].Capacity = uint32(holdfast.UnitsPerEventMax - s.Units() + int(s.Sections[1].Capacity))
		}},
		{"sections[0].rows[1].label", func(s *eventspec.Spec) { s.Sections[0].Rows[1].Label = "A" }},
		{"sections[0].rows[1].label", func(s *eventspec.Spec) { s.Sections[0].Rows[1].Label = "" }},
		{"sections[0].rows[0].seats", func(s *eventspec.Spec) { s.Sections[0].Rows[0].Seats = 0 }},
		{"", func(s *eventspec.Spec) { s.Sections[0].Rows[0].Seats = eventspec.RowSeatsMax }},
		{"sections[0].rows[0].seats", func(s *eventspec.Spec) { s.Sections[0].Rows[0].Seats = eventspec.RowSeatsMax + 1 }},
		{"", func(s *eventspec.Spec) { s.Sections[0].Rows[0].First = 65535 - 9 }},
		{"sections[0].rows[0].seats", func(s *eventspec.Spec) { s.Sections[0].Rows[0].First = 65535 - 8 }},
		{"sections[0].rows[0].tier", func(s *eventspec.Spec) { s.Sections[0].Rows[0].Tier = eventspec.TierOf(2) }},
		{"allocations", func(s *eventspec.Spec) { s.Allocations = allocations(eventspec.AllocationsMax + 1) }},
		{"", func(s *eventspec.Spec) { s.Allocations = allocations(eventspec.AllocationsMax) }},
		{"allocations[0].name", func(s *eventspec.Spec) { s.Allocations[0].Name = "public" }},
		{"allocations[0].name", func(s *eventspec.Spec) { s.Allocations[0].Name = "" }},
		{"allocations[0].seats[0].section", func(s *eventspec.Spec) { s.Allocations[0].Spans[0].Section = 2 }},
		{"allocations[0].seats[0].row", func(s *eventspec.Spec) { s.Allocations[0].Spans[0].Row = 2 }},
		{"allocations[0].seats[1].row", func(s *eventspec.Spec) { s.Allocations[0].Spans[1].Row = 1 }},
		{"allocations[0].seats[0]", func(s *eventspec.Spec) { s.Allocations[0].Spans[0].First = 5 }},
		{"allocations[0].seats[0]", func(s *eventspec.Spec) { s.Allocations[0].Spans[0].Last = 10 }},
		{"", func(s *eventspec.Spec) { s.Allocations[0].Spans[1].Last = 99 }},
		{"allocations[0].seats[1]", func(s *eventspec.Spec) { s.Allocations[0].Spans[1].Last = 100 }},
		{"allocations", func(s *eventspec.Spec) {
			s.Allocations[0].Spans[1].First = 0
			s.Allocations = append(s.Allocations, s.Allocations[0])
			s.Allocations[1].Name = "artist"
		}},
		{"allocations", func(s *eventspec.Spec) {
			s.Allocations[0].Spans = append(s.Allocations[0].Spans, eventspec.Span{Section: 1, First: 59, Last: 60})
		}},
		{"", func(s *eventspec.Spec) {
			s.Allocations[0].Spans = append(s.Allocations[0].Spans, eventspec.Span{Section: 1, First: 60, Last: 60})
		}},
	} {
		s := eventspec.Spec{
			Name:     "gala-2030",
			Title:    "Gala",
			Currency: "eur",
			Tiers:    []eventspec.Tier{{Name: "one", PriceMinor: 1}, {Name: "two", PriceMinor: 2}},
			Sections: []eventspec.Section{
				{
					Name: "Stalls",
					Tier: eventspec.TierOf(0),
					Rows: []eventspec.Row{{Label: "A", Seats: 10}, {Label: "B", Seats: 10, Tier: eventspec.TierOf(1)}},
				},
				{Name: "Floor", Capacity: 100, Tier: eventspec.TierOf(1)},
			},
			Allocations: []eventspec.Allocation{
				{
					Name:  "sponsor",
					Spans: []eventspec.Span{{Section: 0, Row: 1, First: 0, Last: 4}, {Section: 1, First: 50, Last: 59}},
				},
			},
		}
		c.change(&s)
		err := s.Validate()
		if c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("want an error for field %q: %v", c.field, err)
		}
		if _, decoded := eventspec.Decode(s.Append(nil)); (decoded == nil) != (err == nil) {
			t.Errorf("Validate returns %v, Decode %v", err, decoded)
		}
	}
}

func TestTooManySpansInAll(t *testing.T) {
	s := spectest.Wide(eventspec.SpansMax, eventspec.RowsMax)
	s.Allocations[0].Spans = append(s.Allocations[0].Spans, eventspec.Span{})
	if fieldOf(s.Validate()) != "allocations" {
		t.Errorf("one more than the maximum: %v", s.Validate())
	}
}

func TestTooManyRowsInAll(t *testing.T) {
	s := spectest.Wide(0, eventspec.RowsMax)
	if err := s.Validate(); err != nil {
		t.Errorf("the maximum: %v", err)
	}
	s.Sections = append(s.Sections, eventspec.Section{
		Name: "more",
		Tier: eventspec.TierOf(0),
		Rows: []eventspec.Row{{Label: "A", Seats: 1}},
	})
	if fieldOf(s.Validate()) != "sections" {
		t.Errorf("one more than the maximum: %v", s.Validate())
	}
}

func tiers(n int) (tiers []eventspec.Tier) {
	for i := range n {
		tiers = append(tiers, eventspec.Tier{Name: fmt.Sprint(i)})
	}
	return tiers
}

func sections(n int) (sections []eventspec.Section) {
	for i := range n {
		sections = append(sections, eventspec.Section{Name: fmt.Sprint(i), Tier: eventspec.TierOf(0), Capacity: 1})
	}
	return sections
}

func allocations(n int) (allocations []eventspec.Allocation) {
	for i := range n {
		allocations = append(allocations, eventspec.Allocation{Name: fmt.Sprint(i)})
	}
	return allocations
}

// A tier that is left out never means the first tier, which may be the cheapest.
func TestATierThatIsLeftOutIsInheritedOrRefused(t *testing.T) {
	s := eventspec.Spec{Name: "gala", Currency: "eur",
		Tiers: []eventspec.Tier{{Name: "gallery", PriceMinor: 20_00}, {Name: "box", PriceMinor: 200_00}},
		Sections: []eventspec.Section{{Name: "Boxes", Tier: eventspec.TierOf(1), Rows: []eventspec.Row{
			{Label: "A", First: 1, Seats: 2},
			{Label: "B", Seats: 2, Runs: []eventspec.SeatRun{{Seats: 2, First: 2, Step: 2}}},
			eventspec.NewRow("C", eventspec.TierRef{}, []eventspec.Seat{{Label: "1"}, {Label: "1A"}}),
		}}}}
	if err := s.Validate(); err != nil {
		t.Fatal(err)
	}
	for row := range 3 {
		if price := s.Tiers[s.TierAt(eventspec.SeatLocation{Row: row, Seat: 1})].PriceMinor; price != 200_00 {
			t.Errorf("a seat in row %d costs %d, want 20000", row, price)
		}
	}
	s.Prices.Steps = []eventspec.PriceStep{{Name: "early", Seats: 1, TypeMinor: []int64{150_00}}}
	if err := s.Validate(); fieldOf(err) != "price_steps[0].tier" {
		t.Errorf("a price step without a tier: %v", err)
	}
	s.Sections[0].Tier = eventspec.TierRef{}
	if err := s.Validate(); fieldOf(err) != "sections[0].tier" {
		t.Errorf("a section without a tier: %v", err)
	}
}
