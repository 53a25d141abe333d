package fsm

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file keeps the log that a test has applied, for savelogs_test.go.

// SaveLog gets the entries of each test's shard when the test ends. It is nil without the flag -save-logs. Package
// frozenlog imports this one, so only a test outside of it can write them.
var SaveLog func(t testing.TB, cfg Config, entries [][]byte)

// keptBytesMax leaves out the logs of tests about large numbers.
const keptBytesMax = 32 << 10

func (s *shard) keepEntry(entry []byte) {
	if SaveLog == nil {
		return
	}
	if s.index == 1 {
		s.Cleanup(s.saveLog)
	}
	s.entries = append(s.entries, slices.Clone(entry))
}

// saveLog saves the log if a replay of it gives the test's state. Some tests change the state in other ways too.
func (s *shard) saveLog() {
	if s.Failed() || uint64(len(s.entries)) != s.m.Index() || len(slices.Concat(s.entries...)) > keptBytesMax {
		return
	}
	cfg := Config{Shard: s.m.shard, Limits: s.m.state.limits}
	replayed := New(cfg)
	for i, entry := range s.entries {
		replayed.Apply(uint64(i+1), entry, &command.Output{})
	}
	got := replayed.StateView()
	defer got.Release()
	want := s.m.StateView()
	defer want.Release()
	if got.Digest() == want.Digest() {
		SaveLog(s, cfg, s.entries)
	}
}
