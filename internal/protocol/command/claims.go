package command

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file has the claims: the six commands that take, change and buy seats. They are most of a sale's commands, so
// claims_codec.go encodes them by hand, and decodes them without allocating memory.

// SelectionKind says how a SeatSelection chooses its seats.
type SelectionKind uint8

// The ways to select seats.
const (
	SelectSeats   SelectionKind = 1 // exactly the seats listed in Seats
	SelectBest    SelectionKind = 2 // the best Count available seats of a section or tier
	SelectGeneral SelectionKind = 3 // any Count tickets of a general-admission section
	// SelectWheelchair takes one wheelchair space and Count-1 companion seats beside it. The command must name the
	// allocation of the accessible seats.
	SelectWheelchair SelectionKind = 4
	// SelectAddOn sets the hold's quantity of an add-on, such as parking, to Count, which may be 0. A hold cannot
	// consist of add-ons alone.
	SelectAddOn SelectionKind = 5
	// SelectWish takes the best Count tickets that fit Adjacent and Wish. Beside it, a command can select only add-ons.
	SelectWish SelectionKind = 6
)

// SeatSelection is one item of a request for seats, such as a list of specific seats or a number of best available
// seats.
type SeatSelection struct {
	Kind SelectionKind `cbor:"1,keyasint,omitzero"`
	// Seats lists the seats. Only SelectSeats uses it.
	Seats []holdfast.SeatIndex `cbor:"2,keyasint,omitempty"`
	// Section is the section to choose from. SelectBest and SelectWheelchair also accept AnySection.
	Section holdfast.SectionIndex `cbor:"3,keyasint,omitzero"`
	// Tier restricts SelectBest and SelectWheelchair to one price tier, unless it is AnyTier.
	Tier holdfast.TierIndex `cbor:"4,keyasint,omitzero"`
	// Count is the number of units to choose. SelectSeats does not need it. Together, a command's selections have at most
	// UnitsPerHoldMax units, and those of a StaffHold UnitsPerOrderMax.
	Count uint8 `cbor:"5,keyasint,omitzero"`
	// Adjacent makes SelectBest and SelectWish choose only seats that are side by side in one row.
	Adjacent bool `cbor:"6,keyasint,omitzero"`
	// Wish is set for SelectWish, and only for it. Only Hold and Swap can have one.
	Wish *Wish `cbor:"7,keyasint,omitempty"`
}

// SelectionsMax is the maximum number of SeatSelections in one Hold command.
const SelectionsMax = 8

// Hold reserves all selected seats for the buyer, or none. The hold's id is the command's id.
type Hold struct {
	Header
	Buyer       holdfast.BuyerID
	Allocation  holdfast.AllocationIndex // where to take seats from; Public means the seats on general sale
	Selections  []SeatSelection
	Code        holdfast.AccessCode // for a presale: access code or invited address; zero means none
	Network     holdfast.Trait      // optional: the buyer's; a banned network gets no seats
	SpecVersion uint32              // optional: see SpecVersionOf
}

var _ = declareClaim(KindHold, "hold", (*Decoder).Hold, sellers, keyed|shopping)

// Swap atomically replaces a hold's seats with the selected ones, which may overlap with the current seats. The
// deadline does not change. Add-ons such as parking stay in the hold unless a selection changes them. If only add-ons are
// selected, the seats stay as they are.
type Swap struct {
	Header
	Buyer       holdfast.BuyerID
	Hold        holdfast.HoldID
	Allocation  holdfast.AllocationIndex
	Selections  []SeatSelection
	Code        holdfast.AccessCode // new access code for the hold; zero keeps the current one
	Network     holdfast.Trait      // optional: see Hold.Network
	SpecVersion uint32              // optional: see SpecVersionOf
}

var _ = declareClaim(KindSwap, "swap", (*Decoder).Swap, sellers, keyed|shopping)

// Extend postpones the deadline of an open hold by the event's extension time. A hold can be extended only once.
type Extend struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
}

var _ = declareClaim(KindExtend, "extend", (*Decoder).Extend, sellers, keyed|shopping)

// Release gives up an open hold and releases its seats.
type Release struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
	// CoolDown makes the buyer wait before the next hold: the longer the hold has lasted, the longer the wait. This
	// keeps a buyer from blocking seats by holding and releasing them over and over.
	CoolDown bool
}

var _ = declareClaim(KindRelease, "release", (*Decoder).Release, sellers, priority|keyed|shopping)

// BeginPayment starts a payment attempt. It locks in the amount before the payment is created at the provider. The
// first attempt moves the hold's deadline to the end of the event's pay window. Attempts count from 1; a new one voids
// the previous one.
type BeginPayment struct {
	Header
	Buyer   holdfast.BuyerID
	Hold    holdfast.HoldID
	Attempt holdfast.Attempt
	Amount  holdfast.Money // must equal the hold's price, including any fees, tax and discount

	// The following fields apply only to events that have PaymentRules.
	Capture   holdfast.CaptureMethod // 0 means CaptureManual
	Promo     holdfast.PromoCode
	EmailHash holdfast.EmailHash // identifies the email address for the receipt
	Traits    holdfast.Traits    // the buyer's, without the card
}

var _ = declareClaim(KindBeginPayment, "begin_payment", (*Decoder).BeginPayment, frontends, priority|keyed|shopping)

// A repeated request may come from another network.
func (c *BeginPayment) clearRandomFields() { c.Traits = holdfast.Traits{} }
func (c *Sell) clearRandomFields()         { c.Traits = holdfast.Traits{} }

// Sell turns a hold into an order. Repeating the same sale returns OK, even with another command id.
//
// For an online payment, a BeginPayment with the same Attempt and Amount must come first, and Payment must not belong
// to another order. For other sales, Attempt is 0 and the hold must be open.
type Sell struct {
	Header
	Hold     holdfast.HoldID   `audit:"order"`
	SaleKind holdfast.SaleKind `audit:"by"`
	Attempt  holdfast.Attempt
	Amount   holdfast.Money
	Payment  string `audit:"reference"` // the provider's payment id, or an optional reference of staff
	// InvoiceOpen says that the buyer has yet to pay. It needs holdfast.SoldByInvoice.
	InvoiceOpen bool
	// The next three need a sale by staff: see holdfast.Discount.
	DiscountBps   uint16
	DiscountMinor int64
	WithoutFees   bool
	// RefundMinor is what the buyer has agreed to get back for a change. It needs holdfast.SoldWithoutCharge. If the change
	// would refund another amount, the outcome is holdfast.AmountMismatch. Other holds ignore it.
	RefundMinor int64 `audit:"-"`

	// Mode (test or live) and Account identify the provider account that received the payment. They are required for a
	// paid sale if the event has payment rules.
	Mode    holdfast.PaymentMode
	Account string
	// CaptureBeforeMs is when the authorisation ends, on the provider's clock in Unix milliseconds; 0 means not known.
	CaptureBeforeMs int64

	// Promo and EmailHash are used only for sales without the provider. For an online payment, the shard uses the values
	// that the earlier BeginPayment command gave it.
	Promo     holdfast.PromoCode `audit:"-"`
	EmailHash holdfast.EmailHash `audit:"-"` // identifies the email address for the receipt

	// Traits are the buyer's. An online payment has only the card here, and the others from its BeginPayment. If they are banned
	// or over the limit per person, the shard refuses the sale, and voids the payment.
	Traits holdfast.Traits `audit:"-"`
}

var _ = declareClaim(KindSell, "sell", (*Decoder).Sell, sellers, priority|keyed)
