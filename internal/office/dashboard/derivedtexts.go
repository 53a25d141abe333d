package dashboard

import "github.com/holdfast-db/holdfast/internal/document/locale"

// This file lists texts that pages derive from values, so that they get into the catalogues: no other file has them as
// literals.

var _ = [][]string{
	// States, roles and kinds, as StateText writes them.
	{"Owner", "Viewer", "Support", "Auditor"},
	{"Refund failed", "Disputed", "Refund due", "Refund pending", "Unpaid", "Invoice open", "Email failed"},
	{"Add-on", locale.Message("valid"), "Valid", "Not covered", "Detached"},
	{"Open", "Closed", "Drawing", "Expired", "Outdated", "Past", "Drafts"},
	{"Sold", "Given", "Credited", "Spent", "Paid out"},
	{"Passed", "Skipped"},
	{"Purchase", "Waitlist entry", "Ballot entry", "Subscription"},
	{"Card", "Invoice", "Complimentary", "Voucher", "Phase", "Other", "Guests"},
	{"Kept fees", "Kept price", "Game share"},
	// The checks of an event, and the fields of a bank's table.
	{"Times", "Quantities", "Rehearsal", "Cluster", "Printing", "Debit", "Payee", "Text"},
	// The topics of webhooks.
	{"Reseated", "Postponed", "Venue changed", "Event changed", "Return withdrawn", "Captured", "Invoiced", "Recalled"},
	{"Invoice part paid", "Invoice paid", "Payment corrected", "Payment returned", "Payment reversed", "Add ons bought"},
	{"Game cancelled", "Game detached", "Dispute inquiry", "Dispute lost", "Details changed", "Address changed", "Ban lifted"},
	// The other subjects of emails in an order's history, its scans, and why a refund has failed.
	{"Ticket received", "Offered", "Ballot offer", "Ballot lost", "Ballot reminder", "Payment link cancelled"},
	{"Waitlist message", "Waitlist cancelled", "Bank details changed", "Bank transfer reminder"},
	{"Voucher replaced", "Voucher expiring", "First right", "First right reminder"},
	{"Entered at {1}", "Left at {1}", "Turned away at {1}", "Expired card", "Lost or stolen card"},
	// The columns of the season's report.
	{"Game", "Class", "Single tickets", "No shows", "Average price", "Deferred", "Sold elsewhere"},
	{"Last attendance", "Last average price", "Last revenue"},
	// The readiness checks whose names are one word.
	{"Times", "Printing", "Quantities", "Receipts", "Bots", "Cluster", "Email"},
	// Parts of dates.
	{"Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "time to be announced", "Season from {1}"},
	{"Jan", "Feb", "Mar", "Apr", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"},
	// What a bank entry fits by, the states of a sale that are constants, and the labels of seats.
	{"similar reference", locale.Message("reference"), locale.Message("name"), locale.Message("amount")},
	{locale.Message("ballot"), locale.Message("paused"), "{1}, row {2}, seat {3}", "{1}, seat {2}"},
}
