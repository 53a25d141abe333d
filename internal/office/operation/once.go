package operation

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// handleChange sets the functions of an operation that changes an event or an order: change makes the change, and show
// returns the response. A repeat with the same idempotency key only calls show.
//
// The command that makes the change carries the key, so the shard executes it once, even if the frontend dies or two
// frontends get the request at once. That is the first command about the call's event whose kind TakesOperationKey. A
// repeat skips the steps after it. The steps before it, and a change without such a command, may run again: they must set
// a value, or check a version.
func handleChange[In organizer.KeyedRequest, Out any](op organizer.Operation[In, Out], change func(*Call, *In) error,
	show func(*Call, *In) (Out, error)) {
	handle(op, func(c *Call, in *In) (out Out, err error) {
		if err := c.once(op.Row, *in, func() error { return change(c, in) }); err != nil {
			return out, err
		}
		out, err = show(c, in)
		return out, recordedButUnread(op.Row, err)
	})
}

// recordedButUnread wraps the error, if any, of a read after a change. Its own kind would claim that nothing was changed.
func recordedButUnread(row *organizer.Row, err error) error {
	if err == nil {
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Unknown, Op: row.Command, Err: err,
		Message: "the change is recorded, but its result cannot be read"}
}

// key sets an idempotency key apart from the same key of other callers. An empty key stays empty.
func (c *Call) key(given string) string {
	if given == "" {
		return ""
	}
	return c.User.Email + " " + given
}

func (c *Call) once(row *organizer.Row, in organizer.KeyedRequest, change func() error) error {
	request, done, err := c.lookUpKey(row, in)
	if done || err != nil {
		return err
	}
	if request.Key == "" {
		return change()
	}
	if err := c.changeOnce(request, change); err != nil {
		return err
	}
	c.rememberKey(request)
	return nil
}

// lookUpKey returns the key and the contents of a request, and whether rememberKey was called for them. It is refused
// with holdfast.CommandReused if the key was remembered with other contents. The key may be empty.
func (c *Call) lookUpKey(row *organizer.Row, in organizer.KeyedRequest) (request keyedRequest, done bool, _ error) {
	request.Key = c.key(in.Key())
	if request.Key == "" {
		return request, false, nil
	}
	contents := []any{row.Name, in}
	if order, ok := in.(organizer.OrderRequest); ok {
		contents = append(contents, order.OrderName())
	}
	text, err := json.Marshal(contents)
	if err != nil {
		return request, false, err
	}
	hash := hashdomain.OperationContents.Sum(text)
	request.Contents = [16]byte(hash[:])
	done, err = requestRemembered(c, c.DataClient, c.Event.EventRef, request)
	return request, done, err
}

// rememberKey makes the shard refuse the key for other contents. It ignores errors, because the change is made.
func (c *Call) rememberKey(request keyedRequest) {
	if request.Key != "" {
		_ = rememberRequest(context.WithoutCancel(c), c.DataClient, c.Event.EventRef, request)
	}
}

// changeOnce calls change, unless the shard has the outcome of an earlier try.
func (c *Call) changeOnce(request keyedRequest, change func() error) error {
	outer := c.Context
	if first, err := requestOutcome(c, c.DataClient, c.Event.EventRef, request); first == holdfast.OK || err != nil {
		return err
	}
	c.Context = request.In(outer, c.Event.ID)
	err := change()
	c.Context = outer
	if err == nil || errors.Is(err, holdfast.Unknown) {
		return err
	}
	// Another frontend may have been faster. Then change has found its work done, or has built another command.
	switch first, _ := requestOutcome(c, c.DataClient, c.Event.EventRef, request); {
	case first == holdfast.OK:
		return nil
	case first != 0 && errors.Is(err, holdfast.CommandReused):
		return &holdfast.Refusal{Op: "repeat request", Outcome: first}
	}
	return err
}
