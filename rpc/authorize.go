package rpc

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/permission"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// callerKey is the context key under which authorize stores the permission.Caller.
type callerKey struct{}

// callerOf returns the authenticated caller. It returns false if the cluster has no certificates and the call has no
// user token, in which case the caller is local and has full access.
func callerOf(ctx context.Context) (permission.Caller, bool) {
	c, ok := ctx.Value(callerKey{}).(permission.Caller)
	return c, ok
}

// authorize checks that the caller may use the method. The returned context carries the caller, for callerOf.
func (s *Server) authorize(ctx context.Context, method string) (context.Context, error) {
	program, hasCertificate := identity.PeerOf(ctx)
	hasToken := len(metadata.ValueFromIncomingContext(ctx, "authorization")) > 0
	if !hasCertificate && !hasToken {
		return ctx, nil
	}
	caller, err := s.permit(ctx, permission.Caller{Program: program}, hasToken, func(caller permission.Caller) error {
		return permission.CheckMethod(caller, method)
	})
	return context.WithValue(ctx, callerKey{}, caller), err
}

// permit returns an error unless check allows the caller. If the caller acts for a user, check and the result get the
// user's current role, and a refusal is confirmed, because the role may have been given a moment ago.
func (s *Server) permit(
	ctx context.Context, caller permission.Caller, asUser bool, check func(permission.Caller) error,
) (permission.Caller, error) {
	if !asUser {
		return caller, check(caller)
	}
	token, err := s.verifyToken(ctx) // first, so that a forged token costs the leader nothing
	if err != nil {
		return caller, err
	}
	err = s.confirmRefusal(ctx, func() (err error) {
		if caller.User, err = s.userOf(ctx, token); err != nil {
			return err
		}
		return check(caller)
	}, holdfast.Directory)
	return caller, err
}

const (
	// directoryLagMax is how far behind a node's replica of the directory may be while the node serves users. So it is
	// also how long a partitioned node may accept a user who was removed.
	directoryLagMax = 10 * time.Second
	// streamCheckInterval is how often the user of an open stream is checked again.
	streamCheckInterval = time.Second
)

// errTokenInvalid is the cause of errors for a token that is forged, expired, or signed with a revoked certificate.
var errTokenInvalid = errors.New("sign in again")

// verifyToken returns the content of the call's user token.
func (s *Server) verifyToken(ctx context.Context) (identity.UserToken, error) {
	text := strings.TrimPrefix(metadata.ValueFromIncomingContext(ctx, "authorization")[0], "Bearer ")
	read := identity.ReadUnsignedUserToken
	if s.identity != nil {
		read = s.identity.VerifyUser
	}
	token, err := read(text)
	if err != nil {
		return token, &holdfast.Error{Kind: holdfast.Denied, Op: "authorize", Err: errTokenInvalid,
			Message: "the user token is not valid (" + err.Error() + "); nothing was changed"}
	}
	return token, nil
}

// userOf returns a token's user with the role that this node's replica of the directory has now. That takes no round
// trip unless the replica is too old.
func (s *Server) userOf(ctx context.Context, token identity.UserToken) (holdfast.User, error) {
	if err := s.node.CatchUpIfOlder(ctx, holdfast.Directory, directoryLagMax); err != nil {
		return holdfast.User{}, err
	}
	user := holdfast.User{Organization: token.Organization, Email: token.Email}
	_, err := s.node.ReadDirectory(ctx, true, func(m *directory.Machine) {
		user.Role = m.Role(user.Organization, user.Email)
	})
	if err == nil && user.Role == holdfast.NoRole {
		err = &holdfast.Error{Kind: holdfast.Denied, Op: "authorize",
			Message: user.Email + " has no role in " + user.Organization + "; nothing was changed"}
	}
	return user, err
}

// hasAccess reports whether the call's token is still valid, and its user still has the same role.
func (s *Server) hasAccess(ctx context.Context, user holdfast.User) bool {
	token, err := s.verifyToken(ctx)
	if err != nil {
		return false
	}
	now, err := s.userOf(ctx, token)
	return err == nil && now == user
}

// errAccessChanged ends a user's stream. The client opens a new one, with its latest token, and so learns what it may do
// now.
var errAccessChanged = &holdfast.Error{Kind: holdfast.Unavailable, Op: "authorize",
	Message: "the user token of this stream has ended, or the user's role has changed"}

// endWithAccess returns a context for a user's stream. It ends with the cause errAccessChanged when the token is no longer
// valid or the role changes. The caller must call stop, which waits for the goroutine that checks this.
func (s *Server) endWithAccess(ctx context.Context, user holdfast.User) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var checking sync.WaitGroup
	checking.Go(func() {
		for range timing.Ticks(ctx, streamCheckInterval) {
			if !s.hasAccess(ctx, user) {
				cancel(errAccessChanged)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		checking.Wait()
	}
}

// organizationOf looks up the organization that owns an event. The owner never changes, so a stale read is safe.
func (s *Server) organizationOf(ctx context.Context, event holdfast.EventID) (string, error) {
	var assignment directory.Assignment
	err := s.confirmRefusal(ctx, func() error {
		found := false
		_, err := s.node.ReadDirectory(ctx, true, func(m *directory.Machine) { assignment, found = m.ByID(event) })
		if err == nil && !found {
			err = &holdfast.Error{Kind: holdfast.NotFound, Field: "event", Message: event.String() + " does not exist"}
		}
		return err
	}, holdfast.Directory)
	return assignment.Organization, err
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
