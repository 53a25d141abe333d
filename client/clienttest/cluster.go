package clienttest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Config describes the cluster. The zero value works.
type Config struct {
	Shards int // default: 1
}

// Cluster is a running cluster. Its methods are safe for concurrent use.
type Cluster struct {
	cluster    *testcluster.Cluster
	dir        string // temporary folder for the certificates and the master keys
	masterKeys *person.MasterKeys

	mu         sync.Mutex
	ca         *ca.CA
	identities map[identity.Role]*identity.Identity
}

// certificateLife is long, so that a test in virtual time does not outlive its certificates.
const certificateLife = 365 * 24 * time.Hour

func must(err error) {
	if err != nil {
		panic(fmt.Errorf("clienttest: %w", err))
	}
}

// New starts a cluster. The caller must close it.
func New(cfg Config) *Cluster {
	dir, err := os.MkdirTemp("", "clienttest")
	must(err)
	c := &Cluster{dir: dir, identities: map[identity.Role]*identity.Identity{}}
	c.ca, err = ca.Create(filepath.Join(dir, "ca-address"), "clienttest")
	must(err)
	var key [32]byte
	rand.Read(key[:])
	must(os.WriteFile(c.MasterKeysFile(), hex.AppendEncode(nil, key[:]), 0o600))
	c.masterKeys, err = person.ReadMasterKeys(c.MasterKeysFile())
	must(err)
	c.cluster = testcluster.Start(testcluster.Config{Shards: cfg.Shards, Identity: c.identity(identity.Member)}, must)
	return c
}

// Close stops the cluster and closes its clients. It returns an error if the cluster's state breaks an invariant, such
// as "no seat has two buyers". Call it once.
func (c *Cluster) Close() error {
	err := c.cluster.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range c.identities {
		err = errors.Join(err, id.Close())
	}
	return errors.Join(err, os.RemoveAll(c.dir))
}

// identity returns the certificate of the program with this role, and issues it on first use.
func (c *Cluster) identity(role identity.Role) *identity.Identity {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.identities[role] == nil {
		dir := filepath.Join(c.dir, string(role))
		_, err := c.ca.Issue(role, "test", dir, certificateLife)
		must(err)
		id, err := identity.Load(dir, nil)
		must(err)
		c.identities[role] = id
	}
	return c.identities[role]
}

func (c *Cluster) credentials(role identity.Role) client.Option {
	return client.WithCredentials(c.identity(role).ClientCredentials())
}

// Client returns a new client for a program with the given role: identity.Edge for a shop that only holds seats,
// identity.Payment for one that also confirms payments, or identity.Operator, which may do everything. Calls that
// the role may not make fail with holdfast.Denied; docs/reference/permissions.md has the table.
func (c *Cluster) Client(role identity.Role, opts ...client.Option) *client.Client {
	return c.cluster.Client(append([]client.Option{c.credentials(role)}, opts...)...)
}

// Staff returns a new client that acts for a signed-in user of an organization. It has the permissions of the user's
// role, and only for that organization's events. It adds the user to the cluster, and panics if that
// fails.
func (c *Cluster) Staff(user holdfast.User, opts ...client.Option) *client.Client {
	operator := c.Client(identity.Operator)
	defer operator.Close()
	if err := conn.Of(operator).SubmitToDirectory(context.Background(), &command.PutUser{User: user}); err != nil {
		panic(err)
	}
	signer := c.identity(identity.Payment)
	token := client.WithUserToken(func(context.Context) (string, error) {
		token, _, err := signer.SignUser(user)
		return token, err
	})
	return c.Client(identity.Payment, append([]client.Option{token}, opts...)...)
}

// Organizer returns a caller for the operations of package organizer, which executes them in this process with an
// operator's rights. It can read buyers' names, but operations on ticket codes fail.
func (c *Cluster) Organizer() organizer.Caller {
	operator := c.Client(identity.Operator)
	vault := person.NewVault(c.masterKeys, person.StoreOf(operator))
	return operation.New(operation.Config{DataClient: operator, Vault: vault, Now: c.Now}).AsOperator("")
}

// MasterKeysFile returns the path of the keys that encrypt buyers' personal data, for storefront.New.
func (c *Cluster) MasterKeysFile() string { return filepath.Join(c.dir, "master-keys") }

// LoadEvent creates an event and opens its sale, as an operator. It panics if the cluster refuses the event.
func (c *Cluster) LoadEvent(spec eventspec.Spec) holdfast.EventRef {
	return c.cluster.LoadEvent(spec, c.credentials(identity.Operator))
}

// Now returns the cluster's time of day.
func (c *Cluster) Now() time.Time { return c.cluster.Wall() }

// Advance lets d pass in the cluster. When it returns, holds have expired and sales have opened as they would have in
// that time. While anything waits to expire, an hour takes some tenths of a second.
func (c *Cluster) Advance(d time.Duration) { c.cluster.Advance(d) }

// DrawQueue runs the lottery of an event's waiting room. It panics unless the queue is open.
func (c *Cluster) DrawQueue(event holdfast.EventRef) {
	operator := c.Client(identity.Operator)
	defer operator.Close()
	must(conn.Of(operator).Send(context.Background(), event, &command.Draw{}))
}

// AdvanceQueue admits up to count visitors from an event's waiting room. It panics unless the queue has been drawn and
// the sale is open. The event must be one that the cluster returned, not only a name.
func (c *Cluster) AdvanceQueue(event holdfast.EventRef, count int) {
	c.cluster.AdvanceQueue(event, count)
}

// DropReply simulates lost responses. The cluster executes each of the next n requests that change something, but cuts
// the connection instead of answering. Concurrent calls of one client may share a request.
func (c *Cluster) DropReply(n int) { c.cluster.DropReply(n) }
