package organizer

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// The operations of the box office: see docs/organizers/box-office.md.
var (
	// Sell takes seats and sells them in one call, past the waiting room and the limits for buyers. A repeat with the
	// same idempotency key within 24 hours returns the first order.
	Sell = define[SellRequest, Order](
		Row{Name: "sellTickets", Route: "POST /events/{event}/orders", Roles: SeatManagers,
			Command: "order sell", Summary: "Sell tickets for cash, by card or by invoice, or give them away",
			Needs: MasterKeys | Secret,
			Help: `The sale bypasses the waiting room and purchase limits, and works also before and between the phases. The
tickets are valid at once. The output has the link to their page, and --pdf writes them for printing.`,
			Example: `holdfast order sell hamlet --best 2 --by cash
holdfast order sell hamlet --seat 105/C/7 --seat 105/C/8 --price-type adult,child --by card --email < customer.txt
holdfast order sell hamlet --best 4 --allocation press --by complimentary`,
		},
	)
	// CancelInvoice is refused with holdfast.InvoiceNotOpen if the order has no open invoice.
	CancelInvoice = define[InvoiceCancellation, Order](Row{Name: "cancelInvoice",
		Route: "POST /events/{event}/orders/{order}/invoice/cancel", Roles: SeatManagers, Command: "order cancel",
		Summary: "Cancel an order whose invoice is open, and put its seats back on sale"})
	// GetCashReport adds up one day over all events of the organization.
	GetCashReport = define[CashReportRequest, CashReport](Row{Name: "getCashReport", Route: "GET /cash-report", Roles: CashReportReaders,
		Command: "order cash-report", Summary: "Show what each cashier has sold and paid out on one day, across events"})
)

// InvoiceCancellation cancels an order whose invoice is open.
type InvoiceCancellation struct {
	OrderAction
	EvenIfUsed bool `json:"even_if_used,omitempty" help:"cancel it even if some of its tickets have entered"`
}

// CashReportReaders may see the cash report.
var CashReportReaders = Auditors.And(holdfast.RoleBoxOffice)

// Selection says which seats to take. Its fields can be combined.
type Selection struct {
	Seats      []string       `json:"seats,omitempty" cli:"seat" help:"each as SECTION/ROW/NUMBER"`
	Best       int            `json:"best,omitempty" help:"this many of the best available seats, side by side"`
	Wheelchair int            `json:"wheelchair,omitempty" help:"a wheelchair space and seats beside it, this many in all"`
	General    int            `json:"general,omitempty" help:"this many general-admission tickets"`
	Section    string         `json:"section,omitempty" help:"for best, wheelchair and general: only this section"`
	Tier       string         `json:"tier,omitempty" help:"for best and wheelchair: only this price tier"`
	AllowApart bool           `json:"allow_apart,omitempty" help:"the best seats need not be side by side"`
	Allocation string         `json:"allocation,omitempty" help:"for best and general; named seats can be in any"`
	AddOns     map[string]int `json:"add_ons,omitempty" cli:"add-on" help:"the count of each add-on, by its name"`
}

// Discount is what staff take off a sale or a change: one of a percentage, an amount and a promo code, and the fees.
type Discount struct {
	DiscountPercent string `json:"discount_percent,omitempty" help:"take this percentage off the prices, such as 12.5"`
	DiscountMinor   *int64 `json:"discount_minor,omitempty" help:"take this amount off the prices together, such as 5.00"`
	Promo           string `json:"promo,omitempty" help:"a promo code of the event; it counts as one use"`
	WithoutFees     bool   `json:"without_fees,omitempty" help:"leave out the fees of the online shop"`
}

// SellRequest is a sale at the box office.
type SellRequest struct {
	EventAction

	Selection
	// PriceTypes has the price types of the tickets, in the order of seats, best, wheelchair and general. Further
	// tickets get the event's first type.
	PriceTypes    []string `json:"price_types,omitempty" cli:"price-type,commas" help:"the price types of the tickets, in their order"`
	PriceMinor    *int64   `json:"price_minor,omitempty" help:"what the customer chooses to pay for each ticket that has a price range, such as 15.00"`
	DonationMinor *int64   `json:"donation_minor,omitempty" help:"what the customer donates on top, such as 5.00"`
	AccessCode    string   `json:"access_code,omitempty" help:"the customer's access code, for its price type and allocation; it counts as one use"`
	Hold          string   `json:"hold,omitempty" help:"an open hold to sell, instead of a selection"`

	By        string            `json:"by" help:"cash, card, invoice or complimentary; or voucher if vouchers pay for everything"`
	Paid      bool              `json:"paid,omitempty" help:"the invoice is paid already; otherwise it is open"`
	Reference string            `json:"reference,omitempty" help:"such as an invoice's number; it is stored permanently, so leave out names"`
	Metadata  holdfast.Metadata `json:"metadata,omitempty" help:"a key and a value to keep with the order, such as crm_id=4711; leave out names"`
	Discount
	// TotalMinor, if given, is what the tickets must cost with fees and tax. Otherwise nothing is sold.
	TotalMinor *int64 `json:"total_minor,omitempty" help:"sell only if the tickets cost this, such as 98.00"`
	// Vouchers has the codes of gift vouchers. They pay first, and By is for the rest.
	Vouchers []string `json:"vouchers,omitempty" cli:"-"`
	DueMinor *int64   `json:"due_minor,omitempty" help:"sell only if vouchers leave this to pay, such as 48.00"`

	Name    string   `json:"name,omitempty" cli:"-"`
	Email   string   `json:"email,omitempty" cli:"-"`   // gets the tickets
	Billing *Billing `json:"billing,omitempty" cli:"-"` // the addressee of the invoice
	// Answers has the answers to the event's questions, by name: one, or one for each ticket.
	Answers       map[string][]string `json:"answers,omitempty" cli:"-"`
	SkipQuestions bool                `json:"skip_questions,omitempty" help:"sell without answers, even required ones"`
}

// CashReportRequest names a day.
type CashReportRequest struct {
	Day string `json:"-" query:"day" required:"true" help:"such as 2027-03-12, in the time zone of each event"`
}

// CashReport has one total for each cashier, currency and payment method.
type CashReport struct {
	Day    string              `json:"day"`
	Totals []view.CashierTotal `json:"totals"`
}
