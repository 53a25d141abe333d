package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/eventcheck"
	"github.com/holdfast-db/holdfast/frontend/mail"
	"github.com/holdfast-db/holdfast/frontend/notify"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/frontend/secretfile"
	"github.com/holdfast-db/holdfast/frontend/settle"
	"github.com/holdfast-db/holdfast/frontend/statement"
	"github.com/holdfast-db/holdfast/payment"
	"github.com/holdfast-db/holdfast/payment/sandbox"
)

// Background work of a frontend: payments, mails and notifications, and erasing the personal data of people who did not
// buy.

// openPayments opens the payment provider and starts the worker that executes pending payment work. stop ends it.
func (f *frontendFlags) openPayments(cmd *cobra.Command, c *client.Client) (stop func(), err error) {
	masters := f.Secret.Set
	if f.masterFile != "" {
		if masters, err = secretfile.Open(f.masterFile, "", "master-keys-file", f.Logger); err != nil {
			return nil, err
		}
	}
	f.Persons = person.NewVault(person.NewMasterKeys(masters), c)
	outbox, err := f.openMailOutbox(cmd)
	if err != nil {
		return nil, err
	}
	if f.provider.payments == paymentsNone {
		if f.Mail == nil {
			return func() {}, nil
		}
		return f.startWorker(cmd, c, nil, outbox)
	}
	if err := f.provider.parseMethods(cmd); err != nil {
		return nil, err
	}
	if len(f.settlement) > 0 {
		return func() {}, f.useSettlementFrontends(cmd)
	}
	p, err := f.provider.open(cmd, true, f.Logger)
	if err != nil {
		return nil, err
	}
	if keys, ok := p.(interface{ CheckPublishable(key string) error }); ok && f.publishableKey != "" {
		if err := keys.CheckPublishable(f.publishableKey); err != nil {
			return nil, console.Usage(cmd, "--publishable-key: %v", err)
		}
	}
	return f.startWorker(cmd, c, p, outbox)
}

// startWorker starts the background work. If p is nil, that is the mail of events without payments.
func (f *frontendFlags) startWorker(cmd *cobra.Command, c *client.Client, p payment.Provider, outbox mail.Sender) (stop func(), err error) {
	handlers, closeHandlers, err := f.effectHandlers(c, outbox)
	if err != nil {
		return nil, err
	}
	worker, err := settle.New(cmd.Context(), settle.Config{Client: c, Provider: p, Name: f.Name, Limits: f.provider.limits(), Handlers: handlers, Logger: f.Logger,
		ReconcileEvery: f.reconcileEvery})
	if err != nil {
		closeHandlers()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(cmd.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := worker.Run(ctx); err != nil && ctx.Err() == nil {
			f.Logger.Error("the settlement worker has ended", "err", err)
		}
	})
	sweeper := person.Sweeper{Client: c, Logger: f.Logger}
	running.Go(func() { sweeper.Run(ctx) })
	if p != nil {
		f.Payments = checkout.NewSettlement(c, p, worker, f.public())
		watcher := eventcheck.Watcher{Client: c, Endpoints: f.endpoints, Sender: outbox, Logger: f.Logger}
		running.Go(func() { watcher.Run(ctx) })
	}
	return func() { cancel(); running.Wait(); worker.Close(); closeHandlers() }, nil
}

// useSettlementFrontends delegates payments to other frontends, so that this one needs no secret key.
func (f *frontendFlags) useSettlementFrontends(cmd *cobra.Command) error {
	if err := f.provider.checkNoSecretKey(cmd); err != nil {
		return err
	}
	public := f.public()
	public.TestMode = checkout.TestMode(f.publishableKey)
	settlementClient, err := checkout.NewSettlementClient(f.Secret.SettlementKeys, f.settlement, public)
	if err != nil {
		return console.Usage(cmd, "--settlement: %v", err)
	}
	f.Payments = settlementClient
	return nil
}

// openMailOutbox opens the mail server. Sign-in and order links by mail are offered only when mails are really sent.
func (f *frontendFlags) openMailOutbox(cmd *cobra.Command) (mail.Sender, error) {
	way := f.mailMode
	switch {
	case way == "" && f.mailConfig != "":
		way = mail.BySMTP
	case way == "":
		way = mail.ByNone
	}
	if (way == mail.BySMTP) != (f.mailConfig != "") {
		return nil, console.Usage(cmd, "--mail %s and --mail-config must be given together", mail.BySMTP)
	}
	outbox, err := mail.Open(way, f.mailConfig, f.Logger)
	switch {
	case errors.Is(err, holdfast.Invalid) && way != mail.BySMTP:
		return nil, console.Usage(cmd, "--mail is %s, %s or %s, not %q", mail.BySMTP, mail.ByLog, mail.ByNone, way)
	case err != nil:
		return nil, err
	case way == mail.BySMTP:
		f.Mail = mail.TextSender{Sender: outbox}
	case f.provider.payments != paymentsNone:
		f.Logger.Warn("no mails are sent: receipts are marked as done without a mail, also for orders of the other frontends", "mail", way)
	}
	return outbox, nil
}

// effectHandlers returns the handlers for receipts and notifications. Both always exist: without a mail server or
// webhook they mark the work as done, so that it does not stay pending forever.
func (f *frontendFlags) effectHandlers(c *client.Client, outbox mail.Sender) (_ map[holdfast.EffectKind]settle.EffectHandler, closeAll func(), err error) {
	book := statement.NewOrderReader(c)
	receipts, err := mail.NewReceipts(mail.ReceiptsConfig{Orders: book, PersonalData: c, Vault: f.Persons, Sender: outbox, Locale: f.Locale, Logger: f.Logger, OrderLink: f.orderLink(c),
		OfferLink: func(event client.EventRef, offer holdfast.HoldID) string {
			return f.PublicURL + f.Secret.OfferPath(event, offer)
		}})
	if err != nil {
		return nil, nil, err
	}
	var webhookConfig notify.Config
	if f.notifyConfig != "" {
		if webhookConfig, err = notify.ReadConfig(f.notifyConfig); err != nil {
			return nil, nil, err
		}
	}
	hooks, err := notify.New(notify.Options{Config: webhookConfig, Orders: book, PersonalData: c, Vault: f.Persons, Logger: f.Logger})
	if err != nil {
		return nil, nil, err
	}
	return map[holdfast.EffectKind]settle.EffectHandler{holdfast.EffectReceipt: receipts.Handle, holdfast.EffectNotify: hooks.Handle}, hooks.Close, nil
}

// public returns what browsers need to know about the provider.
func (f *frontendFlags) public() checkout.Provider {
	public := checkout.Provider{Name: f.provider.payments, PublishableKey: f.publishableKey, Methods: f.provider.methods}
	if f.provider.payments == providerSandbox {
		public.SandboxURL = strings.TrimSuffix(cmp.Or(f.provider.sandbox, sandboxDefault), "/")
		for _, m := range sandbox.Methods() {
			if m.Type == "card" || slices.Contains(f.provider.methods, m.Type) {
				public.TestCards = append(public.TestCards, checkout.TestCard{ID: m.ID, Text: m.Description})
			}
		}
	}
	return public
}

// orderLink returns the function that makes the links in receipts.
func (f *frontendFlags) orderLink(c *client.Client) func(event string, order holdfast.OrderID) string {
	return func(event string, order holdfast.OrderID) string {
		ctx, cancel := context.WithTimeout(context.Background(), client.TimeoutDefault)
		defer cancel()
		e, err := c.Locate(ctx, client.Named(event))
		if err != nil {
			return f.PublicURL + "/find"
		}
		return f.PublicURL + f.Secret.OrderPath(e.ID, order)
	}
}
