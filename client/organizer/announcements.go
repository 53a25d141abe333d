package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// These operations show what a change of an event would mean for its buyers.
var (
	// PreviewPostponement changes nothing, and does not say whether the change would be accepted.
	PreviewPostponement = define[Postponement, Announcement](Row{Name: "previewPostponement",
		Route: "POST /events/{event}/postpone/preview", Roles: Owners, Command: "event postpone",
		Summary: "Show the mail that a new date would send"})
	// PreviewVenueChange changes nothing, and does not say whether the change would be accepted.
	PreviewVenueChange = define[VenueChange, Announcement](Row{Name: "previewVenueChange",
		Route: "POST /events/{event}/venue/preview", Roles: Owners, Command: "event venue",
		Summary: "Show the mail that a new venue would send"})
	// PreviewCancellation changes nothing, and does not say whether the change would be accepted.
	PreviewCancellation = define[Cancellation, Announcement](Row{Name: "previewCancellation",
		Route: "POST /events/{event}/cancel/preview", Roles: Owners, Command: "event cancel",
		Summary: "Show the refunds and the mail that a cancellation would cause"})
)

// Announcement is what buyers would get after a change of their event, or from a mail to its holders.
type Announcement struct {
	Change string `json:"change"` // in English, with all times
	Orders int64  `json:"orders"` // those that have tickets
	// For a change: the orders with an address; friends who hold tickets get a mail too. For a mail to the holders: the
	// people who get it.
	Mails int64 `json:"mails"`
	// For a cancellation: what the payment provider would refund, and what you would have to return yourself.
	Refund *holdfast.Money `json:"refund,omitempty"`
	ByHand *holdfast.Money `json:"by_hand,omitempty"`
	// The mail for one of the orders, in the shop's language and without the buyer's name. Empty if nobody gets one.
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text,omitempty"`
}

// MailHolders mails your own words to each person who holds a ticket of one date, once, and returns all such mails. That
// includes friends to whom a ticket was passed on, but nobody who was refunded or erased. A date takes 3 mails in 24
// hours, and 20 in all. The same words as the last time are not sent again within 24 hours.
var MailHolders = define[HolderMail, HolderMailList](Row{Name: "mailHolders", Route: "POST /events/{event}/mails",
	Roles: Owners, Command: "event mail",
	Summary: "Mail your own words to everyone who holds a ticket of a date",
	Help: `Each person gets one mail, also friends to whom a ticket was passed on. It needs a confirmation: answer the
question at a terminal, or give --yes. A date takes 3 mails in 24 hours, and 20 in all. It is safe to repeat.`,
	Example: `holdfast event mail hamlet --subject "Come by tram" --text "The car park is closed tonight." --preview
holdfast event mail hamlet --subject "A new Ophelia" --text "Anna Berg plays tonight." --yes --wait`,
})

// PreviewHolderMail changes nothing, and does not say whether the mail would be accepted.
var PreviewHolderMail = define[HolderMail, Announcement](Row{Name: "previewHolderMail",
	Route: "POST /events/{event}/mails/preview", Roles: Owners, Command: "event mail",
	Summary: "Show a mail to the holders of a date, and how many would get it"})

// HolderMail is a mail in the organizer's own words. Holders get it with a greeting, the date and a link to their tickets.
type HolderMail struct {
	EventAction
	Subject string `json:"subject" cli:",required" help:"one line of at most 150 bytes"`
	Text    string `json:"text" cli:",required" help:"plain text of at most 4000 bytes; an empty line begins a paragraph"`
	Confirm bool   `json:"confirm,omitempty" cli:"yes" help:"confirm that the mail is to be sent"`
}

// ListHolderMails lists what was written to the holders of a date, oldest first.
var ListHolderMails = define[EventRef, HolderMailList](Row{Name: "listHolderMails", Route: "GET /events/{event}/mails",
	Roles: OrderReaders, Command: "event mails",
	Summary: "List the mails that were written to the holders of a date",
	Columns: "sent_at recipients subject",
})

// HolderMailList has all mails to the holders of a date: at most 20.
type HolderMailList struct {
	Items []SentMail `json:"items"`
}

// SentMail is a mail to the holders of a date. GetProgress says how many mails wait for the mail server.
type SentMail struct {
	SentAt     time.Time `json:"sent_at"`
	Subject    string    `json:"subject"`
	Text       string    `json:"text"`
	Recipients int       `json:"recipients"`
	Sending    bool      `json:"sending,omitempty"` // the recipients are still being counted
}
