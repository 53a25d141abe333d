package pace

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestShareOfTime(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		computations             int
		work, limit, least, most time.Duration
	}{
		"short":      {1, 15 * ms, 0, 15 * ms, 15 * ms},
		"long":       {1, 1000 * ms, 0, 3000 * ms, 4000 * ms},
		"limited":    {1, 1000 * ms, 500 * ms, 1300 * ms, 1500 * ms},
		"concurrent": {4, 1000 * ms, 0, 8000 * ms, 16000 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			var all sync.WaitGroup
			began := time.Now()
			for range c.computations {
				all.Go(func() {
					p := Pacer{Limit: c.limit}
					for range c.work / (ms / 10) {
						time.Sleep(ms / 10)
						p.Step()
					}
				})
			}
			all.Wait()
			if took := time.Since(began); took < c.least || took > c.most {
				t.Errorf("%s: took %v, want %v to %v", name, took, c.least, c.most)
			}
		})
	}
}
