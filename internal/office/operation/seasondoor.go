package operation

import (
	"context"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has what a game's door needs to know of its seasons.

func (c *Call) checkHasDoor() error {
	if c.Event.Spec.IsSeason() {
		return apierror.Invalid("event", "%s is a season, whose tickets are checked in at its games: choose the game", c.Event.Name)
	}
	return nil
}

// isOfSeason reports whether a ticket that the event's door knows is a season ticket.
func isOfSeason(e *view.Event, ticket holdfast.TicketRef) bool {
	return slices.ContainsFunc(e.Seasons, func(season view.GameOf) bool { return season.ID == ticket.Event })
}

// addSeasons tells a door's list which seasons the show has.
func (c *Call) addSeasons(list *organizer.DoorList) error {
	for _, season := range c.Event.SeasonsAtDoor() {
		list.Seasons = append(list.Seasons, uint32(season.ID))
	}
	if len(c.Event.Dates) == 0 {
		return nil
	}
	dates, err := c.DataClient.FindEvents(context.WithoutCancel(c),
		holdfast.EventFilter{Organization: c.Event.Spec.Organization, Show: c.Event.Spec.ShowName(), Limit: holdfast.EventsPerPageMax})
	for _, date := range dates {
		if date.IsSeason && !slices.Contains(list.Seasons, uint32(date.ID)) {
			list.OtherSeasons = append(list.OtherSeasons, uint32(date.ID))
		}
	}
	return err
}

// externalTicketsAtDoor returns the tickets with external codes of the call's event, and then those of its seasons.
func (c *Call) externalTicketsAtDoor(ctx context.Context) iter.Seq2[holdfast.ExternalTicket, error] {
	return func(yield func(holdfast.ExternalTicket, error) bool) {
		for _, seller := range append([]holdfast.EventRef{c.Event.EventRef}, c.Event.SeasonsAtDoor()...) {
			for t, err := range conn.Items(ctx, c.DataClient, seller, query.ExternalTickets, query.None{}) {
				if !yield(t, err) || err != nil {
					return
				}
			}
		}
	}
}
