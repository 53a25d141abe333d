package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// SetUpVouchers creates the organization's voucher shop for a currency, and opens its sale. That shop is an event: sell, refund and
// edit as with any other. It fails with event_conflict if the organization has one already.
var SetUpVouchers = define[VoucherShopRequest, VoucherShop](Row{Name: "setUpVouchers", Route: "POST /voucher-shops",
	Roles: Owners, Command: "voucher setup",
	Summary: "Start selling gift vouchers",
	Help:    VoucherTaxWarning,
	Example: "holdfast voucher setup --currency eur --time-zone Europe/Berlin --amounts 25,50,100",
	Columns: "event url",
})

// VoucherTaxWarning is what an organizer must know before they sell vouchers.
const VoucherTaxWarning = "Vouchers are booked as multi-purpose vouchers: VAT is due when they are spent. If the place and the " +
	"rate are known at the sale, as with one venue and one rate, VAT may be due at once. Ask your accountant first."

// ListVoucherShops returns the organization's voucher shops, the oldest first.
var ListVoucherShops = define[None, VoucherShopList](Row{Name: "listVoucherShops", Route: "GET /voucher-shops",
	Roles: FigureReaders, Command: "voucher shops",
	Summary: "List the voucher shops",
	Columns: "event currency test published url",
})

// FindVoucher returns a voucher of the organization with its history. It changes nothing, and is a POST to keep the code out of URLs.
var FindVoucher = define[VoucherSearch, Voucher](Row{Name: "findVoucher", Route: "POST /vouchers/search",
	Roles: OrderReaders, Command: "voucher show",
	Summary: "Look up a voucher by its code or its number",
	Args:    "VOUCHER",
	Example: "holdfast voucher show K7M3QXA-1",
	Needs:   Secret,
})

// ChangeVoucher replaces the code of a voucher, or exempts the card that has paid for it. To pay out its balance, refund it.
var ChangeVoucher = define[VoucherChange, Voucher](Row{Name: "changeVoucher",
	Route: "POST /events/{event}/orders/{order}/vouchers/{number}", Roles: OrderEditors, Command: "voucher change",
	Summary: "Replace a voucher's code, or exempt its card from limits and bans",
	Example: "holdfast voucher change stadttheater-vouchers K7M3QXA 1 --replace-code",
})

// GetVoucherReport says what the organization has owed on vouchers and credit in each month, up to the current one.
var GetVoucherReport = define[VoucherReportRequest, VoucherReport](Row{Name: "getVoucherReport", Route: "GET /voucher-report",
	Roles: Auditors, Command: "report vouchers",
	Summary: "Read what is owed on vouchers and credit, by month",
	Args:    "PERIOD",
	Example: "holdfast report vouchers 2027",
	Columns: "month currency test opening_minor:opening issued_minor:issued spent_minor:spent expired_minor:expired " +
		"paid_out_minor:paid_out closing_minor:closing ledger_spent_minor:in_ledger",
})

// VoucherShopRequest describes a new voucher shop.
type VoucherShopRequest struct {
	Currency string   `json:"currency" cli:",required" help:"an ISO 4217 code in lower case, such as eur"`
	TimeZone string   `json:"time_zone" cli:",required" help:"in which its months and cash reports end, such as Europe/Berlin"`
	Amounts  []string `json:"amounts" cli:",required,commas" help:"what buyers can choose from, such as 25 or 12.50"`
	// AnyAmount lets buyers also choose any amount between the lowest and the highest.
	AnyAmount   bool `json:"any_amount,omitempty" help:"also sell any amount between the lowest and the highest"`
	ValidMonths int  `json:"valid_months,omitempty" help:"how long a voucher is valid, at least 12; by default it never expires"`
}

// VoucherShop is an event that sells an organization's vouchers of one currency and payment mode.
type VoucherShop struct {
	Event     string            `json:"event"` // its name
	Currency  holdfast.Currency `json:"currency"`
	Test      bool              `json:"test"`
	Published bool              `json:"published"`
	URL       string            `json:"url"` // of its page for buyers
}

// VoucherShopList has an organization's voucher shops.
type VoucherShopList struct {
	Items []VoucherShop `json:"items"`
}

// VoucherSearch names a voucher.
type VoucherSearch struct {
	Voucher string `json:"voucher"` // its code, or its number such as K7M3QXA-1
}

// VoucherChange says what to do to a voucher. Set at least one of the switches.
type VoucherChange struct {
	OrderAction
	Number      string `json:"-" path:"number"` // its position in the order, from 1
	ReplaceCode bool   `json:"replace_code,omitempty" help:"end the code, and email a new one to the buyer"`
	ExemptCard  bool   `json:"exempt_card,omitempty" help:"let all vouchers of the order pay without counting for the buyer's card"`
}

// Voucher is a gift voucher or credit. It never has the code: getOrderTickets gives that out.
type Voucher struct {
	Name     string            `json:"name"`  // its number, such as K7M3QXA-1
	Event    string            `json:"event"` // the name of its voucher shop
	Order    string            `json:"order"`
	Number   int               `json:"number"` // its position in that order
	IsCredit bool              `json:"is_credit"`
	Status   string            `json:"status" jsonschema_extras:"enumOf=TicketStatus"`
	Usable   bool              `json:"usable"` // it can pay now
	Currency holdfast.Currency `json:"currency"`
	VoucherBalance
	HasCard bool              `json:"has_card"` // the card that has paid for it counts in limits and bans when it is spent
	History []VoucherMovement `json:"history"`  // oldest first
}

// VoucherMovement is one change of a voucher's balance.
type VoucherMovement struct {
	At          time.Time `json:"at"`
	Kind        string    `json:"kind"`            // sold, given, credited, cancelled, spent, expired or paid_out
	AmountMinor int64     `json:"amount_minor"`    // negative if the balance has fallen
	Order       string    `json:"order,omitempty"` // that it has paid for
}

// VoucherReportRequest names the months of a report.
type VoucherReportRequest struct {
	Period string `json:"-" query:"period" required:"true"` // a month such as 2027-03, or a year; in the time zone of each voucher shop
}

// VoucherReport has the months of each voucher shop, in order.
type VoucherReport struct {
	Items []VoucherMonth `json:"items"`
}

// VoucherMonth is one month of one voucher shop.
type VoucherMonth struct {
	Month    string            `json:"month"`
	Closed   bool              `json:"closed"` // as in the ledger
	Event    string            `json:"event"`
	Currency holdfast.Currency `json:"currency"`
	Test     bool              `json:"test"`
	view.VoucherTotals
	// LedgerSpentMinor is what the ledger's receipts have under the payment method voucher. It equals what was spent, except
	// that a sale at the turn of a month can be in different months.
	LedgerSpentMinor int64 `json:"ledger_spent_minor"`
}
