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

// Interval is the start and end time of an append.
type Interval struct{ Began, Ended time.Time }

func (s Interval) Took() time.Duration { return s.Ended.Sub(s.Began) }

// watchdog times the appends to one log, which run one at a time.
type watchdog struct {
	AppendWatchdog

	mu    sync.Mutex
	began time.Time // start of the append in progress; zero if there is none
	last  Interval  // the last finished append
}

// watch calls write, which appends to the log, and calls OnStall if it exceeds the timeout.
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
	w.last, w.began = Interval{w.began, time.Now()}, time.Time{}
	return w.last.Took()
}

// latest returns the last append, or the running one if it has already taken longer.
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
