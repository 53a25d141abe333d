// Package operation executes the operations that packages organizer and pagedata list. A frontend serves them over
// HTTP and to the dashboard. The command line of an operator runs them in its own process.
//
// An operation checks the caller's role against its row, and sends its commands with the caller's own rights. So the
// nodes check the role again, the shard decides, and the audit log names the caller. docs/internals/extending.md
// says how to add one.
package operation

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Config has what operations need. An operator's command line may lack the secrets, and so Vault, OrderPath and Signer.
type Config struct {
	// DataClient has the program's own certificate, with which it may read and write personal data.
	DataClient *client.Client
	// Identity signs the tokens of users. It is nil if the cluster has no certificates: the tokens are then unsigned.
	Identity  *identity.Identity
	Vault     *person.Vault
	PublicURL string
	Now       func() time.Time // nil means time.Now
	// OrderPath is clustersecret.Secrets.StaffOrderPath. Operations cannot make a buyer's link.
	OrderPath func(link clustersecret.StaffLink, now time.Time) string
	Signer    func(context.Context) (*ticketcode.Signer, error)
	Printer   *ticket.Printer // nil means one that reports nothing
	Locale    *locale.Locale  // the site's, for organizations that chose none; nil means English
	Wallets   *wallet.Keys    // for previews of emails; may be nil
	Members   []string        // the nodes whose health the checks of an event include; only operators may ask them
	Brands    *brand.Cache    // is told of changes; may be nil
	Webhooks  webhook.Config  // its endpoints are not used
	// PaymentLinkPath is clustersecret.Secrets.PaymentLinkPath. It is nil if OrderPath is.
	PaymentLinkPath func(holdfast.EventRef, holdfast.HoldID) string
	// LeaveListPath is clustersecret.Secrets.LeaveListPath. It is nil if OrderPath is.
	LeaveListPath func(organization string, address holdfast.EmailHash) string
	// ProbeDrand is for eventcheck.Drand. It is nil outside a frontend.
	ProbeDrand  func(context.Context) error
	Payments    Payments
	NoRateLimit bool           // lets staff make any number of calls; for package company, which plays a year in minutes
	Budget      *budget.Budget // of the frontend; nil means no limits
	// SendsNoEmail is true on a frontend without an email server. An operator's command line does not know.
	SendsNoEmail bool
	// EmailInvitation tells a person of an invitation. It returns why it could not, or "". It may be nil.
	EmailInvitation func(ctx context.Context, organization string, i organizer.Invitation) string
	// EmailTest sends a test email to a user. It returns why it could not, or "". It may be nil.
	EmailTest func(ctx context.Context, to holdfast.User) string
	// EmailAboutAccount asks an owner about a payment account whose maker has left. It does not wait, and may be nil.
	EmailAboutAccount func(ctx context.Context, owner holdfast.User, account organizer.PaymentAccount)
}

// Service executes operations. It is safe for concurrent use.
type Service struct {
	Config
	perStaff      *overload.Buckets[[2]string] // operations of one user or API key
	invitations   *overload.Buckets[string]    // emailed invitations of one organization
	providerCalls *overload.Buckets[string]    // operations of one organization that call the payment provider
	clients       userClients
	doorLists     cache.Cache[holdfast.EventID, []byte]    // compressed
	keyChecks     cache.Cache[string, []eventcheck.Result] // by payment account
	suspicions    cache.Cache[holdfast.EventID, []organizer.Alert]
	indexes       ordersearch.Indexes
	scannedEvents Recent[view.Event]
	largeEvents   eventSet // the events that need a turn: see readEvent
}

// New returns a Service, which the caller must close.
func New(c Config) *Service {
	c.Printer = cmp.Or(c.Printer, new(ticket.Printer))
	return &Service{
		Config:        c,
		perStaff:      overload.NewBuckets[[2]string](staffPerSecond, staffBurst),
		providerCalls: overload.NewBuckets[string](providerCallsPerHour/3600.0, providerCallsBurst),
		invitations:   overload.NewBuckets[string](invitationsPerHour/3600.0, invitationsPerHour),
	}
}

// Call is one execution of an operation. It is also the context of that execution.
type Call struct {
	context.Context
	*Service
	User   holdfast.User  // for an operator, it has no role and no address, and may have no organization
	Event  *view.Event    // nil if the route names no event
	Client *client.Client // acts as User

	namesShow bool   // the request has the name of a show with several dates, of which Event is one
	endTurn   func() // ends the call's computing work: see takeTurn; may be nil
}

// May reports whether the caller is an operator, or has one of the roles.
func (c *Call) May(roles organizer.Roles) bool {
	return c.User.Role == holdfast.NoRole || slices.Contains(roles, c.User.Role)
}

func (s *Service) now() time.Time {
	if s.Now == nil {
		return time.Now()
	}
	return s.Now()
}

// send sends a command about the call's event, with the caller's rights.
func (c *Call) send(cmd command.Command) error {
	return conn.Of(c.Client).Send(c, c.Event.EventRef, cmd)
}

// TicketSigner returns the signer of ticket codes, or an error that tells an operator how to get it.
func (c *Call) TicketSigner() (*ticketcode.Signer, error) {
	if c.Signer == nil {
		return nil, apierror.Invalid("secret-file", "this needs the secret of the frontends, or holdfast login")
	}
	return c.Signer(c)
}

var handlers = map[*organizer.Row]func(c *Call, in, out any) error{}

// handle sets the function that executes an operation.
// Inlined, its closure would be compiled three times for every operation.
//
//go:noinline
func handle[In, Out any](op organizer.Operation[In, Out], execute func(*Call, *In) (Out, error)) {
	handlers[op.Row] = func(c *Call, in, out any) (err error) {
		*out.(*Out), err = execute(c, in.(*In))
		return err
	}
}

// As returns a caller that acts as a person or an API key, who has these roles. organization selects one of the roles
// for operations without an event; it may be empty if there is only one.
func (s *Service) As(roles []holdfast.User, organization string) organizer.Caller {
	return &caller{Service: s, roles: roles, organization: organization}
}

// AsOperator returns a caller that acts with the rights of Config.DataClient. organization may be empty.
func (s *Service) AsOperator(organization string) organizer.Caller {
	return &caller{Service: s, operator: true, organization: organization}
}

type caller struct {
	*Service
	operator     bool
	admitted     bool // Admit has applied the limits
	roles        []holdfast.User
	organization string
}

// ErrRole refuses a caller whose role is not among those of an operation.
var ErrRole = &holdfast.Error{Kind: holdfast.Denied, Message: "your role does not allow this; ask an owner"}

func (a *caller) Do(ctx context.Context, row *organizer.Row, in, out any) error {
	done, err := a.limit(row, in)
	if err != nil {
		return err
	}
	defer done()
	c := &Call{Context: ctx, Service: a.Service, Client: a.DataClient}
	if request, ok := in.(organizer.EventRequest); ok {
		name := request.EventName()
		e, err := a.readEvent(ctx, row, name)
		if row.TakesShow && (errors.Is(err, holdfast.NotFound) || err == nil && !a.worksFor(e.Spec.Organization)) {
			if date, showErr := a.firstDateOf(ctx, name); !errors.Is(showErr, holdfast.NotFound) {
				e = date
				err = showErr
			}
		}
		c.namesShow = (len(e.Dates) > 0 || e.Spec.Details.Show != "") && strings.EqualFold(name, e.Spec.ShowName())
		if errors.Is(err, holdfast.NotFound) && !a.operator {
			return a.noSuchEvent(ctx, row, name)
		} else if err != nil {
			return err
		}
		c.Event = &e
	}
	if c.User, err = a.userFor(c.Event); err != nil {
		return err
	}
	if !c.May(row.Roles) {
		return ErrRole
	}
	if !a.operator {
		var release func()
		if c.Client, release, err = a.clientOf(c.User); err != nil {
			return err
		}
		if _, later := out.(*organizer.File); later {
			context.AfterFunc(ctx, release)
		} else {
			defer release()
		}
	}
	defer c.returnTurn()
	ended, err := c.admitWork(row)
	if err != nil {
		return err
	}
	defer ended()
	return c.withSeatLabels(handlers[row](c, in, out))
}

// event reads the event of a call. A stadium's event costs ten times as much as a scan, so scans share it.
func (s *Service) event(ctx context.Context, row *organizer.Row, name string) (view.Event, error) {
	read := func() (view.Event, error) { return s.DataClient.Event(ctx, ParseEventRef(name)) }
	switch row {
	case organizer.ScanTicket.Row:
		return s.scannedEvents.Get(ctx, name, time.Now(), read)
	case organizer.DeleteEvent.Row: // a repeat frees the name of an event whose deletion was interrupted
		if e, err := read(); !errors.Is(err, holdfast.NotFound) {
			return e, err
		}
		return conn.Ask(ctx, s.DataClient, ParseEventRef(name), query.Event, query.None{})
	}
	return read()
}

// ParseEventRef parses an event's name, or its id in the form evt_7, in any letter case.
func ParseEventRef(text string) holdfast.EventRef {
	if id, err := holdfast.ParseEventID(strings.ToLower(text)); err == nil {
		return holdfast.EventRef{ID: id}
	}
	return client.Named(strings.ToLower(text))
}
