package fsm_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"sync"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/internal/testkit/frozenlog"
)

// This file saves the logs of tests, from which package frozenlog picks those that it freezes for a release. They have the
// commands that the reference model lacks, such as those of seasons, vouchers and imports.

func init() {
	flag.Func("save-logs", "write the log entries of each test into this folder", func(dir string) error {
		fsm.SaveLog = (&logFolder{dir: dir, runs: map[string]int{}}).save
		return nil
	})
}

type logFolder struct {
	dir  string
	mu   sync.Mutex
	runs map[string]int // how many each test has saved
}

func (f *logFolder) save(t testing.TB, cfg fsm.Config, entries [][]byte) {
	limits, err := json.Marshal(cfg.Limits)
	if err != nil {
		t.Fatal(err)
	}
	log := &frozenlog.Log{Shard: uint32(cfg.Shard), Limits: limits}
	for i, entry := range entries {
		log.Entries = append(log.Entries, &frozenlog.Entry{Index: uint64(i + 1), Data: entry})
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.runs[t.Name()]++
	run := frozenlog.Run{Name: fmt.Sprintf("fsm/%s/run=%d", t.Name(), f.runs[t.Name()]), Logs: []*frozenlog.Log{log}}
	if err := run.Write(f.dir); err != nil {
		t.Error(err)
	}
}
