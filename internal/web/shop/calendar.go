package shop

import (
	"net/http"
	"net/url"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

func calendarPath(spec *eventspec.Spec) string {
	return "/e/" + url.PathEscape(spec.Name) + "/calendar.ics"
}

// calendarFile serves the event as an iCalendar file. A season has an entry for each game to come.
func (s *Service) calendarFile(r *server.Request) error {
	view := r.Event.Summary(s.cfg.Now())
	l := r.Language()
	days, _ := strconv.ParseUint(r.FormValue("days"), 10, holdfast.DaysMax) // a holdfast.DaySet; anything else means all
	spec := eventinfo.OnDays(r.LookUpBrand().Spec(l, &view.Event.Spec), holdfast.DaySet(days))
	games := eventinfo.GamesToCome(r.LookUpBrand().Games(l, view.Event.Games), s.cfg.Now())
	entries := append(eventinfo.CalendarEntries(spec), eventinfo.GameEntries(spec, games)...)
	file := eventinfo.Calendar(entries, s.cfg.PublicURL, s.cfg.Now(), l)
	if file == nil {
		return apierror.NotFound("calendar entry")
	}
	return r.Bytes(http.StatusOK, eventinfo.CalendarType, file)
}
