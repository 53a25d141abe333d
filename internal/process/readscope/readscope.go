// Package readscope lets the reads for one page share their answers. Every shared read began after the page was requested, so
// it is as current as a read of its own would have been: it shows every change that was acknowledged before the request.
package readscope

import (
	"context"
	"sync"
	"time"
)

// sharesFor is how long a scope shares reads. A request that takes longer, such as a download, then reads for itself, and keeps no
// more answers in memory.
const sharesFor = 2 * time.Second

type contextKey struct{}

// scope has the reads of one request. It is safe for concurrent use.
type scope struct {
	until time.Time
	ahead sync.WaitGroup

	mu    sync.Mutex
	reads map[any]*sharedRead
}

type sharedRead struct {
	done      chan struct{} // closed when the other fields are set
	answer    any
	err       error
	hasResult bool // false if the read has panicked, or its caller has given up
}

// Begin returns a context with a new scope. The caller must call end, which cancels the context and waits for Ahead.
func Begin(parent context.Context) (_ context.Context, end func()) {
	s := &scope{until: time.Now().Add(sharesFor), reads: map[any]*sharedRead{}}
	ctx, cancel := context.WithCancel(context.WithValue(parent, contextKey{}, s))
	return ctx, func() {
		cancel()
		s.ahead.Wait()
	}
}

func scopeOf(ctx context.Context) *scope {
	s, _ := ctx.Value(contextKey{}).(*scope)
	if s == nil || time.Now().After(s.until) {
		return nil
	}
	return s
}

// Shares reports whether ctx has a scope that still shares reads.
func Shares(ctx context.Context) bool { return scopeOf(ctx) != nil }

// Ahead calls read in the background if ctx has a scope, and otherwise does nothing. read should make reads that the request will
// repeat later, and must do nothing else.
func Ahead(ctx context.Context, read func()) {
	if s := scopeOf(ctx); s != nil {
		s.ahead.Go(func() {
			defer func() { _ = recover() }() // the request repeats the read, and then reports the panic
			read()
		})
	}
}

// Once returns the result of read, or the answer of an earlier call with an equal key in the scope of ctx. key must be comparable.
// Only concurrent calls share an error. Callers must not modify the answer.
func Once[T any](ctx context.Context, key any, read func() (T, error)) (T, error) {
	s := scopeOf(ctx)
	if s == nil {
		return read()
	}
	answer, err := s.once(ctx, key, func() (any, error) { return read() })
	typed, _ := answer.(T)
	return typed, err
}

func (s *scope) once(ctx context.Context, key any, read func() (any, error)) (any, error) {
	s.mu.Lock()
	r, isShared := s.reads[key]
	if !isShared {
		r = &sharedRead{done: make(chan struct{})}
		s.reads[key] = r
	}
	s.mu.Unlock()
	if !isShared {
		defer s.finish(key, r)
		r.answer, r.err = read()
		r.hasResult = r.err == nil || ctx.Err() == nil
		return r.answer, r.err
	}
	select {
	case <-r.done:
		if r.hasResult {
			return r.answer, r.err
		}
	case <-ctx.Done():
	}
	return read()
}

func (s *scope) finish(key any, r *sharedRead) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if hasFailed := r.err != nil || !r.hasResult; hasFailed && s.reads[key] == r {
		delete(s.reads, key)
	}
	close(r.done)
}

// Forget makes the reads in the scope of ctx ask again. Call it after a change.
func Forget(ctx context.Context) {
	if s := scopeOf(ctx); s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		clear(s.reads)
	}
}
