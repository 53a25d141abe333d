//go:build linux

// Package cluster runs holdfast as real processes on real disks and injects faults into them. By default, the members
// talk through proxies on the loopback interface. With root privileges, each member can also get its own network
// namespace and file system.
package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/cluster/authority"
	"github.com/holdfast-db/holdfast/internal/testkit/testhooks"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Config describes a test cluster. Dir, Members, Binary and Logger are required.
type Config struct {
	Dir     string // folder for all files; not cleaned up
	Members int
	Shards  int // number of shards at the start, without the directory; 0 means 1
	// Namespaces gives each member its own network namespace, and its own file system. CheckNamespaces reports
	// whether this machine allows that.
	Namespaces bool
	CrashFS    CrashFS
	// SnapshotEntries is the number of log entries between two snapshots. Zero uses holdfast's default.
	SnapshotEntries int
	// LogStore is passed to each member as --log-store. Empty uses holdfast's default.
	LogStore string
	Binary   string // path of the holdfast binary; see Build
	Logger   *slog.Logger
}

// Cluster is a running cluster. It is safe for concurrent use.
type Cluster struct {
	cfg             Config
	ca              *authority.Authority
	harnessIdentity *identity.Identity // the harness connects as an operator
	client          *client.Client
	backupRecipient string // public key with which backups are encrypted; empty until one is generated
	network         *network
	disks           *disks
	members         []*member     // all members, followed by one spare machine for membership changes
	lastShard       atomic.Uint32 // see LastShard

	startStop    sync.Mutex // held while a process is started or stopped; locked before mu
	mu           sync.Mutex
	exits        []Exit
	mayExit      map[int]bool // members whose exit is not reported; see AllowExit
	shop         *Shop        // frontends and payment provider; nil until OpenShop
	exitWatchers sync.WaitGroup
	closed       chan struct{} // closed by Close
}

// Exit describes a process that exited by itself.
type Exit struct {
	Name  string
	Error string
	Log   string // the end of its log
}

// member is one node of the test cluster. It outlives its process, which may be killed and restarted.
type member struct {
	number        int
	raftAddress   string   // address for peers
	clientAddress string   // address for clients
	process       *process // the fields from here on are guarded by Cluster.mu
	paused        bool
}

// Start starts all members and waits until they are ready.
func Start(cfg Config) (_ *Cluster, err error) {
	if err := os.MkdirAll(cfg.Dir, 0o755); err != nil {
		return nil, err
	}
	c := &Cluster{cfg: cfg, mayExit: map[int]bool{}, closed: make(chan struct{})}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	if err := c.createAuthority(); err != nil {
		return c, err
	}
	if c.disks, err = newDisks(cfg); err != nil {
		return c, err
	}
	if err := c.createNetwork(); err != nil {
		return c, err
	}
	for i := range c.Members() {
		if err := c.Start(i); err != nil {
			return c, err
		}
	}
	if c.client, err = client.New(
		c.Endpoints(),
		client.WithCredentials(c.harnessIdentity.ClientCredentials()),
	); err != nil {
		return c, err
	}
	return c, c.Await(30 * time.Second)
}

// ModuleRoot returns the module's root folder.
func ModuleRoot() (string, error) {
	root, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/holdfast-db/holdfast").Output()
	if err != nil {
		return "", fmt.Errorf("find the module: %w", err)
	}
	return strings.TrimSpace(string(root)), nil
}

// Build compiles the holdfast binary to the given path, with the test hooks and any further flags of go build.
func Build(to string, flags ...string) error {
	root, err := ModuleRoot()
	if err != nil {
		return err
	}
	args := append([]string{"build", "-tags", "jepsen", "-o", to}, flags...)
	cmd := exec.Command("go", append(args, "./cmd/holdfast")...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build: %w\n%s", err, out)
	}
	return nil
}

// certificateLife is the validity of test certificates, long enough that none expires during a run.
const certificateLife = 30 * 24 * time.Hour

// createAuthority creates the cluster's certificate authority, and issues and loads the harness's own operator
// certificate.
func (c *Cluster) createAuthority() (err error) {
	if c.ca, err = authority.Create(filepath.Join(c.cfg.Dir, "ca"), "jepsen"); err != nil {
		return err
	}
	dir, err := c.issue(identity.Operator, "harness")
	if err == nil {
		c.harnessIdentity, err = identity.Load(dir, c.cfg.Logger)
	}
	return err
}

// issue makes a certificate and returns its folder.
func (c *Cluster) issue(role identity.Role, name string) (dir string, err error) {
	dir = filepath.Join(c.cfg.Dir, "ca", string(role)+"-"+name)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil // already issued: a restarted process reuses its certificate
	}
	_, err = c.ca.Issue(role, name, dir, certificateLife)
	return dir, err
}

// operatorEnv returns the environment setting that makes the holdfast CLI authenticate with the harness's operator
// certificate.
func (c *Cluster) operatorEnv() string {
	return identityEnv + filepath.Join(c.cfg.Dir, "ca", "operator-harness")
}

const identityEnv = "HOLDFAST_IDENTITY="

// Credentials returns the gRPC credentials with which the harness connects to members.
func (c *Cluster) Credentials() credentials.TransportCredentials {
	return c.harnessIdentity.ClientCredentials()
}

// createNetwork creates the network and tells every member how to reach the others.
func (c *Cluster) createNetwork() (err error) {
	for i := range c.cfg.machines() {
		c.members = append(c.members, &member{number: i})
	}
	if c.network, err = newNetwork(c.cfg.Namespaces, c.members); err != nil {
		return err
	}
	for i := range c.members {
		if err := testhooks.SetRoutes(c.hooksFolder(i), c.network.routes(i)); err != nil {
			return err
		}
	}
	return nil
}

// Close stops all processes, and removes the network namespaces and mounted file systems.
func (c *Cluster) Close() (err error) {
	close(c.closed)
	if c.client != nil {
		err = c.client.Close()
	}
	if c.shop != nil {
		c.shop.close()
	}
	for i := range c.members {
		c.Kill(i)
	}
	c.exitWatchers.Wait()
	if c.network != nil {
		err = errors.Join(err, c.network.Close())
	}
	if c.disks != nil {
		err = errors.Join(err, c.disks.Close())
	}
	if c.harnessIdentity != nil {
		c.harnessIdentity.Close()
	}
	return err
}

// Name returns the name of member i: "n1" for member 0, and so on.
func Name(i int) string { return "n" + strconv.Itoa(i+1) }

// Members returns the number of cluster members. The spare machine is not counted.
func (c *Cluster) Members() int { return c.cfg.Members }

// machines returns the number of machines: one per member, and a spare for tests of membership changes (see
// operate.go).
func (cfg Config) machines() int { return cfg.Members + 1 }

// Client is a client that reaches the members through the proxies.
func (c *Cluster) Client() *client.Client { return c.client }

// Address returns the address of the proxy through which clients reach member i.
func (c *Cluster) Address(i int) string { return c.network.clients[i].address() }

// Endpoints returns the client addresses of all members.
func (c *Cluster) Endpoints() (all []string) {
	for i := range c.Members() {
		all = append(all, c.Address(i))
	}
	return all
}

// DataDir is a member's data directory.
func (c *Cluster) DataDir(i int) string { return filepath.Join(c.disks.folder(i), "data") }

func (c *Cluster) Dir() string { return c.cfg.Dir }

func (c *Cluster) hooksFolder(i int) string { return filepath.Join(c.cfg.Dir, Name(i)+".hooks") }
func (c *Cluster) logFile(i int) string     { return filepath.Join(c.cfg.Dir, Name(i)+".log") }

// Start starts a member with its data directory, unless it is already running.
func (c *Cluster) Start(i int) error {
	c.startStop.Lock()
	defer c.startStop.Unlock()
	if c.Running(i) {
		return nil
	}
	m := c.members[i]
	var peers []string
	for _, other := range c.members[:c.Members()] {
		peers = append(peers, other.raftAddress)
	}
	expect := len(peers)
	if i == c.spare() {
		expect = 0 // join the existing cluster instead of bootstrapping
	}
	args := append(
		c.network.commandPrefix(i),
		c.cfg.Binary,
		"node",
		"run",
		"--name",
		Name(i),
		"--data-dir",
		c.DataDir(i),
		"--listen-raft",
		m.raftAddress,
		"--listen-client",
		m.clientAddress,
		"--peers",
		strings.Join(peers, ","),
		"--bootstrap-expect",
		strconv.Itoa(expect),
		"--shards",
		strconv.Itoa(max(c.cfg.Shards, 1)),
		"--log-level",
		"warn",
	)
	if c.cfg.LogStore != "" {
		args = append(args, "--log-store", c.cfg.LogStore)
	}
	if c.cfg.SnapshotEntries > 0 {
		args = append(args, "--snapshot-entries", strconv.Itoa(c.cfg.SnapshotEntries))
	}
	certificate, err := c.issue(identity.Member, Name(i))
	if err != nil {
		return err
	}
	p, err := startProcess(
		c.logFile(i),
		[]string{testhooks.FolderEnvVar + "=" + c.hooksFolder(i), identityEnv + certificate},
		args...)
	if err != nil {
		return err
	}
	c.mu.Lock()
	m.process, m.paused = p, false
	c.mu.Unlock()
	c.exitWatchers.Go(func() { c.awaitExit(m, p) })
	return nil
}

// awaitExit waits for a member's process to end, and records the exit if it was unexpected.
func (c *Cluster) awaitExit(m *member, p *process) {
	<-p.ended
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.closed:
		return
	default:
	}
	if !p.exitExpected && !c.mayExit[m.number] {
		c.exits = append(c.exits, Exit{Name: Name(m.number), Error: fmt.Sprint(p.err), Log: c.LogTail(m.number)})
	}
}

// Exits returns the unexpected process exits, that is, those not permitted by AllowExit.
func (c *Cluster) Exits() []Exit {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]Exit(nil), c.exits...)
}

// AllowExit marks exits of member i as expected, for example after a disk fault. This lasts until ForbidExits is
// called.
func (c *Cluster) AllowExit(i int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mayExit[i] = true
}

// ForbidExits undoes all calls to AllowExit.
func (c *Cluster) ForbidExits() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.mayExit)
}

// restartExited restarts the members that were allowed to exit, as an operator would.
func (c *Cluster) restartExited() (err error) {
	c.mu.Lock()
	allowed := maps.Clone(c.mayExit)
	c.mu.Unlock()
	for i := range allowed {
		err = errors.Join(err, c.Start(i))
	}
	return err
}

// Kill kills a member's process.
func (c *Cluster) Kill(i int) {
	c.startStop.Lock()
	defer c.startStop.Unlock()
	if p := c.expectExit(i); p != nil {
		p.kill()
	}
}

// Stop asks a member to stop, and kills it after the timeout. It reports false if it had to be killed.
func (c *Cluster) Stop(i int, timeout time.Duration) bool {
	c.startStop.Lock()
	defer c.startStop.Unlock()
	p := c.expectExit(i)
	return p == nil || p.stop(timeout)
}

// expectExit returns member i's process and marks it as being stopped on purpose, so that its exit is not reported as a
// failure.
func (c *Cluster) expectExit(i int) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.members[i].process
	if p != nil {
		p.exitExpected = true
	}
	return p
}

// Pause and Resume stop and continue a member's process. They do nothing if it is not running.
func (c *Cluster) Pause(i int)  { c.signal(i, syscall.SIGSTOP, true) }
func (c *Cluster) Resume(i int) { c.signal(i, syscall.SIGCONT, false) }

func (c *Cluster) signal(i int, s syscall.Signal, paused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[i]
	if m.process != nil && m.process.running() {
		_ = m.process.signal(s) // an error only means that the process has just exited
		m.paused = paused
	}
}

func (c *Cluster) Running(i int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.members[i].process
	return p != nil && p.running()
}

// responsive reports whether a member is running and not paused.
func (c *Cluster) responsive(i int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[i]
	return m.process != nil && m.process.running() && !m.paused
}

func (c *Cluster) Pid(i int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[i].process.pid()
}

// SetLink applies the network faults in l to the traffic from one member to another. Either side may be the constant
// Clients instead of a member.
func (c *Cluster) SetLink(from, to int, l Link) error { return c.network.set(from, to, l) }

// Clients stands for all clients and frontends in calls of SetLink and Reset.
const Clients = -1

// HealLinks removes all network faults that SetLink has set.
func (c *Cluster) HealLinks() error { return c.network.heal() }

// Reset breaks all connections from one member to another, or from Clients to a member.
func (c *Cluster) Reset(from, to int) { c.network.reset(from, to) }

// Skew changes the clocks of a member, whether or not it is running.
func (c *Cluster) Skew(i int, s testhooks.Skew) error { return testhooks.SetSkew(c.hooksFolder(i), s) }

// Wipe deletes the data directory of a stopped member.
func (c *Cluster) Wipe(i int) error {
	err := os.RemoveAll(c.DataDir(i))
	if err == nil && len(c.disks.crashfs) > 0 {
		err = c.disks.crashfs[i].Sync()
	}
	return err
}

// LogTail returns the end of a member's log.
func (c *Cluster) LogTail(i int) string { return tail(c.logFile(i), 12) }

func tail(file string, lines int) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

func listenLocal() (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }
