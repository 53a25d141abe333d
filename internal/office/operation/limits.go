package operation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the limits that apply to every operation of staff, whichever way it comes in. They count at each
// frontend. An operator's command line runs in a process of its own, and has none of them.

const (
	// staffPerSecond and staffBurst limit the operations of one user or API key.
	staffPerSecond = 50
	staffBurst     = 200
	// smallRequestBytesMax limits the JSON body of an operation whose row has no limit.
	smallRequestBytesMax = 64 << 10
	// decodedPerBodyByte is the most memory that a byte of JSON takes while it is decoded, as in a list of empty texts.
	decodedPerBodyByte = 16
	idempotencyKeyMax  = 128 // bytes
)

// ErrRate is the cause of an error of kind holdfast.Overloaded, if the caller has made too many calls. Nothing was changed.
var ErrRate = errors.New("over the rate limit")

// BodyBytesMax returns the limit of the JSON body of an operation's request.
func BodyBytesMax(row *organizer.Row) int64 { return cmp.Or(row.BodyBytesMax, smallRequestBytesMax) }

// Admit is As for one request whose body has not been read yet: it applies the limits first. bodyBytes is the length of
// the body, or negative if that is not known. The caller must read at most BodyBytesMax, call the row once, and then
// call done.
func (s *Service) Admit(roles []holdfast.User, organization string, row *organizer.Row,
	bodyBytes int64) (_ organizer.Caller, done func(), err error) {
	a := &caller{Service: s, roles: roles, organization: organization, admitted: true}
	if bodyBytes < 0 {
		bodyBytes = BodyBytesMax(row)
	}
	done, err = a.admit(row, bodyBytes)
	return a, done, err
}

func (a *caller) admit(row *organizer.Row, bodyBytes int64) (done func(), err error) {
	if len(a.roles) == 0 {
		return nil, errEvent
	}
	first := a.roles[0]
	if !row.Unlimited && !a.NoRateLimit {
		if wait, ok := a.perStaff.Take([2]string{first.Organization, first.Mail}); !ok {
			return nil, &holdfast.Error{Kind: holdfast.Overloaded, Subcode: "too_many_calls", RetryAfter: wait, Err: ErrRate,
				Message: "too many requests with this key or account; nothing was changed"}
		}
	}
	at := slices.IndexFunc(a.roles, func(u holdfast.User) bool { return slices.Contains(row.Roles, u.Role) })
	switch {
	case at < 0:
		return nil, ErrRole
	case bodyBytes > BodyBytesMax(row):
		return nil, &apierror.Error{Status: http.StatusRequestEntityTooLarge, Code: holdfast.Invalid.String(), Field: "body",
			Message: fmt.Sprintf("the request has more than %d KiB; nothing was changed", BodyBytesMax(row)>>10)}
	case bodyBytes > smallRequestBytesMax:
		return a.Budget.Begin(context.Background(), budget.Party{Organization: a.roles[at].Organization}, budget.Upload,
			bodyBytes*decodedPerBodyByte)
	}
	return func() {}, nil
}

// limit applies the limits to a request in memory, unless Admit has done so. The caller must call done.
func (a *caller) limit(row *organizer.Row, in any) (done func(), err error) {
	if keyed, ok := in.(organizer.KeyedRequest); ok && len(keyed.Key()) > idempotencyKeyMax {
		return nil, apierror.Invalid("idempotency-key", "%d bytes, at most %d", len(keyed.Key()), idempotencyKeyMax)
	}
	if a.operator || a.admitted {
		return func() {}, nil
	}
	var size byteCounter
	encoder := json.NewEncoder(&size)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(in); err != nil {
		return nil, apierror.Invalid("body", "%v", err)
	}
	return a.admit(row, int64(size))
}

// begin admits work for the caller's organization: see budget.Budget.Begin.
func (c *Call) begin(kind budget.Kind, inputBytes int64) (done func(), err error) {
	return c.Budget.Begin(c, budget.Party{Organization: c.User.Organization}, kind, inputBytes)
}

// beginExport admits a download, which goes on after its handler has returned, until the request ends.
func (c *Call) beginExport() error {
	done, err := c.begin(budget.Export, 0)
	if err == nil {
		context.AfterFunc(c, done)
	}
	return err
}

// takeTurn admits computing work that lasts until the handler returns. So the turn also covers the reads and commands that
// follow, each of which takes a shard time in proportion to the event. It replaces an earlier turn of the call.
func (c *Call) takeTurn(kind budget.Kind, inputBytes int64) (err error) {
	c.returnTurn()
	c.endTurn, err = c.begin(kind, inputBytes)
	return err
}

func (c *Call) returnTurn() {
	if c.endTurn != nil {
		c.endTurn()
		c.endTurn = nil
	}
}

// takeTurnFor takes a turn for the operations whose request is small, but whose work grows with the event's description.
func (c *Call) takeTurnFor(row *organizer.Row) error {
	switch row {
	case organizer.ExportEvent.Row, organizer.AllocateSeats.Row, organizer.PublishEvent.Row, organizer.PostponeEvent.Row,
		organizer.ChangeVenue.Row:
		return c.takeTurn(budget.File, eventfile.DescribeBytes(&c.Event.Spec))
	}
	return nil
}

type byteCounter int64

func (n *byteCounter) Write(b []byte) (int, error) {
	*n += byteCounter(len(b))
	return len(b), nil
}
