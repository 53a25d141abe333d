package permission

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func TestOnlyPaymentFrontendsManageOnlyTheCopiesOfRehearsals(t *testing.T) {
	batch := command.Append(nil, &command.DeleteEvent{Header: command.Header{Event: 1}})
	for _, program := range []identity.Role{identity.Payment, identity.Edge} {
		for _, owner := range []string{eventspec.RehearsalOrganization, "acme", ""} {
			organizationOf := func(holdfast.EventID) (string, error) { return owner, nil }
			err := CheckBatch(Caller{Program: identity.Name{Role: program}}, &command.Decoder{}, batch, organizationOf)
			if allowed := program == identity.Payment && owner == eventspec.RehearsalOrganization; allowed != (err == nil) {
				t.Errorf("%s deletes an event of %q: %v; got allowed = %v, want %v",
					program, owner, err, allowed, err == nil)
			}
		}
	}
}
