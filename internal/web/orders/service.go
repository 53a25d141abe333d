// Package orders serves what a buyer has bought, as pages and as an API: the order (order.go), its tickets (tickets.go)
// and its receipts. It also transfers tickets to friends (transfer.go), takes them back (returnorder.go), emails
// them again (resend.go), and shows a signed-in customer all that they have (mytickets.go).
//
// An order opens with the signed link from its email, which package clustersecret makes, or in the buyer's browser.
// Transferring and returning need more than the link (verify.go), and the links of staff only show (stafflink.go).
package orders

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// Config configures a Service. The fields that frontend.Config has too are described there.
type Config struct {
	Client   *client.Client
	Secret   *clustersecret.Secrets
	Events   *eventcache.Cache
	Brands   *brand.Cache
	Pages    *page.Pages
	Persons  *person.Vault
	Checkout *checkout.Service // knows whether an unpaid order can still be paid
	SignIn   *signin.Service
	Mailer   *mailer.Mailer
	Codes    *codecheck.Checker // limits the guessing of voucher codes

	Printer          *ticket.Printer
	Wallets          *wallet.Keys
	PaymentFrontends *checkout.ForwardedPayments
	CallsMax         int64 // how many requests may wait for a payment frontend at a time

	PublicURL string
	Locale    *locale.Locale
	Log       *slog.Logger
	Now       func() time.Time
}

// Service serves the orders of all events. It is safe for concurrent use.
type Service struct {
	cfg Config
	// Calls limits the requests that wait for a payment frontend, such as to sign tickets.
	Calls        *overload.ServiceLimiter
	ticketSigner *ticketcode.Signer // set by Open; nil on edge frontends
}

// New returns a Service. Call Open before the first request.
func New(cfg Config) *Service {
	return &Service{
		cfg: cfg,
		Calls: &overload.ServiceLimiter{
			Name:     "ticket_codes",
			CallsMax: cfg.CallsMax,
			Timeout:  10 * time.Second,
			ErrBusy:  errNoTicketCodes,
		},
	}
}

// Open derives the key that signs tickets, unless this is an edge frontend.
func (s *Service) Open(ctx context.Context) (err error) {
	if !s.isEdge() {
		s.ticketSigner, err = s.cfg.Secret.TicketSigner(ctx, s.cfg.Client)
	}
	return err
}

// TicketSigner returns the signer of ticket codes, or an error on an edge frontend.
func (s *Service) TicketSigner(context.Context) (*ticketcode.Signer, error) {
	if s.ticketSigner == nil {
		return nil, errNoTicketCodes
	}
	return s.ticketSigner, nil
}
