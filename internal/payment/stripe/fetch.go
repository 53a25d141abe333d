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
	pageSizeMax = 100   // Stripe's maximum page size
	refundsMax  = 1_000 // refunds read per payment; Stripe allows far fewer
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
	if err != nil || !p.Disputed {
		return p, err
	}
	p.Disputes, err = c.fetchDisputes(ctx, op, &p)
	return p, err
}

// fetchDisputes returns the disputes of a payment, oldest first.
func (c *Client) fetchDisputes(ctx context.Context, op string, p *payment.Payment) (all []holdfast.Dispute, _ error) {
	params := &api.DisputeListParams{PaymentIntent: api.String(string(p.Ref))}
	params.Context = ctx
	params.Limit = api.Int64(pageSizeMax)
	params.Single = true
	list := c.disputes.List(params)
	for list.Next() {
		all = append(all, disputeOf(list.Dispute(), p))
	}
	if err := list.Err(); err != nil {
		return nil, c.convertError(ctx, op, err)
	}
	slices.Reverse(all)
	return all, nil
}

// relatedPaths has the path of each type of object that a thin event can name instead of its payment.
var relatedPaths = map[string]string{"charge": "/v1/charges/", "dispute": "/v1/disputes/", "refund": "/v1/refunds/"}

// PaymentOf reads the object that a thin event names, and returns its payment.
func (c *Client) PaymentOf(ctx context.Context, related payment.Related) (payment.Ref, error) {
	const op = "fetch related object"
	path := relatedPaths[related.Type]
	if path == "" || !isID(related.ID) {
		return "", invalidError(op, "this is no charge, dispute or refund")
	}
	var object struct {
		api.APIResource
		Intent expandableID `json:"payment_intent"`
	}
	if err := c.call(ctx, op, http.MethodGet, path+related.ID, nil, &object); err != nil {
		return "", err
	}
	if checkRef(op, payment.Ref(object.Intent)) != nil {
		return "", &payment.Error{Kind: payment.NotFound, Op: op, Message: "it belongs to no payment intent"}
	}
	return payment.Ref(object.Intent), nil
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
		p, err := c.paymentOf(op, list.PaymentIntent())
		if err != nil {
			return payment.Page{}, err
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

// Find returns the payments that were created for the payment attempt identified by key. It takes two requests, however
// many payments the account has: Stripe's search lags by a minute or more, so it also reads the newest page of the list.
func (c *Client) Find(ctx context.Context, key payment.Key) ([]payment.Payment, error) {
	return c.find(ctx, "find", key)
}

func (c *Client) find(ctx context.Context, op string, key payment.Key) ([]payment.Payment, error) {
	if err := key.Check(); err != nil { // so it has no quotation mark
		return nil, err
	}
	now := c.cfg.Now()
	newest, err := c.list(ctx, op, payment.TimeRange{From: now.Add(-searchLagMax), To: now.Add(365 * 24 * time.Hour)}, "")
	if err != nil {
		return nil, err
	}
	found := newest.Payments
	params := &api.PaymentIntentSearchParams{}
	params.Context = ctx
	params.Query = "metadata['" + MetadataKey + "']:'" + key.String() + "'"
	params.Limit = api.Int64(pageSizeMax)
	params.Single = true
	params.AddExpand("data.latest_charge")
	results := c.intents.Search(params)
	for results.Next() {
		p, err := c.paymentOf(op, results.PaymentIntent())
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(found, func(listed payment.Payment) bool { return listed.Ref == p.Ref }) {
			found = append(found, p)
		}
	}
	if err := results.Err(); err != nil {
		return nil, c.convertError(ctx, op, err)
	}
	found = slices.DeleteFunc(found, func(p payment.Payment) bool { return p.Key != key })
	slices.SortFunc(found, compareByProgress)
	return found, nil
}

// searchLagMax is how far Stripe's search can be behind during an outage, and a margin for the clocks.
const searchLagMax = 2 * time.Hour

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
