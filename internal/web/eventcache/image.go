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
	// scaled has the copies of data by their width. A copy is nil while it is being made.
	scaled map[int][]byte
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
		e.image.scaled = map[int][]byte{}
	}
	return e.image.data, e.image.hash, nil
}

// ScaledImage returns a copy of the image with this hash, which Image has returned. The first caller for a width makes
// the copy with scale. Others do not wait for it, since they would occupy the frontend in a rush: they get nil. If scale
// returns nil, the next caller tries again. Callers must use only a few widths.
func (e *Event) ScaledImage(hash [32]byte, width int, scale func() []byte) (data []byte) {
	e.image.mu.Lock()
	if e.image.hash != hash {
		e.image.mu.Unlock()
		return nil
	}
	copies := e.image.scaled // a new image gets a new map
	data, isBegun := copies[width]
	copies[width] = data
	e.image.mu.Unlock()
	if isBegun {
		return data
	}
	defer func() {
		e.image.mu.Lock()
		defer e.image.mu.Unlock()
		copies[width] = data
		if data == nil {
			delete(copies, width)
		}
	}()
	return scale()
}
