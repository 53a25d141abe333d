package sample

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// shows returns the page of a tour, whose dates share one waiting room.
func shows() []State {
	show := variants("show-", (*page.Pages).Show, func() page.ShowView {
		v := page.ShowView{Frame: frame(), Event: Head(), PerBuyer: 6, RoomDates: []string{"moonlight", "moonlight-2"}}
		v.Event.Where = ""
		v.Event.Address = ""
		v.Join.Open = true
		second := Head()
		second.Name = "moonlight-2"
		second.When = "Sunday, 13 June 2027, 18:00"
		second.Where = "Assembly Rooms, Bath"
		v.Dates = []page.ListedEvent{
			{EventHead: Head(), Sale: page.Sale{State: holdfast.SaleOpen, Total: 2840}, From: euros(3900)},
			{EventHead: second, Sale: open(), From: euros(3900)},
		}
		return v
	})
	return append(seasons(),
		show("join", func(*page.ShowView) {}),
		show("walk-in", func(v *page.ShowView) {
			v.Join.WalkIn = page.AnyDate
			v.Join.Challenge = page.Challenge{Kind: "work", URL: "/api/v1/events/moonlight/queue/challenge", Wait: "18 seconds",
				WaitURL: "/e/moonlight/delay"}
		}),
		show("turn", func(v *page.ShowView) {
			v.Admitted = true
			v.WishUnmet = true
		}),
		show("ballot", func(v *page.ShowView) {
			v.RoomDates = nil
			for i := range v.Dates {
				v.Dates[i].Sale.Ballot = openBallot()
			}
		}),
		show("held", func(v *page.ShowView) {
			v.Admitted = true
			v.Held = &v.Dates[1].EventHead
		}),
	)
}
