package dashboard

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
)

// This file has the dashboard's only way to the cluster.

// caller executes operations as the signed-in person.
func (req *request) caller() organizer.Caller { return req.callerFor(req.User.Organization) }

// callerFor is caller for one of the person's organizations.
func (req *request) callerFor(organization string) organizer.Caller {
	return pageCaller{req, req.d.As(req.users, organization)}
}

// pageCaller executes the operations of one page or form. Each counts against the person's rate limit. Only the first is
// refused by it: the later ones wait for their turn, so that a form for all dates of a show does not stop halfway.
type pageCaller struct {
	req        *request
	operations organizer.Caller
}

// turnWaitMax is for how long an operation waits for its turn.
const turnWaitMax = 10 * time.Second

func (c pageCaller) Do(ctx context.Context, row *organizer.Row, in, out any) error {
	deadline := time.Now().Add(turnWaitMax)
	for {
		err := c.operations.Do(ctx, row, in, out)
		if !errors.Is(err, operation.ErrRate) {
			c.req.admitted.CompareAndSwap(false, !row.Unlimited)
			return err
		}
		refused, ok := errors.AsType[*holdfast.Error](err)
		if !ok || !c.req.admitted.Load() || time.Until(deadline) < refused.RetryAfter {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(refused.RetryAfter):
		}
	}
}

// listLimit is the most items that an operation lists at once.
const listLimit = 200

// call executes an operation whose response the page does not need.
func call[In, Out any](req *request, op organizer.Operation[In, Out], in In) error {
	_, err := op.Call(req.Context(), req.caller(), in)
	return err
}

// readAhead begins an operation that only reads, and that the page will execute later: see readscope.Ahead.
func readAhead[In, Out any](req *request, op organizer.Operation[In, Out], in In) {
	ctx := req.Context()
	caller := req.d.As(req.users, req.User.Organization)
	readscope.Ahead(ctx, func() { _, _ = op.Call(ctx, caller, in) })
}

// into returns a function for parallel.Do that executes an operation, and stores its response in out.
func into[In, Out any](out *Out, req *request, op organizer.Operation[In, Out], in In) func() error {
	return func() (err error) {
		*out, err = op.Call(req.Context(), req.caller(), in)
		return err
	}
}

// eventRef names the request's event for an operation.
func (req *request) eventRef() organizer.EventRef { return organizer.EventRef{Event: req.Event.Name} }
