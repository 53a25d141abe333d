package operation

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// These tests call operations in the process, as the dashboard does. Those of the dashboard try its limits over HTTP.

func TestEveryWayInHasTheRateLimit(t *testing.T) {
	service := New(Config{})
	call := func(mail string) error {
		viewer := service.As([]holdfast.User{{Organization: "acme", Email: mail, Role: holdfast.RoleViewer}}, "")
		_, err := organizer.ListUsers.Call(t.Context(), viewer, organizer.ListRequest{}) // refused without a cluster
		return err
	}
	calls := 0
	for ; calls < 10_000 && errors.Is(call("ann@example.org"), ErrRole); calls++ {
	}
	if calls < 200 || calls == 10_000 {
		t.Errorf("a user makes %d calls at once, want about 200", calls)
	}
	if err := call("ben@example.org"); !errors.Is(err, ErrRole) {
		t.Errorf("a colleague's first call: %v, want %v", err, ErrRole)
	}
}

func TestEveryWayInLimitsTheSizeOfARequest(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile})
	seats := organizer.SeatsRequest{
		EventAction: organizer.EventAction{Event: "gala"},
		Seats:       []string{"Stalls/A" + strings.Repeat(" ", 64<<10)},
	}
	_, err := organizer.BlockSeats.Call(t.Context(), s.owner, seats)
	if e, ok := errors.AsType[*apierror.Error](err); !ok || e.Status != http.StatusRequestEntityTooLarge {
		t.Errorf("a request of more than 64 KiB: %.200v", err)
	}
	_, err = organizer.OpenSale.Call(t.Context(), s.owner,
		organizer.EventAction{Event: "gala", IdempotencyKey: strings.Repeat("k", 129)})
	if e, ok := errors.AsType[*holdfast.Error](err); !ok || e.Field != "idempotency-key" {
		t.Errorf("a key of 129 bytes: %v", err)
	}
}
