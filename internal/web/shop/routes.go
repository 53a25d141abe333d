package shop

import (
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the shop's part of the API, and its pages.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("GET /api/v1/events", server.Visit, s.listEvents)
	routes.Add("GET /api/v1/events/{event}", server.Visit, s.getEvent)
	routes.Add("GET /api/v1/events/{event}/map", server.Shared, s.getMap)
	routes.Add("GET /api/v1/events/{event}/seats", server.Shared, s.getSeats)
	routes.Add("GET /api/v1/events/{event}/stream", server.Visit, s.streamEvent)
	routes.Add("POST /api/v1/events/{event}/waitlist", server.Visit, s.joinWaitlist)
	routes.Add("DELETE /api/v1/events/{event}/waitlist", server.Visit, s.leaveWaitlist)
	routes.Add("GET /api/v1/events/{event}/ballot", server.Shared, s.getBallot)
	routes.Add("GET /api/v1/events/{event}/ballot/record", server.Visit, s.getBallotRecord)
	routes.Add("GET /api/v1/events/{event}/ballot/entry", server.Visit, s.getBallotEntry)
	routes.Add("PUT /api/v1/events/{event}/ballot/entry", server.Visit, s.putBallotEntry)
	routes.Add("DELETE /api/v1/events/{event}/ballot/entry", server.Visit, s.deleteBallotEntry)
	routes.Add("POST /api/v1/events/{event}/ballot/offer", server.Visit, s.takeBallotOffer)
	routes.Add("POST /api/v1/events/{event}/holds", server.Visit, s.withBuyer(s.createHold))
	routes.Add("GET /api/v1/holds/{hold}", server.Visit, s.WithHold(s.getHold))
	routes.Add("PATCH /api/v1/holds/{hold}", server.Visit, s.WithHold(s.changeHold))
	routes.Add("DELETE /api/v1/holds/{hold}", server.Visit, s.WithHold(s.releaseHold))
	routes.Add("POST /api/v1/holds/{hold}/extend", server.Visit, s.WithHold(s.extendHold))
	routes.Add("POST /api/v1/holds/{hold}/price-types", server.Visit, s.WithHold(s.setPriceTypes))
	routes.Add("POST /api/v1/holds/{hold}/donation", server.Visit, s.WithHold(s.setDonation))
	routes.Add("GET /api/v1/holds/{hold}/basket", server.Visit, s.WithHold(s.getBasket))
	routes.Add("POST /api/v1/holds/{hold}/basket", server.Visit, s.WithHold(s.postBasket))
	routes.Add("DELETE /api/v1/holds/{hold}/basket", server.Visit, s.WithHold(s.deleteBasket))
	routes.Add("GET /api/v1/holds/{hold}/other-dates", server.Visit, s.WithHold(s.getOtherDates))

	routes.Add("GET /{$}", server.Visit, server.Page(s.programmePage))
	routes.Add("GET /organizers/{organization}", server.Visit, server.Page(s.programmePage))
	routes = append(routes, server.Route{
		Pattern:        "GET /e/{event}",
		Limits:         server.Visit,
		Handler:        s.eventPage,
		OnUnknownEvent: s.redirectToShow,
	})
	routes = append(routes, server.Route{
		Pattern:        "GET /e/{event}/dates",
		Limits:         server.Visit,
		Handler:        server.Page(s.showPage),
		OnUnknownEvent: s.redirectToShow,
	})
	routes.Add("GET /e/{event}/total", server.Visit, s.totalText)
	routes.Add("GET /e/{event}/calendar.ics", server.Visit, s.calendarFile)
	routes.Add("GET /e/{event}/image", server.Visit, s.imageFile)
	routes.Add("POST /e/{event}/code", server.Visit, server.Form(s.codeForm))
	routes.Add("GET /e/{event}/seats", server.Visit, server.SeatMapPage(s.seatsPage))
	routes.Add("POST /e/{event}/hold", server.Visit, server.Form(s.holdForm))
	routes.Add("POST /e/{event}/release", server.Visit, server.Form(s.releaseForm))
	routes.Add("GET /e/{event}/checkout/dates", server.Visit, server.Page(s.otherDatesPage))
	routes.Add("POST /e/{event}/checkout/dates", server.Visit, server.Form(s.otherDatesForm))
	routes.Add("GET /e/{event}/time", server.Visit, server.Page(s.timePage))
	routes.Add("POST /e/{event}/time", server.Visit, server.Form(s.timeForm))
	routes.Add("GET /e/{event}/waitlist", server.Visit, server.SeatMapPage(s.waitlistPage))
	routes.Add("POST /e/{event}/waitlist", server.Visit, server.Form(s.waitlistForm))
	routes.Add("GET /e/{event}/ballot", server.Visit, server.SeatMapPage(s.ballotPage))
	routes.Add("POST /e/{event}/ballot", server.Visit, server.Form(s.ballotForm))
	routes.Add("GET /e/{event}/ballot/receipt.json", server.Visit, s.ballotReceiptFile)
	routes.Add("GET /e/{event}/renew", server.Visit, server.Page(s.withOwnRights(s.renewalPage)))
	routes.Add("POST /e/{event}/renew", server.Visit, server.Form(s.withOwnRights(s.renewalForm)))
	routes.Add("GET /e/{event}/offer", server.Visit, server.Page(s.offerPage))
	routes.Add("POST /e/{event}/offer", server.Visit, server.Form(s.offerForm))
	routes.Add("GET "+brand.LogosPath+"{organization}/{file}", server.Visit, s.logoFile)
	return routes
}
