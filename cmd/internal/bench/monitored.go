package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	mathrand "math/rand/v2"
	"net/http"

	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the extra load that "bench claims --monitored" puts on the cluster: watching changes and recording
// traces.

// watch follows an event's changes until ctx ends. Like a frontend, it restarts the stream if it has fallen too far
// behind.
func (b *claimsLoad) watch(ctx context.Context, event holdfast.EventRef) {
	for ctx.Err() == nil {
		for _, err := range b.client.Watch(ctx, event, 0) {
			if err != nil && !errors.Is(err, holdfast.Compacted) && ctx.Err() == nil {
				b.mu.Lock()
				defer b.mu.Unlock()
				b.err = err
				return
			}
		}
	}
}

// maybeTrace returns the context for a call. With --monitored, 1% of calls are traced, which is also a frontend's
// default.
func (b *claimsLoad) maybeTrace(ctx context.Context) context.Context {
	if !b.monitored || mathrand.IntN(100) != 0 {
		return ctx
	}
	parent := trace.SpanContextConfig{TraceFlags: trace.FlagsSampled, SpanID: trace.SpanID{1}}
	rand.Read(parent.TraceID[:])
	return trace.ContextWithSpanContext(ctx, trace.NewSpanContext(parent))
}

// discardSpans is a fake trace collector that ignores what it receives.
func discardSpans(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }
