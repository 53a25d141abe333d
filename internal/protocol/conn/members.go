package conn

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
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

// memberList is an answer of Conn.Members.
type memberList struct {
	members []*api.Member
	readAt  time.Time
}

// membersValidFor is how long AskQuorum uses a list of members. The members themselves learn of changes no faster.
const membersValidFor = time.Second

// Counts reports whether the answer of members[i] counts for a quorum. All do, except beside a cluster's only voter:
// otherwise its first learner would be a second node whose failure stops the sales.
func Counts(members []*api.Member, i int) bool {
	return members[i].GetOnlyVoter() || !slices.ContainsFunc(members, (*api.Member).GetOnlyVoter)
}

// Counting returns how many nodes count for a quorum.
func Counting(members []*api.Member) int {
	if slices.ContainsFunc(members, (*api.Member).GetOnlyVoter) {
		return 1
	}
	return len(members)
}

// AskQuorum asks all nodes, repeatedly if necessary, until a quorum has answered.
func AskQuorum[T any](
	ctx context.Context, c *Conn, question func(context.Context, *grpc.ClientConn) (T, error),
) ([]T, error) {
	deadline := c.Deadline(ctx)
	within, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for backoff := (retry.Backoff{}); ; {
		known := c.recentMembers.Load()
		if known == nil || time.Since(known.readAt) > membersValidFor {
			members, err := c.Members(within)
			if err != nil {
				return nil, err
			}
			known = &memberList{members, time.Now()}
			c.recentMembers.Store(known)
		}
		slow := time.AfterFunc(retry.AnswerTimeout, func() { c.routes.refreshAfter(retry.LookupInterval) })
		answers, err := awaitQuorum(within, known.members, AskAll(c, known.members, question))
		slow.Stop()
		if err == nil || isFinal(err) {
			return answers, err
		}
		c.recentMembers.Store(nil)
		c.routes.refreshAfter(retry.LookupInterval) // it finds other paths to nodes that do not answer
		if err = c.awaitRetry(within, &backoff, deadline, err); err != nil {
			return nil, err
		}
	}
}

// awaitQuorum collects answers until a quorum of the nodes has succeeded, or so many have failed that a quorum
// is impossible.
func awaitQuorum[T any](
	ctx context.Context, all []*api.Member, asked <-chan MemberAnswer[T],
) (answers []T, err error) {
	for failed, members := 0, Counting(all); ; {
		select {
		case a := <-asked:
			if !Counts(all, a.Member) {
				continue
			}
			if a.Err == nil {
				answers = append(answers, a.Answer)
			} else {
				failed++
				if err == nil || isFinal(a.Err) {
					err = a.Err
				}
			}
		case <-ctx.Done():
			return nil, &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Message: "a quorum of the nodes did not answer in time; it is safe to repeat the request",
				Err:     ctx.Err(),
			}
		}
		if len(answers) > members/2 {
			return answers, nil
		}
		if failed >= members-members/2 {
			e := *ToError(err)
			e.Message = fmt.Sprintf("%d of %d nodes failed: %s", failed, members, e.Message)
			return nil, &e
		}
	}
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
