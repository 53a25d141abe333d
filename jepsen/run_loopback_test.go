//go:build e2e && linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// TestRunOnLoopback is a short run of the fault harness that needs no root privileges. It kills and pauses real
// processes under load, and applies the same checks as a long run.
func TestRunOnLoopback(t *testing.T) {
	soak.Only(t) // .ci/run has such a run too
	dir := t.TempDir()
	var out bytes.Buffer
	code := run(
		context.Background(),
		[]string{
			"run", "--duration", "9s", "--nemesis", "kill-leader,kill-all,pause-leader,isolate-leader,reset-clients",
			"--workload", "seats,expiry,limits,watch", "--network", "loopback", "--seed", "1", "--intensity", "0.3",
			"--keep", "--dir", dir, "-o", "json",
		},
		&out,
		testLog{t},
	)
	var got runResult
	if err := json.Unmarshal(out.Bytes(), &got); err != nil || code != exitOK {
		t.Fatalf("exit %d, want %v: %v: %s", code, exitOK, err, out.String())
	}
	if got.Histories != 4 || got.Operations < 1000 || len(got.Nemeses) < 3 || got.Violations != 0 {
		t.Errorf("the run says %+v; want got.Histories = 4, got.Operations >= 1000, len(got.Nemeses) >= 3, got.Violations = 0",
			got)
	}
	if got.Commands["hold"] < 100 || !slices.Contains(got.NeverSent, "migrate_event") {
		t.Errorf("the logs have %v, and lack %v", got.Commands, got.NeverSent)
	}
	again := "run --duration 9s --round 30s --nemesis kill-leader,kill-all,pause-leader,isolate-leader,reset-clients" +
		" --workload seats,expiry,limits,watch --intensity 0.3 --snapshot-entries 2000 --nodes 3 --shards 2 --network loopback --disk auto --seed 1"
	if !strings.HasSuffix(got.Command, again) {
		t.Errorf("the command is %s, want %s", got.Command, again)
	}
	checkAgain(t, dir)
}

// checkAgain runs "jepsen check" on the saved histories, which must pass. It then removes an acknowledged order from
// one history, which must make the check fail.
func checkAgain(t *testing.T, dir string) {
	files, _ := filepath.Glob(filepath.Join(dir, "*"+history.Suffix))
	var out bytes.Buffer
	code := run(t.Context(), append([]string{"check", "-o", "json"}, files...), &out, testLog{t})
	if len(files) != 4 ||
		code != exitOK {
		t.Fatalf("check of %d histories: exit %d: %s; want len(files) = 4, code = %v",
			len(files), code, out.String(), exitOK)
	}
	seats, _ := filepath.Glob(filepath.Join(dir, "seats*"))
	h, err := history.Load(seats[0])
	if err != nil {
		t.Fatal(err)
	}
	h.Final.Orders = h.Final.Orders[1:]
	lie := filepath.Join(dir, "lie"+history.Suffix)
	if err := h.Save(lie); err != nil {
		t.Fatal(err)
	}
	if code := run(t.Context(), []string{"check", lie}, &out, testLog{t}); code != exitViolations {
		t.Errorf("a history with a lost sale: exit %d, want %v", code, exitViolations)
	}
}
