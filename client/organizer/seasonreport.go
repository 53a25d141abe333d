package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// GetSeasonReport has a line for each game of a season, beside the last season's game with the same title. It also lists the show's
// dates that are in no season, such as play-offs, up to the next season. A game stands for its season, and a show without seasons
// for all of its dates. Each game is read at one moment.
var GetSeasonReport = define[SeasonReportRequest, SeasonReport](Row{Name: "getSeasonReport", Route: "GET /events/{event}/season-report",
	Roles: FigureReaders, Command: "report season", TakesShow: true,
	Summary: "Show each game's tickets, attendance and revenue, beside the last season",
	Example: "holdfast report season wolves-season\nholdfast report season wolves-season --compare wolves-2026",
})

// ExportSeasonReport downloads what GetSeasonReport returns.
var ExportSeasonReport = define[SeasonReportExport, File](Row{Name: "exportSeasonReport",
	Route: "GET /events/{event}/season-report/export", Roles: FigureReaders, Command: "report season-file", TakesShow: true,
	Summary: "Download the season's report as a spreadsheet",
	Example: "holdfast report season-file wolves-season --type xlsx > season.xlsx",
})

// SeasonReportRequest names a season, one of its games, or a show.
type SeasonReportRequest struct {
	EventRef
	Compare string `json:"-" query:"compare" help:"the season or show to compare with; by default the organization's last season before this one"`
}

// SeasonReportExport names a report and a format.
type SeasonReportExport struct {
	SeasonReportRequest
	Format string `json:"-" query:"format" cli:"type" help:"xlsx, which is the default, or csv"`
}

// SeasonReport has the figures of a season. Amounts are in minor units, with fees and tax, and after refunds.
type SeasonReport struct {
	Title    string            `json:"title"`
	Currency holdfast.Currency `json:"currency"`
	Games    []GameReport      `json:"games"` // by their start
	Total    GameFigures       `json:"total"`
	// OtherMinor is the season's revenue that belongs to no game, such as its add-ons and fees per order. The total lacks it.
	OtherMinor int64       `json:"other_minor"`
	Last       *LastSeason `json:"last,omitempty"`
}

// LastSeason is the season that a report compares with.
type LastSeason struct {
	Event string      `json:"event"`
	Title string      `json:"title"`
	Total GameFigures `json:"total"`
}

// GameReport is one game's line.
type GameReport struct {
	Event      string    `json:"event"`
	Title      string    `json:"title"`
	Starts     time.Time `json:"starts,omitzero"`
	PriceClass string    `json:"price_class,omitempty"`
	Cancelled  bool      `json:"cancelled"`
	GameFigures
	Last *GameFigures `json:"last,omitempty"` // the last season's first game with this title for the first, and so on
}

// GameFigures are those of a game, or the sum of several.
type GameFigures struct {
	Played        int `json:"played"`         // how many of the games have begun; only they have no-shows
	SeasonTickets int `json:"season_tickets"` // with those whose game was passed on
	SingleTickets int `json:"single_tickets"`
	Attendance    int `json:"attendance"`
	NoShows       int `json:"no_shows"`
	// TicketsMinor is what the tickets have cost, without add-ons, and with what imported ones have cost elsewhere.
	TicketsMinor      int64 `json:"tickets_minor"`
	AveragePriceMinor int64 `json:"average_price_minor"`
	SharesMinor       int64 `json:"shares_minor"`   // of season tickets
	RevenueMinor      int64 `json:"revenue_minor"`  // the shares, and the game's own tickets and add-ons
	DeferredMinor     int64 `json:"deferred_minor"` // the shares of games that have not begun
	// ImportedMinor is what imported tickets have cost elsewhere, or the game's part of that. The revenue lacks it.
	ImportedMinor int64 `json:"imported_minor,omitempty"`
}
