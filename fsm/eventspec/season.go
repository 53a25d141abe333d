package eventspec

// This file describes a season: an event of a show whose tickets are for several of its dates, the games.

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// SeasonGamesMax limits the games of a season.
const SeasonGamesMax = holdfast.GamesMax

// SinglesName names the allocation in which a season with a Season.Allocation has the seats that its games sell to everyone.
const SinglesName = "Single tickets only"

// Season makes an event a season. The shard sets its start and its end from its games.
type Season struct {
	// Games has the names of dates of the same show. A game that has begun stays in the season when it is left out here.
	// Nothing is available while one of them does not exist.
	Games []string `cbor:"1,keyasint,omitempty"`
	// Allocation, if set, names the allocation in which the games keep the seats that the season sells to everyone.
	Allocation string `cbor:"2,keyasint,omitzero"`
}

// IsZero reports whether nothing is set, so that the encoding of other events leaves the field out.
func (s Season) IsZero() bool { return len(s.Games) == 0 && s.Allocation == "" }

// IsSeason reports whether the event is a season. It is then no date of its show.
func (s *Spec) IsSeason() bool { return len(s.Season.Games) > 0 }

// DateSeason is what a season has beside the overrides of a date. Its Date.Prices are for all games together.
type DateSeason struct {
	Season Season `cbor:"1,keyasint,omitzero"`
	// AllDates records that the organizer has listed no games, so that Show.CompleteSeasons gives it every date.
	AllDates bool `cbor:"2,keyasint,omitzero"`
	// Phases replace those of the show, which are meant for single games.
	Phases        []Phase `cbor:"3,keyasint,omitempty"`
	SeatsPerBuyer uint16  `cbor:"4,keyasint,omitzero"` // if not 0, it replaces the show's
}

// IsSeason reports whether this entry of Show.Dates is a season.
func (d *Date) IsSeason() bool { return d.Season != nil }

// CompleteSeasons gives each season what follows from the show's dates, which must have their names: its games, and their
// place and times. It moves the seasons behind the dates, and changes s.Dates in place.
func (s *Show) CompleteSeasons() {
	dates := s.MoveSeasonsLast()
	for i := dates; i < len(s.Dates); i++ {
		s.Dates[i].follow(s.Dates[:dates])
	}
}

// MoveSeasonsLast reorders s.Dates in place, and returns how many are no seasons.
func (s *Show) MoveSeasonsLast() (dates int) {
	seasons := slices.DeleteFunc(slices.Clone(s.Dates), func(d Date) bool { return !d.IsSeason() })
	s.Dates = append(slices.DeleteFunc(s.Dates, func(d Date) bool { return d.IsSeason() }), seasons...)
	return len(s.Dates) - len(seasons)
}

func (d *Date) follow(dates []Date) {
	d.Season = new(*d.Season)
	season := &d.Season.Season
	games := slices.DeleteFunc(slices.Clone(dates), func(date Date) bool {
		return !d.Season.AllDates && !slices.Contains(season.Games, date.Name)
	})
	if len(games) == 0 {
		return
	}
	slices.SortStableFunc(games, func(a, b Date) int { return cmp.Compare(a.Starts.UnixMs, b.Starts.UnixMs) })
	season.Games = nil
	var all []Details
	for _, game := range games {
		season.Games = append(season.Games, game.Name)
		all = append(all, Details{Starts: game.Starts, Ends: game.Ends})
	}
	d.Plan = games[0].Plan
	d.Venue = games[0].Venue
	d.TimeZone = games[0].TimeZone
	d.Starts, d.Ends = SeasonTimes(all)
}

// SeasonTimes returns when the first of some games starts, and when the last is over. Games without a start do not count.
func SeasonTimes(games []Details) (starts, ends LocalTime) {
	for _, game := range games {
		if !game.Starts.IsSet() {
			continue
		}
		if !starts.IsSet() || game.Starts.UnixMs < starts.UnixMs {
			starts = game.Starts
		}
		ends.UnixMs = max(ends.UnixMs, (&Spec{Details: game}).EndMs())
	}
	if !starts.DayOnly {
		starts.Local = "" // the game may be in another time zone than the season
	}
	return starts, ends
}

// asSeason returns a show's shared description without what is meant for single games, and with the season's own settings.
// The prices of d are not yet applied.
func (s Spec) asSeason(d *Date) Spec {
	if !d.IsSeason() {
		return s
	}
	own := d.Season
	s.Season = own.Season
	s.HoldRules.SeatsPerBuyer = cmp.Or(own.SeatsPerBuyer, s.HoldRules.SeatsPerBuyer)
	s.Resale = Handover{}
	s.Exchanges = Handover{}
	s.Phases = own.Phases
	if len(own.Phases) > 0 {
		s.Queue.OpensMs = 0
		s.Queue.DrawMs = 0
		s.Queue.SaleMs = 0
		s.TimeZone = TimeZone{Name: s.TimeZone.Name, Release: s.TimeZone.Release}
		needsQueue := func(p Phase) bool { return p.WaitingRoom || p.Audience.NeedsAddress() }
		s.Queue.Enabled = s.Queue.Enabled || slices.ContainsFunc(own.Phases, needsQueue)
	}
	// A release is for one night: the season must not sell the sponsor's seats of all games.
	s.Allocations = edited(s.Allocations, func(a *Allocation) { a.Release = LocalTime{} })
	return s.withoutSinglePrices(d.Prices).withSeasonSeatsPublic()
}

// withoutSinglePrices removes the prices of one game, and the add-ons for which the season has no price.
func (s Spec) withoutSinglePrices(own []TierPrice) Spec {
	s.Prices.Steps = nil
	s.Tiers = edited(s.Tiers, func(t *Tier) { t.Range = PriceRange{} })
	s.Prices.Types = edited(s.Prices.Types, func(t *PriceType) {
		t.TierMinor = slices.Clone(t.TierMinor)
		for i := range t.TierMinor {
			t.TierMinor[i] = s.Tiers[i].PriceMinor // so it follows the normal price: see setNormalPrice
		}
	})
	var kept []int
	s.Sections, kept = without(s.Sections, func(section Section) bool {
		tier := &s.Tiers[section.Tier.Index()]
		return tier.AddOn && !hasNormalPrice(own, tier.Name)
	})
	s.Allocations = edited(s.Allocations, func(a *Allocation) {
		a.Spans = edited(a.Spans, func(span *Span) { span.Section = holdfast.SectionIndex(kept[span.Section]) })
	})
	return s
}

func hasNormalPrice(prices []TierPrice, tier string) bool {
	return slices.ContainsFunc(prices, func(p TierPrice) bool { return p.Tier == tier && p.PriceType == "" && !p.Early })
}

// withSeasonSeatsPublic exchanges the seats of Season.Allocation and the public ones, so that every way to sell finds the
// season's seats where it looks by default.
func (s Spec) withSeasonSeatsPublic() Spec {
	own := holdfast.AllocationIndex(1 + indexOf(s.Allocations, s.Season.Allocation))
	if own == holdfast.Public {
		return s
	}
	layout := s.FreshLayout()
	of := layout.Allocations(&s)
	for r := range layout.Ranges() {
		for _, seat := range r.AppendTo(nil) {
			if of[seat] == own {
				of[seat] = holdfast.Public
			} else if of[seat] == holdfast.Public && !s.IsAddOn(r.At.Section) {
				of[seat] = own
			}
		}
	}
	s = layout.WithAllocations(of)
	s.Allocations[own-1] = Allocation{Name: SinglesName, Spans: s.Allocations[own-1].Spans}
	s.Phases = edited(s.Phases, func(p *Phase) {
		p.Allocations = slices.Clone(p.Allocations)
		if at := slices.Index(p.Allocations, own); at >= 0 {
			p.Allocations[at] = holdfast.Public
			slices.Sort(p.Allocations)
			p.Allocations = slices.Compact(p.Allocations)
		}
	})
	return s
}

// AllocationInGames returns the name that one of the event's allocations has in the dates of its show.
func (s *Spec) AllocationInGames(a holdfast.AllocationIndex) string {
	switch name := s.AllocationName(a); {
	case s.Season.Allocation == "":
		return name
	case a == holdfast.Public:
		return s.Season.Allocation
	case name == SinglesName:
		return PublicName
	default:
		return name
	}
}

func (s *Spec) validateSeason() error {
	switch {
	case s.Season.IsZero():
		return nil
	case !s.IsSeason() || len(s.Season.Games) > SeasonGamesMax:
		return invalid("games", "%d games, 1 to %d", len(s.Season.Games), SeasonGamesMax)
	case len(s.Days) > 0 || s.Vouchers.Enabled || s.Details.Show == "":
		return invalid("games", "only a show with dates can have a season")
	case s.Resale.Enabled || s.Exchanges.Enabled || len(s.Prices.Steps) > 0:
		return invalid("games", "a season has no resale, exchanges or price steps")
	case !isLabel(s.Season.Allocation):
		return invalid("allocation", "at most %d characters, and no control characters", holdfast.LabelMax)
	}
	for _, t := range s.SaleTimes() {
		if t.Time.Relative {
			return invalid(t.Field(), "a season's start moves with its games: give a date and a time")
		}
	}
	names := map[string]bool{s.Name: true}
	for _, name := range s.Season.Games {
		if err := cmp.Or(validName("games", name, true), validUnique("games", name, names)); err != nil {
			return err
		}
	}
	return nil
}

// validateSeason checks an entry of s.Dates. The show may lack its games: see Split.
func (s *Show) validateSeason(d *Date, shared *Spec) error {
	if !d.IsSeason() {
		return nil
	}
	season := &d.Season.Season
	if len(season.Games) == 0 || len(season.Games) > SeasonGamesMax {
		return invalid("games", "%d games, 1 to %d", len(season.Games), SeasonGamesMax)
	}
	for _, game := range s.Dates {
		if slices.Contains(season.Games, game.Name) && game.Plan != d.Plan {
			return invalid("games", "%s has another seating plan than the first game: list the games without it", game.Name)
		}
	}
	own := 1 + indexOf(shared.Allocations, season.Allocation)
	if season.Allocation != "" && (own == 0 || own == int(shared.Accessible.Allocation)) {
		return invalid("allocation", "there is no allocation %q", season.Allocation)
	}
	for i, p := range d.Season.Phases {
		if p.IsBallot() && shared.PhaseOfBallot(new(p.BallotKey())) >= 0 {
			return invalid(fmt.Sprintf("phases[%d].ballot", i), "the dates have a ballot with the same times: choose others")
		}
	}
	used := shared.UsedTiers()
	for i, t := range shared.Tiers {
		if used.Has(holdfast.TierIndex(i)) && !t.AddOn && !hasNormalPrice(d.Prices, t.Name) {
			return invalid("prices", "the season needs a price for %q", t.Name)
		}
	}
	return nil
}

// SplitOverGames divides an amount in proportion to weights, none of which is negative. The parts add up to the amount,
// unless all weights are 0. Each can be charged in the currency if the amount can.
func SplitOverGames(amountMinor int64, weights []int64, currency holdfast.Currency) []int64 {
	step := stepOf(currency, amountMinor)
	s := spreader{amount: amountMinor / step}
	for _, weight := range weights {
		s.whole += weight
	}
	parts := make([]int64, len(weights))
	for i, weight := range weights {
		parts[i] = s.next(weight) * step
	}
	return parts
}

// PriceOfGames returns the part of a season's price for games that have this part of the whole weight.
func PriceOfGames(priceMinor, part, whole int64, currency holdfast.Currency) int64 {
	step := stepOf(currency, priceMinor)
	return Share(priceMinor/step, part, whole) * step
}
