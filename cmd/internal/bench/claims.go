// Package bench benchmarks a cluster of real processes on this machine.
//
// "bench claims" (claims.go) measures throughput. It sells out one event after another, with several buyers competing
// for each seat. Each successful hold, refused hold and sale counts as one operation. For comparison, it then measures
// the throughput of Raft alone, called the "ceiling" (plainraft.go).
//
// "bench checkout" (checkout.go) measures whole orders over HTTP. Its ceiling is a shop that stores nothing
// (bareshop.go).
//
// "bench ballot" (ballot.go) measures how long a draw takes, and what its entries cost.
//
// "bench features" (features.go) times every feature at two sizes.
// "bench year" (year.go) measures what the same answers cost at companies of different sizes.
//
// BenchmarkSnapshots, for developers, measures how snapshots delay holds, and how long restarts take.
package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/demo"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/tracing"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func Command(out *console.Console) *cobra.Command {
	c := &cobra.Command{Use: "bench", Short: "Measure the performance of this machine"}
	c.AddCommand(claimsCommand(out), checkoutCommand(out), doorCommand(out), demo.MinuteCommand(out),
		demo.ServeCommand(out), demo.BareServerCommand(),
		ballotCommand(out), botsCommand(out), yearCommand(out), featuresCommand(out), worstCommand(out),
		plainRaftMemberCommand())
	return c
}

const dataDirUsage = "folder for the nodes' data, for example on another disk; a temporary folder in it is deleted at the end"

type claimsFlags struct {
	nodes         int
	duration      time.Duration
	callers       int
	batchSize     int
	buyersPerSeat int
	pay           bool
	noPlainRaft   bool
	tls           bool
	monitored     bool
	dir           string
}

func claimsCommand(out *console.Console) *cobra.Command {
	var f claimsFlags
	c := &cobra.Command{
		Use:   "claims",
		Short: "Measure claims per second, and compare with plain Raft",
		Long: `Measure claims per second through the client library, on a cluster of real processes that sync every entry to disk. One
event is sold at a time, and two buyers want every seat. An operation is a won hold, a lost hold, or a sale. Then plain
hashicorp/raft runs on the same machine with the same log store, entries of the same size and an empty state machine:
that is the ceiling.`,
		Example: `  holdfast bench claims --duration 10s -o json
  holdfast bench claims --callers 256 --batch 1    # single claims, each caller waits for its reply
  holdfast bench claims --callers 1 --batch 1      # latency without load`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case f.batchSize < 1 || f.batchSize > holdfast.BatchCommandsMax:
				return console.Usage(cmd, "--batch must be 1 to %d", holdfast.BatchCommandsMax)
			case f.nodes < 1 || f.callers < 1 || f.buyersPerSeat < 1 || f.duration <= 0:
				return console.Usage(cmd, "--nodes, --callers, --contend and --duration must be positive")
			case f.tls && f.monitored:
				return console.Usage(cmd, "--tls and --monitored are measured separately")
			}
			return benchClaims(cmd.Context(), out, f)
		},
	}
	c.Flags().IntVar(&f.nodes, "nodes", 3, "number of nodes")
	c.Flags().DurationVar(&f.duration, "duration", 10*time.Second, "how long to measure")
	c.Flags().IntVar(&f.callers, "callers", 8, "number of concurrent callers; each waits for its reply")
	c.Flags().IntVar(&f.batchSize, "batch", 4000, "claims per call")
	c.Flags().IntVar(&f.buyersPerSeat, "contend", 2, "how many buyers want each seat")
	c.Flags().BoolVar(&f.pay, "pay", false, "sell with payments, which takes two operations, instead of by invoice")
	c.Flags().BoolVar(&f.tls, "tls", false, "use mTLS on all connections, and authorize every command")
	c.Flags().BoolVar(&f.monitored, "monitored", false,
		"follow each event's change feed, and have the nodes export traces of 1 % of the calls")
	c.Flags().BoolVar(&f.noPlainRaft, "no-ceiling", false, "do not measure plain Raft")
	c.Flags().StringVar(&f.dir, "data-dir", "", dataDirUsage)
	return c
}

// claimsReport is the result of "bench claims". Keep its JSON field names stable, because results are compared over
// time.
type claimsReport struct {
	OpsPerS          float64 `json:"ops_per_s"`    // counts successful holds, refused holds and sales
	ClaimsPerS       float64 `json:"claims_per_s"` // counts seats that were held and then sold
	HoldP50Ms        float64 `json:"hold_p50_ms"`
	HoldP99Ms        float64 `json:"hold_p99_ms"`
	DoubleSells      int     `json:"double_sells"`
	LostSells        int     `json:"lost_sells"` // acknowledged sales that the cluster does not have
	Sold             int     `json:"sold"`
	HoldsRefused     int     `json:"holds_lost"`
	Errors           int     `json:"errors"`
	Nodes            int     `json:"nodes"`
	LogSyncs         uint64  `json:"log_syncs"` // number of log syncs on all nodes
	Batch            int     `json:"batch"`
	Callers          int     `json:"callers"`
	Contend          int     `json:"contend"`
	Pay              bool    `json:"pay"`
	Seconds          float64 `json:"seconds"`
	Entries          uint64  `json:"entries"`
	CommandsPerEntry float64 `json:"commands_per_entry"`
	BytesPerEntry    int     `json:"bytes_per_entry"`
	Cores            int     `json:"cores"`
	// CPUClientUs is the CPU time of the load generator and client library, in microseconds per operation. It is 0 if
	// it could not be measured.
	CPUClientUs       float64 `json:"cpu_client_us_per_op"`
	CPUNodesUs        float64 `json:"cpu_nodes_us_per_op"`
	PlainRaftOps      float64 `json:"raft_ceiling_ops_per_s,omitempty"`
	PlainRaftRatio    float64 `json:"raft_ceiling_ratio,omitempty"` // OpsPerS / PlainRaftOps
	PlainRaftEntryP50 float64 `json:"raft_ceiling_entry_p50_ms,omitempty"`
	// IdleMs is the CPU time that all nodes together use while idle, in milliseconds per second. Each node runs two
	// Raft groups: one shard, and the directory that maps events to shards.
	IdleMs float64 `json:"idle_cpu_ms_per_s,omitempty"`
	// PlainRaftIdleMs is the CPU time that one idle Raft group uses without holdfast, in milliseconds per second. It is a
	// baseline for IdleMs.
	PlainRaftIdleMs float64 `json:"raft_ceiling_idle_cpu_ms_per_s,omitempty"`
	firstError      error
}

func (o claimsReport) Table(w io.Writer) {
	console.Row(w, "OPS/S", "SOLD/S", "HOLD P50", "HOLD P99", "DOUBLE SELLS", "LOST SELLS", "ERRORS", "SYNCS",
		"COMMANDS/ENTRY", "PLAIN RAFT OPS/S", "RATIO")
	plainRaft := "-"
	ratio := "-"
	if o.PlainRaftOps > 0 {
		plainRaft = fmt.Sprintf("%.0f", o.PlainRaftOps)
		ratio = fmt.Sprintf("%.2f", o.PlainRaftRatio)
	}
	console.Row(w, fmt.Sprintf("%.0f", o.OpsPerS), fmt.Sprintf("%.0f", o.ClaimsPerS),
		fmt.Sprintf("%.2f ms", o.HoldP50Ms), fmt.Sprintf("%.2f ms", o.HoldP99Ms), o.DoubleSells, o.LostSells, o.Errors,
		o.LogSyncs, fmt.Sprintf("%.0f", o.CommandsPerEntry), plainRaft, ratio)
}

func benchClaims(ctx context.Context, con *console.Console, f claimsFlags) (err error) {
	dir, err := os.MkdirTemp(f.dir, "holdfast-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	con.Progress("%d nodes in %s, %d callers with %d claims per call, %v",
		f.nodes, dir, f.callers, f.batchSize, f.duration)
	out, err := f.measure(ctx, dir)
	if err != nil {
		return err
	}
	if !f.noPlainRaft {
		con.Progress("plain Raft, entries of %d bytes", out.BytesPerEntry)
		c, err := f.plainRaft(ctx, dir, out)
		if err != nil {
			return err
		}
		out.PlainRaftOps = c.EntriesPerS * out.CommandsPerEntry
		out.PlainRaftEntryP50 = c.EntryP50Ms
		out.PlainRaftRatio = out.OpsPerS / out.PlainRaftOps
		out.PlainRaftIdleMs = c.idleMs
	}
	if err := con.Print(out); err != nil {
		return err
	}
	if out.firstError != nil {
		con.Progress("the first of %d errors: %v", out.Errors, out.firstError)
	}
	if out.DoubleSells+out.LostSells > 0 {
		return &console.CheckFailed{Message: "seats were sold twice, or acknowledged sales are missing"}
	}
	return nil
}

// measure starts a new cluster, runs the benchmark's simulated buyers against it, and checks what was sold.
func (f claimsFlags) measure(ctx context.Context, dir string) (out claimsReport, err error) {
	cfg := localcluster.Config{Dir: dir, Nodes: f.nodes, TLS: f.tls}
	var options []client.Option
	if f.monitored && !f.tls {
		collector, err := localcluster.StartHTTP(http.HandlerFunc(discardSpans))
		if err != nil {
			return out, err
		}
		defer collector.Close()
		options = append(options, client.Option(conn.WithTracer(tracing.New(noop.NewTracerProvider(), 0))))
		cfg.Flags = []string{"--otlp-endpoint", collector.URL}
	}
	cluster, err := localcluster.Start(cfg)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, cluster.Stop()) }()
	c, err := cluster.Connect(ctx, options...)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	var idleMs float64
	if !f.noPlainRaft {
		idleMs = measureIdle(ctx, cluster)
	}
	b := &claimsLoad{claimsFlags: f, client: c, rng: rand.New(rand.NewPCG(1, 1))}
	ctx, cancel := context.WithCancel(ctx)
	defer b.watchers.Wait()
	defer cancel()
	if err := b.nextEvent(ctx); err != nil {
		return out, err
	}
	before := b.measureUsage(ctx, cluster)
	b.run(ctx)
	after := b.measureUsage(ctx, cluster)
	if ctx.Err() != nil {
		return out, ctx.Err()
	}
	out = b.report()
	out.IdleMs = idleMs
	ops := out.OpsPerS * out.Seconds
	out.CPUClientUs = float64((after.client - before.client).Microseconds()) / ops
	out.CPUNodesUs = float64((after.members - before.members).Microseconds()) / ops
	out.LogSyncs = after.syncs - before.syncs
	out.Entries = after.entries - before.entries
	out.CommandsPerEntry = float64(after.commands-before.commands) / float64(max(out.Entries, 1))
	out.BytesPerEntry = command.LogEntryOverheadBytes + int(out.CommandsPerEntry*b.bytesPerCommand())
	return out, b.check(ctx, &out)
}

// resourceUsage records the nodes' cumulative counters and the CPU time used, at one point in time.
type resourceUsage struct {
	syncs, entries, commands uint64
	client, members          time.Duration
}

// measureUsage reads the nodes' resource counters. It adds up their disk syncs, but takes the maximum of their counts
// of log entries and commands, because every node applies the same ones.
func (b *claimsLoad) measureUsage(ctx context.Context, cluster *localcluster.Cluster) (t resourceUsage) {
	for _, m := range clusterstatus.Survey(ctx, b.client, cluster.Endpoints()) {
		s := shardStatus(m.Status, b.events[0].ref.Shard)
		t.syncs += s.GetSyncs()
		t.entries = max(t.entries, s.GetEntries())
		t.commands = max(t.commands, s.GetCommands())
	}
	t.client = localcluster.CPUTime(os.Getpid())
	t.members = localcluster.TotalCPUTime(cluster.Members)
	return t
}

// shardStatus returns the entry for one shard in a node's status response. If there is none it returns nil, on which
// callers can still use the protobuf getters.
func shardStatus(s *api.StatusResponse, shard holdfast.ShardID) *api.ShardStatus {
	for _, one := range s.GetShards() {
		if holdfast.ShardID(one.GetShard()) == shard {
			return one
		}
	}
	return nil
}

// bytesPerCommand returns the mean size of the commands that were sent.
func (b *claimsLoad) bytesPerCommand() float64 {
	hold := len(command.Append(nil, &command.Hold{Selections: selectSeat(1)}))
	begin := len(command.Append(nil, &command.BeginPayment{}))
	sell := len(command.Append(nil, &command.Sell{}))
	if b.pay {
		sell += len("1abcde-bench-1")
	}
	n := 0
	bytes := 0
	for _, r := range b.results {
		n += r.holdsTried + r.paymentsBegun + r.sold
		bytes += r.holdsTried*hold + r.paymentsBegun*begin + r.sold*sell
	}
	return float64(bytes) / float64(max(n, 1))
}

func (b *claimsLoad) report() claimsReport {
	seconds := b.duration.Seconds() + time.Since(b.end).Seconds()
	o := claimsReport{
		Nodes:   b.nodes,
		Batch:   b.batchSize,
		Callers: b.callers,
		Contend: b.buyersPerSeat,
		Pay:     b.pay,
		Seconds: seconds,
		Cores:   runtime.NumCPU(),
	}
	ops := 0
	var took []time.Duration
	for _, r := range b.results {
		ops += r.holdsTried + r.paymentsBegun + r.sold
		o.Sold += r.sold
		o.HoldsRefused += r.holdsTried - r.holdsWon
		o.Errors += r.errors
		o.DoubleSells += r.doubleSells
		o.firstError = cmp.Or(o.firstError, r.firstError)
		took = append(took, r.holdLatencies...)
	}
	o.OpsPerS = float64(ops) / seconds
	o.ClaimsPerS = float64(o.Sold) / seconds
	o.HoldP50Ms = timing.Percentile(took, 50)
	o.HoldP99Ms = timing.Percentile(took, 99)
	return o
}

// check compares the orders stored in the cluster with the sales that were confirmed during the benchmark. It counts
// double sales and lost sales in o.
func (b *claimsLoad) check(ctx context.Context, o *claimsReport) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for _, e := range b.events {
		seen := make([]bool, len(e.owners))
		for order, err := range b.client.Orders(ctx, e.ref) {
			if err != nil {
				return err
			}
			for _, seat := range order.Seats {
				confirmedBuyer := e.owners[seat].Load()
				// A seat is sold twice if it is in two orders, or if its sale was confirmed to a different buyer.
				if seen[seat] || confirmedBuyer != 0 && order.Buyer != benchBuyer(confirmedBuyer) {
					o.DoubleSells++
				}
				seen[seat] = true
			}
		}
		for seat := range e.owners {
			if e.owners[seat].Load() != 0 && !seen[seat] {
				o.LostSells++
			}
		}
	}
	return nil
}
