package eventcache

import (
	"context"
	"crypto/sha256"
	"sync"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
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
	return e.image.load(ctx, c, e.Ref, query.ImageRequest{}, e.Spec().Details.Poster())
}

// ShowImage is Image for the image of the show, if the date has its own.
func (e *Event) ShowImage(ctx context.Context, c *client.Client) (data []byte, hash [32]byte, err error) {
	return e.showImage.load(ctx, c, e.Ref, query.ImageRequest{OfShow: true}, e.Spec().Details.Image)
}

func (cache *imageCache) load(ctx context.Context, c *client.Client, event holdfast.EventRef, which query.ImageRequest,
	described eventspec.Image) (data []byte, hash [32]byte, err error) {
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if cache.data == nil || cache.hash != described.Hash {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		if data, err = conn.Ask(ctx, c, event, query.Image, which, conn.AllowStale()); err != nil {
			return nil, hash, err
		}
		cache.hash = sha256.Sum256(data)
		cache.data = data
		cache.scaled = map[int][]byte{}
	}
	return cache.data, cache.hash, nil
}

// ScaledImage returns a copy of the image with this hash, which Image or ShowImage has returned. The first caller for a
// width makes the copy with scale. Others do not wait for it, since they would occupy the frontend in a rush: they get nil.
// If scale returns nil, the next caller tries again. Callers must use only a few widths.
func (e *Event) ScaledImage(hash [32]byte, width int, scale func() []byte) (data []byte) {
	if details := &e.Spec().Details; hash == details.Image.Hash && hash != details.Poster().Hash {
		return e.showImage.scaledCopy(hash, width, scale)
	}
	return e.image.scaledCopy(hash, width, scale)
}

func (cache *imageCache) scaledCopy(hash [32]byte, width int, scale func() []byte) (data []byte) {
	cache.mu.Lock()
	if cache.hash != hash {
		cache.mu.Unlock()
		return nil
	}
	copies := cache.scaled // a new image gets a new map
	data, isBegun := copies[width]
	copies[width] = data
	cache.mu.Unlock()
	if isBegun {
		return data
	}
	defer func() {
		cache.mu.Lock()
		defer cache.mu.Unlock()
		copies[width] = data
		if data == nil {
			delete(copies, width)
		}
	}()
	return scale()
}
