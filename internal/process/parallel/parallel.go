// Package parallel runs independent requests at the same time, so that together they take one round trip.
package parallel

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// callsMax limits the calls of one Each that run at the same time. It is more than a page of events.
const callsMax = 64

// Do calls all functions concurrently, as Each does.
func Do(calls ...func() error) error {
	return Each(len(calls), func(i int) error { return calls[i]() })
}

// Each calls f concurrently for 0 to n-1, and returns when all calls have. The result is the error with the lowest index, as in a
// loop. After an error it may leave out calls with higher indexes. A panic is raised again in the caller, so that an HTTP server
// can recover from it.
func Each(n int, f func(i int) error) error {
	errs := make([]error, n)
	var next atomic.Int64
	var failed atomic.Bool
	var panicked atomic.Pointer[string]
	work := func() {
		defer func() {
			if cause := recover(); cause != nil {
				panicked.Store(new(fmt.Sprintf("%v\n%s", cause, debug.Stack())))
			}
		}()
		for !failed.Load() {
			i := int(next.Add(1)) - 1
			if i >= n {
				return
			}
			if errs[i] = f(i); errs[i] != nil {
				failed.Store(true)
			}
		}
	}
	var others sync.WaitGroup
	for range min(n, callsMax) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
	if cause := panicked.Load(); cause != nil {
		panic(*cause)
	}
	return cmp.Or(errs...)
}
