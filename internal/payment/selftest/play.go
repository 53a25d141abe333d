package selftest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Config says what Play works with.
type Config struct {
	Account      *accounts.Account
	Organization string
	Frontend     *client.Client // has the rights of a payment frontend, to hold seats and begin payments
	Owner        *client.Client // has the rights of an owner, to open the sale and to refund
	// CreateEvent creates an event of the organization.
	CreateEvent func(context.Context, eventspec.Spec) (holdfast.EventRef, error)
	WebhookURL  string        // where the provider must send the account's webhooks; for advice
	Timeout     time.Duration // for all checks together; 0 means TimeoutDefault
}

// TimeoutDefault lets Inspect and Play end within the time that a frontend has for a response.
const TimeoutDefault = 20 * time.Second

// The checks of Play.
const (
	CheckPayment  = "payment"
	CheckRefund   = "partial refund"
	CheckDecline  = "decline"
	CheckSecure   = "3-D Secure"
	CheckVoid     = "void"
	CheckDispute  = "dispute"
	CheckWebhooks = "webhooks"
)

var playedChecks = []string{CheckPayment, CheckRefund, CheckDecline, CheckSecure, CheckVoid, CheckDispute, CheckWebhooks}

// Play sells tickets of a new event called "Payment test", and closes its sale afterwards. It acts as the buyer's
// browser, but never tells the site of a payment: the site's frontends must learn of each from its webhook, and capture,
// void and refund it. With a live key it does nothing, and all results are Skipped.
func Play(ctx context.Context, cfg Config) []Result {
	if cfg.Account.Provider.Mode() != holdfast.ModeTest {
		return skipAll("this key moves real money: run the selftest on a site with test keys")
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(cfg.Timeout, TimeoutDefault))
	defer cancel()
	p := &play{Config: cfg, began: time.Now(), results: map[string]Result{}}
	if err := p.openSale(ctx); err != nil {
		results := skipAll("this needs a payment")
		results[0] = resultOf(CheckPayment, "", err)
		return results
	}
	defer p.closeSale(ctx)
	var running sync.WaitGroup
	running.Go(func() { p.payAndRefund(ctx) })
	running.Go(func() { p.decline(ctx) })
	running.Go(func() { p.authenticateAndVoid(ctx) })
	running.Go(func() { p.dispute(ctx) })
	running.Go(func() { p.awaitWebhooks(ctx) })
	running.Wait()
	results := skipAll("this needs the check before it")
	for i, r := range results {
		results[i] = cmp.Or(p.results[r.Check], r)
	}
	return results
}

func skipAll(why string) (all []Result) {
	for _, check := range playedChecks {
		all = append(all, Result{check, Skipped, why})
	}
	return all
}

type play struct {
	Config
	began   time.Time
	account string
	event   holdfast.EventRef

	mu      sync.Mutex
	results map[string]Result
}

// note records the result of a check, and reports whether it has passed.
func (p *play) note(check, text string, err error) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.results[check] = resultOf(check, text, err)
	return err == nil
}

func (p *play) openSale(ctx context.Context) error {
	details, err := p.Account.Provider.Details(ctx)
	if err != nil {
		return err
	}
	p.account = details.ID
	rule, known := details.Currency.Rule()
	if !known || rule.Unsupported {
		details.Currency = "eur"
		rule, _ = details.Currency.Rule()
	}
	p.event, err = p.CreateEvent(ctx, eventspec.Spec{
		Name:         "payment-test-" + strings.ToLower(rand.Text()[:8]),
		Organization: p.Organization,
		Title:        "Payment test",
		Currency:     details.Currency,
		Tiers:        []eventspec.Tier{{Name: "Test", PriceMinor: 20 * max(rule.ChargeMin, rule.ChargeStep)}},
		Sections:     []eventspec.Section{{Name: "Test", Tier: eventspec.TierOf(0), Capacity: 10}},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: p.account},
	})
	if err != nil {
		return err
	}
	return conn.Of(p.Owner).Send(ctx, p.event, &command.SetSale{State: holdfast.SaleOpen})
}

// closeSale ends the test's event, also after the time is up. Holds that are left expire by themselves.
func (p *play) closeSale(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	_ = conn.Of(p.Owner).Send(ctx, p.event, &command.SetSale{State: holdfast.SaleClosed}) // its tickets are of no use
}

// purchase is one buyer's attempt to pay for a ticket.
type purchase struct {
	hold    client.HoldRef
	payment payment.Payment
}

// buy holds a ticket, creates its payment as the checkout does, and pays it with a test method. A decline is an error.
func (p *play) buy(ctx context.Context, method string) (b purchase, _ error) {
	b.hold.Event = p.event
	rand.Read(b.hold.Buyer[:])
	h, err := p.Frontend.Hold(ctx,
		client.HoldRequest{Event: p.event, Buyer: b.hold.Buyer, Selections: []client.Selection{client.General{Count: 1}}})
	if err != nil {
		return b, err
	}
	b.hold.Hold = h.ID
	quote, err := p.Frontend.Quote(ctx, p.event, h.ID, holdfast.PromoCode{})
	if err != nil {
		return b, err
	}
	_, err = p.Frontend.BeginPayment(ctx,
		client.PaymentRequest{Event: p.event, Buyer: h.Buyer, Hold: h.ID, Attempt: 1, Amount: quote.Total})
	if err != nil {
		return b, err
	}
	b.payment, err = p.Account.Provider.Create(ctx, payment.CreateRequest{
		Key:         payment.Key{Cluster: quote.Cluster, RestoreEpoch: quote.RestoreEpoch, Event: p.event.ID, Hold: h.ID, Attempt: 1},
		Amount:      quote.Total,
		Methods:     payment.Methods{"card"},
		FirstSentAt: p.began,
	})
	if err != nil {
		return b, err
	}
	err = p.Frontend.AttachPayment(ctx,
		client.AttemptRef{Event: p.event, Hold: h.ID, Attempt: 1, Payment: string(b.payment.Ref)})
	if err != nil {
		return b, err
	}
	err = p.Account.Provider.PayAsBrowser(ctx, p.Account.PublishableKey, b.payment, method)
	if kind := payment.KindOf(err); kind == payment.NotFound || kind == payment.WrongAccount {
		return b, errors.New("the publishable key does not find the payment: use the one of the account " + p.account)
	}
	return b, err
}

// await waits until a condition holds. When the time is up, it returns an error with the advice.
func await(ctx context.Context, advice string, condition func() bool) error {
	for !condition() {
		if !timing.Sleep(ctx, 500*time.Millisecond) {
			return errors.New(advice)
		}
	}
	return nil
}

// order returns the order of a purchase, or the zero value if none can be read.
func (p *play) order(ctx context.Context, b purchase) holdfast.Order {
	o, _ := p.Frontend.GetOrder(ctx, p.event, b.hold.Hold.Order())
	return o
}

// atProvider returns the payment as it is now, or the zero value if it cannot be read.
func (p *play) atProvider(ctx context.Context, b purchase) payment.Payment {
	current, _ := p.Account.Provider.Fetch(ctx, b.payment.Ref)
	return current
}

const workerAdvice = ": see the log of the payment frontends, and holdfast payments effects"

// buyTicket is buy, and then waits until the site has sold the ticket and captured its money.
func (p *play) buyTicket(ctx context.Context, method string) (purchase, error) {
	b, err := p.buy(ctx, method)
	if err != nil {
		return b, err
	}
	err = await(ctx, "the card was accepted, but the site has not learnt of it: see the check of the webhooks",
		func() bool { return p.order(ctx, b).State != 0 })
	if err != nil {
		return b, err
	}
	return b, await(ctx, "the ticket was sold, but its money was not captured"+workerAdvice,
		func() bool { return p.order(ctx, b).State == holdfast.OrderPaid })
}

func amountText(m holdfast.Money) string {
	return m.Decimal() + " " + strings.ToUpper(string(m.Currency))
}

func (p *play) payAndRefund(ctx context.Context) {
	b, err := p.buyTicket(ctx, "pm_card_visa")
	if !p.note(CheckPayment, "authorised, sold and captured: "+amountText(b.payment.Amount), err) {
		return
	}
	part := b.payment.Amount
	part.AmountMinor /= 4
	err = conn.Of(p.Owner).Send(ctx, p.event,
		&command.Refund{Order: b.hold.Hold.Order(), NoTickets: true, Amount: part, Reason: holdfast.RefundOrganizer})
	if err == nil {
		err = await(ctx, "the refund was granted, but not paid out"+workerAdvice, func() bool {
			return p.order(ctx, b).Ledger.Refunded == part.AmountMinor && p.atProvider(ctx, b).RefundedMinor == part.AmountMinor
		})
	}
	p.note(CheckRefund, amountText(part)+" went back", err)
}

func (p *play) decline(ctx context.Context) {
	b, err := p.buy(ctx, "pm_card_visa_chargeDeclined")
	switch {
	case err == nil:
		err = errors.New("a card that is always declined was accepted: is this Stripe's test mode?")
	case payment.KindOf(err) == payment.Declined && p.atProvider(ctx, b).LastFailure.Code == "":
		err = errors.New("the card was declined, but the payment does not say so, and buyers would get no message")
	case payment.KindOf(err) == payment.Declined:
		err = nil
	}
	p.note(CheckDecline, "the card was declined, and the buyer can try another", err)
	_, _ = p.Frontend.CancelPayment(ctx, b.hold) // otherwise the attempt ends with its time
}

func (p *play) authenticateAndVoid(ctx context.Context) {
	b, err := p.buy(ctx, "pm_card_authenticationRequired")
	if err == nil && p.atProvider(ctx, b).Status != payment.StatusRequiresAction {
		err = errors.New("a card that needs 3-D Secure was not sent to its bank: is this Stripe's test mode?")
	}
	if !p.note(CheckSecure, "the payment waits for the bank's page; only a browser can complete that", err) {
		return
	}
	if _, err = p.Frontend.CancelPayment(ctx, b.hold); err == nil {
		err = await(ctx, "the buyer has given up, but the payment was not cancelled"+workerAdvice,
			func() bool { return p.atProvider(ctx, b).Status == payment.StatusCancelled })
	}
	p.note(CheckVoid, "the payment of a buyer who gave up was cancelled", err)
}

func (p *play) dispute(ctx context.Context) {
	b, err := p.buyTicket(ctx, "pm_card_createDispute")
	if err == nil {
		err = await(ctx, "the ticket of a disputed payment is still valid: see the checks of the webhooks and the permissions",
			func() bool { return p.order(ctx, b).Disputed })
	}
	p.note(CheckDispute, "the ticket is suspended", err)
}

// topicEvents has, for each topic, the event that Play causes.
var topicEvents = []struct {
	topic payment.WebhookTopics
	name  string
}{
	{payment.TopicPaid, "payment_intent.amount_capturable_updated"},
	{payment.TopicDeclined, "payment_intent.payment_failed"},
	{payment.TopicCancelled, "payment_intent.canceled"},
	{payment.TopicRefund, "charge.refunded"},
	{payment.TopicDispute, "charge.dispute.created"},
}

func (p *play) awaitWebhooks(ctx context.Context) {
	var arrived payment.WebhookTopics
	var missing []string
	err := await(ctx, "", func() bool {
		topics, _ := paymentworker.WebhooksWithin(ctx, p.Frontend, p.account, time.Since(p.began))
		arrived |= topics
		missing = nil
		for _, e := range topicEvents {
			if arrived&e.topic == 0 {
				missing = append(missing, e.name)
			}
		}
		return len(missing) == 0
	})
	switch {
	case err == nil:
	case arrived == 0:
		err = fmt.Errorf("none has arrived: at Stripe, add a webhook for %s, and enter its signing secret here", p.WebhookURL)
	default:
		err = fmt.Errorf("these have not arrived: %s; add them to the webhook for %s", strings.Join(missing, ", "), p.WebhookURL)
	}
	p.note(CheckWebhooks, "those of payments, declines, voids, refunds and disputes have arrived", err)
}
