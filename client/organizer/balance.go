package organizer

// This file has the payments and refunds of an order, and what staff can record about them. Amounts are in minor units of the
// order's currency, and times are RFC 3339, in UTC.

// OrderPayment is money that the buyer has paid. It never changes: a correction adds one payment that reverses it, and one
// that replaces it.
type OrderPayment struct {
	Number      uint16 `json:"number"` // from 1
	Method      string `json:"method" jsonschema:"enum=online,enum=cash,enum=card,enum=transfer,enum=external,enum=voucher"`
	AmountMinor int64  `json:"amount_minor"` // negative in a reversal
	At          string `json:"at"`
	Author      string `json:"author,omitempty"` // who has taken or recorded it
	Reference   string `json:"reference,omitempty"`
	Corrects    uint16 `json:"corrects,omitempty"` // the number of the payment that it reverses or replaces
	Reversed    bool   `json:"reversed,omitempty"`
	// The part of the amount that was not due. It has become a refund.
	SurplusMinor   int64  `json:"surplus_minor,omitempty"`
	ReturnedRefund bool   `json:"returned_refund,omitempty"` // the money is a refund that the buyer's bank has sent back
	BookedOn       string `json:"booked_on,omitempty"`       // the date on the bank statement, such as 2027-01-11
	Voucher        string `json:"voucher,omitempty"`         // the id of the gift voucher that has paid
}

// OrderRefund is money that goes back to the buyer by one method.
type OrderRefund struct {
	ID     string `json:"id"` // unique on the site
	Number uint16 `json:"number"`
	// due: staff must pay it out. pending and at_bank: the provider is making it. on_hold: it waits for a dispute. failed:
	// staff must retry it or pay it out. paid: the buyer has it. offset: a chargeback has returned the money instead. void: the
	// payment never came.
	State       string   `json:"state" jsonschema:"enum=due,enum=pending,enum=at_bank,enum=on_hold,enum=failed,enum=paid,enum=offset,enum=void"`
	Method      string   `json:"method" jsonschema:"enum=online,enum=cash,enum=card,enum=transfer,enum=external,enum=voucher"`
	AmountMinor int64    `json:"amount_minor"`
	Tickets     []string `json:"tickets,omitempty"` // names; none for goodwill, and for the difference of an exchange
	Payer       string   `json:"payer"`             // the order whose payment it comes from: this one, or a linked one
	Payment     uint16   `json:"payment,omitempty"` // the number of that payment, if it was made after the sale
	Surplus     bool     `json:"surplus,omitempty"` // it returns money that was not due
	GrantedAt   string   `json:"granted_at"`
	PaidAt      string   `json:"paid_at,omitempty"`
	Author      string   `json:"author,omitempty"` // who has paid it out
	Reference   string   `json:"reference,omitempty"`
	Effect      string   `json:"effect,omitempty"` // of a failed refund, on the payer's event
	// Why it has failed: the provider's error code, or account_disconnected.
	Code string `json:"code,omitempty"`
	// Until then, a pending refund waits for its buyer, who may take it as credit.
	ChoiceUntil string `json:"choice_until,omitempty"`
}

// Payout is a part of a refund in a preview.
type Payout struct {
	Method      string `json:"method"`
	AmountMinor int64  `json:"amount_minor"`
	// The state that the refund would have. paid: you pay it out now, or it is credit. failed: after a chargeback, or without a payment account.
	State string `json:"state"`
}

// RecordPayment pays an open invoice, and makes a refund due for the rest. The buyer gets an email.
var RecordPayment = define[InvoicePayment, Order](Row{Name: "recordPayment",
	Route: "POST /events/{event}/orders/{order}/payments", Roles: SeatManagers, Command: "order mark-paid",
	Summary: "Record that money for an order has arrived",
	Example: `holdfast order mark-paid hamlet K7M3QXA --amount 150.00 --reference "SEPA 0047"`,
})

// InvoicePayment says how money has arrived. It counts in the caller's cash report of today.
type InvoicePayment struct {
	OrderAction
	By          string `json:"by,omitempty" help:"cash, card or transfer, the default"`
	AmountMinor *int64 `json:"amount_minor,omitempty" help:"what has arrived, such as 150.00; by default all that is due"`
	Reference   string `json:"reference,omitempty" help:"such as that of the bank transfer; it is stored permanently, so leave out names"`
	// Without it, the payment is refused with holdfast.InvoiceNotOpen if nothing is due.
	EvenIfPaid bool `json:"even_if_paid,omitempty" help:"record the amount even if nothing is due, as for an order that was paid twice or is cancelled"`
	// The payment is refused with holdfast.AmountMismatch if another amount is due.
	ExpectedDueMinor *int64 `json:"expected_due_minor,omitempty" help:"record nothing unless this much is due"`
}

// CorrectPayment changes no seat and no ticket. The cash report of the cashier who took the payment shows it today.
var CorrectPayment = define[PaymentCorrection, Order](Row{Name: "correctPayment",
	Route: "POST /events/{event}/orders/{order}/payments/{payment}/correct", Roles: SeatManagers,
	Command: "order correct-payment",
	Summary: "Correct the method of a payment that staff have taken",
	Example: "holdfast order correct-payment hamlet K7M3QXA 1 --by card",
})

// PaymentCorrection names a payment by its number.
type PaymentCorrection struct {
	OrderAction
	Payment string `json:"-" path:"payment"`
	By      string `json:"by" cli:",required" help:"cash, card or transfer; or none if money that was recorded after the sale never came"`
}

// PayOutRefund records that staff have paid a refund that was due or has failed. It moves no money.
var PayOutRefund = define[RefundPayout, Order](Row{Name: "payOutRefund",
	Route: "POST /events/{event}/orders/{order}/refunds/{refund}/pay-out", Roles: OrderEditors, Command: "order pay-out",
	Summary: "Record that you have paid out a refund that was due or has failed",
	Help: `For a failed refund, first check with the payment provider whether it was made after all.

A pending refund whose payment account you cannot connect again needs --at-provider. With "paid", it is recorded as paid by
Stripe. With "unpaid", it is recorded as paid out by you.`,
	Example: `holdfast order pay-out hamlet K7M3QXA 1 --by transfer --reference "SEPA 0048"`,
})

// RefundPayout names a refund by its number or its id, and says how it was paid.
type RefundPayout struct {
	OrderAction
	Refund     string `json:"-" path:"refund"`
	By         string `json:"by,omitempty" help:"cash, card or transfer, the default"`
	Reference  string `json:"reference,omitempty" help:"the reference of your bank transfer; no account numbers"`
	AtProvider string `json:"at_provider,omitempty" help:"for a pending refund whose account is disconnected, what Stripe shows: paid or unpaid"`
	AsCredit   bool   `json:"as_credit,omitempty" help:"the buyer has asked for credit instead, which is emailed as a gift voucher"`
}
