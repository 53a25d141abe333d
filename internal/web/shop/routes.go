package shop

import (
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the shop's part of the API, and its pages.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /api/v1/events", overload.Arrival, s.listEvents)
	routes.Add("GET /api/v1/events/{event}", overload.Viewer, s.getEvent)
	routes.Add("GET /api/v1/events/{event}/map", overload.Viewer, s.getMap)
	routes.Add("GET /api/v1/events/{event}/seats", overload.Viewer, s.getSeats)
	routes.Add("GET /api/v1/events/{event}/stream", overload.Viewer, s.streamEvent)
	routes.Add("POST /api/v1/events/{event}/waitlist", overload.Waiter, s.joinWaitlist)
	routes.Add("DELETE /api/v1/events/{event}/waitlist", overload.Waiter, s.leaveWaitlist)
	routes.Add("GET /api/v1/events/{event}/ballot", overload.Viewer, s.getBallot)
	routes.Add("GET /api/v1/events/{event}/ballot/record", overload.Arrival, s.getBallotRecord)
	routes.Add("GET /api/v1/events/{event}/ballot/entry", overload.Waiter, s.getBallotEntry)
	routes.Add("PUT /api/v1/events/{event}/ballot/entry", overload.Waiter, s.putBallotEntry)
	routes.Add("DELETE /api/v1/events/{event}/ballot/entry", overload.Waiter, s.deleteBallotEntry)
	routes.Add("POST /api/v1/events/{event}/ballot/offer", overload.Buyer, s.takeBallotOffer)
	routes.Add("POST /api/v1/events/{event}/holds", overload.Buyer, s.withBuyer(s.createHold))
	routes.Add("GET /api/v1/holds/{hold}", overload.Buyer, s.WithHold(s.getHold))
	routes.Add("PATCH /api/v1/holds/{hold}", overload.Buyer, s.WithHold(s.changeHold))
	routes.Add("DELETE /api/v1/holds/{hold}", overload.Buyer, s.WithHold(s.releaseHold))
	routes.Add("POST /api/v1/holds/{hold}/extend", overload.Buyer, s.WithHold(s.extendHold))
	routes.Add("POST /api/v1/holds/{hold}/price-types", overload.Buyer, s.WithHold(s.setPriceTypes))

	routes.Add("GET /{$}", overload.Arrival, server.Page(s.programmePage))
	routes.Add("GET /organizers/{organization}", overload.Arrival, server.Page(s.programmePage))
	routes = append(routes, server.Route{
		Pattern:        "GET /e/{event}",
		Class:          overload.Arrival,
		Handler:        s.eventPage,
		OnUnknownEvent: s.redirectToShow,
	})
	routes.Add("GET /e/{event}/dates", overload.Viewer, server.Page(s.showPage))
	routes.Add("GET /e/{event}/calendar.ics", overload.Arrival, s.calendarFile)
	routes.Add("GET /e/{event}/picture", overload.Arrival, s.pictureFile)
	routes.Add("POST /e/{event}/code", overload.Arrival, server.Form(s.codeForm))
	routes.Add("GET /e/{event}/seats", overload.Viewer, server.HallPage(s.seatsPage))
	routes.Add("POST /e/{event}/hold", overload.Buyer, server.Form(s.holdForm))
	routes.Add("POST /e/{event}/release", overload.Buyer, server.Form(s.releaseForm))
	routes.Add("GET /e/{event}/time", overload.Buyer, server.Page(s.timePage))
	routes.Add("POST /e/{event}/time", overload.Buyer, server.Form(s.timeForm))
	routes.Add("GET /e/{event}/waitlist", overload.Waiter, server.HallPage(s.waitlistPage))
	routes.Add("POST /e/{event}/waitlist", overload.Waiter, server.Form(s.waitlistForm))
	routes.Add("GET /e/{event}/ballot", overload.Waiter, server.HallPage(s.ballotPage))
	routes.Add("POST /e/{event}/ballot", overload.Waiter, server.Form(s.ballotForm))
	routes.Add("GET /e/{event}/ballot/receipt.json", overload.Waiter, s.ballotReceiptFile)
	routes.Add("GET /e/{event}/offer", overload.Waiter, server.Page(s.offerPage))
	routes.Add("POST /e/{event}/offer", overload.Buyer, server.Form(s.offerForm))
	routes.Add("GET "+brand.LogosPath+"{organization}/{file}", overload.Viewer, s.logoFile)
	return routes
}
