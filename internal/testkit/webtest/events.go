package webtest

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// VenueSpec is an event in which no two tiers, sections, rows or allocations are alike. Its 53 seats are, by index:
//
//	 0-19  Parkett, for 50.00; 18 and 19 are kept for friends
//	20-25  Balcony, free
//	26-48  Floor, free, general admission
//	49-52  Box, for 73.30; 49 is kept for the press
func VenueSpec(name string) eventspec.Spec {
	return eventspec.Spec{
		Name:     name,
		Title:    "An evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "A", PriceMinor: 5000}, {Name: "B"}, {Name: "C", PriceMinor: 7330}},
		Sections: []eventspec.Section{
			{
				Name: "Parkett",
				Tier: eventspec.TierOf(0),
				Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 11}, {Label: "3", First: 21, Seats: 9}},
			},
			{Name: "Balcony", Tier: eventspec.TierOf(1), Rows: []eventspec.Row{{Label: "A", First: 5, Seats: 6}}},
			{Name: "Floor", Tier: eventspec.TierOf(1), Capacity: 23},
			{Name: "Box", Tier: eventspec.TierOf(2), Rows: []eventspec.Row{{Label: "K", First: 2, Seats: 4}}},
		},
		Allocations: []eventspec.Allocation{
			{Name: "friends", Spans: []eventspec.Span{{Section: 0, Row: 1, First: 7, Last: 8}}},
			{Name: "press", Spans: []eventspec.Span{{Section: 3}}},
		},
	}
}

// QueuedSpec returns the test event with a waiting room. A test must run the draw before it can admit visitors.
func QueuedSpec(name string) eventspec.Spec {
	spec := VenueSpec(name)
	spec.Queue = eventspec.QueueRules{Enabled: true}
	return spec
}

// SignInSpec returns an event with a waiting room that requires visitors to sign in by the given method.
func SignInSpec(who eventspec.Identity) eventspec.Spec {
	spec := QueuedSpec("evening")
	spec.Queue.Identity = who
	return spec
}

// PresaleSpec returns an event with an open access-code presale and a general sale that opens in an hour.
func PresaleSpec(now time.Time) eventspec.Spec {
	spec := VenueSpec("evening")
	spec.Phases = []eventspec.Phase{
		{
			Name:          "Members first",
			Audience:      eventspec.ForCodes,
			SeatsPerOrder: 2,
			Allocations:   []holdfast.AllocationIndex{0, 1},
		},
		{Name: "Everybody"},
	}
	spec.Phases[0].Opens.UnixMs = now.Add(-time.Hour).UnixMilli()
	spec.Phases[1].Opens.UnixMs = now.Add(time.Hour).UnixMilli()
	return spec
}

// DinnerSpec returns an event with two seats (20.00 plus a 1.00 fee each), three parking spaces (8.00 each) and three
// checkout questions.
func DinnerSpec() eventspec.Spec {
	spec := FamilySpec()
	spec.HoldRules.SeatsPerHold = 2
	spec.PaymentRules.Account = PricedSpec().PaymentRules.Account
	spec.Sections[0].Rows[0].Seats = 2
	spec.AddAddOn("Parking", 800, 3, 2)
	spec.Questions = []eventspec.Question{{Name: "guest", Label: "Guest", PerTicket: true, Required: true},
		{Name: "meal", Label: "Meal", Kind: eventspec.AskChoice, PerTicket: true, Choices: []string{"Fish", "Greens"}},
		{Name: "terms", Label: "I accept the terms", Kind: eventspec.AskConsent, Required: true}}
	return spec
}

// PairSpec is an event with two free seats.
func PairSpec(name string) eventspec.Spec {
	return eventspec.Spec{Name: name, Title: "An evening", Currency: "eur", Tiers: []eventspec.Tier{{Name: "A"}},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 2}}},
		}}
}

// FloorSpec is an event with one general-admission section and no waiting room.
func FloorSpec(capacity uint32) eventspec.Spec {
	spec := PricedSpec()
	spec.Allocations = nil
	spec.Sections = []eventspec.Section{
		{Name: "Hall", Tier: eventspec.TierOf(0), Capacity: capacity},
	}
	return spec
}

// PricedSpec is VenueSpec with payments. The fees are 1.50 for a seat and 0.85 for an order, and include another rate
// of tax than the tickets do.
func PricedSpec() eventspec.Spec {
	spec := VenueSpec("evening")
	spec.PaymentRules = eventspec.PaymentRules{
		Mode:              holdfast.ModeTest,
		Account:           "acct_sandbox",
		FeePerUnitMinor:   150,
		FeePerOrderMinor:  85,
		TaxBps:            700,
		FeeTax:            eventspec.OwnRate{Set: true, Bps: 1900},
		TaxIncluded:       true,
		MinimumTotalMinor: 50,
		Promos: []eventspec.Promo{ // ordered by hash
			{Code: eventspec.PromoOf("AUTUMN"), AmountMinor: 345, UsesMax: 3},
			{Code: eventspec.PromoOf("FRIENDS"), Bps: 1000},
		},
	}
	return spec
}

// FamilySpec sells seats for 20.00, and for 12.00 to children, with a booking fee of 1.00 a seat.
func FamilySpec() eventspec.Spec {
	return eventspec.Spec{
		Name:     "family",
		Title:    "For all",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "Stalls", PriceMinor: 2000}},
		Sections: []eventspec.Section{
			{Name: "Floor", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 10}}},
		},
		Prices: eventspec.Prices{
			Types: []eventspec.PriceType{{Name: "Adult"}, {Name: "Child", PerOrderMax: 2, TierMinor: []int64{1200}}},
		},
		PaymentRules: eventspec.PaymentRules{
			Mode:            holdfast.ModeTest,
			Account:         "main",
			FeeName:         "Booking fee",
			FeePerUnitMinor: 100,
		},
	}
}
