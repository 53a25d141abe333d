package organizer

import "github.com/holdfast-db/holdfast/fsm/view"

// The accountant's operations: see docs/organizers/accounting.md.
var (
	// GetLedger adds up the receipts and credit notes of all events of the organization.
	GetLedger = define[LedgerRequest, Ledger](Row{Name: "getLedger", Route: "GET /ledger", Roles: Auditors,
		Command: "report ledger", Summary: "Read net and tax by month, payment method and tax rate, across events"})
	// ExportLedger downloads the totals of GetLedger, or the documents that they add up.
	ExportLedger = define[LedgerExport, File](Row{Name: "exportLedger", Route: "GET /ledger/{report}", Roles: Auditors,
		Command: "report receipts", Summary: "Download the ledger's totals, or its receipts and credit notes",
		Args: "PERIOD",
	})
	// GetReceipts reads the documents of an order. One that cost nothing has none.
	GetReceipts = define[OrderRef, Receipts](Row{Name: "getOrderReceipts",
		Route: "GET /events/{event}/orders/{order}/receipts", Roles: OrderReaders, Command: "order receipts",
		Summary: "Read the receipts and credit notes of an order",
		Needs:   MasterKeys,
		Example: "holdfast order receipts hamlet K7M3QXA --pdf receipts.pdf",
	})
	// PrintReceipts returns the documents of GetReceipts as a PDF. It fails with not_found if there is none, or if the
	// addressee of an invoice is gone. An erased buyer's invoices keep theirs for the years of seller.invoice_years.
	PrintReceipts = define[ReceiptsPrintRequest, File](Row{Name: "printOrderReceipts",
		Route: "GET /events/{event}/orders/{order}/receipts.pdf", Roles: OrderReaders, Command: "order receipts", Needs: MasterKeys,
		Summary: "Download the receipts and credit notes of an order as a PDF"})
)

// GetDailySales adds up each of some days over all events of the organization. Its amounts are those of the ledger.
var GetDailySales = define[DailySalesRequest, DailySales](Row{Name: "getDailySales", Route: "GET /sales",
	Roles: FigureReaders, Command: "report days", Summary: "Read the sales of each day, across events",
	Example: "holdfast report days --from 2027-03-08 --days 7",
})

// DailySalesRequest names some days, in the time zone of each venue.
type DailySalesRequest struct {
	From   string `json:"-" query:"from" help:"the first day, such as 2027-03-08; by default the last day is today, in UTC"`
	Days   int    `json:"-" query:"days" help:"how many days, up to 366; by default 7"`
	ByShow bool   `json:"-" query:"by_show" help:"split each total by show, for up to 31 days"`
}

// DailySales has a total for each currency and mode.
type DailySales struct {
	Days   []view.DayTotal `json:"days"`   // of each day on which something was booked, oldest first
	Totals []view.DayTotal `json:"totals"` // of all these days together
}

// LedgerRequest names a part of the ledger.
type LedgerRequest struct {
	Period string `json:"-" query:"period" required:"true"` // a month such as 2027-03, or a year; in the time zone of each venue
	Show   string `json:"-" query:"show" help:"only the dates of this show"`
}

// LedgerExport names a table of the ledger.
type LedgerExport struct {
	Report string `json:"-" path:"report" cli:"-"` // totals; or receipts, with a line for each document and tax rate
	LedgerRequest
	Format string `json:"-" query:"format"` // csv, xlsx, table, or json with one object per line, which is the default
}

// Ledger has every month of a period, in order.
type Ledger struct {
	Months []LedgerMonth `json:"months"`
	Shows  []string      `json:"shows"` // those that have a part in the totals
}

// LedgerMonth has one total for each currency, payment method and tax rate that was used in a month.
type LedgerMonth struct {
	Month string `json:"month"`
	// Closed is true from the second day of the next month, 00:00 UTC. The totals then never change.
	Closed bool               `json:"closed"`
	Totals []view.LedgerTotal `json:"totals"`
}

// ReceiptsPrintRequest names the documents to print.
type ReceiptsPrintRequest struct {
	PrintRequest
	Number string `json:"-" query:"number"` // only this one, such as E7-000012
}

// Receipts has the documents of an order, oldest first.
type Receipts struct {
	Receipts []Receipt `json:"receipts"`
}

// Receipt is a receipt or a credit note. It never changes. Money that goes back is negative.
type Receipt struct {
	Number   string `json:"number"`
	Kind     string `json:"kind"`               // receipt or credit_note
	Reason   string `json:"reason"`             // the kind of its ledger entry, such as sale, refund or chargeback
	Corrects string `json:"corrects,omitempty"` // the number of the receipt that a credit note corrects
	IssuedAt string `json:"issued_at"`          // RFC 3339, in the venue's time zone
	Test     bool   `json:"test,omitempty"`     // the event's payments were in test mode

	SellerName    string `json:"seller_name"`
	SellerAddress string `json:"seller_address"`
	SellerTaxID   string `json:"seller_tax_id"`
	DueOn         string `json:"due_on,omitempty"` // the last day on which to pay an invoice, such as 2027-03-12
	PayTo         string `json:"pay_to,omitempty"`

	Title         string        `json:"title"` // of the event
	Currency      string        `json:"currency"`
	Lines         []ReceiptLine `json:"lines"`
	Taxes         []TaxTotal    `json:"taxes"`                    // the sums of the lines
	DonationMinor int64         `json:"donation_minor,omitempty"` // in no line, and confirmed on a page of its own
	// PaymentMethods divides the same sums, and the donation, by how the money moved when the document was issued.
	PaymentMethods []ReceiptShare `json:"payment_methods"`
}

// ReceiptShare is the part of a document that has one payment method and one tax rate.
type ReceiptShare struct {
	By       string `json:"by"`                 // payment (online), cash, card, transfer, invoice, exchange or refund_due
	Donation bool   `json:"donation,omitempty"` // it has no tax rate
	TaxTotal
}

// ReceiptLine is the sum of things of one kind, name and tax rate, after any discount.
type ReceiptLine struct {
	Text  string `json:"text"`
	Count int    `json:"count,omitempty"` // of tickets or add-ons
	TaxTotal
}

// TaxTotal is a sum of money at one tax rate.
type TaxTotal struct {
	TaxBps     uint16 `json:"tax_bps"` // the rate, in hundredths of a percent
	NetMinor   int64  `json:"net_minor"`
	TaxMinor   int64  `json:"tax_minor"`
	GrossMinor int64  `json:"gross_minor"`
}
