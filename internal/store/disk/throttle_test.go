package disk

import (
	"testing"
	"testing/synctest"
	"time"
)

// slowSink takes a millisecond for each write.
type slowSink struct{}

func (slowSink) Write(b []byte) (int, error) {
	time.Sleep(time.Millisecond)
	return len(b), nil
}

func TestThrottledWriterPausesUntilDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		closing := false
		w := NewThrottledWriter(slowSink{}, func() bool { return !closing })
		write := func() time.Duration {
			began := time.Now()
			for range 4 {
				if _, err := w.Write(make([]byte, throttleBytes/2)); err != nil {
					t.Fatal(err)
				}
			}
			return time.Since(began)
		}
		if took, want := write(), (4+2*2*pauseFactor)*time.Millisecond; took != want {
			t.Errorf("two chunks took %v, want %v", took, want)
		}
		closing = true
		if took, want := write(), 4*time.Millisecond; took != want {
			t.Errorf("two chunks took %v without throttling, want %v", took, want)
		}
	})
}
