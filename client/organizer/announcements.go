package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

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

// Announcement is what buyers would get after a change of their event.
type Announcement struct {
	Change string `json:"change"` // one sentence of English, with all times
	Orders int64  `json:"orders"` // those that have tickets
	Mails  int64  `json:"mails"`  // the orders with an address; friends who hold tickets get a mail too
	// For a cancellation: what the payment provider would refund, and what you would have to return yourself.
	Refund *holdfast.Money `json:"refund,omitempty"`
	ByHand *holdfast.Money `json:"by_hand,omitempty"`
	// The mail for one of the orders, in the shop's language and without the buyer's name. Empty if nobody gets one.
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text,omitempty"`
}
