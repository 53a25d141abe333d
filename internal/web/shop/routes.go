package shop

import (
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the shop's part of the API, and its pages.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /api/v1/events", server.Arrival, s.listEvents)
	routes.Add("GET /api/v1/events/{event}", server.Viewer, s.getEvent)
	routes.Add("GET /api/v1/events/{event}/map", server.Viewer, s.getMap)
	routes.Add("GET /api/v1/events/{event}/seats", server.Viewer, s.getSeats)
	routes.Add("GET /api/v1/events/{event}/stream", server.Viewer, s.streamEvent)
	routes.Add("POST /api/v1/events/{event}/waitlist", server.Waiter, s.joinWaitlist)
	routes.Add("DELETE /api/v1/events/{event}/waitlist", server.Waiter, s.leaveWaitlist)
	routes.Add("GET /api/v1/events/{event}/ballot", server.Viewer, s.getBallot)
	routes.Add("GET /api/v1/events/{event}/ballot/record", server.Arrival, s.getBallotRecord)
	routes.Add("GET /api/v1/events/{event}/ballot/entry", server.Waiter, s.getBallotEntry)
	routes.Add("PUT /api/v1/events/{event}/ballot/entry", server.Waiter, s.putBallotEntry)
	routes.Add("DELETE /api/v1/events/{event}/ballot/entry", server.Waiter, s.deleteBallotEntry)
	routes.Add("POST /api/v1/events/{event}/ballot/offer", server.Buyer, s.takeBallotOffer)
	routes.Add("POST /api/v1/events/{event}/holds", server.Buyer, s.withBuyer(s.createHold))
	routes.Add("GET /api/v1/holds/{hold}", server.Buyer, s.WithHold(s.getHold))
	routes.Add("PATCH /api/v1/holds/{hold}", server.Buyer, s.WithHold(s.changeHold))
	routes.Add("DELETE /api/v1/holds/{hold}", server.Buyer, s.WithHold(s.releaseHold))
	routes.Add("POST /api/v1/holds/{hold}/extend", server.Buyer, s.WithHold(s.extendHold))
	routes.Add("POST /api/v1/holds/{hold}/price-types", server.Buyer, s.WithHold(s.setPriceTypes))

	routes.Add("GET /{$}", server.Arrival, server.Page(s.programmePage))
	routes.Add("GET /organizers/{organization}", server.Arrival, server.Page(s.programmePage))
	routes = append(routes, server.Route{
		Pattern:        "GET /e/{event}",
		Limits:         server.Arrival,
		Handler:        s.eventPage,
		OnUnknownEvent: s.redirectToShow,
	})
	routes.Add("GET /e/{event}/dates", server.Viewer, server.Page(s.showPage))
	routes.Add("GET /e/{event}/total", server.Viewer, s.totalText)
	routes.Add("GET /e/{event}/calendar.ics", server.Arrival, s.calendarFile)
	routes.Add("GET /e/{event}/image", server.Arrival, s.imageFile)
	routes.Add("POST /e/{event}/code", server.Arrival, server.Form(s.codeForm))
	routes.Add("GET /e/{event}/seats", server.Viewer, server.SeatMapPage(s.seatsPage))
	routes.Add("POST /e/{event}/hold", server.Buyer, server.Form(s.holdForm))
	routes.Add("POST /e/{event}/release", server.Buyer, server.Form(s.releaseForm))
	routes.Add("GET /e/{event}/time", server.Buyer, server.Page(s.timePage))
	routes.Add("POST /e/{event}/time", server.Buyer, server.Form(s.timeForm))
	routes.Add("GET /e/{event}/waitlist", server.Waiter, server.SeatMapPage(s.waitlistPage))
	routes.Add("POST /e/{event}/waitlist", server.Waiter, server.Form(s.waitlistForm))
	routes.Add("GET /e/{event}/ballot", server.Waiter, server.SeatMapPage(s.ballotPage))
	routes.Add("POST /e/{event}/ballot", server.Waiter, server.Form(s.ballotForm))
	routes.Add("GET /e/{event}/ballot/receipt.json", server.Waiter, s.ballotReceiptFile)
	routes.Add("GET /e/{event}/offer", server.Waiter, server.Page(s.offerPage))
	routes.Add("POST /e/{event}/offer", server.Buyer, server.Form(s.offerForm))
	routes.Add("GET "+brand.LogosPath+"{organization}/{file}", server.Viewer, s.logoFile)
	return routes
}
