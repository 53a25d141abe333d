package rpc_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/permission"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// The guarded type is an RPC server that requires client certificates. It serves the first node of a test cluster.
type guarded struct {
	t        *testing.T
	pipe     *bufconn.Listener
	ca       *ca.CA
	dir      string
	operator *client.Client // reaches the same node without a certificate
}

func guard(t *testing.T, s *served) *guarded {
	g := &guarded{t: t, pipe: bufconn.Listen(1 << 20), dir: t.TempDir(), operator: s.client()}
	g.ca = newCA(t, g.dir)
	server, err := rpc.New(rpc.Config{
		Node:     s.Nodes[0],
		Listener: g.pipe,
		Identity: g.identity(g.ca, identity.Member),
	})
	must(t, err)
	go server.Serve()
	t.Cleanup(func() { server.Close() })
	return g
}

func newCA(t *testing.T, dir string) *ca.CA {
	a, err := ca.Create(dir, "tickets.example.org")
	must(t, err)
	return a
}

func (g *guarded) identity(a *ca.CA, role identity.Role) *identity.Identity {
	dir := g.t.TempDir()
	if _, err := a.Issue(role, "n1", dir, time.Hour); err != nil {
		g.t.Fatal(err)
	}
	i, err := identity.Load(dir, nil)
	must(g.t, err)
	g.t.Cleanup(func() { i.Close() })
	return i
}

func (g *guarded) options(creds credentials.TransportCredentials) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithTransportCredentials(creds),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return g.pipe.DialContext(ctx)
		}),
	}
}

// staff adds a user, and returns a client that acts for them with a new token for each call or stream.
func (g *guarded) staff(user holdfast.User) *client.Client {
	must(g.t, conn.Of(g.operator).SubmitToDirectory(g.t.Context(), &command.PutUser{User: user}))
	frontend := g.identity(g.ca, identity.Payment)
	c, err := client.New([]string{"n1"}, client.WithDialOptions(g.options(frontend.ClientCredentials())...),
		client.WithUserToken(func(context.Context) (string, error) {
			token, _, err := frontend.SignUser(user)
			return token, err
		}))
	must(g.t, err)
	g.t.Cleanup(func() { c.Close() })
	return c
}

func (g *guarded) conn(options ...grpc.DialOption) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///n1", options...)
	must(g.t, err)
	g.t.Cleanup(func() { conn.Close() })
	return conn
}

// call sends an empty request to method and returns the gRPC status code.
func call(ctx context.Context, conn *grpc.ClientConn, method string) codes.Code {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, method)
	if err == nil {
		if err = stream.SendMsg(&emptypb.Empty{}); err == nil || errors.Is(err, io.EOF) {
			stream.CloseSend()
			err = stream.RecvMsg(&emptypb.Empty{})
		}
	}
	return status.Code(err)
}

// rpcs returns the names of all the server's gRPC methods, taken from the protobuf descriptors.
func rpcs() (all []string) {
	for _, pkg := range []protoreflect.FullName{"holdfast.v1", "grpc.health.v1"} {
		protoregistry.GlobalFiles.RangeFilesByPackage(pkg, func(file protoreflect.FileDescriptor) bool {
			for i := range file.Services().Len() {
				service := file.Services().Get(i)
				for j := range service.Methods().Len() {
					all = append(all, "/"+string(service.FullName())+"/"+string(service.Methods().Get(j).Name()))
				}
			}
			return true
		})
	}
	slices.Sort(all)
	return all
}

func TestEveryRoleCallsEveryRPC(t *testing.T) {
	rows := map[string][]string{}
	for _, row := range permission.Methods() {
		rows[row.Name] = row.ProgramRoles
	}
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		g := guard(t, s)
		for _, role := range identity.Roles() {
			conn := g.conn(g.options(g.identity(g.ca, role).ClientCredentials())...)
			for _, method := range rpcs() {
				roles, known := rows[method]
				if !known {
					t.Errorf("%s has no row in package permission", method)
				}
				got := call(t.Context(), conn, method)
				if (got != codes.PermissionDenied) != slices.Contains(roles, string(role)) {
					t.Errorf("%s calls %s: %s", role, method, got)
				}
			}
		}
		if len(rpcs()) != len(rows) {
			t.Errorf("%d RPCs, %d rows", len(rpcs()), len(rows))
		}
		// A client without a certificate from this cluster's CA must not be able to connect.
		stranger := newCA(t, t.TempDir())
		for name, conn := range map[string]*grpc.ClientConn{
			"without TLS": g.conn(append(g.options(nil), insecureOption())...),
			"another CA":  g.conn(g.options(g.identity(stranger, identity.Operator).ClientCredentials())...),
		} {
			for _, method := range rpcs() {
				if got := call(t.Context(), conn, method); got != codes.Unavailable && got != codes.DeadlineExceeded {
					t.Errorf("%s, %s: %s", name, method, got)
				}
			}
		}
	})
}

// An attacker who takes over an edge frontend (one that serves buyers) must not be able to change an event, issue
// refunds or read buyers' names.
func TestEdgeFrontendCannotActAsOperator(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		g := guard(t, s)
		ctx := t.Context()
		as := func(role identity.Role) *client.Client {
			creds := g.identity(g.ca, role).ClientCredentials()
			c, err := client.New([]string{"n1"}, client.WithCredentials(creds),
				client.WithDialOptions(g.options(creds)...))
			must(t, err)
			t.Cleanup(func() { c.Close() })
			return c
		}
		operator := as(identity.Operator)
		edge := as(identity.Edge)
		event := s.onSale(operator, concert(10))
		h, err := edge.Hold(ctx, client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(3)})
		if err != nil {
			t.Fatal("an edge frontend holds seats:", err)
		}
		for what, try := range map[string]func() error{
			"pause the sale": func() error { return conn.Of(edge).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused}) },
			"refund": func() error {
				_, err := conn.Of(edge).Submit(ctx, event, &command.Refund{Order: h.ID.Order(), Reason: holdfast.RefundOrganizer})
				return err
			},
			"all access codes": func() error { return firstError(conn.Items(ctx, edge, event, query.Codes, query.Range{})) },
			"all orders":       func() error { return firstError(edge.Orders(ctx, event)) },
		} {
			if err := try(); !errors.Is(err, holdfast.Denied) {
				t.Errorf("%s: %v, want %v", what, err, holdfast.Denied)
			}
		}
		for record, err := range operation.ReadAudit(ctx, operator, event) {
			if err != nil || record.Author != "operator/n1" {
				t.Errorf("the audit log has %+v, %v, want record.Author = %q", record, err, "operator/n1")
			}
		}
		if e, err := operator.Event(ctx, event); err != nil || e.Sale != holdfast.SaleOpen || e.Holds != 1 {
			t.Errorf("after the attempts the event is %+v, %v; want e.Sale = %v, e.Holds = 1",
				e, err, holdfast.SaleOpen)
		}
	})
}

// A site that is slow to issue a token has not denied anything, so the client asks again.
func TestLateUserTokenIsAskedForAgain(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		g := guard(t, s)
		frontend := g.identity(g.ca, identity.Payment)
		anna := holdfast.User{Organization: "acme", Email: "anna@example.org", Role: holdfast.RoleOwner}
		must(t, conn.Of(g.operator).SubmitToDirectory(t.Context(), &command.PutUser{User: anna}))
		for _, c := range []struct {
			first func(context.Context) error
			want  error
		}{
			{func(ctx context.Context) error {
				<-ctx.Done()
				return ctx.Err()
			}, holdfast.NotFound},
			{func(context.Context) error { return &holdfast.Error{Kind: holdfast.Unavailable} }, holdfast.NotFound},
			{func(context.Context) error { return errors.New("the session has expired") }, holdfast.Denied},
		} {
			var asked atomic.Bool
			user, err := client.New([]string{"n1"}, client.WithDialOptions(g.options(frontend.ClientCredentials())...),
				client.WithUserToken(func(ctx context.Context) (string, error) {
					if !asked.Swap(true) {
						return "", c.first(ctx)
					}
					token, _, err := frontend.SignUser(anna)
					return token, err
				}))
			must(t, err)
			if _, err := user.Event(t.Context(), holdfast.EventRef{Name: "nothing"}); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			user.Close()
		}
	})
}

// A staff user acts with a signed token, which allows only what the user's role permits in their own organization.
func TestUserTokens(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		g := guard(t, s)
		ctx := t.Context()
		frontend := g.identity(g.ca, identity.Payment)
		as := func(signer *identity.Identity, u holdfast.User) *client.Client {
			must(t, conn.Of(g.operator).SubmitToDirectory(ctx, &command.PutUser{User: u}))
			token := func(context.Context) (string, error) {
				token, _, err := signer.SignUser(u)
				return token, err
			}
			c, err := client.New([]string{"n1"}, client.WithDialOptions(g.options(frontend.ClientCredentials())...),
				client.WithUserToken(token))
			must(t, err)
			t.Cleanup(func() { c.Close() })
			return c
		}
		hall := func(organization string) eventspec.Spec {
			return eventspec.Spec{
				Name:         "hall-" + organization,
				Currency:     "eur",
				Organization: organization,
				Tiers:        []eventspec.Tier{{Name: "seat"}},
				Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 9}},
			}
		}
		anna := as(frontend, holdfast.User{Organization: "acme", Email: "anna@example.org", Role: holdfast.RoleOwner})
		viewer := as(frontend, holdfast.User{Organization: "acme", Email: "ben@example.org", Role: holdfast.RoleViewer})
		other := as(frontend, holdfast.User{Organization: "other", Email: "eve@example.org", Role: holdfast.RoleOwner})
		event, err := eventplan.Put(ctx, anna, hall("acme"))
		must(t, err)
		if err := conn.Of(anna).SubmitToDirectory(ctx, &command.PutUser{User: holdfast.User{Organization: "acme", Email: "ben@example.org", Role: holdfast.RoleViewer}}); err != nil {
			t.Error(err)
		}
		allowed := map[string]func() error{
			"the owner opens the sale": func() error {
				return conn.Of(anna).Send(ctx, event.EventRef, &command.SetSale{State: holdfast.SaleOpen})
			},
			"a viewer reads": func() error {
				_, err := viewer.Event(ctx, event.EventRef)
				return err
			},
			"the owner reads users": func() error {
				_, err := conn.AskDirectory(ctx, anna, query.Users, query.UsersRequest{})
				return err
			},
		}
		for what, try := range allowed {
			if err := try(); err != nil {
				t.Errorf("%s: %v", what, err)
			}
		}
		stranger := newCA(t, t.TempDir())
		forged := as(g.identity(stranger, identity.Payment), holdfast.User{
			Organization: "acme",
			Email:        "anna@example.org",
			Role:         holdfast.RoleOwner,
		})
		unsigned, err := client.New([]string{"n1"}, client.WithDialOptions(g.options(frontend.ClientCredentials())...),
			client.WithUserToken(func(context.Context) (string, error) {
				return identity.UnsignedUserToken(holdfast.User{Organization: "acme", Email: "anna@example.org"}), nil
			}))
		must(t, err)
		defer unsigned.Close()
		refused := map[string]func() error{
			"a viewer opens a sale": func() error {
				return conn.Of(viewer).Send(ctx, event.EventRef, &command.SetSale{State: holdfast.SalePaused})
			},
			"a viewer reads the audit log": func() error { return firstError(operation.ReadAudit(ctx, viewer, event.EventRef)) },
			"another organization reads": func() error {
				_, err := other.Event(ctx, event.EventRef)
				return err
			},
			"another organization reads orders": func() error { return firstError(other.Orders(ctx, event.EventRef)) },
			"another organization pauses": func() error {
				return conn.Of(other).Send(ctx, event.EventRef, &command.SetSale{State: holdfast.SalePaused})
			},
			"an event for another organization": func() error {
				_, err := eventplan.Put(ctx, other, hall("acme"))
				return err
			},
			"an unsigned token": func() error {
				_, err := unsigned.Event(ctx, event.EventRef)
				return err
			},
			"a token signed with another CA": func() error {
				_, err := forged.Event(ctx, event.EventRef)
				return err
			},
		}
		for what, try := range refused {
			if err := try(); !errors.Is(err, holdfast.Denied) {
				t.Errorf("%s: %v, want %v", what, err, holdfast.Denied)
			}
		}
		if all, err := other.Events(ctx); err != nil || len(all) != 0 {
			t.Errorf("another organization sees %v, %v, want len(all) = 0", all, err)
		}
		for record, err := range operation.ReadAudit(ctx, anna, event.EventRef) {
			if err != nil || record.Author != "acme/anna@example.org" {
				t.Errorf("the audit log has %+v, %v, want record.Author = %q", record, err, "acme/anna@example.org")
			}
		}
		edge := g.identity(g.ca, identity.Edge)
		if _, _, err := edge.SignUser(holdfast.User{
			Organization: "acme",
			Email:        "anna@example.org",
			Role:         holdfast.RoleOwner,
		}); err == nil {
			t.Error("an edge frontend signs user tokens")
		}
	})
}

func firstError[T any](all iter.Seq2[T, error]) error {
	for _, err := range all {
		return err
	}
	return nil
}
