// Package signin says who a buyer is. It signs visitors in by an emailed code or link (confirm.go), by OpenID Connect (oidc.go)
// or by the assertion of an outside shop (assertion.go). From the account, or from the browser's secret, it derives the
// key under which the shard knows the buyer (identity.go). A customer's session opens My tickets (customer.go).
// Staff sign in through package officehttp.
package signin

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// Config configures a Service. The fields that frontend.Config has too are described there.
type Config struct {
	Secret *clustersecret.Secrets
	Mailer *mailer.Mailer
	Bots   *botcheck.Checker
	Events *eventcache.Cache
	// AccountKey returns the key from which the ids of signed-in visitors are derived: for one event, or with 0 for
	// the whole site. It must never change.
	AccountKey func(holdfast.EventID) []byte

	OIDC      *OIDCConfig
	Shops     []ShopConfig
	PublicURL string
	Origins   []string
	ReturnTo  []string
	CallsMax  int64 // how many requests may wait for the OIDC provider at a time

	Dependencies *dependency.Monitor
	Log          *slog.Logger
	Now          func() time.Time
}

// Service signs visitors in. It is safe for concurrent use.
type Service struct {
	cfg Config
	ctx context.Context // ends when the frontend closes

	// Calls limits the requests that wait for the OIDC provider.
	Calls         *overload.ServiceLimiter
	oidc          atomic.Pointer[oidcProvider] // nil until first used
	discoveryLock chan struct{}                // serializes fetching the provider's OIDC discovery document
	staff         *Staff                       // nil if staff cannot sign in here
}

// New returns a Service. It does not contact the OIDC provider yet. ctx must last as long as the frontend.
func New(ctx context.Context, cfg Config) *Service {
	return &Service{
		cfg: cfg,
		ctx: ctx,
		Calls: &overload.ServiceLimiter{
			Name:     "sign_in",
			CallsMax: cfg.CallsMax,
			Timeout:  signInTimeout,
			ErrBusy:  errSignInUnavailable,
		},
		discoveryLock: make(chan struct{}, 1),
	}
}
