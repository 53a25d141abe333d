package paymentworker

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
)

// The email's last try may have failed with the code of the outage.
func TestAnOutageIsReportedUntilTheShardKnowsOfIt(t *testing.T) {
	down := &payment.Error{Kind: payment.ResultUnknown}
	for state, want := range map[holdfast.EffectState]int{holdfast.EffectPending: 1, holdfast.EffectAwaitsServer: 0} {
		reports := 0
		x := Executor{Stats: &Stats{}, Log: slog.New(slog.DiscardHandler)}
		x.SendCommand = func(context.Context, string, func(context.Context) error) error {
			reports++
			return nil
		}
		email := holdfast.Effect{Kind: holdfast.EffectReceipt, State: state, Tries: 1, Code: errorCode(down)}
		if err := x.postpone(t.Context(), email, down); !errors.Is(err, errPostponed) || reports != want {
			t.Errorf("%s: %d reports and %v, want %d", state, reports, err, want)
		}
	}
}

func TestFailedAttemptsAreNotCountedAsAcknowledged(t *testing.T) {
	x := Executor{Stats: &Stats{}, Log: slog.New(slog.DiscardHandler),
		SendCommand: func(context.Context, string, func(context.Context) error) error { return nil }}
	down := &payment.Error{Kind: payment.ResultUnknown}
	for _, result := range []error{down, down, &payment.Postponed{Outage: down}, &payment.Error{Kind: payment.Invalid}, nil} {
		x.Handlers = map[holdfast.EffectKind]EffectHandler{
			holdfast.EffectNotify: func(context.Context, holdfast.Effect) error { return result },
		}
		if err := x.Execute(t.Context(), holdfast.Effect{Kind: holdfast.EffectNotify}, holdfast.ClusterIdentity{}); err != nil &&
			!errors.Is(err, errPostponed) {
			t.Fatal(err)
		}
	}
	e := &x.Stats.Effects[holdfast.EffectNotify]
	if got := [3]uint64{e.Retried.Load(), e.Failed.Load(), e.Acknowledged.Load()}; got != [3]uint64{3, 1, 1} {
		t.Errorf("retried, failed, acknowledged: %v, want %v", got, [3]uint64{3, 1, 1})
	}
}

func TestMissingWebhooksAreNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			sales              int
			waited, webhookAge time.Duration
			fails              bool
		}{
			"no sales":                  {0, time.Hour, -1, false},
			"one lost webhook":          {1, time.Hour, -1, false},
			"they are on their way":     {50, time.Second, -1, false},
			"one came before the sales": {3, time.Hour, time.Hour + time.Second, false},
			"none has ever come":        {3, time.Minute, -1, true},
			"they have stopped":         {3, time.Minute, time.Hour, true},
		} {
			var a awaitedWebhooks
			for range c.sales {
				a.noteSale()
			}
			time.Sleep(c.waited)
			err := a.check(c.webhookAge)
			if fails := err != nil && !errors.Is(err, dependency.ErrNotProbed); fails != c.fails {
				t.Errorf("%s: %v; got fails = %v, want %v", name, err, fails, c.fails)
			}
			if c.fails && a.check(0) != nil {
				t.Errorf("%s: a webhook does not end the failure", name)
			}
		}
	})
}
