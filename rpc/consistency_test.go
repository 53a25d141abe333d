package rpc_test

import (
	"errors"
	"io"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This test calls every read method on a follower. A linearizable read must be redirected to the leader, while a stale
// read must be served by the follower.
func TestReadsUseRequestedConsistency(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		follower := 0
		for s.nodes[follower].IsLeader(0) || s.nodes[follower].IsLeader(1) {
			follower++
		}
		conn := s.conn(s.nodes[follower].Status().Name)
		asked := 0
		for _, file := range []protoreflect.FileDescriptor{api.File_holdfast_proto, api.File_persons_proto} {
			for i := range file.Services().Len() {
				for j := range file.Services().Get(i).Methods().Len() {
					method := file.Services().Get(i).Methods().Get(j)
					how := consistencyOf(method.Input())
					if how == nil {
						continue
					}
					asked++
					for _, c := range []api.Consistency{api.Consistency_LINEARIZABLE, api.Consistency_STALE} {
						err := ask(t, conn, method, how, c)
						refused := reasonOf(err) == holdfast.NotLeader.String()
						if refused != (c == api.Consistency_LINEARIZABLE) {
							t.Errorf("%s, %s, returned %v", method.FullName(), c, err)
						}
					}
				}
			}
		}
		if asked < 10 {
			t.Errorf("%d methods were called", asked)
		}
	})
}

// consistencyOf returns the consistency field of a request type, or nil.
func consistencyOf(question protoreflect.MessageDescriptor) protoreflect.FieldDescriptor {
	for i := range question.Fields().Len() {
		if f := question.Fields().Get(i); f.Enum() != nil &&
			f.Enum().FullName() == api.Consistency(0).Descriptor().FullName() {
			return f
		}
	}
	return nil
}

// reasonOf returns the kind of an error, from its gRPC status.
func reasonOf(err error) string {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			return info.GetReason()
		}
	}
	return ""
}

// ask calls an RPC method on shard 1 with read consistency c, and returns its error. All ids in the request are zero.
func ask(t *testing.T, conn *grpc.ClientConn, method protoreflect.MethodDescriptor, how protoreflect.FieldDescriptor,
	c api.Consistency) error {
	q := dynamicpb.NewMessage(method.Input())
	q.Set(how, protoreflect.ValueOfEnum(c.Number()))
	for i := range q.Descriptor().Fields().Len() {
		switch f := q.Descriptor().Fields().Get(i); {
		case f.Number() == 1 && f.Kind() == protoreflect.Uint32Kind:
			q.Set(f, protoreflect.ValueOfUint32(1)) // field 1 of a request is the shard number
		case f.Kind() == protoreflect.BytesKind && !f.IsList():
			q.Set(f, protoreflect.ValueOfBytes(make([]byte, 16)))
		}
	}
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true},
		"/"+string(method.Parent().FullName())+"/"+string(method.Name()))
	if err != nil {
		return err
	}
	if err = stream.SendMsg(q); err == nil {
		err = stream.CloseSend()
	}
	for err == nil {
		err = stream.RecvMsg(dynamicpb.NewMessage(method.Output()))
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
