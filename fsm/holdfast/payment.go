package holdfast

import (
	"encoding/hex"
	"strconv"
)

// EffectID identifies an effect: a background task, such as capturing a payment, that the state machine records and a
// frontend carries out. Each shard numbers its effects from 1, in log order.
type EffectID uint64

func (id EffectID) String() string { return "eff_" + strconv.FormatUint(uint64(id), 10) }

// RestoreEpoch is 0 for a new cluster and increases with every restore from a backup. The epoch is part of the
// idempotency keys sent to the payment provider, so that requests after a restore are not mistaken for repeats of
// earlier ones.
type RestoreEpoch uint32

// SuspendedAdvice is what statuses say while sales are suspended after a restore.
const SuspendedAdvice = `nothing is sold since a restore from a backup, until an operator runs "holdfast payments resume"`

// PromoCode is a hash of a promotion code. The zero value means no code.
type PromoCode [16]byte

// AccessCode is a hash of a presale access code, or of an invited email address. The zero value means no code.
type AccessCode [16]byte

// EmailHash is a keyed hash of a buyer's email address. The zero value means no address.
type EmailHash [16]byte

func (c PromoCode) String() string  { return "promo_" + hex.EncodeToString(c[:]) }
func (c AccessCode) String() string { return "code_" + hex.EncodeToString(c[:]) }
func (c EmailHash) String() string  { return "contact_" + hex.EncodeToString(c[:]) }

// ParsePromoCode is the inverse of PromoCode.String.
func ParsePromoCode(s string) (PromoCode, error) {
	return parseHexID[PromoCode]("promo_", "promotion code", s)
}

// ParseAccessCode is the inverse of AccessCode.String.
func ParseAccessCode(s string) (AccessCode, error) {
	return parseHexID[AccessCode]("code_", "access code", s)
}

// ParseEmailHash is the inverse of EmailHash.String.
func ParseEmailHash(s string) (EmailHash, error) {
	return parseHexID[EmailHash]("contact_", "contact", s)
}

// EffectKind says which background task an effect stands for. A worker in a frontend runs each task at least once.
type EffectKind uint8

// The kinds of background tasks (effects). The numbers are stored in snapshots and sent on the wire.
const (
	EffectCheckStatus EffectKind = 1 // ask the provider for a payment's state, and report it to the shard
	EffectCapture     EffectKind = 2 // capture the authorised payment of an order
	EffectVoid        EffectKind = 3 // cancel a payment that is unused or whose hold is being cancelled
	EffectRefund      EffectKind = 4 // refund a payment, wholly or in part
	EffectReceipt     EffectKind = 5 // email the buyer
	EffectNotify      EffectKind = 6 // call the organizer's webhook
	EffectVoucher     EffectKind = 7 // tell the voucher shop what a use of a voucher has spent
	EffectCredit      EffectKind = 8 // issue the new voucher of a refund

	EffectKindMax = EffectCredit
)

var effectKindNames = []string{"", "check_status", "capture", "void", "refund", "receipt", "notify", "voucher", "credit"}

func (k EffectKind) String() string { return enumName(effectKindNames, "effect_kind_", uint8(k)) }

// IsOfVoucher reports whether the effect changes a voucher shop. It is tried until it succeeds.
func (k EffectKind) IsOfVoucher() bool { return k == EffectVoucher || k == EffectCredit }

// EffectState says whether a background task (an effect), such as a refund, is still being retried.
type EffectState uint8

// The states of a background task (effect). There is no state for completed tasks, because they are deleted.
const (
	EffectPending      EffectState = 1
	EffectDeadLettered EffectState = 2 // failed for good; not tried again until an operator requests it
	// EffectAwaitsServer: the latest report on an email was EffectPostponed. It is scheduled like a pending one.
	EffectAwaitsServer EffectState = 3
)

var effectStateNames = []string{"", "pending", "dead_lettered", "awaits_server"}

func (s EffectState) String() string { return enumName(effectStateNames, "effect_state_", uint8(s)) }

// EffectResult is what a worker reports after trying a background task (an effect), such as a refund.
type EffectResult uint8

// The results that a worker can report for a background task.
const (
	EffectDone   EffectResult = 1 // the work is complete, whether this try or an earlier one did it
	EffectFailed EffectResult = 2 // the provider refused permanently
	EffectRetry  EffectResult = 3 // result unknown or temporary failure: try again later
	// EffectInProgress: the provider has accepted a refund or a direct debit, but the buyer's bank has not completed it
	// yet. Check again later.
	EffectInProgress EffectResult = 4
	// EffectPostponed: an email was not tried, because the email server is down. The shard stores the code, counts no try, and
	// keeps the email due. For other kinds it means EffectRetry, and for a refund also that this try has sent nothing.
	EffectPostponed EffectResult = 5
)

var effectResultNames = []string{"", "done", "failed", "retry", "in_progress", "postponed"}

func (r EffectResult) String() string { return enumName(effectResultNames, "effect_result_", uint8(r)) }

// OrderState is the payment state of an order. Disputes are recorded separately, as DisputeState.
type OrderState uint8

// The states of an order. The numbers are stored in snapshots and sent on the wire.
const (
	OrderCapturing OrderState = 1 // the ticket is valid; the payment is authorised and its capture pending
	OrderPaid      OrderState = 2 // the ticket is valid; orders without the provider start here
	OrderUnpaid    OrderState = 3 // the capture failed for good: the buyer pays again, or the seats are released
	OrderRefunded  OrderState = 4 // no valid ticket is left: each was refunded, is being refunded, or was charged back
	OrderCancelled OrderState = 5 // never paid; the seats were released
	OrderExchanged OrderState = 6 // no valid ticket is left, and other orders replace some
)

var orderStateNames = []string{"", "capturing", "paid", "unpaid", "refunded", "cancelled", "exchanged"}

func (s OrderState) String() string { return enumName(orderStateNames, "order_state_", uint8(s)) }

// PaymentState is the state of one payment attempt. fsm/testdata/payment-transitions.md has the transitions.
type PaymentState uint8

// The states of a payment. The numbers are stored in snapshots and sent on the wire.
const (
	PaymentBegun       PaymentState = 1 // started; the provider may or may not have created it yet
	PaymentVoidPending PaymentState = 2 // will not be used; waiting to be cancelled at the provider
	PaymentVoided      PaymentState = 3 // cancelled at the provider
	PaymentFailed      PaymentState = 4 // the provider reported a permanent failure
	PaymentCapturing   PaymentState = 5 // authorised, and the seats are sold; the capture is pending
	PaymentCaptured    PaymentState = 6 // the money was received
	// PaymentReturned means that money arrived without an order and was refunded in full. Refunding an order does not
	// lead to this state: its payment stays in PaymentCaptured.
	PaymentReturned PaymentState = 7
)

var paymentStateNames = []string{"", "begun", "void_pending", "voided", "failed", "capturing", "captured", "returned"}

func (s PaymentState) String() string { return enumName(paymentStateNames, "payment_state_", uint8(s)) }

// PaymentAccount is an account at the payment provider.
type PaymentAccount struct {
	Name string
	Mode PaymentMode
}

// PaymentMode says whether payments move real money.
type PaymentMode uint8

// The payment modes of provider accounts and events. An event's mode is fixed once its sale opens.
const (
	ModeTest PaymentMode = 1
	ModeLive PaymentMode = 2
)

var paymentModeNames = []string{"", "test", "live"}

func (m PaymentMode) String() string { return enumName(paymentModeNames, "payment_mode_", uint8(m)) }

// CaptureMethod says when the provider takes the money of a payment.
type CaptureMethod uint8

// The capture methods. Zero means CaptureManual.
const (
	CaptureManual    CaptureMethod = 1 // authorised first, captured after the sale
	CaptureAutomatic CaptureMethod = 2 // the money is taken when the buyer confirms the payment
)

var captureMethodNames = []string{"", "manual", "at_once"}

func (c CaptureMethod) String() string {
	return enumName(captureMethodNames, "capture_method_", uint8(c))
}

// RefundReason says who caused a refund. It decides whether fees are refunded.
type RefundReason uint8

const (
	RefundBuyer     RefundReason = 1 // the buyer asked for it; the event's rules can retain the fees
	RefundOrganizer RefundReason = 2 // the organizer cancelled or changed the event; fees are refunded too
)

var refundReasonNames = []string{"", "buyer", "organizer"}

func (r RefundReason) String() string { return enumName(refundReasonNames, "refund_reason_", uint8(r)) }

// LineItemKind says what a line item of an order charges or credits, such as seats or a discount.
type LineItemKind uint8

// The kinds of line items, in the order in which an order lists them.
const (
	LineItemSeats       LineItemKind = 1 // the seats, at the prices of their tiers
	LineItemDiscount    LineItemKind = 2 // from a promotion code; negative
	LineItemFee         LineItemKind = 3
	LineItemTax         LineItemKind = 4 // added to the total
	LineItemTaxIncluded LineItemKind = 5 // included in the other line items; not added
	LineItemDonation    LineItemKind = 6
)

var lineItemKindNames = []string{"", "seats", "discount", "fee", "tax", "tax_included", "donation"}

func (k LineItemKind) String() string {
	return enumName(lineItemKindNames, "line_item_kind_", uint8(k))
}

// NotificationReason says why a receipt or a webhook notification is sent.
type NotificationReason uint8

const (
	NotificationPaid      NotificationReason = 1 // the payment is authorised or made, and the tickets are valid
	NotificationRefunded  NotificationReason = 2 // a refund was completed; its email is sent when it is granted
	NotificationUnpaid    NotificationReason = 3 // the capture failed; the buyer has to pay again
	NotificationCancelled NotificationReason = 4 // never paid; the seats were released
	NotificationDisputed  NotificationReason = 5 // the buyer's bank disputes the payment; the ticket is suspended

	NotificationReseated       NotificationReason = 6 // the order was given other seats
	NotificationEventCancelled NotificationReason = 7 // the event does not take place; the order is being refunded
	NotificationPostponed      NotificationReason = 8 // the event has a new date
	NotificationOffered        NotificationReason = 9 // seats are held for a waitlisted buyer; no order yet

	NotificationVenueChanged NotificationReason = 10 // the event takes place somewhere else
	NotificationEventChanged NotificationReason = 11 // its doors, its end or its performers have changed

	NotificationAddressChanged NotificationReason = 12 // the order has another email address; sent to the previous one

	NotificationTransferStarted NotificationReason = 13 // a transfer was started; sent to the friend
	NotificationTicketReceived  NotificationReason = 14 // the friend has accepted; sent to the friend
	NotificationTransferred     NotificationReason = 15 // the friend has accepted; sent to the previous holder
	NotificationRecalled        NotificationReason = 16 // a ticket that was transferred is back with the buyer
	NotificationReturned        NotificationReason = 17 // a ticket is returned for resale
	NotificationReturnWithdrawn NotificationReason = 18 // a returned ticket is valid again

	NotificationExchanged NotificationReason = 19 // tickets were exchanged; the new order gets the email
	NotificationMessage   NotificationReason = 20 // the organizer writes to the holders of the event

	NotificationInvoiced    NotificationReason = 21 // sold with an open invoice; the tickets are valid, and money is owed
	NotificationDisputeWon  NotificationReason = 22 // the bank has decided for the organizer; the tickets are valid again
	NotificationDisputeLost NotificationReason = 23 // the bank has taken the money back; the tickets stay invalid

	// docs/developers/notifications.md says which of the following are emailed.
	NotificationCaptured          NotificationReason = 24 // the provider has charged the buyer
	NotificationRefundGranted     NotificationReason = 26 // its tickets are invalid; NotificationRefunded follows
	NotificationRefundFailed      NotificationReason = 27
	NotificationRefundRetried     NotificationReason = 28
	NotificationDetailsChanged    NotificationReason = 29 // the buyer's name, address or answers
	NotificationErased            NotificationReason = 30 // the buyer's personal data
	NotificationTransferCancelled NotificationReason = 31 // a pending transfer was cancelled
	NotificationInquiry           NotificationReason = 32 // the bank asks about the payment; the tickets stay valid

	// Only entrants of a ballot get the following. Effect.Hold is the id of their entry.
	NotificationBallotOffer    NotificationReason = 33 // seats are held for the entry
	NotificationBallotLost     NotificationReason = 34 // it has no seats in the first allocation, or the ballot was abandoned
	NotificationBallotReminder NotificationReason = 35 // its seats are still held, and not paid

	NotificationBanned NotificationReason = 36 // staff have cancelled the order with its group; it is being refunded

	NotificationInvoicePaid      NotificationReason = 25
	NotificationInvoicePartPaid  NotificationReason = 37
	NotificationPaymentCorrected NotificationReason = 38 // only for webhooks
	NotificationAddOnsBought     NotificationReason = 39 // only for webhooks; the new order gets NotificationPaid

	NotificationPaymentReturned NotificationReason = 40 // a payment has bought nothing, and is being refunded; no order

	// NotificationPaymentReversed: a payment that staff had recorded never came. Webhooks get NotificationPaymentCorrected.
	NotificationPaymentReversed NotificationReason = 41
	NotificationBanLifted       NotificationReason = 42 // the buyer of an order that a ban has cancelled may buy again

	// Only the customer of a payment link or a bank transfer gets the following. Effect.Hold names the link.
	NotificationPaymentLink          NotificationReason = 43
	NotificationPaymentLinkCancelled NotificationReason = 44

	// Only people on a waitlist get the following. Effect.Hold is the id of their offer, which need not have been made.
	NotificationWaitlistMessage   NotificationReason = 45 // the organizer writes to them
	NotificationWaitlistCancelled NotificationReason = 46 // the event does not take place

	NotificationBankDetailsChanged   NotificationReason = 47 // an open invoice is to be paid to another account; no webhook
	NotificationBankTransferReminder NotificationReason = 48 // a bank transfer is due soon; Effect.Hold names it

	NotificationVoucherReplaced NotificationReason = 49 // staff have given a voucher a new code; no webhook
	NotificationVoucherExpiring NotificationReason = 50 // no webhook

	// Only the holders of first rights get the following. Effect.Hold is the ReservationID of one of their rights.
	NotificationFirstRight         NotificationReason = 51
	NotificationFirstRightReminder NotificationReason = 52

	NotificationGameCancelled NotificationReason = 53 // a game of a season ticket does not take place; its share is being refunded
	NotificationGameDetached  NotificationReason = 54 // a game of a season ticket has a ticket of its own; the new order gets the email

	NotificationMetadataChanged NotificationReason = 55 // only for webhooks
)

var notificationReasonNames = []string{"", "paid", "refunded", "unpaid", "cancelled", "disputed",
	"reseated", "event_cancelled", "postponed", "offered", "venue_changed", "event_changed", "address_changed",
	"transfer_started", "ticket_received", "transferred", "recalled", "returned", "return_withdrawn", "exchanged",
	"message", "invoiced", "dispute_won", "dispute_lost", "captured", "invoice_paid", "refund_granted", "refund_failed",
	"refund_retried", "details_changed", "erased", "transfer_cancelled", "dispute_inquiry", "ballot_offer", "ballot_lost",
	"ballot_reminder", "banned", "invoice_part_paid", "payment_corrected", "add_ons_bought", "payment_returned",
	"payment_reversed", "ban_lifted", "payment_link", "payment_link_cancelled", "waitlist_message", "waitlist_cancelled",
	"bank_details_changed", "bank_transfer_reminder", "voucher_replaced", "voucher_expiring",
	"first_right", "first_right_reminder", "game_cancelled", "game_detached", "metadata_changed"}

func (t NotificationReason) String() string {
	return enumName(notificationReasonNames, "notification_reason_", uint8(t))
}

// IsAboutRefund reports whether an email with this reason says where the money of a refund is.
func (t NotificationReason) IsAboutRefund() bool {
	return t == NotificationRefunded || t == NotificationRefundFailed || t == NotificationRefundRetried
}

// Affected says whom a message, a postponement, a new venue or a cancellation of an event would concern now.
type Affected struct {
	Dates   []EventID // whose orders are counted; first the one that was asked about
	Orders  int64     // orders with a ticket that is not refunded
	Emails  int64     // the purchases of those orders that have an email address
	Holders int64     // the addresses of buyers and friends who hold a ticket; those of erased people do not count
	Entered int64     // tickets of those orders that have entered
	Example OrderID   // one of the orders, with an address if any has one; zero if there are none
	// What a cancellation would refund through the payment provider, and what the organizer would have to return by
	// hand. Both are in minor units of the event's currency.
	RefundMinor, ManualMinor int64
	// CreditMinor is what vouchers have paid, which would go back as credit.
	CreditMinor int64 `cbor:",omitzero"`
	// SeasonTickets counts those that cover one of the dates. The other fields include their orders, holders and shares.
	SeasonTickets int64 `cbor:",omitzero"`
}

// RefundProgress describes the progress of the refunds and emails that follow an event's cancellation or postponement.
type RefundProgress struct {
	// Orders counts all orders of the event.
	Orders int64 `json:"orders"`
	// Unprocessed counts the orders to which the event's cancellation or postponement has not been applied yet.
	Unprocessed int64 `json:"waiting"`
	// Refunded counts the orders whose refund is complete.
	Refunded int64 `json:"refunded"`
	// RefundsPending counts orders with a refund that is still to be sent to the provider.
	RefundsPending int64 `json:"refunds_pending"`
	// RefundsAtBank counts orders with a refund that the provider has accepted and the bank has not completed.
	RefundsAtBank int64 `json:"refunds_at_bank"`
	// RefundsFailed counts orders with a failed refund that the organizer must resolve.
	RefundsFailed int64 `json:"refunds_failed"`
	// Disputed counts orders whose refund is postponed until a payment dispute (chargeback) has ended.
	Disputed int64 `json:"disputed"`
	// PaidElsewhere counts orders that were paid without the provider, such as by invoice, and that the organizer still
	// has to refund.
	PaidElsewhere int64 `json:"outside"`
	// EmailsPending counts emails that are still to be sent.
	EmailsPending int64 `json:"emails_pending"`
	// EmailsFailed counts emails that the email server has refused.
	EmailsFailed int64 `json:"emails_failed"`
	// RefundedMinor is the sum of the completed refunds, in minor units of the event's currency.
	RefundedMinor int64 `json:"refunded_minor"`
}

// Done reports whether holdfast has no more refunds or emails to send. Some refunds may still be waiting for a bank or
// the organizer.
func (p RefundProgress) Done() bool { return p.Unprocessed+p.RefundsPending+p.EmailsPending == 0 }
