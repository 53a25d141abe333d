package client

import "github.com/holdfast-db/holdfast/internal/protocol/conn"

// Client is a connection to one cluster. It is safe for concurrent use. Share one Client across the whole process, so
// that it can combine concurrent calls into batches.
type Client connection

// A connection has the fields of conn.Conn and none of its methods. Holdfast's own programs reach it with conn.Of, so no
// method has to export it.
type connection conn.Conn

func (c *Client) conn() *conn.Conn { return (*conn.Conn)(c) }

// New returns a client for one cluster. The endpoints are the addresses (host:port) on which nodes serve clients. At
// least one is required; the client discovers the other nodes by itself. It does not connect until the first call.
func New(endpoints []string, opts ...Option) (*Client, error) {
	options := make([]conn.Option, len(opts))
	for i, opt := range opts {
		options[i] = conn.Option(opt)
	}
	c, err := conn.New(endpoints, options...)
	return (*Client)(c), err
}

// Close cancels running calls, waits for the client's goroutines and closes the connections. A cancelled call returns
// an error of kind holdfast.Unknown if its command was already sent, and of kind holdfast.Unavailable otherwise. Close
// may be called more than once.
func (c *Client) Close() error { return c.conn().Close() }
