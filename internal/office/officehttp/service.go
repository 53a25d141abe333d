// Package officehttp connects the organizers' side, internal/office, to a frontend: it serves the table of operations
// as an HTTP API (operations.go), signs staff in (signin.go), and mounts the dashboard (dashboard.go). On an edge
// frontend, all its routes answer that they are on the payment frontends.
package officehttp

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Config configures a Service. The fields that frontend.Config has too are described there.
type Config struct {
	Client   *client.Client
	Identity *identity.Identity
	Secret   *clustersecret.Secrets
	Brands   *brand.Cache
	Persons  *person.Vault
	Printer  *ticket.Printer
	Budget   *budget.Budget
	Payments operation.Payments
	Server   *server.Server
	SignIn   *signin.Service
	Mailer   *mailer.Mailer

	Rehearsals dashboard.Rehearsals
	// TicketSigner returns the signer of ticket codes.
	TicketSigner func(context.Context) (*ticketcode.Signer, error)
	// Preview writes an event's page as buyers get it: see shop.Service.PreviewEvent.
	Preview func(r *server.Request, e view.Event, image string) error

	PublicURL    string
	UsesHTTPS    bool            // browsers reach the site by TLS
	SiteProblems func() []string // see dashboard.Config
	TestMode     bool            // the shop's payments move no money
	AllowExample bool            // owners are offered an example event
	Locale       *locale.Locale
	Webhooks     webhook.Config
	ProbeDrand   func(context.Context) error
	Wallets      *wallet.Keys
	Mailbox      *mail.Mailbox
	Setup        *staff.Setup
	Frontends    int         // how many frontends share the limits per IP address
	Draining     func() bool // reports whether the frontend is about to stop

	Log *slog.Logger
	Now func() time.Time
}

// Service serves the staff of all organizations. It is safe for concurrent use.
type Service struct {
	cfg          Config
	operations   *operation.Service
	staff        *staff.Service       // nil on edge frontends
	dashboard    *dashboard.Dashboard // nil on edge frontends
	scannerRoles operation.Recent[[]holdfast.User]

	wrongKeys   *overload.NetworkBuckets    // invalid API keys from each client network
	workingKeys *overload.Buckets[[16]byte] // empty for an API key that has worked within the last hour
}

// New returns a Service. The caller must Close it.
func New(cfg Config) *Service {
	s := &Service{
		cfg:         cfg,
		wrongKeys:   overload.NewNetworkShare(wrongKeysPerMinute/60.0, wrongKeysPerMinute, cfg.Frontends),
		workingKeys: overload.NewBuckets[[16]byte](1/time.Hour.Seconds(), 1),
	}
	s.staff = s.newStaff()
	s.operations = s.newOperations()
	s.dashboard = s.newDashboard()
	if s.dashboard != nil {
		cfg.SignIn.AllowStaff(signin.Staff{ReturnTo: dashboard.Path + "/", SignIn: s.dashboard.SignIn})
	}
	return s
}

// Close releases the connections of the operations. No request may be running.
func (s *Service) Close() { s.operations.Close() }
