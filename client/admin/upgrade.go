package admin

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// FinalizeUpgrade completes a rolling upgrade by raising the cluster version to the newest one that the nodes
// support. Before this call, commands introduced by that version are refused with holdfast.UpgradePending. After it,
// nodes can no longer be downgraded. It returns an error of kind holdfast.Invalid if a node is unreachable or still
// runs an older build. It is safe to repeat the call.
func (c *Client) FinalizeUpgrade(ctx context.Context) error {
	const op = "finalize upgrade"
	routes, err := c.Routes(ctx)
	if err != nil {
		return conn.WithOp(op, err)
	}
	members := slices.DeleteFunc(routes.GetMembers(), func(m *api.Member) bool { return !m.GetReachable() })
	for _, m := range members {
		if status, err := c.Status(ctx, m.GetClientAddress()); err != nil {
			return err
		} else if status.GetClusterVersionMax() < command.ClusterVersion {
			return conn.WithOp(op,
				conn.Invalid("members", "%s runs the earlier build %s; nothing was changed: upgrade it",
					m.GetName(), status.GetVersion()))
		}
	}
	// Send the request to every node, so that all switch to the new version at once. If only one were told, the
	// others would follow about a second later.
	for _, m := range members {
		request := &api.FinalizeUpgradeRequest{}
		_, err := conn.CallMember(ctx, c.conn(), op, m.GetClientAddress(), api.ClusterClient.FinalizeUpgrade, request)
		if err != nil {
			return err
		}
	}
	return nil
}
