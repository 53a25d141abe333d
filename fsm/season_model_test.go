package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// A modelClaim is a hold or an order for one place. The model knows nothing but the list of these.
type modelClaim struct {
	hold, basket holdfast.HoldID // basket is the first hold of its checkout
	event        holdfast.EventID
	buyer        byte
	place        int // a seat, or modelFloor
	games        []int
	isSold       bool
}

const (
	modelSeats    = 4
	modelFloor    = modelSeats
	modelStanding = 3
	modelGames    = 4
	modelHoldMs   = 60_000
)

type clubModel struct {
	*club
	random *rand.Rand
	claims []modelClaim
	begun  int // games
	sold   map[string]int
}

// gamesOf returns the games that a ticket of an event would be for now.
func (m *clubModel) gamesOf(name string) []int {
	games := map[string][]int{"season": {0, 1, 2, 3}, "half": {2, 3}, "game-0": {0}, "game-1": {1}, "game-2": {2}, "game-3": {3}}[name]
	return slices.DeleteFunc(games, func(game int) bool { return game < m.begun })
}

func (m *clubModel) taken(game, place int) (counts holdfast.Counts) {
	for _, c := range m.claims {
		switch {
		case c.place != place || !slices.Contains(c.games, game):
		case c.isSold:
			counts.Sold++
		default:
			counts.Held++
		}
	}
	return counts
}

// room returns how many tickets for the place all of the games have left.
func (m *clubModel) room(games []int, place int) int {
	capacity := 1
	if place == modelFloor {
		capacity = modelStanding
	}
	room := capacity
	for _, game := range games {
		taken := m.taken(game, place)
		room = min(room, capacity-int(taken.Held)-int(taken.Sold))
	}
	return room
}

// try sends a command for a new claim, which must succeed exactly if the model has room.
func (m *clubModel) try(c modelClaim, cmd command.Command, isAllowed bool) {
	result := m.entry(0, inEvent(c.event, cmd))[0]
	if want := isAllowed && m.room(c.games, c.place) > 0; want != (result.Outcome == holdfast.OK) {
		m.Fatalf("%+v got %s, with the claims %+v", c, result.Outcome, m.claims)
	}
	if result.Outcome == holdfast.OK {
		c.hold = result.Hold
		if c.basket.IsZero() {
			c.basket = c.hold
		}
		m.claims = append(m.claims, c)
	}
}

func (m *clubModel) step(buyer byte) {
	name := m.show.Dates[m.random.IntN(len(m.show.Dates))].Name
	games := m.gamesOf(name)
	if len(games) == 0 {
		return
	}
	if len(m.claims) == 0 || m.random.IntN(3) == 0 {
		place := min(m.random.IntN(modelSeats+2), modelFloor)
		cmd := wantSeats(buyer, holdfast.SeatIndex(place))
		if place == modelFloor {
			cmd = wantFloor(buyer, 1)
		}
		m.try(modelClaim{event: m.ids[name], buyer: buyer, place: place, games: games}, cmd, true)
		return
	}
	c := m.claims[m.random.IntN(len(m.claims))]
	inBasket := func(other modelClaim) bool { return other.basket == c.basket }
	switch n := m.random.IntN(6); {
	case c.isSold && n < 4:
		m.on(c.event, &command.Refund{Order: c.hold.Order(), ReturnSeats: true})
		m.claims = slices.DeleteFunc(m.claims, func(other modelClaim) bool { return other.hold == c.hold })
	case c.isSold:
	case n < 3:
		next := modelClaim{basket: c.basket, event: m.ids[name], buyer: c.buyer, place: c.place, games: games}
		hasDate := slices.ContainsFunc(m.claims, func(other modelClaim) bool { return inBasket(other) && other.event == next.event })
		m.try(next, &command.HoldSameSeats{Buyer: buyerNo(c.buyer), Basket: c.hold}, !hasDate)
	case n == 3:
		m.on(c.event, &command.ReleaseBasket{Buyer: buyerNo(c.buyer), Hold: c.hold})
		m.claims = slices.DeleteFunc(m.claims, inBasket)
	default:
		first, _ := m.m.Hold(c.basket)
		m.m.addBasketToHold(&first)
		sale := clubSale(&first)
		sale.Amount = first.Total()
		m.on(first.Event.ID, sale)
		for i, other := range m.claims {
			if inBasket(other) {
				m.claims[i].isSold = true
				m.sold[fmt.Sprintf("season %t, added %t", len(other.games) > 1, other.hold != c.basket)]++
			}
		}
	}
}

func (m *clubModel) compare() {
	for _, d := range m.show.Dates {
		games := m.gamesOf(d.Name)
		e := m.m.event(m.ids[d.Name])
		for place := 0; place <= modelFloor && len(games) > 0; place++ {
			got := m.view(e.id).Sections[clubFloor]
			if place != modelFloor {
				state := e.units.State(holdfast.SeatIndex(place))
				got = map[holdfast.SeatState]holdfast.Counts{seatFree: {Available: 1}, seatHeld: {Held: 1}, seatSold: {Sold: 1}}[state]
			}
			want := m.taken(games[0], place)
			if d.IsSeason() { // it shows what others have as blocked
				want = got
			}
			if int(got.Available) != m.room(games, place) || got.Held != want.Held || got.Sold != want.Sold {
				m.Fatalf("place %d of %s is %+v, with the claims %+v", place, d.Name, got, m.claims)
			}
		}
	}
}

func TestSeasonsBasketsAndSinglesAgreeWithAPlainModel(t *testing.T) {
	sold := map[string]int{}
	for seed := range uint64(8) {
		m := clubModel{random: rand.New(rand.NewPCG(seed, 4)), sold: sold, club: newClub(t, func(show *eventspec.Show) {
			show.Spec.HoldRules.HoldTTLMs = modelHoldMs
			show.Spec.Sections[clubFloor].Capacity = modelStanding
			show.Dates = append(show.Dates, gameDate(3), seasonDate("half", "game-2", "game-3"))
		})}
		for step := range 250 {
			m.step(byte(step + 1))
			if step%50 == 49 {
				m.wait(modelHoldMs + 1000)
				m.claims = slices.DeleteFunc(m.claims, func(c modelClaim) bool { return !c.isSold })
			}
			if step%100 == 99 {
				m.begun++
				m.at(int64(m.begun) * clubWeekMs)
				m.claims = slices.DeleteFunc(m.claims, func(c modelClaim) bool { return slices.Max(c.games) < m.begun })
			}
			m.compare()
		}
	}
	if len(sold) != 4 {
		t.Errorf("some kind of sale has never happened: %v", sold)
	}
}
