package stripe

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// The names of the providers that have Stripe's API, in settings and in the records of accounts.
const (
	Name        = "stripe"
	SandboxName = "sandbox"
)

// Connector is the payment.Connector of Stripe or, with a BaseURL, of a sandbox. Its fields are those of Config.
type Connector struct {
	BaseURL   string
	Transport http.RoundTripper
}

// Name returns Name or SandboxName.
func (c Connector) Name() string {
	if c.BaseURL != "" {
		return SandboxName
	}
	return Name
}

// Requirements returns the permissions of a restricted key, and the types of events for the webhook.
func (Connector) Requirements() payment.Requirements {
	return payment.Requirements{Permissions: NeededPermissions(), WebhookEvents: NeededEvents()}
}

// CheckWebhookSecret checks the secret's prefix.
func (Connector) CheckWebhookSecret(secret payment.Secret) error {
	if !strings.HasPrefix(secret.Reveal(), "whsec_") {
		return invalidError("configure", "enter the webhook's signing secret, which begins with whsec_")
	}
	return nil
}

// Connect returns a *Client.
func (c Connector) Connect(
	key payment.Secret, webhookSecrets []payment.Secret, methods payment.Methods,
) (payment.Provider, error) {
	client, err := New(Config{APIKey: key, WebhookSecrets: webhookSecrets, Methods: methods,
		BaseURL: c.BaseURL, Transport: c.Transport})
	if err != nil {
		return nil, err
	}
	return client, nil
}

// Limits fills in the limits of an ordinary account. Stripe allows a test key less, and a sandbox does not.
func (c Connector) Limits(mode holdfast.PaymentMode, given payment.RateLimits) payment.RateLimits {
	if c.Name() == Name && mode == holdfast.ModeTest {
		given.TotalPerSecond = cmp.Or(given.TotalPerSecond, payment.TotalLimitTestMode)
	}
	return given.WithDefaults()
}
