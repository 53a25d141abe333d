package organize

import (
	"cmp"
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/payments"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/payment"
)

func init() {
	screen(drawRetried)
	screen(drawMarkedRefund)
	screen(drawSelftest)
}

// useProvider lets the operations of an operator's command reach the payment provider. After a login, the site does that.
func useProvider(c *command, provider *payments.ProviderFlags) {
	publicURL := c.Flags().String("public-url", "", "URL of the site, such as https://tickets.example.org")
	c.before(func() error {
		c.app.CompleteOperations = func(cfg *operation.Config) (err error) {
			if *publicURL == "" && c.app.Served != nil {
				cfg.PublicURL = c.app.Served.PublicURL
			}
			cfg.Payments.Sites, _ = c.Flags().GetStringSlice("origins") // none if there is no such flag
			cfg.Payments.Accounts, err = provider.OpenFor(c.Command, c.app)
			return err
		}
		return nil
	})
}

func paymentsConnect(a *cli.App) *command {
	c, in := fromRow(a, organizer.ConnectPaymentAccount)
	keyFile := c.Flags().String("key-file", "", "file with the account's restricted or secret key; required")
	webhookFile := c.Flags().String("webhook-file", "", "file with the signing secrets of its webhooks, one on each line; required")
	var provider payments.ProviderFlags
	provider.AddProvider(c.Command)
	useProvider(c, &provider)
	return c.before(func() error {
		if *keyFile == "" || *webhookFile == "" {
			return c.usage("--key-file and --webhook-file are required")
		}
		key, keyErr := payment.ReadSecret(*keyFile, "")
		secrets, secretsErr := payment.ReadSecrets(*webhookFile, "")
		if err := cmp.Or(keyErr, secretsErr); err != nil {
			return c.usage("%v", err)
		}
		in.SecretKey = key.Reveal()
		for _, secret := range secrets {
			in.WebhookSecrets = append(in.WebhookSecrets, secret.Reveal())
		}
		return nil
	})
}

func paymentsSelftest(a *cli.App) *command {
	c, in := fromRow(a, organizer.RunPaymentSelftest)
	c.run = func() error {
		result, err := call(c, organizer.RunPaymentSelftest, *in)
		if err != nil {
			return err
		}
		return c.printCheck(result, result.Failed() == 0, "%d of %d checks failed", result.Failed(), len(result.Checks))
	}
	c.Flags().StringSlice("origins", nil, "other sites that show the shop in a frame; their domains are checked too")
	var provider payments.ProviderFlags
	provider.Add(c.Command)
	useProvider(c, &provider)
	return c
}

func drawSelftest(w io.Writer, o organizer.Selftest) {
	console.Row(w, "CHECK", "RESULT", "")
	for _, c := range o.Checks {
		console.Row(w, c.Check, c.Result, c.Text)
	}
}

func drawRetried(w io.Writer, o organizer.RetriedEffects) {
	if len(o.Effects) == 0 {
		console.Row(w, "nothing is dead-lettered")
	}
	for _, e := range o.Effects {
		console.Row(w, e, "will be tried again")
	}
}

func drawMarkedRefund(w io.Writer, o organizer.MarkedRefund) {
	console.Row(w, o.Effect, "is completed: the money was returned by other means, "+o.Reference)
}
