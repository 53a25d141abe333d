package query

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Voucher reads a voucher of the voucher shop that is the call's event.
var Voucher = define[VoucherRequest, holdfast.Voucher]("voucher", trusted|office, Short)

// VoucherRequest names a voucher.
type VoucherRequest struct{ Voucher holdfast.TicketID }
