package holdfast

// EmailPriority orders the emails that wait for the email server. The lowest number leaves first.
type EmailPriority uint8

// The priorities of emails. The numbers are sent on the wire.
const (
	EmailInteractive   EmailPriority = 0 // a visitor waits for it, as for a sign-in code; never in the outbox
	EmailTransactional EmailPriority = 1 // tickets, and other changes of one order
	EmailOffer         EmailPriority = 2 // seats are held for its reader
	EmailBulk          EmailPriority = 3 // one action can send it to all buyers or entrants
)

// EmailPriority returns the priority of an email with this reason.
func (t NotificationReason) EmailPriority() EmailPriority {
	switch t {
	case NotificationOffered, NotificationBallotOffer:
		return EmailOffer
	case NotificationMessage, NotificationPostponed, NotificationVenueChanged, NotificationEventChanged,
		NotificationEventCancelled, NotificationGameCancelled, NotificationBanned, NotificationBanLifted, NotificationRefunded,
		NotificationBallotLost, NotificationBallotReminder, NotificationWaitlistMessage, NotificationWaitlistCancelled,
		NotificationFirstRight, NotificationFirstRightReminder:
		return EmailBulk
	}
	return EmailTransactional
}

// StopsAfterComplaint reports whether an address that has reported spam no longer gets emails with this reason. The other
// bulk emails say that tickets or money have changed, which their owner must learn.
func (t NotificationReason) StopsAfterComplaint() bool {
	switch t {
	case NotificationMessage, NotificationBallotLost, NotificationBallotReminder, NotificationWaitlistMessage,
		NotificationWaitlistCancelled, NotificationFirstRightReminder:
		return true
	}
	return false
}
