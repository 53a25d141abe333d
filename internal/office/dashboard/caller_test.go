package dashboard

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

// everyOther is over the rate limit at its first call, its third, and so on.
type everyOther struct{ calls int }

func (c *everyOther) Do(context.Context, *organizer.Row, any, any) error {
	c.calls++
	if c.calls%2 == 0 {
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Overloaded, RetryAfter: time.Millisecond, Err: operation.ErrRate}
}

func TestOnlyTheFirstOperationOfAFormIsRefusedByTheRateLimit(t *testing.T) {
	operations := &everyOther{}
	d := &Dashboard{Config: Config{As: func([]holdfast.User, string) organizer.Caller { return operations }}}
	newRequest := func() *request { return &request{Request: httptest.NewRequest(http.MethodPost, "/", nil), d: d} }
	if err := call(newRequest(), organizer.PublishEvent, organizer.EventAction{}); !errors.Is(err, holdfast.Overloaded) {
		t.Errorf("a form over the limit: %v", err)
	}
	req := newRequest()
	for date := range 3 {
		if err := call(req, organizer.PublishEvent, organizer.EventAction{}); err != nil {
			t.Errorf("date %d of a form that has begun: %v", date, err)
		}
	}
}
