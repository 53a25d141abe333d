package holdfast

import "time"

// A gift voucher is a ticket of an organization's voucher shop, which is an event whose spec enables vouchers. Its id is that of
// the ticket, and its value the ticket's price. Credit is a voucher too.

// Limits of vouchers.
const (
	VouchersPerHoldMax   = 5
	VoucherUsesMax       = 20_000 // of an event's unsold holds, with those that are not settled yet
	ChargesPerVoucherMax = 1000
)

// VoucherUseID identifies one use of a voucher for one hold, on both of their shards. Choose it at random.
type VoucherUseID [16]byte

// Voucher is a gift voucher or credit, with its balance.
type Voucher struct {
	ID       TicketID
	Currency Currency
	Mode     PaymentMode
	// IsUsable is false while the voucher is unpaid or disputed, and once it is refunded or has expired.
	IsUsable   bool
	ValueMinor int64
	// BalanceMinor is the value less all charges. It is below 0 only if a restore has let the voucher be spent twice.
	BalanceMinor int64
	Card         Trait           `cbor:",omitzero"`  // that has paid for it, unless staff have exempted it
	Charges      []VoucherCharge `cbor:",omitempty"` // oldest first

	Movements []VoucherMovement `cbor:",omitempty"` // oldest first; they add up to what the organization owes
}

// VoucherCharge is an amount of a voucher that a hold has reserved or spent.
type VoucherCharge struct {
	Use         VoucherUseID
	Hold        HoldID
	AmountMinor int64 // 0 if a reservation was released
	IsSettled   bool  // false while it is only reserved
	At          time.Time
}

// AppliedVoucher is a voucher that will pay for a hold.
type AppliedVoucher struct {
	Use           VoucherUseID
	Voucher       TicketID
	ReservedMinor int64
	AmountMinor   int64 // what it pays of the hold's present total
}
