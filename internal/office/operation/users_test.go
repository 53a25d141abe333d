package operation

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

func TestInvitationHasTheCanonicalAddress(t *testing.T) {
	s := newShop(t)
	change := do(s, organizer.PutUser, organizer.UserRequest{Email: "Bo@M\u00fcller.example", Role: holdfast.RoleViewer})
	if got, want := change.Invitation.Email, "bo@xn--mller-kva.example"; got != want {
		t.Errorf("the invitation is for %q, want %q", got, want)
	}
	do(s, organizer.RevokeInvitation, organizer.UserRef{Email: "BO@mu\u0308ller.example"})
	if got := do(s, organizer.ListInvitations, organizer.None{}).Items; len(got) != 0 {
		t.Errorf("the invitations are %v, want none", got)
	}
}

func TestUserWithAnAddressOfOtherRulesCanBeRemoved(t *testing.T) {
	s := newShop(t)
	for _, address := range []string{"\u00fc@example.org", "bo@m\u00fcller.example"} { // refused, and not canonical
		user := holdfast.User{Organization: "acme", Email: address, Role: holdfast.RoleViewer}
		s.must(conn.Of(s.client).SubmitToDirectory(s.Context(), &command.PutUser{User: user}))
		do(s, organizer.RemoveUser, organizer.UserRef{Email: address})
		if got := do(s, organizer.ListUsers, organizer.ListRequest{}).Items; slices.Contains(got, user) {
			t.Errorf("the users are %v, want them without %q", got, address)
		}
	}
}
