package server

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/brand"
)

func TestAPostersColourIsFoundOnceAndPagesWaitOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var colours posterColours
		var attempts atomic.Int32
		red := brand.Colour{200, 0, 0}
		// rush asks for a poster many times at once. An attempt takes some time, and ends with err.
		rush := func(hash byte, takes time.Duration, err error, want *brand.Colour, wantWait time.Duration, wantAttempts int32) {
			t.Helper()
			attempts.Store(0)
			start := time.Now()
			var visitors sync.WaitGroup
			for range 50 {
				visitors.Go(func() {
					got := colours.await([32]byte{hash}, func(context.Context) (brand.Colour, error) {
						attempts.Add(1)
						time.Sleep(takes)
						return red, err
					})
					if (got == nil) != (want == nil) || got != nil && *got != *want {
						t.Errorf("poster %d has the colour %v, want %v", hash, got, want)
					}
				})
			}
			visitors.Wait()
			waited := time.Since(start)
			time.Sleep(takes)
			synctest.Wait()
			if waited != wantWait || attempts.Load() != wantAttempts {
				t.Errorf("poster %d: %d attempts and a wait of %s, want %d and %s", hash, attempts.Load(), waited, wantAttempts, wantWait)
			}
		}
		const quick = 40 * time.Millisecond
		rush(1, quick, nil, &red, quick, 1)
		time.Sleep(time.Hour)
		rush(1, quick, nil, &red, 0, 0)

		rush(2, 3*time.Second, nil, nil, posterWait, 1)
		rush(2, quick, nil, &red, 0, 0)

		rush(3, quick, errors.New("no answer"), nil, quick, 1)
		rush(3, quick, nil, nil, 0, 0)
		time.Sleep(posterRetry)
		rush(3, quick, nil, nil, 0, 1)
		rush(3, quick, nil, &red, 0, 0)
	})
}
