package payments

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/process/reload"
)

// ProviderFlags select the payment provider. Secret keys come from files or the environment, because other users of the
// machine could see a flag's value in the process list.
type ProviderFlags struct {
	Name       string
	SandboxURL string
	// SiteAccount is false if the site has no account of its own, and only organizations have.
	SiteAccount    bool
	PublishableKey string
	keyFile        string
	webhookFile    string
	AllowSlow      bool
	methodNames    []string
	Methods        payment.Methods // ParseMethods sets this from methodNames
	limits         payment.RateLimits
}

// Names of the payment providers, and of the environment variables that hold Stripe's secrets.
const (
	ProviderStripe  = stripe.Name
	ProviderSandbox = stripe.SandboxName

	StripeKeyEnv      = "HOLDFAST_STRIPE_KEY"
	StripeWebhookEnv  = "HOLDFAST_STRIPE_WEBHOOK_SECRET"
	SandboxURLDefault = "http://127.0.0.1:7480"
)

// AddProvider adds the flags that say where the provider is.
func (f *ProviderFlags) AddProvider(c *cobra.Command) {
	c.Flags().StringVar(&f.Name, "payments", "", "payment provider: stripe or sandbox; required")
	c.Flags().StringVar(&f.SandboxURL, "sandbox", SandboxURLDefault, "with --payments sandbox: URL of the sandbox")
}

// Add adds those of AddProvider, and the flags of the site's own account.
func (f *ProviderFlags) Add(c *cobra.Command) {
	f.AddProvider(c)
	c.Flags().BoolVar(&f.SiteAccount, "site-account", true,
		"the site has an account of its own at the provider; with false, each organization needs its own")
	c.Flags().StringVar(&f.PublishableKey, "publishable-key", "", "the provider's publishable key, which browsers use")
	c.Flags().StringVar(&f.keyFile, "payments-key-file", "",
		"file with the provider's secret key; default: environment variable "+StripeKeyEnv)
	c.Flags().StringVar(&f.webhookFile, "payments-webhook-file", "",
		"file with the secrets of the provider's webhooks, one on each line; default: environment variable "+StripeWebhookEnv)
	c.Flags().Uint32Var(&f.limits.ReadsPerSecond, "payments-reads", payment.EndpointLimitDefault,
		"requests per second that the provider allows the account per read endpoint")
	c.Flags().Uint32Var(&f.limits.WritesPerSecond, "payments-writes", payment.EndpointLimitDefault,
		"requests per second that the provider allows the account per write endpoint")
	c.Flags().Uint32Var(&f.limits.TotalPerSecond, "payments-total", 0,
		"requests per second that the provider allows the account in total; 0: twice the sum of --payments-reads and --payments-writes, or 25 with a test key of Stripe")
}

// AddMethods adds the --payment-methods flag, for commands that create payments.
func (f *ProviderFlags) AddMethods(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.methodNames, "payment-methods", []string{"card"},
		"payment methods that buyers are offered, by Stripe's names, such as card,link,ideal; docs/operating/providers.md lists them")
	c.Flags().BoolVar(&f.AllowSlow, "allow-slow-payments", false,
		"allow direct debits in --payment-methods; their seats are kept for days, until the bank answers")
}

// ParseMethods validates --payment-methods and stores the result in f.Methods.
func (f *ProviderFlags) ParseMethods(cmd *cobra.Command) (err error) {
	if f.Methods, err = payment.ParseMethods(f.methodNames); err != nil {
		return console.Usage(cmd, "--payment-methods: %v", err)
	}
	if slow := f.Methods.FirstSlow(); slow != "" && !f.AllowSlow {
		return console.Usage(
			cmd,
			"--payment-methods: %s confirms a payment only after days, and its seats are kept that long: "+
				"remove it, or add --allow-slow-payments",
			slow,
		)
	}
	return nil
}

// CheckNoSecretKey validates the flags of a frontend that forwards payments to other frontends. It returns an error if
// this frontend was given the payment provider's secret key.
func (f *ProviderFlags) CheckNoSecretKey(cmd *cobra.Command) error {
	switch {
	case f.Name != ProviderStripe && f.Name != ProviderSandbox:
		return console.Usage(cmd, "--payments is required: stripe or sandbox")
	case f.keyFile != "" || os.Getenv(StripeKeyEnv) != "":
		return console.Usage(
			cmd,
			"--payment-frontends: a frontend that delegates payments must not have the provider's secret key; remove --payments-key-file and %s",
			StripeKeyEnv,
		)
	}
	return nil
}

// providerKeys holds the API key and the webhook secrets for the account at the payment provider.
type providerKeys struct {
	key      payment.Secret
	webhooks []payment.Secret
}

// openKeys loads the provider's API key and, if webhooks is true, its webhook secrets. The result is reloaded whenever
// their files change.
func (f *ProviderFlags) openKeys(webhooks bool, log *slog.Logger) (*reload.Value[providerKeys], error) {
	read := func(last *providerKeys) (*providerKeys, error) {
		var next providerKeys
		var err error
		if next.key, err = payment.ReadSecret(f.keyFile, StripeKeyEnv); err != nil {
			return nil, fmt.Errorf("the provider's secret key: %w", err)
		}
		if webhooks {
			if next.webhooks, err = payment.ReadSecrets(f.webhookFile, StripeWebhookEnv); err != nil {
				return nil, fmt.Errorf("the secret of the webhooks: %w", err)
			}
		}
		if last != nil && !stripe.SameMode(last.key, next.key) {
			return nil, errors.New("the provider's secret key is of another mode (live or test)")
		}
		return &next, nil
	}
	files := slices.DeleteFunc([]string{f.keyFile, f.webhookFile}, func(file string) bool { return file == "" })
	return reload.New(log, read, files...)
}

// Open returns the accounts at the selected provider, without the store's client and vault. If webhooks is true, it also
// loads the secrets that verify the webhooks of the site's own account. It sends no request.
func (f *ProviderFlags) Open(cmd *cobra.Command, webhooks bool, log *slog.Logger) (*accounts.Store, error) {
	var connector stripe.Connector
	switch f.Name {
	case ProviderStripe:
	case ProviderSandbox:
		connector.BaseURL = cmp.Or(f.SandboxURL, SandboxURLDefault)
	case "":
		return nil, console.Usage(cmd, "--payments is required: stripe or sandbox")
	default:
		return nil, console.Usage(cmd, "--payments is stripe or sandbox, not %q", f.Name)
	}
	store := &accounts.Store{Connector: connector}
	if !f.SiteAccount {
		return store, nil
	}
	cfg := stripe.Config{BaseURL: connector.BaseURL, Methods: f.Methods}
	keys, err := f.openKeys(webhooks, log)
	if err != nil {
		return nil, console.Usage(cmd, "%v", err)
	}
	cfg.APIKey = keys.Get().key
	cfg.CurrentKeys = func() (payment.Secret, []payment.Secret) {
		now := keys.Get()
		return now.key, now.webhooks
	}
	p, err := stripe.New(cfg)
	if err != nil {
		return nil, console.Usage(cmd, "--payments %s: %v", f.Name, err)
	}
	if f.PublishableKey != "" {
		if err := p.CheckPublishable(f.PublishableKey); err != nil {
			return nil, console.Usage(cmd, "--publishable-key: %v", err)
		}
	}
	store.Site = &accounts.Account{Provider: p, PublishableKey: f.PublishableKey, Methods: f.Methods,
		Limits: connector.Limits(p.Mode(), f.limits)}
	return store, nil
}

// OpenFor is Open for a command of an operator, which has the flag of cli.AddMasterKeysFlag.
func (f *ProviderFlags) OpenFor(cmd *cobra.Command, a *cli.App) (*accounts.Store, error) {
	store, err := f.Open(cmd, false, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	if store.Client, err = a.Connect(); err != nil {
		return nil, err
	}
	store.Vault, err = cli.OpenVault(cmd, store.Client)
	return store, err
}

// PublishableEnv names the environment variable that holds Stripe's publishable key, which is safe to show to browsers.
const PublishableEnv = "HOLDFAST_STRIPE_PUBLISHABLE_KEY"

func (a *app) paymentsSandbox() *cobra.Command {
	var listen, keyFile, webhookFile, journal string
	var webhooks []string
	var seed uint64
	var organizations []string
	var latency, spread time.Duration
	var duplicates, lost, rateLimit uint32
	c := &cobra.Command{
		Use:   "sandbox",
		Short: "Run a test payment provider with Stripe's API",
		Long: `Run a test payment provider that speaks the part of Stripe's API that holdfast uses. It moves no money. Frontends use it
with --payments sandbox. The keys come from the environment or from files; invent them, but they must begin with sk_test_
and pk_test_. docs/reference/sandbox.md lists the test cards and the faults that it can simulate.`,
		Example: `  export HOLDFAST_STRIPE_KEY=sk_test_$(openssl rand -hex 12) HOLDFAST_STRIPE_PUBLISHABLE_KEY=pk_test_$(openssl rand -hex 12)
  export HOLDFAST_STRIPE_WEBHOOK_SECRET=whsec_$(openssl rand -hex 12)
  holdfast payments sandbox --webhook http://127.0.0.1:8080/webhooks/stripe --journal sandbox.journal`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg := sandbox.Config{
				Seed:     seed,
				Journal:  journal,
				Latency:  sandbox.Latency{Mean: latency, Max: 20 * latency},
				Webhooks: sandbox.Webhooks{Spread: spread, DuplicatesPerMille: duplicates, LostPerMille: lost},
			}
			cfg.ReadsPerSecond = rateLimit
			cfg.WritesPerSecond = rateLimit
			cfg.TotalPerSecond = rateLimit
			var err error
			if cfg.SecretKey, err = payment.ReadSecret(keyFile, StripeKeyEnv); err != nil {
				return console.Usage(cmd, "the secret key: %v", err)
			}
			if cfg.PublishableKey, err = payment.ReadSecret("", PublishableEnv); err != nil {
				return console.Usage(cmd, "the publishable key: %v", err)
			}
			if len(webhooks) > 0 {
				secret, err := payment.ReadSecret(webhookFile, StripeWebhookEnv)
				if err != nil {
					return console.Usage(cmd, "the secret of the webhooks: %v", err)
				}
				for _, url := range webhooks {
					cfg.Endpoints = append(cfg.Endpoints, sandbox.Endpoint{URL: url, Secret: secret})
				}
			}
			return a.runSandbox(cmd, listen, cfg, organizations)
		},
	}
	c.Flags().StringVar(&listen, "listen", strings.TrimPrefix(SandboxURLDefault, "http://"),
		"address to listen on; loopback only, because the connection is not encrypted")
	c.Flags().StringVar(&keyFile, "payments-key-file", "",
		"file with the secret key; default: environment variable "+StripeKeyEnv)
	c.Flags().StringVar(&webhookFile, "payments-webhook-file", "",
		"file with the secret of the webhooks; default: environment variable "+StripeWebhookEnv)
	c.Flags().StringArrayVar(&webhooks, "webhook", nil, "send webhooks to this URL; can be repeated")
	c.Flags().StringSliceVar(&organizations, "organizations", nil,
		"also have an account acct_NAME for each of these; its keys are the main ones with _NAME at the end, and its webhooks go to URL/NAME")
	c.Flags().StringVar(&journal, "journal", "", "file that keeps the payments across restarts")
	c.Flags().Uint64Var(&seed, "seed", 1, "seed of ids, latencies and the order of webhooks")
	c.Flags().Uint32Var(&rateLimit, "rate-limit", 0,
		"requests per second for every endpoint and in all; 0: as an ordinary Stripe account, 25 for each endpoint and 100 in all")
	c.Flags().DurationVar(&latency, "latency", 0, "mean response time")
	c.Flags().DurationVar(&spread, "webhook-spread", 0,
		"delay webhooks randomly by up to this time, which also changes their order")
	c.Flags().Uint32Var(&duplicates, "webhook-duplicates", 0, "how many of 1000 webhooks are sent twice")
	c.Flags().Uint32Var(&lost, "webhook-lost", 0, "how many of 1000 webhooks are not sent")
	return c
}

func (a *app) runSandbox(cmd *cobra.Command, listen string, cfg sandbox.Config, organizations []string) error {
	host, _, err := net.SplitHostPort(listen)
	if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
		return console.Usage(cmd, "--listen %s: must be a loopback address like 127.0.0.1:7480", listen)
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return fmt.Errorf("the sandbox cannot listen: %w", err)
	}
	s, err := sandbox.New(cfg)
	if err != nil {
		return console.Usage(cmd, "%v", err)
	}
	var others []*sandbox.Server
	for _, name := range organizations {
		other, err := sandbox.New(cfg.ForOrganization(name))
		if err != nil {
			return console.Usage(cmd, "--organizations: %v", err)
		}
		defer other.Close()
		others = append(others, other)
	}
	fmt.Fprintf(a.Err, "holdfast: the payment sandbox (process %d) listens on http://%s; it moves no money\n",
		os.Getpid(), l.Addr())
	return s.Serve(cmd.Context(), l, others...)
}
