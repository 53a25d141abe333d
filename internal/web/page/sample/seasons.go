package sample

import "github.com/holdfast-db/holdfast/internal/web/page"

// game returns the head of one of a club's games.
func game(name, title, when string) page.EventHead {
	head := Head()
	head.Name = name
	head.Title = title
	head.ShowTitle = "Kiel Seals"
	head.When = when
	head.Venue = ""
	return head
}

// seasons returns the pages of a club whose season has begun.
func seasons() []State {
	games := []page.EventHead{game("seals-foxes", "Seals v Foxes", "Friday, 1 October 2027, 19:30"),
		game("seals-sharks", "Seals v Sharks", "Sunday, 17 October 2027, 16:30")}
	offers := []page.ListedEvent{{EventHead: game("seals-season", "Season ticket", "2 games from 1 October 2027"),
		Sale: open(), From: euros(4900)}}
	dates := []page.ListedEvent{{EventHead: games[0], Sale: open(), From: euros(2800), Day: "1", Month: "Oct"},
		{EventHead: games[1], Sale: open(), From: euros(3600), Day: "17", Month: "Oct"}}
	club := Head()
	club.Title = "Kiel Seals"
	show := variants("show-", (*page.Pages).Show, func() page.ShowView {
		return page.ShowView{Frame: frame(), Event: club, Dates: dates, Seasons: offers}
	})
	list := variants("list-", (*page.Pages).List, func() page.ListView {
		return page.ListView{Frame: frame(), Shows: []page.ListedShow{{EventHead: club, Dates: dates, Seasons: offers}}}
	})
	event := variants("event-", (*page.Pages).Event, func() page.EventView {
		return page.EventView{Frame: frame(), Sale: open(), Tiers: Tiers()}
	})
	return []State{
		show("club", func(*page.ShowView) {}),
		list("club", func(*page.ListView) {}),
		event("game", func(v *page.EventView) {
			v.Event = games[0]
			v.OtherDates = dates[1:]
			v.Seasons = offers
		}),
		event("season", func(v *page.EventView) {
			v.Event = offers[0].EventHead
			v.Games = &page.SeasonGames{Open: games, Total: 5}
		}),
	}
}
