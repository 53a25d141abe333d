package storage

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// slowLog takes a millisecond to remove entries.
type slowLog struct {
	disk.RaftStore
	last uint64
}

func (l slowLog) LastIndex() (uint64, error) { return l.last, nil }
func (l slowLog) DeleteRange(_, _ uint64) error {
	time.Sleep(time.Millisecond)
	return nil
}

func TestTruncatingTheHeadIsThrottled(t *testing.T) {
	const steps = 10
	for _, c := range []struct {
		name      string
		unhurried bool
		last      uint64 // last index of the log
		took      time.Duration
	}{
		{"head, without a time limit", true, 10_000, steps * (1 + 3) * time.Millisecond},
		{"head, with little time", false, 10_000, steps * time.Millisecond},
		{"tail, for which Raft waits", true, steps * deleteStepEntries, steps * time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &logStore{
					inner:          slowLog{last: c.last},
					failStop:       &disk.FailStop{},
					shouldThrottle: func() bool { return c.unhurried },
				}
				began := time.Now()
				if err := s.DeleteRange(1, steps*deleteStepEntries); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took != c.took {
					t.Errorf("the truncation took %v, want %v", took, c.took)
				}
			})
		})
	}
}
