package conn

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/rpc"
)

// Every field of a server's error must reach the caller, whether the error is sent as a gRPC status or inside the
// response to a batch.
func TestErrorsKeepAllFieldsOverTheWire(t *testing.T) {
	for _, kind := range holdfast.Kinds() {
		said := &holdfast.Error{
			Kind:       kind,
			Message:    "why",
			Field:      "selections",
			Shard:      7,
			Leader:     "127.0.0.1:7",
			RetryAfter: 250 * time.Millisecond,
		}
		for way, heard := range map[string]*holdfast.Error{"status": ToError(rpc.Status(said)), "message": FailureError(rpc.BatchResult(nil, holdfast.LogPosition{}, nil, said).GetFailure())} {
			if *heard != *said {
				t.Errorf("as a %s %+v became %+v", way, said, heard)
			}
		}
	}
	for code, kind := range kindsByCode {
		if e := ToError(status.Error(code, "not ours")); e.Kind != kind {
			t.Errorf("%v is %s, want %s", code, e.Kind, kind)
		}
	}
	if e := ToError(status.Error(codes.DataLoss, "not ours")); e.Kind != holdfast.Internal {
		t.Errorf("a code without a rule is %s, want %v", e.Kind, holdfast.Internal)
	}
	if e := ToError(rpc.Status(context.DeadlineExceeded)); e.Kind != holdfast.Unavailable {
		t.Errorf("a deadline on the server is %s, want %v", e.Kind, holdfast.Unavailable)
	}
}

func TestCallQueueIsFIFO(t *testing.T) {
	var q callQueue
	next := 0
	want := 0
	for round := range 200 {
		for range round % 7 {
			q.push(&call{count: next})
			next++
		}
		for q.len() > round%5 {
			if k := q.pop(); k.count != want {
				t.Fatalf("got %d, want %d", k.count, want)
			}
			want++
		}
	}
}

func TestARefusedCertificateHasItsSubcode(t *testing.T) {
	refused := ToError(status.Error(codes.Unavailable, "connection error: remote error: tls: bad certificate"))
	if e := retry.NotSent(nil, refused); e.Subcode != holdfast.SubcodeTLS {
		t.Errorf("got %+v, want e.Subcode = %q", e, holdfast.SubcodeTLS)
	}
	if e := ToError(status.Error(codes.Unavailable, "connection refused")); e.Subcode != "" {
		t.Errorf("a dead node: %+v", e)
	}
}
