package eventcache

import (
	"context"
	"sync"

	"github.com/holdfast-db/holdfast/client"
)

// pictureCache caches an event's picture. Concurrent requests for an uncached picture share one read from the cluster.
type pictureCache struct {
	mu   sync.Mutex
	hash [32]byte
	data []byte
}

// Picture returns the event's image data, or an error of kind holdfast.NotFound if the event has no picture.
func (e *Event) Picture(ctx context.Context, c *client.Client) ([]byte, error) {
	e.picture.mu.Lock()
	defer e.picture.mu.Unlock()
	hash := e.Spec().Details.Picture.Hash
	if e.picture.data != nil && e.picture.hash == hash {
		return e.picture.data, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	data, err := c.Picture(ctx, e.Ref, client.AllowStale())
	if err != nil {
		return nil, err
	}
	e.picture.hash, e.picture.data = hash, data
	return data, nil
}
