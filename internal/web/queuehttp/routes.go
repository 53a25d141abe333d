package queuehttp

import (
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the waiting room's part of the API, and its pages. holdWish takes over a visitor who enters the shop
// with a saved wish.
func (s *Service) Routes(holdWish HoldWishFunc) (routes server.Routes) {
	routes.Add("GET /api/v1/keys", server.Shared, s.publicKeys)
	routes.Add("GET /api/v1/events/{event}/draw", server.Visit, s.getDraw)
	routes.Add("GET /api/v1/events/{event}/queue/challenge", server.Join, s.getChallenge)
	routes.Add("GET /api/v1/events/{event}/queue", server.Shared, s.getQueue)
	routes.Add("POST /api/v1/events/{event}/queue", server.Join, s.joinQueue)
	routes.Add("GET /api/v1/events/{event}/queue/entry", server.Visit, s.getQueueEntry)
	routes.Add("DELETE /api/v1/events/{event}/queue/entry", server.Visit, s.leaveQueue)
	routes.Add("POST /api/v1/events/{event}/queue/activity", server.Visit, s.postActivity)

	routes.Add("GET /e/{event}/queue", server.Visit, server.SeatMapPage(s.queuePage))
	routes.Add("GET /e/{event}/queue/shared", server.Shared, s.sharedQueuePage)
	routes.Add("POST /e/{event}/queue", server.Visit, func(r *server.Request) error {
		return s.joinForm(r, holdWish)
	})
	routes.Add("POST /e/{event}/queue/leave", server.Visit, server.Form(s.leaveForm))
	routes.Add("GET /e/{event}/wish", server.Visit, server.SeatMapPage(s.wishPage))
	routes.Add("POST /e/{event}/wish", server.Visit, server.Form(s.wishForm))
	routes.Add("GET /e/{event}/draw", server.Visit, server.Page(s.drawPage))
	routes.Add("GET /e/{event}/delay", server.Visit, server.Page(s.delayPage))
	for i, route := range routes {
		routes[i].Handler = inRoom(route.Handler)
		if strings.HasPrefix(route.Pattern, "GET /e/") {
			routes[i].Handler = unlessBallot(routes[i].Handler)
		}
	}
	return routes
}

// unlessBallot leads to the ballot instead of a page of the waiting room, which such a phase does not have.
func unlessBallot(next server.Handler) server.Handler {
	return func(r *server.Request) error {
		if present.CurrentBallot(r.Event.Spec(), r.Now()) != nil {
			return r.SeeOther("/e/" + url.PathEscape(r.Event.Ref.Name) + "/ballot")
		}
		return next(r)
	}
}
