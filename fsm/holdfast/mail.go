package holdfast

// MailPriority orders the emails that wait for the mail server. The lowest number leaves first.
type MailPriority uint8

// The priorities of emails. The numbers are sent on the wire.
const (
	MailInteractive   MailPriority = 0 // a visitor waits for it, as for a sign-in code; never in the outbox
	MailTransactional MailPriority = 1 // tickets, and other changes of one order
	MailOffer         MailPriority = 2 // seats are held for its reader
	MailBulk          MailPriority = 3 // one action can send it to all buyers or entrants
)

// MailPriority returns the priority of an email with this reason.
func (t NotificationReason) MailPriority() MailPriority {
	switch t {
	case NotificationOffered, NotificationBallotOffer:
		return MailOffer
	case NotificationMessage, NotificationPostponed, NotificationVenueChanged, NotificationEventChanged,
		NotificationEventCancelled, NotificationBanned, NotificationRefunded, NotificationBallotLost, NotificationBallotReminder:
		return MailBulk
	}
	return MailTransactional
}
