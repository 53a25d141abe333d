// Package httpcache caches responses that are identical for many visitors. A frontend renders and compresses each one
// once, and lets CDNs and proxies cache it.
package httpcache

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// ForOneSecond is the Cache-Control header for responses that change during a sale. A CDN may cache them for one
// second; browsers must revalidate every time.
const ForOneSecond = "public, max-age=0, s-maxage=1"

// Body is the content of a response. It does not change, and is safe for concurrent use.
type Body struct {
	Plain   []byte
	gzipped func() []byte
}

// NewBody returns a body that is compressed lazily, on the first request that accepts gzip.
func NewBody(plain []byte) *Body {
	return &Body{Plain: plain, gzipped: sync.OnceValue(func() []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, _ = w.Write(plain) // writing to a buffer cannot fail
		_ = w.Close()
		return b.Bytes()
	})}
}

// Encode returns the body, gzipped if the request accepts that, and sets the matching headers in h.
func (b *Body) Encode(h http.Header, r *http.Request) []byte {
	h.Add("Vary", "Accept-Encoding")
	if !acceptsGzip(r.Header.Get("Accept-Encoding")) {
		return b.Plain
	}
	h.Set("Content-Encoding", "gzip")
	return b.gzipped()
}

// acceptsGzip reports whether an Accept-Encoding header names gzip and does not refuse it with q=0.
func acceptsGzip(header string) bool {
	for part := range strings.SplitSeq(header, ",") {
		coding, q, _ := strings.Cut(strings.TrimSpace(part), ";")
		if strings.EqualFold(strings.TrimSpace(coding), "gzip") {
			weight, err := strconv.ParseFloat(strings.TrimPrefix(strings.ReplaceAll(q, " ", ""), "q="), 64)
			return q == "" || err == nil && weight > 0
		}
	}
	return false
}

// Response is a rendered page or JSON document, as stored in a Cache.
type Response struct {
	Body   []byte
	Policy string // the Content-Security-Policy of a page
}

// maxAge is how long a Cache reuses a response. It is short, because a CDN adds up to another second of staleness.
const maxAge = 50 * time.Millisecond

// Cache reuses each response for maxAge. Entries are never evicted, so keys must not come from visitor input. The zero
// value is ready to use and safe for concurrent use.
type Cache struct {
	mu      sync.Mutex
	entries map[string]entry
}

type entry struct {
	Response
	builtAt time.Time
}

// Get returns the response with this key. If it is missing or old, one caller builds it while the others wait.
func (c *Cache) Get(key string, build func() (Response, error)) (Response, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.entries[key]; ok && time.Since(e.builtAt) < maxAge {
		return e.Response, nil
	}
	r, err := build()
	if err == nil {
		if c.entries == nil {
			c.entries = map[string]entry{}
		}
		c.entries[key] = entry{r, time.Now()}
	}
	return r, err
}

const (
	// SpikeRequestsPerSecond is the request rate above which traffic counts as a rush.
	SpikeRequestsPerSecond = 20
	// spikeDuration is how long a rush stays in effect after the rate has fallen.
	spikeDuration = time.Minute
)

// SpikeDetector detects that many visitors ask for the same page. The zero value is ready to use and safe for concurrent use.
type SpikeDetector struct {
	mu                       sync.Mutex
	count                    int
	windowStart, spikeEndsAt time.Time
}

// Record records a request and reports whether a rush is in effect.
func (r *SpikeDetector) Record(now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.windowStart) > time.Second {
		r.count, r.windowStart = 0, now
	}
	if r.count++; r.count > SpikeRequestsPerSecond {
		r.spikeEndsAt = now.Add(spikeDuration)
	}
	return now.Before(r.spikeEndsAt)
}

// Prolong is like Count, but never starts a rush. Call it for requests that bypass the CDN, such as joins: once the CDN
// caches the page, they are the only sign that visitors are still arriving.
func (r *SpikeDetector) Prolong(now time.Time) {
	r.mu.Lock()
	active := now.Before(r.spikeEndsAt)
	r.mu.Unlock()
	if active {
		r.Record(now)
	}
}
