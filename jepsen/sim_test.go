//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"
)

// TestMain lets the test binary act as a simulation worker or a crashfs server, because the tests start it as a child
// process in those roles.
func TestMain(m *testing.M) {
	runSimWorkerProcess(os.Args)
	runCrashfsProcess(os.Args)
	os.Exit(m.Run())
}

func TestSimCommand(t *testing.T) {
	var out bytes.Buffer
	code := run(
		t.Context(),
		[]string{
			"sim",
			"--seeds",
			"3",
			"--seed",
			"5",
			"--length",
			"15s",
			"--plan",
			"lan",
			"--workers",
			"2",
			"--dir",
			t.TempDir(),
			"-o",
			"json",
		},
		&out,
		testLog{t},
	)
	var got simResult
	if err := json.Unmarshal(out.Bytes(), &got); err != nil || code != exitOK {
		t.Fatalf("exit %d, want %v: %v: %s", code, exitOK, err, out.String())
	}
	if got.Seeds != 3 || got.VirtualHours < 0.0125 || got.VirtualHours > 0.0126 || got.Faults == 0 ||
		got.LeaderChanges == 0 ||
		got.Operations == 0 ||
		got.CommitsPerVirtualSecond <= 0 ||
		got.Violations != 0 ||
		len(got.Failing) != 0 {
		t.Errorf("sim says %+v", got)
	}
}
