//go:build linux

// Command peers compares holdfast with what an engineer would otherwise build on: PostgreSQL and Redis. Both sides of a
// comparison run in turn on this machine, under the same load, and sync to disk before they answer.
//
//	.ci/peers                      all comparisons, in about five minutes
//	.ci/peers -pairs 1 orders-32   one of them, once
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
	"text/tabwriter"
	"time"
)

// settings are the same for all runs.
type settings struct {
	holdfast string // the program's path
	duration time.Duration
}

// figures are the result of one run.
type figures struct {
	perSecond float64 // orders or claims
	holdP99Ms float64
}

// A side measures one system once.
type side func(context.Context, settings) (figures, error)

type comparison struct {
	name, peer   string
	ours, theirs side
}

var comparisons = []comparison{
	{"orders-32", "a minimal shop on PostgreSQL", ourOrders(32), shopOrders(32)},
	{"orders-128", "a minimal shop on PostgreSQL", ourOrders(128), shopOrders(128)},
	{"batches", "PostgreSQL", ourClaims(16, 100), storeClaims(newPostgres, 16, 100)},
	{"singles", "one Redis", ourClaims(256, 1), storeClaims(newRedis, 256, 1)},
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

func run() error {
	runtime.LockOSThread() // servers are killed when the thread that started them ends
	var s settings
	flag.StringVar(&s.holdfast, "holdfast", "holdfast", "the program to measure")
	flag.DurationVar(&s.duration, "duration", 6*time.Second, "how long each run starts new work")
	pairs := flag.Int("pairs", 3, "runs of each side; the pair with the median ratio is reported")
	flag.Parse()
	if *pairs < 1 || s.duration <= 0 {
		return errors.New("-pairs and -duration must be positive")
	}
	chosen, err := choose(flag.Args())
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var results []result
	for _, c := range chosen {
		r, err := c.measure(ctx, s, *pairs)
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		results = append(results, r)
	}
	return printTable(os.Stdout, results)
}

// choose returns the named comparisons, or all of them.
func choose(names []string) (chosen []comparison, err error) {
	if len(names) == 0 {
		return comparisons, nil
	}
	var known []string
	for _, c := range comparisons {
		known = append(known, c.name)
	}
	for _, name := range names {
		at := slices.Index(known, name)
		if at < 0 {
			return nil, fmt.Errorf("there is no comparison %q; choose from %v", name, known)
		}
		chosen = append(chosen, comparisons[at])
	}
	return chosen, nil
}

// A pair is one run of each side.
type pair struct{ ours, theirs figures }

func (p pair) ratio() float64 { return p.ours.perSecond / p.theirs.perSecond }

type result struct {
	comparison
	pairs []pair // by ratio
}

// measure alternates between the sides, so that a slow minute of the machine hits both.
func (c comparison) measure(ctx context.Context, s settings, pairs int) (r result, err error) {
	r.comparison = c
	for n := range pairs {
		fmt.Fprintf(os.Stderr, "%s, pair %d of %d\n", c.name, n+1, pairs)
		var p pair
		if p.ours, err = c.ours(ctx, s); err != nil {
			return r, fmt.Errorf("holdfast: %w", err)
		}
		if p.theirs, err = c.theirs(ctx, s); err != nil {
			return r, fmt.Errorf("%s: %w", c.peer, err)
		}
		r.pairs = append(r.pairs, p)
	}
	slices.SortFunc(r.pairs, func(a, b pair) int { return cmp.Compare(a.ratio(), b.ratio()) })
	return r, nil
}

func printTable(w io.Writer, results []result) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	// A failed write shows in Flush.
	_, _ = fmt.Fprintln(table, "COMPARISON\tRATIO\tRANGE\tHOLDFAST/S\tHOLD P99\tPEER/S\tHOLD P99\tPEER")
	for _, r := range results {
		median := r.pairs[len(r.pairs)/2]
		_, _ = fmt.Fprintf(table, "%s\t%.2f\t%.2f to %.2f\t%.0f\t%.0f ms\t%.0f\t%.0f ms\t%s\n", r.name,
			median.ratio(), r.pairs[0].ratio(), r.pairs[len(r.pairs)-1].ratio(),
			median.ours.perSecond, median.ours.holdP99Ms, median.theirs.perSecond, median.theirs.holdP99Ms, r.peer)
	}
	return table.Flush()
}
