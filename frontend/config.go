package frontend

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/locale"
	"github.com/holdfast-db/holdfast/frontend/page"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/frontend/queue"
	"github.com/holdfast-db/holdfast/identity"
	"github.com/holdfast-db/holdfast/tracing"
)

// Config configures a frontend. All fields that are not marked as required may be left zero.
type Config struct {
	Name     string         // this frontend's name in logs and in the list of signing keys; required
	Client   *client.Client // required; Server.Close does not close it
	Listener net.Listener   // required; Server.Close closes it
	TLS      *tls.Config    // nil means plain HTTP, for loopback and behind a proxy
	Secret   *Secrets       // the cluster secrets; required

	// PublicURL is the address of the site, like https://tickets.example.org; required for mailed links and sign-in.
	PublicURL string
	// TrustedProxies are the proxies whose X-Forwarded-For header is trusted.
	TrustedProxies []netip.Prefix
	// Origins are other sites whose pages may use the API, like https://shop.example.org.
	Origins []string
	// ReturnTo are the origins of other sites to which pages may link or redirect visitors, such as the shop's site.
	ReturnTo []string

	// Identity is this frontend's certificate in the cluster; nil means none. Staff of organizations can sign in only
	// at frontends whose certificate has the role settlement.
	Identity *identity.Identity

	OIDC    *OIDCConfig
	Shops   []ShopConfig
	Captcha *queue.Captcha
	Mail    Mailer
	// Persons stores names and mail addresses, encrypted; nil means they are not stored, and orders cannot be found by
	// mail address.
	Persons *person.Vault
	// Payments processes payments. If nil, only free orders are possible.
	Payments checkout.Payments
	// DrandRelays are the HTTP relays from which the public randomness of draws is fetched; nil means
	// queue.DrandRelays.
	DrandRelays []string
	// FetchRound, if set, fetches drand rounds instead of DrandRelays. Simulations use it.
	FetchRound queue.Fetch

	Theme page.Theme
	// Locale is the language of pages for visitors whose browser accepts none of ours; nil means English.
	Locale *locale.Locale
	Limits Limits
	Logger *slog.Logger
	Tracer *tracing.Tracer // nil means no traces

	// LeaderTimeout is how long an event's leader may be silent before visitors are told that the sale is interrupted.
	// 0 means 1.2 s. Members report every half second.
	LeaderTimeout time.Duration
	// Now returns the current time. If nil, the system clock is used.
	Now func() time.Time

	// Set by tests.
	readTimeout    time.Duration
	beaconInterval time.Duration
	eventsMax      int
}

// secure reports whether browsers reach the site by TLS.
func (c *Config) secure() bool {
	return c.TLS != nil || strings.HasPrefix(c.PublicURL, "https://")
}

func (c Config) withDefaults() Config {
	c.Limits = c.Limits.withDefaults()
	c.PublicURL = strings.TrimSuffix(c.PublicURL, "/")
	if c.DrandRelays == nil {
		c.DrandRelays = queue.DrandRelays
	}
	if c.Locale == nil {
		c.Locale = locale.English
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.readTimeout <= 0 {
		c.readTimeout = readTimeout
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	return c
}

func (c *Config) validate() error {
	refused := func(field, message string) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "frontend", Field: field, Message: message}
	}
	switch {
	case c.Name == "":
		return refused("name", "a frontend needs a name")
	case c.Client == nil:
		return refused("client", "a frontend needs a client of the cluster")
	case c.Listener == nil:
		return refused("listener", "a frontend needs a listener")
	case c.Secret == nil:
		return refused("secret-file", "a frontend needs the cluster secret, which all frontends share")
	case c.OIDC != nil && c.PublicURL == "":
		return refused("public-url", "sign-in needs the address of this site")
	case c.Mail != nil && c.PublicURL == "":
		return refused("public-url", "mailed links need the address of this site")
	}
	for _, shop := range c.Shops {
		if shop.Issuer == "" || (shop.Ed25519 == nil) == (shop.HMAC == nil) || shop.HMAC != nil && len(shop.HMAC) < 32 {
			return refused("shops", "a shop needs an issuer and one key: Ed25519, or HMAC of at least 32 bytes")
		}
	}
	for _, relay := range c.DrandRelays {
		if err := queue.CheckRelay(relay); err != nil {
			return refused("drand_relays", err.Error())
		}
	}
	for _, list := range []struct {
		field   string
		origins []string
	}{{"origins", c.Origins}, {"return-to", c.ReturnTo}} {
		for _, o := range list.origins {
			u, err := url.Parse(o)
			if err != nil || u.Scheme+"://"+u.Host != o || u.Scheme != "https" && u.Scheme != "http" {
				return refused(list.field, "\""+o+"\" is not an origin like https://shop.example.org")
			}
		}
	}
	return nil
}
