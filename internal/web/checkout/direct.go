package checkout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// DirectPayments implements Payments by calling the payment provider directly, with its secret key. It shares the
// provider's rate limits with the paymentworker.Worker that captures and refunds payments in the background.
type DirectPayments struct {
	client   *client.Client
	provider payment.Provider
	worker   *paymentworker.Worker
	info     ProviderInfo
	log      *slog.Logger
	// refs has the provider's payment id for each attempt, which saves a call to the provider on every status poll.
	refs cache.Cache[attemptKey, payment.Ref]
}

// NewDirectPayments returns a DirectPayments. info holds the provider settings that are sent to browsers.
func NewDirectPayments(c *client.Client, p payment.Provider, w *paymentworker.Worker, info ProviderInfo) *DirectPayments {
	info.TestMode = p.Mode() != holdfast.ModeLive
	s := &DirectPayments{client: c, provider: p, worker: w, info: info, log: w.Logger()}
	s.refs.Max = refsMax
	if info.Methods.DependOnCountry() {
		w.AskForCountry()
	}
	return s
}

// Stats returns the counters of the background worker.
func (s *DirectPayments) Stats() *paymentworker.Stats { return s.worker.Stats() }

// ProviderInfo returns what browsers need to know about the provider.
func (s *DirectPayments) ProviderInfo() ProviderInfo {
	info := s.info
	info.Country = s.worker.Country()
	info.PaymentsPerSecond = s.worker.PaymentsPerSecond()
	info.AdmissionRate = s.worker.AdmissionRate()
	info.RequestsPerSecond = s.worker.RequestsPerSecond()
	return info
}

// GetOrCreate creates the provider's payment for an attempt, or finds the existing one.
//
// If this process has just started the attempt, GetOrCreate stores the payment's id in the shard only under low rate
// limits, where that saves other frontends two calls to the provider. The id cannot get lost, because the provider
// returns the same payment if it is asked to create it again.
func (s *DirectPayments) GetOrCreate(ctx context.Context, a Attempt) (Form, error) {
	p, _, err := s.createAtProvider(ctx, a)
	if err != nil {
		return Form{}, buyerError(err)
	}
	ref := client.AttemptRef{Event: a.Event, Hold: a.Hold, Attempt: a.Number, Payment: string(p.Ref)}
	if p.Status == payment.StatusCancelled {
		if err := s.client.ReportPaymentFailure(ctx, ref); err != nil {
			return Form{}, err
		}
		return Form{}, ErrAttemptFailed
	}
	// Without a quote, the attempt may come from another frontend and must be verified. AttachPayment fails if the
	// shard knows no such attempt; otherwise it stores the payment's id there.
	if a.quote == nil {
		if err := s.client.AttachPayment(ctx, ref); err != nil {
			return Form{}, err
		}
	} else if s.worker.CallsAreScarce() {
		attach := &command.AttachPayment{Hold: a.Hold, Attempt: a.Number, Payment: ref.Payment}
		conn.Of(s.client).SendInBackground(a.Event, attach, optionalTimeout)
	}
	s.refs.Set(attemptKey{a.Hold, a.Number}, p.Ref, refsKeepFor)
	return Form{ClientSecret: p.ClientSecret.Reveal(), Methods: p.Methods}, nil
}

// optionalTimeout limits a request to the shard that only saves calls to the provider.
const optionalTimeout = time.Second

// createAtProvider creates the provider's payment for an attempt. The idempotency key is derived from the attempt, so a
// repeated call returns the same payment.
func (s *DirectPayments) createAtProvider(
	ctx context.Context, a Attempt,
) (payment.Payment, holdfast.ClusterIdentity, error) {
	quote, err := s.quoteOf(ctx, a)
	if err != nil {
		return payment.Payment{}, holdfast.ClusterIdentity{}, err
	}
	if err := s.checkAccount(ctx, a.Event, quote); err != nil {
		return payment.Payment{}, quote.ClusterIdentity, err
	}
	if a.Mode != 0 && a.Mode != s.provider.Mode() {
		s.log.ErrorContext(ctx,
			"a frontend has a publishable key of another mode than the secret key, live or test; buyers cannot pay there",
			"publishable_key_mode", a.Mode.String(), "key_mode", s.provider.Mode().String())
		return payment.Payment{}, quote.ClusterIdentity, ErrUnavailable
	}
	var p payment.Payment
	err = s.worker.CallProvider(ctx, payment.PriorityCreate, "create", func(ctx context.Context) (err error) {
		p, err = s.provider.Create(ctx, payment.CreateRequest{
			Key: payment.Key{
				Cluster:      quote.Cluster,
				RestoreEpoch: quote.RestoreEpoch,
				Event:        a.Event.ID,
				Hold:         a.Hold,
				Attempt:      a.Number,
			},
			Amount:        a.Amount,
			CaptureMethod: quote.CaptureMethod,
			Methods:       a.Methods,
			FirstSentAt:   a.EarliestStart,
		})
		return err
	})
	if quote.CaptureMethod == 0 && payment.KindOf(err) == payment.IdempotencyConflict {
		err = ErrAttemptFailed // the shard deletes an attempt once its payment is cancelled
	}
	if errors.Is(err, payment.ErrKeysUsedUp) {
		err = ErrAttemptFailed
	}
	return p, quote.ClusterIdentity, err
}

// checkAccount returns ErrUnavailable if the quote names another account or mode than that of the provider's key.
func (s *DirectPayments) checkAccount(ctx context.Context, event holdfast.EventRef, quote holdfast.Quote) error {
	if account, mode := s.worker.Account(); account != "" && quote.Mode != 0 &&
		(quote.Mode != mode || quote.Account != account) {
		// The event uses a different provider account or mode (live or test) than this frontend. The shard would reject
		// the payment, so fail before the buyer is asked for a card.
		s.log.ErrorContext(ctx,
			"the event takes payments with another account or mode than this frontend's key; buyers cannot pay for it here",
			"event", event.Name, "event_mode", quote.Mode.String(), "event_account", quote.Account, "key_mode",
			mode.String(), "key_account", account)
		return ErrUnavailable
	}
	return nil
}

// quoteOf returns the account and the capture method with which the payment attempt began. It reads them from the shard if
// necessary. It names the attempt, because the hold may have been sold, or have ended, since the caller read it.
func (s *DirectPayments) quoteOf(ctx context.Context, a Attempt) (holdfast.Quote, error) {
	if a.quote != nil {
		return *a.quote, nil
	}
	return conn.Ask(ctx, s.client, a.Event, query.Quote, query.QuoteRequest{Hold: a.Hold, Attempt: a.Number})
}

// findRef returns the provider's id for an attempt's payment, and the identity of this cluster. If the id is neither
// cached nor in the shard, it asks the provider to create the payment again, which returns the existing one.
func (s *DirectPayments) findRef(ctx context.Context, a Attempt) (payment.Ref, holdfast.ClusterIdentity, error) {
	key := attemptKey{a.Hold, a.Number}
	ref, ok := s.refs.Get(key)
	if !ok && a.stored != nil {
		ref = *a.stored
		ok = ref != ""
	} else if !ok && s.worker.CallsAreScarce() {
		readCtx, cancel := context.WithTimeout(ctx, optionalTimeout)
		h, err := s.client.GetHold(readCtx, a.Event, a.Hold)
		cancel()
		ref = payment.Ref(h.Payment)
		ok = err == nil && h.Attempt == a.Number && h.Payment != ""
	}
	if ok {
		event, err := s.client.Locate(ctx, a.Event)
		if err != nil {
			return "", holdfast.ClusterIdentity{}, err
		}
		cluster, err := s.worker.ClusterIdentity(ctx, event.Shard)
		return ref, cluster, err
	}
	p, cluster, err := s.createAtProvider(ctx, a)
	if err == nil {
		s.refs.Set(key, p.Ref, refsKeepFor)
	}
	return p.Ref, cluster, err
}

// CheckStatus reads the payment from the provider and records its status in the shard.
func (s *DirectPayments) CheckStatus(ctx context.Context, a Attempt) (PaymentStatus, error) {
	ref, cluster, err := s.findRef(ctx, a)
	if errors.Is(err, ErrAttemptFailed) {
		return PaymentStatus{State: PaymentFailed}, nil
	}
	if err != nil {
		return PaymentStatus{}, buyerError(err)
	}
	result, err := s.worker.CheckStatus(ctx, ref, cluster)
	switch {
	case err != nil:
		return PaymentStatus{}, buyerError(err)
	case result.Order != nil:
		return PaymentStatus{State: PaymentSold}, nil
	case result.Pending:
		status := PaymentStatus{State: PaymentPending}
		if p := result.Payment; p.Status == payment.StatusOpen && p.LastFailure.Code != "" {
			status.DeclineCode = cmp.Or(p.LastFailure.DeclineCode, p.LastFailure.Code)
		}
		return status, nil
	}
	return PaymentStatus{State: PaymentFailed}, nil
}

// HandleWebhook handles a webhook of the provider.
func (s *DirectPayments) HandleWebhook(ctx context.Context, body []byte, signature string) error {
	return buyerError(s.worker.HandleWebhook(ctx, body, signature))
}

// attemptKey names a payment attempt in DirectPayments.refs.
type attemptKey struct {
	hold    holdfast.HoldID
	attempt holdfast.Attempt
}

// The limits of DirectPayments.refs.
const (
	refsMax     = 1 << 16
	refsKeepFor = 10 * time.Minute
)

// buyerError translates a provider's error into an error for buyers. It returns other errors unchanged.
// docs/operating/providers.md lists the same cases.
func buyerError(err error) error {
	failure, ok := errors.AsType[*payment.Error](err)
	if !ok {
		return err
	}
	e := &apierror.Error{
		Status:     http.StatusServiceUnavailable,
		Code:       "payment_" + failure.Kind.String(),
		Subcode:    "provider_silent",
		RetryAfter: 2 * time.Second,
		Message:    "the payment provider does not answer; if anything was charged it is refunded, and your seats stay held: try again",
	}
	switch failure.Kind {
	case payment.Declined:
		e = apierror.New(http.StatusPaymentRequired, "payment_declined",
			"the payment was declined; nothing was charged: try another card")
	case payment.RateLimited, payment.Busy:
		e.Subcode = "provider_busy"
		e.Message = "many people are paying right now; nothing was charged, and your seats stay held: try again"
		e.RetryAfter = max(failure.RetryAfter, time.Second)
	case payment.WrongAccount:
		// Report a temporary failure: this frontend's API keys for the provider are wrong, but a retry may reach a
		// frontend with valid keys.
		e = ErrUnavailable
	case payment.Invalid, payment.IdempotencyConflict, payment.NotFound, payment.WrongState:
		e = apierror.New(http.StatusBadGateway, e.Code,
			"the payment provider does not accept this order, and another try will not change that; "+
				"if anything was charged it is refunded, and your seats stay held until the hold expires: contact the organizer").WithSubcode("provider_refuses")
	case payment.Forged:
		e = apierror.New(http.StatusBadRequest, "payment_forged", "the signature is wrong")
	}
	return fmt.Errorf("%w: %w", e, err)
}
