package dst

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// paymentProvider simulates the payment provider and keeps its own records. Requests are idempotent: repeating one
// never creates a second payment, capture or refund.
type paymentProvider struct {
	sim      *simulation
	payments []*storedPayment
	byKey    map[payment.Key]*storedPayment
	byRef    map[payment.Ref]*storedPayment
}

// storedPayment is a payment in the provider's records.
type storedPayment struct {
	payment.Payment
	declinesCapture bool // the capture will be declined
	captureDeclined bool // the capture was declined
	refunds         []payment.Refund
	random          *rand.Rand // randomness for this payment's webhooks
	lostMinor       int64      // amount lost in a dispute, in minor units
}

func newPaymentProvider(sim *simulation) *paymentProvider {
	return &paymentProvider{sim: sim, byKey: map[payment.Key]*storedPayment{}, byRef: map[payment.Ref]*storedPayment{}}
}

func (pp *paymentProvider) trace(what string, stored *storedPayment) {
	pp.sim.trace(what, string(stored.Ref), uint64(stored.CapturedMinor), uint64(stored.RefundedMinor))
}

func refused(kind payment.ErrorKind, op string, stored *storedPayment) error {
	e := &payment.Error{Kind: kind, Op: op}
	if stored != nil {
		now := stored.Payment
		e.Payment = &now
	}
	return e
}

func (pp *paymentProvider) find(op string, ref payment.Ref) (*storedPayment, error) {
	if stored := pp.byRef[ref]; stored != nil {
		return stored, nil
	}
	return nil, refused(payment.NotFound, op, nil)
}

func (pp *paymentProvider) create(in payment.CreateRequest) (*storedPayment, error) {
	if stored := pp.byKey[in.Key]; stored != nil {
		if stored.Amount != in.Amount || stored.CaptureMethod != in.CaptureMethod {
			return nil, refused(payment.IdempotencyConflict, "create", nil)
		}
		return stored, nil
	}
	stored := &storedPayment{random: newRandom(pp.sim.plan.Seed, randomPart(in.Key.Hold)+uint64(in.Key.Attempt)), Payment: payment.Payment{Ref: payment.Ref(fmt.Sprintf("pi_%d", len(pp.payments)+1)), Key: in.Key, Mode: holdfast.ModeTest, Status: payment.StatusOpen,
		CaptureMethod: in.CaptureMethod, Amount: in.Amount, Created: pp.sim.wallClock().Truncate(time.Second)}}
	pp.payments = append(pp.payments, stored)
	pp.byKey[in.Key], pp.byRef[stored.Ref] = stored, stored
	pp.trace("payment created", stored)
	return stored, nil
}

func (pp *paymentProvider) capture(ref payment.Ref) (*storedPayment, error) {
	stored, err := pp.find("capture", ref)
	switch {
	case err != nil:
		return nil, err
	case stored.Status == payment.StatusCaptured:
		return stored, nil
	case stored.Status != payment.StatusAuthorised:
		return nil, refused(payment.WrongState, "capture", stored)
	case stored.declinesCapture:
		stored.captureDeclined = true
		pp.trace("capture declined", stored)
		return nil, refused(payment.Declined, "capture", nil)
	}
	stored.Status, stored.CapturedMinor = payment.StatusCaptured, stored.Amount.AmountMinor
	pp.trace("captured", stored)
	pp.sim.checker.onCapture(pp.sim, stored)
	pp.sendWebhook(stored, payment.WebhookPayment)
	return stored, nil
}

func (pp *paymentProvider) void(ref payment.Ref) (*storedPayment, error) {
	stored, err := pp.find("void", ref)
	switch {
	case err != nil:
		return nil, err
	case stored.Status == payment.StatusCancelled:
		return stored, nil
	case stored.Status == payment.StatusCaptured:
		return nil, refused(payment.WrongState, "void", stored)
	}
	pp.sim.checker.onVoid(pp.sim, stored)
	pp.cancel(stored)
	return stored, nil
}

func (pp *paymentProvider) cancel(stored *storedPayment) {
	stored.Status = payment.StatusCancelled
	pp.trace("cancelled", stored)
	pp.sendWebhook(stored, payment.WebhookPayment)
}

func (pp *paymentProvider) refund(op payment.Operation) (payment.Refund, error) {
	stored, err := pp.find("refund", op.Payment)
	if err != nil {
		return payment.Refund{}, err
	}
	for _, r := range stored.refunds {
		if r.Effect == op.Effect {
			return r, nil
		}
	}
	if stored.Status != payment.StatusCaptured || stored.Dispute.State != 0 && stored.Dispute.State != holdfast.DisputeWon ||
		stored.RefundedMinor+stored.lostMinor+op.Amount.AmountMinor > stored.CapturedMinor {
		return payment.Refund{}, refused(payment.WrongState, "refund", stored)
	}
	r := payment.Refund{Ref: fmt.Sprintf("re_%s_%d", stored.Ref, len(stored.refunds)+1), Payment: stored.Ref, Amount: op.Amount, Status: payment.RefundDone, Key: op.Key,
		Effect: op.Effect, Created: pp.sim.wallClock()}
	stored.refunds = append(stored.refunds, r)
	stored.RefundedMinor += op.Amount.AmountMinor
	pp.trace("refunded", stored)
	pp.sim.checker.onRefund(pp.sim, stored)
	pp.sendWebhook(stored, payment.WebhookRefund)
	return r, nil
}

// confirm simulates a buyer confirming a payment on the provider's page. The authorisation may take a while.
func (pp *paymentProvider) confirm(ref payment.Ref, declined, captureFails bool, after time.Duration) {
	stored := pp.byRef[ref]
	if stored == nil || stored.Status != payment.StatusOpen && stored.Status != payment.StatusRequiresAction {
		return
	}
	if declined {
		stored.LastFailure = payment.Failure{Code: "card_declined"}
		pp.trace("card declined", stored)
		return
	}
	stored.declinesCapture = captureFails
	if after > 0 {
		stored.Status = payment.StatusProcessing
		pp.trace("authorisation pending", stored)
		pp.sim.after(after, func() { pp.authorise(stored) })
		return
	}
	pp.authorise(stored)
}

func (pp *paymentProvider) authorise(stored *storedPayment) {
	if stored.Status == payment.StatusCancelled || stored.Status == payment.StatusCaptured {
		return
	}
	stored.Status = payment.StatusAuthorised
	if stored.CaptureMethod == holdfast.CaptureAutomatic {
		stored.Status, stored.CapturedMinor = payment.StatusCaptured, stored.Amount.AmountMinor
	}
	pp.trace("payment confirmed", stored)
	pp.sendWebhook(stored, payment.WebhookPayment)
}

// dispute opens a chargeback on a captured payment. It is decided after the given delay, as won or lost.
func (pp *paymentProvider) dispute(stored *storedPayment, won bool, after time.Duration) {
	left := stored.CapturedMinor - stored.RefundedMinor
	if stored.Status != payment.StatusCaptured || left <= 0 || stored.Dispute.State != 0 {
		return
	}
	stored.Dispute = payment.Dispute{State: holdfast.DisputeOpened, AmountMinor: left}
	pp.trace("disputed", stored)
	pp.sendWebhook(stored, payment.WebhookDispute)
	pp.sim.after(after, func() {
		stored.Dispute.State = holdfast.DisputeLost
		if won {
			stored.Dispute.State = holdfast.DisputeWon
		} else {
			stored.lostMinor = left
		}
		pp.trace("dispute decided", stored)
		pp.sendWebhook(stored, payment.WebhookDispute)
	})
}

// sendWebhook schedules a webhook, which is resent until a worker acknowledges it.
func (pp *paymentProvider) sendWebhook(stored *storedPayment, kind payment.WebhookEventKind) {
	webhook := payment.WebhookEvent{ID: fmt.Sprintf("evt_%d", pp.sim.lastID), Kind: kind, Payment: stored.Ref}
	if kind == payment.WebhookPayment {
		webhook.Key = stored.Key
		if pp.sim.faultActive(WebhooksLost) {
			return
		}
	}
	times := 1
	if pp.sim.faultActive(WebhooksDuplicated) {
		times = 2
	}
	for range times {
		d := time.Duration(50+stored.random.IntN(1500)) * time.Millisecond
		if pp.sim.faultActive(WebhooksLate) {
			d += time.Duration(stored.random.IntN(pp.sim.faults[WebhooksLate].size*1000+1)) * time.Millisecond
		}
		pp.sim.after(d, func() { pp.deliverWebhook(stored, webhook, 2*time.Second) })
	}
}

func (pp *paymentProvider) deliverWebhook(stored *storedPayment, webhook payment.WebhookEvent, retryAfter time.Duration) {
	up := slices.DeleteFunc(slices.Clone(pp.sim.workers), func(wk *worker) bool { return wk.dead })
	later := func() {
		pp.sim.after(retryAfter, func() { pp.deliverWebhook(stored, webhook, min(2*retryAfter, time.Minute)) })
	}
	if len(up) == 0 {
		later()
		return
	}
	up[stored.random.IntN(len(up))].onWebhook(stored, webhook, func(acknowledged bool) {
		if !acknowledged {
			later()
		}
	})
}
