package client_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestMembershipChangeThatStopsHalfwaySaysSo(t *testing.T) {
	testcluster.InBubble(t, func(t *testing.T) {
		cluster := testcluster.New(t, testcluster.Config{Shards: 2})
		// Shard 2 is asked to demote its only voter, which it refuses.
		spoil := func(ctx context.Context, method string, request, reply any, cc *grpc.ClientConn,
			invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			if change, ok := request.(*api.ChangeMemberRequest); ok && change.Shard == 2 {
				change.Change = uint32(admin.Demote)
			}
			return invoke(ctx, method, request, reply, cc, opts...)
		}
		operator := admin.Of(cluster.Client(client.WithDialOptions(grpc.WithChainUnaryInterceptor(spoil))))
		id := orExit(operator.Routes(t.Context())).GetMembers()[0].GetId()

		err := operator.ChangeMember(t.Context(), admin.Promote, id)
		var failure *holdfast.Error
		if !errors.As(err, &failure) || failure.Shard != 2 {
			t.Fatalf("got %v, want the refusal of shard 2", err)
		}
		if text := err.Error(); strings.Contains(text, "nothing was changed") || !strings.Contains(text, "repeat it") {
			t.Errorf("got %q, want it to say that the change is unfinished", text)
		}
	})
}
