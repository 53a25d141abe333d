package stripe

import (
	"context"
	"net/http"
	"slices"
	"time"

	api "github.com/stripe/stripe-go/v76"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

const (
	pageSizeMax = 100    // Stripe's maximum page size
	pagesMax    = 10_000 // limits one Find to a million payments
	refundsMax  = 1_000  // refunds read per payment; Stripe allows far fewer
)

// Fetch reads the payment's current state.
func (c *Client) Fetch(ctx context.Context, ref payment.Ref) (payment.Payment, error) {
	return c.fetch(ctx, "fetch", ref)
}

func (c *Client) fetch(ctx context.Context, op string, ref payment.Ref) (payment.Payment, error) {
	if err := checkRef(op, ref); err != nil {
		return payment.Payment{}, err
	}
	params := &api.PaymentIntentParams{}
	params.Context = ctx
	params.AddExpand("latest_charge")
	intent, err := c.callIntent(http.MethodGet, "/"+string(ref), params)
	if err != nil {
		return payment.Payment{}, c.convertError(ctx, op, err)
	}
	p, err := c.paymentOf(op, intent)
	if err != nil || intent.LatestCharge == nil || !intent.LatestCharge.Disputed {
		return p, err
	}
	p.Dispute, err = c.fetchDispute(ctx, op, ref)
	return p, err
}

// fetchDispute returns the newest dispute of a payment.
func (c *Client) fetchDispute(ctx context.Context, op string, ref payment.Ref) (payment.Dispute, error) {
	params := &api.DisputeListParams{PaymentIntent: api.String(string(ref))}
	params.Context = ctx
	params.Limit = api.Int64(1)
	params.Single = true
	list := c.disputes.List(params)
	if !list.Next() {
		if err := list.Err(); err != nil {
			return payment.Dispute{}, c.convertError(ctx, op, err)
		}
		return payment.Dispute{}, nil
	}
	d := list.Dispute()
	state := disputeStates[d.Status]
	if state == 0 {
		state = holdfast.DisputeOpened // treat an unknown status as still open
	}
	return payment.Dispute{State: state, AmountMinor: fromStripe(d.Amount, d.Currency).AmountMinor}, nil
}

// List returns one page of the payments that were created in the period.
func (c *Client) List(ctx context.Context, period payment.TimeRange, after payment.Cursor) (payment.Page, error) {
	return c.list(ctx, "list", period, after)
}

func (c *Client) list(
	ctx context.Context, op string, period payment.TimeRange, after payment.Cursor,
) (payment.Page, error) {
	if period.From.IsZero() || period.To.Before(period.From) {
		return payment.Page{}, invalidError(op, "the span needs a start, and an end that is not before it")
	}
	params := &api.PaymentIntentListParams{CreatedRange: &api.RangeQueryParams{
		GreaterThanOrEqual: period.From.Unix(), LesserThanOrEqual: period.To.Unix(),
	}}
	params.Context = ctx
	params.Limit = api.Int64(pageSizeMax)
	params.Single = true
	params.AddExpand("data.latest_charge")
	if after != "" {
		if err := checkRef(op, payment.Ref(after)); err != nil {
			return payment.Page{}, err
		}
		params.StartingAfter = api.String(string(after))
	}
	var page payment.Page
	list := c.intents.List(params)
	for list.Next() {
		intent := list.PaymentIntent()
		p, err := c.paymentOf(op, intent)
		if err != nil {
			return payment.Page{}, err
		}
		if intent.LatestCharge != nil && intent.LatestCharge.Disputed {
			// Stripe's list says only that a dispute exists, so report it as open. Fetch reads its actual state.
			p.Dispute.State = holdfast.DisputeOpened
		}
		page.Payments = append(page.Payments, p)
	}
	if err := list.Err(); err != nil {
		return payment.Page{}, c.convertError(ctx, op, err)
	}
	if n := len(page.Payments); n > 0 && list.Meta().HasMore {
		page.Next = payment.Cursor(page.Payments[n-1].Ref)
	}
	return page, nil
}

// Find returns the payments that were created for the payment attempt identified by key. It scans every payment in the
// period, because Stripe's list API cannot filter by metadata, and its search API lags behind recent changes.
func (c *Client) Find(ctx context.Context, key payment.Key, period payment.TimeRange) ([]payment.Payment, error) {
	return c.find(ctx, "find", key, period)
}

func (c *Client) find(
	ctx context.Context, op string, key payment.Key, period payment.TimeRange,
) ([]payment.Payment, error) {
	if err := key.Check(); err != nil {
		return nil, err
	}
	var found []payment.Payment
	var after payment.Cursor
	for range pagesMax {
		page, err := c.list(ctx, op, period, after)
		if err != nil {
			return nil, err
		}
		for _, p := range page.Payments {
			if p.Key == key {
				found = append(found, p)
			}
		}
		if after = page.Next; after == "" {
			slices.SortFunc(found, compareByProgress)
			return found, nil
		}
	}
	return nil, invalidError(op, "the span contains more than a million payments: use a shorter one")
}

// Refunds returns the refunds of a payment, newest first.
func (c *Client) Refunds(ctx context.Context, ref payment.Ref) ([]payment.Refund, error) {
	return c.listRefunds(ctx, "refunds", ref)
}

func (c *Client) listRefunds(ctx context.Context, op string, ref payment.Ref) ([]payment.Refund, error) {
	if err := checkRef(op, ref); err != nil {
		return nil, err
	}
	params := &api.RefundListParams{PaymentIntent: api.String(string(ref))}
	params.Context = ctx
	params.Limit = api.Int64(pageSizeMax)
	var found []payment.Refund
	list := c.refunds.List(params)
	for list.Next() {
		if len(found) == refundsMax {
			return nil, invalidError(op, "the payment has more refunds than can be read")
		}
		found = append(found, refundOf(list.Refund()))
	}
	if err := list.Err(); err != nil {
		return nil, c.convertError(ctx, op, err)
	}
	return found, nil
}

func (c *Client) fetchRefund(ctx context.Context, op, ref string) (payment.Refund, error) {
	params := &api.RefundParams{}
	params.Context = ctx
	got, err := c.refunds.Get(ref, params)
	if err != nil {
		return payment.Refund{}, c.convertError(ctx, op, err)
	}
	return refundOf(got), nil
}

// clockSkewMax is the largest expected difference between Stripe's clock and ours.
const clockSkewMax = 10 * time.Minute

// searchRange returns the period in which to search for a payment that was first requested at the given time. A time in
// the future must have come from a wrong clock. In that case it returns the last 20 hours
// (payment.IdempotencyKeyValidFor).
func (c *Client) searchRange(since time.Time) payment.TimeRange {
	now := c.cfg.Now()
	if since.After(now.Add(clockSkewMax)) {
		since = now.Add(-payment.IdempotencyKeyValidFor)
	}
	return payment.TimeRange{From: since.Add(-clockSkewMax), To: now.Add(clockSkewMax)}
}
