package holdfast

import (
	"errors"
	"strings"
	"time"
)

// Kind classifies an Error, and tells the caller what to do next, such as whether to retry. The numbers are sent on the
// wire: add new ones at the end, and never change them.
type Kind uint8

// The kinds of errors.
const (
	// Invalid: the request is malformed; correct the field that the error names. Nothing was changed.
	Invalid Kind = 1
	// NotFound: the requested object does not exist. A Refusal for that reason matches it too: see Outcome.Is.
	NotFound Kind = 2
	// Denied: the caller is not authorised.
	Denied Kind = 3
	// NotLeader: the command was not attempted. Send it to the leader that the error names, or look up the leader
	// again.
	NotLeader Kind = 4
	// Unavailable: the command was not attempted, because the shard has no leader or no quorum. Retry after
	// RetryAfter.
	Unavailable Kind = 5
	// Overloaded: the command was not attempted, because a queue is full. Retry after RetryAfter, at a lower rate.
	Overloaded Kind = 6
	// Unknown: the command may have been executed. Repeat it only with the same id.
	Unknown Kind = 7
	// Halted: the shard stopped on this node because an assertion failed. Other nodes may still serve it. An operator
	// has to look into it.
	Halted Kind = 8
	// Compacted: the caller tried to watch an event from a Revision so old that the node no longer has the changes.
	// Read the current state instead.
	Compacted Kind = 9
	// Internal: a bug in holdfast. Report it.
	Internal Kind = 10
)

// Kinds lists all kinds of errors.
func Kinds() []Kind {
	return []Kind{Invalid, NotFound, Denied, NotLeader, Unavailable, Overloaded, Unknown, Halted, Compacted, Internal}
}

var kindNames = []string{
	Invalid:     "invalid",
	NotFound:    "not_found",
	Denied:      "denied",
	NotLeader:   "not_leader",
	Unavailable: "unavailable",
	Overloaded:  "overloaded",
	Unknown:     "outcome_unknown",
	Halted:      "halted",
	Compacted:   "compacted",
	Internal:    "internal",
}

func (k Kind) String() string { return enumName(kindNames, "kind_", uint8(k)) }

// Error makes a Kind usable as a target of errors.Is: errors.Is(err, holdfast.Unknown).
func (k Kind) Error() string { return k.String() }

// Error describes a failed request, such as a timeout or invalid input. All packages use it. A command that the shard
// processed and refused, for example because a seat is taken, gets an Outcome instead.
type Error struct {
	Kind Kind
	// Subcode tells errors of one Kind apart for programs, such as SubcodeTLS. Most errors have none, and
	// nodes send none.
	Subcode string
	Op      string // the operation, such as "hold create"
	// Message says what happened, what it means for the seats and the money, and what to do next.
	Message    string
	Field      string        // for Invalid: the name of the invalid field
	Shard      ShardID       // the shard that the request was for; unused when Kind is Invalid
	Leader     string        // for NotLeader: the client address of the leader, if known
	RetryAfter time.Duration // for Unavailable and Overloaded: how long to wait before the next try
	Command    CommandID     // for Unknown: the id to repeat the command with
	Err        error         // the cause
}

// SubcodeTLS marks an error of the kind Unavailable that has its cause in a missing or refused certificate.
const SubcodeTLS = "tls"

// SubcodeTicketRefunded marks an error of the kind Invalid for a request of staff that names a ticket which is already refunded.
// In the organizers' API and on the command line it is the error's code. A request by seat gets SeatNotInOrder.
const SubcodeTicketRefunded = "ticket_refunded"

func (e *Error) Error() string {
	var b strings.Builder
	for _, part := range []string{e.Op, e.Kind.String(), e.Field, e.Message} {
		if part != "" {
			if b.Len() > 0 {
				b.WriteString(": ")
			}
			b.WriteString(part)
		}
	}
	if e.Err != nil {
		b.WriteString(": ")
		b.WriteString(e.Err.Error())
	}
	return b.String()
}

// Unwrap returns the cause, but skips causes that are themselves of type Error, so that errors.Is matches only the
// outermost Kind. Otherwise an Unknown error that wraps NotLeader would match NotLeader, and the caller would wrongly
// conclude that the command was never executed.
func (e *Error) Unwrap() error {
	var inner *Error
	if errors.As(e.Err, &inner) {
		return inner.Unwrap()
	}
	return e.Err
}

// Is reports whether target is e's kind.
func (e *Error) Is(target error) bool {
	k, ok := target.(Kind)
	return ok && k == e.Kind
}

// MigratedError returns the error for a request about an event that has migrated or is migrating to another shard. nextShard is
// the shard that the client should try next.
func MigratedError(event EventID, nextShard ShardID) *Error {
	return &Error{Kind: Unavailable, Field: "shard", Shard: nextShard, Message: event.String() +
		" is migrating to another shard; nothing was changed. If this lasts, repeat the command holdfast event migrate"}
}

// Migrated reports whether e was created by MigratedError, meaning that the client should try another shard.
func (e *Error) Migrated() bool { return e.Kind == Unavailable && e.Field == "shard" }

// KindOf returns the kind of the outermost Error in err's chain: 0 for nil, Internal when the chain has no Error.
func KindOf(err error) Kind {
	if err == nil {
		return 0
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return Internal
}
