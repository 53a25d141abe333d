package shop

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the site's programme in the JSON API.

const eventsPerPageMax = 200

// EventListResponse is a page of the coming events.
type EventListResponse struct {
	Events       []eventSummaryResponse `json:"events"`
	NextCursor   string                 `json:"next_cursor,omitempty"` // absent on the last page
	ServerTimeMs int64                  `json:"server_time_ms"`
}

type eventSummaryResponse struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Title string `json:"title"`
	// The title of its show, if the date has its own.
	ShowTitle string `json:"show_title,omitempty"`
	// It is a season whose show has no published date. Other seasons are named by their games.
	Season   bool  `json:"season,omitempty"`
	StartsMs int64 `json:"starts_ms,omitempty"`
	// The time of day is still to be announced, and the start is the beginning of the day.
	DayOnly bool `json:"day_only,omitempty"`
}

// listCursor names the event after which a page begins. That event may have ended since.
type listCursor struct {
	startMs int64
	id      uint32
}

const listCursorFormat = "%d-%d"

func (c listCursor) String() string { return fmt.Sprintf(listCursorFormat, c.startMs, c.id) }

func (s *Service) listEvents(r *server.Request) error {
	query := r.URL.Query()
	limit, err := strconv.Atoi(cmp.Or(query.Get("limit"), strconv.Itoa(eventsPerPageMax)))
	if err != nil || limit < 1 || limit > eventsPerPageMax {
		return apierror.Invalid("limit", "it must be 1 to %d", eventsPerPageMax)
	}
	var after listCursor
	if _, err := fmt.Sscanf(cmp.Or(query.Get("cursor"), "0-0"), listCursorFormat, &after.startMs, &after.id); err != nil {
		return apierror.Invalid("cursor", "use the next_cursor of the page before")
	}
	index, err := s.programmes(r.Context())
	if err != nil {
		return err
	}
	first, found := slices.BinarySearchFunc(index.site.events, after, func(e *holdfast.EventSummary, c listCursor) int {
		return cmp.Or(cmp.Compare(startOf(e), c.startMs), cmp.Compare(uint32(e.ID), c.id))
	})
	if found {
		first++
	}
	events := index.site.events[first:]
	out := EventListResponse{Events: []eventSummaryResponse{}, ServerTimeMs: s.cfg.Now().UnixMilli()}
	if len(events) > limit {
		events = events[:limit]
		out.NextCursor = listCursor{startOf(events[limit-1]), uint32(events[limit-1].ID)}.String()
	}
	for _, e := range events {
		out.Events = append(out.Events,
			eventSummaryResponse{ID: e.ID.String(), Name: e.Name, Title: e.Title, StartsMs: e.StartsMs, DayOnly: e.DayOnly,
				ShowTitle: e.ShowTitle, Season: e.IsSeason})
	}
	return r.JSON(http.StatusOK, out)
}
