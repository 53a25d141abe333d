package holdfast

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file says how an order's money has moved. Its ledger, in ledgerentry.go, says what the organizer has earned.

// Balance adds up an order's payments and refunds, in minor units. Only the shard computes it. Unless a bank has taken
// back more than the order had, this equation holds (the suffix Minor is omitted):
//
//	Paid + Credit + Due = Total + Exchanged + Refunded + RefundPending + RefundDue + RefundFailed + ChargedBack
type Balance struct {
	// TotalMinor is what the order is worth now: its amount, less what was refunded, exchanged or charged back.
	TotalMinor int64 `json:"total_minor" cbor:",omitzero"`
	// KeptMinor is the part of the total that the organizer has kept of refunded or exchanged tickets.
	KeptMinor int64 `json:"kept_minor" cbor:",omitzero"`
	// DonationMinor is the part of the total that the buyer has donated.
	DonationMinor int64 `json:"donation_minor,omitempty" cbor:",omitzero"`
	// PaidMinor is what the buyer has paid for this order, including a card payment that is not captured yet.
	PaidMinor      int64 `json:"paid_minor" cbor:",omitzero"`
	CreditMinor    int64 `json:"credit_minor" cbor:",omitzero"`    // came from the tickets that this order replaces
	DueMinor       int64 `json:"due_minor" cbor:",omitzero"`       // the buyer has yet to pay it
	ExchangedMinor int64 `json:"exchanged_minor" cbor:",omitzero"` // went to the orders that replace its tickets

	RefundedMinor      int64 `json:"refunded_minor" cbor:",omitzero"`       // refunds that the buyer has got
	RefundPendingMinor int64 `json:"refund_pending_minor" cbor:",omitzero"` // refunds that the provider is making
	// RefundDueMinor waits for a person: staff must pay it out, or a bank must decide a dispute.
	RefundDueMinor    int64 `json:"refund_due_minor" cbor:",omitzero"`
	RefundFailedMinor int64 `json:"refund_failed_minor" cbor:",omitzero"` // staff must retry it, or pay it out
	ChargedBackMinor  int64 `json:"charged_back_minor" cbor:",omitzero"`

	// UnassignedMinor is the part of the refunds that was made directly at the provider, while the tickets are still valid. It
	// pays for the next refund of this order that staff make, whether of tickets or of an amount.
	UnassignedMinor int64 `json:"unassigned_minor,omitempty" cbor:",omitzero"`
}

// OwedMinor returns the refunds that are granted, and that the buyer has not got.
func (b Balance) OwedMinor() int64 {
	return b.RefundPendingMinor + b.RefundDueMinor + b.RefundFailedMinor
}

// OrderStatus is the one word for an order that pages, reports and the API show.
type OrderStatus uint8

// The statuses. An order has the first that applies. The numbers are sent on the wire.
const (
	StatusRefundFailed  OrderStatus = 1
	StatusDisputed      OrderStatus = 2
	StatusRefundDue     OrderStatus = 3 // see Balance.RefundDueMinor
	StatusRefundPending OrderStatus = 4
	StatusUnpaid        OrderStatus = 5 // the capture has failed, and the buyer can pay again
	StatusInvoiceOpen   OrderStatus = 6
	StatusCapturing     OrderStatus = 7
	StatusPaid          OrderStatus = 8
	StatusExchanged     OrderStatus = 9  // no ticket is left, and other orders replace some
	StatusRefunded      OrderStatus = 10 // no ticket is left
	StatusCancelled     OrderStatus = 11 // no ticket is left, and nothing was ever paid
)

var orderStatusNames = []string{"", "refund_failed", "disputed", "refund_due", "refund_pending", "unpaid",
	"invoice_open", "capturing", "paid", "exchanged", "refunded", "cancelled"}

func (s OrderStatus) String() string { return enumName(orderStatusNames, "order_status_", uint8(s)) }

// PaymentMethod says how money moves between the buyer and the organizer.
type PaymentMethod uint8

// The payment methods. The numbers are stored and sent on the wire.
const (
	InCash         PaymentMethod = 1
	ByCard         PaymentMethod = 2 // on the venue's own terminal
	ByBankTransfer PaymentMethod = 3
	Online         PaymentMethod = 4 // through the event's payment provider
	// External: the sale only said that the order is paid, as that of a shop with its own provider does.
	External PaymentMethod = 5
	// ByVoucher: a gift voucher or credit. A refund by it is a new voucher.
	ByVoucher PaymentMethod = 6
)

var paymentMethodNames = []string{"", "cash", "card", "transfer", "online", "external", "voucher"}

func (m PaymentMethod) String() string {
	return enumName(paymentMethodNames, "payment_method_", uint8(m))
}

// MarshalText returns the method's name, such as cash.
func (m PaymentMethod) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// IsManual reports whether staff take or pay out the money themselves, so that it counts in their cash report.
func (m PaymentMethod) IsManual() bool { return m >= InCash && m <= ByBankTransfer }

// ParseManualMethod reads the name of a manual method; the empty name gives 0. Its error is of kind Invalid, for the
// field "by".
func ParseManualMethod(name string) (PaymentMethod, error) {
	if i := slices.Index(paymentMethodNames[:ByBankTransfer+1], name); i >= 0 {
		return PaymentMethod(i), nil
	}
	return 0, &Error{Kind: Invalid, Field: "by",
		Message: fmt.Sprintf("%.40q is not a payment method: use cash, card or transfer", name)}
}

// PaymentsPerOrderMax limits the payments and corrections that staff record for one order. A payment that settles its
// invoice is always accepted.
const PaymentsPerOrderMax = 64

// OrderPayment is money that the buyer has paid for an order. It never changes: a correction adds one payment that
// reverses it, and one that replaces it.
type OrderPayment struct {
	Number      uint16 // its position among the order's payments, from 1
	Method      PaymentMethod
	AmountMinor int64     // negative in a reversal
	At          time.Time // by the shard's wall clock
	Author      string    `cbor:",omitzero"` // who has recorded it, as in the audit log
	Reference   string    `cbor:",omitzero"`
	Corrects    uint16    `cbor:",omitzero"` // the number of the payment that it reverses or replaces
	Reversed    bool      `cbor:",omitzero"` // a later payment reverses it
	// SurplusMinor is the part of the amount that was not due. It has become a refund.
	SurplusMinor int64 `cbor:",omitzero"`
	// IsReturnedRefund: the money is a refund that the buyer's bank has sent back, so all of it is due again.
	IsReturnedRefund bool `cbor:",omitzero"`
	// Only a payment from a bank statement has these. BookedOn is the bank's date, at midnight UTC.
	BankEntry BankEntryID `cbor:",omitzero"`
	BookedOn  time.Time   `cbor:",omitzero"`
	// Only a payment by voucher has these.
	Voucher    TicketID     `cbor:",omitzero"`
	VoucherUse VoucherUseID `cbor:",omitzero"`
}

// BankEntryID identifies an entry of a bank statement, in every file that has it. It says nothing of the payer.
type BankEntryID [16]byte

// PaysForOrder reports whether the order has some of the payment's money, or has had it.
func (p OrderPayment) PaysForOrder() bool {
	return p.AmountMinor > max(p.SurplusMinor, 0) && !p.Reversed
}

// CanBeCorrected reports whether staff can give the payment another method.
func (p OrderPayment) CanBeCorrected() bool {
	return p.Method.IsManual() && p.AmountMinor > 0 && !p.Reversed
}

// Refund is money that goes back to the buyer of an order, from one payment. If an order has the money of several, each part
// returns to where it came from.
type Refund struct {
	Number      uint16 // unique in its order, from 1; there can be gaps
	State       RefundState
	Method      PaymentMethod
	AmountMinor int64
	Tickets     []TicketNumber `cbor:",omitempty"` // none for goodwill, and for the difference of an exchange
	GrantedAt   time.Time      // by the shard's wall clock, like PaidAt
	PaidAt      time.Time      `cbor:",omitzero"`
	Payer       OrderID        `cbor:",omitzero"` // the linked order whose payment it comes from; zero for this one
	Author      string         `cbor:",omitzero"` // who has paid it out manually, as in the audit log
	Reference   string         `cbor:",omitzero"`
	// Payment is the number of the payer's payment that it comes from, before any correction. It is 0 for the payment at the
	// sale, and in the refunds that v0.1.0 has granted.
	Payment   uint16 `cbor:",omitzero"`
	IsSurplus bool   `cbor:",omitzero"` // it returns OrderPayment.SurplusMinor, and so changes no revenue
	// Entry is the index in Order.Entries of the LedgerRefund that has granted it. It is 0 for money that goes back for
	// another reason, such as the difference of an exchange.
	Entry uint16 `cbor:",omitzero"`
	// HasAccount is set while it is due, if a bank statement has named the account to which it goes back.
	HasAccount bool `cbor:",omitzero"`
	// Only a failed refund has these: the effect that RetryEffect takes, on the payer's event, and the reason.
	Effect EffectID `cbor:",omitzero"`
	Code   string   `cbor:",omitzero"` // the provider's error code, or CodeAccountDisconnected
	// ChoiceUntil is set while a pending refund waits for its buyer, who may take it as credit. The provider gets it afterwards.
	ChoiceUntil time.Time `cbor:",omitzero"`
}

// CreditChoiceDaysMax is the longest that the refunds of a cancellation can wait for their buyers' choice.
const CreditChoiceDaysMax = 14

// MayBecomeCredit reports whether the buyer can take the refund as credit, if the organization has a voucher shop. One that is due
// by bank transfer may be in a file for the bank already, so only staff can change that.
func (r Refund) MayBecomeCredit() bool {
	isAtCounter := (r.Method == InCash || r.Method == ByCard) && !r.IsSurplus
	return !r.ChoiceUntil.IsZero() || r.State == RefundHasFailed || r.State == RefundIsDue && isAtCounter
}

// CodeAccountDisconnected is the error code of a refund that no worker can send, because the organizer has disconnected
// the payment account.
const CodeAccountDisconnected = "account_disconnected"

// RefundState says where the money of a refund is.
type RefundState uint8

// The states of a refund. The numbers are sent on the wire.
const (
	RefundIsDue     RefundState = 1 // staff must pay it out
	RefundIsPending RefundState = 2 // the provider is asked for it, or will be
	RefundIsAtBank  RefundState = 3 // the provider has accepted it, and the buyer's bank has not finished
	RefundIsOnHold  RefundState = 4 // it waits for the bank's decision about a dispute
	RefundHasFailed RefundState = 5 // staff must retry it, or pay it out
	RefundIsPaid    RefundState = 6
	RefundIsOffset  RefundState = 7 // a chargeback has returned this money instead
	RefundIsVoid    RefundState = 8 // the payment has failed, so there was nothing to return
)

var refundStateNames = []string{"", "due", "pending", "at_bank", "on_hold", "failed", "paid", "offset", "void"}

func (s RefundState) String() string { return enumName(refundStateNames, "refund_state_", uint8(s)) }

// CanBePaidOut reports whether staff can record that they have paid such a refund themselves.
func (s RefundState) CanBePaidOut() bool { return s == RefundIsDue || s == RefundHasFailed }

// RefundID identifies a refund.
type RefundID struct {
	Order  OrderID
	Number uint16
}

// String returns the order's id, "-r" and the refund's number.
func (id RefundID) String() string { return id.Order.String() + "-r" + strconv.Itoa(int(id.Number)) }

// Refund returns the order's refund with this number, or this id, and false if there is none.
func (o *Order) Refund(name string) (Refund, bool) {
	for _, r := range o.Refunds {
		if name == strconv.Itoa(int(r.Number)) || strings.EqualFold(name, RefundID{o.ID, r.Number}.String()) {
			return r, true
		}
	}
	return Refund{}, false
}

// RefundsIn returns the order's refunds that are in one of the states, oldest first.
func (o *Order) RefundsIn(states ...RefundState) []Refund {
	return slices.DeleteFunc(slices.Clone(o.Refunds), func(r Refund) bool { return !slices.Contains(states, r.State) })
}

// Payout is a part of a refund that is not made yet.
type Payout struct {
	Method      PaymentMethod
	AmountMinor int64
	// State is RefundIsPaid if the sender pays it out now, or if it is credit. RefundHasFailed: a disconnected account, or a chargeback.
	State RefundState
}

// ManualMethodOf returns the method of the first payout that the sender pays out, or 0.
func ManualMethodOf(payouts []Payout) PaymentMethod {
	for _, p := range payouts {
		if p.State == RefundIsPaid && p.Method.IsManual() {
			return p.Method
		}
	}
	return 0
}
