package query

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// Voucher reads a voucher of the voucher shop that is the call's event.
var Voucher = define[VoucherRequest, holdfast.Voucher]("voucher", trusted|office, Short)

// VoucherRequest names a voucher.
type VoucherRequest struct{ Voucher holdfast.TicketID }

// VoucherTotals adds up what a voucher shop has owed.
var VoucherTotals = define[VoucherTotalsRequest, view.VoucherPeriods]("voucher_totals", accountants, FromView|Paced|NeverStale)

// VoucherTotalsRequest has the ends of periods in Unix milliseconds, in rising order. The first period has all that came before
// its end, and each other begins where the one before ends.
type VoucherTotalsRequest struct{ EndsMs []int64 }

// voucherPeriodsMax allows for the months of a year, and the time before them.
const voucherPeriodsMax = 13

// Validate returns an error of kind holdfast.Invalid that names the field.
func (q *VoucherTotalsRequest) Validate() error {
	if len(q.EndsMs) > voucherPeriodsMax || !slices.IsSorted(q.EndsMs) {
		return &holdfast.Error{Kind: holdfast.Invalid, Field: "ends", Message: fmt.Sprintf("at most %d times, in rising order", voucherPeriodsMax)}
	}
	return nil
}
