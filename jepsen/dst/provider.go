package dst

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/payment"
)

// paymentProvider simulates the payment provider and keeps its own records. Requests are idempotent: repeating one
// never creates a second payment, capture or refund.
type paymentProvider struct {
	w       *simulation
	intents []*storedPayment
	byKey   map[payment.Key]*storedPayment
	byRef   map[payment.Ref]*storedPayment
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

func newPaymentProvider(w *simulation) *paymentProvider {
	return &paymentProvider{w: w, byKey: map[payment.Key]*storedPayment{}, byRef: map[payment.Ref]*storedPayment{}}
}

func (b *paymentProvider) trace(what string, i *storedPayment) {
	b.w.trace(what, string(i.Ref), uint64(i.CapturedMinor), uint64(i.RefundedMinor))
}

func refused(kind payment.Kind, op string, i *storedPayment) error {
	e := &payment.Error{Kind: kind, Op: op}
	if i != nil {
		now := i.Payment
		e.Payment = &now
	}
	return e
}

func (b *paymentProvider) find(op string, ref payment.Ref) (*storedPayment, error) {
	if i := b.byRef[ref]; i != nil {
		return i, nil
	}
	return nil, refused(payment.Missing, op, nil)
}

func (b *paymentProvider) create(in payment.Intent) (*storedPayment, error) {
	if i := b.byKey[in.Key]; i != nil {
		if i.Amount != in.Amount || i.Capture != in.Capture {
			return nil, refused(payment.IdempotencyConflict, "create", nil)
		}
		return i, nil
	}
	i := &storedPayment{random: newRandom(b.w.plan.Seed, randomPart(in.Key.Hold)+uint64(in.Key.Attempt)), Payment: payment.Payment{Ref: payment.Ref(fmt.Sprintf("pi_%d", len(b.intents)+1)), Key: in.Key, Mode: holdfast.ModeTest, Status: payment.StatusOpen,
		Capture: in.Capture, Amount: in.Amount, Created: b.w.wall().Truncate(time.Second)}}
	b.intents = append(b.intents, i)
	b.byKey[in.Key], b.byRef[i.Ref] = i, i
	b.trace("payment created", i)
	return i, nil
}

func (b *paymentProvider) capture(ref payment.Ref) (*storedPayment, error) {
	i, err := b.find("capture", ref)
	switch {
	case err != nil:
		return nil, err
	case i.Status == payment.StatusCaptured:
		return i, nil
	case i.Status != payment.StatusAuthorised:
		return nil, refused(payment.WrongState, "capture", i)
	case i.declinesCapture:
		i.captureDeclined = true
		b.trace("capture declined", i)
		return nil, refused(payment.Declined, "capture", nil)
	}
	i.Status, i.CapturedMinor = payment.StatusCaptured, i.Amount.AmountMinor
	b.trace("captured", i)
	b.w.checker.onCapture(b.w, i)
	b.sendWebhook(i, payment.WebhookPayment)
	return i, nil
}

func (b *paymentProvider) void(ref payment.Ref) (*storedPayment, error) {
	i, err := b.find("void", ref)
	switch {
	case err != nil:
		return nil, err
	case i.Status == payment.StatusCancelled:
		return i, nil
	case i.Status == payment.StatusCaptured:
		return nil, refused(payment.WrongState, "void", i)
	}
	b.w.checker.onVoid(b.w, i)
	b.cancel(i)
	return i, nil
}

func (b *paymentProvider) cancel(i *storedPayment) {
	i.Status = payment.StatusCancelled
	b.trace("cancelled", i)
	b.sendWebhook(i, payment.WebhookPayment)
}

func (b *paymentProvider) refund(act payment.Operation) (payment.Refund, error) {
	i, err := b.find("refund", act.Payment)
	if err != nil {
		return payment.Refund{}, err
	}
	for _, r := range i.refunds {
		if r.Effect == act.Effect {
			return r, nil
		}
	}
	if i.Status != payment.StatusCaptured || i.Dispute.State != 0 && i.Dispute.State != holdfast.DisputeWon ||
		i.RefundedMinor+i.lostMinor+act.Amount.AmountMinor > i.CapturedMinor {
		return payment.Refund{}, refused(payment.WrongState, "refund", i)
	}
	r := payment.Refund{Ref: fmt.Sprintf("re_%s_%d", i.Ref, len(i.refunds)+1), Payment: i.Ref, Amount: act.Amount, Status: payment.RefundDone, Key: act.Key,
		Effect: act.Effect, Created: b.w.wall()}
	i.refunds = append(i.refunds, r)
	i.RefundedMinor += act.Amount.AmountMinor
	b.trace("refunded", i)
	b.w.checker.onRefund(b.w, i)
	b.sendWebhook(i, payment.WebhookRefund)
	return r, nil
}

// confirm simulates a buyer confirming a payment on the provider's page. The authorisation may take a while.
func (b *paymentProvider) confirm(ref payment.Ref, declined, captureFails bool, after time.Duration) {
	i := b.byRef[ref]
	if i == nil || i.Status != payment.StatusOpen && i.Status != payment.StatusAction {
		return
	}
	if declined {
		i.Failure = payment.Failure{Code: "card_declined"}
		b.trace("card declined", i)
		return
	}
	i.declinesCapture = captureFails
	if after > 0 {
		i.Status = payment.StatusProcessing
		b.trace("authorisation pending", i)
		b.w.after(after, func() { b.authorise(i) })
		return
	}
	b.authorise(i)
}

func (b *paymentProvider) authorise(i *storedPayment) {
	if i.Status == payment.StatusCancelled || i.Status == payment.StatusCaptured {
		return
	}
	i.Status = payment.StatusAuthorised
	if i.Capture == holdfast.CaptureAutomatic {
		i.Status, i.CapturedMinor = payment.StatusCaptured, i.Amount.AmountMinor
	}
	b.trace("payment confirmed", i)
	b.sendWebhook(i, payment.WebhookPayment)
}

// dispute opens a dispute, which is decided later.
func (b *paymentProvider) dispute(i *storedPayment, won bool, after time.Duration) {
	left := i.CapturedMinor - i.RefundedMinor
	if i.Status != payment.StatusCaptured || left <= 0 || i.Dispute.State != 0 {
		return
	}
	i.Dispute = payment.Dispute{State: holdfast.DisputeOpened, AmountMinor: left}
	b.trace("disputed", i)
	b.sendWebhook(i, payment.WebhookDispute)
	b.w.after(after, func() {
		i.Dispute.State = holdfast.DisputeLost
		if won {
			i.Dispute.State = holdfast.DisputeWon
		} else {
			i.lostMinor = left
		}
		b.trace("dispute decided", i)
		b.sendWebhook(i, payment.WebhookDispute)
	})
}

// sendWebhook sends a webhook until a worker acknowledges it.
func (b *paymentProvider) sendWebhook(i *storedPayment, kind payment.WebhookEventKind) {
	h := payment.WebhookEvent{ID: fmt.Sprintf("evt_%d", b.w.serial), Kind: kind, Payment: i.Ref}
	if kind == payment.WebhookPayment {
		h.Key = i.Key
		if b.w.active(WebhooksLost) {
			return
		}
	}
	times := 1
	if b.w.active(WebhooksDuplicated) {
		times = 2
	}
	for range times {
		d := time.Duration(50+i.random.IntN(1500)) * time.Millisecond
		if b.w.active(WebhooksLate) {
			d += time.Duration(i.random.IntN(b.w.faults[WebhooksLate].size*1000+1)) * time.Millisecond
		}
		b.w.after(d, func() { b.deliverWebhook(i, h, 2*time.Second) })
	}
}

func (b *paymentProvider) deliverWebhook(i *storedPayment, h payment.WebhookEvent, again time.Duration) {
	up := slices.DeleteFunc(slices.Clone(b.w.workers), func(k *worker) bool { return k.dead })
	later := func() { b.w.after(again, func() { b.deliverWebhook(i, h, min(2*again, time.Minute)) }) }
	if len(up) == 0 {
		later()
		return
	}
	up[i.random.IntN(len(up))].onWebhook(i, h, func(taken bool) {
		if !taken {
			later()
		}
	})
}
