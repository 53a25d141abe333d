package operation

// This file gathers the figures of a season's games, for the board.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() {
	handle(organizer.GetSeasonReport, getSeasonReport)
	handle(organizer.ExportSeasonReport, exportSeasonReport)
}

// reportedSeason is the events that a report is about.
type reportedSeason struct {
	season *view.Event // nil for a show without seasons
	games  []view.Event
}

func getSeasonReport(c *Call, in *organizer.SeasonReportRequest) (none organizer.SeasonReport, _ error) {
	if c.Event.Spec.Vouchers.Enabled {
		return none, apierror.Invalid("event", "a voucher shop has no games: read the report of vouchers")
	}
	this, err := c.seasonAround(c.Event)
	if err != nil {
		return none, err
	}
	var out, before organizer.SeasonReport
	var compared *view.Event
	err = parallel.Do(func() (err error) {
		out, err = c.seasonFigures(this)
		return err
	}, func() (err error) {
		if compared, err = c.eventToCompare(in.Compare, this); err != nil || compared == nil {
			return err
		}
		last, err := c.seasonAround(compared)
		if err == nil {
			before, err = c.seasonFigures(last)
		}
		return err
	})
	if err != nil {
		return none, err
	}
	if compared == nil {
		return out, nil
	}
	out.Last = &organizer.LastSeason{Event: compared.Name, Title: before.Title, Total: before.Total}
	unmatched := slices.DeleteFunc(before.Games, func(g organizer.GameReport) bool { return g.Cancelled })
	for i, game := range out.Games {
		at := slices.IndexFunc(unmatched, func(g organizer.GameReport) bool { return strings.EqualFold(g.Title, game.Title) })
		if at >= 0 && !game.Cancelled {
			out.Games[i].Last = new(unmatched[at].GameFigures)
			unmatched = slices.Delete(unmatched, at, at+1)
		}
	}
	return out, nil
}

func startMs(e *view.Event) int64 { return e.Spec.Details.Starts.UnixMs }

// seasonAround returns the season that an event is or belongs to. Of several, it takes the one with the most games. A date in no season
// belongs to the last that has begun before it, or else to the first.
func (c *Call) seasonAround(e *view.Event) (r reportedSeason, _ error) {
	events, err := c.DataClient.Dates(c, e)
	if err != nil {
		return r, err
	}
	slices.SortStableFunc(events, func(a, b view.Event) int {
		return cmp.Or(cmp.Compare(startMs(&a), startMs(&b)), cmp.Compare(len(a.Games), len(b.Games)))
	})
	seasonOf := func(date *view.Event) (found *view.Event) {
		for i := range events {
			switch season := &events[i]; {
			case !season.Spec.IsSeason():
			case season.ID == date.ID:
				return season
			case len(date.Seasons) == 0 && (found == nil || startMs(season) <= startMs(date) && !sharesGame(season, found)),
				hasGame(season, date.ID) && (found == nil || len(season.Games) > len(found.Games)):
				found = season
			}
		}
		return found
	}
	r.season = seasonOf(e)
	for i := range events {
		date := &events[i]
		isListed := r.season == nil || hasGame(r.season, date.ID) || len(date.Seasons) == 0 && seasonOf(date) == r.season
		if date.Spec.IsSeason() || !isListed {
			continue
		}
		if date.Spec.Currency != e.Spec.Currency {
			return r, apierror.Invalid("event", "the dates use different currencies: read the statement of each")
		}
		r.games = append(r.games, *date)
	}
	if len(r.games) == 0 {
		return r, apierror.NotFound("game")
	}
	return r, nil
}

func hasGame(season *view.Event, id holdfast.EventID) bool {
	return slices.ContainsFunc(season.Games, func(g view.Game) bool { return g.ID == id })
}

// sharesGame reports whether a season is a part of a longer one, such as its second half.
func sharesGame(season, other *view.Event) bool {
	return len(season.Games) < len(other.Games) && slices.ContainsFunc(season.Games, func(g view.Game) bool { return hasGame(other, g.ID) })
}

// eventToCompare returns the named event, or else the season that has ended last before the first game. It may be nil.
func (c *Call) eventToCompare(name string, this reportedSeason) (*view.Event, error) {
	ref := client.Named(name)
	if name == "" {
		owner := c.Event.Spec.Organization
		ended, err := c.Client.EventPage(c,
			holdfast.EventFilter{Organization: owner, ByDate: true, EndedByMs: max(startMs(&this.games[0]), 1)})
		earlier := slices.DeleteFunc(ended.Events, func(e holdfast.EventSummary) bool {
			return !e.IsSeason || !e.Published || e.Organization != owner
		})
		if err != nil || len(earlier) == 0 {
			return nil, err
		}
		ref = slices.MaxFunc(earlier, func(a, b holdfast.EventSummary) int {
			return cmp.Or(cmp.Compare(a.EndsMs, b.EndsMs), cmp.Compare(b.StartsMs, a.StartsMs))
		}).EventRef
	}
	e, err := c.Client.Event(c, ref)
	switch {
	case holdfast.KindOf(err) == holdfast.NotFound:
		return nil, apierror.Invalid("compare", "there is no season or date with this name")
	case err != nil:
		return nil, err
	case e.Spec.Currency == c.Event.Spec.Currency:
		return &e, nil
	case name == "":
		return nil, nil
	}
	return nil, apierror.Invalid("compare", "it uses another currency")
}

func (c *Call) seasonFigures(r reportedSeason) (out organizer.SeasonReport, _ error) {
	var revenues map[holdfast.EventID]view.SeasonRevenue
	var statements []view.Statement
	doors := make([]holdfast.Attendance, len(r.games))
	err := parallel.Do(func() (err error) {
		revenues, err = c.revenuesOfSeasons(r.games)
		return err
	}, func() (err error) {
		statements, err = c.statementsOf(r.games, query.StatementRequest{WithoutSeasons: true})
		return err
	}, func() error {
		return parallel.Each(len(r.games), func(i int) (err error) {
			doors[i], err = conn.Ask(c, c.Client, r.games[i].EventRef, query.Attendance, query.None{})
			return err
		})
	})
	if err != nil {
		return out, err
	}
	first := &r.games[0].Spec
	out = organizer.SeasonReport{Title: first.ShowTitle(), Currency: first.Currency}
	if r.season != nil {
		out.Title += ": " + eventinfo.Title(&r.season.Spec)
		out.OtherMinor = revenues[r.season.ID].OtherMinor
	}
	for i := range r.games {
		game := c.gameReport(&r.games[i], &statements[i], &doors[i], revenues)
		out.Games = append(out.Games, game)
		addFigures(&out.Total, game.GameFigures)
	}
	return out, nil
}

// revenuesOfSeasons reads each season that has one of the games.
func (c *Call) revenuesOfSeasons(games []view.Event) (map[holdfast.EventID]view.SeasonRevenue, error) {
	var seasons []holdfast.EventRef
	for i := range games {
		for _, season := range games[i].Seasons {
			if !slices.Contains(seasons, season.EventRef) {
				seasons = append(seasons, season.EventRef)
			}
		}
	}
	revenues := make([]view.SeasonRevenue, len(seasons))
	err := parallel.Each(len(seasons), func(i int) (err error) {
		revenues[i], err = conn.Ask(c, c.Client, seasons[i], query.SeasonRevenue, query.None{}, conn.MemberTimeout(conn.TimeoutDefault))
		return err
	})
	byID := map[holdfast.EventID]view.SeasonRevenue{}
	for i, season := range seasons {
		byID[season.ID] = revenues[i]
	}
	return byID, err
}

func (c *Call) gameReport(
	game *view.Event, own *view.Statement, door *holdfast.Attendance, revenues map[holdfast.EventID]view.SeasonRevenue,
) organizer.GameReport {
	spec := &game.Spec
	line := organizer.GameReport{Event: spec.Name, Title: eventinfo.Title(spec), PriceClass: spec.Details.PriceClass,
		Cancelled: spec.Status == eventspec.StatusCancelled}
	if spec.Details.Starts.IsSet() {
		line.Starts = timezone.In(startMs(game), spec.TimeZone.Name)
	}
	addFigures(&line.GameFigures, organizer.GameFigures{SingleTickets: own.Valid, Attendance: door.Arrived,
		TicketsMinor: own.GrossMinor + own.Imported.AmountMinor, RevenueMinor: own.RevenueMinor, ImportedMinor: own.Imported.AmountMinor})
	for _, season := range game.Seasons {
		games := revenues[season.ID].Games
		if int(season.Game) >= len(games) { // it has left the season between the two reads
			continue
		}
		share := games[season.Game]
		part := organizer.GameFigures{SeasonTickets: share.Tickets + share.OwnTickets, SingleTickets: -share.OwnTickets,
			SharesMinor: share.SharesMinor + share.OwnMinor, RevenueMinor: share.SharesMinor,
			TicketsMinor: share.SharesMinor + share.ImportedMinor, ImportedMinor: share.ImportedMinor}
		if !share.IsEarned {
			part.DeferredMinor = part.SharesMinor
		}
		addFigures(&line.GameFigures, part)
	}
	if !line.Cancelled && spec.Details.Starts.IsSet() && startMs(game) <= c.now().UnixMilli() {
		line.Played = 1
		line.NoShows = door.Tickets - door.Arrived
	}
	return line
}

func addFigures(sum *organizer.GameFigures, more organizer.GameFigures) {
	sum.Played += more.Played
	sum.SeasonTickets += more.SeasonTickets
	sum.SingleTickets += more.SingleTickets
	sum.Attendance += more.Attendance
	sum.NoShows += more.NoShows
	sum.TicketsMinor += more.TicketsMinor
	sum.SharesMinor += more.SharesMinor
	sum.RevenueMinor += more.RevenueMinor
	sum.DeferredMinor += more.DeferredMinor
	sum.ImportedMinor += more.ImportedMinor
	if tickets := int64(sum.SeasonTickets + sum.SingleTickets); tickets > 0 {
		sum.AveragePriceMinor = eventspec.Share(sum.TicketsMinor, 1, tickets)
	}
}

func exportSeasonReport(c *Call, in *organizer.SeasonReportExport) (none organizer.File, _ error) {
	format := cmp.Or(in.Format, sheet.XLSX)
	if format != sheet.XLSX && format != sheet.CSV {
		return none, apierror.Invalid("format", "use xlsx or csv")
	}
	figures, err := getSeasonReport(c, &in.SeasonReportRequest)
	if err != nil {
		return none, err
	}
	return TableFile(c.Event.Name+"-season-report", format, report.SeasonTable(&figures)), nil
}
