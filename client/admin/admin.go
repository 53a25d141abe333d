// Package admin operates a holdfast cluster: its nodes and shards, migrations of events between shards, backups, restores
// and upgrades. Most calls need an operator's certificate. Errors and timeouts are those of package client.
//
//	c, err := client.New(endpoints, client.WithCredentials(operator.ClientCredentials()))
//	routes, err := admin.Of(c).Routes(ctx)
package admin

import (
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Client operates one cluster. It is safe for concurrent use.
type Client connection

type connection conn.Conn

// Of returns the operator's calls for the cluster that c is connected to. The result shares c's connection, credentials
// and timeout, costs nothing to make, and works until c is closed.
func Of(c *client.Client) *Client { return (*Client)(c) }

func (c *Client) conn() *conn.Conn { return (*conn.Conn)(c) }
