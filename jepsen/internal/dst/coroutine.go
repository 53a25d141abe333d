package dst

import (
	"iter"
	"math/rand/v2"
	"slices"
	"time"
)

// A coroutine runs a function that can wait for an answer or for virtual time to pass. Only one coroutine runs at a
// time, until it calls park. Switching between coroutines uses iter.Pull, so the Go scheduler cannot affect their
// order.
type coroutine struct {
	sim        *simulation
	random     *rand.Rand    // source of all the coroutine's randomness
	deadline   time.Duration // deadline for its requests, or 0 for none
	resume     func() (struct{}, bool)
	stop       func()
	yield      func(struct{}) bool
	generation uint64 // incremented on each resume, which invalidates the callbacks that waker returned earlier
	running    bool
	finished   bool
	onEnd      func() // called when the function has ended for any reason
}

// killed is the value of the panic that ends a coroutine when its process dies.
type killed struct{}

// spawn starts a coroutine at the current time.
func (sim *simulation) spawn(random *rand.Rand, body func(co *coroutine)) *coroutine {
	co := &coroutine{sim: sim, random: random}
	co.resume, co.stop = iter.Pull(func(yield func(struct{}) bool) {
		co.yield = yield
		defer func() {
			co.finished = true
			if r := recover(); r != nil && r != (killed{}) {
				sim.onPanic(r)
			}
			if co.onEnd != nil {
				co.onEnd()
			}
		}()
		body(co)
	})
	if sim.coroutines = append(sim.coroutines, co); len(sim.coroutines) > 64 {
		sim.coroutines = slices.DeleteFunc(sim.coroutines, func(co *coroutine) bool { return co.finished })
	}
	sim.after(0, co.waker())
	return co
}

// waker returns a callback that resumes the coroutine from its next suspension (park). The callback does nothing if the
// coroutine has already been resumed.
func (co *coroutine) waker() func() {
	token := co.generation
	return func() {
		if co.finished || co.running || co.generation != token {
			return
		}
		co.generation++
		co.running = true
		co.resume()
		co.running = false
	}
}

// park suspends the coroutine until a callback returned by waker resumes it.
func (co *coroutine) park() {
	if co.running = false; !co.yield(struct{}{}) {
		panic(killed{})
	}
}

func (co *coroutine) sleep(d time.Duration) {
	co.sim.after(d, co.waker())
	co.park()
}

// kill ends a suspended coroutine, to simulate a crash of its process. It has no effect on the coroutine that is
// currently running; that one must call die instead.
func (co *coroutine) kill() {
	if co.finished || co.running {
		return
	}
	co.generation++
	co.stop()
	// A coroutine that never started has not run its deferred cleanup, so do the cleanup here.
	if !co.finished {
		co.finished = true
		if co.onEnd != nil {
			co.onEnd()
		}
	}
}

func (co *coroutine) randomDuration(d time.Duration) time.Duration {
	return time.Duration(co.random.Int64N(int64(d)))
}

// die ends the running coroutine.
func (co *coroutine) die() { panic(killed{}) }
