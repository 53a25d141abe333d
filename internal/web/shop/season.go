package shop

// This file offers a show's seasons beside its dates, and lists the games of a season.

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// offeredSeasons loads those of some seasons whose sale has not ended.
func (s *Service) offeredSeasons(p *server.PageRequest, seasons []*holdfast.EventSummary) []page.ListedEvent {
	listed := s.listedShow(p, seasons, eventspec.DatesMax).Dates
	return slices.DeleteFunc(listed, func(season page.ListedEvent) bool { return season.Sale.State == holdfast.SaleClosed })
}

// publishedSeasonsOf returns the seasons that include a date. It returns none while the list of events cannot be read.
func (s *Service) publishedSeasonsOf(ctx context.Context, game *view.Event) []*holdfast.EventSummary {
	if len(game.Seasons) == 0 {
		return nil
	}
	index, err := s.programmes(ctx)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(index.seasonsOf[game.Spec.ShowName()]), func(season *holdfast.EventSummary) bool {
		return !slices.ContainsFunc(game.Seasons, func(own view.GameOf) bool { return own.ID == season.ID })
	})
}

// gamesOfSeason returns what a ticket of the page's season covers if it is bought now, or nil if the page is not a season's.
func gamesOfSeason(p *server.PageRequest) *page.SeasonGames {
	e := p.View.Event
	open := eventinfo.OpenGames(e.Games)
	if len(open) == 0 {
		return nil
	}
	games := &page.SeasonGames{Total: len(e.Games)}
	for _, game := range open {
		head := present.EventHeadOf(p, eventinfo.GameSpec(&e.Spec, game))
		if game.Venue == (eventspec.Venue{}) {
			head.Venue = ""
		}
		games.Open = append(games.Open, head)
	}
	return games
}

// GameResponse is a date as its season lists it.
type GameResponse struct {
	Name     string `json:"name"`
	Title    string `json:"title,omitempty"` // its own
	StartsMs int64  `json:"starts_ms,omitempty"`
	// The time of day is still to be announced, and the start is the beginning of the day.
	DayOnly bool `json:"day_only,omitempty"`
	// A season ticket that is bought now covers it: it has not begun, and is not cancelled.
	Included bool `json:"included"`
}

func newGameResponses(games []view.Game) (all []GameResponse) {
	for _, game := range eventinfo.GamesByStart(games) {
		all = append(all, GameResponse{Name: game.Name, Title: game.Title, StartsMs: game.Starts.UnixMs,
			DayOnly: game.Starts.DayOnly, Included: game.Open})
	}
	return all
}
