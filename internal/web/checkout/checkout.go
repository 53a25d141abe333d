package checkout

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// Service takes payment for held seats and turns the holds into orders. It is safe for concurrent use.
type Service struct {
	Client   *client.Client
	Events   *eventcache.Cache // has the other dates of a basket
	Accounts *Accounts         // an event whose account it lacks can sell only free orders
	Vault    *person.Vault     // encrypts buyers' names and email addresses; nil means they are not stored
	Now      func() time.Time

	newHolds cache.Cache[holdfast.HoldID, holdfast.BuyerID] // see ExpectCheckout
	begun    cache.Cache[holdfast.HoldID, *begunAttempt]    // see begun.go
	setUp    sync.Once

	voucherShops cache.Cache[voucherShopKey, bool] // see HasVoucherShop
}

// ExpectCheckout notes a hold that this frontend has just granted. If its first checkout comes here too, the buyer's key is stored
// while the hold is read. For any other hold that must wait, or a stranger could use up the few keys that a hold may have.
func (s *Service) ExpectCheckout(h *holdfast.Hold) {
	s.limitCaches()
	if s.Vault != nil && !h.Repeated {
		s.newHolds.Set(h.ID, h.Buyer, h.Remaining)
	}
}

// readAndPrepare is HoldOfBuyer for a checkout. Meanwhile it stores a key for the buyer's details if it may; key is nil otherwise.
func (s *Service) readAndPrepare(ctx context.Context, event holdfast.EventRef, buyer holdfast.BuyerID,
	id holdfast.HoldID) (hold holdfast.Hold, key *holdfast.PersonKey, err error) {
	read := func() (err error) {
		hold, err = s.HoldOfBuyer(ctx, event, buyer, id)
		return err
	}
	if owner, isNew := s.newHolds.Get(id); !isNew || owner != buyer {
		err = read()
		return hold, nil, err
	}
	s.newHolds.Set(id, buyer, 0)
	err = parallel.Do(read, func() error {
		stored, err := s.Vault.NewKey(ctx, person.Record{Event: event.ID, Hold: id})
		if err == nil {
			key = &stored
		} else if errors.Is(err, holdfast.Denied) { // the request may need no key
			return nil
		}
		return err
	})
	return hold, key, err
}

// expectProviderCall asks for the permit of the next call to the provider now, so that it arrives with the hold.
func (s *Service) expectProviderCall(event *eventcache.Event, class payment.PriorityClass) {
	if direct, ok := withoutLimits(s.Accounts.For(event)).(*DirectPayments); ok && event.Spec().PaymentRules.Enabled() {
		direct.worker.ExpectCall(class)
	}
}

// BuyerDetails is the data that a buyer enters at the checkout.
type BuyerDetails struct {
	Email                     email.Address
	Name, PromoCode, Language string
	Answers                   map[string]string // answers to the organizer's questions, keyed by AnswerKey
	Billing                   person.Billing
	Campaign                  person.Campaign
	// Translate returns the label of a question as the buyer has read it. It may be nil if there are no answers.
	Translate func(string) string
	// IsEmailConfirmed says that the buyer is signed in with Email, so that a consent to marketing needs no confirmation.
	IsEmailConfirmed bool

	// Seats and TotalMinor are what the buyer was shown. If one is set and the hold now has another, Begin returns
	// ErrHoldChanged. The total may be lower because of PromoCode.
	Seats      []holdfast.SeatIndex
	TotalMinor *int64

	// OnPromoAccepted is an optional callback, which Begin calls if PromoCode is right or empty. The frontend allows
	// only a few wrong guesses, and counts each code as one until this callback runs.
	OnPromoAccepted func()

	Traits holdfast.Traits // without the card, which the payment provider tells later
	// AllowFreeOrder is an optional callback, which Begin calls if the order costs nothing. Its error refuses the order.
	AllowFreeOrder func() error
}

// BeginResult is the result of starting a checkout. It has either the Form that the browser needs in order to
// pay, or the completed Order if there is nothing to pay.
type BeginResult struct {
	Hold    holdfast.Hold
	Expires time.Time // when the hold expires
	Quote   ordersummary.Bill
	Form
	Order *holdfast.Order // set only if nothing is left to pay
}

// HoldOfBuyer reads a hold. If it belongs to another buyer, the error is holdfast.HoldNotYours.
func (s *Service) HoldOfBuyer(
	ctx context.Context, event holdfast.EventRef, buyer holdfast.BuyerID, id holdfast.HoldID,
) (holdfast.Hold, error) {
	h, err := s.Client.GetHold(ctx, event, id)
	if err == nil && h.Buyer != buyer {
		return holdfast.Hold{}, &holdfast.Refusal{Op: "get hold", Outcome: holdfast.HoldNotYours}
	}
	return h, err
}

// Begin starts an attempt to pay for a hold. It records the amount due in the shard, and then creates the payment at
// the provider. If the total is zero, it sells the seats at once. If an attempt is already in progress, Begin returns
// that one, unless a promotion code changes the total, or the email address is another.
//
// A duplicate of a request can arrive minutes after the original. By then the buyer may have cancelled the payment, so
// the duplicate must not start a new one. Begin recognises it by its idempotency key: see retries.go.
func (s *Service) Begin(
	ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID, details BuyerDetails,
	idempotencyKey string,
) (BeginResult, error) {
	requestedAt := s.Now()
	latencyStart := time.Now() // real time, even if a test has replaced s.Now
	s.expectProviderCall(event, payment.PriorityCreate)
	hold, key, err := s.readAndPrepare(ctx, event.Ref, buyer, id)
	if err != nil {
		return BeginResult{}, err
	}
	if hold.State == holdfast.HoldSold {
		return s.soldResult(ctx, event, hold)
	}
	defer event.Room().CheckoutLatencies.Record(latencyStart)
	p := purchase{Service: s, event: event, payments: s.Accounts.For(event), details: details, key: key}
	p.result = BeginResult{Hold: hold, Expires: requestedAt.Add(hold.TimeLeft())}
	p.request = client.PaymentRequest{IdempotencyKey: idempotencyKey, Event: event.Ref, Buyer: buyer, Hold: id,
		Promo: hashPromoCode(details.PromoCode), Traits: details.Traits}
	p.request.EmailHash = s.EmailHash(event.Spec().Organization, details.Email) // lets the buyer find the order later
	err = p.begin(ctx)
	return p.result, explainReusedKey(err)
}

// soldResult returns the BeginResult for a hold that is already sold.
func (s *Service) soldResult(ctx context.Context, event *eventcache.Event, hold holdfast.Hold) (BeginResult, error) {
	order, err := s.Client.GetOrder(ctx, event.Ref, hold.ID.Order())
	result := BeginResult{Hold: hold, Order: &order}
	result.Quote = billOf(event, order.Tickets, order.OrderFee, order.DonatedMinor, order.Amount)
	if slices.ContainsFunc(order.Links, func(link holdfast.OrderLink) bool { return link.SoldTogether }) {
		result.Quote, err = s.billOfSoldBasket(ctx, event, order.ID)
	}
	return result, err
}

// purchase holds the working state while Service.Begin starts one checkout.
type purchase struct {
	*Service
	event    *eventcache.Event
	payments Payments // of the event's account; may be nil
	details  BuyerDetails
	key      *holdfast.PersonKey   // stored for the details; nil if there is none yet
	newQuote ordersummary.Bill     // what a new attempt would cost
	request  client.PaymentRequest // the command that starts a new attempt
	result   BeginResult           // updated by each step
}

func (p *purchase) begin(ctx context.Context) (err error) {
	if basket := p.result.Hold.Basket; len(basket) > 0 && basket[0].Hold != p.result.Hold.ID {
		return &holdfast.Refusal{Op: "checkout", Outcome: holdfast.HoldInBasket}
	}
	p.newQuote, err = p.Quote(ctx, p.event, p.result.Hold, p.details.PromoCode)
	p.result.Quote = p.newQuote
	p.request.Amount = p.newQuote.Total
	if err != nil {
		// For example, the promotion code is used up. It may become available again when another buyer's hold expires,
		// and a late duplicate of this request would then start a payment. So record the failure in the shard.
		return p.failAndBlockDuplicates(ctx, err)
	}
	if p.details.OnPromoAccepted != nil {
		p.details.OnPromoAccepted()
	}
	if !p.isAsShown() {
		return ErrHoldChanged
	}
	if p.needsNewAttempt() {
		if p.newQuote.Total.AmountMinor+p.newQuote.VouchersMinor() == 0 && p.details.AllowFreeOrder != nil {
			if err := p.details.AllowFreeOrder(); err != nil {
				return err
			}
		}
		if err := p.checkAccount(ctx); err != nil {
			return err
		}
		if err := p.prepareNewAttempt(ctx); err != nil {
			return err
		}
	} else if hold := p.result.Hold; hold.Amount != p.newQuote.Total {
		// The attempt in progress keeps its amount: no promotion code was entered, or it is too late for a new attempt.
		if p.result.Quote, err = p.AmountDueOf(ctx, p.event, hold); err != nil {
			return err
		}
	}
	if p.result.Quote.Total.AmountMinor == 0 {
		return p.sellWithoutCharge(ctx)
	}
	return p.startPayment(ctx)
}

// ErrHoldChanged refuses a payment for other seats or another total than the buyer has seen, as in an old tab.
var ErrHoldChanged = apierror.New(http.StatusConflict, "hold_changed",
	"the hold has other seats or another total than the request says; nothing was charged: read it again")

func (p *purchase) isAsShown() bool {
	shown := &p.details
	if shown.Seats != nil && !slices.Equal(slices.Sorted(slices.Values(shown.Seats)), slices.Sorted(slices.Values(p.result.Hold.Seats))) {
		return false
	}
	due := p.newQuote.Total.AmountMinor
	if !p.needsNewAttempt() {
		due = p.result.Hold.Amount.AmountMinor
	}
	return shown.TotalMinor == nil || due == *shown.TotalMinor || due < *shown.TotalMinor && shown.PromoCode != ""
}

// needsNewAttempt reports whether a new payment attempt must be started: none is in progress, a promotion code has
// changed the total of the current attempt, or the buyer has corrected its email address.
func (p *purchase) needsNewAttempt() bool {
	hold := p.result.Hold
	promoChangesTotal := p.request.Promo != holdfast.PromoCode{} && p.newQuote.Total != hold.Amount
	addressChanges := hold.PaymentEmailHash != holdfast.EmailHash{} && hold.PaymentEmailHash != p.request.EmailHash
	return hold.State == holdfast.HoldHeld || hold.State == holdfast.HoldPaying && (promoChangesTotal || addressChanges)
}

// checkAccount refuses an attempt that this frontend's key cannot serve, before it begins: the organizer cannot correct
// the event's account while an attempt is open. A frontend without the key does not know its account.
func (p *purchase) checkAccount(ctx context.Context) error {
	direct, ok := withoutLimits(p.payments).(*DirectPayments)
	if quote := p.result.Hold.Quote; ok && quote != nil && p.newQuote.Total.AmountMinor > 0 {
		return direct.checkAccount(ctx, p.event.Ref, *quote)
	}
	return nil
}

// prepareNewAttempt cancels the payment attempt in progress, if there is one, and encrypts the buyer's details. The
// command that starts the attempt, or sells a free order, then stores them.
func (p *purchase) prepareNewAttempt(ctx context.Context) (err error) {
	// If this request is a retry, and the payment attempt of the original request has failed, stop before doing any
	// work.
	if err := p.checkNotAlreadyFailed(ctx); err != nil {
		return err
	}
	// Encrypting the buyer's details also validates them. Do this first, so that invalid input does not cancel the
	// payment attempt in progress.
	p.request.Person, err = p.encryptDetails(ctx, p.event, &p.result.Hold, p.details, p.key)
	if err != nil || p.result.Hold.State != holdfast.HoldPaying {
		return err
	}
	return p.cancelAttempt(ctx)
}

// sellWithoutCharge turns a hold whose total is zero into an order.
func (p *purchase) sellWithoutCharge(ctx context.Context) error {
	r := &p.request
	// The sale shares its idempotency key with BeginPayment, so that a duplicate of this request cannot start a
	// payment.
	order, err := p.Client.Sell(ctx, client.SellRequest{IdempotencyKey: r.IdempotencyKey, IdempotencyScope: r.Buyer,
		Event: r.Event, Hold: r.Hold, SaleKind: holdfast.SoldWithoutCharge, Amount: p.result.Quote.Total,
		Promo: r.Promo, EmailHash: r.EmailHash, Person: r.Person, Traits: r.Traits})
	p.result.Order = &order
	return err
}

// startPayment makes sure that the hold has an open payment, and gets the secret that the browser needs to pay it.
func (p *purchase) startPayment(ctx context.Context) (err error) {
	if p.payments == nil || !p.event.Spec().PaymentRules.Enabled() {
		return ErrUnavailable
	}
	p.request.CaptureMethod = CaptureMethodOf(&p.newQuote, p.payments.ProviderInfo(), p.event)
	if p.result.Hold.State == holdfast.HoldHeld {
		err = p.startAttempt(ctx)
	} else {
		err = p.resumeAttempt(ctx)
	}
	if errors.Is(err, ErrAttemptFailed) {
		// The provider has cancelled that payment, but the buyer still has the seats.
		return p.startAttempt(ctx)
	}
	return err
}

// startAttempt records the hold's next attempt in the shard, and creates its payment at the provider.
func (p *purchase) startAttempt(ctx context.Context) (err error) {
	requestedAt := p.Now()
	hold := p.result.Hold
	p.result.Quote = p.newQuote
	p.request.Attempt = hold.Attempt + 1
	p.result.Hold, err = p.Client.BeginPayment(ctx, p.request)
	p.result.Expires = requestedAt.Add(p.result.Hold.TimeLeft())
	if err != nil {
		return err
	}
	p.result.Form, err = p.createPayment(ctx, hold)
	return err
}

// resumeAttempt fetches the client secret of the attempt that is already in progress.
func (p *purchase) resumeAttempt(ctx context.Context) (err error) {
	hold := p.result.Hold
	p.result.Form, err = p.payments.GetOrCreate(ctx, p.CurrentAttempt(p.event, hold))
	if err != nil {
		return err
	}
	if hold.State == holdfast.HoldClosing || hold.State == holdfast.HoldCancelling {
		return nil // the hold is past its payment deadline and accepts no new attempts, so duplicates are harmless
	}
	// This request sends no BeginPayment, so the shard would otherwise not recognise its duplicates.
	return p.recordIdempotencyKey(ctx, p.request, hold.Attempt)
}

var errNotBegun = apierror.New(http.StatusConflict, "payment_not_begun",
	"no payment has begun for this hold; begin it at the checkout")

// Status returns the status of a hold's payment, and when the hold expires. If the buyer has paid, Status also creates
// the order.
func (s *Service) Status(
	ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID,
) (PaymentStatus, time.Time, error) {
	if s.isSoldAtFirstTry(ctx, event, buyer, id) {
		return PaymentStatus{State: PaymentSold}, s.Now(), nil
	}
	s.expectProviderCall(event, payment.PriorityFetch)
	h, err := s.HoldOfBuyer(ctx, event.Ref, buyer, id)
	if err != nil {
		return PaymentStatus{}, s.Now(), err
	}
	return s.StatusOf(ctx, event, h)
}

// StatusOf is Status for a hold that the caller has just read, and may see. The hold may have been sold since.
func (s *Service) StatusOf(ctx context.Context, event *eventcache.Event, h holdfast.Hold) (PaymentStatus, time.Time, error) {
	expires := s.Now().Add(h.TimeLeft())
	payments := s.Accounts.For(event)
	switch {
	case h.State == holdfast.HoldSold:
		return PaymentStatus{State: PaymentSold}, expires, nil
	case h.PaymentRefusal != 0:
		return PaymentStatus{State: PaymentFailed, Refusal: h.PaymentRefusal}, expires, nil
	case h.State == holdfast.HoldHeld:
		return PaymentStatus{}, expires, errNotBegun
	case payments == nil:
		return PaymentStatus{}, expires, ErrUnavailable
	}
	attempt := s.CurrentAttempt(event, h)
	attempt.stored = new(payment.Ref(h.Payment))
	status, err := s.checkAttempt(ctx, payments, attempt)
	return status, expires, err
}

// checkAttempt is Payments.CheckStatus, but also says why the shard has voided a payment. A webhook may have been first to
// report it, so only the hold knows.
func (s *Service) checkAttempt(ctx context.Context, payments Payments, a Attempt) (PaymentStatus, error) {
	status, err := payments.CheckStatus(ctx, a)
	if err == nil && status.State == PaymentFailed {
		if h, err := s.Client.GetHold(ctx, a.Event, a.Hold); err == nil {
			status.Refusal = h.PaymentRefusal
		}
	}
	return status, err
}
