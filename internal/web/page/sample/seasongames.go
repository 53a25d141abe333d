package sample

import "github.com/holdfast-db/holdfast/internal/web/page"

// seasonGames returns the page with the games of a season ticket.
func seasonGames() []State {
	const path = "/o/evt_7-12/tickets/1/games/evt_9?t=x"
	games := variants("games-", (*page.Pages).Games, func() page.GamesView {
		return page.GamesView{Frame: frame(), Event: Head(), Seat: seats()[0], Tickets: "/o/evt_7-12?t=x", Games: []page.Game{
			{ID: "evt_8", Title: "Wolves v Bears", When: "Friday, 12 March 2027, 19:30", State: "Played"},
			{ID: "evt_9", Title: "Wolves v Eagles", When: "Friday, 19 March 2027, 19:30", State: "On your season ticket", IsValid: true,
				Actions: []page.Link{{Text: "Pass on", URL: path}, {Text: "Give back", URL: path}}},
			{ID: "evt_10", Title: "Wolves v Sharks", When: "Sunday, 21 March 2027, 16:00", State: "Transfer pending", IsValid: true,
				OwnTicket: "/o/evt_10-3?t=x", Actions: []page.Link{{Text: "Cancel transfer", URL: path}}},
		}}
	})
	return []State{
		games("mixed", func(*page.GamesView) {}),
		games("unpaid", func(v *page.GamesView) {
			v.AwaitsPayment = true
			v.Games = v.Games[:2]
			v.Games[1].Actions = nil
		}),
	}
}
