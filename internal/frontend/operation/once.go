package operation

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"reflect"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/plumbing"
)

// handleChange sets the functions of an operation that changes an event or an order: change makes the change, and show
// returns the response. The request has the field IdempotencyKey, and a repeat with the same key only calls show.
//
// The event's shard remembers the key after change has succeeded. If the frontend dies in between, or if two frontends
// get the request at once, change runs again. So it must do no harm then, or pass Call.key to its command.
func handleChange[In, Out any](op organizer.Operation[In, Out], change func(*Call, *In) error,
	show func(*Call, *In) (Out, error)) {
	handle(op, func(c *Call, in *In) (out Out, err error) {
		if err := c.once(op.Row, reflect.ValueOf(in).Elem(), func() error { return change(c, in) }); err != nil {
			return out, err
		}
		if out, err = show(c, in); err != nil { // its kind would claim that nothing was changed
			return out, &holdfast.Error{Kind: holdfast.Unknown, Op: op.Command, Err: err,
				Message: "the change is recorded, but its result cannot be read"}
		}
		return out, nil
	})
}

// key sets an idempotency key apart from the same key of other callers. An empty key stays empty.
func (c *Call) key(given string) string {
	if given == "" {
		return ""
	}
	return c.User.Mail + " " + given
}

var errRunning = &holdfast.Error{Kind: holdfast.Overloaded, RetryAfter: time.Second,
	Message: "a request with this Idempotency-Key is still running; send it again in a moment"}

func (c *Call) once(row *organizer.Row, in reflect.Value, change func() error) error {
	request := plumbing.Request{Key: c.key(in.FieldByName("IdempotencyKey").String())}
	if request.Key == "" {
		return change()
	}
	contents := []any{row.Name, in.Interface()}
	if order := in.FieldByName("Order"); order.IsValid() {
		contents = append(contents, order.String())
	}
	text, err := json.Marshal(contents)
	if err != nil {
		return err
	}
	hash := sha256.Sum256(text)
	request.Contents = [16]byte(hash[:])

	running := c.Event.ID.String() + " " + request.Key
	if _, twice := c.running.LoadOrStore(running, nil); twice {
		return errRunning
	}
	defer c.running.Delete(running)
	shard := plumbing.Of(c.DataClient)
	if done, err := shard.RequestRemembered(c, c.Event.EventRef, request); done || err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	// Ignore the error: the change is made, and a caller who gets the response does not repeat the request.
	_ = shard.RememberRequest(context.WithoutCancel(c), c.Event.EventRef, request)
	return nil
}
