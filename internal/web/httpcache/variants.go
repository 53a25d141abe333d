package httpcache

import (
	"sync"
	"time"
)

const (
	variantsMaxAge = 250 * time.Millisecond
	variantsMax    = 64
)

// Variants shares the rendering of a personal page among the visitors for whom it is nearly the same, while it is
// requested often. The zero value is ready to use and safe for concurrent use.
type Variants struct {
	spike SpikeDetector

	mu      sync.Mutex
	pages   map[string]func() ([]byte, error)
	builtAt time.Time // of the oldest of pages
}

// Get returns the page for key, which the caller must not change. During a spike, the page may be from an earlier call
// with the same key, up to a quarter of a second old; otherwise Get calls render.
func (v *Variants) Get(now time.Time, key string, render func() ([]byte, error)) ([]byte, error) {
	if !v.spike.Record(now) {
		return render()
	}
	v.mu.Lock()
	if now.Sub(v.builtAt).Abs() > variantsMaxAge || len(v.pages) >= variantsMax {
		v.pages = map[string]func() ([]byte, error){}
		v.builtAt = now
	}
	if v.pages[key] == nil {
		v.pages[key] = sync.OnceValues(render)
	}
	page := v.pages[key]
	v.mu.Unlock()
	return page()
}
