package checkout

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/eventcache"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Service takes payment for held seats and turns the holds into orders. It is safe for concurrent use.
type Service struct {
	Client   *client.Client
	Payments Payments      // nil means only free orders can be sold
	Vault    *person.Vault // encrypts buyers' names and mail addresses; nil means they are not stored
	Now      func() time.Time
}

// BuyerDetails is the data that a buyer enters at the checkout.
type BuyerDetails struct {
	Mail, Name, PromoCode, Language string
	Answers                         map[string]string // answers to the organizer's questions, keyed by AnswerKey
	// OnPromoAccepted is optional. Begin calls it as soon as it knows that PromoCode is valid or empty, before the slow
	// call to the provider.
	OnPromoAccepted func()
}

// BeginResult is the result of starting a checkout. It has either the ClientSecret that the browser needs in order to
// pay, or the completed Order if there is nothing to pay.
type BeginResult struct {
	Hold         client.Hold
	Expires      time.Time // when the hold expires
	Quote        Quote
	ClientSecret string
	Order        *client.Order // set only if nothing is left to pay
}

// HoldOfBuyer reads a hold. If it belongs to another buyer, the error is holdfast.HoldNotYours.
func (s *Service) HoldOfBuyer(ctx context.Context, event client.EventRef, buyer holdfast.BuyerID, id holdfast.HoldID) (client.Hold, error) {
	h, err := s.Client.GetHold(ctx, event, id)
	if err == nil && h.Buyer != buyer {
		return client.Hold{}, &client.Refusal{Op: "get hold", Outcome: holdfast.HoldNotYours}
	}
	return h, err
}

// changeHold runs send, which must send a command of the given kind with the given idempotency key. The shard refuses
// to change a hold while a payment is in progress. In that case changeHold cancels the payment and runs send again.
func (s *Service) changeHold(ctx context.Context, kind command.Kind, ref client.HoldRef, send func(idempotencyKey string) error) error {
	if err := send(ref.IdempotencyKey); !errors.Is(err, holdfast.HoldInPayment) {
		return err
	}
	// The shard has stored the refusal under the idempotency key, so the retry needs a different key.
	if ref.IdempotencyKey != "" {
		ref.IdempotencyKey += " after the payment"
	}
	// If this whole request is a retry that has already been executed, the buyer may have begun a new payment since.
	// CancelPaymentBefore detects that from the key: it then cancels nothing, and returns CommandReused.
	if _, err := s.Client.CancelPaymentBefore(ctx, kind, ref); err != nil && !errors.Is(err, holdfast.CommandReused) {
		return err
	}
	return send(ref.IdempotencyKey)
}

// Release gives back the seats of a hold. A payment in progress is cancelled first.
//
// Release, Swap and SetPriceTypes may send several commands, each with its own id, so request.CommandID must be zero.
func (s *Service) Release(ctx context.Context, request client.HoldRef) error {
	return s.changeHold(ctx, command.KindRelease, request, func(key string) error {
		request.IdempotencyKey = key
		return s.Client.Release(ctx, request)
	})
}

// Swap exchanges the seats of a hold. A payment in progress is cancelled first, because its amount cannot change.
func (s *Service) Swap(ctx context.Context, request client.SwapRequest) (h client.Hold, err error) {
	ref := client.HoldRef{IdempotencyKey: request.IdempotencyKey, Event: request.Event, Buyer: request.Buyer, Hold: request.Hold}
	err = s.changeHold(ctx, command.KindSwap, ref, func(key string) (err error) {
		request.IdempotencyKey = key
		h, err = s.Client.Swap(ctx, request)
		return err
	})
	return h, err
}

// SetPriceTypes sets the price type, such as adult or child, of held seats. A payment in progress is cancelled first,
// because its amount cannot change.
func (s *Service) SetPriceTypes(ctx context.Context, request client.PriceTypesRequest) (client.Hold, error) {
	ref := client.HoldRef{IdempotencyKey: request.IdempotencyKey, Event: request.Event, Buyer: request.Buyer, Hold: request.Hold}
	err := s.changeHold(ctx, command.KindSetPriceTypes, ref, func(key string) error {
		request.IdempotencyKey = key
		_, err := s.Client.SetPriceTypes(ctx, request)
		return err
	})
	if err != nil {
		return client.Hold{}, err
	}
	return s.Client.GetHold(ctx, request.Event, request.Hold)
}

// Begin starts an attempt to pay for a hold. It records the amount due in the shard, and then creates the payment at
// the provider. If the total is zero, it sells the seats at once.
//
// If an attempt is already in progress, Begin returns that one, unless a promotion code changes the total. Calls with
// the same idempotency key start at most one attempt. If that attempt has failed, Begin returns ErrAttemptFailed.
func (s *Service) Begin(ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID, details BuyerDetails, idempotencyKey string) (BeginResult, error) {
	requestedAt, latencyStart := s.Now(), time.Now()
	h, err := s.HoldOfBuyer(ctx, event.Ref, buyer, id)
	if err != nil {
		return BeginResult{}, err
	}
	if h.State == holdfast.HoldSold {
		return s.soldResult(ctx, event, h)
	}
	defer event.CheckoutLatencies.Record(latencyStart)
	quote, err := s.Quote(ctx, event, h, details.PromoCode)
	result := BeginResult{Hold: h, Expires: requestedAt.Add(h.TimeLeft()), Quote: quote}
	request := client.PaymentRequest{IdempotencyKey: idempotencyKey, Event: event.Ref, Buyer: buyer, Hold: id, Amount: quote.Total,
		Promo: hashPromoCode(details.PromoCode), Contact: s.ContactID(event.Ref.ID, details.Mail)}
	// If the quote was refused, make sure that a retry of this request does not start an attempt later.
	if errors.As(err, new(*client.Refusal)) && idempotencyKey != "" {
		request.Amount = h.Amount // a refused quote may have no total, and the command needs an amount
		err = cmp.Or(s.consumeIdempotencyKey(ctx, request, invalidAttempt), err)
	}
	if err != nil {
		return result, err
	}
	if details.OnPromoAccepted != nil {
		details.OnPromoAccepted()
	}
	if err := s.prepareAttempt(ctx, event, &result, details, idempotencyKey); err != nil {
		return result, keyReuseAsAttemptFailed(err)
	}
	h = result.Hold
	if result.Quote.Total.AmountMinor == 0 {
		order, err := s.Client.Sell(ctx, client.SellRequest{IdempotencyKey: idempotencyKey, KeyOwner: buyer, Event: event.Ref, Hold: id,
			SaleKind: command.SoldFree, Amount: result.Quote.Total, Promo: request.Promo, Contact: request.Contact})
		result.Order = &order
		return result, keyReuseAsAttemptFailed(err)
	}
	if s.Payments == nil || !event.Spec().PaymentRules.Enabled() {
		return result, ErrUnavailable
	}
	request.Capture = s.Payments.ProviderInfo().Methods.CaptureMethod(quote.Total.Currency)
	beginNextAttempt := func() error {
		requestedAt := s.Now()
		result.Quote, request.Attempt = quote, result.Hold.Attempt+1
		result.Hold, err = s.Client.BeginPayment(ctx, request)
		result.Expires = requestedAt.Add(result.Hold.TimeLeft())
		return err
	}
	if h.State == holdfast.HoldHeld {
		if err := beginNextAttempt(); err != nil {
			return result, keyReuseAsAttemptFailed(err)
		}
	}
	result.ClientSecret, err = s.Payments.Create(ctx, s.CurrentAttempt(event, result.Hold).withQuote(h.Quote, request.Capture))
	// If the attempt was already in progress, this request has sent no BeginPayment, so its key is not recorded yet.
	if err == nil && h.State == holdfast.HoldPaying && idempotencyKey != "" {
		return result, s.consumeIdempotencyKey(ctx, request, h.Attempt)
	}
	if !errors.Is(err, ErrAttemptFailed) {
		return result, err
	}
	// The attempt failed, but the hold has not expired: begin another attempt. This does not extend the hold.
	if err := beginNextAttempt(); err != nil {
		return result, keyReuseAsAttemptFailed(err)
	}
	result.ClientSecret, err = s.Payments.Create(ctx, s.CurrentAttempt(event, result.Hold))
	return result, err
}

// soldResult returns the BeginResult for a hold that is already sold.
func (s *Service) soldResult(ctx context.Context, event *eventcache.Event, h client.Hold) (BeginResult, error) {
	order, err := s.Client.GetOrder(ctx, event.Ref, h.ID.Order())
	items := LineItems(event.Settings(), order.LineItems, order.Seats, order.Prices, order.Amount)
	return BeginResult{Hold: h, Quote: Quote{LineItems: items, Total: order.Amount}, Order: &order}, err
}

// prepareAttempt stores the buyer's details for a new attempt, and updates result. If an attempt is already in
// progress, that attempt keeps its amount and details. The exception is a promotion code that changes the total:
// prepareAttempt then cancels the attempt, so that a new one can begin.
func (s *Service) prepareAttempt(ctx context.Context, event *eventcache.Event, result *BeginResult, details BuyerDetails, idempotencyKey string) error {
	h := result.Hold
	totalChanged := h.State == holdfast.HoldPaying && result.Quote.Total != h.Amount
	replacesAttempt := totalChanged && hashPromoCode(details.PromoCode) != (holdfast.PromoCode{})
	if h.State != holdfast.HoldHeld && !replacesAttempt {
		if totalChanged {
			result.Quote = SingleLineQuote(h)
		}
		return nil
	}
	// Stop early if this request is a retry of one whose attempt has ended. The shard would refuse the commands below
	// anyway, but by then encryptDetails would have created an encryption key, and a hold can have only a few.
	ref := client.HoldRef{IdempotencyKey: idempotencyKey, Event: h.Event, Buyer: h.Buyer, Hold: h.ID}
	if h.Attempt > 0 {
		if keyUsed, err := s.Client.KeyUsed(ctx, command.KindBeginPayment, ref); err != nil || keyUsed {
			return cmp.Or(err, error(ErrAttemptFailed))
		}
	}
	// Check the details first, so that invalid input does not cancel the attempt in progress.
	encrypted, err := s.encryptDetails(ctx, event.Settings(), &h, details)
	if err == nil && replacesAttempt {
		result.Hold, err = s.Client.CancelPaymentBefore(ctx, command.KindBeginPayment, ref)
	}
	if err != nil || encrypted == nil {
		return err
	}
	if err := s.Client.PutPersonBefore(ctx, command.KindBeginPayment, ref, encrypted); !errors.Is(err, holdfast.CommandReused) {
		return err
	}
	return nil // a concurrent retry was faster; the caller's next command returns that retry's result
}

// invalidAttempt is an attempt number that the shard always refuses. The shard accepts only a hold's current or next
// number, which is at most AttemptsMax+1.
const invalidAttempt = holdfast.AttemptsMax + 2

// consumeIdempotencyKey is for a request that did not start an attempt. It makes the shard record the request's
// idempotency key anyway, so that a delayed retry cannot start an attempt that the buyer no longer wants.
//
// To do so, it sends a BeginPayment command that has no other effect. attempt must be the number of the attempt in
// progress, or invalidAttempt. The shard records the key even if it refuses the command.
func (s *Service) consumeIdempotencyKey(ctx context.Context, request client.PaymentRequest, attempt holdfast.Attempt) error {
	request.Attempt = attempt
	if _, err := s.Client.BeginPayment(ctx, request); !errors.As(err, new(*client.Refusal)) {
		return err
	}
	return nil
}

// keyReuseAsAttemptFailed converts holdfast.CommandReused to ErrAttemptFailed. Here CommandReused means that the
// request's idempotency key belongs to an earlier payment attempt, which has failed.
func keyReuseAsAttemptFailed(err error) error {
	if errors.Is(err, holdfast.CommandReused) {
		return ErrAttemptFailed
	}
	return err
}

// CurrentAttempt returns the current attempt to pay for a hold.
func (s *Service) CurrentAttempt(event *eventcache.Event, h client.Hold) Attempt {
	spec := event.Spec()
	return s.attemptOf(event, h, max(spec.Rules.WithDefaults().PayWindowMs, spec.PaymentRules.WithDefaults().AutoCaptureWindowMs))
}

// PayAgainAttempt returns the current attempt to pay for an unpaid order.
func (s *Service) PayAgainAttempt(event *eventcache.Event, h client.Hold) Attempt {
	return s.attemptOf(event, h, event.Spec().PaymentRules.WithDefaults().PayAgainMs)
}

// attemptOf returns the hold's current payment attempt. windowMs is the total time allowed for paying. EarliestStart is
// estimated from how much of that time has been used. It must not be later than the true start, so the grace period
// that a hold gets after its payment deadline is subtracted as a margin.
func (s *Service) attemptOf(event *eventcache.Event, h client.Hold, windowMs uint32) Attempt {
	elapsed := max(time.Duration(windowMs)*time.Millisecond-h.Remaining, 0)
	a := Attempt{Event: event.Ref, Hold: h.ID, Number: h.Attempt, Amount: h.Amount, EarliestStart: s.Now().Add(-elapsed - holdfast.PaymentGracePeriod)}
	if s.Payments != nil {
		provider := s.Payments.ProviderInfo()
		a.Methods, a.Mode = provider.Methods, provider.Mode()
	}
	return a
}

var errNotBegun = apierror.New(http.StatusConflict, "payment_not_begun", "no payment has begun for this hold; begin it at the checkout")

// Status returns the status of a hold's payment, and when the hold expires. If the buyer has paid, Status also creates
// the order.
func (s *Service) Status(ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID) (PaymentStatus, time.Time, error) {
	requestedAt := s.Now()
	// Try a cheap stale read first. If it shows a sale, it can be trusted, because sales are final.
	staleHold, err := s.Client.GetHold(ctx, event.Ref, id, client.AllowStale())
	var status PaymentStatus
	switch {
	case err != nil || staleHold.Buyer != buyer:
	case staleHold.State == holdfast.HoldSold:
		return PaymentStatus{State: PaymentSold}, time.Time{}, nil
	case staleHold.State == holdfast.HoldPaying && s.Payments != nil:
		if status, err = s.Payments.CheckStatus(ctx, s.CurrentAttempt(event, staleHold)); err != nil || status.State == PaymentSold {
			return status, time.Time{}, err
		}
	}
	// Any other answer needs an up-to-date read.
	h, err := s.HoldOfBuyer(ctx, event.Ref, buyer, id)
	expires := requestedAt.Add(h.TimeLeft())
	switch {
	case err != nil:
		return PaymentStatus{}, expires, err
	case h.State == holdfast.HoldSold:
		return PaymentStatus{State: PaymentSold}, expires, nil
	case h.State == holdfast.HoldHeld:
		return PaymentStatus{}, expires, errNotBegun
	case s.Payments == nil:
		return PaymentStatus{}, expires, ErrUnavailable
	case status.State != 0 && h.Attempt == staleHold.Attempt: // this attempt was checked above
		return status, expires, nil
	}
	status, err = s.Payments.CheckStatus(ctx, s.CurrentAttempt(event, h))
	return status, expires, err
}

// The functions below handle unpaid orders: orders whose payment was authorized but could not be captured. The buyer
// can pay again on the order's page until a deadline, after which the seats are released.

// HoldOfUnpaidOrder returns the hold from which an unpaid order was created. Paying again needs it, because payment
// attempts belong to holds.
func (s *Service) HoldOfUnpaidOrder(ctx context.Context, event *eventcache.Event, o client.Order) (client.Hold, error) {
	if o.State != holdfast.OrderUnpaid {
		return client.Hold{}, &client.Refusal{Op: "pay again", Outcome: holdfast.HoldAlreadySold}
	}
	if s.Payments == nil {
		return client.Hold{}, ErrUnavailable
	}
	return s.Client.GetHold(ctx, event.Ref, o.ID.Hold())
}

// PayAgain begins a new attempt to pay an unpaid order, or returns the one in progress.
func (s *Service) PayAgain(ctx context.Context, event *eventcache.Event, o client.Order, idempotencyKey string) (result BeginResult, err error) {
	requestedAt := s.Now()
	if result.Hold, err = s.HoldOfUnpaidOrder(ctx, event, o); err != nil {
		return result, err
	}
	request := client.PaymentRequest{IdempotencyKey: idempotencyKey, Event: event.Ref, Buyer: o.Buyer, Hold: result.Hold.ID,
		Amount: result.Hold.Amount, Contact: o.Contact, Capture: s.Payments.ProviderInfo().Methods.CaptureMethod(o.Amount.Currency)}
	result.ClientSecret, err = s.Payments.Create(ctx, s.PayAgainAttempt(event, result.Hold))
	if err == nil && idempotencyKey != "" {
		err = s.consumeIdempotencyKey(ctx, request, result.Hold.Attempt)
	} else if errors.Is(err, ErrAttemptFailed) {
		var q client.Quote
		if q, err = s.Client.Quote(ctx, event.Ref, result.Hold.ID, holdfast.PromoCode{}); err != nil {
			return result, err
		}
		requestedAt = s.Now()
		request.Attempt, request.Amount = result.Hold.Attempt+1, q.Total
		if result.Hold, err = s.Client.BeginPayment(ctx, request); err != nil {
			return result, keyReuseAsAttemptFailed(err)
		}
		result.ClientSecret, err = s.Payments.Create(ctx, s.PayAgainAttempt(event, result.Hold))
	}
	result.Expires, result.Quote = requestedAt.Add(result.Hold.Remaining), SingleLineQuote(result.Hold)
	return result, err
}

// PayAgainStatus returns the status of the new payment for an unpaid order, and when the order expires.
func (s *Service) PayAgainStatus(ctx context.Context, event *eventcache.Event, o client.Order) (PaymentStatus, time.Time, error) {
	if o.State == holdfast.OrderCapturing || o.State == holdfast.OrderPaid {
		return PaymentStatus{State: PaymentSold}, time.Time{}, nil
	}
	requestedAt := s.Now()
	h, err := s.HoldOfUnpaidOrder(ctx, event, o)
	if err != nil {
		return PaymentStatus{}, time.Time{}, err
	}
	status, err := s.Payments.CheckStatus(ctx, s.PayAgainAttempt(event, h))
	return status, requestedAt.Add(h.Remaining), err
}
