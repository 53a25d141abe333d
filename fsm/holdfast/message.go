package holdfast

import (
	"time"
	"unicode/utf8"
)

// Limits of what an organizer writes to the holders of an event's tickets.
const (
	MessageSubjectMax = 150  // characters
	MessageTextMax    = 4000 // characters

	MessageSubjectBytesMax = utf8.UTFMax * MessageSubjectMax
	MessageTextBytesMax    = utf8.UTFMax * MessageTextMax
	MessagesPerDayMax      = 3 // for one event, in any 24 hours
	MessagesPerEventMax    = 20
)

// Message is an email in the organizer's own words to the holders of an event's tickets.
type Message struct {
	Subject, Text string
	SentAt        time.Time // by the shard's wall clock
	Recipients    int       // the people for whom an email has been put into the outbox so far
	ToWaitlist    bool      // it went to the people on the waitlist instead
	Sending       bool      // some holders are still to be found
}
