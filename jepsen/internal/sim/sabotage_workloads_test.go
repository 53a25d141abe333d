package sim

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// Each case runs one workload with a deliberate bug, which the check named in the "by" field must detect.
func TestSabotageIsDetectedByWorkloads(t *testing.T) {
	soak.Only(t)
	const seedsMax = 200
	for _, c := range []struct {
		name     string
		by       string // the check that must detect the sabotage
		workload string
		broken   Sabotage
		faults   func(p *Plan) // sets faults that make the violation likely; if nil, the plan keeps its own
	}{
		{"disks that lose syncs lose personal data", "linearizable", "personal-data", Sabotage{LoseSyncs: true}, onlyFaults(CrashAll)},
		{"refunds made twice", "money", "box-office", Sabotage{Provider: refundTwice.provider}, nil},
		{"payments not cancelled when their hold ends", "money", "checkout", Sabotage{Provider: skipVoid.provider}, providerOutages},
		{"captures acknowledged before the provider answers", "money", "checkout", Sabotage{Provider: captureUnconfirmed.provider}, providerOutages},
		{"disputes that are not recorded", "money", "checkout", Sabotage{Provider: hideDisputes.provider}, nil},
		{"a manipulated draw", "draw", "queue", Sabotage{AlterLogEntry: replaceQueueSecret}, onlyFaults(CrashAll)},
		{"receipts acknowledged and not sent", "effects", "checkout", Sabotage{SkipReceipts: true}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			wantDetected(t, c.broken, c.by, seedsMax, func(seed uint64) Plan {
				plan := onlyWorkload(t, "lan", c.workload, seed, 20*time.Second)
				plan.Snapshot = 0
				if c.faults != nil {
					c.faults(&plan)
				}
				return plan
			})
		})
	}
}

// providerOutages makes the payment provider unreachable for half of the time.
func providerOutages(p *Plan) {
	p.FrontFaults = cycleFaults(2*time.Second, p.Length-time.Second, hostCount, ProviderDown)
}

// brokenProvider carries out some operations wrongly.
type brokenProvider struct {
	payment.Provider
	how providerFault
}

type providerFault int

const (
	refundTwice providerFault = iota + 1
	skipVoid
	captureUnconfirmed
	hideDisputes
)

func (o providerFault) provider(p payment.Provider) payment.Provider { return brokenProvider{p, o} }

func (p brokenProvider) Refund(ctx context.Context, act payment.Operation) (payment.Refund, error) {
	r, err := p.Provider.Refund(ctx, act)
	if err == nil && p.how == refundTwice {
		// The idempotency key is derived from act.Effect, so changing it makes the provider refund a second time.
		act.Effect += 1 << 40
		_, _ = p.Provider.Refund(ctx, act)
	}
	return r, err
}

func (p brokenProvider) Fetch(ctx context.Context, ref payment.Ref) (payment.Payment, error) {
	got, err := p.Provider.Fetch(ctx, ref)
	if p.how == hideDisputes {
		got.Disputed = false
		got.Disputes = nil
	}
	return got, err
}

func (p brokenProvider) Void(ctx context.Context, act payment.Operation) (payment.Payment, error) {
	if p.how == skipVoid {
		return payment.Payment{Ref: act.Payment, Key: act.Key, Status: payment.StatusCancelled}, nil
	}
	return p.Provider.Void(ctx, act)
}

func (p brokenProvider) Capture(ctx context.Context, act payment.Operation) (payment.Payment, error) {
	if p.how == captureUnconfirmed {
		go func() { _, _ = p.Provider.Capture(context.WithoutCancel(ctx), act) }()
		return payment.Payment{
			Ref:           act.Payment,
			Key:           act.Key,
			Status:        payment.StatusCaptured,
			Amount:        act.Amount,
			CapturedMinor: act.Amount.AmountMinor,
		}, nil
	}
	return p.Provider.Capture(ctx, act)
}

// replaceQueueSecret alters a log entry as a member reads it: it replaces the secret that seeds the waiting room's
// lottery. This simulates an attacker who knows the participants and picks a secret that favours one of them.
func replaceQueueSecret(_ string, l *raft.Log) {
	replaceFirstCommand(l, command.KindFor[command.OpenQueue](),
		func(d *command.Decoder, cmd []byte) (command.Command, error) {
			open, err := command.DecodeAs[command.OpenQueue](d, cmd)
			if err == nil {
				open.Secret[0] ^= 1
			}
			return open, err
		})
}
