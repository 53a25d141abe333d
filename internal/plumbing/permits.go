package plumbing

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// GrantRequest asks for permits to call a payment provider; one permit allows one call. Want and Unused have one
// element for each priority class, most urgent first. Package payment defines the classes.
type GrantRequest struct {
	Account                         string // the provider account
	ReadsPerSecond, WritesPerSecond uint32 // the account's rate limits at the provider
	Burst                           time.Duration
	Want, Unused                    []uint32 // per priority class: permits requested, and unused permits being returned
	RateLimited                     bool     // the provider has rejected a request because of its rate limit
}

// Grant is the result of RequestPermits. Permits says how many calls to the provider the caller may make in each
// priority class. They expire after ValidFor. If none were granted, RetryAfter says when to ask again.
type Grant struct {
	Permits    []uint32
	ValidFor   time.Duration
	RetryAfter time.Duration
}

// RequestPermits asks for permission to make calls to a payment provider. All frontends ask the same node, so that
// together they stay within the rate limit of the provider account.
func (c Client) RequestPermits(ctx context.Context, req GrantRequest) (Grant, error) {
	answer, err := conn.Read(ctx, c.conn(), "grant permits", holdfast.Directory, nil, func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.GrantResponse, error) {
		return api.NewSettlementClient(cc).Grant(ctx, &api.GrantRequest{Account: req.Account, ReadsPerSecond: req.ReadsPerSecond,
			WritesPerSecond: req.WritesPerSecond, BurstMs: uint32(req.Burst.Milliseconds()), Want: req.Want, Unused: req.Unused, Limited: req.RateLimited})
	})
	if err != nil {
		return Grant{}, err
	}
	return Grant{Permits: answer.GetGranted(), ValidFor: time.Duration(answer.GetValidMs()) * time.Millisecond,
		RetryAfter: time.Duration(answer.GetRetryAfterMs()) * time.Millisecond}, nil
}
