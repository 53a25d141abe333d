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
		Summary: "Show the email that a new date would send"})
	// PreviewVenueChange changes nothing, and does not say whether the change would be accepted.
	PreviewVenueChange = define[VenueChange, Announcement](Row{Name: "previewVenueChange",
		Route: "POST /events/{event}/venue/preview", Roles: Owners, Command: "event venue",
		Summary: "Show the email that a new venue would send"})
	// PreviewCancellation changes nothing, and does not say whether the change would be accepted.
	PreviewCancellation = define[Cancellation, Announcement](Row{Name: "previewCancellation",
		Route: "POST /events/{event}/cancel/preview", Roles: Owners, Command: "event cancel",
		Summary: "Show the refunds and the email that a cancellation would cause"})
)

// Announcement is what buyers would get after a change of their event, or from an email to its holders.
type Announcement struct {
	Change string `json:"change"` // in English, with all times
	Orders int64  `json:"orders"` // those that have tickets
	// For a change: the orders with an address; friends who hold tickets get an email too. For an email to the holders: the
	// people who get it.
	Emails int64 `json:"emails"`
	// The season tickets that cover the date. The other figures include their orders, holders and shares.
	SeasonTickets int64 `json:"season_tickets,omitempty"`
	// For a cancellation of all dates: their names.
	Dates []string `json:"dates,omitempty"`
	// For a cancellation: what the payment provider would refund, and what you would have to return yourself.
	Refund *holdfast.Money `json:"refund,omitempty"`
	Manual *holdfast.Money `json:"manual,omitempty"`
	// For a cancellation: what vouchers have paid, which buyers would get as credit. Absent if nothing.
	Credit *holdfast.Money `json:"credit,omitempty"`
	// The email for one of the orders, in the shop's language and without the buyer's name. Empty if nobody gets one.
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text,omitempty"`
	HTML    string `json:"html,omitempty"`
}

// EmailHolders emails your own words to each person who holds a ticket of one date, once, and returns all such emails. That
// includes friends to whom a ticket was transferred, but nobody who was refunded or erased. A date takes 3 emails in 24
// hours, and 20 in all. The same words as the last time are not sent again within 24 hours.
var EmailHolders = define[HolderEmail, HolderEmailList](Row{Name: "emailHolders", Route: "POST /events/{event}/emails",
	Roles: Owners, Command: "event email",
	Summary: "Email a message to everyone who holds a ticket of a date, or is on its waitlist",
	Help: `Each person gets one email, also friends to whom a ticket was transferred. It needs a confirmation: answer the
prompt, or pass --yes. A date takes 3 emails in 24 hours, and 20 in all. It is safe to repeat.`,
	Example: `holdfast event email hamlet --subject "Come by tram" --text "The car park is closed tonight." --preview
holdfast event email hamlet --subject "A new Ophelia" --text "Anna Berg plays tonight." --yes --wait`,
})

// PreviewHolderEmail changes nothing, and does not say whether the email would be accepted.
var PreviewHolderEmail = define[HolderEmail, Announcement](Row{Name: "previewHolderEmail",
	Route: "POST /events/{event}/emails/preview", Roles: Owners, Command: "event email",
	Summary: "Show an email to the holders of a date, and how many would get it"})

// HolderEmail is an email in the organizer's own words. Holders get it with a greeting, the date and a link to their tickets.
type HolderEmail struct {
	EventAction
	Subject  string `json:"subject" cli:",required" help:"one line of at most 150 bytes"`
	Text     string `json:"text" cli:",required" help:"plain text of at most 4000 bytes; an empty line begins a paragraph"`
	Waitlist bool   `json:"waitlist,omitempty" help:"write to the people on the waitlist instead"`
	Confirm  bool   `json:"confirm,omitempty" cli:"yes" help:"confirm that the email is to be sent"`
}

// ListHolderEmails lists what was written to the holders of a date, oldest first.
var ListHolderEmails = define[EventRef, HolderEmailList](Row{Name: "listHolderEmails", Route: "GET /events/{event}/emails",
	Roles: OrderReaders, Command: "event emails",
	Summary: "List the emails that were written to the holders of a date",
	Columns: "sent_at recipients subject",
})

// HolderEmailList has all emails to the holders of a date: at most 20.
type HolderEmailList struct {
	Items []SentEmail `json:"items"`
}

// SentEmail is an email to the holders of a date. GetProgress says how many emails wait for the email server.
type SentEmail struct {
	SentAt     time.Time `json:"sent_at"`
	Subject    string    `json:"subject"`
	Text       string    `json:"text"`
	Recipients int       `json:"recipients"`
	Waitlist   bool      `json:"waitlist,omitempty"` // it went to the people on the waitlist
	Sending    bool      `json:"sending,omitempty"`  // the recipients are still being counted
}
