// Package localcluster runs nodes, frontends and a payment sandbox on this machine, for demos, benchmarks and tests.
package localcluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/authority"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Cluster is a set of holdfast child processes that listen on loopback, each with its own data folder. On Linux they
// exit when the parent does.
type Cluster struct {
	Members  []*Member
	Others   []*Member          // processes that are not nodes, such as frontends
	operator *identity.Identity // set by StartWithTLS
}

// Member is one process of a local cluster: a node or a frontend.
type Member struct {
	Name          string
	Dir           string
	ClientAddress string // client address
	AdminAddress  string // address for metrics and profiles
	args          []string

	mu      sync.Mutex
	process *exec.Cmd
	ended   chan struct{} // closed when the process has ended
	killed  bool          // set by Kill
	usedCPU time.Duration // CPU time used by this member's earlier processes, which have exited
}

// Program is the path of the holdfast binary to start. If it is empty, the current executable is used.
var Program string

// StartTimeout is how long a cluster may take to start and elect leaders on a busy machine.
const StartTimeout = 30 * time.Second

// MemberConfig holds the addresses and the folder of a new node.
type MemberConfig struct {
	name   string
	Dir    string
	Raft   string   // listen address for Raft traffic
	client string   // listen address for clients
	admin  string   // listen address for monitoring
	Peers  []string // Raft addresses of all nodes
}

// Start starts a local cluster with one shard. Its data folders and logs go in dir. The extra flags are passed to "node
// run".
func Start(dir string, nodes int, extra ...string) (*Cluster, error) {
	return StartProcesses(dir, nodes, func(f MemberConfig) []string { return append(f.nodeRun(), extra...) })
}

// StartWithTLS starts a cluster of one shard, as Start does, but with TLS. It creates a certificate authority in
// dir/ca, and an operator's certificate in dir/ca/operator. Connect uses that certificate.
func StartWithTLS(dir string, nodes int) (*Cluster, error) {
	const validFor = 24 * time.Hour
	ca, err := authority.Create(filepath.Join(dir, "ca"), "local")
	if err != nil {
		return nil, err
	}
	issue := func(role identity.Role, name string) string {
		folder := filepath.Join(dir, "ca", name)
		_, failed := ca.Issue(role, name, folder, validFor)
		err = errors.Join(err, failed)
		return folder
	}
	operator := issue(identity.Operator, "operator")
	c, failed := StartProcesses(dir, nodes, func(f MemberConfig) []string {
		return append(f.nodeRun(), "--identity", issue(identity.Member, f.name))
	})
	if err = errors.Join(err, failed); err == nil {
		c.operator, err = identity.Load(operator, nil)
	}
	if err != nil && c != nil {
		return nil, errors.Join(err, c.Stop())
	}
	return c, err
}

// nodeRun returns the command line of a node.
func (f MemberConfig) nodeRun() []string {
	return []string{
		"node",
		"run",
		"--name",
		f.name,
		"--data-dir",
		f.Dir,
		"--listen-raft",
		f.Raft,
		"--listen-client",
		f.client,
		"--peers",
		strings.Join(f.Peers, ","),
		"--bootstrap-expect",
		strconv.Itoa(len(f.Peers)),
		"--shards",
		"1",
		"--log-level",
		"warn",
		"--listen-admin",
		f.admin,
		"--orders-per-second",
		"0",
	}
}

// StartProcesses starts processes that know each other's addresses, each with a folder and a log in dir.
func StartProcesses(dir string, nodes int, args func(MemberConfig) []string) (*Cluster, error) {
	addresses, err := loopback.Reserve(3 * nodes)
	if err != nil {
		return nil, err
	}
	peers := addresses[:nodes]
	c := &Cluster{}
	for i := range nodes {
		f := MemberConfig{
			name:   fmt.Sprintf("n%d", i+1),
			Raft:   peers[i],
			client: addresses[nodes+i],
			admin:  addresses[2*nodes+i],
			Peers:  peers,
		}
		f.Dir = filepath.Join(dir, f.name)
		c.Members = append(
			c.Members,
			&Member{Name: f.name, Dir: f.Dir, ClientAddress: f.client, AdminAddress: f.admin, args: args(f)},
		)
	}
	for _, m := range c.Members {
		if err := c.Start(m); err != nil {
			return nil, errors.Join(err, c.Stop())
		}
	}
	return c, nil
}

// StartProcess starts a process that is not a node. It ends with the cluster.
func (c *Cluster) StartProcess(name, dir string, args ...string) (*Member, error) {
	m := &Member{Name: name, Dir: dir, args: args}
	c.Others = append(c.Others, m)
	return m, c.Start(m)
}

func (c *Cluster) Endpoints() []string {
	addresses := make([]string, len(c.Members))
	for i, m := range c.Members {
		addresses[i] = m.ClientAddress
	}
	return addresses
}

// Start starts or restarts a member's process, keeping any existing data.
func (c *Cluster) Start(m *Member) error {
	program := Program
	if program == "" {
		var err error
		if program, err = os.Executable(); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(m.Dir, 0o755); err != nil {
		return err
	}
	log, err := os.OpenFile(m.Dir+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close() // safe to close: the child process gets its own file descriptor
	cmd := exec.Command(program, m.args...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = childAttributes()
	started, ended := make(chan error), make(chan struct{})
	go func() {
		// On Linux, the child process is killed when the thread that started it exits. So keep this thread alive until
		// the child ends.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		if started <- err; err != nil {
			return
		}
		// The error is ignored, because the process's own log shows why it exited.
		_ = cmd.Wait()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.usedCPU += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		close(ended)
	}()
	if err := <-started; err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.process, m.ended, m.killed = cmd, ended, false
	return nil
}

// Kill ends the process with SIGKILL and waits until it has ended.
func (m *Member) Kill() error {
	m.mu.Lock()
	process, ended := m.process, m.ended
	m.killed = true
	m.mu.Unlock()
	if process == nil {
		return nil
	}
	if err := process.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	<-ended
	return nil
}

// PID returns the process id.
func (m *Member) PID() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process.Process.Pid
}

// CPUTime returns the member's total CPU time across restarts.
func (m *Member) CPUTime() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.usedCPU + CPUTime(m.process.Process.Pid)
}

// TotalCPUTime returns the sum of the members' CPU times.
func TotalCPUTime(members []*Member) (sum time.Duration) {
	for _, m := range members {
		sum += m.CPUTime()
	}
	return sum
}

// Running reports whether the process is running.
func (m *Member) Running() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.running()
}

// crashed reports whether the process has exited on its own, rather than through a call of Kill.
func (m *Member) crashed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.killed && !m.running()
}

func (m *Member) running() bool {
	select {
	case <-m.ended:
		return false
	default:
		return true
	}
}

// LogTail returns the last lines of the process's log, for error messages.
func (m *Member) LogTail() string {
	text, err := os.ReadFile(m.Dir + ".log")
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-5):], "\n")
}

// Stop kills all processes and waits for them. They need not end cleanly, because their data is not used afterwards.
func (c *Cluster) Stop() error {
	var errs []error
	for _, m := range c.Processes() {
		errs = append(errs, m.Kill())
	}
	if c.operator != nil {
		errs = append(errs, c.operator.Close())
	}
	return errors.Join(errs...)
}

// Connect returns a client as soon as the cluster is ready. The caller must close it.
func (c *Cluster) Connect(ctx context.Context, options ...client.Option) (*client.Client, error) {
	if c.operator != nil {
		options = append(options, client.WithCredentials(c.operator.ClientCredentials()))
	}
	cl, err := client.New(c.Endpoints(), options...)
	if err != nil {
		return nil, err
	}
	if _, err := c.Ready(ctx, cl); err != nil {
		return nil, errors.Join(err, cl.Close())
	}
	return cl, nil
}

// Ready waits until every node is ready and every shard has a leader.
func (c *Cluster) Ready(ctx context.Context, cl *client.Client) (clusterstatus.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	for {
		status := clusterstatus.New(clusterstatus.Survey(ctx, cl, c.Endpoints()))
		health := clusterstatus.NewHealth(status)
		n := len(c.Members)
		if health.Serving && health.Reachable == n && health.FailureTolerance == (n-1)/2 {
			return status, nil
		}
		if err := c.CheckRunning(); err != nil {
			return status, err
		}
		if !timing.Sleep(ctx, 20*time.Millisecond) {
			return status, &holdfast.Error{Kind: holdfast.Unavailable, Op: "start", Err: ctx.Err(),
				Message: "the cluster did not start: " + strings.Join(health.Problems, "; ")}
		}
	}
}

// Processes returns all processes, nodes included.
func (c *Cluster) Processes() []*Member { return slices.Concat(c.Others, c.Members) }

// WriteTargets writes a Prometheus service discovery file that lists all processes. It does nothing if path is empty.
func (c *Cluster) WriteTargets(path string) error {
	if path == "" {
		return nil
	}
	var groups []string
	for _, m := range c.Processes() {
		groups = append(groups, fmt.Sprintf(`{"targets": [%q], "labels": {"instance": %q}}`, m.AdminAddress, m.Name))
	}
	return os.WriteFile(path, []byte("["+strings.Join(groups, ",\n")+"]\n"), 0o644)
}

// CheckRunning returns an error if a process has exited on its own, rather than through Kill.
func (c *Cluster) CheckRunning() error {
	for _, m := range c.Processes() {
		if m.crashed() {
			return fmt.Errorf("%s exited unexpectedly; its log ends with:\n%s", m.Name, m.LogTail())
		}
	}
	return nil
}

// Leader returns the node that leads a shard.
func (c *Cluster) Leader(ctx context.Context, cl *client.Client, shard holdfast.ShardID) (*Member, error) {
	for _, s := range clusterstatus.New(clusterstatus.Survey(ctx, cl, c.Endpoints())).Shards {
		leader := slices.IndexFunc(c.Members, func(m *Member) bool { return m.Name == s.Leader })
		if s.Shard == shard && leader >= 0 {
			return c.Members[leader], nil
		}
	}
	return nil, &holdfast.Error{Kind: holdfast.Unavailable, Op: "leader", Shard: shard, Message: "no leader is known"}
}
