package frontend

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"runtime"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/process/requestid"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/tracing"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/reachability"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// BatchDelayMax is the value of client.WithBatchDelay for a frontend's client. A buyer's step waits for at most three
// batches, and this long only if the machines are busy.
const BatchDelayMax = 48 * time.Millisecond

// Config configures a frontend. All fields that are not marked as required may be left zero.
type Config struct {
	Name     string                 // this frontend's name in logs and in the list of signing keys; required
	Client   *client.Client         // required; Server.Close does not close it
	Listener net.Listener           // required; Server.Close closes it
	TLS      *tls.Config            // nil means plain HTTP, for loopback and behind a proxy
	Secret   *clustersecret.Secrets // the cluster secret, which all frontends share; required

	// PublicURL is the URL of the site, like https://tickets.example.org; required for emailed links and sign-in.
	PublicURL string
	// TrustedProxies are the proxies whose X-Forwarded-For header is trusted.
	TrustedProxies []netip.Prefix
	// ShopKeys let outside shops name their buyers' addresses.
	ShopKeys []server.ShopKey
	// Origins are other sites whose pages may use the API, like https://shop.example.org.
	Origins []string
	// ReturnTo lists the external origins, such as the organizer's own website, to which pages may link or redirect.
	ReturnTo []string

	// Identity is the certificate with which this frontend authenticates to the cluster, or nil if the cluster runs
	// without certificates. Staff can sign in at this frontend only if Identity is nil or has the role "payment".
	Identity *identity.Identity

	OIDC    *signin.OIDCConfig  // lets visitors and staff sign in with OpenID Connect
	Shops   []signin.ShopConfig // outside shops that may sign their customers in
	Captcha *queue.Captcha      // needed for events whose challenge is a captcha
	Email   mail.Sender         // nil means that no emails are sent
	// Persons stores buyers' names and email addresses, encrypted. If it is nil, they are not stored, and orders cannot
	// be found by email address.
	Persons *person.Vault
	// Payments is the site's own account at the payment provider. It may be nil.
	Payments checkout.Payments
	// OwnAccounts, which only a payment frontend has, lets organizations sell with accounts of their own.
	OwnAccounts *checkout.OwnAccounts
	// PaymentFrontends makes this an edge frontend, which has no key for tickets and asks these frontends for their codes.
	PaymentFrontends *checkout.ForwardedPayments
	// Wallets has the keys that sign passes; nil means none. An edge frontend must not have them.
	Wallets *wallet.Keys
	// Printer makes PDFs of tickets. Give the one of the emails, so that the metrics count those too.
	Printer *ticket.Printer
	// Sandbox, if set, is the payment sandbox. It is served under this site's URL, at /v1/ and /sandbox/, and
	// owners are offered an example event.
	Sandbox http.Handler
	// Mailbox, if set, holds the emails of a shop without an email server. The dashboard shows them.
	Mailbox *mail.Mailbox
	// Setup, if set, lets the first owner create the first organization.
	Setup *staff.Setup
	// DrandRelays are the URLs from which to fetch drand's public random values for draws. There is no default here, so that
	// no test reaches the public relays.
	DrandRelays []string
	// IsLive is set unless the site is in test mode. Waiting rooms then use drand by default.
	IsLive bool
	// FetchRound, if set, is called instead of asking DrandRelays for the draw's random value. Simulations use it.
	FetchRound queue.FetchFunc

	Theme brand.Theme
	// Webhooks has the rules for the webhooks that owners add.
	Webhooks webhook.Config
	// Locale is the fallback language, used if a browser accepts none of the supported ones. nil means English.
	Locale *locale.Locale
	Limits Limits
	Logger *slog.Logger
	Tracer *tracing.Tracer // nil means no traces
	// Dependencies reports outside failures. Give the one of the process's workers; nil means the frontend's own.
	Dependencies *dependency.Monitor
	// Messaging describes the process's workers to "cluster health". It may be nil.
	Messaging *reachability.Messaging

	// LeaderTimeout is how long the frontend waits for a sign of life from a shard's leader before it tells visitors
	// that the sale is interrupted (default 1.2 s). Updates normally arrive every half second.
	LeaderTimeout time.Duration
	// Now returns the current time. If nil, the system clock is used.
	Now func() time.Time
	// NewProbe is overload.NewProbe, except in virtual time. If it is nil, no request is queued, and waiting rooms follow
	// the latency of holds alone.
	NewProbe func() (overload.Probe, error)
	// SecretIsMasterKey is true if Persons has no master keys of its own.
	SecretIsMasterKey bool
	// LiveWithoutTLS is true if browsers on other machines reach a site that is not in test mode over plain HTTP.
	LiveWithoutTLS bool
	// SiteProblems returns what the dashboard asks owners to tell the operator. It may be nil, and must not block.
	SiteProblems func() []string
	// SiteSells may be nil: see reachability.Reporter.
	SiteSells func(context.Context) bool
	// LoadGenerator sends the crowd of a rehearsal that an owner starts in the dashboard. If it is nil, they cannot.
	LoadGenerator rehearsal.LoadGenerator
	// StaticSuffix lets tests imitate another build: see page.Config.
	StaticSuffix string

	// The following fields let tests override the defaults.
	readTimeout    time.Duration
	beaconInterval time.Duration
	eventsMax      int
	rates          server.RateLimits
}

// usesHTTPS reports whether browsers reach the site by TLS.
func (c *Config) usesHTTPS() bool {
	return c.TLS != nil || strings.HasPrefix(c.PublicURL, "https://")
}

// accountKey is signin.Config.AccountKey.
func (c *Config) accountKey(event holdfast.EventID) []byte {
	if c.Persons != nil {
		return c.Persons.AccountKey(event)
	}
	return c.Secret.OldestKey(hashdomain.FallbackAccountKey, event)
}

// inTestMode reports whether the shop's payments move no money.
func (c *Config) inTestMode() bool {
	return c.Payments != nil && c.Payments.ProviderInfo().TestMode || c.OwnAccounts != nil && c.OwnAccounts.Info.TestMode
}

func (c Config) withDefaults() Config {
	if c.TLS != nil && len(c.TrustedProxies) == 0 { // this frontend answers every poll, most after a new TLS handshake
		setDefault(&c.Limits.PollsPerSecond, min(pollsPerCore*runtime.GOMAXPROCS(0), queue.PollBudgetDefault))
	}
	c.Limits = c.Limits.withDefaults()
	c.PublicURL = strings.TrimSuffix(c.PublicURL, "/")
	c.Locale = cmp.Or(c.Locale, locale.English)
	c.Logger = requestid.Logger(cmp.Or(c.Logger, slog.New(slog.DiscardHandler)))
	c.Printer = cmp.Or(c.Printer, &ticket.Printer{Log: c.Logger})
	c.readTimeout = cmp.Or(c.readTimeout, readTimeout)
	if c.Now == nil {
		c.Now = time.Now
	}
	return c
}

func (c *Config) validate() error {
	invalid := func(field, message string) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "frontend", Field: field, Message: message}
	}
	switch {
	case c.Name == "":
		return invalid("name", "a frontend needs a name")
	case c.Client == nil:
		return invalid("client", "a frontend needs a client of the cluster")
	case c.Listener == nil:
		return invalid("listener", "a frontend needs a listener")
	case c.Secret == nil:
		return invalid("secret-file", "a frontend needs the cluster secret, which all frontends share")
	case c.PublicURL != "" && !IsOrigin(c.PublicURL):
		return invalid("public-url",
			"the site needs a host name of its own, without a path: https://tickets.example.org")
	case c.PaymentFrontends == nil && c.Identity != nil && c.Identity.Name().Role == identity.Edge:
		return invalid("payment-frontends", "an edge frontend needs a payment frontend, which signs the tickets")
	case c.PaymentFrontends != nil && c.Wallets != nil:
		return invalid("wallets",
			"an edge frontend must not have these keys: give them to the payment frontends only")
	case c.OIDC != nil && c.PublicURL == "":
		return invalid("public-url", "sign-in needs the URL of this site")
	case c.Email != nil && c.PublicURL == "":
		return invalid("public-url", "emailed links need the URL of this site")
	}
	for _, shop := range c.Shops {
		if shop.Issuer == "" || (shop.Ed25519 == nil) == (shop.HMAC == nil) || shop.HMAC != nil && len(shop.HMAC) < 32 {
			return invalid("shops", "a shop needs an issuer and one key: Ed25519, or HMAC of at least 32 bytes")
		}
	}
	for _, relay := range c.DrandRelays {
		if err := queue.CheckRelay(relay); err != nil {
			return invalid("drand_relays", err.Error())
		}
	}
	for _, list := range []struct {
		field   string
		origins []string
	}{{"origins", c.Origins}, {"return-to", c.ReturnTo}} {
		for _, o := range list.origins {
			if !IsOrigin(o) {
				return invalid(list.field, "\""+o+"\" is not an origin like https://shop.example.org")
			}
		}
	}
	return nil
}

// IsOrigin reports whether text has only the scheme http or https, a host, and perhaps a port.
func IsOrigin(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && u.Scheme+"://"+u.Host == text && (u.Scheme == "https" || u.Scheme == "http")
}

// Limits are the limits of one frontend. Zero fields use their defaults. docs/reference/limits.md says what happens
// at each limit.
type Limits struct {
	// ConnsMax bounds open connections, 20,000 by default. Near the limit, idle ones are released.
	ConnsMax int `yaml:"connections"`
	// InFlightMax bounds concurrent requests (default 2,048). Package overload says which are refused first.
	InFlightMax int `yaml:"in_flight"`
	// StreamsMax bounds open server-sent event streams (default 4,096, or a quarter of ConnsMax if that is less).
	StreamsMax int `yaml:"streams"`
	// JoinsPerSecond bounds the total rate of new queue entries (default 20,000).
	JoinsPerSecond int `yaml:"joins_per_second"`
	// PollsPerSecond is the target rate of status polls from all visitors in all queues, including polls that a CDN
	// answers. The default is 5,000, or at most pollsPerCore for each core if browsers connect to the frontend by TLS.
	PollsPerSecond int `yaml:"polls_per_second"`
	// AddressPerSecond and AddressBurst limit the requests from one IP address (defaults 1,000 and 4,000). The defaults
	// are high because many people can share an address, for example in a mobile network.
	//
	// All per-address limits are totals for the site: each frontend enforces the limit divided by Frontends. An IPv6
	// /64 counts as one address; a /56 gets twice the limit, and a /48 four times.
	AddressPerSecond float64 `yaml:"address_per_second"`
	AddressBurst     int     `yaml:"address_burst"`
	// AddressJoinsPerMinute bounds the new queue entries of one IP address (default 1,200).
	AddressJoinsPerMinute float64 `yaml:"address_joins_per_minute"`
	// SessionPerSecond and SessionBurst bound the requests of one buyer (defaults 5 and 20).
	SessionPerSecond float64 `yaml:"session_per_second"`
	SessionBurst     int     `yaml:"session_burst"`
	// AddressFailedPaymentsPerHour bounds the failed payments of one IP address (default 100), to stop card-testing
	// fraud. Each successful payment allows three more failures.
	AddressFailedPaymentsPerHour float64 `yaml:"address_failed_payments_per_hour"`
	// WorkMemoryMiB is the memory for images, files, PDFs, exports and searches (default 1,024). WorkTurns is how many of
	// the first three are worked on at once (default: half of the cores, and at least 2). See package budget.
	WorkMemoryMiB int `yaml:"work_memory_mib"`
	WorkTurns     int `yaml:"work_turns"`
	// Frontends is the number of frontends, among which the limits per IP address are divided (default 1).
	Frontends int `yaml:"frontends"`
}

// pollsPerCore is how many polls a second on new TLS connections take about three quarters of a core.
const pollsPerCore = 500

func (l Limits) withDefaults() Limits {
	setDefault(&l.ConnsMax, ConnsMaxDefault)
	setDefault(&l.InFlightMax, 2048)
	setDefault(&l.StreamsMax, min(4096, max(l.ConnsMax/4, 1)))
	setDefault(&l.JoinsPerSecond, 20_000)
	setDefault(&l.PollsPerSecond, queue.PollBudgetDefault)
	setDefault(&l.AddressPerSecond, 1000)
	setDefault(&l.AddressBurst, 4000)
	setDefault(&l.AddressJoinsPerMinute, 1200)
	setDefault(&l.SessionPerSecond, 5)
	setDefault(&l.SessionBurst, 20)
	setDefault(&l.AddressFailedPaymentsPerHour, 100)
	setDefault(&l.WorkMemoryMiB, budget.MemoryBytesDefault>>20)
	setDefault(&l.WorkTurns, budget.TurnsDefault())
	setDefault(&l.Frontends, 1)
	return l
}

// rates returns this frontend's limits on the requests of one address.
func (l *Limits) rates() server.RateLimits {
	return server.NewRateLimits(server.RateLimit{
		PerSecond: l.AddressPerSecond / float64(l.Frontends),
		Burst:     max(l.AddressBurst/l.Frontends, 1),
	})
}

// callsMax limits the concurrent calls to each outside service to an eighth of InFlightMax, so that one slow service
// cannot block all other requests.
func (l *Limits) callsMax() int64 { return max(int64(l.InFlightMax)/8, 1) }

func setDefault[T int | float64](limit *T, value T) {
	if *limit <= 0 {
		*limit = value
	}
}

// headerBytesMax limits the headers of a request. Each route has the limit of its body.
const headerBytesMax = 16 << 10

// ConnsMaxDefault is the default of Limits.ConnsMax.
const ConnsMaxDefault = 20_000

// Connection timeouts, chosen to be long enough for a phone on a bad network.
const (
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 15 * time.Second
	idleTimeout       = 75 * time.Second
)
