package mailer

import (
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/ipnetwork"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

const (
	// UnusedLinksPerHour is how many sign-in links one IP address may request per hour without anyone opening them.
	// This keeps a bot from flooding other people's mailboxes. A link that is opened stops counting, so that many real
	// visitors can share an IP address.
	UnusedLinksPerHour = 300
	// emailInterval is the minimum time between emails to one address, after an initial burst of three.
	emailInterval = 10 * time.Minute
	// LinksPerNetworkBurst is how many links all browsers of one IP network may request for one mailbox at once.
	// Afterwards they get three in each emailInterval: more than one browser can use up.
	LinksPerNetworkBurst = 10
	// FreeOrdersPerHour and FreeOrdersPerMailboxPerHour limit the free orders of one network.
	FreeOrdersPerHour           = 1200
	FreeOrdersPerMailboxPerHour = 30

	// sentLinksMax limits the links that a frontend remembers, and sentLinkLife is the life of the longest-lived one. A
	// link that is forgotten still works, but counts as unused.
	sentLinksMax = 100_000
	sentLinkLife = time.Hour
)

// Topic separates the limits on emails, so that requests for one kind of email never block another.
type Topic uint8

// The kinds of emails.
const (
	SignIn Topic = iota
	StaffSignIn
	Waitlist
	QueueEntry
	MyTickets
	Tickets
	AddressChange
	invitation
	Verification
	BallotEntry
	transfer
	Test
)

// emailKey is what a limit on emails counts.
type emailKey struct {
	topic        Topic
	to           [16]byte // the hash of an address or of its mailbox, or the id of an order
	network      netip.Prefix
	browser      [32]byte
	organization string
	scope        string // see SendSignInFor
}

// mailboxOf returns what the limits count an address as. Most servers deliver ann+1@ and ann+2@ to one mailbox.
func (m *Mailer) mailboxOf(address email.Address) [16]byte {
	return m.cfg.Secret.ContactHash(address.Mailbox())
}

// AllowTo counts an email to an address. If that is one too many, it returns false and how long to wait.
func (m *Mailer) AllowTo(topic Topic, address email.Address) (wait time.Duration, ok bool) {
	return m.perMailbox.Take(emailKey{topic: topic, to: m.mailboxOf(address)})
}

// AllowInvitation is AllowTo for the invitations of one organization.
func (m *Mailer) AllowInvitation(organization string, address email.Address) (wait time.Duration, ok bool) {
	return m.perMailbox.Take(emailKey{topic: invitation, to: m.mailboxOf(address), organization: organization})
}

// AllowAbout is AllowTo for the emails about an order, whatever their address.
func (m *Mailer) AllowAbout(topic Topic, order holdfast.OrderID) (wait time.Duration, ok bool) {
	return m.perMailbox.Take(emailKey{topic: topic, to: order})
}

// AllowTransfer is AllowTo for the transfer of a ticket to a friend. It counts the transfers from one network to the address,
// and those of the ticket.
func (m *Mailer) AllowTransfer(from netip.Addr, address email.Address, order holdfast.OrderID,
	t holdfast.Ticket) (wait time.Duration, ok bool) {
	ofNetwork := emailKey{topic: transfer, to: m.mailboxOf(address), network: ipnetwork.Widest(from)}
	if wait, ok := m.linksPerNetwork.Take(ofNetwork); !ok {
		return wait, false
	}
	return m.perMailbox.Take(emailKey{topic: transfer, to: order, browser: [32]byte{byte(t.Number), byte(t.Version)}})
}

// LimitLinks returns an error if another link or code must not be emailed to an address that the visitor has not proved
// to own. Such an email helps only the visitor who asked for it. So the limits count by the visitor's network: one on
// the mailbox alone would let anybody lock its owner out.
func (m *Mailer) LimitLinks(r *server.Request, topic Topic, address email.Address) error {
	if wait, ok := m.UnusedLinks.Take(r.Address); !ok {
		return r.LimitExceeded(wait, "too_many_links",
			"many links were sent for people on your network who did not open them; try again later")
	}
	ofNetwork := emailKey{topic: topic, to: m.mailboxOf(address), network: ipnetwork.Widest(r.Address)}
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

// LimitFreeOrder returns an error if no more tickets that cost nothing may be emailed to an address that is not confirmed. Like
// LimitLinks, it counts by the visitor's network.
func (m *Mailer) LimitFreeOrder(r *server.Request, address email.Address) error {
	wait, ok := m.freeOrdersPerMailbox.Take(emailKey{to: m.mailboxOf(address), network: ipnetwork.Widest(r.Address)})
	if ok {
		wait, ok = m.freeOrders.Take(r.Address)
	}
	if !ok {
		return r.LimitExceeded(wait, "too_many_free_orders",
			"too many free orders came from your network; your seats stay held: try again later")
	}
	return nil
}

// LinkSent remembers that LimitLinks has counted a link or a code against the visitor's network. link is any text that
// identifies it, such as its token.
func (m *Mailer) LinkSent(r *server.Request, link string) {
	network := r.Address
	giveBack := sync.OnceFunc(func() { m.UnusedLinks.Credit(network, 1) })
	m.sentLinks.Set(hashdomain.SentLink.Sum([]byte(link)), giveBack, sentLinkLife)
}

// LinkOpened gives back what a link has cost, to the network that asked for it. A bot can open links for any number of
// its own addresses, so it must never get more: a link counts once, and only at the frontend that has sent it.
func (m *Mailer) LinkOpened(link string) {
	if giveBack, ok := m.sentLinks.Get(hashdomain.SentLink.Sum([]byte(link))); ok {
		giveBack()
	}
}
