package eventfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

const clubFile = `name: wolves
title: Wolves
currency: eur
venue: {name: Arena, time_zone: Europe/Helsinki}
price_types: [{name: adult}, {name: child}, {name: student}]
tiers:
  - {name: Seats, price: "30.00", prices: {child: "15.00", student: "20.00"}, steps: [{name: Early, price: "25.00", seats: 5}]}
sections: [{name: Stand, tier: Seats, rows: [{rows: A-C, seats: 1-5}]}]
allocations: [{name: Abo, seats: [{section: Stand, rows: A}], release: 7d before start}]
add_ons: [{name: Scarf, price: "9.00", stock: 9}, {name: Parking, price: "5.00", stock: 9}]
phases: [{name: Singles, opens: 14d before start}]
plans: [{name: small, sections: [{name: Rink, tier: Seats, capacity: 5}]}]
dates:
  - {name: two, starts: 2027-09-19 19:00}
  - {name: one, starts: 2027-09-12 19:00}
seasons:
  - name: all
    title: Season ticket
    prices: {Seats: "50.00"}
    type_prices: {child: {Seats: "20.00"}}
    add_on_prices: {Parking: "8.00"}
    allocation: Abo
    phases: [{name: Members, opens: 2027-06-01 10:00, audience: codes, allocations: [Abo], waiting_room: true}]
  - {name: half, games: [two], prices: {Seats: "28.00"}, on_sale: 2027-07-01 10:00, seats_per_buyer: 2}
`

func describeSeason(s *eventspec.Spec) string {
	var tiers, phases []string
	for _, t := range s.Tiers {
		tiers = append(tiers, t.Name)
	}
	for _, p := range s.Phases {
		phases = append(phases, fmt.Sprintf("%s%d %v", p.Name, p.Allocations, p.WaitingRoom))
	}
	return fmt.Sprintln(s.Title, s.Season.Games, inUTC(s.Details.Starts), inUTC(s.Details.Ends), tiers, s.NormalPrices(), phases,
		s.Allocations[0].Name, s.Allocations[0].Size(), s.HoldRules.SeatsPerBuyer)
}

func TestASeasonHasNothingThatIsMeantForOneGame(t *testing.T) {
	text := []byte(clubFile)
	for _, step := range []string{"as written", "formatted"} {
		f, err := Parse("club", text)
		if err != nil {
			t.Fatal(step, err)
		}
		events := f.Events()
		got := describeSeason(&events[2]) + describeSeason(&events[3])
		want := `Season ticket [one two] 09-12T16:00 09-20T16:00 [Seats Parking] [5000 2000 5000 800 800 800] [Members[0] true] Single tickets only 10 0
Wolves [two] 09-19T16:00 09-20T16:00 [Seats] [2800 2800 2800] [General sale[] false] Abo 5 2
`
		if got != want {
			t.Errorf("%s: got\n%swant\n%s", step, got, want)
		}
		if text, err = f.Format(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestMistakesInASeasonNameTheirField(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"games: [two]", "games: [tow]", `seasons[1].games[0]: there is no date "tow"`},
		{"games: [two]", "games: [two, all]", `seasons[1].games[1]: there is no date "all"`},
		{`prices: {Seats: "28.00"}`, `prices: {Parking: "28.00"}`, `seasons[1].prices: the season needs a price for "Seats"`},
		{"allocation: Abo", "allocation: Club", `seasons[0].allocation: there is no allocation "Club"`},
		{"name: half", "name: one", `seasons[1].name: another date has the name "one"`},
		{"name: two,", "name: two, venue: {plan: small},", "seasons[0]: two has another seating plan than the first game"},
		{"opens: 2027-06-01 10:00", "opens: 90d before start", "seasons[0].phases[0].opens: "},
		{"allocation: Abo", "on_sale: 2027-06-01 10:00", "seasons[0].on_sale: the phases open the sale"},
	} {
		_, err := Parse("club", []byte(strings.Replace(clubFile, c.old, c.new, 1)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %s: got %v, want %s", c.new, err, c.want)
		}
	}
}
