// Package checkouthttp serves the checkout, as pages (pages.go) and as an API (checkout.go), and receives the webhooks
// of the payment provider. Package checkout has the steps of a payment themselves.
//
// It takes over a hold from package shop, and sends the buyer on to package orders.
package checkouthttp

import (
	"log/slog"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/protocol/traits"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// Config configures a Service. The fields that frontend.Config has too are described there.
type Config struct {
	Client   *client.Client
	Secret   *clustersecret.Secrets
	Events   *eventcache.Cache
	Pages    *page.Pages
	Checkout *checkout.Service
	Accounts *checkout.Accounts
	SignIn   *signin.Service
	Queue    *queuehttp.Service
	Codes    *codecheck.Checker
	Shop     *shop.Service
	Orders   *orders.Service
	Mailer   *mailer.Mailer
	Bots     *botcheck.Checker
	Traits   traits.Hasher

	PaymentFrontends *checkout.ForwardedPayments // set on an edge frontend

	PublicURL string
	Payments  *overload.PaymentLimiter // counts the failed payments of each client network
	Log       *slog.Logger
	Now       func() time.Time
}

// Service is the checkout of all events. It is safe for concurrent use.
type Service struct{ cfg Config }

// New returns a Service. Call WatchOverduePayments in the background.
func New(cfg Config) *Service { return &Service{cfg: cfg} }
