package operation

import (
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

const (
	// clientLife is for how long calls share a user's client. Its token lasts 10 minutes longer.
	clientLife = 5 * time.Minute
	// idleClientsMax is the number of clients from which those that are not in use are closed. Each has a connection
	// to a node, which accepts 256 from one address. Running calls and the frontend's own client need the rest.
	idleClientsMax = 64
)

// userClients keeps the connections of recent callers, so that a call needs no TLS handshake with the nodes.
type userClients struct {
	mu     sync.Mutex
	byUser map[holdfast.User]*userClient
}

type userClient struct {
	*client.Client
	expires time.Time
	uses    int // running calls, plus one while it is in userClients.byUser
}

// release needs userClients.mu.
func (c *userClient) release() {
	c.uses--
	if c.uses == 0 {
		_ = c.Close() // no call is running
	}
}

// clientOf returns a client that acts as a user, for up to 10 minutes. The caller must call release once, and must not
// close the client.
func (s *Service) clientOf(user holdfast.User) (_ *client.Client, release func(), err error) {
	p := &s.clients
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	for u, c := range p.byUser {
		if now.After(c.expires) || len(p.byUser) > idleClientsMax && c.uses == 1 {
			delete(p.byUser, u)
			c.release()
		}
	}
	c := p.byUser[user]
	if c == nil {
		asUser, err := s.connectAs(user)
		if err != nil {
			return nil, nil, err
		}
		c = &userClient{Client: (*client.Client)(asUser), expires: now.Add(clientLife), uses: 1}
		if p.byUser == nil {
			p.byUser = map[holdfast.User]*userClient{}
		}
		p.byUser[user] = c
	}
	c.uses++
	return c.Client, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		c.release()
	}, nil
}

// connectAs opens a connection that sends the user's token with every request.
func (s *Service) connectAs(user holdfast.User) (*conn.Conn, error) {
	if s.Identity == nil {
		return conn.Of(s.DataClient).AsWithoutTLS(identity.UnsignedUserToken(user))
	}
	token, _, err := s.Identity.SignUser(user)
	if err != nil {
		return nil, err
	}
	return conn.Of(s.DataClient).As(token)
}

// Close ends the work on the search indexes, and closes the clients of users. Call it after the last operation has ended.
func (s *Service) Close() {
	s.indexes.Close()
	s.clients.mu.Lock()
	defer s.clients.mu.Unlock()
	for _, c := range s.clients.byUser {
		_ = c.Close()
	}
	s.clients.byUser = nil
}
