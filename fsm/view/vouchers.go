package view

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// VoucherTotals is what an organization has owed on the vouchers of one shop in a period, in minor units:
//
//	opening + issued − spent − expired − paid out = closing
type VoucherTotals struct {
	OpeningMinor int64 `json:"opening_minor"`
	IssuedMinor  int64 `json:"issued_minor"` // sold, given and credited, less cancelled
	SpentMinor   int64 `json:"spent_minor"`
	ExpiredMinor int64 `json:"expired_minor"`
	PaidOutMinor int64 `json:"paid_out_minor"` // refunded balances, even if the money is still due
	ClosingMinor int64 `json:"closing_minor"`

	SoldMinor      int64 `json:"sold_minor"`
	GivenMinor     int64 `json:"given_minor"`     // complimentary vouchers, and discounts on sold ones
	CreditedMinor  int64 `json:"credited_minor"`  // instead of refunds
	CancelledMinor int64 `json:"cancelled_minor"` // not paid, charged back, or gifts that were taken back
}

// Add counts a movement. Call Close after the last.
func (t *VoucherTotals) Add(x holdfast.VoucherMovement) {
	switch x.Kind {
	case holdfast.VoucherSold:
		t.SoldMinor += x.AmountMinor
	case holdfast.VoucherGiven:
		t.GivenMinor += x.AmountMinor
	case holdfast.VoucherCredited:
		t.CreditedMinor += x.AmountMinor
	case holdfast.VoucherCancelled:
		t.CancelledMinor -= x.AmountMinor
	case holdfast.VoucherSpent:
		t.SpentMinor -= x.AmountMinor
	case holdfast.VoucherLapsed:
		t.ExpiredMinor -= x.AmountMinor
	case holdfast.VoucherPaidOut:
		t.PaidOutMinor -= x.AmountMinor
	}
}

// Close completes the totals of a period that began with a balance, and returns its closing balance.
func (t *VoucherTotals) Close(openingMinor int64) int64 {
	t.OpeningMinor = openingMinor
	t.IssuedMinor = t.SoldMinor + t.GivenMinor + t.CreditedMinor - t.CancelledMinor
	t.ClosingMinor = t.OpeningMinor + t.IssuedMinor - t.SpentMinor - t.ExpiredMinor - t.PaidOutMinor
	return t.ClosingMinor
}

// VoucherPeriods has the totals of periods that follow each other.
type VoucherPeriods struct {
	Totals []VoucherTotals
	WallMs int64 // the shard's clock in Unix milliseconds
}
