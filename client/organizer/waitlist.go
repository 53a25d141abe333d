package organizer

// This file has the operations with which staff see and change a date's waitlist. EmailHolders writes to it.

// ListWaitlist lists a date's waitlist, 200 entries at a time, in the order in which they get offers. An entry that has got its
// offer is no longer on the list.
var ListWaitlist = define[WaitlistRequest, Waitlist](Row{Name: "listWaitlist", Route: "GET /events/{event}/waitlist",
	Roles: Reviewers, Command: "waitlist list", Needs: MasterKeys,
	Summary: "List the people who wait for returned tickets",
	Columns: "entry position email tickets group",
})

// RemoveFromWaitlist takes an entry off the waitlist, and deletes its email address. The person is not told, and can join again
// unless DecideGroup bans them. It is safe to repeat.
var RemoveFromWaitlist = define[WaitlistEntryRef, None](Row{Name: "removeFromWaitlist",
	Route: "DELETE /events/{event}/waitlist/{entry}", Roles: Reviewers, Command: "waitlist remove", Needs: MasterKeys,
	Summary: "Take a person off the waitlist",
	Help:    "ENTRY is the first column of \"waitlist list\".",
	Then:    ListWaitlist.Row,
})

// WaitlistRequest asks for a page of a waitlist.
type WaitlistRequest struct {
	EventRef
	Cursor string `json:"-" query:"cursor"`
}

// WaitlistEntryRef names an entry by WaitlistEntry.Entry.
type WaitlistEntryRef struct {
	EventRef
	Entry string `json:"-" path:"entry"`
}

// Waitlist is a page of a waitlist, with the totals of all pages.
type Waitlist struct {
	People    int             `json:"people"`
	WithEmail int             `json:"with_email"` // the others get their offers only on the page of the waiting room
	Tickets   int             `json:"tickets"`    // that they wait for
	Items     []WaitlistEntry `json:"items"`
	Paging
}

// WaitlistEntry is a person who waits for returned tickets.
type WaitlistEntry struct {
	Entry        string `json:"entry"`    // its id, which never changes
	Position     int    `json:"position"` // from 1
	Email        string `json:"email,omitempty"`
	Tickets      int    `json:"tickets"`
	Group        string `json:"group,omitempty"` // of its mailbox: DecideGroup bans or allows it
	NetworkGroup string `json:"network_group,omitempty"`
	// "bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.
	EmailProblem string `json:"email_problem,omitempty"`
}
