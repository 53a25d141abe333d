// Package payments has the operators' "holdfast payments" commands, which reconcile payments and list effects.
// An effect is work outside the cluster, such as a capture or refund. The package also defines the flags that select
// the payment provider.
package payments

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

type app struct{ *cli.App }

// Commands returns the subcommands of "holdfast payments" that are for operators.
func Commands(shared *cli.App) []*cobra.Command {
	a := &app{shared}
	return []*cobra.Command{
		a.paymentsStatus(),
		a.paymentsEffects(),
		a.paymentsReconcile(),
		a.paymentsResume(),
		a.paymentsSandbox(),
	}
}

func (a *app) paymentsStatus() *cobra.Command {
	return &cobra.Command{
		Use:   "status [EVENT…]",
		Short: "Show pending and failed payment work, and the money of each event",
		Long: `Show pending and dead-lettered payment work by kind, and the money of each event, for all events or the given ones.
Exit code 3: sales are suspended after a restore, or some work is dead-lettered. That is not tried again before "payments retry"; a refund can also be returned by
other means, and then be completed with "payments mark-refunded".`,
		Example: `  holdfast payments status
  holdfast payments status harbour-arena-last-night -o json`,
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			events, err := resolveEvents(cmd, c, args)
			if err != nil {
				return err
			}
			out, err := countEffects(cmd, c, events)
			if err != nil {
				return err
			}
			if err := a.Print(out); err != nil {
				return err
			}
			if len(out.Suspended) > 0 {
				return &console.CheckFailed{Message: holdfast.SuspendedAdvice}
			}
			for _, e := range out.Effects {
				if e.DeadLettered > 0 {
					return &console.CheckFailed{
						Message: `some payment work is dead-lettered: see "payments effects --dead-lettered", remove the cause, then run "payments retry"; "payments mark-refunded" completes a refund whose money you returned by other means; "order email" sends a receipt to another address`,
					}
				}
			}
			return nil
		}),
	}
}

// resolveEvents finds events by name. Without names it returns all events.
func resolveEvents(cmd *cobra.Command, c *client.Client, names []string) (events []holdfast.EventRef, err error) {
	if len(names) == 0 {
		all, err := c.Events(cmd.Context())
		for _, e := range all {
			events = append(events, e.EventRef)
		}
		return events, err
	}
	for _, name := range names {
		e, err := c.Locate(cmd.Context(), cli.ParseEventRef(name))
		if err != nil {
			return nil, err
		}
		events = append(events, e)
	}
	return events, nil
}

// distinctShards returns the shards of the events, each once.
func distinctShards(events []holdfast.EventRef) (shards []holdfast.ShardID) {
	for _, e := range events {
		if !slices.Contains(shards, e.Shard) {
			shards = append(shards, e.Shard)
		}
	}
	slices.Sort(shards)
	return shards
}

func countEffects(
	cmd *cobra.Command, c *client.Client, events []holdfast.EventRef,
) (out paymentsStatusOutput, err error) {
	byKind := map[holdfast.EffectKind]*effectCounts{}
	for _, shard := range distinctShards(events) {
		for e, err := range conn.Of(c).Effects(cmd.Context(), shard) {
			if err != nil {
				return out, err
			}
			if !slices.ContainsFunc(events, func(ref holdfast.EventRef) bool { return ref.ID == e.Event.ID }) {
				continue
			}
			n := byKind[e.Kind]
			if n == nil {
				n = &effectCounts{Kind: e.Kind.String()}
				byKind[e.Kind] = n
			}
			n.add(e)
		}
	}
	out.Effects = []effectCounts{}
	for kind := holdfast.EffectCheckStatus; kind <= holdfast.EffectKindMax; kind++ {
		if n := byKind[kind]; n != nil {
			out.Effects = append(out.Effects, *n)
		}
	}
	out.Events = []ledgerOutput{}
	for _, event := range events {
		book, err := c.Payments(cmd.Context(), event)
		if err != nil {
			return out, err
		}
		if book.Suspended {
			out.Suspended = append(out.Suspended, cmp.Or(event.Name, event.ID.String()))
		}
		if len(book.Payments) > 0 {
			out.Events = append(out.Events, newLedgerOutput(event, book.Currency, book.Ledger, len(book.Payments)))
		}
	}
	return out, nil
}

type paymentsStatusOutput struct {
	Effects []effectCounts `json:"effects"`
	Events  []ledgerOutput `json:"events"`
	// Suspended names the events whose sales and payment work wait for "payments resume".
	Suspended []string `json:"suspended,omitempty"`
}

type effectCounts struct {
	Kind         string `json:"kind"`
	Pending      int    `json:"pending"`
	Retrying     int    `json:"retrying"` // pending effects that have been tried at least once
	DeadLettered int    `json:"dead_lettered"`
	TriesMax     int    `json:"tries_max"`
}

func (n *effectCounts) add(e holdfast.Effect) {
	n.TriesMax = max(n.TriesMax, e.Tries)
	switch {
	case e.DeadLettered():
		n.DeadLettered++
	case e.Tries > 0 || e.Postponed():
		n.Retrying++
		n.Pending++
	default:
		n.Pending++
	}
}

type ledgerOutput struct {
	Event            string            `json:"event"`
	Name             string            `json:"name,omitempty"`
	Payments         int               `json:"payments"`
	Currency         holdfast.Currency `json:"currency"`
	CapturedMinor    int64             `json:"captured_minor"`
	CapturingMinor   int64             `json:"capturing_minor"`
	NetSalesMinor    int64             `json:"net_sales_minor"`
	KeptMinor        int64             `json:"kept_minor"`
	OwedMinor        int64             `json:"owed_minor"`
	RefundedMinor    int64             `json:"refunded_minor"`
	ChargedBackMinor int64             `json:"charged_back_minor"`
	ExchangedMinor   int64             `json:"exchanged_minor"` // went to orders of exchanges, less what came from them
}

func newLedgerOutput(
	event holdfast.EventRef, currency holdfast.Currency, l holdfast.Ledger, payments int,
) ledgerOutput {
	return ledgerOutput{
		Event:            event.ID.String(),
		Name:             event.Name,
		Payments:         payments,
		Currency:         currency,
		CapturedMinor:    l.Captured,
		CapturingMinor:   l.Capturing,
		NetSalesMinor:    l.NetSales,
		KeptMinor:        l.RetainedFees,
		OwedMinor:        l.Owed,
		RefundedMinor:    l.Refunded,
		ChargedBackMinor: l.ChargedBack,
		ExchangedMinor:   l.Exchanged,
	}
}

func (o paymentsStatusOutput) Table(w io.Writer) {
	if len(o.Suspended) > 0 {
		console.Row(w, "! suspended after a restore: "+strings.Join(o.Suspended, ", "))
	}
	if len(o.Effects) == 0 {
		console.Row(w, "no payment work is pending")
	} else {
		console.Row(w, "EFFECT", "PENDING", "RETRYING", "DEAD-LETTERED", "TRIES")
		for _, e := range o.Effects {
			console.Row(w, e.Kind, e.Pending, e.Retrying, e.DeadLettered, e.TriesMax)
		}
	}
	if len(o.Events) > 0 {
		console.Row(w)
		console.Row(w, "EVENT", "PAYMENTS", "CAPTURED", "TO CAPTURE", "NET SALES", "FEES KEPT", "REFUND PENDING",
			"REFUNDED", "CHARGED BACK")
	}
	for _, e := range o.Events {
		console.Row(
			w,
			cmp.Or(e.Name, e.Event),
			e.Payments,
			console.Minor(e.CapturedMinor, e.Currency),
			console.Minor(e.CapturingMinor, e.Currency),
			console.Minor(e.NetSalesMinor, e.Currency),
			console.Minor(e.KeptMinor, e.Currency),
			console.Minor(e.OwedMinor, e.Currency),
			console.Minor(e.RefundedMinor, e.Currency),
			console.Minor(e.ChargedBackMinor, e.Currency),
		)
	}
}

func (a *app) paymentsEffects() *cobra.Command {
	var deadLettered bool
	var kind string
	c := &cobra.Command{
		Use:   "effects [EVENT…]",
		Short: "List pending payment work: captures, voids, refunds, receipts, notifications",
		Example: `  holdfast payments effects --dead-lettered
  holdfast payments effects harbour-arena-last-night --kind capture -o json`,
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			if err := checkEffectKind(cmd, kind); err != nil {
				return err
			}
			events, err := resolveEvents(cmd, c, args)
			if err != nil {
				return err
			}
			out := effectListOutput{Items: []effectOutput{}}
			for _, shard := range distinctShards(events) {
				for e, err := range conn.Of(c).Effects(cmd.Context(), shard) {
					if err != nil {
						return err
					}
					named := slices.ContainsFunc(events, func(ref holdfast.EventRef) bool {
						return ref.ID == e.Event.ID
					})
					if named && (!deadLettered || e.DeadLettered()) && (kind == "" || e.Kind.String() == kind) {
						out.Items = append(out.Items, newEffectOutput(e))
					}
				}
			}
			return a.Print(out)
		}),
	}
	c.Flags().BoolVar(&deadLettered, "dead-lettered", false, "only work that failed permanently")
	c.Flags().StringVar(&kind, "kind", "", "only this kind: check_status, capture, void, refund, receipt, notify, voucher or credit")
	return c
}

func checkEffectKind(cmd *cobra.Command, kind string) error {
	var names []string
	for k := holdfast.EffectCheckStatus; k <= holdfast.EffectKindMax; k++ {
		names = append(names, k.String())
	}
	if kind != "" && !slices.Contains(names, kind) {
		return console.Usage(cmd, "--kind: there is no kind %q%s", kind, suggest.DidYouMean(kind, names))
	}
	return nil
}

type effectListOutput struct {
	Items []effectOutput `json:"items"`
}

type effectOutput struct {
	Effect  string           `json:"effect"`
	Event   string           `json:"event"`
	Shard   holdfast.ShardID `json:"shard"`
	Kind    string           `json:"kind"`
	State   string           `json:"state"`
	Hold    string           `json:"hold,omitempty"`
	Entry   string           `json:"ballot_entry,omitempty"`
	Attempt holdfast.Attempt `json:"attempt,omitempty"`
	Payment string           `json:"payment,omitempty"`
	Amount  *holdfast.Money  `json:"amount,omitempty"`
	Reason  string           `json:"reason,omitempty"`
	Tries   int              `json:"tries"`
	Code    string           `json:"code,omitempty"`
	Latest  string           `json:"latest,omitempty"`
}

func newEffectOutput(e holdfast.Effect) effectOutput {
	out := effectOutput{
		Effect:  e.ID.String(),
		Event:   e.Event.ID.String(),
		Shard:   e.Event.Shard,
		Kind:    e.Kind.String(),
		State:   holdfast.EffectPending.String(),
		Attempt: e.Attempt,
		Payment: e.Payment,
		Tries:   e.Tries,
		Code:    e.Code,
	}
	if e.BallotEntry.IsZero() {
		out.Hold = e.Hold.String()
	} else {
		out.Entry = e.BallotEntry.String()
	}
	if e.DeadLettered() {
		out.State = holdfast.EffectDeadLettered.String()
	}
	if e.Kind == holdfast.EffectCapture || e.Kind == holdfast.EffectRefund || e.Kind.IsOfVoucher() {
		out.Amount = &e.Amount
	}
	if e.Reason != 0 {
		out.Reason = e.Reason.String()
	}
	if !e.Deadline.IsZero() {
		out.Latest = e.Deadline.UTC().Format(console.TimeLayout)
	}
	return out
}

func (o effectListOutput) Table(w io.Writer) {
	console.Row(w, "EFFECT", "EVENT", "KIND", "STATE", "HOLD", "PAYMENT", "AMOUNT", "TRIES", "LAST")
	for _, e := range o.Items {
		amount := ""
		if e.Amount != nil {
			amount = console.Money(*e.Amount)
		}
		console.Row(w, e.Effect, e.Event, e.Kind, e.State, e.Hold, e.Payment, amount, e.Tries, e.Code)
	}
}
