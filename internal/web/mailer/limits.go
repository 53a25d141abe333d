package mailer

import (
	"net/netip"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

const (
	// UnusedLinksPerHour is how many sign-in links one IP address may request per hour without anyone opening them.
	// This keeps a bot from flooding other people's mailboxes. Each link that is opened earns a few more requests
	// (overload.CreditTokens), so that many real visitors can share an IP address.
	UnusedLinksPerHour = 300
	// mailInterval is the minimum time between mails to one address, after an initial burst of three.
	mailInterval = 10 * time.Minute
	// LinksPerNetworkBurst is how many links all browsers of one IP network may request for one mailbox at once.
	// Afterwards they get three in each mailInterval: more than one browser can use up.
	LinksPerNetworkBurst = 10
)

// Topic separates the limits on mails, so that requests for one kind of mail never block another.
type Topic uint8

// The kinds of mails.
const (
	SignIn Topic = iota
	StaffSignIn
	Waitlist
	QueueEntry
	FoundOrders
	Tickets
	AddressChange
	invitation
	Verification
	BallotEntry
	transfer
)

// mailKey is what a limit on mails counts.
type mailKey struct {
	topic        Topic
	to           [16]byte // the hash of a mail address, or the id of an order
	network      netip.Prefix
	browser      [32]byte
	organization string
}

// AllowTo counts a mail to an address. If that is one too many, it returns false and how long to wait.
func (m *Mailer) AllowTo(topic Topic, address email.Address) (wait time.Duration, ok bool) {
	return m.perMailbox.Take(mailKey{topic: topic, to: m.cfg.Secret.ContactHash(address)})
}

// AllowInvitation is AllowTo for the invitations of one organization.
func (m *Mailer) AllowInvitation(organization string, address email.Address) (wait time.Duration, ok bool) {
	return m.perMailbox.Take(mailKey{topic: invitation, to: m.cfg.Secret.ContactHash(address), organization: organization})
}

// AllowAbout is AllowTo for the mails about an order, whatever their address.
func (m *Mailer) AllowAbout(topic Topic, order holdfast.OrderID) (wait time.Duration, ok bool) {
	return m.perMailbox.Take(mailKey{topic: topic, to: order})
}

// AllowOffer is AllowTo for the offer of a ticket to a friend. It counts the offers from one network to the address,
// and those of the ticket.
func (m *Mailer) AllowOffer(from netip.Addr, address email.Address, order holdfast.OrderID,
	t holdfast.Ticket) (wait time.Duration, ok bool) {
	ofNetwork := mailKey{topic: transfer, to: m.cfg.Secret.ContactHash(address), network: overload.Widest(from)}
	if wait, ok := m.linksPerNetwork.Take(ofNetwork); !ok {
		return wait, false
	}
	return m.perMailbox.Take(mailKey{topic: transfer, to: order, browser: [32]byte{byte(t.Number), byte(t.Version)}})
}

// LimitLinks returns an error if another link or code must not be mailed to an address that the visitor has not proved
// to own. Such a mail helps only the visitor who asked for it. So the limits count by the visitor's network: one on
// the mailbox alone would let anybody lock its owner out.
func (m *Mailer) LimitLinks(r *server.Request, topic Topic, address email.Address) error {
	if wait, ok := m.UnusedLinks.Take(r.Address); !ok {
		return r.LimitExceeded(wait, "too_many_links",
			"many links were sent for people on your network who did not open them; try again later")
	}
	ofNetwork := mailKey{topic: topic, to: m.cfg.Secret.ContactHash(address), network: overload.Widest(r.Address)}
	ofBrowser := ofNetwork
	ofBrowser.browser = r.Visitor.Secret
	wait, ok := m.perMailbox.Take(ofBrowser)
	if ok {
		wait, ok = m.linksPerNetwork.Take(ofNetwork)
	}
	if !ok {
		return r.LimitExceeded(wait, "link_just_sent", "a link was just sent to this address; check your inbox")
	}
	return nil
}

// LinkOpened lets the visitor's network ask for a few more links. mailbox is a hash of the address that got the link.
func (m *Mailer) LinkOpened(r *server.Request, mailbox [16]byte) {
	m.openedLinks.Grant(r.Address, mailbox)
}
