package queuehttp

import (
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the waiting room's part of the API, and its pages. holdWish takes over a visitor who enters the shop
// with a saved wish.
func (s *Service) Routes(holdWish HoldWishFunc) (routes server.Routes) {
	routes.Add("GET /api/v1/keys", overload.Viewer, s.publicKeys)
	routes.Add("GET /api/v1/events/{event}/draw", overload.Arrival, s.getDraw)
	routes.Add("GET /api/v1/events/{event}/queue/challenge", overload.Arrival, s.getChallenge)
	routes.Add("GET /api/v1/events/{event}/queue", overload.Waiter, s.getQueue)
	routes.Add("POST /api/v1/events/{event}/queue", overload.Arrival, s.joinQueue)
	routes.Add("GET /api/v1/events/{event}/queue/entry", overload.Waiter, s.getQueueEntry)
	routes.Add("DELETE /api/v1/events/{event}/queue/entry", overload.Waiter, s.leaveQueue)
	routes.Add("POST /api/v1/events/{event}/queue/activity", overload.Buyer, s.postActivity)

	routes.Add("GET /e/{event}/queue", overload.Waiter, server.HallPage(s.queuePage))
	routes.Add("GET /e/{event}/queue/shared", overload.Waiter, s.sharedQueuePage)
	routes.Add("POST /e/{event}/queue", overload.Waiter, func(r *server.Request) error {
		return s.joinForm(r, holdWish)
	})
	routes.Add("POST /e/{event}/queue/leave", overload.Waiter, server.Form(s.leaveForm))
	routes.Add("GET /e/{event}/wish", overload.Waiter, server.HallPage(s.wishPage))
	routes.Add("POST /e/{event}/wish", overload.Waiter, server.Form(s.wishForm))
	routes.Add("GET /e/{event}/draw", overload.Arrival, server.Page(s.drawPage))
	routes.Add("GET /e/{event}/delay", overload.Arrival, server.Page(s.delayPage))
	for i, route := range routes {
		routes[i].Handler = inRoom(route.Handler)
	}
	return routes
}
