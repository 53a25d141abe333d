package storage

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// While Raft is starting, a failed write of its term or vote must return the error. Once Raft is running, such a write
// must end the calling goroutine instead, because Raft would panic on the error.
func TestGoroutineEndsWhenVoteCannotBeSaved(t *testing.T) {
	l := &disk.FailStop{Fatal: func(error) {}}
	_ = l.Fail(errors.New("the disk has failed"))
	log := &logStore{failStop: l}
	opened := &atomic.Bool{}
	for what, do := range map[string]func() error{
		"the term": func() error {
			return failFastStableStore{&stableStore{log: log}, opened}.SetUint64([]byte("CurrentTerm"), 1)
		},
		"a vote": func() error { return failFastStableStore{&stableStore{log: log}, opened}.Set([]byte("x"), nil) },
	} {
		for _, runs := range []bool{false, true} {
			opened.Store(runs)
			answer := make(chan error, 1)
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				answer <- do()
			}()
			<-ended
			select {
			case err := <-answer:
				if runs || err == nil {
					t.Errorf("%s: running %v, and was answered %v", what, runs, err)
				}
			default:
				if !runs {
					t.Errorf("%s: the opening goroutine has ended", what)
				}
			}
		}
	}
}
