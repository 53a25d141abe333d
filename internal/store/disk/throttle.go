package disk

import (
	"io"
	"time"
)

// A throttle limits background work, such as writing a snapshot or truncating the log, to a fraction of the CPU and
// disk time. After each chunk of work it sleeps for a multiple of the time that the chunk took, so the pauses are
// longer on a slow disk.
type throttle struct {
	enabled func() bool // returns false to skip the pauses, such as when a caller is waiting for the work
	resumed time.Time   // when the last pause ended
}

const (
	pauseFactor = 3 // pause length as a multiple of the chunk's duration; leaves 3/4 of the time for other work
	pauseMax    = 50 * time.Millisecond

	// throttleBytes is how much a throttled writer writes between pauses. That takes a few hundred microseconds.
	throttleBytes = 256 << 10
)

// NewThrottle returns a throttle that slows down background work, but only while enabled() is true.
func NewThrottle(enabled func() bool) *throttle {
	return &throttle{enabled: enabled, resumed: time.Now()}
}

// Pause sleeps in proportion to the time since the previous pause, if throttling is enabled. Call it after each chunk
// of work.
func (p *throttle) Pause() {
	if p.enabled() {
		time.Sleep(min(pauseFactor*time.Since(p.resumed), pauseMax))
	}
	p.resumed = time.Now()
}

// NewThrottledWriter wraps w. While enabled() is true, the writer pauses each time it has written throttleBytes.
func NewThrottledWriter(w io.Writer, enabled func() bool) io.Writer {
	return &throttledWriter{to: w, throttle: NewThrottle(enabled)}
}

type throttledWriter struct {
	to       io.Writer
	throttle *throttle
	written  int
}

func (w *throttledWriter) Write(b []byte) (int, error) {
	n, err := w.to.Write(b)
	w.written += n
	if err == nil && w.written >= throttleBytes {
		w.written = 0
		w.throttle.Pause()
	}
	return n, err
}
