package settlement

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/payment"
)

// Executor does the work on individual payments: captures, voids, refunds, status checks and webhooks. It runs in the
// caller's goroutine and keeps no state between calls, so it may be interrupted at any point. Its dependencies are
// fields, so that simulations can replace the cluster and the provider.
type Executor struct {
	Cluster  Cluster
	Provider payment.Provider
	Handlers map[holdfast.EffectKind]EffectHandler

	// The executor makes every request to the provider through Call, and sends every command to the cluster through
	// Command. This lets the owner add timeouts and rate limits. Each runs its callback and returns the callback's
	// error, or an error that prevented it from running. class is the request's priority under the provider's rate
	// limit; step names the operation, such as "capture".
	CallProvider func(ctx context.Context, class payment.PriorityClass, step string, call func(context.Context) error) error
	SendCommand  func(ctx context.Context, step string, send func(context.Context) error) error

	// ProviderAccountID returns the id of the provider account whose payments this executor handles.
	ProviderAccountID func(context.Context) (string, error)
	// ClusterIdentity returns the cluster's name and restore epoch, by which the executor recognizes this cluster's payments.
	ClusterIdentity func(context.Context, holdfast.ShardID) (client.ClusterIdentity, error)
	Now             func() time.Time // wall clock

	// FindPaidOrder looks up whether a payment has already bought its order, and returns that order or nil. It only saves work
	// and may be nil: without it, the executor sends the sale again, and the shard deduplicates it.
	FindPaidOrder func(context.Context, client.EventRef, payment.Key, payment.Ref) *client.Order

	Stats *Stats
	Log   *slog.Logger
}

// Cluster has the methods of *client.Client that an Executor uses.
type Cluster interface {
	// Locate looks up which shard stores the event, and returns the reference with its Shard set.
	Locate(ctx context.Context, event client.EventRef) (client.EventRef, error)
	GetOrder(ctx context.Context, event client.EventRef, id holdfast.OrderID, opts ...client.ReadOption) (client.Order, error)
	Sell(ctx context.Context, q client.SellRequest) (client.Order, error)
	ReportPaymentFailure(ctx context.Context, q client.AttemptRef) error
	ReportUnmatchedPayment(ctx context.Context, q client.UnmatchedPayment) error
	ReportRefunds(ctx context.Context, q client.RefundReport) error
	ReportDispute(ctx context.Context, q client.DisputeRequest) error
	ReportEffect(ctx context.Context, q client.EffectReport) error
}
