package serve

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/cluster/tally"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
)

// This file exports a node's state and counters to Prometheus. It does no work between scrapes. The metric names
// are stable: docs/reference/metrics.md lists them.

// metric describes one metric. It is a counter if its name ends in _total, and otherwise a gauge, unless it is sent
// with addHistogram.
type metric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

var allMetrics []metric // filled by define

// define declares a metric. labels lists its label names, separated by spaces.
func define(name, labels, help string) metric {
	m := metric{prometheus.NewDesc(name, help, strings.Fields(labels), nil), prometheus.GaugeValue}
	if strings.HasSuffix(name, "_total") {
		m.kind = prometheus.CounterValue
	}
	allMetrics = append(allMetrics, m)
	return m
}

var (
	diskFree = define("holdfast_node_disk_free_bytes", "", "Free space of the data folder's disk.")
	diskLow  = define("holdfast_node_disk_low", "",
		"1 if the node refuses new holds because its disk is nearly full.")
	lastSync = define("holdfast_node_last_sync_seconds", "",
		"Duration of the last append to a log, or of one that hangs.")
	clock = define("holdfast_node_clock_offset_seconds", "",
		"Clock skew: the wall clock minus the median of the nodes' clocks.")
	version    = define("holdfast_node_cluster_version", "", "The cluster version.")
	versionMax = define("holdfast_node_cluster_version_max", "", "The newest cluster version that this build supports.")

	backupAge = define("holdfast_backup_age_seconds", "",
		"Age of the newest complete backup. +Inf if none was reported since the node started.")
	backupLag = define("holdfast_backup_lag_seconds", "",
		"Current data loss window (RPO): age of the newest backup or copy of the log. +Inf as above.")

	leader    = define("holdfast_shard_leader", "shard", "1 if this node leads the shard.")
	elected   = define("holdfast_shard_leader_changes_total", "shard", "Times that this node became the leader.")
	halted    = define("holdfast_shard_halted", "shard", "1 if a failed assertion stopped the shard on this node.")
	tolerance = define("holdfast_shard_failure_tolerance", "shard",
		"Voters that can fail before sales stop. Leader only.")
	applied = define("holdfast_shard_applied_index", "shard", "Index of the last entry that this replica applied.")
	lag     = define("holdfast_shard_apply_lag_entries", "shard",
		"Committed entries that this replica has not applied.")
	queued   = define("holdfast_shard_queued_commands", "shard", "Commands waiting to be proposed.")
	commands = define("holdfast_shard_commands_total", "shard kind outcome",
		"Commands that this node answered as leader.")
	rejected = define("holdfast_shard_rejected_total", "shard reason", "Commands rejected before queueing.")
	commit   = define("holdfast_shard_commit_seconds", "shard",
		"Histogram: command latency, from enqueue to response.")
	batch  = define("holdfast_shard_batch_commands", "shard", "Histogram: commands in a log entry.")
	synced = define("holdfast_shard_sync_seconds", "shard",
		"Histogram: log append latency, including fsync.")

	holds       = define("holdfast_shard_holds", "shard", "Holds that are open or in payment.")
	expired     = define("holdfast_shard_expired_holds_total", "shard", "Holds that expired. Every replica counts them.")
	effects     = define("holdfast_shard_effects", "shard state", "Effects in the outbox: pending or dead_lettered.")
	dedup       = define("holdfast_shard_dedup_usage_ratio", "shard", "How full the deduplication table is.")
	suspended   = define("holdfast_shard_suspended", "shard", "1 if sales are suspended after a restore.")
	offloaded   = define("holdfast_shard_offloaded_events", "shard", "Finished events that have left memory.")
	coldMissing = define("holdfast_shard_cold_files_missing", "shard",
		"Offloaded events whose file this node lacks, or has found damaged.")

	limitUsed = define("holdfast_limit_used", "limit of",
		"How much of a limit or quota is used. Reported for an organization, show or event once half is used.")
	limitMax = define("holdfast_limit_max", "limit of", "The size of that limit or quota.")

	seats    = define("holdfast_event_seats", "event state", "Seats by state. Leader only.")
	entries  = define("holdfast_queue_entries", "event state", "Queue entries by state. Leader only.")
	sessions = define("holdfast_queue_sessions", "event", "Visitors who are shopping. Leader only.")
	target   = define("holdfast_queue_target_rate", "event", "Target admissions per second, based on latency. Leader only.")
	admitted = define("holdfast_queue_admitted_total", "event", "Sessions that were started. Leader only.")
	limited  = define("holdfast_queue_limited_by", "event reason", "1 for what limits admission now. Leader only.")
)

// eventsMax limits how many events per shard get their own time series. Events with the most holds come first; ties go
// to the newest.
const eventsMax = 50

// nodeCollector is the prometheus.Collector of a node. The node must be open when Collect is called.
type nodeCollector struct {
	Node   *node.Node
	Server *rpc.Server
}

// Describe implements prometheus.Collector.
func (nodeCollector) Describe(to chan<- *prometheus.Desc) {
	for _, m := range allMetrics {
		to <- m.desc
	}
}

// Collect implements prometheus.Collector.
func (c nodeCollector) Collect(to chan<- prometheus.Metric) {
	out := scrape(to)
	status := c.Node.Status()
	out.add(diskFree, float64(status.DiskFreeBytes))
	out.addBool(diskLow, status.DiskLow)
	out.add(lastSync, status.LastAppend.Seconds())
	out.add(clock, c.Node.ClockSkew().Seconds())
	out.add(version, float64(status.ClusterVersion))
	out.add(versionMax, float64(status.ClusterVersionMax))
	backup, copied := c.Node.LastBackup()
	out.add(backupAge, ageSeconds(backup))
	out.add(backupLag, ageSeconds(copied))
	// An event that is being migrated between shards can appear on both. Remember the names, so that each event is
	// exported only once.
	seen := map[string]bool{}
	for _, s := range status.Shards {
		shard := strconv.Itoa(int(s.Shard))
		out.addReplica(shard, s, c.Node.Tally(s.Shard))
		for _, e := range out.addStateMachine(shard, s, c.Node) {
			if !seen[e.Spec.Name] {
				seen[e.Spec.Name] = true
				out.addEvent(e)
			}
		}
	}
	out.addLimits(c.usage(status.Shards))
}

// usage returns how much of each limit is used, according to this node's replicas. It leaves out halted ones.
func (c nodeCollector) usage(shards []node.ShardStatus) []holdfast.Usage {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	all, _ := c.Server.QuotaUsage(ctx)
	_, _ = c.Node.ReadDirectory(ctx, true, func(m *directory.Machine) { all = append(all, m.Usage()...) })
	for _, s := range shards {
		_, _ = c.Node.Read(ctx, s.Shard, true, func(m *fsm.Machine) { all = append(all, m.Usage()...) })
	}
	return all
}

func (out scrape) addLimits(all []holdfast.Usage) {
	seen := map[[2]string]bool{} // an event that is being migrated can appear on two shards
	for _, u := range all {
		if labels := [2]string{u.Limit, strings.ToValidUTF8(u.Of, "?")}; !seen[labels] {
			seen[labels] = true
			out.add(limitUsed, float64(u.Used), labels[:]...)
			out.add(limitMax, float64(u.Max), labels[:]...)
		}
	}
}

func ageSeconds(t time.Time) float64 {
	if t.IsZero() {
		return math.Inf(1)
	}
	return time.Since(t).Seconds()
}

// scrape sends the metrics of one call of Collect to Prometheus.
type scrape chan<- prometheus.Metric

func (out scrape) add(m metric, value float64, labels ...string) {
	out <- prometheus.MustNewConstMetric(m.desc, m.kind, value, labels...)
}

func (out scrape) addBool(m metric, set bool, labels ...string) {
	value := 0.0
	if set {
		value = 1
	}
	out.add(m, value, labels...)
}

// addHistogram exports the buckets of h whose upper bounds range from 2^first to 2^last. All values are divided by
// divisor, for example by 1e6 to convert microseconds to seconds.
func (out scrape) addHistogram(m metric, h *tally.Histogram, first, last int, divisor float64, shard string) {
	buckets := map[float64]uint64{}
	total := uint64(0)
	for i, n := range h.Buckets[:last+1] {
		total += n
		if i >= first {
			buckets[float64(uint64(1)<<i)/divisor] = total
		}
	}
	out <- prometheus.MustNewConstHistogram(m.desc, h.Count, float64(h.Sum)/divisor, buckets, shard)
}

func (out scrape) addReplica(shard string, s node.ShardStatus, t *tally.Shard) {
	out.addBool(leader, s.Role == "leader", shard)
	out.addBool(halted, s.HaltReason != "", shard)
	if s.Role == "leader" {
		out.add(tolerance, float64(max(len(s.HealthyVoters)-len(s.Voters)/2-1, 0)), shard)
	}
	out.add(applied, float64(s.AppliedIndex), shard)
	out.add(lag, float64(max(s.CommitIndex, s.AppliedIndex)-s.AppliedIndex), shard)
	out.add(queued, float64(s.QueuedCommands), shard)
	counts := t.Counts()
	out.add(elected, float64(counts.ElectionsWon), shard)
	out.addHistogram(commit, &counts.CommitMicros, 8, 23, 1e6, shard)  // 256 µs to 8 s
	out.addHistogram(synced, &counts.AppendMicros, 6, 23, 1e6, shard)  // 64 µs to 8 s
	out.addHistogram(batch, &counts.CommandsPerEntry, 0, 14, 1, shard) // 1 to 16,384 commands
	for _, kind := range []holdfast.Kind{holdfast.Overloaded, holdfast.NotLeader, holdfast.Unavailable, holdfast.Halted} {
		out.add(rejected, float64(counts.Rejected[kind]), shard, kind.String())
	}
	for _, o := range t.Outcomes() {
		out.add(commands, float64(o.Count), shard, o.Kind.String(), o.Outcome.String())
	}
}

type event struct {
	view.Event
	queue holdfast.Queue
}

// addStateMachine exports the statistics of a shard's state machine. On the leader it also returns the events that are
// on sale or have an open waiting room.
func (out scrape) addStateMachine(shard string, s node.ShardStatus, n *node.Node) (events []event) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var stats fsm.Stats
	var expiredHolds uint64
	var isSuspended bool
	// Keep this callback short: the shard cannot apply commands while it runs.
	if _, err := n.Read(ctx, s.Shard, true, func(m *fsm.Machine) {
		stats = m.Stats()
		expiredHolds = m.ExpiredHolds()
		_, isSuspended = m.RestoreEpoch()
		if s.Role != "leader" {
			return
		}
		for _, e := range slices.Backward(m.Events()) {
			q, _ := m.Queue(e.ID)
			if e.Sale == holdfast.SaleOpen || e.Sale == holdfast.SalePaused || e.Sale != holdfast.SaleClosed &&
				q.State != holdfast.QueueUnopened {
				events = append(events, event{e, q})
			}
		}
	}); err != nil {
		return nil // Read fails for the directory and for a halted shard, which have no sales statistics
	}
	out.add(holds, float64(stats.Holds), shard)
	out.add(expired, float64(expiredHolds), shard)
	out.add(effects, float64(stats.Effects), shard, "pending")
	out.add(effects, float64(stats.DeadLettered), shard, "dead_lettered")
	out.add(dedup, float64(stats.DedupEntries)/float64(stats.DedupEntriesMax), shard)
	out.addBool(suspended, isSuspended, shard)
	cold, missing := n.ColdFiles(s.Shard)
	out.add(offloaded, float64(cold), shard)
	out.add(coldMissing, float64(missing), shard)
	slices.SortStableFunc(events, func(a, b event) int { return b.Holds - a.Holds })
	return events[:min(len(events), eventsMax)]
}

func (out scrape) addEvent(e event) {
	name := e.Spec.Name
	t := e.Total
	for state, n := range []int{holdfast.Available: t.Available, holdfast.Held: t.Held, holdfast.Paying: t.Paying,
		holdfast.Sold: t.Sold, holdfast.Blocked: t.Blocked} {
		out.add(seats, float64(n), name, holdfast.SeatState(state).String())
	}
	if e.queue.State == holdfast.QueueUnopened {
		return
	}
	for state, n := range e.queue.Counts {
		out.add(entries, float64(n), name, holdfast.QueueEntryState(state).String())
	}
	out.add(sessions, float64(e.queue.Sessions), name)
	out.add(target, float64(e.queue.Target), name)
	out.add(admitted, float64(e.queue.Admitted), name)
	out.add(limited, 1, name, e.queue.LimitedBy.String())
}
