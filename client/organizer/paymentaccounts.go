package organizer

// ListPaymentAccounts lists the accounts at the payment provider that the organization's events may name.
var ListPaymentAccounts = define[None, PaymentAccountList](Row{Name: "listPaymentAccounts",
	Route: "GET /payment-accounts", Roles: Owners, Command: "payments accounts",
	Summary: "List the accounts at the payment provider that an organization sells with",
	Args:    "ORGANIZATION",
	Columns: paymentAccountColumns,
})

const paymentAccountColumns = "account source provider mode methods webhook_url:webhook former_owner"

// PaymentAccountList has the organization's own accounts, the newest first, and then those that an operator has granted.
// New events get the first.
type PaymentAccountList struct {
	Items []PaymentAccount `json:"items"`
}

// PaymentAccount is an account at the payment provider. Its secret keys cannot be read.
type PaymentAccount struct {
	Account string `json:"account"` // the provider's id, such as acct_1abc
	// Source says who has the keys: owner, settings (the operator's, for this organization) or site (the site's own account).
	Source string `json:"source" jsonschema:"enum=owner,enum=settings,enum=site"`
	// The next fields are empty for the site's own account.
	Provider          string   `json:"provider,omitempty"` // stripe, or sandbox for holdfast's test provider
	Mode              string   `json:"mode,omitempty" jsonschema:"enum=test,enum=live"`
	PublishableKey    string   `json:"publishable_key,omitempty"`
	Methods           []string `json:"methods,omitempty"`
	RequestsPerSecond uint32   `json:"requests_per_second,omitempty"`
	WebhookURL        string   `json:"webhook_url,omitempty"` // where the provider must send its webhooks
	// FormerOwner is set if whoever connected the account is no longer an owner. No further event can name it until an owner
	// confirms it: see ConfirmPaymentAccount.
	FormerOwner string `json:"former_owner,omitempty"`
}

// ConnectPaymentAccount stores the keys of the organization's own account, after the provider has accepted them. Keys of
// an account that is connected already replace its keys and settings. Frontends use them within seconds.
var ConnectPaymentAccount = define[PaymentKeysRequest, PaymentAccount](Row{Name: "connectPaymentAccount",
	Route: "POST /payment-accounts", Roles: Owners, Command: "payments connect",
	Summary: "Connect an organization's own account at Stripe, or replace its keys",
	Args:    "ORGANIZATION",
	Needs:   MasterKeys,
	Help: `The keys are stored encrypted, and cannot be read again. Only the files' owner may be able to read them.
docs/organizers/payments.md says how to make the keys.`,
	Example: "holdfast payments connect acme --key-file key --webhook-file whsec --publishable-key pk_live_...",
	Columns: paymentAccountColumns,
})

// PaymentKeysRequest has the keys of an account at Stripe.
type PaymentKeysRequest struct {
	SecretKey string `json:"secret_key" cli:"-"` // a restricted or secret key
	// WebhookSecrets has the signing secret of each webhook of the account that goes to this site, at most 4.
	WebhookSecrets []string `json:"webhook_secrets" cli:"-"`
	PublishableKey string   `json:"publishable_key" cli:",required" help:"the account's key for browsers, pk_…"`
	Methods        []string `json:"methods,omitempty" cli:",commas" help:"what buyers can pay with, by Stripe's names; default: card"`
	// RequestsPerSecond is the account's rate limit, if Stripe has raised it; 0 means the ordinary 100.
	RequestsPerSecond uint32 `json:"requests_per_second,omitempty" help:"the account's rate limit, if Stripe has raised it"`
}

// DisconnectPaymentAccount deletes the keys of an organization's own account. Its events then take no payments, and
// their captures and refunds wait until it is connected again.
var DisconnectPaymentAccount = define[PaymentAccountRef, None](Row{Name: "disconnectPaymentAccount",
	Route: "DELETE /payment-accounts/{account}", Roles: Owners, Command: "payments disconnect",
	Summary: "Delete the keys of an organization's own account",
	Args:    "ORGANIZATION ACCOUNT",
	Help:    "Its events then take no payments, and their captures and refunds wait until it is connected again.",
	Then:    ListPaymentAccounts.Row,
})

// ConfirmPaymentAccount says that an account which a former owner has connected belongs to the organization.
var ConfirmPaymentAccount = define[PaymentAccountRef, None](Row{Name: "confirmPaymentAccount",
	Route: "POST /payment-accounts/{account}/confirmation", Roles: Owners, Command: "payments confirm",
	Summary: "Keep an account that a former owner has connected",
	Args:    "ORGANIZATION ACCOUNT",
	Help:    "First check at Stripe that it pays out to your bank, and that the former owner has no access to it.",
	Then:    ListPaymentAccounts.Row,
})

// PaymentAccountRef names an account.
type PaymentAccountRef struct {
	Account string `json:"-" path:"account"`
}

// RunPaymentSelftest checks an account and its key. With a test key it also plays payments through the site, on a new
// event called "Payment test", which takes up to 25 seconds. It succeeds also if checks fail.
var RunPaymentSelftest = define[SelftestRequest, Selftest](Row{Name: "runPaymentSelftest",
	Route: "POST /payment-selftests", Roles: Owners, Command: "payments selftest",
	Summary: "Test the Stripe account and its integration with the running site",
	Args:    "[ORGANIZATION]",
	Needs:   MasterKeys,
	Help: `It checks that the account can charge, that the key has the permissions that holdfast needs and no others, and that the
site's domain is registered for wallets. With a test key it then plays a payment, a partial refund, a decline, 3-D Secure,
a void and a dispute, on a new event called "Payment test", and checks that each webhook arrives. With a live key it moves
no money. Exit code 3: a check has failed.`,
	Example: "holdfast payments selftest",
})

// SelftestRequest names the account to try.
type SelftestRequest struct {
	Account string `json:"account,omitempty" help:"default: the one that new events get"`
	// ReadOnly leaves out the checks that make payments.
	ReadOnly bool `json:"read_only,omitempty" help:"skip the checks that make payments"`
}

// Selftest has the result of each check.
type Selftest struct {
	Account string          `json:"account"`
	Checks  []SelftestCheck `json:"checks"`
}

// SelftestCheck is one check.
type SelftestCheck struct {
	Check  string `json:"check"`
	Result string `json:"result" jsonschema:"enum=passed,enum=failed,enum=skipped"`
	Text   string `json:"text"` // what was seen and, unless it has passed, what to do
}

// Failed counts the checks that have failed.
func (s Selftest) Failed() (n int) {
	for _, c := range s.Checks {
		if c.Result == "failed" {
			n++
		}
	}
	return n
}
