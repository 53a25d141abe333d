package organizer

import "time"

// ListNotes lists what staff have written on the purchase that an order belongs to, oldest first.
var ListNotes = define[OrderRef, NoteList](Row{Name: "listNotes", Route: "GET /events/{event}/orders/{order}/notes",
	Roles: OrderReaders, Command: "order notes",
	Summary: "List the staff's notes on a purchase",
	Columns: noteColumns,
	Needs:   MasterKeys,
})

// AddNote writes a note on the purchase that an order belongs to, and returns all its notes. Buyers do not see notes, but an
// export of their personal data has them. A purchase takes 50 notes, removed ones included, and none once its buyer is erased.
var AddNote = define[NoteRequest, NoteList](Row{Name: "addNote", Route: "POST /events/{event}/orders/{order}/notes",
	Roles: OrderEditors, Command: "order add-note",
	Summary: "Write a note on a purchase",
	Args:    "EVENT ORDER TEXT",
	Example: `holdfast order add-note hamlet K7M3QXA "Collects the tickets at the stage door"`,
	Columns: noteColumns,
	Needs:   MasterKeys,
})

// RemoveNote removes a note, and returns the others, which keep their numbers. It is safe to repeat.
var RemoveNote = define[NoteRef, NoteList](Row{Name: "removeNote", Route: "DELETE /events/{event}/orders/{order}/notes/{note}",
	Roles: OrderEditors, Command: "order remove-note",
	Summary: "Remove a note from a purchase",
	Example: "holdfast order remove-note hamlet K7M3QXA 2",
	Columns: noteColumns,
	Needs:   MasterKeys,
})

const noteColumns = "number:note at:time author:by text"

// NoteRequest has a new note.
type NoteRequest struct {
	OrderAction
	Text string `json:"text"` // 1 to 1,000 characters; it may have several lines
}

// NoteRef names a note.
type NoteRef struct {
	OrderRef
	Note string `json:"-" path:"note"` // its number
}

// NoteList has the notes on a purchase, oldest first.
type NoteList struct {
	Items []Note `json:"items"`
}

// Note is what a team member has written on a purchase.
type Note struct {
	Number int       `json:"number"` // from 1, within the purchase
	At     time.Time `json:"at"`
	Author string    `json:"author,omitempty"` // the user, API key or program, as in the audit log
	Text   string    `json:"text"`
}
