package eventcache

import (
	"context"
	"crypto/sha256"
	"sync"

	"github.com/holdfast-db/holdfast/client"
)

// imageCache caches an event's image. Concurrent requests for an uncached image share one read from the cluster.
type imageCache struct {
	mu   sync.Mutex
	hash [32]byte
	data []byte
}

// Image returns the event's image data and its SHA-256, or an error of kind holdfast.NotFound if the event has no
// image. While the image is being replaced, the hash may differ from the one in the event's description.
func (e *Event) Image(ctx context.Context, c *client.Client) (data []byte, hash [32]byte, err error) {
	e.image.mu.Lock()
	defer e.image.mu.Unlock()
	if e.image.data == nil || e.image.hash != e.Spec().Details.Image.Hash {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		if data, err = c.Image(ctx, e.Ref, client.AllowStale()); err != nil {
			return nil, hash, err
		}
		e.image.hash = sha256.Sum256(data)
		e.image.data = data
	}
	return e.image.data, e.image.hash, nil
}
