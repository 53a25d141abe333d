package mailer

import (
	"context"
	"net/netip"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/process/ipnetwork"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file limits the codes that visitors get by email and type in: how many reach one inbox, and how often they can be guessed.

const (
	// An inbox gets SignInBurst sign-in emails from a frontend at once, and then one in each signInInterval.
	SignInBurst    = 20
	signInInterval = 5 * time.Minute
	// sharedCodeLife is how long an email answers later requests. It ends well before the email's code does.
	sharedCodeLife = 2 * signInInterval

	// A network can type WrongCodesBurst wrong codes for one purpose at once, and then one in each wrongCodeInterval.
	WrongCodesBurst   = 10
	wrongCodeInterval = time.Minute
)

// sharedCodesMax limits the inboxes whose latest shared code a frontend remembers.
const sharedCodesMax = 10_000

// SentCode is the code that answers a request to sign in.
type SentCode struct {
	Code    string
	Shared  bool // the code works for other requests too
	Earlier bool // no email was sent: the code is that of a recent one
}

// SendSignIn emails a letter with a sign-in code, within a limit on the inbox that counts the requests of all networks.
//
// Such a limit alone would let a stranger lock the owner out. So when half of it is used, the letter gets sharedCode, which must
// work for other requests too. Beyond the limit, the result is the latest shared code that the email server has accepted, and only
// if there is none is an email sent. An email that fails does not count, unless ctx has ended: then it may have gone out.
func (m *Mailer) SendSignIn(ctx context.Context, topic Topic, to email.Address, letter mail.Letter, sharedCode string) (SentCode, error) {
	return m.SendSignInFor(ctx, topic, "", to, letter, sharedCode)
}

// SendSignInFor is SendSignIn for a topic whose codes each open one scope, which is any text. The scopes share the limit, but each
// has a shared code of its own.
func (m *Mailer) SendSignInFor(
	ctx context.Context, topic Topic, scope string, to email.Address, letter mail.Letter, sharedCode string,
) (SentCode, error) {
	if !eventspec.ReachesOutside(letter.Organization) { // Deliver would drop it
		return SentCode{Code: letter.Code}, nil
	}
	key := m.inboxKey(topic, to)
	_, isWithinLimit := m.signIns.Take(key)
	isShared := m.signIns.Used(key) > 0.5
	inScope := key
	inScope.scope = scope
	if isShared {
		letter.Code = sharedCode
	}
	if !isWithinLimit {
		earlier := true
		code, err := m.sharedCodes.Load(ctx, inScope, func() (string, time.Duration, error) {
			earlier = false
			return letter.Code, sharedCodeLife, m.Send(ctx, to, letter)
		})
		return SentCode{Code: code, Shared: true, Earlier: earlier}, m.errorForVisitor(err)
	}
	if err := m.Send(ctx, to, letter); err != nil {
		if ctx.Err() == nil {
			m.signIns.Credit(key, 1)
		}
		return SentCode{}, m.errorForVisitor(err)
	}
	if isShared {
		m.sharedCodes.Set(inScope, letter.Code, sharedCodeLife)
	}
	return SentCode{Code: letter.Code, Shared: isShared}, nil
}

// ForgetSharedCode makes SendSignIn send a new email instead of answering with a code that has been used.
func (m *Mailer) ForgetSharedCode(topic Topic, to email.Address) {
	m.sharedCodes.Set(m.inboxKey(topic, to), "", 0)
}

func (m *Mailer) inboxKey(topic Topic, to email.Address) emailKey {
	return emailKey{topic: topic, to: m.cfg.Secret.ContactHash(to.Inbox())}
}

// LimitSubaddresses returns an error if the subaddresses of a mailbox have had too many sign-in emails together. It never refuses
// the plain address, with which the owner can still sign in. Otherwise it counts an email; call undo if that is not sent.
func (m *Mailer) LimitSubaddresses(r *server.Request, address email.Address) (undo func(), _ error) {
	if address.Inbox() == address.Mailbox() {
		return func() {}, nil
	}
	key := emailKey{to: m.mailboxOf(address)}
	if wait, ok := m.subaddresses.Take(key); !ok {
		return nil, r.LimitExceeded(wait, "too_many_subaddresses",
			"many emails were just sent to this mailbox; use the address without its + part, or try again later")
	}
	return func() { m.subaddresses.Credit(key, 1) }, nil
}

// codeKey is what the limit on wrong codes counts.
type codeKey struct {
	purpose hashdomain.Hash
	network netip.Prefix
}

// CheckCode reports whether a typed code is right, which isRight decides. It returns an error instead if the visitor's network has
// typed too many wrong ones for the purpose. That is any text for what the code opens, such as one request to sign in. Other
// networks are not affected, so a stranger cannot lock the owner out.
func (m *Mailer) CheckCode(r *server.Request, purpose string, isRight func() bool) (bool, error) {
	key := codeKey{hashdomain.CodePurpose.Sum([]byte(purpose)), ipnetwork.Widest(r.Address)}
	// The attempt is counted first, so that parallel guesses cannot exceed the limit.
	if wait, ok := m.wrongCodes.Take(key); !ok {
		return false, r.LimitExceeded(wait, "too_many_code_attempts",
			"too many wrong codes were entered; nothing was changed: try again in a minute")
	}
	if !isRight() {
		return false, nil
	}
	m.wrongCodes.Credit(key, 1)
	return true, nil
}
