package operation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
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

// BodyValuesMax returns the limit of the values in that body. The densest honest body, a list of the shortest access
// codes, has nine bytes for each.
func BodyValuesMax(row *organizer.Row) int { return int(BodyBytesMax(row) / 8) }

// Admit is As for one request whose body has not been read yet: it applies the limits first. bodyBytes is the length of
// the body, or negative if that is not known. The caller must read at most BodyBytesMax and BodyValuesMax, call the
// row once, and then call done.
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
		if wait, ok := a.perStaff.Take([2]string{first.Organization, first.Email}); !ok {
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

// expensiveRows has the operations whose request is small, but whose work grows with the event: with its description for
// budget.File, and with its orders, entries, scans or codes for budget.Search. Others ask the budget when they know their input.
// Pausing, closing and cancelling a sale are not here, because they must work in an emergency.
var expensiveRows = map[*organizer.Row]budget.Kind{
	organizer.ExportEvent.Row:   budget.File,
	organizer.AllocateSeats.Row: budget.File,
	organizer.PublishEvent.Row:  budget.File,
	organizer.PostponeEvent.Row: budget.File,
	organizer.ChangeVenue.Row:   budget.File,
	organizer.CopyShow.Row:      budget.File,
	organizer.RepeatDate.Row:    budget.File,
	organizer.DeleteEvent.Row:   budget.File,
	pagedata.File.Row:           budget.File,

	organizer.GetCustomer.Row:              budget.Search,
	organizer.WithdrawConsent.Row:          budget.Search,
	organizer.ExportBuyer.Row:              budget.Search,
	organizer.PreviewErasure.Row:           budget.Search,
	organizer.GetCodePool.Row:              budget.Search,
	organizer.ListTurnstileCodes.Row:       budget.Search,
	organizer.GetStatement.Row:             budget.Search,
	organizer.GetSeasonReport.Row:          budget.Search,
	organizer.ExportSeasonReport.Row:       budget.Search,
	organizer.ExportStatement.Row:          budget.Search,
	organizer.SetDeduction.Row:             budget.Search,
	organizer.ListAllocations.Row:          budget.Search,
	organizer.PreviewPostponement.Row:      budget.Search,
	organizer.PreviewVenueChange.Row:       budget.Search,
	organizer.PreviewCancellation.Row:      budget.Search,
	organizer.PreviewHolderEmail.Row:       budget.Search,
	organizer.ListAllOrderChanges.Row:      budget.Search,
	organizer.ListEventAudit.Row:           budget.Search,
	organizer.ListAudit.Row:                budget.Search,
	organizer.GetOverview.Row:              budget.Search,
	organizer.GetProgress.Row:              budget.Search,
	organizer.GetAttendance.Row:            budget.Search,
	organizer.GetCashReport.Row:            budget.Search,
	organizer.GetDailySales.Row:            budget.Search,
	organizer.GetDrawRecord.Row:            budget.Search,
	organizer.GetBallotDemand.Row:          budget.Search,
	organizer.PreviewRenewal.Row:           budget.Search,
	organizer.StartRenewal.Row:             budget.Search,
	organizer.ListRights.Row:               budget.Search,
	organizer.GetReview.Row:                budget.Search,
	organizer.GetGroup.Row:                 budget.Search,
	organizer.PreviewGroupCancellation.Row: budget.Search,
	organizer.ListWinners.Row:              budget.Search,
	organizer.ListScans.Row:                budget.Search,
	organizer.ListCodes.Row:                budget.Search,
	organizer.CountCodes.Row:               budget.Search,
}

// admitWork admits the work of an operation that is in expensiveRows. The caller must call done.
func (c *Call) admitWork(row *organizer.Row) (done func(), err error) {
	switch kind, isExpensive := expensiveRows[row]; {
	case !isExpensive:
		return func() {}, nil
	case kind == budget.File:
		return func() {}, c.takeTurn(kind, showBytes(c.Event))
	default:
		return c.begin(kind, 0)
	}
}

// showBytes estimates the memory for describing an event, and for holding the other dates of its show.
func showBytes(e *view.Event) int64 {
	const datesPerDescription = 8
	described := eventfile.DescribeBytes(&e.Spec)
	return described + described*int64(len(e.Dates))/datesPerDescription
}

// quickPartsMax is the size of the largest seating plan that is read without a turn: see eventspec.Spec.Parts. Reading it takes
// about 10 ms.
const quickPartsMax = 10_000

// readEvent reads the event of a call, in a turn if it was unusually large when it was last read.
func (a *caller) readEvent(ctx context.Context, row *organizer.Row, name string) (e view.Event, err error) {
	ref := ParseEventRef(name)
	if a.largeEvents.has(ref) && !row.Unlimited && len(a.roles) > 0 {
		done, err := a.Budget.Begin(ctx, budget.Party{Organization: a.roles[0].Organization}, budget.SeatingPlan, 0)
		if err != nil {
			return e, err
		}
		defer done()
	}
	e, err = a.event(ctx, row, name)
	switch {
	case row.Unlimited:
	case e.Spec.Parts() > quickPartsMax:
		a.largeEvents.add(ref)
	case err == nil, errors.Is(err, holdfast.NotFound):
		a.largeEvents.remove(ref)
	}
	return e, err
}

// ReadEventAhead begins the read with which every operation on an event starts: see readscope.Ahead. Only an operation can show its
// answer. It leaves out an event that needs a turn.
func (s *Service) ReadEventAhead(ctx context.Context, name string) {
	if ref := ParseEventRef(name); !s.largeEvents.has(ref) {
		readscope.Ahead(ctx, func() { _, _ = s.DataClient.Event(ctx, ref) })
	}
}

// eventSet is safe for concurrent use, and its zero value is empty.
type eventSet struct {
	mu     sync.Mutex
	events map[holdfast.EventRef]bool
}

func (s *eventSet) has(event holdfast.EventRef) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.events[event]
}

func (s *eventSet) add(event holdfast.EventRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.events == nil {
		s.events = map[holdfast.EventRef]bool{}
	}
	s.events[event] = true
}

func (s *eventSet) remove(event holdfast.EventRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.events, event)
}

type byteCounter int64

func (n *byteCounter) Write(b []byte) (int, error) {
	*n += byteCounter(len(b))
	return len(b), nil
}
