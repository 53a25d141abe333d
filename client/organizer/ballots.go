package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the reads of a ballot. Its rules are part of the event file, and it closes and draws by itself.

// GetBallot reads the state of a ballot, which the dates of a show may share.
var GetBallot = define[BallotRequest, Ballot](Row{Name: "getBallot", Route: "GET /events/{event}/ballot",
	Roles: AllStaff, Command: "ballot show", TakesShow: true,
	Summary: "Show a ballot: its state, entries, digest and result"})

// GetBallotDemand adds up the wishes of a ballot. The shard reads every entry for it, so do not poll it.
var GetBallotDemand = define[BallotRequest, BallotDemand](Row{Name: "getBallotDemand",
	Route: "GET /events/{event}/ballot/demand", Roles: FigureReaders, Command: "ballot demand", TakesShow: true,
	Summary: "Compare the wishes of a ballot with the available seats, by date, section and price",
	Help: `An entry counts under FIRST for what it names first, and under ACCEPTED for all that it would take. For a price,
FIRST counts the entries for which it is the highest that they accept.`,
})

// GetBallotRecord downloads the public record of a ballot as JSON Lines. It is not found before the ballot is sealed.
var GetBallotRecord = define[BallotRequest, File](Row{Name: "getBallotRecord",
	Route: "GET /events/{event}/ballot/record", Roles: AllStaff, Command: "ballot record", TakesShow: true,
	Summary: "Download the public record of a ballot",
	Help: `From the close on it has the seating plan, the rules and every wish, and after the draw also the winners' seats. It has no
names or addresses. With it anyone can recompute the result, with "ballot verify".`,
	Example: "holdfast ballot record hamlet --file ballot.jsonl",
})

// ListWinners lists the entrants who were offered seats, by their position, with whether they have paid.
var ListWinners = define[WinnersRequest, EntrantList](Row{Name: "listWinners", Route: "GET /events/{event}/ballot/winners",
	Roles: Reviewers, Command: "ballot winners", TakesShow: true, Needs: MasterKeys,
	Summary: "List the entrants who were offered seats, and whether they have paid",
	Columns: entrantColumns,
})

const entrantColumns = "position email state date order"

// FindEntrant finds the entry of an email address, in any spelling of its mailbox. The list is empty if there is none.
var FindEntrant = define[EntrantSearch, EntrantList](Row{Name: "findEntrant", Route: "POST /events/{event}/ballot/entrant-searches",
	Roles: Reviewers, Command: "ballot find", TakesShow: true, Needs: MasterKeys,
	Summary: "Find the entry of an email address",
	Args:    "EVENT EMAIL",
	Columns: entrantColumns + " obstacle group",
})

// RemindWinners emails the entrants whose seats are held and not paid. Within 6 hours of the last reminder it sends nothing, so
// it is safe to repeat.
var RemindWinners = define[EventRef, Ballot](Row{Name: "remindWinners", Route: "POST /events/{event}/ballot/reminders",
	Roles: Reviewers, Command: "ballot remind", TakesShow: true,
	Summary: "Email the winners who have not paid yet",
	Help:    "It sends nothing within 6 hours of the last reminder.",
})

// WinnersRequest asks for a page of winners.
type WinnersRequest struct {
	BallotRequest
	Cursor string `json:"-" query:"cursor"`
}

// EntrantSearch has the address to look for.
type EntrantSearch struct {
	BallotRequest
	Email string `json:"email"`
}

// EntrantList is a page of entrants. It may be empty although more follow.
type EntrantList struct {
	Items []Entrant `json:"items"`
	Paging
}

// Entrant is an entry of a ballot, as staff see it.
type Entrant struct {
	Email    string     `json:"email,omitempty"` // missing if it was erased
	State    string     `json:"state"`           // entered, waiting, offered, bought, missed or withdrawn
	Tickets  int        `json:"tickets"`         // that it wishes for
	Position int        `json:"position,omitempty"`
	Obstacle string     `json:"obstacle,omitempty"` // why it can get no seats, such as buyer_banned
	Date     string     `json:"date,omitempty"`     // the event of its offer
	PayBy    *time.Time `json:"pay_by,omitempty"`   // while it is offered
	Order    string     `json:"order,omitempty"`    // the code, once it is bought
	OrderID  string     `json:"order_id,omitempty"`
	Group    string     `json:"group,omitempty"` // of its mailbox: DecideGroup excludes or allows it
	// "bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.
	EmailProblem string `json:"email_problem,omitempty"`
}

// BallotCheck is the name of the checks of an event that advise on its ballots.
const BallotCheck = "ballot"

// BallotRequest names a ballot.
type BallotRequest struct {
	EventRef
	Phase string `json:"-" query:"phase" help:"the name of the phase; by default the current, next or last ballot"`
}

// BallotRules are the settings of a phase that is a ballot.
type BallotRules struct {
	ClosesAt    time.Time `json:"closes_at"`     // the end of the time to enter
	DrawAfterMs uint32    `json:"draw_after_ms"` // the least time between the seal and the draw
	Beacon      string    `json:"beacon"`        // quicknet, chain or none
	PayWithinMs uint32    `json:"pay_within_ms"` // from a winner's email on
}

// Ballot is the state of a ballot. Times are in UTC.
type Ballot struct {
	Phase   string `json:"phase"`
	State   string `json:"state"`   // upcoming, open, closed, sealed, drawing, decided or abandoned
	Ended   bool   `json:"ended"`   // no entry can get seats any more
	Summary string `json:"summary"` // the state and what comes next, for people
	// Why the draw does not take place, and what to do about it. It is missing while all is well.
	Problem string      `json:"problem,omitempty"`
	Dates   []string    `json:"dates"` // the ids of the published dates that take part
	OpensAt time.Time   `json:"opens_at"`
	Rules   BallotRules `json:"rules"`
	Entries int         `json:"entries"`
	Banned  int         `json:"banned,omitempty"` // entries that staff excluded before the seal

	Digest string     `json:"digest,omitempty"`  // the SHA-256 of the sealed record, in hex
	DrawAt *time.Time `json:"draw_at,omitempty"` // when the draw becomes possible
	Round  uint64     `json:"round,omitempty"`   // of the beacon

	DrawnAt   *time.Time `json:"drawn_at,omitempty"`
	DecidedAt *time.Time `json:"decided_at,omitempty"`
	Winners   int        `json:"winners"` // entries that got seats in the draw
	Seats     int        `json:"seats"`   // their tickets
	Offers    int        `json:"offers"`  // entries that were offered seats so far, the winners included
	Waiting   int        `json:"waiting"` // entries that may still get an offer

	RemindedAt *time.Time `json:"reminded_at,omitempty"` // when those who have not paid were last reminded
}

// BallotDemand compares the wishes of a ballot with its seats. Sections and prices count all dates together.
type BallotDemand struct {
	Ballot               Ballot      `json:"ballot"`
	Total                Demand      `json:"total"`
	Available            int         `json:"available"`   // seats of the ballot that are available now, on all dates
	Paid                 int         `json:"paid"`        // offers that are bought
	Unpaid               int         `json:"unpaid"`      // offers whose seats are still held
	Wheelchairs          int         `json:"wheelchairs"` // spaces that are wished for
	AvailableWheelchairs int         `json:"available_wheelchairs"`
	Dates                []DemandRow `json:"dates"`
	Sections             []DemandRow `json:"sections"`
	Prices               []DemandRow `json:"prices"` // from the lowest
}

// Demand counts entries, and the tickets that they are for.
type Demand struct {
	Entries int `json:"entries"`
	Tickets int `json:"tickets"`
}

// DemandRow is the demand for one date, section or price.
type DemandRow struct {
	Name  string          `json:"name,omitempty"`  // missing for a price, and for the entries that name no date or section
	Price *holdfast.Money `json:"price,omitempty"` // with fees and tax
	// The entries that name it first. For a price, those for which it is the highest that they accept.
	First     Demand `json:"first"`
	Accepted  Demand `json:"accepted"` // the entries that would take it
	Available int    `json:"available"`
}
