package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// GetStatement returns the settlement statement of a date, or of all dates of a show. Each date is read at one moment.
var GetStatement = define[StatementRequest, Statement](Row{Name: "getStatement", Route: "GET /events/{event}/statement",
	Roles: FigureReaders, Command: "report statement", TakesShow: true,
	Summary: "Show the settlement statement of a date or a show",
	Example: "holdfast report statement hamlet-2027-03-12-1930\nholdfast report statement hamlet --dates all",
})

// StatementRequest names a date or a show.
type StatementRequest struct {
	EventRef
	Dates string `json:"-" query:"dates" help:"all: every date of the show, as with a show's name that no date has"`
}

// Statement is a settlement statement, in minor units. Amounts that lower the result are negative. So each of face_value,
// gross_sales, gross and net is the sum of the amounts before it, from the previous one of these four on.
type Statement struct {
	Title    string            `json:"title"`
	Currency holdfast.Currency `json:"currency"`
	Dates    []StatementDate   `json:"dates"` // by their start
	view.Statement
}

// StatementDate is one date's share of a statement.
type StatementDate struct {
	Event      string    `json:"event"` // its name
	Starts     time.Time `json:"starts,omitzero"`
	Tickets    int       `json:"tickets"`
	GrossMinor int64     `json:"gross_minor"`
	NetMinor   int64     `json:"net_minor"`
}

// ListAttention lists the events of the organization that have a problem which only staff can solve.
var ListAttention = define[None, AttentionList](Row{Name: "listAttention", Route: "GET /attention",
	Roles: FigureReaders, Command: "event attention",
	Summary: "List the events with stuck refunds, disputes, overdue invoices, undelivered email or no payment account",
	Columns: "name stuck_refunds refunds_due disputes overdue_invoices undelivered_emails failed_addresses account_missing",
})

// AttentionList has the newest events first, and at most 100.
type AttentionList struct {
	Items []EventAttention `json:"items"`
}

// EventAttention is an event with its problems.
type EventAttention struct {
	Event  string    `json:"event"` // its id
	Name   string    `json:"name"`
	Title  string    `json:"title"`
	Starts time.Time `json:"starts,omitzero"`
	view.Attention
}
