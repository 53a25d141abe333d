package payments

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
)

func (a *app) paymentsResume() *cobra.Command {
	var provider ProviderFlags
	var lookBack time.Duration
	var force bool
	c := &cobra.Command{
		Use:   "resume --payments stripe|sandbox",
		Short: "After a restore, give buyers the seats that they paid for, and resume all sales",
		Long: `After a restore, give buyers the seats that they paid for, and resume all sales. The command asks the payment provider for
payments that the restored data lacks. Their buyers get their orders back if the seats are available, and otherwise their money.
It prints each such payment, then resumes every shard. It can be repeated. --payments is needed if any event takes payments.

Exit code 3: sales have resumed, but some payments need your attention.`,
		Example: `  holdfast payments resume --payments stripe`,
		Args:    cobra.NoArgs,
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, _ []string) error {
			// Read the epochs first: a shard that is restored again meanwhile refuses to resume.
			suspended, err := admin.Of(c).SuspendedShards(cmd.Context())
			if err != nil {
				return err
			}
			var recovery paymentworker.Recovery
			if len(suspended) > 0 {
				recovery, err = a.recoverPayments(cmd, c, &provider, lookBack)
			}
			out := newResumedOutput(recovery)
			if err == nil && len(recovery.Skipped) > 0 {
				err = console.Usage(
					cmd,
					`sales stay suspended: %s takes payments, and was not compared with its provider account; `+
						`give --payments, the site's key, and for the organizations' accounts --master-keys-file`,
					recovery.Skipped[0].Name,
				)
			}
			if len(suspended) > 0 && (err == nil || force) { // after the payments, which can bring orders back
				var vouchersErr error
				out.Vouchers, vouchersErr = reconcileVouchers(cmd.Context(), c)
				err = errors.Join(err, vouchersErr)
			}
			if err != nil && !force {
				if len(out.Payments)+len(out.Vouchers) > 0 {
					_ = a.Print(out) // the error below matters more
				}
				return err
			} else if err != nil {
				a.Progress("warning: not every event was compared with the payment provider")
			}
			for _, shard := range slices.Sorted(maps.Keys(suspended)) {
				if err := admin.Of(c).SetRestoreEpoch(cmd.Context(), shard, suspended[shard], true); err != nil {
					return err
				}
				out.Shards = append(out.Shards, shard)
			}
			n := out.needAttention()
			return a.PrintCheck(out, n == 0, "sales have resumed, but %d payments need your attention", n)
		}),
	}
	provider.Add(c)
	cli.AddMasterKeysFlag(c)
	c.Flags().DurationVar(&lookBack, "since", 7*24*time.Hour,
		"read the provider's payments of at least this time; those since the restored moment are always read")
	c.Flags().BoolVar(&force, "force", false,
		"resume even if some events cannot be compared; seats that were paid for in the lost time may be sold again")
	return c
}

// recoverPayments calls paymentworker.Worker.RecoverPayments for each account, also after one has failed. Without a provider, it skips all events that take payments.
func (a *app) recoverPayments(
	cmd *cobra.Command, c *client.Client, provider *ProviderFlags, lookBack time.Duration,
) (r paymentworker.Recovery, err error) {
	events, err := readEvents(cmd.Context(), c)
	if err != nil {
		return r, err
	}
	byAccount := map[string][]holdfast.EventRef{}
	for _, e := range events {
		rules := e.Spec.PaymentRules
		tookMoney := rules.Enabled() && !e.Spec.IsRehearsal()
		if tookMoney && e.Suspended && !e.Offloaded {
			byAccount[rules.Account] = append(byAccount[rules.Account], e.EventRef)
		}
	}
	var store *accounts.Store
	if provider.Name != "" {
		if store, err = provider.OpenFor(cmd, a.App); err != nil {
			return r, err
		}
	}
	var failures []error
	for _, id := range slices.Sorted(maps.Keys(byAccount)) {
		one, err := recoverAccount(cmd.Context(), store, id, events, lookBack)
		if errors.Is(err, errNoKeys) {
			r.Skipped = append(r.Skipped, byAccount[id]...)
			continue
		}
		r.Payments = append(r.Payments, one.Payments...)
		r.Reports = append(r.Reports, one.Reports...)
		for _, skipped := range one.Skipped {
			if slices.Contains(byAccount[id], skipped) { // its mode is another
				r.Skipped = append(r.Skipped, skipped)
			}
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("account %s: %w", id, err))
		}
	}
	return r, errors.Join(failures...)
}

var errNoKeys = errors.New("the keys of the account were not given")

// recoverAccount recovers the payments of one account. store may be nil.
func recoverAccount(
	ctx context.Context, store *accounts.Store, id string, events []view.Event, lookBack time.Duration,
) (none paymentworker.Recovery, _ error) {
	if store == nil {
		return none, errNoKeys
	}
	account, err := store.Find(ctx, id)
	if errors.Is(err, holdfast.NotFound) {
		return none, errNoKeys
	} else if err != nil {
		return none, err
	}
	w, err := newWorker(ctx, store, account)
	if err != nil {
		return none, err
	}
	defer w.Close()
	if served, _ := w.Account(); served != id && served != "" {
		return none, errNoKeys
	}
	return w.RecoverPayments(ctx, events, lookBack)
}

func readEvents(ctx context.Context, c *client.Client) (events []view.Event, err error) {
	all, err := c.Events(ctx)
	if err != nil {
		return nil, err
	}
	for _, listed := range all {
		e, err := c.Event(ctx, listed.EventRef)
		if errors.Is(err, holdfast.NotFound) || errors.Is(err, holdfast.EventUnknown) {
			continue // the directory was copied a moment later than the event's shard
		} else if err != nil {
			return nil, err
		}
		events = append(events, e)
	}
	return events, nil
}

type resumedOutput struct {
	Shards      []holdfast.ShardID    `json:"shards"` // those that this call has resumed
	Payments    []recoveredOutput     `json:"payments"`
	Differences []reconcileOutput     `json:"differences"` // the events that still have some
	Vouchers    []voucherRepairOutput `json:"vouchers,omitempty"`
}

type recoveredOutput struct {
	Event   string                       `json:"event"`
	Order   string                       `json:"order"`
	Payment string                       `json:"payment"`
	Amount  holdfast.Money               `json:"amount"`
	Result  paymentworker.RecoveryResult `json:"result"`
}

func newResumedOutput(r paymentworker.Recovery) resumedOutput {
	out := resumedOutput{Shards: []holdfast.ShardID{}, Payments: []recoveredOutput{}, Differences: []reconcileOutput{}}
	for _, p := range r.Payments {
		event := cmp.Or(p.Event.Name, p.Event.ID.String())
		out.Payments = append(out.Payments,
			recoveredOutput{event, p.Order.String(), string(p.Payment), p.Amount, p.Result})
	}
	for _, report := range r.Reports {
		if len(report.Differences) > 0 {
			out.Differences = append(out.Differences, newReconcileOutput(report))
		}
	}
	return out
}

func (o resumedOutput) needAttention() (n int) {
	for _, p := range o.Payments {
		if p.Result == paymentworker.WillBeRefunded || p.Result == paymentworker.EventLost {
			n++
		}
	}
	for _, event := range o.Differences {
		n += len(event.Differences)
	}
	for _, r := range o.Vouchers {
		if r.Result.NeedsAttention() {
			n++
		}
	}
	return n
}

var recoveryTexts = map[paymentworker.RecoveryResult]string{
	paymentworker.OrderRestored:  "the buyer has the order again",
	paymentworker.WillBeRefunded: "the seats are gone or unknown: it is refunded; if it paid for an exchange, the old tickets are valid",
	paymentworker.WillBeVoided:   "never charged: it is cancelled",
	paymentworker.EventLost:      "the event is lost: refund it at the provider",
}

func (o resumedOutput) Table(w io.Writer) {
	if len(o.Payments) > 0 {
		console.Row(w, "EVENT", "ORDER", "PAYMENT", "AMOUNT", "RESULT")
		for _, p := range o.Payments {
			console.Row(w, p.Event, p.Order, p.Payment, console.Money(p.Amount), recoveryTexts[p.Result])
		}
		console.Row(w)
	}
	for _, event := range o.Differences {
		event.Table(w)
		console.Row(w)
	}
	printVoucherRepairs(w, o.Vouchers)
	if len(o.Shards) == 0 && len(o.Payments) == 0 {
		console.Row(w, "no shard is suspended")
	}
	for _, shard := range o.Shards {
		console.Row(w, fmt.Sprintf("shard %d sells again", shard))
	}
}
