package stripe

import (
	"cmp"
	"encoding/base64"
	"strconv"
	"time"

	api "github.com/stripe/stripe-go/v76"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

func toStripe(m holdfast.Money) *int64 { return api.Int64(m.ProviderAmount()) }

func fromStripe(amount int64, c api.Currency) holdfast.Money {
	return holdfast.MoneyFromProvider(amount, holdfast.Currency(c))
}

var statuses = map[api.PaymentIntentStatus]payment.Status{
	api.PaymentIntentStatusRequiresPaymentMethod: payment.StatusOpen,
	api.PaymentIntentStatusRequiresConfirmation:  payment.StatusOpen,
	api.PaymentIntentStatusRequiresAction:        payment.StatusRequiresAction,
	api.PaymentIntentStatusProcessing:            payment.StatusProcessing,
	api.PaymentIntentStatusRequiresCapture:       payment.StatusAuthorised,
	api.PaymentIntentStatusSucceeded:             payment.StatusCaptured,
	api.PaymentIntentStatusCanceled:              payment.StatusCancelled,
}

// paymentOf converts Stripe's payment intent to a payment.Payment. It returns an error if a client with a test key gets
// a live payment, or the other way round.
func (c *Client) paymentOf(op string, intent *api.PaymentIntent) (payment.Payment, error) {
	if intent.Livemode != (c.mode == holdfast.ModeLive) {
		return payment.Payment{}, &payment.Error{
			Kind:    payment.WrongAccount,
			Op:      op,
			Message: "the payment's mode (live or test) is not the key's",
		}
	}
	status, known := statuses[intent.Status]
	if !known {
		return payment.Payment{}, invalidError(op,
			"this version does not know the payment's state: "+strconv.Quote(string(intent.Status)))
	}
	key, _ := payment.ParseKey(intent.Metadata[MetadataKey])
	purchase, err := base64.RawURLEncoding.DecodeString(intent.Metadata[MetadataPurchase])
	if err != nil {
		purchase = nil // it was edited at Stripe
	}
	p := payment.Payment{
		Purchase:      string(purchase),
		Ref:           payment.Ref(intent.ID),
		Key:           key,
		Mode:          c.mode,
		Status:        status,
		CaptureMethod: holdfast.CaptureAutomatic,
		Amount:        fromStripe(intent.Amount, intent.Currency),
		CapturedMinor: fromStripe(intent.AmountReceived, intent.Currency).AmountMinor,
		Created:       time.Unix(intent.Created, 0).UTC(),
		Methods:       intent.PaymentMethodTypes,
		ClientSecret:  payment.NewSecret(intent.ClientSecret),
	}
	if intent.CaptureMethod == api.PaymentIntentCaptureMethodManual {
		p.CaptureMethod = holdfast.CaptureManual
	}
	if e := intent.LastPaymentError; e != nil {
		p.LastFailure = payment.Failure{Code: string(e.Code), DeclineCode: string(e.DeclineCode)}
	}
	// Object is empty if Stripe sent only the charge's id instead of the full charge.
	if charge := intent.LatestCharge; charge != nil && charge.Object != "" {
		p.Disputed = charge.Disputed
		p.Fingerprint = fingerprintOf(charge.PaymentMethodDetails)
		if p.CapturedMinor > 0 { // in our version of the API, a voided authorisation counts as refunded
			p.RefundedMinor = fromStripe(charge.AmountRefunded, intent.Currency).AmountMinor
		}
		if d := charge.PaymentMethodDetails; d != nil && d.Card != nil && d.Card.CaptureBefore > 0 {
			p.CaptureBefore = time.Unix(d.Card.CaptureBefore, 0).UTC()
		}
	}
	return p, nil
}

// fingerprintOf returns Stripe's identifier of the card or the account that has paid, after the method's type. Methods such as
// iDEAL, Klarna and Link have none.
func fingerprintOf(d *api.ChargePaymentMethodDetails) string {
	var id string
	switch {
	case d == nil:
	case d.Card != nil:
		id = d.Card.Fingerprint
	case d.SEPADebit != nil:
		id = d.SEPADebit.Fingerprint
	case d.BACSDebit != nil:
		id = d.BACSDebit.Fingerprint
	case d.AUBECSDebit != nil:
		id = d.AUBECSDebit.Fingerprint
	case d.USBankAccount != nil:
		id = d.USBankAccount.Fingerprint
	case d.Paypal != nil:
		id = d.Paypal.PayerID
	case d.CashApp != nil:
		id = d.CashApp.BuyerID
	case d.Alipay != nil:
		id = d.Alipay.Fingerprint
	case d.Swish != nil:
		id = d.Swish.Fingerprint
	}
	if id == "" {
		return ""
	}
	return string(d.Type) + " " + id
}

// disputePrevented is newer than stripe-go's list of states.
const disputePrevented api.DisputeStatus = "prevented"

var disputeStates = map[api.DisputeStatus]holdfast.DisputeState{
	api.DisputeStatusWarningNeedsResponse: holdfast.DisputeInquiry,
	api.DisputeStatusWarningUnderReview:   holdfast.DisputeInquiry,
	api.DisputeStatusWarningClosed:        holdfast.DisputeClosed,
	api.DisputeStatusNeedsResponse:        holdfast.DisputeOpened,
	api.DisputeStatusUnderReview:          holdfast.DisputeOpened,
	api.DisputeStatusWon:                  holdfast.DisputeWon,
	api.DisputeStatusLost:                 holdfast.DisputeLost,
	disputePrevented:                      holdfast.DisputeClosed,
}

// disputeOf converts a dispute of the payment p. An unknown status counts as open.
func disputeOf(stripeDispute *api.Dispute, p *payment.Payment) holdfast.Dispute {
	d := holdfast.Dispute{
		ID:          holdfast.DisputeIDOf(stripeDispute.ID),
		State:       cmp.Or(disputeStates[stripeDispute.Status], holdfast.DisputeOpened),
		AmountMinor: fromStripe(stripeDispute.Amount, stripeDispute.Currency).AmountMinor,
	}
	balance := int64(0)
	for _, transaction := range stripeDispute.BalanceTransactions {
		balance += transaction.Amount
	}
	// A card network prevents a dispute either by blocking it, or by paying the buyer out of the organizer's balance.
	if stripeDispute.Status == disputePrevented && balance < 0 {
		d.State = holdfast.DisputeLost
	}
	// Stripe also says "not refundable" if nothing is left to refund. That must not stop the refund that has caused it.
	d.Refundable = d.State.IsUndecided() && (stripeDispute.IsChargeRefundable || p.RefundedMinor >= p.CapturedMinor)
	return d
}

func refundOf(stripeRefund *api.Refund) payment.Refund {
	r := payment.Refund{
		Ref:           stripeRefund.ID,
		Amount:        fromStripe(stripeRefund.Amount, stripeRefund.Currency),
		Status:        payment.RefundPending,
		FailureReason: string(stripeRefund.FailureReason),
		Created:       time.Unix(stripeRefund.Created, 0).UTC(),
	}
	if stripeRefund.PaymentIntent != nil {
		r.Payment = payment.Ref(stripeRefund.PaymentIntent.ID)
	}
	r.Key, _ = payment.ParseKey(stripeRefund.Metadata[MetadataKey])
	if effect, err := holdfast.ParseEffectID(stripeRefund.Metadata[MetadataEffect]); err == nil && !r.Key.IsZero() {
		r.Effect = effect
	}
	switch stripeRefund.Status {
	case api.RefundStatusSucceeded:
		r.Status = payment.RefundDone
	case api.RefundStatusFailed, api.RefundStatusCanceled:
		r.Status = payment.RefundFailed
	}
	return r
}

// compareByProgress orders payments by how far they have advanced: captured first, cancelled last, and the oldest first
// among equals.
func compareByProgress(a, b payment.Payment) int {
	weight := map[payment.Status]int{
		payment.StatusCaptured:       5,
		payment.StatusAuthorised:     4,
		payment.StatusProcessing:     3,
		payment.StatusRequiresAction: 2,
		payment.StatusOpen:           1,
	}
	return cmp.Or(cmp.Compare(weight[b.Status], weight[a.Status]), a.Created.Compare(b.Created),
		cmp.Compare(a.Ref, b.Ref))
}
