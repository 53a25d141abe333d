package conn

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// memberTimeout is how long the client waits for one cluster node to answer.
const memberTimeout = readTimeout

// Members returns all nodes, including those that cannot be reached.
func (c *Conn) Members(ctx context.Context) ([]*api.Member, error) {
	routes, err := Read(ctx, c, "list nodes", holdfast.Directory, []ReadOption{AllowStale()},
		func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.RoutesResponse, error) {
			routes, err := AskRoutes(ctx, conn, consistency)
			if err == nil && routes.GetCluster() == "" {
				return nil, &holdfast.Error{
					Kind:    holdfast.Unavailable,
					Message: "the node has not joined a cluster yet",
				}
			}
			return routes, err
		})
	return routes.GetMembers(), err
}

// MemberAnswer is one node's answer to AskAll.
type MemberAnswer[T any] struct {
	Member int // index into the list of members
	Answer T
	Err    error
}

// AskAll sends a request to all nodes concurrently, and returns a buffered channel that receives one answer per
// node. The requests keep running after the caller stops waiting, so that writes also reach slow nodes. They must be
// idempotent: see askOnAnyPath.
func AskAll[T any](
	c *Conn, members []*api.Member, question func(context.Context, *grpc.ClientConn) (T, error),
) <-chan MemberAnswer[T] {
	answers := make(chan MemberAnswer[T], len(members))
	for i, m := range members {
		one := func() (a MemberAnswer[T]) {
			a.Member = i
			if m.GetClientAddress() == "" {
				a.Err = &holdfast.Error{
					Kind:    holdfast.Unavailable,
					Message: "the node's client address is not known yet",
				}
				return a
			}
			ctx, cancel := context.WithTimeout(c.ctx, memberTimeout)
			defer cancel()
			a.Answer, a.Err = askOnAnyPath(ctx, c, m.GetClientAddress(), question)
			return a
		}
		if !c.startGoroutine(func() { answers <- one() }) {
			answers <- MemberAnswer[T]{Member: i, Err: errClosed}
		}
	}
	return answers
}

// AskRoutes is the query for the cluster's nodes and leaders.
func AskRoutes(ctx context.Context, conn *grpc.ClientConn, _ api.Consistency) (*api.RoutesResponse, error) {
	return api.NewClusterClient(conn).Routes(ctx, &api.RoutesRequest{})
}

// CallMember sends a request to one node. It must be idempotent: see askOnAnyPath.
func CallMember[Q, A any](ctx context.Context, c *Conn, op, address string,
	method func(api.ClusterClient, context.Context, *Q, ...grpc.CallOption) (*A, error), request *Q) (*A, error) {
	ctx, cancel := context.WithDeadline(ctx, c.Deadline(ctx))
	defer cancel()
	answer, err := askOnAnyPath(ctx, c, address, func(ctx context.Context, conn *grpc.ClientConn) (*A, error) {
		return method(api.NewClusterClient(conn), ctx, request)
	})
	if err != nil {
		return nil, WithOp(op, err)
	}
	return answer, nil
}

// askOnAnyPath asks one node. It asks again only if the client itself has cut the request off, by changing its path to the node.
func askOnAnyPath[T any](
	ctx context.Context, c *Conn, address string, question func(context.Context, *grpc.ClientConn) (T, error),
) (answer T, err error) {
	for {
		conn, failed := c.Member(address)
		if failed != nil {
			return answer, failed
		}
		if answer, err = question(ctx, conn); err == nil || ctx.Err() != nil {
			return answer, err
		}
		if current, _ := c.Member(address); current == conn { // if the client is closed, the next round says so
			return answer, err
		}
	}
}
