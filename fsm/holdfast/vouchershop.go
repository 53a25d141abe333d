package holdfast

import (
	"encoding/binary"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file has the types of a voucher shop: an event whose tickets are gift vouchers. See docs/organizers/vouchers.md.

// VoucherKind is what a voucher and an event of its organization must have in common for the voucher to pay.
type VoucherKind struct {
	Currency Currency    `cbor:",omitzero"`
	Mode     PaymentMode `cbor:",omitzero"`
}

// IsZero reports whether k is the zero value, which is no kind.
func (k VoucherKind) IsZero() bool { return k == VoucherKind{} }

// VoucherVersionsMax is the number of Ticket.Version values that give a voucher different codes.
const VoucherVersionsMax = 1 << 16

// VoucherBalance is what is left of a voucher, in minor units. It was worth its ticket's price at first.
type VoucherBalance struct {
	// BalanceMinor is what has not been spent, and includes ReservedMinor. It is 0 once the voucher is refunded or has expired.
	BalanceMinor  int64 `cbor:",omitzero"`
	ReservedMinor int64 `cbor:",omitzero"` // by checkouts that have not ended
	// ValidUntil is the last day on which it can be spent, at midnight UTC. It is zero if the voucher never expires.
	ValidUntil time.Time `cbor:",omitzero"`
	IsExpired  bool      `cbor:",omitzero"`
}

// IsUsableVoucher reports whether the ticket is a valid voucher with a balance.
func (t Ticket) IsUsableVoucher() bool {
	return t.Voucher != nil && t.Valid() && t.Voucher.BalanceMinor > 0
}

// A day begins in UTC+14 and ends in UTC-12. A voucher is valid for its whole last day wherever its holder is.
const (
	dayBeginsBeforeUTC = 14 * time.Hour
	dayEndsAfterUTC    = 36 * time.Hour
)

// VoucherExpiryMs returns when a voucher expires that is issued at a time, in Unix milliseconds. Without months it returns 0: never.
func VoucherExpiryMs(issuedMs int64, validMonths uint8) int64 {
	if validMonths == 0 {
		return 0
	}
	issuedOn := time.UnixMilli(issuedMs).UTC().Add(dayBeginsBeforeUTC).Truncate(24 * time.Hour)
	return issuedOn.AddDate(0, int(validMonths), 0).Add(dayEndsAfterUTC).UnixMilli()
}

// LastVoucherDay returns the last day before a result of VoucherExpiryMs, at midnight UTC. It is zero for 0.
func LastVoucherDay(expiryMs int64) time.Time {
	if expiryMs == 0 {
		return time.Time{}
	}
	return WallTime(expiryMs - dayEndsAfterUTC.Milliseconds())
}

// CreditName is the ReceiptLine.Name of credit.
const CreditName = "Credit"

// creditPrefix is an impossible expiry time, like emailedOfferPrefix.
var creditPrefix = [2]byte{0xFF, 0xF0}

// CreditOrderID returns the id of the order that a voucher shop has for a refund as credit. refund is its Refund.Number.
func CreditOrderID(shop EventID, refunded OrderID, refund uint16) OrderID {
	sum := hashdomain.CreditOrderID.Sum(refunded[:], binary.BigEndian.AppendUint16(nil, refund))
	id := CommandID(sum[:])
	copy(id[:], creditPrefix[:])
	return OrderID(id.ForEvent(shop))
}

// VoucherMovement is one change of what the organization owes on a voucher.
type VoucherMovement struct {
	Kind VoucherMovementKind
	At   time.Time
	// AmountMinor is negative if the organization owes less afterwards.
	AmountMinor int64
	Order       OrderID `cbor:",omitzero"` // for VoucherSpent, the order that it has paid for
}

// VoucherMovementKind says why a voucher's balance has changed.
type VoucherMovementKind uint8

// The kinds of movements. The numbers are sent on the wire.
const (
	VoucherSold     VoucherMovementKind = 1
	VoucherGiven    VoucherMovementKind = 2 // complimentary, or the discount on a sold one
	VoucherCredited VoucherMovementKind = 3 // instead of a refund
	// VoucherCancelled: it was not paid, was charged back, or was a gift that is taken back. It is positive if that is undone.
	VoucherCancelled VoucherMovementKind = 4
	VoucherSpent     VoucherMovementKind = 5
	VoucherLapsed    VoucherMovementKind = 6 // it has expired
	VoucherPaidOut   VoucherMovementKind = 7 // refunded, even if the money is still due
)

var voucherMovementNames = []string{"", "sold", "given", "credited", "cancelled", "spent", "expired", "paid_out"}

func (k VoucherMovementKind) String() string {
	return enumName(voucherMovementNames, "voucher_movement_", uint8(k))
}
