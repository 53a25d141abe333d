package rpc_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A leadership transfer must work no matter which node the client contacts. Errors must reach the caller with their
// original Kind.
func TestTransferThroughAnyMember(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		for round := range 4 {
			to := round % 3
			if err := admin.Of(c).TransferLeadership(t.Context(), 1, fmt.Sprintf("n%d", to+1)); err != nil {
				t.Fatalf("round %d: %v", round, err)
			}
			s.await("the node leads", func() bool { return s.Nodes[to].IsLeader(1) })
		}
		if err := admin.Of(c).TransferLeadership(t.Context(), 1, "nobody"); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("to an unknown member: %v, want %v", err, holdfast.NotFound)
		}
		if err := admin.Of(c).TransferLeadership(t.Context(), 1, ""); !errors.Is(err, holdfast.Invalid) {
			t.Errorf("to an empty name: %v, want %v", err, holdfast.Invalid)
		}
	})
}
