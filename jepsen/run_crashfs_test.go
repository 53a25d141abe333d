//go:build e2e && linux

package main

import (
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// TestMissingSyncsAreDetected runs real processes on disks that only pretend to sync the log, and cuts their power.
// Acknowledged sales are lost, and the checks must report that. The test stores the log in bbolt, because with raft-wal
// the nodes would notice the loss themselves and refuse to start.
func TestMissingSyncsAreDetected(t *testing.T) {
	soak.Only(t)
	if err := crashfs.CheckSupported(); err != nil {
		t.Skipf("needs real processes and a crashfs file system: %v", err)
	}
	o := runOptions{
		duration:        5 * time.Second,
		roundLength:     5 * time.Second,
		nemeses:         "power-cut-all",
		workloads:       "seats",
		seed:            3,
		members:         3,
		network:         "loopback",
		disk:            "crashfs-nosync",
		dir:             t.TempDir(),
		snapshotEntries: 2000,
		intensity:       0.3,
		logStore:        "bolt",
	}
	r, err := newRunner(o, slog.New(slog.NewTextHandler(io.Discard, nil)))
	if err != nil {
		t.Fatal(err)
	}
	result, err := r.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(result.Nemeses) == 0 {
		t.Skipf("not available here: %+v", result.NotRun)
	}
	if !r.failedChecks["durable"] {
		t.Errorf("%d violations, none of them for a lost acknowledged sale: %v",
			result.Violations, result.FirstViolations)
	}
}
