package holdfast

import "time"

// LedgerEntry is one dated event in an order's ledger, such as its sale or a refund. An entry never changes. The sum of
// the Amounts of an order's entries is what the organizer has earned with the order. docs/concepts/money.md has the rules.
type LedgerEntry struct {
	Kind LedgerEntryKind
	At   time.Time // by the shard's wall clock
	// AmountMinor is the sum that the entry is about, and is never negative: what the buyer pays or gets back, or what
	// the bank disputes.
	AmountMinor int64 `cbor:",omitzero"`
	// Parts say how the entry changes the organizer's revenue. Money that goes back is negative. An entry that changes
	// no revenue, such as the opening of a dispute, has none.
	Parts []LedgerPart `cbor:",omitzero"`
	// Receipt is the number of the entry's receipt or credit note; empty if none of its parts has any money.
	Receipt string `cbor:",omitzero"`
}

// Amounts returns the sum of the entry's parts.
func (e LedgerEntry) Amounts() (sum Amounts) {
	for _, part := range e.Parts {
		sum = sum.Plus(part.Amounts)
	}
	return sum
}

// Taxes returns the sum of the entry's parts by tax rate. A donation has none, and is left out.
func (e LedgerEntry) Taxes() (all Taxes) {
	for _, part := range e.Parts {
		if part.Kind == PartDonation {
			continue
		}
		price, fees := part.Taxed()
		all.Add(price)
		all.Add(fees)
	}
	return all
}

// DonationMinor returns the part of the entry that is a donation. It is negative if that goes back.
func (e LedgerEntry) DonationMinor() int64 {
	for _, part := range e.Parts {
		if part.Kind == PartDonation {
			return part.Amounts.Total()
		}
	}
	return 0
}

// RefundsOnlyFees reports whether the entry gives back fees, and neither a ticket nor any other money.
func (e LedgerEntry) RefundsOnlyFees() bool {
	var feesMinor int64
	for _, part := range e.Parts {
		switch part.Kind {
		case PartTicket, PartDonation, PartGameShare:
			return false
		case PartOrderFee, PartRefundedFees:
			feesMinor -= part.Amounts.Total()
		}
	}
	return e.Kind == LedgerRefund && e.AmountMinor <= feesMinor
}

// LedgerPart is what a ledger entry books for one ticket, or for the order as a whole. Kept prices and credit have a part
// for each tax rate.
type LedgerPart struct {
	Kind    LedgerPartKind
	Ticket  TicketNumber `cbor:",omitzero"` // set only for PartTicket
	Amounts Amounts
	TaxBps  uint16 `cbor:",omitzero"` // the tax rate, in basis points, of all but a ticket's fees
	// The rate of a ticket's fees, and their part of its tax. PartCredit, PartChargeback and PartGameShare have
	// the latter too.
	FeeTaxBps   uint16 `cbor:",omitzero"`
	FeeTaxMinor int64  `cbor:",omitzero"`
}

// Taxed divides the part into a ticket's fees and all the rest.
func (p LedgerPart) Taxed() (rest, fees Taxed) {
	if p.Kind == PartTicket {
		fees = Taxed{TaxBps: p.FeeTaxBps, GrossMinor: p.Amounts.FeesMinor, TaxMinor: p.FeeTaxMinor}
		if p.Amounts.TaxMinor != 0 {
			fees.GrossMinor += p.FeeTaxMinor
		}
	}
	return Taxed{TaxBps: p.TaxBps, GrossMinor: p.Amounts.Total() - fees.GrossMinor,
		TaxMinor: p.Amounts.Tax() - fees.TaxMinor}, fees
}

// NetFeesMinor returns the fees in the part, without any tax. isTaxIncluded says whether the order's prices and fees contain
// their tax. The part cannot say so: credit that only shifts from prices to fees has no tax in all.
func (p LedgerPart) NetFeesMinor(isTaxIncluded bool) int64 {
	switch {
	case p.Kind == PartRounding:
		return 0
	case p.Kind == PartOrderFee, p.Kind == PartKeptFees, p.Kind == PartRefundedFees:
		return p.Amounts.FeesMinor - p.Amounts.TaxIncludedMinor
	case isTaxIncluded:
		return p.Amounts.FeesMinor - p.FeeTaxMinor
	}
	return p.Amounts.FeesMinor
}

// LedgerEntryKind says what a ledger entry records.
type LedgerEntryKind uint8

// The kinds of ledger entries. The numbers are stored in snapshots and sent on the wire.
const (
	LedgerSale             LedgerEntryKind = 1 // the order was sold, or paid again after a failed capture
	LedgerRefund           LedgerEntryKind = 2 // a refund was granted; the money may still be on its way
	LedgerProviderRefund   LedgerEntryKind = 3 // someone made a refund directly at the payment provider
	LedgerCaptureFailed    LedgerEntryKind = 4 // the money never came; reverses all earlier entries
	LedgerRefundFailed     LedgerEntryKind = 5 // a refund did not reach the buyer, and is still owed
	LedgerDisputeOpened    LedgerEntryKind = 6
	LedgerDisputeWon       LedgerEntryKind = 7
	LedgerChargeback       LedgerEntryKind = 8  // a dispute was lost, and the bank took the money back
	LedgerExchange         LedgerEntryKind = 9  // tickets were given in exchange for those of another order
	LedgerInvoiceCancelled LedgerEntryKind = 10 // an open invoice will not be paid; reverses all earlier entries
	LedgerDisputeInquiry   LedgerEntryKind = 11
	// LedgerChargebackReversed: a lost dispute was won after all, and the bank returned the money.
	LedgerChargebackReversed LedgerEntryKind = 12
)

var ledgerEntryKindNames = []string{"", "sale", "refund", "provider_refund", "capture_failed", "refund_failed",
	"dispute_opened", "dispute_won", "chargeback", "exchange", "invoice_cancelled", "dispute_inquiry", "chargeback_reversed"}

func (k LedgerEntryKind) String() string {
	return enumName(ledgerEntryKindNames, "ledger_entry_kind_", uint8(k))
}

// HasReceipt reports whether the document of such an entry is a receipt, and not a credit note.
func (k LedgerEntryKind) HasReceipt() bool { return k == LedgerSale || k == LedgerChargebackReversed }

// LedgerPartKind says what a part of a ledger entry is for.
type LedgerPartKind uint8

// The kinds of parts. The numbers are sent on the wire.
const (
	PartTicket   LedgerPartKind = 1 // all the amounts of one ticket
	PartOrderFee LedgerPartKind = 2 // the fee for the whole order
	PartKeptFees LedgerPartKind = 3 // the fees that the organizer keeps of refunded tickets, or gives back later
	// PartCredit is money that went back without a ticket, as goodwill. It lowers the prices first, as a discount, and
	// then the fees. A positive one offsets earlier credit or a chargeback against a ticket that is refunded now.
	PartCredit LedgerPartKind = 4
	// PartRounding moves a few minor units between net and tax, and adds up to 0. With it, a credit note's tax fits its own
	// sum, although each ticket has only a share of its order's tax.
	PartRounding   LedgerPartKind = 5
	PartKeptPrice  LedgerPartKind = 6 // what the organizer keeps of refunded tickets beyond their fees
	PartChargeback LedgerPartKind = 7 // like PartCredit, for what a bank has taken or returned
	// PartRefundedFees is the fees of tickets that stay valid, refunded alone. A positive one offsets that against a ticket
	// that ends now.
	PartRefundedFees LedgerPartKind = 8
	// PartDonation is a gift of money, or its return. Only its PriceMinor is set.
	PartDonation LedgerPartKind = 9
	// PartGameShare is the share of a game that has left season tickets which stay valid: it is cancelled or detached. A positive
	// one offsets that against a season ticket that ends now.
	PartGameShare LedgerPartKind = 10
)

var ledgerPartKindNames = []string{"", "ticket", "order_fee", "kept_fees", "credit", "rounding", "kept_price",
	"chargeback", "refunded_fees", "donation", "game_share"}

func (k LedgerPartKind) String() string {
	return enumName(ledgerPartKindNames, "ledger_part_kind_", uint8(k))
}

// LedgerEntriesMax limits the ledger of an order. Once it has this many entries, refunds without a ticket are refused
// with LedgerFull, and entries without parts are left out. The other entries are few by their nature.
const LedgerEntriesMax = 256

// RefundPreview says what a refund would do now. Amounts are in minor units.
type RefundPreview struct {
	Refused     Outcome       // why the refund would be refused, or 0
	AmountMinor int64         `cbor:",omitzero"`  // what the buyer would get
	KeptMinor   int64         `cbor:",omitzero"`  // what the organizer would keep of the tickets
	Orders      []OrderRefund `cbor:",omitempty"` // the orders of the purchase that it would change
	// Payouts says how the money would go back. The rest of the amount lowers an open invoice.
	Payouts     []Payout `cbor:",omitempty"`
	Currency    Currency
	LogPosition LogPosition `cbor:"-"`
	// ImportedMinor is what imported tickets of the refund have cost elsewhere. holdfast pays nothing for them.
	ImportedMinor int64 `cbor:",omitzero"`
}

// OrderRefund is one order's part of a RefundPreview.
type OrderRefund struct {
	Order   OrderID
	Entry   LedgerEntry    // what its ledger would get; zero if the order is unpaid
	Tickets []TicketNumber `cbor:",omitzero"` // the tickets that would be refunded
	// Of those tickets, Used have entered, so the refund needs command.Refund.EvenIfUsed. The guests of Inside have not left,
	// so their seats would be blocked. Friends hold those of Transferred.
	Used, Inside, Transferred []TicketNumber `cbor:",omitempty"`
}
