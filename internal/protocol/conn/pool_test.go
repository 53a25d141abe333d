package conn

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/rpc/api"
)

// refuseStreams serves HTTP/2 like a node that is stopping: it refuses every stream unread, and counts them.
func refuseStreams(conn net.Conn, refused *atomic.Int32) {
	defer func() { _ = conn.Close() }()
	framer := http2.NewFramer(conn, conn)
	_, err := io.CopyN(io.Discard, conn, int64(len(http2.ClientPreface)))
	if err == nil {
		err = framer.WriteSettings()
	}
	for err == nil {
		var frame http2.Frame
		frame, err = framer.ReadFrame()
		if headers, ok := frame.(*http2.HeadersFrame); ok {
			refused.Add(1)
			err = framer.WriteRSTStream(headers.StreamID, http2.ErrCodeRefusedStream)
		}
	}
}

func TestGRPCRepeatsARefusedStreamOnlyIfItHasOneRequest(t *testing.T) {
	for method, want := range map[string]int32{
		api.Claims_Stream_FullMethodName:  1,
		api.Cluster_Tunnel_FullMethodName: 1,
		api.Reads_Stream_FullMethodName:   2,
	} {
		t.Run(method, func(t *testing.T) {
			var refused atomic.Int32
			dial := func(_ context.Context, address string) (net.Conn, error) {
				if address != "stopping" {
					return nil, net.ErrClosed
				}
				near, far := net.Pipe()
				go refuseStreams(far, &refused)
				return near, nil
			}
			c, err := New([]string{"stopped"}, WithDialOptions(grpc.WithContextDialer(dial)))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = c.Close() })
			member, err := c.Member("stopping")
			if err != nil {
				t.Fatal(err)
			}
			desc := &grpc.StreamDesc{ServerStreams: true, ClientStreams: method != api.Reads_Stream_FullMethodName}
			stream, err := member.NewStream(t.Context(), desc, method)
			if err != nil {
				t.Fatal(err)
			}
			if err := stream.RecvMsg(nil); status.Code(err) != codes.Unavailable || refused.Load() != want {
				t.Errorf("%v after %d attempts, want %v after %d", err, refused.Load(), codes.Unavailable, want)
			}
		})
	}
}
