package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file has the organizations' payment accounts that the operator keeps in the settings. A frontend stores them in the
// directory when it starts, where those that owners have entered are too.

// accountSettings is an entry of the section payment_accounts.
type accountSettings struct {
	Organization      string   `yaml:"organization"`
	KeyFile           string   `yaml:"key_file"`
	WebhookFile       string   `yaml:"webhook_file"`
	PublishableKey    string   `yaml:"publishable_key"`
	Methods           []string `yaml:"methods"`
	RequestsPerSecond uint32   `yaml:"requests_per_second"`
}

// readAccounts reads the keys of the section payment_accounts, in its order, and checks their form.
func (f *frontendFlags) readAccounts(store *accounts.Store) (all []accounts.Settings, _ error) {
	for i, entry := range f.sections.PaymentAccounts {
		in, err := entry.read(f.provider.AllowSlow)
		if err == nil {
			_, err = store.Check(in)
		}
		if err != nil {
			return nil, &holdfast.Error{Kind: holdfast.Invalid, Field: fmt.Sprintf("payment_accounts[%d]", i), Message: err.Error()}
		}
		all = append(all, in)
	}
	return all, nil
}

func (a *accountSettings) read(allowSlow bool) (none accounts.Settings, _ error) {
	if a.Organization == "" || a.KeyFile == "" || a.WebhookFile == "" {
		return none, errors.New("organization, key_file and webhook_file are required")
	}
	if slow := payment.Methods(a.Methods).FirstSlow(); slow != "" && !allowSlow {
		return none, errors.New(slow + " keeps seats for days: remove it, or set allow_slow_payments")
	}
	key, keyErr := payment.ReadSecret(a.KeyFile, "")
	secrets, secretsErr := payment.ReadSecrets(a.WebhookFile, "")
	return accounts.Settings{SecretKey: key, WebhookSecrets: secrets, PublishableKey: a.PublishableKey, Methods: a.Methods,
		RequestsPerSecond: a.RequestsPerSecond, FromSettings: true}, cmp.Or(keyErr, secretsErr)
}

// storeAccount stores an account of the settings, unless the directory has it so. It tries until the provider and the
// cluster answer. A key that the provider refuses does not stop the frontend, which has other accounts to serve.
func storeAccount(ctx context.Context, store *accounts.Store, organization string, in accounts.Settings, log *slog.Logger) {
	const pause = 5 * time.Second
	for {
		has, err := store.Has(ctx, organization, in)
		if err == nil && !has {
			_, err = store.Put(ctx, organization, "", in)
		}
		if err == nil || ctx.Err() != nil {
			return
		}
		log.Error("a payment account of the settings is not connected", "organization", organization, "error", err)
		if errors.Is(err, holdfast.Invalid) || !timing.Sleep(ctx, pause) {
			return
		}
	}
}
