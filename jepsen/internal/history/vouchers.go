package history

// Vouchers is what the workload "vouchers" records. Amounts are in minor units.
type Vouchers struct {
	Shards int // on which the voucher shop and the shows are
	// Acknowledged has what vouchers were to pay of each order whose sale was acknowledged.
	Acknowledged map[string]int64
	// Lost has the vouchers that a restore has lost, according to the reconciliation.
	Lost []string

	// The final state.
	Vouchers []Voucher
	Spends   []VoucherSpend
	Refunds  []VoucherRefund
}

// Voucher is a gift voucher or credit, as its shop has it.
type Voucher struct {
	ID       string
	Value    int64
	Reserved int64
	Charges  map[string]int64 // the settled ones, by their use
	IsCredit bool
	// IsWithdrawn is set for credit whose refund a restore has lost.
	IsWithdrawn bool
}

// VoucherSpend is a payment by voucher, as its order has it.
type VoucherSpend struct {
	Order, Voucher, Use string
	Amount              int64
	WithCard            bool // a card has paid the rest
}

// VoucherRefund is a refund by voucher, as its order has it.
type VoucherRefund struct {
	Order  string
	Number uint16
	Amount int64
	Credit string // the voucher that it must have become
}
