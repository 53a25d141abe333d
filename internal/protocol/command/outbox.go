package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands for the outbox. That is the shard's list of effects: tasks such as captures, refunds and
// emails, which workers in the frontends carry out.

// AckEffect reports the result of an effect. For a completed capture or refund, Amount must equal the requested amount.
// For the retry of a refund, a lower Amount is the part that was refunded directly at the provider. For a void that has
// found the payment captured, Amount is the captured amount, and the provider's payment id must be known.
type AckEffect struct {
	Header `cbor:"-"`
	Effect holdfast.EffectID     `cbor:"1,keyasint,omitzero"`
	Result holdfast.EffectResult `cbor:"2,keyasint,omitzero"`
	// Payment: optional; the provider's payment id, in case the shard does not have it yet.
	Payment string         `cbor:"3,keyasint,omitzero"`
	Amount  holdfast.Money `cbor:"4,keyasint,omitzero"` // the amount captured or refunded
	// ErrorCode: human-readable error code; at most ErrorCodeBytesMax.
	ErrorCode string `cbor:"5,keyasint,omitzero"`
	// Card is as in Sell. It is for a void that has found the payment captured, which may still become an order.
	Card holdfast.Trait `cbor:"6,keyasint,omitzero"`
	// Sending, with holdfast.EffectRetry, says that the worker is about to send a refund. It counts no try. The worker must
	// send nothing unless the outcome is OK.
	Sending bool `cbor:"7,keyasint,omitzero"`
}

var _ = declare[AckEffect](72, "ack_effect", paymentFrontends, priority)

func (c *AckEffect) Validate() error {
	if c.Sending && c.Result != holdfast.EffectRetry {
		return malformed("result", "must be retry for a refund that is not sent yet")
	}
	return cmp.Or(
		inRange("result", c.Result, holdfast.EffectDone, holdfast.EffectPostponed),
		validText("payment", c.Payment, 0, holdfast.PaymentRefBytesMax),
		validMoney(c.Amount),
		validText("code", c.ErrorCode, 0, ErrorCodeBytesMax),
	)
}

// ReportBounce records that an email to an order's buyer has come back. It changes nothing if the order has no address, is
// in another round, or is already marked: see holdfast.Order.EmailRound.
type ReportBounce struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID            `cbor:"1,keyasint,omitzero"`
	Round  uint16                      `cbor:"2,keyasint,omitzero"` // the order's EmailRound when the email was written
	Reason holdfast.NotificationReason `cbor:"3,keyasint,omitzero"` // what the email was about
	// Friend is set if the email went to this holder of a ticket instead. It marks only an attendee: see AssignTickets.
	Friend holdfast.EmailHash `cbor:"4,keyasint,omitzero"`
}

var _ = declare[ReportBounce](57, "report_bounce", frontends, 0)

// RetryEffect schedules an immediate retry of an effect that has failed permanently (was dead-lettered).
type RetryEffect struct {
	Header `cbor:"-"`
	Effect holdfast.EffectID `cbor:"1,keyasint,omitzero"`
}

var _ = declare[RetryEffect](76, "retry_effect", owners|role.Support, audited|keyed)

// MarkRefunded records that the organizer has paid out a refund that was due or has failed, such as by a bank transfer.
type MarkRefunded struct {
	Header `cbor:"-"`
	// Effect names all failed refunds of one effect, also those of a payment without an order. If it is 0, Order and Refund
	// name one refund.
	Effect    holdfast.EffectID      `cbor:"1,keyasint,omitzero"`
	Reference string                 `cbor:"2,keyasint,omitzero"`            // for display; at most ReferenceBytesMax
	Method    holdfast.PaymentMethod `cbor:"3,keyasint,omitzero" audit:"by"` // 0 means holdfast.ByBankTransfer
	Order     holdfast.OrderID       `cbor:"4,keyasint,omitzero"`
	Refund    uint16                 `cbor:"5,keyasint,omitzero"` // holdfast.Refund.Number
	// AtProvider is what staff have found at the provider for a pending refund whose account is disconnected, so that no
	// worker can ask. After holdfast.EffectDone the provider has paid it, and after holdfast.EffectFailed staff have.
	AtProvider holdfast.EffectResult `cbor:"6,keyasint,omitzero"`
	// AsCredit is as in Refund. It also takes a refund that waits for its buyer's choice.
	AsCredit bool `cbor:"7,keyasint,omitzero"`
}

var _ = declare[MarkRefunded](83, "mark_refunded", owners|role.BoxOffice|role.Support, audited|keyed)

func (c *MarkRefunded) Validate() error {
	if c.AsCredit && (c.Effect != 0 || c.Method != 0 || c.Reference != "" || c.AtProvider != 0) {
		return malformed("as_credit", "give only the refund with it; nothing was changed")
	}
	return cmp.Or(
		validText("reference", c.Reference, 0, ReferenceBytesMax),
		validMethod(c.Method),
		inRange("at_provider", c.AtProvider, 0, holdfast.EffectFailed),
	)
}

// SetAccount tells a shard that an organizer has disconnected a payment account, or has connected it again. Meanwhile its
// refunds fail with holdfast.CodeAccountDisconnected. Afterwards they are sent.
type SetAccount struct {
	Header    `cbor:"-"`
	Account   string `cbor:"1,keyasint,omitzero"`
	Connected bool   `cbor:"2,keyasint,omitzero"`
}

var _ = declare[SetAccount](94, "set_account", paymentFrontends, 0)

func (c *SetAccount) Validate() error {
	return validText("account", c.Account, 1, holdfast.NameBytesMax)
}

// Subscribe tells a shard that an organization has a webhook, so that each change of its orders adds an effect of the kind
// holdfast.EffectNotify. It lasts: workers drop the effects for which no webhook is left.
type Subscribe struct {
	Header       `cbor:"-"`
	Organization string `cbor:"1,keyasint,omitzero"` // empty for the operator's webhooks, which get all events
	// Emails announces a worker that sends the emails of all organizations, instead of a webhook. From then on, an offer
	// does not expire while its email is queued.
	Emails bool `cbor:"2,keyasint,omitzero"`
}

var _ = declare[Subscribe](93, "subscribe", paymentFrontends, 0)

func (c *Subscribe) Validate() error {
	if c.Emails && c.Organization != "" {
		return malformed("organization", "must be empty for emails")
	}
	return validText("organization", c.Organization, 0, holdfast.NameBytesMax)
}

// SetRestoreEpoch tells a shard that it was restored from a backup, so its payment records may be out of date. The
// shard suspends holds, new payments and effects. They resume when the command is sent again with the same RestoreEpoch
// and with Reconciled set.
type SetRestoreEpoch struct {
	Header       `cbor:"-"`
	RestoreEpoch holdfast.RestoreEpoch `cbor:"1,keyasint,omitzero"`
	Reconciled   bool                  `cbor:"2,keyasint,omitzero"`
	// EndVoucherPayments cancels the payments in progress that a voucher pays a part of, as Reconciled does, but sales stay
	// suspended. No order can then spend of a voucher until they resume.
	EndVoucherPayments bool `cbor:"3,keyasint,omitzero"`
}

var _ = declare[SetRestoreEpoch](77, "set_restore_epoch", role.Operator, audited)
