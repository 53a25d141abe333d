package storage

import (
	"sync"
	"time"
)

// AppendWatchdog reports appends to the log that take too long.
type AppendWatchdog struct {
	Timeout func() time.Duration     // how long an append may take
	OnStall func(stalled bool)       // called with true at the timeout, and with false when that append ends
	OnDone  func(took time.Duration) // called after each append
}

// Interval is the start and end time of one append to the Raft log.
type Interval struct{ Began, Ended time.Time }

func (s Interval) Took() time.Duration { return s.Ended.Sub(s.Began) }

// A watchdog measures how long each append to a Raft log takes. The appends run one at a time.
type watchdog struct {
	AppendWatchdog

	mu    sync.Mutex
	began time.Time // start of the append in progress; zero if there is none
	last  Interval  // the last finished append
}

// watch runs write, which appends to the log. If write takes longer than the timeout, watch calls OnStall.
func (w *watchdog) watch(write func() error) error {
	if w.Timeout == nil {
		return write()
	}
	w.begin()
	reported := make(chan struct{})
	alarm := time.AfterFunc(w.Timeout(), func() {
		defer close(reported)
		w.OnStall(true)
	})
	err := write()
	took := w.end()
	if !alarm.Stop() {
		<-reported // OnStall(true) must come first
		w.OnStall(false)
	}
	w.OnDone(took)
	return err
}

func (w *watchdog) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began = time.Now()
}

func (w *watchdog) end() (took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last = Interval{w.began, time.Now()}
	w.began = time.Time{}
	return w.last.Took()
}

// latest returns the start and end of the last completed log append. If the append in progress has already taken longer
// than that, it returns that append's interval so far.
func (w *watchdog) latest() Interval {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.began.IsZero() {
		if running := (Interval{w.began, time.Now()}); running.Took() > w.last.Took() {
			return running
		}
	}
	return w.last
}
