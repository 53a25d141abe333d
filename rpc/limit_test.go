package rpc

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestPanicInHandlerFailsOnlyItsCall(t *testing.T) {
	s := bareServer()
	_, err := s.interceptUnary(t.Context(), nil, &grpc.UnaryServerInfo{FullMethod: "/x"},
		func(context.Context, any) (any, error) { panic("requested by the test") })
	if got := status.Code(err); got != codes.Internal {
		t.Errorf("a panic returned %v; got %v, want %v", err, got, codes.Internal)
	}
	err = s.interceptStream(nil, nil, &grpc.StreamServerInfo{FullMethod: "/x"}, func(any, grpc.ServerStream) error {
		panic("requested by the test")
	})
	if got := status.Code(err); got != codes.Internal {
		t.Errorf("a panic in a stream returned %v; got %v, want %v", err, got, codes.Internal)
	}
}

func TestEveryCallHasADeadline(t *testing.T) {
	s := bareServer()
	_, err := s.interceptUnary(context.Background(), nil, &grpc.UnaryServerInfo{},
		func(ctx context.Context, _ any) (any, error) {
			if _, ok := ctx.Deadline(); !ok {
				t.Error("a handler runs without a deadline")
			}
			return nil, nil
		})
	if err != nil {
		t.Error(err)
	}
}

func TestConnectionLimit(t *testing.T) {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := limitConns(tcp, 2, 1)
	defer l.Close()
	dial := func() net.Conn {
		t.Helper()
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	first := dial()
	defer first.Close()
	one, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	second := dial() // this connection exceeds the limit, so Accept must close it and keep waiting
	defer second.Close()
	accepted := make(chan net.Conn)
	go func() {
		c, err := l.Accept()
		if err != nil {
			t.Error(err)
		}
		accepted <- c
	}()
	if _, err := second.Read(make([]byte, 1)); err == nil {
		t.Error("a connection above the limit was served")
	}
	if err := one.Close(); err != nil {
		t.Fatal(err)
	}
	_ = one.Close() // closing twice must free only one connection slot
	third := dial()
	defer third.Close()
	if c := <-accepted; c == nil || c.RemoteAddr().String() != third.LocalAddr().String() {
		t.Error("a free place was not used")
	}
}

// bareServer returns a Server with only the fields that the interceptors need.
func bareServer() *Server {
	calls := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "calls"}, []string{"method", "code"})
	return &Server{log: slog.New(slog.DiscardHandler), calls: calls}
}

// floodingStream is a client that sends empty batches without end, and reads an answer only when the test takes it.
type floodingStream struct {
	grpc.ServerStream
	ctx     context.Context
	sent    atomic.Uint64
	answers chan *api.BatchResult
}

func (s *floodingStream) Context() context.Context { return s.ctx }

func (s *floodingStream) Recv() (*api.Batch, error) {
	return &api.Batch{Number: s.sent.Add(1)}, s.ctx.Err()
}

func (s *floodingStream) Send(r *api.BatchResult) error {
	select {
	case s.answers <- r:
	case <-s.ctx.Done():
	}
	return s.ctx.Err()
}

func TestUnansweredBatchesAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := bareServer()
		s.closing = t.Context()
		stream := &floodingStream{ctx: t.Context(), answers: make(chan *api.BatchResult)}
		go (&claims{Server: s}).Stream(stream)
		for answered := range uint64(2 * unansweredBatchesMax) {
			synctest.Wait()
			if read := stream.sent.Load(); read != answered+unansweredBatchesMax+1 { // the last one waits for room
				t.Fatalf("%d batches were read after %d answers", read, answered)
			}
			if got := (<-stream.answers).GetNumber(); got != answered+1 {
				t.Fatalf("answer %d is for batch %d", answered+1, got)
			}
		}
	})
}
