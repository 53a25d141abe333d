package rpc_test

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// wire replaces the network between a client and a node. It encodes and decodes each message, records which fields are
// set, and replies with the answers that the current test case provides.
type wire struct {
	client       *client.Client
	customRoutes bool // if true, the test case answers route requests instead of the built-in stub

	mu     sync.Mutex // guards the fields below
	answer func(proto.Message) ([]proto.Message, error)
	// fabricatedAnswer is true while a test case makes up the response instead of letting the server's code build it.
	// The fields of such a response do not count as tested.
	fabricatedAnswer bool
	seen             coverage // fields that were set in messages, in commands, and in the client's results
	traced           coverage // input fields that were shown to affect the resulting message
}

// shardsMax is the number of shards that the fake cluster reports.
const shardsMax = 40

func newWire(t *testing.T) *wire {
	w := &wire{seen: coverage{}, traced: coverage{}}
	c, err := client.New([]string{"n1"}, client.WithDialOptions(grpc.WithUnaryInterceptor(w.unary),
		grpc.WithStreamInterceptor(w.stream)))
	must(t, err)
	w.client = c
	t.Cleanup(func() { _ = c.Close() })
	return w
}

// carry acts as the server: it returns the responses to request q.
func (w *wire) carry(q proto.Message) ([]proto.Message, error) {
	if _, ok := q.(*api.RoutesRequest); ok && !w.customRoutes {
		routes := &api.RoutesResponse{Cluster: "cluster", Members: []*api.Member{{Id: "id", Name: "n1",
			ClientAddress: "n1"}}}
		for shard := range uint32(shardsMax + 1) {
			routes.Shards = append(routes.Shards, &api.Route{Shard: shard, LeaderAddress: "n1", Term: 1, ClockUs: 1})
		}
		return []proto.Message{routes}, nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fabricatedAnswer = false
	answers, err := w.answer(q)
	w.seen.note(reflect.ValueOf(q))
	for _, m := range answers {
		v := reflect.ValueOf(m)
		if !w.fabricatedAnswer {
			w.seen.note(v)
		} else {
			for i := range v.Elem().NumField() {
				if v.Elem().Type().Field(i).IsExported() {
					w.seen.note(v.Elem().Field(i))
				}
			}
		}
	}
	return answers, err
}

// The answers method sets the function that the fake server uses to answer later requests.
func (w *wire) answers(how func(proto.Message) ([]proto.Message, error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answer = how
}

// deliver copies a message by encoding and decoding it.
func deliver(to any, from proto.Message) error {
	b, err := proto.Marshal(from)
	if err != nil {
		return err
	}
	return proto.Unmarshal(b, to.(proto.Message))
}

func (w *wire) unary(_ context.Context, _ string, q, answer any, _ *grpc.ClientConn, _ grpc.UnaryInvoker,
	_ ...grpc.CallOption) error {
	answers, err := w.carry(q.(proto.Message))
	if err != nil {
		return err
	}
	return deliver(answer, answers[0])
}

func (w *wire) stream(ctx context.Context, desc *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ grpc.Streamer,
	_ ...grpc.CallOption) (grpc.ClientStream, error) {
	return &wireStream{ctx: ctx, w: w, answers: make(chan proto.Message, 16), single: !desc.ClientStreams}, nil
}

// wireStream is the fake gRPC stream that wire uses for streaming calls.
type wireStream struct {
	grpc.ClientStream
	ctx     context.Context
	w       *wire
	answers chan proto.Message
	single  bool // server-streaming call: it ends after the answers to its only request
}

func (s *wireStream) SendMsg(q any) error {
	answers, err := s.w.carry(q.(proto.Message))
	for _, a := range answers {
		s.answers <- a
	}
	return err
}

func (s *wireStream) RecvMsg(answer any) error {
	if s.single && len(s.answers) == 0 {
		return io.EOF
	}
	select {
	case a := <-s.answers:
		return deliver(answer, a)
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

func (s *wireStream) CloseSend() error { return nil }

// The reads helper tests one of the client's read methods on generated values of type F. For each value, serve builds
// the server's messages, ask calls the client method, and want returns the expected result.
func reads[F, A any](t *testing.T, w *wire, serve func(F) []proto.Message,
	ask func(context.Context, *client.Client, F) (A, error), want func(F) A) {
	t.Helper()
	for f, in := range rounds[F] {
		w.answers(func(proto.Message) ([]proto.Message, error) {
			w.fabricatedAnswer = hasMessage(reflect.TypeFor[F]())
			return serve(in), nil
		})
		got, err := ask(t.Context(), w.client, in)
		if err != nil {
			t.Errorf("%T: %v", got, err)
			return
		}
		w.checked(t, f, got, want(in))
		w.traced.trace(f, reflect.ValueOf(&in).Elem(), func() any { return []any{packed(serve(in)), want(in)} })
	}
}

// hasMessage reports whether typ is a struct with a field that is a protobuf message.
func hasMessage(typ reflect.Type) bool {
	return open(typ) && slices.ContainsFunc(reflect.VisibleFields(typ), func(f reflect.StructField) bool {
		return f.Type.Implements(reflect.TypeFor[proto.Message]())
	})
}

func packed(messages []proto.Message) (all [][]byte) {
	for _, m := range messages {
		b, _ := proto.Marshal(m)
		all = append(all, b)
	}
	return all
}

// The rounds iterator yields generated values of type F. It yields enough of them for each boolean field to be true
// once, and for each enum field to take all its values.
func rounds[F any](yield func(*filler, F) bool) {
	for round, most := 0, roundsMin; round < most; round++ {
		f := &filler{round: round}
		in := filled[F](f)
		most = max(most, f.bools)
		if !yield(f, in) {
			return
		}
	}
}

func (w *wire) checked(t *testing.T, f *filler, got, want any) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen.note(reflect.ValueOf(got))
	compare(t, fmt.Sprintf("round %d: %T", f.round, got), reflect.ValueOf(got), reflect.ValueOf(want))
}

// The decided type holds a shard's answer to a command.
type decided struct {
	Result      command.Result
	LogPosition holdfast.LogPosition
}

func isRepeatedByTheClient(o holdfast.Outcome) bool {
	return o == holdfast.EventOffloaded || o == holdfast.SearchDeferred
}

// possible changes a generated result into one that a shard can give.
func possible(r *command.Result) {
	if isRepeatedByTheClient(r.Outcome) {
		r.Outcome = holdfast.EventUnknown
	}
	for i := range r.Tickets { // those of a bill are not sold yet, and have been at no door and with no friend
		b := &r.Tickets[i]
		b.Door = ""
		b.ScannedAt = time.Time{}
		b.Inside = false
		b.Holder = holdfast.TransferID{}
		b.TransferredVersion = 0
		b.Actions = 0
		b.Ended = false
		b.Continues = 0
		b.Original = 0
		b.Days = 0
		b.DaysEntered = 0
		b.Import = holdfast.Import{}
		b.ExternalCode = ""
		b.Voucher = nil
		b.Season = nil
	}
	if r.Scan != nil {
		r.Scan.At = r.Scan.At.UTC()
		r.Scan.OtherAt = r.Scan.OtherAt.UTC()
	}
}

// The claims helper tests a client method, passed as ask, with generated requests and generated server replies. For
// each request, sent returns the command that the client must send, and want returns the result that it must return.
func claims[Q, A any](t *testing.T, w *wire, ask func(*client.Client, context.Context, Q) (A, error),
	sent func(Q) command.Command, want func(Q, decided) A) {
	t.Helper()
	type exchange struct {
		Q       Q
		Decided decided
	}
	for f, in := range rounds[exchange] {
		in.Decided.Result.Outcome = holdfast.OK
		possible(&in.Decided.Result)
		// A repeated result with a payment attempt makes the client send an extra read, which this test cannot answer.
		if in.Decided.Result.Repeated {
			in.Decided.Result.Attempt = 0
		}
		// Results come from the leader of the request's shard, so they are never stale.
		in.Decided.LogPosition.Shard = shardOf(reflect.ValueOf(in.Q))
		in.Decided.LogPosition.Stale = 0
		w.decide(t, in.Decided, sent(in.Q))
		got, err := ask(w.client, t.Context(), in.Q)
		if err != nil {
			t.Errorf("%T: %v", in.Q, err)
			return
		}
		w.checked(t, f, got, want(in.Q, in.Decided))
		w.traced.trace(f, reflect.ValueOf(&in).Elem(), func() any {
			return []any{string(command.Append(nil, sent(in.Q))), want(in.Q, in.Decided)}
		})
	}
}

// shardOf returns the first ShardID that it finds in the request v, or holdfast.Directory if there is none.
func shardOf(v reflect.Value) holdfast.ShardID {
	if shard, ok := v.Interface().(holdfast.ShardID); ok {
		return shard
	}
	for i := 0; open(v.Type()) && i < v.NumField(); i++ {
		if shard := shardOf(v.Field(i)); shard != holdfast.Directory {
			return shard
		}
	}
	return holdfast.Directory
}

// decide prepares the fake server for the client's next command. The server will check that the command equals want,
// apart from an id that the client generated, and will answer with d.
func (w *wire) decide(t *testing.T, d decided, want command.Command) {
	w.answers(func(q proto.Message) ([]proto.Message, error) {
		b := q.(*api.Batch)
		var decoder command.Decoder
		if _, err := rpc.CheckBatch(&decoder, b); err != nil {
			t.Errorf("%T: %v", want, err)
			return []proto.Message{rpc.BatchResult(b, d.LogPosition, nil, err)}, nil
		}
		cmd, _, _ := command.Split(b.GetCommands())
		if want.Head().ID == (holdfast.CommandID{}) {
			want.Head().ID = command.IDOf(cmd)
		}
		w.seen.note(reflect.ValueOf(want))
		if packed := command.Append(nil, want); string(packed) != string(b.GetCommands()) {
			t.Errorf("%T: the client sent\n%x, want\n%x of %+v", want, b.GetCommands(), packed, want)
		}
		if shard := holdfast.ShardID(b.GetShard()); shard != d.LogPosition.Shard {
			t.Errorf("%T: the client asked shard %d, want %d", want, shard, d.LogPosition.Shard)
		}
		return []proto.Message{rpc.BatchResult(b, d.LogPosition, d.Result.Append(nil), nil)}, nil
	})
}
