package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/resources"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the command "bench ballot", its seating plan and its report. ballotrun.go runs the ballot.

type ballotFlags struct {
	entries, seats  int
	entryTime       time.Duration
	short           bool
	seed            uint64
	dir, profileDir string
}

const (
	ballotSeatsMin = 100
	ballotSeatsMax = eventspec.IrregularSeatsMax // its rows have an aisle

	// A trial with this many entries, at most, shows how fast the machine takes them.
	trialEntries = 30_000
	// The ballot is open this many times as long as the trial predicts, because the nodes get slower as they fill up. A
	// million entries can take twice as long each as those of the trial.
	entryTimeFactor = 3
	entryTimeExtra  = 2 * time.Second
	// ballotTries is how often a ballot with a predicted time is run before the command gives up.
	ballotTries = 5
)

func ballotCommand(out *console.Console) *cobra.Command {
	var f ballotFlags
	c := &cobra.Command{
		Use:   "ballot",
		Short: "Measure a ballot, from the first entry to the verified record",
		Long: `Measure a ballot for a stadium on three nodes that sync every entry to disk. Entrants with varied wishes enter through the
client library, each with an encrypted address whose key is stored on the nodes. The close cannot be moved later, so a
small trial on another cluster first finds out how long they need. If the ballot still closes too soon, it starts again
with twice the time. This program signs the beacon's round itself.

sealed_ms runs from the close until the digest is public, and decided_ms from sending the round until an entry shows its
result. Through both, another event on the same shard gets 200 holds a second, each timed from when it was due.
bytes_per_entry is the growth of a node's live heap, on the node where it is largest. It is read after the draw, once the
deduplication table has dropped the entries' outcomes, and includes the winners' holds and the cache of the log, which
weigh more in a small ballot.

At the end the record is downloaded and verified, with the digest from before the round and a sample of receipts. The
holds of that sample are compared with the record. Exit code 3: that failed, or a hold of the other event did.`,
		Example: `  holdfast bench ballot -o json
  holdfast bench ballot --entries 20000 --seats 2000 --short`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case f.entries < 1 || f.entries > holdfast.BallotEntriesMax:
				return console.Usage(cmd, "--entries must be 1 to %d", holdfast.BallotEntriesMax)
			case f.seats < ballotSeatsMin || f.seats > ballotSeatsMax:
				return console.Usage(cmd, "--seats must be %d to %d", ballotSeatsMin, ballotSeatsMax)
			case f.entryTime < 0:
				return console.Usage(cmd, "--entry-time must not be negative")
			}
			return benchBallot(cmd.Context(), out, f)
		},
	}
	flags := c.Flags()
	flags.IntVar(&f.entries, "entries", 1_000_000, "number of entries")
	flags.IntVar(&f.seats, "seats", 50_000, "number of seats")
	flags.DurationVar(&f.entryTime, "entry-time", 0, "how long the ballot takes entries; 0: three times what a trial predicts")
	flags.BoolVar(&f.short, "short", false, "read the memory at once, with the deduplication table in it")
	flags.Uint64Var(&f.seed, "seed", 1, "seed of the entrants' wishes")
	flags.StringVar(&f.profileDir, "profiles", "", "folder for a heap profile of each node, taken with bytes_per_entry")
	flags.StringVar(&f.dir, "data-dir", "", dataDirUsage)
	return c
}

// ballotReport is the result of "bench ballot". Keep its JSON field names stable, because results are compared over time.
type ballotReport struct {
	Entries          int     `json:"entries"`
	Seats            int     `json:"seats"`
	EntriesPerSecond float64 `json:"entries_per_second"`
	SealedMs         float64 `json:"sealed_ms"`
	DecidedMs        float64 `json:"decided_ms"`
	Winners          int     `json:"winners"`
	SeatsWon         int     `json:"seats_won"`

	Holds       int     `json:"holds"` // of the other event, without those that failed
	HoldsFailed int     `json:"holds_failed"`
	HoldP50Ms   float64 `json:"hold_p50_ms"`
	HoldP99Ms   float64 `json:"hold_p99_ms"`

	// Each of these is the largest of the nodes.
	BytesPerEntry         int64   `json:"bytes_per_entry"`
	HeapMB                float64 `json:"heap_mb"`
	ResidentMB            float64 `json:"resident_mb"` // with garbage, and with the mapped files of the log and the keys
	ResidentBytesPerEntry int64   `json:"resident_bytes_per_entry"`

	Verified      bool    `json:"verified"`
	VerifyMs      float64 `json:"verify_ms"` // without the download
	DownloadMs    float64 `json:"download_ms"`
	RecordMB      float64 `json:"record_mb"`
	Receipts      int     `json:"receipts"`
	HoldsCompared int     `json:"holds_compared"`
	Problem       string  `json:"problem,omitempty"`
	Cores         int     `json:"cores"`
}

func (r ballotReport) Table(w io.Writer) {
	ms := func(value float64) string { return fmt.Sprintf("%.0f ms", value) }
	console.Row(w, "ENTRIES", "SEATS", "ENTRIES/S", "SEALED", "DECIDED", "WINNERS", "OTHER HOLDS", "HOLD P99", "BYTES/ENTRY",
		"RESIDENT", "VERIFIED", "IN")
	console.Row(w, r.Entries, r.Seats, fmt.Sprintf("%.0f", r.EntriesPerSecond), ms(r.SealedMs), ms(r.DecidedMs), r.Winners,
		r.Holds, ms(r.HoldP99Ms), r.BytesPerEntry, fmt.Sprintf("%.0f MB", r.ResidentMB), r.Verified, ms(r.VerifyMs))
}

func benchBallot(ctx context.Context, out *console.Console, f ballotFlags) (err error) {
	resources.Read().LimitHeap(slog.Default())
	resources.ReduceGCFrequency()
	if f.dir, err = os.MkdirTemp(f.dir, "holdfast-bench-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(f.dir)) }()
	tries := 1
	if f.entryTime == 0 {
		tries = ballotTries
		if f.entryTime, err = f.predictEntryTime(ctx, out); err != nil {
			return fmt.Errorf("the trial: %w", err)
		}
	}
	var run *ballotRun
	err = retryWithMoreTime(tries, f.entryTime, func(entryTime time.Duration) error {
		run = &ballotRun{ballotFlags: f, out: out}
		run.entryTime = entryTime
		run.report = ballotReport{Entries: f.entries, Seats: f.seats, Cores: runtime.NumCPU()}
		return run.onCluster(ctx, fmt.Sprint("ballot-", entryTime.Milliseconds()), run.measure)
	})
	if err != nil {
		return err
	}
	return out.PrintCheck(run.report, run.report.Problem == "", "%s", run.report.Problem)
}

// retryWithMoreTime runs a ballot, and doubles its entry time while it closes too soon. A trial cannot predict what else
// the machine will do.
func retryWithMoreTime(tries int, entryTime time.Duration, run func(time.Duration) error) (err error) {
	for range tries {
		if err = run(entryTime); !errors.Is(err, holdfast.BallotNotOpen) {
			break
		}
		entryTime *= 2
	}
	return err
}

// predictEntryTime fills a small ballot. It has a cluster of its own, so that it leaves nothing in the measured heaps.
func (f ballotFlags) predictEntryTime(ctx context.Context, out *console.Console) (time.Duration, error) {
	trial := &ballotRun{ballotFlags: f, out: out}
	trial.entries = min(f.entries, trialEntries)
	trial.entryTime = time.Hour
	out.Progress("a trial with %d entries", trial.entries)
	if err := trial.onCluster(ctx, "trial", trial.fill); err != nil {
		return 0, err
	}
	predicted := time.Duration(float64(f.entries) / trial.report.EntriesPerSecond * float64(time.Second))
	return entryTimeFactor*predicted + entryTimeExtra, nil
}

// stadiumSpec returns a stadium with four prices, of which a fifth is standing room. Each row has an aisle, and the last
// row of every fourth section has wheelchair spaces. Buyers leave no single seats.
func stadiumSpec(seats int) (eventspec.Spec, error) {
	const (
		rowSeats    = 28
		sectionRows = 25
		plainRow    = `seats: "1-14 | 15-28"`
		spaces      = `, wheelchair: "1, 5, 9, 15, 19, 23", companion: "2-4, 6-8, 10-12, 16-18, 20-22, 24-26"`
	)
	var text strings.Builder
	text.WriteString(`name: stadium
title: The final
currency: eur
rules: {seats_per_hold: 6, seats_per_buyer: 8, no_orphans: true}
tiers: [{name: A, price: "189.00"}, {name: B, price: "129.00"}, {name: C, price: "89.00"}, {name: D, price: "49.00"}]
sections:
`)
	rows := seats * 4 / 5 / rowSeats
	sections := (rows + sectionRows - 1) / sectionRows
	for i := range sections {
		count := min(rows-i*sectionRows, sectionRows)
		tier := 'A' + i*3/sections
		fmt.Fprintf(&text, "  - name: S%d\n    tier: %c\n    rows:\n", i+1, tier)
		for row := 1; row <= count; row++ {
			rowTier := tier
			if row > sectionRows*2/3 { // the back rows are cheaper
				rowTier++
			}
			extra := ""
			if row == count && i%4 == 0 {
				extra = spaces
			}
			fmt.Fprintf(&text, "      - {row: \"%d\", tier: %c, %s%s}\n", row, rowTier, plainRow, extra)
		}
	}
	fmt.Fprintf(&text, "  - {name: Pitch, tier: C, capacity: %d}\n", seats-rows*rowSeats)
	file, err := eventfile.Parse("stadium.yaml", []byte(text.String()))
	return file.Spec, err
}
