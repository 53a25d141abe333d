package rpc

import (
	"context"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/permission"
	"github.com/holdfast-db/holdfast/internal/query"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// callerKey is the context key under which authorize stores the permission.Caller.
type callerKey struct{}

// callerOf returns the authenticated caller. It returns false if the cluster has no certificates, in which case the
// caller is local and has full access.
func callerOf(ctx context.Context) (permission.Caller, bool) {
	c, ok := ctx.Value(callerKey{}).(permission.Caller)
	return c, ok
}

// authorize checks that the caller may use the method. The returned context carries the caller, for callerOf.
func (s *Server) authorize(ctx context.Context, method string) (context.Context, error) {
	program, ok := identity.PeerOf(ctx)
	if !ok {
		return ctx, nil
	}
	caller := permission.Caller{Program: program}
	if given := metadata.ValueFromIncomingContext(ctx, "authorization"); len(given) > 0 {
		token, _ := strings.CutPrefix(given[0], "Bearer ")
		user, err := s.identity.VerifyUser(token)
		if err != nil {
			return ctx, &holdfast.Error{
				Kind:    holdfast.Denied,
				Op:      "authorize",
				Err:     err,
				Message: "the user token is not valid; nothing was changed: sign in again",
			}
		}
		caller.User = user
	}
	return context.WithValue(ctx, callerKey{}, caller), permission.CheckMethod(caller, method)
}

// organizationOf looks up the organization that owns an event. The owner never changes, so a stale read is safe. Only
// if that does not find the event does it make a linearizable read.
func (s *Server) organizationOf(ctx context.Context, event holdfast.EventID) (string, error) {
	var assignment directory.Assignment
	found := false
	for _, stale := range []bool{true, false} {
		if _, err := s.node.ReadDirectory(
			ctx,
			stale,
			func(m *directory.Machine) { assignment, found = m.ByID(event) },
		); err != nil {
			return "", err
		}
		if found {
			return assignment.Spec.Organization, nil
		}
	}
	return "", &holdfast.Error{Kind: holdfast.NotFound, Field: "event", Message: event.String() + " does not exist"}
}

// authorizedStream is a gRPC stream whose context carries the caller.
type authorizedStream struct {
	grpc.ServerStream
	ctx  context.Context
	name *string // of the call; RecvMsg changes it to that of the read, if the stream has one
}

func (s *authorizedStream) Context() context.Context { return s.ctx }

func (s *authorizedStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if read, ok := m.(*api.ReadRequest); ok {
		*s.name = query.CallName(*s.name, read)
	}
	return err
}
