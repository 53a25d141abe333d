package operation

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// In a command, these zero values would remove the user, or be refused without the list of valid names.
func TestAMissingRoleOrAllocationIsRefused(t *testing.T) {
	d, _, _ := newDesk(t)
	operator := New(Config{DataClient: d.Client}).AsOperator("acme")
	_, err := organizer.PutUser.Call(t.Context(), operator, organizer.UserRequest{Email: "ada@example.org"})
	if e, ok := errors.AsType[*holdfast.Error](err); !ok || e.Kind != holdfast.Invalid || e.Field != "role" {
		t.Errorf("a user without a role gives %v", err)
	}
	allocate := organizer.AllocateRequest{EventAction: organizer.EventAction{Event: "gala"}, Seats: []string{"Stalls/A/5"}}
	_, err = organizer.AllocateSeats.Call(t.Context(), operator, allocate)
	if !errors.Is(err, holdfast.Invalid) || !strings.Contains(err.Error(), `"public"`) {
		t.Errorf("seats for no allocation give %v; want err = %v, err to contain %q", err, holdfast.Invalid, `"public"`)
	}
}
