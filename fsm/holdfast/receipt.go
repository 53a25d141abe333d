package holdfast

import (
	"cmp"
	"slices"
	"time"
)

// Receipt is the numbered document of a ledger entry that moves money: a receipt for a sale, and a credit note for all
// other kinds. Only what it says of payments can change, and it has no personal data. docs/concepts/money.md has the rules.
type Receipt struct {
	// Number is unique in the cluster, such as E7-000012: the name of a series, a dash, and a count from 1 without gaps.
	Number   string
	Kind     LedgerEntryKind
	At       time.Time // by the shard's wall clock
	TimeZone string    `cbor:",omitzero"` // the venue's, in which At and Starts are shown; empty means UTC
	Corrects string    `cbor:",omitzero"` // for a credit note, the number of the receipt that it corrects
	Test     bool      `cbor:",omitzero"` // the event's payments were in test mode

	SellerName    string `cbor:",omitzero"`
	SellerAddress string `cbor:",omitzero"`
	SellerTaxID   string `cbor:",omitzero"`
	// Due is set if the document asks for money, and stays when that is paid. PayTo says where, and may be empty.
	// While money is due, it is the event's current bank account.
	Due   time.Time `cbor:",omitzero"`
	PayTo string    `cbor:",omitzero"`
	// AccountHolder is the name on that account if it is not SellerName: the event's seller has changed since.
	AccountHolder string `cbor:",omitzero"`

	// The next fields say how a sale is paid by now. Method is 0 unless staff have taken money for it.
	Method      PaymentMethod `cbor:",omitzero"`
	PaidMinor   int64         `cbor:",omitzero"` // of an invoice
	DueMinor    int64         `cbor:",omitzero"` // of an invoice, after its payments and credit notes
	PaidAt      time.Time     `cbor:",omitzero"` // the latest payment of an invoice
	CreditMinor int64         `cbor:",omitzero"` // from exchanged tickets

	Title    string    // of the event
	Starts   time.Time `cbor:",omitzero"` // of the event; zero if it had no date
	DayOnly  bool      `cbor:",omitzero"` // Starts had no time of day yet
	Order    OrderID
	Code     OrderCode
	SaleKind SaleKind
	// ForVouchers says that its amounts are no revenue: the organizer owes them until the vouchers are spent.
	ForVouchers bool `cbor:",omitzero"`

	Currency Currency
	Lines    []ReceiptLine // money that goes back is negative
	// DonationMinor is in no line, because it pays for nothing. It is confirmed apart from them.
	DonationMinor int64 `cbor:",omitzero"`
	// Shares divides the lines and the donation by payment method and then by tax rate, as the money moved when the document was issued.
	Shares []TenderShare `cbor:",omitempty"`
}

// IsCreditNote reports whether the document takes money back.
func (r *Receipt) IsCreditNote() bool { return !r.Kind.HasReceipt() }

// Taxes returns the sums of the lines by rate. They do not contain DonationMinor.
func (r *Receipt) Taxes() (all Taxes) {
	for _, line := range r.Lines {
		all.Add(line.Taxed)
	}
	return all
}

// ReceiptLine is the sum of things of one kind, name and rate, after any discount.
type ReceiptLine struct {
	Kind LedgerPartKind // for a ticket's fees, PartOrderFee
	// Name is a ticket's tier and price type, an add-on, or what the organizer calls the fees. It may be empty.
	Name  string `cbor:",omitzero"`
	Count int    `cbor:",omitzero"` // of tickets or add-ons
	// GameStarts is set if the line is the share of one game of season tickets.
	GameStarts time.Time `cbor:",omitzero"`
	Taxed
}

// Taxed is a sum of money at one tax rate, in minor units.
type Taxed struct {
	TaxBps     uint16 `cbor:",omitzero"` // the rate in basis points
	GrossMinor int64  `cbor:",omitzero"` // with the tax, whether that was added to the prices or included in them
	TaxMinor   int64  `cbor:",omitzero"`
}

// NetMinor returns the sum without its tax.
func (t Taxed) NetMinor() int64 { return t.GrossMinor - t.TaxMinor }

// IsZero reports whether t has no money, whatever its rate.
func (t Taxed) IsZero() bool { return t.GrossMinor == 0 && t.TaxMinor == 0 }

// Taxes has one sum for each rate, the lowest rate first.
type Taxes []Taxed

// Add adds t to the sum of its rate, unless it is zero.
func (all *Taxes) Add(t Taxed) {
	if t.IsZero() {
		return
	}
	at, found := slices.BinarySearchFunc(*all, t, func(a, b Taxed) int { return cmp.Compare(a.TaxBps, b.TaxBps) })
	if !found {
		*all = slices.Insert(*all, at, Taxed{TaxBps: t.TaxBps})
	}
	(*all)[at].GrossMinor += t.GrossMinor
	(*all)[at].TaxMinor += t.TaxMinor
}

// Sum returns the sum over all rates. Its TaxBps is 0.
func (all Taxes) Sum() (sum Taxed) {
	for _, t := range all {
		sum.GrossMinor = sum.GrossMinor + t.GrossMinor
		sum.TaxMinor = sum.TaxMinor + t.TaxMinor
	}
	return sum
}
