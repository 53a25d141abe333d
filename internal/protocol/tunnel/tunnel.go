// Package tunnel copies a connection's bytes to and from a stream of Cluster.Tunnel, at either end of it.
package tunnel

import (
	"bytes"
	"io"

	"github.com/holdfast-db/holdfast/rpc/api"
)

const chunkBytesMax = 32 << 10

// Send copies from r to the stream until either ends.
func Send(stream interface{ Send(*api.TunnelChunk) error }, r io.Reader) {
	buffer := make([]byte, chunkBytesMax)
	for {
		n, err := r.Read(buffer)
		// gRPC may use a message after Send has returned.
		if n > 0 && stream.Send(&api.TunnelChunk{Data: bytes.Clone(buffer[:n])}) != nil || err != nil {
			return
		}
	}
}

// Receiver is the receiving half of a stream.
type Receiver interface {
	Recv() (*api.TunnelChunk, error)
}

// Receive copies from the stream to w until either ends, and then closes w.
func Receive(w io.WriteCloser, stream Receiver) {
	defer w.Close()
	for {
		chunk, err := stream.Recv()
		if err == nil {
			_, err = w.Write(chunk.GetData())
		}
		if err != nil {
			return
		}
	}
}
