package companytest

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc"
)

// A frontend keeps a connection for each recent user, and a node accepts a quarter of its limit from one address.
func TestMoreStaffSignInThanANodeHasConnectionsFor(t *testing.T) {
	t.Parallel()
	s := New(t, Small)
	site := s.Serve()
	for i := range rpc.ConnsMaxDefault/4 + 20 {
		user := s.Organizations[0].Staff(holdfast.RoleViewer)
		user.Email = fmt.Sprint("z", i, "-", user.Email)
		s.must(conn.Of(s.Operator).SubmitToDirectory(t.Context(), &command.PutUser{User: user}))
		site.SignIn(user)
	}
}
