package organizer

import "time"

// This file has the operations of a renewal. It gives the holders of one event, such as a season, the first right to their own seats in
// another, such as the next season or a play-off game. The event of the route is that other one.

// PreviewRenewal says what StartRenewal would do now, and changes nothing.
var PreviewRenewal = define[RenewalRequest, RenewalPlan](Row{Name: "previewRenewal", Route: "POST /events/{event}/renewal/preview",
	Roles: Owners, Command: "renewal preview", Needs: MasterKeys,
	Summary: "Show whose seats could not be reserved, and who has no email address",
	Args:    "EVENT FROM",
})

// StartRenewal reserves each holder's own seat until a deadline, and emails them. Seats are matched by name, and standing places by
// their section. In a draft, the emails wait until it is published. It is safe to repeat: it then adds only the tickets that have no
// right yet, and keeps the later deadline.
var StartRenewal = define[RenewalRequest, RenewalPlan](Row{Name: "startRenewal", Route: "POST /events/{event}/renewal",
	Roles: Owners, Command: "renewal start", Needs: MasterKeys,
	Summary: "Reserve their own seats for the holders of another event, and email them",
	Args:    "EVENT FROM",
	Help:    "FROM is the event whose holders get the first right, such as last season. Repeating the command adds nothing twice.",
	Example: `holdfast renewal start wolves-2028 wolves-2027 --deadline "2028-06-30 23:59"`,
})

// GetRenewal reads the state of an event's renewal. It is not found if there is none.
var GetRenewal = define[EventRef, Renewal](Row{Name: "getRenewal", Route: "GET /events/{event}/renewal",
	Roles: FigureReaders, Command: "renewal show",
	Summary: "Count the seats that are claimed, declined and not answered",
})

// ExtendRenewal moves the deadline to a later time. Holders who have not answered get another reminder before it.
var ExtendRenewal = define[RenewalDeadline, Renewal](Row{Name: "extendRenewal", Route: "PUT /events/{event}/renewal/deadline",
	Roles: Owners, Command: "renewal extend",
	Summary: "Give the holders more time",
	Args:    "EVENT DEADLINE",
})

// EndRenewal makes the deadline pass now. It is safe to repeat. Only in a draft can another renewal be started afterwards.
var EndRenewal = define[EventRef, None](Row{Name: "endRenewal", Route: "POST /events/{event}/renewal/end",
	Roles: Owners, Command: "renewal end",
	Summary: "End the first rights now, and release the seats that are left",
})

// ListRights lists the first rights with their present holders, in the order in which they were given.
var ListRights = define[RightsRequest, RightList](Row{Name: "listRights", Route: "GET /events/{event}/renewal/rights",
	Roles: OrderReaders, Command: "renewal list", Needs: MasterKeys,
	Summary: "List who has claimed, declined or not answered",
	Columns: rightColumns,
})

const rightColumns = "ticket name email seat state order"

// FindRights lists the first rights of the orders that FindOrders finds in the renewal's sources.
var FindRights = define[RightSearch, RightList](Row{Name: "findRights", Route: "POST /events/{event}/renewal/search",
	Roles: OrderReaders, Command: "renewal find", Needs: MasterKeys,
	Summary: "Find a caller's first rights, by name, address, order code or seat",
	Args:    "EVENT TEXT",
	Columns: rightColumns,
})

// ExportRights downloads a row for each holder's ticket. One whose seat could not be reserved has the state none.
var ExportRights = define[RightsExport, File](Row{Name: "exportRights", Route: "GET /events/{event}/renewal/export",
	Roles: OrderReaders, Command: "renewal export", Needs: MasterKeys,
	Summary: "Download all holders with their answers",
})

// ClaimRights puts the seats of some rights into a hold of the box office, for Sell or SendPaymentLink. If that hold ends unsold,
// they are reserved again.
var ClaimRights = define[RightsAction, Hold](Row{Name: "claimRights", Route: "POST /events/{event}/renewal/holds",
	Roles: SeatManagers, Command: "renewal claim",
	Summary: "Hold a caller's reserved seats at the box office",
	Args:    "EVENT TICKET...",
	Help:    "TICKET is the first column of \"renewal find\".",
})

// DeclineRights gives up some rights for good. It is safe to repeat.
var DeclineRights = define[RightsChoice, None](Row{Name: "declineRights", Route: "POST /events/{event}/renewal/declines",
	Roles: OrderEditors, Command: "renewal decline",
	Summary: "Release the reserved seats that a caller does not want",
	Args:    "EVENT TICKET...",
})

// EmailRights sends the present holder of a ticket the email with all their open rights again.
var EmailRights = define[RightAction, None](Row{Name: "emailRights", Route: "POST /events/{event}/renewal/emails",
	Roles: OrderEditors, Command: "renewal email",
	Summary: "Send a holder their link again",
	Args:    "EVENT TICKET",
})

// GetWishBallot downloads the record of the ballot for better places: a draw.WishBallot as JSON, which has no personal data. It is not
// found before the deadline, or if there was nothing to draw.
var GetWishBallot = define[EventRef, File](Row{Name: "getWishBallot", Route: "GET /events/{event}/renewal/ballot",
	Roles: FigureReaders, Command: "renewal ballot",
	Summary: "Download the record of the ballot for better places",
})

// RenewalRequest names the holders who get a first right.
type RenewalRequest struct {
	EventRef
	From string `json:"from"` // the name of an event of the same organization
	// At the venue, such as "2028-06-30 23:59", or with an offset. A preview needs none, nor does a renewal that is open.
	Deadline string `json:"deadline,omitempty" help:"until when the seats are reserved, at the venue, such as \"2028-06-30 23:59\""`
	// Lets holders wish for a better place, and names the ballot's randomness: drand, which is public, or site. It cannot be turned off.
	Wishes string `json:"wishes,omitempty" help:"let holders wish for a better place, drawn with the randomness of drand or site"`
}

// RenewalDeadline has the new deadline.
type RenewalDeadline struct {
	EventRef
	Deadline string `json:"deadline"` // as in RenewalRequest
}

// RenewalPlan counts the valid tickets of the source, and what a start does or has done for them.
type RenewalPlan struct {
	Holders int `json:"holders"` // who get a new right
	Seats   int `json:"seats"`   // that are reserved for them
	Earlier int `json:"earlier"` // tickets that had their right before
	// Tickets whose seat cannot be reserved, and those that get theirs although their holder has no email address.
	WithoutSeat  int `json:"without_seat"`
	WithoutEmail int `json:"without_email"`
	// The first 200 of each of the two.
	Problems []RenewalProblem `json:"problems"`
}

// RenewalProblem is a ticket whose holder needs a call or a letter.
type RenewalProblem struct {
	Holder
	Seat    string `json:"seat"`    // in the source
	Problem string `json:"problem"` // missing, blocked, sold, held, full (a standing section) or no_email
}

// Holder is a ticket of a renewal's source, with whoever holds it now.
type Holder struct {
	Ticket    string `json:"ticket"`
	From      string `json:"from"`       // the id of its event
	FromOrder string `json:"from_order"` // the code of its order
	Name      string `json:"name,omitempty"`
	Email     string `json:"email,omitempty"`
	IsVoid    bool   `json:"void,omitempty"` // it is no longer valid, so only staff can use its right
}

// Renewal is the state of an event's renewal.
type Renewal struct {
	State    string     `json:"state"` // open, sealed, moving, releasing or ended
	From     []string   `json:"from"`  // the ids of the sources
	Deadline time.Time  `json:"deadline"`
	RemindAt *time.Time `json:"remind_at,omitempty"` // missing once the reminder has begun
	// A start was interrupted, or is at work. Repeat it.
	Incomplete bool `json:"incomplete,omitempty"`
	// The event is a draft, so no email is sent yet.
	AwaitsPublication bool `json:"awaits_publication,omitempty"`

	Holders    int `json:"holders"`
	Seats      int `json:"seats"` // the sum of the next three
	Claimed    int `json:"claimed"`
	Declined   int `json:"declined"`
	Unanswered int `json:"unanswered"`
	Unsent     int `json:"unsent"` // seats whose holders have yet to be emailed

	Wishes string `json:"wishes,omitempty"` // as in RenewalRequest
	// Of the ballot, from the deadline on: the orders that take part and that have won, and the digest of its record.
	Entries int    `json:"entries,omitempty"`
	Winners int    `json:"winners,omitempty"`
	Digest  string `json:"digest,omitempty"`
}

// RightsRequest asks for a page of rights.
type RightsRequest struct {
	EventRef
	State  string `json:"-" query:"state" help:"only those that are open, in_checkout, claimed, declined or expired"`
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
}

// RightSearch has what a caller has said.
type RightSearch struct {
	EventRef
	Query string `json:"query" cli:"text"`
}

// RightsExport asks for a file.
type RightsExport struct {
	EventRef
	Format string `json:"-" query:"format"` // csv, xlsx, or json, which is the default
}

// RightList is a page of rights.
type RightList struct {
	Items []Right `json:"items"`
	Paging
}

// Right is the first right of one ticket.
type Right struct {
	Holder
	Seat  string `json:"seat"`
	State string `json:"state"`           // open, in_checkout, claimed, declined or expired
	Order string `json:"order,omitempty"` // the code of the order that has claimed it
	// On one right of each order in the ballot: entered, moved, offered (a payment link), failed (won, but not changed) or lost.
	Wish string `json:"wish,omitempty"`
}

// RightsChoice names rights by Holder.Ticket.
type RightsChoice struct {
	EventRef
	Tickets []string `json:"tickets" cli:"ticket"`
}

// RightsAction is RightsChoice with an idempotency key.
type RightsAction struct {
	EventAction
	Tickets []string `json:"tickets" cli:"ticket"`
}

// RightAction names one right by Holder.Ticket.
type RightAction struct {
	EventAction
	Ticket string `json:"ticket"`
}
