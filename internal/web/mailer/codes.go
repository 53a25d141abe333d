package mailer

import (
	"net/netip"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file limits the codes that visitors get by email and type in: how many reach one inbox, and how often they can be guessed.

const (
	// An inbox gets SignInBurst sign-in emails from a frontend at once, and then one in each SignInInterval. That is much
	// shorter than the life of a code, so a recent email always has one that works.
	SignInBurst    = 20
	SignInInterval = 5 * time.Minute

	// A network can type WrongCodesBurst wrong codes for one purpose at once, and then one in each wrongCodeInterval.
	WrongCodesBurst   = 10
	wrongCodeInterval = time.Minute
)

// SignInLoad says how many sign-in emails an inbox has had of late.
type SignInLoad uint8

// The loads. A limit on the inbox alone would let a stranger lock its owner out. So before the emails stop, their codes
// must begin to work for the requests that get none.
const (
	Quiet   SignInLoad = iota // send an email
	Busy                      // send an email whose code also works for later requests
	Flooded                   // send none, and accept the code of an earlier one
)

// CountSignIn counts a sign-in email to an address, from whatever network.
func (m *Mailer) CountSignIn(topic Topic, address email.Address) SignInLoad {
	key := emailKey{topic: topic, to: m.cfg.Secret.ContactHash(address)}
	if _, ok := m.signIns.Take(key); !ok {
		return Flooded
	}
	if m.signIns.Used(key) > 0.5 {
		return Busy
	}
	return Quiet
}

// LimitSubaddresses returns an error if the subaddresses of a mailbox have had too many sign-in emails together. It never refuses
// the plain address, with which the owner can still sign in.
func (m *Mailer) LimitSubaddresses(r *server.Request, address email.Address) error {
	if address.Inbox() == address.Mailbox() {
		return nil
	}
	if wait, ok := m.subaddresses.Take(emailKey{to: m.mailboxOf(address)}); !ok {
		return r.LimitExceeded(wait, "too_many_subaddresses",
			"many emails were just sent to this mailbox; use the address without its + part, or try again later")
	}
	return nil
}

// codeKey is what the limit on wrong codes counts.
type codeKey struct {
	purpose hashdomain.Hash
	network netip.Prefix
}

// CheckCode reports whether a typed code is right, which isRight decides. It returns an error instead if the visitor's network has
// typed too many wrong ones for the purpose. That is any text for what the code opens, such as an address. Other networks
// are not affected, so a stranger cannot lock the owner out.
func (m *Mailer) CheckCode(r *server.Request, purpose string, isRight func() bool) (bool, error) {
	key := codeKey{hashdomain.CodePurpose.Sum([]byte(purpose)), overload.Widest(r.Address)}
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
