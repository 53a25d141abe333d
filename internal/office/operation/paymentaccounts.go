package operation

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/selftest"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/organization"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file has the operations on an organization's accounts at the payment provider.

// Payments is what those operations need.
type Payments struct {
	Accounts *accounts.Store // nil on a site without payments
	Sites    []string        // the origins of other sites that may show the shop in a frame
	Changed  func()          // is called after an account has changed; may be nil
}

const (
	providerCallsPerHour = 60
	providerCallsBurst   = 20
	inspectTimeout       = 25 * time.Second
)

func init() {
	handleOrganization(organizer.ListPaymentAccounts, func(c *Call, _ *organizer.None) (organizer.PaymentAccountList, error) {
		all, err := c.paymentAccounts()
		return organizer.PaymentAccountList{Items: all}, err
	})
	handleOrganization(organizer.ConnectPaymentAccount, connectPaymentAccount)
	handleOrganization(organizer.DisconnectPaymentAccount, disconnectPaymentAccount)
	handle(organizer.RunPaymentSelftest, runPaymentSelftest)
}

func (c *Call) paymentAccounts() ([]organizer.PaymentAccount, error) {
	list, err := conn.AskDirectory(c, c.Client, query.PaymentAccounts, query.PaymentAccountsRequest{Organization: c.User.Organization})
	all := []organizer.PaymentAccount{}
	for _, stored := range list.Own {
		all = append(all, c.paymentAccountOf(stored.Account))
	}
	for _, id := range list.Usable[len(all):] {
		all = append(all, organizer.PaymentAccount{Account: id, Source: "site"})
	}
	return all, err
}

func (c *Call) paymentAccountOf(a organization.PaymentAccount) organizer.PaymentAccount {
	out := organizer.PaymentAccount{Account: a.ID, Source: "owner", Mode: a.Mode.String(), PublishableKey: a.PublishableKey,
		Methods: a.Methods, RequestsPerSecond: a.RequestsPerSecond, WebhookURL: c.PublicURL + accounts.WebhookPathOf(a.Organization)}
	if a.FromSettings {
		out.Source = "settings"
	}
	if len(a.Methods) == 0 {
		out.Methods = []string{"card"}
	}
	return out
}

// admitProviderCalls returns the store of accounts, unless the organization has called the provider too often.
func (c *Call) admitProviderCalls() (*accounts.Store, error) {
	if c.Payments.Accounts == nil {
		return nil, apierror.Invalid("payments", "this site takes no payments: its operator can set payments to stripe")
	}
	if wait, ok := c.providerCalls.Take(c.User.Organization); !ok {
		return nil, &holdfast.Error{Kind: holdfast.Overloaded, Subcode: "too_many_calls", RetryAfter: wait,
			Message: "too many checks of payment accounts; nothing was changed: try again in a minute"}
	}
	return c.Payments.Accounts, nil
}

func (c *Call) paymentAccountsChanged() {
	if c.Payments.Changed != nil {
		c.Payments.Changed()
	}
}

func connectPaymentAccount(c *Call, in *organizer.PaymentKeysRequest) (none organizer.PaymentAccount, _ error) {
	store, err := c.admitProviderCalls()
	if err != nil {
		return none, err
	}
	settings := accounts.Settings{SecretKey: payment.NewSecret(in.SecretKey), PublishableKey: in.PublishableKey,
		Methods: in.Methods, RequestsPerSecond: in.RequestsPerSecond}
	for _, secret := range in.WebhookSecrets {
		settings.WebhookSecrets = append(settings.WebhookSecrets, payment.NewSecret(secret))
	}
	stored, err := store.Put(c, c.User.Organization, c.author(), settings)
	if err != nil {
		return none, err
	}
	c.paymentAccountsChanged()
	return c.paymentAccountOf(stored), nil
}

func disconnectPaymentAccount(c *Call, in *organizer.PaymentAccountRef) (none organizer.None, _ error) {
	all, err := c.paymentAccounts()
	if err != nil {
		return none, err
	}
	isOwn := func(a organizer.PaymentAccount) bool { return a.Account == in.Account && a.Source != "site" }
	if !slices.ContainsFunc(all, isOwn) {
		return none, apierror.NotFound("payment account")
	}
	store := accounts.Store{Client: c.DataClient}
	defer c.paymentAccountsChanged()
	return none, store.Remove(c, c.User.Organization, c.author(), in.Account)
}

func runPaymentSelftest(c *Call, in *organizer.SelftestRequest) (out organizer.Selftest, err error) {
	if c.User.Organization == "" { // an operator need not name the only one
		only, err := conn.AskDirectory(c, c.Client, query.Profile, query.ProfileRequest{})
		if err != nil || only.Organization == "" {
			return out, cmp.Or[error](err, apierror.Invalid("organization", "name the organization whose account is to be tried"))
		}
		c.User.Organization = only.Organization
	}
	all, err := c.paymentAccounts()
	if err != nil {
		return out, err
	}
	at := slices.IndexFunc(all, func(a organizer.PaymentAccount) bool { return in.Account == "" || a.Account == in.Account })
	if len(all) == 0 {
		return out, apierror.Invalid("account", "the organization has no payment account: connect one first")
	} else if at < 0 {
		return out, apierror.NotFound("payment account")
	}
	out.Account = all[at].Account
	store, err := c.admitProviderCalls()
	if err != nil {
		return out, err
	}
	account, err := store.Find(c, out.Account)
	if err != nil {
		return out, err
	}
	if account != store.Site {
		defer account.Provider.Close()
	}
	ctx, cancel := context.WithTimeout(c, inspectTimeout)
	defer cancel()
	results := selftest.Inspect(ctx, account.Provider, hostsOf(append([]string{c.PublicURL}, c.Payments.Sites...)))
	if !in.ReadOnly {
		results = append(results, selftest.Play(ctx, selftest.Config{
			Account:      account,
			Organization: c.User.Organization,
			Frontend:     c.DataClient,
			Owner:        c.Client,
			CreateEvent: func(ctx context.Context, spec eventspec.Spec) (holdfast.EventRef, error) {
				created, err := eventplan.Put(ctx, c.Client, spec)
				return created.EventRef, err
			},
			WebhookURL: c.PublicURL + accounts.WebhookPathOf(account.Organization),
		})...)
	}
	for _, r := range results {
		out.Checks = append(out.Checks, organizer.SelftestCheck{Check: r.Check, Result: string(r.Outcome), Text: r.Text})
	}
	return out, nil
}

// hostsOf returns the host names in some URLs, each once.
func hostsOf(addresses []string) (hosts []string) {
	for _, address := range addresses {
		if u, err := url.Parse(address); err == nil && u.Hostname() != "" && !slices.Contains(hosts, u.Hostname()) {
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts
}
