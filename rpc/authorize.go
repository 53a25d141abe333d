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
func (s *Server) authorize(ctx context.Context, method string) (_ context.Context, err error) {
	program, hasCertificate := identity.PeerOf(ctx)
	hasToken := len(metadata.ValueFromIncomingContext(ctx, "authorization")) > 0
	if !hasCertificate && !hasToken {
		return ctx, nil
	}
	caller := permission.Caller{Program: program}
	if hasToken {
		if caller.User, err = s.currentUser(ctx); err != nil {
			return ctx, err
		}
	}
	return context.WithValue(ctx, callerKey{}, caller), permission.CheckMethod(caller, method)
}

const (
	// directoryAgeMax is for how long a node that hears nothing from the directory's leader goes on serving users.
	directoryAgeMax = 10 * time.Second
	// newUserDelay is how long it may take until every replica of the directory has a new user.
	newUserDelay = 3 * time.Second
	// streamCheckInterval is how often the user of an open stream is checked again.
	streamCheckInterval = time.Second
)

// errTokenInvalid is the cause of errors for a token that is forged, expired, or signed with a revoked certificate.
var errTokenInvalid = errors.New("sign in again")

// currentUser verifies the call's user token, and returns its user with the role that this node's replica of the
// directory has now. That takes no round trip, and programs that act for themselves never get here.
func (s *Server) currentUser(ctx context.Context) (holdfast.User, error) {
	fail := func(kind holdfast.Kind, cause error, message string) (holdfast.User, error) {
		return holdfast.User{}, &holdfast.Error{Kind: kind, Op: "authorize", Message: message, Err: cause}
	}
	text := strings.TrimPrefix(metadata.ValueFromIncomingContext(ctx, "authorization")[0], "Bearer ")
	read := identity.ReadUnsignedUserToken
	if s.identity != nil {
		read = s.identity.VerifyUser
	}
	token, err := read(text)
	if err != nil {
		return fail(holdfast.Denied, errTokenInvalid,
			"the user token is not valid ("+err.Error()+"); nothing was changed")
	}
	user := holdfast.User{Organization: token.Organization, Mail: token.Mail}
	at, err := s.node.ReadDirectory(ctx, true, func(m *directory.Machine) {
		user.Role = m.Role(user.Organization, user.Mail)
	})
	switch {
	case err != nil:
		return holdfast.User{}, err
	case at.Stale < 0 || at.Stale > directoryAgeMax,
		user.Role == holdfast.NoRole && !s.node.IsLeader(holdfast.Directory) && time.Since(token.IssuedAt) < newUserDelay:
		return fail(holdfast.Unavailable, nil,
			"this node may not know your current role; nothing was changed: try again")
	case user.Role == holdfast.NoRole:
		return fail(holdfast.Denied, nil, user.Mail+" has no role in "+user.Organization+"; nothing was changed")
	}
	return user, nil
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
			if now, err := s.currentUser(ctx); err != nil || now != user {
				cancel(errAccessChanged)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		checking.Wait()
	}
}

// organizationOf looks up the organization that owns an event. The owner never changes, so a stale read is safe. Only
// if that does not find the event does it make a linearizable read.
func (s *Server) organizationOf(ctx context.Context, event holdfast.EventID) (string, error) {
	var assignment directory.Assignment
	found := false
	for _, stale := range []bool{true, false} {
		_, err := s.node.ReadDirectory(ctx, stale, func(m *directory.Machine) { assignment, found = m.ByID(event) })
		if err != nil {
			return "", err
		}
		if found {
			return assignment.Organization, nil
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
