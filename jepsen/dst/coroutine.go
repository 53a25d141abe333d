package dst

import (
	"iter"
	"math/rand/v2"
	"slices"
	"time"
)

// coroutine runs a function that can block on an answer or on virtual time. Only one coroutine runs at a time, until it
// calls park. Switching uses iter.Pull, so the Go scheduler cannot affect the order.
type coroutine struct {
	w        *simulation
	random   *rand.Rand    // source of all the coroutine's randomness
	deadline time.Duration // deadline for its requests, or 0 for none
	resume   func() (struct{}, bool)
	stop     func()
	yield    func(struct{}) bool
	parked   uint64 // incremented on each resume, which invalidates the callbacks that waker returned earlier
	running  bool
	finished bool
	ended    func() // called when the function has ended for any reason
}

// killed is the value of the panic that ends a coroutine when its process dies.
type killed struct{}

// spawn starts a coroutine at the current time.
func (w *simulation) spawn(random *rand.Rand, body func(f *coroutine)) *coroutine {
	f := &coroutine{w: w, random: random}
	f.resume, f.stop = iter.Pull(func(yield func(struct{}) bool) {
		f.yield = yield
		defer func() {
			f.finished = true
			if r := recover(); r != nil && r != (killed{}) {
				w.onPanic(r)
			}
			if f.ended != nil {
				f.ended()
			}
		}()
		body(f)
	})
	if w.coroutines = append(w.coroutines, f); len(w.coroutines) > 64 {
		w.coroutines = slices.DeleteFunc(w.coroutines, func(f *coroutine) bool { return f.finished })
	}
	w.after(0, f.waker())
	return f
}

// waker returns a callback that resumes the coroutine after its next call to park. The callback does nothing if the
// coroutine has already been resumed.
func (f *coroutine) waker() func() {
	token := f.parked
	return func() {
		if f.finished || f.running || f.parked != token {
			return
		}
		f.parked++
		f.running = true
		f.resume()
		f.running = false
	}
}

// park suspends the coroutine until a callback returned by waker resumes it.
func (f *coroutine) park() {
	if f.running = false; !f.yield(struct{}{}) {
		panic(killed{})
	}
}

func (f *coroutine) sleep(d time.Duration) {
	f.w.after(d, f.waker())
	f.park()
}

// kill ends a suspended coroutine, to simulate a crash of its process. It does nothing to the running coroutine, which
// must call die instead.
func (f *coroutine) kill() {
	if f.finished || f.running {
		return
	}
	f.parked++
	f.stop()
	// A coroutine that never started has not run its deferred cleanup, so do the cleanup here.
	if !f.finished {
		f.finished = true
		if f.ended != nil {
			f.ended()
		}
	}
}

func (f *coroutine) randomDuration(d time.Duration) time.Duration {
	return time.Duration(f.random.Int64N(int64(d)))
}

// die ends the running coroutine.
func (f *coroutine) die() { panic(killed{}) }
