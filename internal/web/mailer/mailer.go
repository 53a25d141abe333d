// Package mailer sends the emails that a request to a frontend causes, such as a sign-in link, and limits how many one
// person can cause. Tickets and receipts do not go through it: the shard's outbox sends those.
package mailer

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Config configures a Mailer.
type Config struct {
	Sender    mail.Sender // nil means that no emails are sent
	Secret    *clustersecret.Secrets
	Vault     *person.Vault // if nil, bounces and complaints cannot be traced
	PublicURL string
	Frontends int   // how many frontends share the limits per IP address
	CallsMax  int64 // how many requests may wait for the email server at a time
	Log       *slog.Logger
}

// Mailer sends and limits emails. It is safe for concurrent use.
type Mailer struct {
	cfg     Config
	pending chan pendingLetter // see SendLater

	// Calls limits the requests that wait for the email server.
	Calls *overload.ServiceLimiter
	// UnusedLinks limits, for each client network, the links that are emailed but not opened.
	UnusedLinks *overload.NetworkBuckets
	// sentLinks has, by the hash of a link, the function that gives its cost back.
	sentLinks       cache.Cache[hashdomain.Hash, func()]
	perMailbox      *overload.Buckets[emailKey] // emails to one address, or about one order
	linksPerNetwork *overload.Buckets[emailKey] // see LimitLinks

	signIns      *overload.Buckets[emailKey]   // see SendSignIn
	sharedCodes  cache.Cache[emailKey, string] // see SendSignIn
	subaddresses *overload.Buckets[emailKey]   // see LimitSubaddresses
	wrongCodes   *overload.Buckets[codeKey]    // see CheckCode

	freeOrders           *overload.NetworkBuckets
	freeOrdersPerMailbox *overload.Buckets[emailKey]
}

type pendingLetter struct {
	to     email.Address
	letter mail.Letter
}

const (
	// pendingMax limits the emails that wait after SendLater. Further ones are dropped.
	pendingMax  = 4096
	senders     = 4 // number of goroutines that send these emails
	sendTimeout = 20 * time.Second
)

var errEmailUnavailable = &apierror.Error{
	Status:     http.StatusServiceUnavailable,
	Code:       "email_unavailable",
	Field:      "email",
	RetryAfter: 5 * time.Second,
	Message:    "the email could not be sent; try again",
}

// New returns a Mailer. Call Run to send the emails of SendLater.
func New(cfg Config) *Mailer {
	unusedLinks := overload.NewNetworkShare(UnusedLinksPerHour/3600.0, UnusedLinksPerHour, cfg.Frontends)
	return &Mailer{
		cfg:     cfg,
		pending: make(chan pendingLetter, pendingMax),
		Calls: &overload.ServiceLimiter{
			Name:     "email",
			CallsMax: cfg.CallsMax,
			Timeout:  sendTimeout,
			ErrBusy:  errEmailUnavailable,
		},
		UnusedLinks:     unusedLinks,
		sentLinks:       cache.Cache[hashdomain.Hash, func()]{Max: sentLinksMax},
		perMailbox:      overload.NewBuckets[emailKey](1/emailInterval.Seconds(), 3),
		linksPerNetwork: overload.NewBuckets[emailKey](3/emailInterval.Seconds(), LinksPerNetworkBurst),

		signIns:      overload.NewBuckets[emailKey](1/signInInterval.Seconds(), SignInBurst),
		sharedCodes:  cache.Cache[emailKey, string]{Max: sharedCodesMax},
		subaddresses: overload.NewBuckets[emailKey](1/signInInterval.Seconds(), SignInBurst),
		wrongCodes:   overload.NewBuckets[codeKey](1/wrongCodeInterval.Seconds(), WrongCodesBurst),

		freeOrders:           overload.NewNetworkShare(FreeOrdersPerHour/3600.0, FreeOrdersPerHour, cfg.Frontends),
		freeOrdersPerMailbox: overload.NewBuckets[emailKey](FreeOrdersPerMailboxPerHour/3600.0, FreeOrdersPerMailboxPerHour),
	}
}

// CanSend reports whether the shop has an email server. The methods that send must not be called without one.
func (m *Mailer) CanSend() bool { return m.cfg.Sender != nil }

// Letter returns an empty email to the sender of a request.
func (m *Mailer) Letter(r *server.Request) mail.Letter {
	letter := m.LetterOf(r.LookUpBrand(), r.Language())
	if r.Event != nil {
		letter.Organization = r.Event.Spec().Organization
	}
	return letter
}

// LetterOf returns an empty email with a brand and a language. It is for a link or a code, so replies do not go to the
// organizer.
func (m *Mailer) LetterOf(b *brand.Brand, l *locale.Locale) mail.Letter {
	return mail.Letter{Brand: b, Locale: l, Site: m.cfg.PublicURL, HasSecret: true}
}

// Deliver hands a letter to the email server. It is for background work; a handler calls Send or SendNow.
// It drops a letter about the copy of a rehearsal, and reports success.
func (m *Mailer) Deliver(ctx context.Context, to email.Address, letter mail.Letter) error {
	if !eventspec.ReachesOutside(letter.Organization) {
		return nil
	}
	message, err := letter.To(person.Person{Email: to})
	if err != nil {
		return err
	}
	if letter.Organization != "" && m.cfg.Vault != nil {
		sending := mail.Sending{Address: m.cfg.Vault.EmailHash(letter.Organization, to), SentUnix: uint32(time.Now().Unix())}
		message.BounceToken = mail.Origin{Organization: letter.Organization, Sending: sending}.Token(m.cfg.Secret.BounceKeys())
	}
	return m.cfg.Sender.Deliver(ctx, message)
}

// Send is Deliver with a timeout, and within the limit on requests that wait for the email server.
func (m *Mailer) Send(ctx context.Context, to email.Address, letter mail.Letter) error {
	return m.Calls.Do(ctx, func(ctx context.Context) error { return m.Deliver(ctx, to, letter) })
}

// SendNow sends an email that the visitor waits for. It logs why that failed, and returns an error for the visitor.
func (m *Mailer) SendNow(r *server.Request, to email.Address, letter mail.Letter) error {
	return m.errorForVisitor(m.Send(r.Context(), to, letter))
}

// errorForVisitor logs why an email has failed, which the visitor must not learn.
func (m *Mailer) errorForVisitor(err error) error {
	if err == nil {
		return nil
	}
	m.cfg.Log.Warn("an email could not be sent", "err", err)
	return errEmailUnavailable
}

// SendLater sends an email in the background. It returns false, and drops the email, if too many wait.
func (m *Mailer) SendLater(to email.Address, letter mail.Letter) bool {
	select {
	case m.pending <- pendingLetter{to, letter}:
		return true
	default:
		return false
	}
}

// Run sends the emails of SendLater until ctx ends.
func (m *Mailer) Run(ctx context.Context) {
	var wg sync.WaitGroup
	for range senders {
		wg.Go(func() { m.sendPending(ctx) })
	}
	wg.Wait()
}

func (m *Mailer) sendPending(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case next := <-m.pending:
			ctx, cancel := context.WithTimeout(ctx, sendTimeout)
			if err := m.Deliver(ctx, next.to, next.letter); err != nil {
				m.cfg.Log.Warn("an email could not be sent", "err", err)
			}
			cancel()
		}
	}
}
