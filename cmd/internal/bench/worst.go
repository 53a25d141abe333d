package bench

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/resources"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file implements "bench worst": it looks for the most expensive things that one party can ask for, and measures what they do
// to another. worstvenues.go builds the venues, worstcommands.go, worstchanges.go and worstballot.go try commands, and
// worstrequests.go tries requests.

type worstFlags struct {
	senders            int
	duration           time.Duration
	commandMax, p99Max time.Duration
	onlyCommands       bool
}

const (
	worstSendersMax = 1024
	// largeEventOrders is the number of orders of the event that is offloaded and migrated.
	largeEventOrders = 50_000
)

func worstCommand(out *console.Console) *cobra.Command {
	var f worstFlags
	c := &cobra.Command{
		Use:   "worst",
		Short: "Find the most expensive command and request, and measure what they do to another organization",
		Long: `Look for the most expensive command and the most expensive request that a visitor, and that an organization within the default
quotas, can make, on venues that are built to be slow.

Commands run on a state machine in this process, so their CPU time is the time for which they stop a shard. Requests go
over HTTP to the shop of "bench checkout"; their CPU time is that of all nodes and frontends. Then the most expensive requests
are sent without a pause, while buyers hold seats of another organization on the same shards.

Exit code 3: --max-command or --max-p99 was missed, or a hold of the other organization failed. The figures need Linux.`,
		Example: `  holdfast bench worst -o json`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case f.senders < 1 || f.senders > worstSendersMax:
				return console.Usage(cmd, "--senders must be 1 to %d", worstSendersMax)
			case f.duration <= 0 || f.commandMax <= 0 || f.p99Max <= 0:
				return console.Usage(cmd, "--duration, --max-command and --max-p99 must be positive")
			}
			return benchWorst(cmd.Context(), out, f)
		},
	}
	flags := c.Flags()
	flags.IntVar(&f.senders, "senders", 64, "number of concurrent senders of an expensive request; each waits for its answer")
	flags.DurationVar(&f.duration, "duration", 4*time.Second, "how long each expensive request is sent")
	flags.DurationVar(&f.commandMax, "max-command", 10*time.Millisecond, "fail if a visitor's command takes more CPU time")
	flags.DurationVar(&f.p99Max, "max-p99", 250*time.Millisecond,
		"fail if the p99 latency of the other organization's holds exceeds this")
	flags.BoolVar(&f.onlyCommands, "only-commands", false, "start no cluster, and try no requests")
	return c
}

// Who can ask for something.
const (
	byVisitor      = "visitor"
	byOrganization = "organization"
	byOversized    = "oversized" // an organization for which an operator has raised the quota "seating-plan-parts"
	byCluster      = "cluster"   // the nodes themselves, or an operator
)

// worstReport is the result of "bench worst". Keep its JSON field names stable, because results are compared over time.
type worstReport struct {
	Tried    int          `json:"commands_tried"`
	Commands []cost       `json:"commands"` // the most expensive of each kind, with the reads that stop a shard
	Requests []cost       `json:"requests"` // the most expensive of each kind
	Floods   []floodCosts `json:"floods"`
}

// cost is what one command or request has taken.
type cost struct {
	By     string  `json:"by"`
	What   string  `json:"what"`
	Venue  string  `json:"venue,omitempty"`
	Answer string  `json:"answer"`
	CPUMs  float64 `json:"cpu_ms"`
	// MemoryMB is what the state machine or, for a request, the frontend has allocated.
	MemoryMB float64 `json:"memory_mb"`
}

// floodCosts is what another organization has noticed while one request was sent without a pause.
type floodCosts struct {
	By          string  `json:"by"`
	What        string  `json:"what"`
	Venue       string  `json:"venue,omitempty"`
	Answered    int     `json:"answered"`  // as when it was sent alone, and so not refused by a limit
	MemoryMB    float64 `json:"memory_mb"` // the peak of the frontend's resident memory
	Holds       int     `json:"holds"`
	HoldsFailed int     `json:"holds_failed"`
	HoldP99Ms   float64 `json:"hold_p99_ms"`
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func megabytes(bytes uint64) float64 { return math.Round(float64(bytes)/1e5) / 10 }

func mostExpensiveFirst(a, b cost) int {
	return cmp.Or(cmp.Compare(b.By, a.By), cmp.Compare(b.CPUMs, a.CPUMs))
}

func (r worstReport) Table(w io.Writer) {
	table := func(heading string, costs []cost) {
		console.Row(w, "BY", heading, "VENUE", "ANSWER", "CPU", "ALLOCATED")
		for _, c := range costs {
			console.Row(w, c.By, c.What, c.Venue, c.Answer, fmt.Sprintf("%.1f ms", c.CPUMs), fmt.Sprintf("%.1f MB", c.MemoryMB))
		}
	}
	table(fmt.Sprintf("MOST EXPENSIVE OF %d COMMANDS", r.Tried), r.Commands)
	if len(r.Requests) == 0 {
		return
	}
	console.Row(w)
	table("MOST EXPENSIVE REQUESTS", r.Requests)
	console.Row(w)
	console.Row(w, "BY", "FLOOD OF", "VENUE", "ANSWERED", "FRONTEND", "OTHER HOLDS", "FAILED", "HOLD P99")
	for _, f := range r.Floods {
		console.Row(w, f.By, f.What, f.Venue, f.Answered, fmt.Sprintf("%.0f MB", f.MemoryMB), f.Holds, f.HoldsFailed,
			fmt.Sprintf("%.1f ms", f.HoldP99Ms))
	}
}

// problem says why the run has failed, or returns "".
func (r *worstReport) problem(f worstFlags) string {
	for _, c := range r.Commands {
		if c.By == byVisitor && c.CPUMs > milliseconds(f.commandMax) {
			return fmt.Sprintf("%s takes %.1f ms in %s; --max-command is %v", c.What, c.CPUMs, c.Venue, f.commandMax)
		}
	}
	for _, flood := range r.Floods {
		switch {
		case flood.Answered == 0:
			return fmt.Sprintf("no request of the flood of %q was answered, so it shows nothing", flood.What)
		case flood.HoldsFailed > 0 || flood.Holds == 0:
			return fmt.Sprintf("under %q, %d of %d holds failed", flood.What, flood.HoldsFailed, flood.Holds)
		case flood.HoldP99Ms > milliseconds(f.p99Max):
			return fmt.Sprintf("under %q, p99 is %.1f ms; --max-p99 is %v",
				flood.What, flood.HoldP99Ms, f.p99Max)
		}
	}
	return ""
}

func benchWorst(ctx context.Context, out *console.Console, f worstFlags) error {
	resources.Read().LimitHeap(slog.Default())
	var r worstReport
	var search commandSearch
	venues := slowVenues()
	for _, h := range venues {
		out.Progress("commands in the venue %s", h.spec.Name)
		if err := cmp.Or(ctx.Err(), search.tryVenue(h), search.tryBallot(h, worstBallotEntries)); err != nil {
			return err
		}
	}
	out.Progress("commands in the largest venues, and in a full shard")
	err := cmp.Or(search.tryLargeEvent(largestVenue(), largeEventOrders), search.tryFullShard(holdfast.EventsPerShardMax),
		search.tryBallot(largestBallotVenue(), worstBallotEntries))
	if err != nil {
		return err
	}
	r.Tried = search.tried
	r.Commands = search.mostExpensive()
	if !f.onlyCommands {
		search.machine = nil
		debug.FreeOSMemory()
		if err := f.tryRequests(ctx, out, venues, &r); err != nil {
			return err
		}
	}
	problem := r.problem(f)
	return out.PrintCheck(r, problem == "", "%s", problem)
}
