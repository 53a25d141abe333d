package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the operations on bank statements: see docs/organizers/bank-transfer.md. Days are written as 2027-01-11.

// ImportBankStatement books the entries of a statement that name an invoice, and keeps the other credits for staff. An entry is booked
// once, however many files have it. It is always safe to repeat, and a repeat finishes an import that was interrupted.
var ImportBankStatement = define[BankImportRequest, BankImport](Row{Name: "importBankStatement", Route: "POST /bank/statements",
	Roles: SeatManagers, Command: "bank import", BodyBytesMax: importBodyBytesMax, Needs: MasterKeys,
	Summary: "Match a bank statement with the invoices, and book its payments",
	Example: `holdfast bank import --file statement.xml --dry-run
holdfast bank import --file export.csv --encoding windows-1252 --column "text=Purpose"`,
})

// BankImportRequest has a file, and says how to read it. What a table needs is remembered for the next one.
type BankImportRequest struct {
	Data     []byte   `json:"data" cli:"file,required" help:"camt.052, 053 or 054, MT940, OFX, a zip of those, or a table in CSV or XLSX"`
	Encoding string   `json:"encoding,omitempty" help:"the encoding of a text file that is not Unicode, such as windows-1252"`
	Columns  []string `json:"columns,omitempty" cli:"column" help:"FIELD=HEADING, or FIELD= if the table lacks the field; others are guessed"`
	Account  string   `json:"account,omitempty" help:"your account's IBAN, for a table without it"`
	Currency string   `json:"currency,omitempty" help:"such as eur, for a table without it"`
	DryRun   bool     `json:"dry_run,omitempty" help:"only show what would happen"`
}

// BankImport has the result of each entry of a file, the oldest first, and counts them by their results.
type BankImport struct {
	Items   []BankEntry `json:"items"`
	Booked  int         `json:"booked"`
	Open    int         `json:"open"`
	Known   int         `json:"known"`
	Waiting int         `json:"waiting"`
	Ignored int         `json:"ignored"`
	// Accounts has those of the file, as they are after the import.
	Accounts []BankAccount `json:"accounts"`
	// FutureDay is the file's last day, if that has yet to come. Its entries are booked, but it makes no day complete.
	FutureDay string `json:"future_day,omitempty"`
	// Columns has the heading that each field of a table was read from.
	Columns map[string]string `json:"columns,omitempty"`
}

// BankEntry is one movement of money on the organization's account.
type BankEntry struct {
	ID       string         `json:"id"`
	Account  string         `json:"account"`
	BookedOn string         `json:"booked_on,omitempty"`
	Amount   holdfast.Money `json:"amount"` // negative if the money went out
	Kind     string         `json:"kind" jsonschema:"enum=payment,enum=reversal,enum=returned_refund,enum=payout"`
	// The other party, and what they have written. Only the answer to an import, and an open entry, have these.
	Name string `json:"name,omitempty"`
	IBAN string `json:"iban,omitempty"`
	Text string `json:"text,omitempty"`
	// booked: its orders have it. open: staff must assign or dismiss it. known: an earlier file had it. waiting: a later import will
	// book it. ignored: it is about no order, or is dismissed.
	Result string `json:"result" jsonschema:"enum=booked,enum=open,enum=known,enum=waiting,enum=ignored"`
	// Why it is not booked: no_reference, other_currency, other_account, several_orders, maybe_recorded, no_payment, no_refund,
	// refused, unfinished, pending, batch, debit, too_old or dismissed.
	Reason      string      `json:"reason,omitempty"`
	Explanation string      `json:"explanation"` // the result in words
	Orders      []BankOrder `json:"orders,omitempty"`
	// Only the list of open entries has these, the likeliest first. Their amounts are what the orders owe.
	Suggestions []BankOrder `json:"suggestions,omitempty"`
}

// BankOrder is an order with an amount.
type BankOrder struct {
	Event   string         `json:"event"` // its name
	Order   string         `json:"order"` // its id
	Code    string         `json:"code,omitempty"`
	Invoice string         `json:"invoice,omitempty"`
	Amount  holdfast.Money `json:"amount"`
	// The part of a new payment that is not due, and becomes a refund.
	SurplusMinor int64 `json:"surplus_minor,omitempty"`
	// Only a suggestion has these. It fits by the reference, a similar_reference, the buyer's name, or the amount.
	Buyer  string   `json:"buyer,omitempty"`
	FitsBy []string `json:"fits_by,omitempty"`
}

// ListBankAccounts returns the accounts of which statements were imported, the latest import first.
var ListBankAccounts = define[None, BankAccountList](Row{Name: "listBankAccounts", Route: "GET /bank/accounts", Roles: SeatManagers,
	Command: "bank accounts", Summary: "Show until which day the statements of each account are complete",
})

// BankAccountList also counts the entries that are not booked yet.
type BankAccountList struct {
	Items []BankAccount `json:"items"`
	Open  int           `json:"open"`
	// Unfinished counts the entries of an import that was interrupted. Any later import books them.
	Unfinished int `json:"unfinished"`
}

// BankAccount says which days of an account have been imported.
type BankAccount struct {
	Account  string            `json:"account"`
	Currency holdfast.Currency `json:"currency"`
	// The last day before the first gap. It is empty if no file has covered a whole day.
	CompleteUntil string `json:"complete_until,omitempty"`
	// Gaps has the days for which a statement is missing, as in 2027-01-12/2027-01-14. A gap is reported for 60 days.
	Gaps []string `json:"gaps,omitempty"`
}

// ListBankEntries returns the entries that wait for staff, the oldest first.
var ListBankEntries = define[ListRequest, BankEntryList](Row{Name: "listBankEntries", Route: "GET /bank/entries", Roles: SeatManagers,
	Command: "bank entries", Needs: MasterKeys, Summary: "List the bank entries that match no order, with suggestions",
})

// BankEntryList is a page of open entries.
type BankEntryList struct {
	Items []BankEntry `json:"items"`
	Paging
}

// AssignBankEntry books an entry that is open or dismissed. It is safe to repeat.
var AssignBankEntry = define[BankAssignment, BankEntry](Row{Name: "assignBankEntry", Route: "POST /bank/entries/{entry}/assign",
	Roles: SeatManagers, Command: "bank assign", Args: "ENTRY ORDERS...", Needs: MasterKeys,
	Summary: "Book a bank entry on one or several orders",
	Help: `An order is the number of its invoice, its id, or its event and its code, as in hamlet/K7M3QXA. Add =AMOUNT to say what it
gets. Otherwise each gets what it owes, and the last the rest.`,
	Example: "holdfast bank assign bank_5f0c2a9be1d344775f0c2a9be1d34477 E7-000012=40.00 hamlet/K7M3QXA",
	Columns: "amount result explanation",
})

// BankEntryRef names an entry.
type BankEntryRef struct {
	Entry string `json:"-" path:"entry"`
}

// BankAssignment says where all of an entry's money goes.
type BankAssignment struct {
	BankEntryRef
	// Each is the number of an invoice, the id of an order, or EVENT/CODE. It may end in an amount, as in E7-000012=40.00. Without one,
	// an order gets what it owes, and the last gets the rest.
	Orders []string `json:"orders"`
}

// DismissBankEntry takes an open entry off the list, and deletes its name, IBAN and text. It is safe to repeat.
var DismissBankEntry = define[BankEntryRef, BankEntry](Row{Name: "dismissBankEntry", Route: "POST /bank/entries/{entry}/dismiss",
	Roles: SeatManagers, Command: "bank dismiss", Summary: "Record that a bank entry is about no order",
	Columns: "amount result explanation",
})

// ListBankRefunds returns the refunds that are due by bank transfer, in all events.
var ListBankRefunds = define[None, BankRefundList](Row{Name: "listBankRefunds", Route: "GET /bank/refunds", Roles: SeatManagers,
	Command: "bank refunds", Needs: MasterKeys, Summary: "List the refunds that are due by bank transfer, with their IBANs",
	Columns: "event code refund amount name iban file obstacle",
})

// BankRefundList has the refunds, and the files that have any of them.
type BankRefundList struct {
	Items []BankRefund `json:"items"`
	Files []RefundFile `json:"files"`
}

// BankRefund is money that must go back to the account from which it came.
type BankRefund struct {
	BankOrder
	Refund uint16 `json:"refund"` // its number in the order
	Name   string `json:"name,omitempty"`
	IBAN   string `json:"iban,omitempty"`
	// Account is yours, which the money was paid to.
	Account string `json:"account,omitempty"`
	File    string `json:"file,omitempty"` // the id of the file that has it
	// Obstacle says why it cannot be in a file. Pay it yourself, and record that with payOutRefund.
	Obstacle string `json:"obstacle,omitempty"`
}

// CreateRefundFile puts up to 1,000 due refunds of one account into a new file. From then on they can be in no other file, and
// PayOutRefund refuses them.
var CreateRefundFile = define[RefundFileRequest, RefundFile](Row{Name: "createRefundFile", Route: "POST /bank/refund-files",
	Roles: SeatManagers, Command: "bank create-file", Needs: MasterKeys, Summary: "Put the refunds that are due into a SEPA file",
})

// RefundFileRequest says which account pays.
type RefundFileRequest struct {
	Account string `json:"account,omitempty" help:"the IBAN of your account whose refunds to take; by default that of the first refund"`
	Holder  string `json:"holder,omitempty" help:"the name of the account's holder; by default the seller's"`
}

// RefundFile is a batch of bank transfers. Its figures count the refunds that are still due.
type RefundFile struct {
	ID        string         `json:"id"`
	CreatedAt time.Time      `json:"created_at"`
	Account   string         `json:"account"`
	Refunds   int            `json:"refunds"`
	Amount    holdfast.Money `json:"amount"`
}

// RefundFileRef names a file of refunds.
type RefundFileRef struct {
	File string `json:"-" path:"file"`
}

// DownloadRefundFile returns a file's refunds that are still due, as pain.001.001.09. Each download has the same message id, by which a
// bank can refuse a repeat.
var DownloadRefundFile = define[RefundFileRef, File](Row{Name: "downloadRefundFile", Route: "GET /bank/refund-files/{file}",
	Roles: SeatManagers, Command: "bank download-file", Needs: MasterKeys, Summary: "Download a SEPA file for your bank",
	Example: "holdfast bank download-file RB482019375520 > refunds.xml",
})

// ConfirmRefundFile records a file's refunds as paid out, as their debits on a later statement would. It is safe to repeat.
var ConfirmRefundFile = define[RefundFileRef, None](Row{Name: "confirmRefundFile", Route: "POST /bank/refund-files/{file}/confirm",
	Roles: SeatManagers, Command: "bank confirm-file", Summary: "Record that your bank has paid the refunds of a SEPA file",
})

// DiscardRefundFile lets a file's refunds be paid in another way. It is safe to repeat.
var DiscardRefundFile = define[RefundFileRef, None](Row{Name: "discardRefundFile", Route: "POST /bank/refund-files/{file}/discard",
	Roles: SeatManagers, Command: "bank discard-file", Summary: "Discard a SEPA file that your bank has not got, or has refused",
	Help: "Delete your copies of the file too. If the bank executes it after all, its refunds may be paid twice.",
})
