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
	Vault    *person.Vault // nil means names and mail addresses are not stored
	Now      func() time.Time
}

// BuyerDetails is the data that a buyer enters at the checkout.
type BuyerDetails struct {
	Mail, Name, PromoCode, Language string
	Answers                         map[string]string // answers to the organizer's questions, keyed by AnswerKey
	// OnPromoAccepted is optional. Begin calls it once the shard has accepted Promo, before it waits for the provider.
	OnPromoAccepted func()
}

// BeginResult is the result of starting a checkout. It holds either the ClientSecret that the browser needs in order to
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

// changeHold calls send, which sends a command of the given kind under an idempotency key. If the shard refuses it because
// a payment is under way, change cancels the payment and calls send again.
func (s *Service) changeHold(ctx context.Context, kind command.Kind, q client.HoldRef, send func(key string) error) error {
	if err := send(q.IdempotencyKey); !errors.Is(err, holdfast.HoldInPayment) {
		return err
	}
	// The first key would return the same refusal again.
	if q.IdempotencyKey != "" {
		q.IdempotencyKey += " after the payment"
	}
	// A repeated request must not cancel: the buyer may have begun another payment since.
	if _, err := s.Client.CancelPaymentBefore(ctx, kind, q); err != nil && !errors.Is(err, holdfast.CommandReused) {
		return err
	}
	return send(q.IdempotencyKey)
}

// Release gives back the seats of a hold. A payment under way is cancelled first. q.CommandID must be zero.
func (s *Service) Release(ctx context.Context, q client.HoldRef) error {
	return s.changeHold(ctx, command.KindRelease, q, func(key string) error {
		q.IdempotencyKey = key
		return s.Client.Release(ctx, q)
	})
}

// Swap exchanges the seats of a hold. A payment under way is cancelled first, because its amount is fixed. q.CommandID
// must be zero.
func (s *Service) Swap(ctx context.Context, q client.SwapRequest) (h client.Hold, err error) {
	ref := client.HoldRef{IdempotencyKey: q.IdempotencyKey, Event: q.Event, Buyer: q.Buyer, Hold: q.Hold}
	err = s.changeHold(ctx, command.KindSwap, ref, func(key string) (err error) {
		q.IdempotencyKey = key
		h, err = s.Client.Swap(ctx, q)
		return err
	})
	return h, err
}

// SetPriceTypes sets the price type, such as adult or child, of held seats. Any payment in progress is cancelled first,
// because its amount cannot change. q.CommandID must be zero.
func (s *Service) SetPriceTypes(ctx context.Context, q client.PriceTypesRequest) (client.Hold, error) {
	ref := client.HoldRef{IdempotencyKey: q.IdempotencyKey, Event: q.Event, Buyer: q.Buyer, Hold: q.Hold}
	err := s.changeHold(ctx, command.KindSetPriceTypes, ref, func(key string) error {
		q.IdempotencyKey = key
		_, err := s.Client.SetPriceTypes(ctx, q)
		return err
	})
	if err != nil {
		return client.Hold{}, err
	}
	return s.Client.GetHold(ctx, q.Event, q.Hold)
}

// Begin starts an attempt to pay for a hold. It records the amount due in the shard, and then creates the payment at
// the provider. If the total is zero, it sells the seats at once.
//
// If an attempt is already in progress, Begin returns that one, unless a promotion code changes the total. Calls with
// the same idempotency key start at most one attempt. If that attempt has failed, Begin returns ErrAttemptOver.
func (s *Service) Begin(ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID, details BuyerDetails, key string) (BeginResult, error) {
	requestedAt, began := s.Now(), time.Now()
	h, err := s.HoldOfBuyer(ctx, event.Ref, buyer, id)
	if err != nil {
		return BeginResult{}, err
	}
	if h.State == holdfast.HoldSold {
		return s.soldResult(ctx, event, h)
	}
	defer event.CheckoutLatencies.Record(began)
	quote, err := s.Quote(ctx, event, h, details.PromoCode)
	p := BeginResult{Hold: h, Expires: requestedAt.Add(h.TimeLeft()), Quote: quote}
	request := client.PaymentRequest{IdempotencyKey: key, Event: event.Ref, Buyer: buyer, Hold: id, Amount: quote.Total,
		Promo: hashPromoCode(details.PromoCode), Contact: s.ContactID(event.Ref.ID, details.Mail)}
	if errors.As(err, new(*client.Refusal)) && key != "" {
		request.Amount = h.Amount // a refused quote may have no total, and the command needs an amount
		err = cmp.Or(s.consumeIdempotencyKey(ctx, request, invalidAttempt), err)
	}
	if err != nil {
		return p, err
	}
	if details.OnPromoAccepted != nil {
		details.OnPromoAccepted()
	}
	if err := s.prepareAttempt(ctx, event, &p, details, key); err != nil {
		return p, keyReuseAsAttemptFailed(err)
	}
	h = p.Hold
	if p.Quote.Total.AmountMinor == 0 {
		order, err := s.Client.Sell(ctx, client.SellRequest{IdempotencyKey: key, KeyOwner: buyer, Event: event.Ref, Hold: id,
			SaleKind: command.SoldFree, Amount: p.Quote.Total, Promo: request.Promo, Contact: request.Contact})
		p.Order = &order
		return p, keyReuseAsAttemptFailed(err)
	}
	if s.Payments == nil || !event.Spec().PaymentRules.Enabled() {
		return p, ErrUnavailable
	}
	request.Capture = s.Payments.ProviderInfo().Methods.CaptureMethod(quote.Total.Currency)
	begin := func() error {
		requestedAt := s.Now()
		p.Quote, request.Attempt = quote, p.Hold.Attempt+1
		p.Hold, err = s.Client.BeginPayment(ctx, request)
		p.Expires = requestedAt.Add(p.Hold.TimeLeft())
		return err
	}
	if h.State == holdfast.HoldHeld {
		if err := begin(); err != nil {
			return p, keyReuseAsAttemptFailed(err)
		}
	}
	p.ClientSecret, err = s.Payments.Create(ctx, s.CurrentAttempt(event, p.Hold).withQuote(h.Quote, request.Capture))
	if err == nil && h.State == holdfast.HoldPaying && key != "" {
		return p, s.consumeIdempotencyKey(ctx, request, h.Attempt)
	}
	if !errors.Is(err, ErrAttemptFailed) {
		return p, err
	}
	// The attempt failed, but the hold has not expired: begin another attempt. This does not extend the hold.
	if err := begin(); err != nil {
		return p, keyReuseAsAttemptFailed(err)
	}
	p.ClientSecret, err = s.Payments.Create(ctx, s.CurrentAttempt(event, p.Hold))
	return p, err
}

// soldResult returns the Payment of a hold that is sold.
func (s *Service) soldResult(ctx context.Context, event *eventcache.Event, h client.Hold) (BeginResult, error) {
	order, err := s.Client.GetOrder(ctx, event.Ref, h.ID.Order())
	items := LineItems(event.Settings(), order.LineItems, order.Seats, order.Prices, order.Amount)
	return BeginResult{Hold: h, Quote: Quote{LineItems: items, Total: order.Amount}, Order: &order}, err
}

// prepareAttempt stores the buyer's details before a new attempt, and updates p. If an attempt is in progress, it keeps its
// amount and details, unless a promotion code changes the total: then prepare cancels it.
func (s *Service) prepareAttempt(ctx context.Context, event *eventcache.Event, p *BeginResult, details BuyerDetails, key string) error {
	h := p.Hold
	otherTotal := h.State == holdfast.HoldPaying && p.Quote.Total != h.Amount
	replaces := otherTotal && hashPromoCode(details.PromoCode) != (holdfast.PromoCode{})
	if h.State != holdfast.HoldHeld && !replaces {
		if otherTotal {
			p.Quote = SingleLineQuote(h)
		}
		return nil
	}
	// The commands below check the key themselves. But encrypting uses up one of the hold's few encryption keys, so a
	// late repetition must stop before that.
	ref := client.HoldRef{IdempotencyKey: key, Event: h.Event, Buyer: h.Buyer, Hold: h.ID}
	if h.Attempt > 0 {
		if repeated, err := s.Client.KeyUsed(ctx, command.KindBeginPayment, ref); err != nil || repeated {
			return cmp.Or(err, error(ErrAttemptFailed))
		}
	}
	// Check the details first, so that a request with a mistake cancels nothing.
	blob, err := s.encryptDetails(ctx, event.Settings(), &h, details)
	if err == nil && replaces {
		p.Hold, err = s.Client.CancelPaymentBefore(ctx, command.KindBeginPayment, ref)
	}
	if err != nil || blob == nil {
		return err
	}
	if err := s.Client.PutPersonBefore(ctx, command.KindBeginPayment, ref, blob); !errors.Is(err, holdfast.CommandReused) {
		return err
	}
	return nil // another copy of the request was faster; the next command gets its answer
}

// invalidAttempt is an attempt number that the shard always refuses: it is neither the current nor the next one of any hold.
const invalidAttempt = holdfast.AttemptsMax + 2

// consumeIdempotencyKey stores the key of a request that begins no attempt, so that a repetition cannot begin one either. Pass the
// number of the current attempt, or noAttempt. The command then changes nothing, and a refusal stores the key too.
func (s *Service) consumeIdempotencyKey(ctx context.Context, q client.PaymentRequest, current holdfast.Attempt) error {
	q.Attempt = current
	if _, err := s.Client.BeginPayment(ctx, q); !errors.As(err, new(*client.Refusal)) {
		return err
	}
	return nil
}

// keyReuseAsAttemptFailed converts holdfast.CommandReused to ErrAttemptOver. Here CommandReused means that the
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

// attemptOf returns the hold's current payment attempt. windowMs is the total time allowed for paying, from which the
// attempt's start time (Since) is estimated. Since must not be later than the true start, so holdfast.PaymentGracePeriod is
// subtracted as a margin.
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

// Status returns the status of a hold's payment, and when the hold expires.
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
	case status.State != 0 && h.Attempt == staleHold.Attempt:
		return status, expires, nil
	}
	status, err = s.Payments.CheckStatus(ctx, s.CurrentAttempt(event, h))
	return status, expires, err
}

// The functions below handle unpaid orders: orders whose payment was authorized but could not be captured. The buyer
// can pay again on the order's page until a deadline, after which the seats are released.

// HoldOfUnpaidOrder returns the hold from which an unpaid order was created. Paying again needs it, because payment attempts
// belong to holds.
func (s *Service) HoldOfUnpaidOrder(ctx context.Context, event *eventcache.Event, o client.Order) (client.Hold, error) {
	if o.State != holdfast.OrderUnpaid {
		return client.Hold{}, &client.Refusal{Op: "pay again", Outcome: holdfast.HoldAlreadySold}
	}
	if s.Payments == nil {
		return client.Hold{}, ErrUnavailable
	}
	return s.Client.GetHold(ctx, event.Ref, o.ID.Hold())
}

// PayAgain begins a new attempt to pay an unpaid order, or returns the one in progress. key is the request's
// idempotency key.
func (s *Service) PayAgain(ctx context.Context, event *eventcache.Event, o client.Order, key string) (p BeginResult, err error) {
	requestedAt := s.Now()
	if p.Hold, err = s.HoldOfUnpaidOrder(ctx, event, o); err != nil {
		return p, err
	}
	request := client.PaymentRequest{IdempotencyKey: key, Event: event.Ref, Buyer: o.Buyer, Hold: p.Hold.ID,
		Amount: p.Hold.Amount, Contact: o.Contact, Capture: s.Payments.ProviderInfo().Methods.CaptureMethod(o.Amount.Currency)}
	p.ClientSecret, err = s.Payments.Create(ctx, s.PayAgainAttempt(event, p.Hold))
	if err == nil && key != "" {
		err = s.consumeIdempotencyKey(ctx, request, p.Hold.Attempt)
	} else if errors.Is(err, ErrAttemptFailed) {
		var q client.Quote
		if q, err = s.Client.Quote(ctx, event.Ref, p.Hold.ID, holdfast.PromoCode{}); err != nil {
			return p, err
		}
		requestedAt = s.Now()
		request.Attempt, request.Amount = p.Hold.Attempt+1, q.Total
		if p.Hold, err = s.Client.BeginPayment(ctx, request); err != nil {
			return p, keyReuseAsAttemptFailed(err)
		}
		p.ClientSecret, err = s.Payments.Create(ctx, s.PayAgainAttempt(event, p.Hold))
	}
	p.Expires, p.Quote = requestedAt.Add(p.Hold.Remaining), SingleLineQuote(p.Hold)
	return p, err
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
