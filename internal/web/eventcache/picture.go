package eventcache

import (
	"context"
	"crypto/sha256"
	"sync"

	"github.com/holdfast-db/holdfast/client"
)

// pictureCache caches an event's picture. Concurrent requests for an uncached picture share one read from the cluster.
type pictureCache struct {
	mu   sync.Mutex
	hash [32]byte
	data []byte
}

// Picture returns the event's image data and its SHA-256, or an error of kind holdfast.NotFound if the event has no
// picture. While the picture is being replaced, the hash may differ from the one in the event's description.
func (e *Event) Picture(ctx context.Context, c *client.Client) (data []byte, hash [32]byte, err error) {
	e.picture.mu.Lock()
	defer e.picture.mu.Unlock()
	if e.picture.data == nil || e.picture.hash != e.Spec().Details.Picture.Hash {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		if data, err = c.Picture(ctx, e.Ref, client.AllowStale()); err != nil {
			return nil, hash, err
		}
		e.picture.hash = sha256.Sum256(data)
		e.picture.data = data
	}
	return e.picture.data, e.picture.hash, nil
}
