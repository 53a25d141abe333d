package operation

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
)

func TestAnInterruptedChangeOfAGameHappensOnce(t *testing.T) {
	s := newShop(t)
	file := strings.NewReplacer("name: gala", "name: wolves", "starts: 2091-05-02 21:00",
		`dates: [{name: first, starts: '2091-05-02 21:00'}, {name: second, starts: '2091-05-09 21:00'}]
seasons: [{name: gala, title: Season ticket, prices: {all: '30.00'}}]`).Replace(galaFile)
	do(s, organizer.CreateEvent, organizer.EventFile{File: file})
	for _, name := range []string{"first", "second", "gala"} {
		do(s, organizer.OpenSale, organizer.EventAction{Event: name})
	}
	season := organizer.EventAction{Event: "gala"}
	sold := do(s, organizer.Sell, organizer.SellRequest{EventAction: season, Selection: organizer.Selection{Best: 1}, By: "cash",
		Name: "Ada", Email: "ada@example.org"})
	change := func(action, friend string) step {
		return stepOf(organizer.ChangeGame, organizer.GameChange{OrderAction: organizer.OrderAction{Event: "gala", Order: sold.Code},
			Game: "first", Action: action, Email: friend})
	}
	s.interrupt(change("transfer", "ben@example.org"), change("take_back", ""))
	games := do(s, organizer.ListTicketGames, organizer.TicketGamesRequest{OrderRef: organizer.OrderRef{Event: "gala", Order: sold.Code}})
	s.equal("the games", []any{games.Items[0].State, games.Items[1].State}, "[own_ticket covered]")
}
