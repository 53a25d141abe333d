package serve

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/payments"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/reachability"
)

// This file connects a frontend to the payment provider or to its payment frontends, and starts its background
// work: settling payments, sending emails and notifications, and erasing the personal data of visitors who did not buy.

// openPayments connects to the payment provider and starts the background worker for captures and refunds. The returned
// function stops the worker.
func (f *frontendFlags) openPayments(cmd *cobra.Command, c *client.Client) (stop func(), err error) {
	f.Persons = person.NewVault(f.masterKeys, person.StoreOf(c))
	sender, err := f.openEmailSender(cmd)
	if err != nil {
		return nil, err
	}
	if len(f.paymentFrontendURLs) > 0 {
		return func() {}, f.usePaymentFrontends(cmd)
	}
	// Without payments, the worker is needed only for email, webhooks and vouchers.
	if f.provider.Name == paymentsNone {
		if f.Email == nil && f.sections.Notify == nil {
			return f.startVoucherWorker(cmd.Context(), c)
		}
		return f.startWorker(cmd, c, nil, sender)
	}
	if err := f.provider.ParseMethods(cmd); err != nil {
		return nil, err
	}
	store, err := f.provider.Open(cmd, true, f.Logger)
	if err != nil {
		return nil, err
	}
	store.Client = c
	store.Vault = f.Persons
	mode := holdfast.ModeLive
	if store.Site != nil {
		mode = store.Site.Provider.Mode()
	} else if f.providerIsInTestMode() {
		mode = holdfast.ModeTest
	}
	if err := f.checkGoingLive(cmd, mode); err != nil {
		return nil, err
	}
	if err := claimPaymentMode(cmd, c, mode); err != nil {
		return nil, err
	}
	f.OwnAccounts = &checkout.OwnAccounts{Store: store, Info: f.browserSettings(),
		Worker: paymentworker.Config{Client: c, Name: f.Name, ReconcileEvery: f.reconcileEvery, Stats: &paymentworker.Stats{},
			Traits: f.Persons.AccountKey, Dependencies: f.Dependencies}}
	f.OwnAccounts.Info.TestMode = mode == holdfast.ModeTest
	return f.startWorker(cmd, c, f.OwnAccounts, sender)
}

// providerIsInTestMode reports whether no money moves, as far as the public keys tell. Each must have the mode of its
// secret key.
func (f *frontendFlags) providerIsInTestMode() bool {
	key := f.provider.PublishableKey
	if own := f.sections.PaymentAccounts; !f.provider.SiteAccount && len(own) > 0 {
		key = own[0].PublishableKey
	}
	name := f.provider.Name
	return name == payments.ProviderSandbox || name == payments.ProviderStripe && checkout.IsTestKey(key)
}

// claimPaymentMode refuses live keys for the data of a site in test mode, whose tickets cost nothing and would get in, and test
// keys for a real shop. The directory has the mode, so it also holds after a restore and on a machine that has joined.
func claimPaymentMode(cmd *cobra.Command, c *client.Client, mode holdfast.PaymentMode) error {
	if mode == 0 {
		return nil
	}
	ctx := cmd.Context()
	has, err := conn.AskDirectory(ctx, c, query.PaymentMode, query.None{})
	if err != nil || has == mode {
		return err
	}
	if err := conn.Of(c).SubmitToDirectory(ctx, &command.PutPaymentMode{Mode: mode}); err != nil {
		return err
	}
	has, err = conn.AskDirectory(ctx, c, query.PaymentMode, query.None{})
	if err != nil || has == mode {
		return err
	}
	if has == holdfast.ModeTest {
		return console.Usage(cmd, "the payment keys are live, but this shop's data is from test mode, and its test "+
			`tickets would get in: begin with a new data folder, as docs/start.md says under "Going live"`)
	}
	return console.Usage(cmd, "this shop's data is live, but its payments are now in test mode, so no buyer could pay "+
		"and no refund be made: set payments to stripe with the live keys, or try it out with another data folder")
}

// paymentAccount asks the provider for the shop's account. It returns "" if it has none.
func (f *frontendFlags) paymentAccount(ctx context.Context) (string, error) {
	if f.OwnAccounts == nil || f.OwnAccounts.Store.Site == nil {
		return "", nil
	}
	return f.OwnAccounts.Store.Site.Provider.Account(ctx)
}

// startWorker starts the worker that sends emails and webhooks, and settles the payments of the site's own account. own is
// nil if this frontend handles no payments. The frontend itself runs the workers of the organizations' accounts.
func (f *frontendFlags) startWorker(
	cmd *cobra.Command, c *client.Client, own *checkout.OwnAccounts, sender mail.Sender,
) (stop func(), err error) {
	cfg := paymentworker.Config{Client: c, Name: f.Name}
	var inSettings []accounts.Settings
	if own != nil {
		cfg = own.Worker
		if site := own.Store.Site; site != nil {
			cfg.Provider = site.Provider
			cfg.RateLimits = site.Limits
		}
		if inSettings, err = f.readAccounts(own.Store); err != nil {
			return nil, err
		}
	}
	handlers, hooks, err := f.effectHandlers(cmd.Context(), c, sender)
	if err != nil {
		return nil, err
	}
	_, isPaced := sender.(*mail.Pacer)
	f.Messaging = &reachability.Messaging{SendsEmail: isPaced, DiscardsEmail: sender != nil && !isPaced,
		HasNotify: f.sections.Notify != nil, Live: own != nil && !own.Info.TestMode}
	cfg.Handlers = voucherworker.Worker{Client: c, Vault: f.Persons, Log: f.Logger}.Handlers(handlers)
	cfg.PrepareShard = hooks.SubscribeShard
	cfg.Logger = f.Logger
	worker, err := paymentworker.New(cmd.Context(), cfg)
	if err != nil {
		hooks.Close()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(cmd.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := worker.Run(ctx); err != nil && ctx.Err() == nil {
			f.Logger.Error("the payment worker has ended", "err", err)
		}
	})
	stopSweeper := f.startSweeper(ctx, c)
	if cfg.Provider != nil {
		f.Payments = checkout.NewDirectPayments(c, cfg.Provider, worker, f.browserSettings())
	}
	for i, in := range inSettings {
		running.Go(func() { storeAccount(ctx, own.Store, f.sections.PaymentAccounts[i].Organization, in, f.Logger) })
	}
	watcher := eventcheck.Watcher{Client: c, Endpoints: f.endpoints, Sender: sender, Logger: f.Logger,
		Brands: brand.NewCache(c, f.Theme), PublicURL: f.PublicURL}
	if own != nil {
		watcher.Accounts = own.Store
	}
	running.Go(func() { watcher.Run(ctx) })
	return func() {
		cancel()
		stopSweeper()
		running.Wait()
		worker.Close()
		hooks.Close()
	}, nil
}

// startVoucherWorker is startWorker for a frontend without payments, email and webhooks. Its box office still takes vouchers.
func (f *frontendFlags) startVoucherWorker(ctx context.Context, c *client.Client) (stop func(), _ error) {
	worker, err := paymentworker.New(ctx, paymentworker.Config{Client: c, Name: f.Name, Logger: f.Logger,
		Handlers: voucherworker.Worker{Client: c, Vault: f.Persons, Log: f.Logger}.Handlers(nil)})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = worker.Run(ctx) }) // it ends only with ctx
	stopSweeper := f.startSweeper(ctx, c)
	return func() {
		cancel()
		stopSweeper()
		running.Wait()
		worker.Close()
	}, nil
}

// startSweeper erases the personal data of visitors who did not buy, and converts the consents of v0.1.0, until stop is called.
func (f *frontendFlags) startSweeper(ctx context.Context, c *client.Client) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	sweeper := person.Sweeper{Client: c, Logger: f.Logger}
	var running sync.WaitGroup
	running.Go(func() { sweeper.Run(ctx) })
	if f.Persons != nil {
		running.Go(func() { customer.Store{Client: c, Vault: f.Persons}.RunConversion(ctx, f.Logger) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// usePaymentFrontends makes this frontend forward payment requests to other frontends, so that it does not need the
// payment provider's secret key itself.
func (f *frontendFlags) usePaymentFrontends(cmd *cobra.Command) error {
	if err := f.provider.CheckNoSecretKey(cmd); err != nil {
		return err
	}
	if err := f.provider.ParseMethods(cmd); err != nil {
		return err
	}
	if len(f.sections.PaymentAccounts) > 0 {
		return console.Usage(cmd, "--payment-frontends: a frontend that delegates payments must not have the section payment_accounts")
	}
	public := f.browserSettings()
	public.TestMode = checkout.IsTestKey(f.provider.PublishableKey)
	forwarded, err := checkout.NewForwardedPayments(f.Secret.ForwardingKeys, f.paymentFrontendURLs, public)
	if err != nil {
		return console.Usage(cmd, "--payment-frontends: %v", err)
	}
	f.PaymentFrontends = forwarded
	if f.provider.Name != paymentsNone {
		f.Payments = forwarded
	}
	return nil
}

// openEmailSender returns the email sender that the flags select, or nil if they say nothing about email. It sets f.Email,
// which sends sign-in codes and order links, only if people can read the emails: with SMTP, or in the mailbox of test mode.
func (f *frontendFlags) openEmailSender(cmd *cobra.Command) (mail.Sender, error) {
	if f.Mailbox != nil {
		f.Email = f.Mailbox
		return f.Mailbox, nil
	}
	if f.sections.SMTP == nil && f.emailMode == "" {
		if len(f.paymentFrontendURLs) == 0 {
			f.Logger.Warn("no email server is set: emails wait for a frontend that has one; " +
				`add the section smtp to the settings, or "email: none" if the site sends no email`)
		}
		return nil, nil
	}
	mode := cmp.Or(f.emailMode, mail.ModeSMTP)
	if mode == mail.ModeSMTP && f.sections.SMTP == nil {
		return nil, console.Usage(cmd, "--email %s needs the section smtp of the settings, or --email-config",
			mail.ModeSMTP)
	}
	sender, err := mail.Open(mode, f.sections.SMTP, f.Logger)
	switch {
	case errors.Is(err, holdfast.Invalid) && mode != mail.ModeSMTP:
		return nil, console.Usage(cmd, "--email is %s, %s or %s, not %q",
			mail.ModeSMTP, mail.ModeLog, mail.ModeNone, mode)
	case err != nil:
		return nil, err
	case mode == mail.ModeSMTP:
		sender = mail.NewPacer(sender.(mail.Server), f.Dependencies)
		f.Email = sender
	case f.provider.Name != paymentsNone || f.sections.Notify != nil:
		f.Logger.Warn(
			"no emails are sent: receipts are marked as done without an email, also for orders of the other frontends",
			"email",
			mode,
		)
	}
	return sender, nil
}

// effectHandlers returns the handlers of two background tasks: emailing receipts and sending webhooks to organizers.
// Without a sender there is none for emails, which are left to other frontends.
func (f *frontendFlags) effectHandlers(
	ctx context.Context, c *client.Client, sender mail.Sender,
) (_ map[holdfast.EffectKind]paymentworker.EffectHandler, _ *webhook.Webhooks, err error) {
	signer, err := f.Secret.TicketSigner(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	f.Printer = &ticket.Printer{Log: f.Logger}
	orders := ordersummary.NewOrderReader(c)
	emails := mail.ReceiptsConfig{
		Orders:       orders,
		PersonalData: person.StoreOf(c),
		Vault:        f.Persons,
		Sender:       sender,
		Signer:       signer,
		Printer:      f.Printer,
		Wallets:      f.Wallets,
		Brands:       brand.NewCache(c, f.Theme),
		Locale:       f.Locale,
		Logger:       f.Logger,
		OrderLink: func(event holdfast.EventID, order holdfast.OrderID, ticketVersion uint16) string {
			return f.PublicURL + f.Secret.OrderPath(event, order, ticketVersion)
		},
		FriendLinks:     f.Secret,
		SubscribePath:   f.Secret.SubscribePath,
		Customers:       customer.Store{Client: c, Vault: f.Persons},
		BounceKeys:      f.Secret.BounceKeys,
		PublicURL:       f.PublicURL,
		PaymentLinkPath: f.Secret.PaymentLinkPath,
		RenewalPath:     f.Secret.RenewalPath,
		OfferLink: func(event holdfast.EventRef, offer holdfast.HoldID) string {
			return f.PublicURL + f.Secret.OfferPath(event, offer)
		},
	}
	handlers := map[holdfast.EffectKind]paymentworker.EffectHandler{}
	if sender != nil {
		receipts, err := mail.NewReceipts(emails)
		if err != nil {
			return nil, nil, err
		}
		handlers[holdfast.EffectReceipt] = receipts.Handle
	}
	hooks, err := webhook.New(webhook.Options{
		Config:       f.Webhooks,
		Dependencies: f.Dependencies,
		Client:       c,
		Orders:       orders,
		PersonalData: person.StoreOf(c),
		Vault:        f.Persons,
		Logger:       f.Logger,
	})
	if err != nil {
		return nil, nil, err
	}
	handlers[holdfast.EffectNotify] = hooks.Handle
	return handlers, hooks, nil
}

// browserSettings returns the payment provider's settings that are sent to browsers, such as the publishable key.
func (f *frontendFlags) browserSettings() checkout.ProviderInfo {
	public := checkout.ProviderInfo{
		Name:           f.provider.Name,
		PublishableKey: f.provider.PublishableKey,
		Methods:        f.provider.Methods,
	}
	if f.provider.Name == payments.ProviderSandbox {
		public.SandboxURL = strings.TrimSuffix(cmp.Or(f.provider.SandboxURL, payments.SandboxURLDefault), "/")
		if f.Sandbox != nil {
			public.SandboxURL = "" // browsers find it on this site, by whichever name they reach that
		}
		for _, m := range sandbox.Methods() {
			if f.Sandbox != nil && m.Type == "card" && !slices.Contains(checkoutCards, m.ID) {
				continue
			}
			if m.Type == "card" || slices.Contains(f.provider.Methods, m.Type) {
				public.TestCards = append(public.TestCards, checkout.TestCard{
					ID:     m.ID,
					Number: m.Number,
					Text:   m.Description,
				})
			}
		}
	}
	return public
}
