package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// GetOrderHistory lists what has happened to an order's purchase: payments, emails, changes, transfers and scans. For each
// of its orders it has the sale, up to 200 later entries, of which old emails are dropped first, and the latest 200 scans.
var GetOrderHistory = define[OrderRef, History](Row{Name: "getOrderHistory",
	Route: "GET /events/{event}/orders/{order}/history", Roles: OrderReaders, Command: "order history",
	Summary: "List an order's payments, emails, changes, transfers and scans, and who made them",
	Columns: "at:time text:what amount tickets author:by",
})

// History is an order's history, oldest first.
type History struct {
	Items []HistoryEntry `json:"items"`
}

// HistoryEntry is one thing that has happened to an order.
type HistoryEntry struct {
	At time.Time `json:"at"`
	// A kind of the order's ledger, such as sale or refund, or one of captured, refund_paid, refund_retried,
	// email_requested, email_sent, email_failed, email_bounced, email_complaint, email_suppressed, friend_emailed,
	// friend_email_bounced, address_changed, details_changed, erased, reseated, transfer_started,
	// transfer_cancelled, transferred, recalled, returned, return_withdrawn, exchanged, scanned_in, scanned_out,
	// scan_refused and scan_undone.
	Kind    string          `json:"kind"`
	Text    string          `json:"text"` // a few words of English, without the amount and the tickets
	Amount  *holdfast.Money `json:"amount,omitempty"`
	Tickets []string        `json:"tickets,omitempty"` // names
	Email   string          `json:"email,omitempty"`   // what an email was about, such as paid or postponed
	From    string          `json:"from,omitempty"`    // the old seat
	To      string          `json:"to,omitempty"`      // the new seat
	Address string          `json:"address,omitempty"` // that has bounced, unless it was erased or corrected twice since
	Door    string          `json:"door,omitempty"`
	// The user, API key or program that made the change, as in the audit log. Without one it was the buyer, a door, the
	// payment provider or holdfast itself.
	Author string `json:"author,omitempty"`
}
