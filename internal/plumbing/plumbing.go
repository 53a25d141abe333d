// Package plumbing has the client calls that only holdfast's own programs need: the visitors' side of the waiting room,
// personal data and its keys, permits and leases for settlement workers, latency reports, and raw commands.
package plumbing

import (
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Client adds the calls of this package to a client. It is safe for concurrent use.
type Client struct{ *client.Client }

// Of returns c with the calls of this package. The result shares c's connection and costs nothing to make.
func Of(c *client.Client) Client { return Client{c} }

func (c Client) conn() *conn.Conn { return (*conn.Conn)(c.Client) }

// WithTracer makes each call add spans to the trace in its context. Package clienttrace is the public form.
func WithTracer(t conn.Tracer) client.Option { return client.Option(conn.WithTracer(t)) }
