package readscope

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Each case reads ahead for a second, and reads the same key during that second and after it.
func TestWhatIsShared(t *testing.T) {
	failure := errors.New("no leader")
	for name, c := range map[string]struct {
		ahead         func(cancel func()) error
		during, after error
		wantReads     int32 // without the first
	}{
		"an answer": {ahead: func(func()) error { return nil }},
		"an error":  {ahead: func(func()) error { return failure }, during: failure, wantReads: 1},
		"a panic":   {ahead: func(func()) error { panic("a bug") }, wantReads: 2},
		"a cancelled read": {wantReads: 2, ahead: func(cancel func()) error {
			cancel()
			return failure
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, end := Begin(t.Context())
			defer end()
			impatient, cancel := context.WithCancel(ctx)
			defer cancel()
			Ahead(ctx, func() {
				_, _ = Once(impatient, "key", func() (int, error) {
					time.Sleep(time.Second)
					return 1, c.ahead(cancel)
				})
			})
			synctest.Wait()
			var reads atomic.Int32
			read := func() (int, error) {
				reads.Add(1)
				return 1, nil
			}
			_, during := Once(ctx, "key", read)
			_, after := Once(ctx, "key", read)
			if during != c.during || after != c.after || reads.Load() != c.wantReads {
				t.Errorf("%s: got %v and %v with %d reads, want %v and %v with %d", name, during, after, reads.Load(), c.during, c.after, c.wantReads)
			}
		})
	}
}

func TestNothingIsReadAheadWithoutAScope(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		Ahead(t.Context(), func() { t.Error("it has read") })
		synctest.Wait()
	})
}
