package page

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// VoucherPayment is what the checkout shows of gift vouchers. The Total of its own Bill is what they leave to pay.
type VoucherPayment struct {
	Applied      []AppliedVoucher
	Price        Bill // before the vouchers
	AsksForCode  bool
	Typed, Error string // a code that was refused, and why
}

// AppliedVoucher is a voucher that pays for a hold.
type AppliedVoucher struct {
	ID     string
	Number int            // from 1
	Amount holdfast.Money // negative
	Left   holdfast.Money
}

// CreditChoice is the form with which a buyer takes open refunds as credit.
type CreditChoice struct {
	Action string
	Amount holdfast.Money
	Waits  bool // some of it goes back by itself later, and can go back now
}
