package webtest

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// VenueSpec is an event with two tiers, two sections with rows, and one for general admission.
func VenueSpec(name string) eventspec.Spec {
	return eventspec.Spec{
		Name:     name,
		Title:    "An evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "A", PriceMinor: 5000}, {Name: "B", PriceMinor: 0}},
		Sections: []eventspec.Section{
			{
				Name: "Parkett",
				Tier: eventspec.TierOf(0),
				Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 10}, {Label: "2", First: 1, Seats: 10}},
			},
			{Name: "Balcony", Tier: eventspec.TierOf(1), Rows: []eventspec.Row{{Label: "A", First: 5, Seats: 6}}},
			{Name: "Floor", Tier: eventspec.TierOf(1), Capacity: 20},
		},
		Allocations: []eventspec.Allocation{
			{Name: "friends", Spans: []eventspec.Span{{Section: 0, Row: 1, First: 8, Last: 9}}},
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

func PricedSpec() eventspec.Spec {
	spec := VenueSpec("evening")
	spec.PaymentRules = eventspec.PaymentRules{
		Mode:              holdfast.ModeTest,
		Account:           "acct_sandbox",
		FeePerUnitMinor:   150,
		MinimumTotalMinor: 50,
		Promos:            []eventspec.Promo{{Code: eventspec.PromoOf("FRIENDS"), Bps: 1000}},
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
