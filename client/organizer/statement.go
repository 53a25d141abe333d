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
// gross_sales, gross and net is the sum of the amounts before it, from the previous one of these four on. Those at the top are
// the box office's, and add_ons has its own.
type Statement struct {
	Title    string            `json:"title"`
	Currency holdfast.Currency `json:"currency"`
	Seller   string            `json:"seller,omitempty"`
	At       time.Time         `json:"at"`             // when it was made, in the time zone of the first date
	Test     bool              `json:"test,omitempty"` // no real payments were taken
	Dates    []StatementDate   `json:"dates"`          // by their start
	view.Statement
}

// StatementDate is one date's share of a statement.
type StatementDate struct {
	Event     string    `json:"event"`               // its name
	Title     string    `json:"title,omitempty"`     // its own
	IsSeason  bool      `json:"is_season,omitempty"` // beside its games it has no capacity, because its seats are theirs
	Starts    time.Time `json:"starts,omitzero"`
	DayOnly   bool      `json:"day_only,omitempty"` // the time is to be announced, and the start is the beginning of the day
	TimeZone  string    `json:"time_zone,omitempty"`
	City      string    `json:"city,omitempty"`
	Venue     string    `json:"venue,omitempty"`
	Cancelled bool      `json:"cancelled,omitempty"`
	view.Statement
}

// ExportStatement downloads what GetStatement returns. That of a show has the sum, and then each date.
var ExportStatement = define[StatementExport, File](Row{Name: "exportStatement", Route: "GET /events/{event}/statement/export",
	Roles: FigureReaders, Command: "report statement-file", TakesShow: true,
	Summary: "Download the settlement statement as a PDF or a spreadsheet",
	Example: "holdfast report statement-file hamlet --dates all --type pdf > hamlet.pdf",
})

// StatementExport names a statement and a format.
type StatementExport struct {
	StatementRequest
	Format string `json:"-" query:"format" cli:"type" help:"pdf, which is the default, xlsx or csv"`
}

// SetDeduction enters a cost that the statement takes off the net box office, in place of one with the same name. Without an
// amount, a percentage and an amount per ticket, it removes that. A date can have 32, and may be over. It is safe to repeat.
var SetDeduction = define[DeductionRequest, Statement](Row{Name: "setDeduction", Route: "POST /events/{event}/deductions",
	Roles: Owners, Command: "report deduct", TakesShow: true,
	Summary: "Enter or remove a deduction of the settlement statement",
	Example: `holdfast report deduct hamlet-2027-03-12-1930 --name "Hall rent" --amount 1500.00
holdfast report deduct hamlet --dates all --name Royalties --percent 4.2`,
})

// DeductionRequest describes a deduction. It is the sum of the parts that are given.
type DeductionRequest struct {
	EventRef
	Dates     string `json:"dates,omitempty" help:"all: on each date of the show that is not cancelled"`
	Name      string `json:"name" cli:",required" help:"what the statement calls it"`
	Amount    string `json:"amount,omitempty" help:"a fixed amount, such as 1500.00"`
	Percent   string `json:"percent,omitempty" help:"a percentage of the net box office, such as 4.2"`
	PerTicket string `json:"per_ticket,omitempty" help:"an amount for each paid ticket that was neither refunded nor exchanged"`
}

// ListAllocations lists what each allocation holds, has issued and has released, on each date of the event's show that is not
// cancelled. The shard adds up all orders for it.
var ListAllocations = define[EventRef, AllocationList](Row{Name: "listAllocations", Route: "GET /events/{event}/allocations",
	Roles: FigureReaders, Command: "event allocations", TakesShow: true,
	Summary: "List the held, issued and released tickets of each date and allocation",
	Columns: "event name held issued released",
})

// AllocationList is ordered by the start of the dates.
type AllocationList struct {
	Items []DateAllocation `json:"items"`
}

// DateAllocation is an allocation on one date.
type DateAllocation struct {
	Event string `json:"event"` // the date's name
	Label string `json:"label"` // its start and venue, in English
	view.HoldLine
	ReleaseAt *time.Time `json:"release_at,omitempty"` // in the venue's time zone
	CanChange bool       `json:"can_change"`           // neither is the date over, nor has the release come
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
	// OpenBankEntries counts those that wait for staff, or whose import was interrupted. Only the roles that record payments get it.
	OpenBankEntries int `json:"open_bank_entries,omitempty"`
}

// EventAttention is an event with its problems.
type EventAttention struct {
	Event  string    `json:"event"` // its id
	Name   string    `json:"name"`
	Title  string    `json:"title"`
	Starts time.Time `json:"starts,omitzero"`
	view.Attention
}
