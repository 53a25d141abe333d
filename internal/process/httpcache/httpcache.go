// Package httpcache caches responses that are identical for many visitors. A frontend renders and compresses each one
// once, and lets CDNs and proxies cache it.
package httpcache

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/cache"
)

// Values of the Cache-Control header.
const (
	// Never is the default of all responses. Caches differ in what they heed: Fastly ignores no-store, and browsers store what
	// is only private. no-transform forbids compression, which lets a page's length reveal its secrets (BREACH).
	Never = "private, no-store, no-transform"
	// ForOneSecond is for responses that change during a sale. A CDN may cache them for one second; browsers must
	// revalidate every time. It lacks max-age=0, because HAProxy then stores nothing, whatever s-maxage says.
	ForOneSecond = "public, s-maxage=1, must-revalidate"
	// Forever is for an address that contains the hash of the content.
	Forever = "public, max-age=31536000, immutable"
)

// Share lets caches give a response to everybody. control is the value of Cache-Control. Pages of any site may read the
// response, so that it does not vary by Origin: HAProxy cannot store such a response.
func Share(h http.Header, control string) {
	h.Set("Cache-Control", control)
	h.Set("Access-Control-Allow-Origin", "*")
	h.Set("Access-Control-Expose-Headers", "ETag")
}

// Body is the content of a response. It does not change, and is safe for concurrent use.
type Body struct {
	Plain   []byte // not compressed
	gzipped func() []byte
}

// bodyLevel is the gzip level of a Body, which many visitors get. The default level leaves a style sheet 4 % larger.
const bodyLevel = 8

// NewBody returns a body that is compressed lazily, on the first request that accepts gzip.
func NewBody(plain []byte) *Body {
	return &Body{Plain: plain, gzipped: sync.OnceValue(func() []byte {
		var b bytes.Buffer
		w, _ := gzip.NewWriterLevel(&b, bodyLevel) // the level is valid
		_, _ = w.Write(plain)                      // writing to a buffer cannot fail
		_ = w.Close()
		return b.Bytes()
	})}
}

// Encode returns the body, gzipped if the request accepts that, and sets the matching headers in h.
func (b *Body) Encode(h http.Header, r *http.Request) []byte {
	if chooseGzip(h, r) {
		return b.gzipped()
	}
	return b.Plain
}

// chooseGzip reports whether the response to r is gzipped, and sets the matching headers in h.
func chooseGzip(h http.Header, r *http.Request) bool {
	vary := "Accept-Encoding"
	if others := h.Get("Vary"); others != "" {
		vary = others + ", " + vary // nginx 1.22 reads only one Vary header
	}
	h.Set("Vary", vary)
	if !acceptsGzip(r.Header.Get("Accept-Encoding")) {
		return false
	}
	h.Set("Content-Encoding", "gzip")
	return true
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

// maxAge is how long a Cache reuses a response. It is short, because a CDN may keep the response for another second.
const maxAge = 50 * time.Millisecond

// Cache reuses each response for maxAge. The zero value is ready to use and safe for concurrent use.
type Cache struct {
	responses cache.Cache[string, Response]
}

// Get returns the cached response for key. If there is none or it has expired, one caller builds a new response while
// the others wait.
func (c *Cache) Get(key string, build func() (Response, error)) (Response, error) {
	return c.responses.Load(context.Background(), key, func() (Response, time.Duration, error) {
		response, err := build()
		return response, maxAge, err
	})
}

const (
	// SpikeRequestsPerSecond is the request rate above which traffic counts as a spike.
	SpikeRequestsPerSecond = 20
	// spikeDuration is how long a traffic spike is still considered active after the request rate has fallen.
	spikeDuration = time.Minute
)

// SpikeDetector detects that many visitors are requesting a page, so that it is worth serving them one cached copy. The
// zero value is ready to use and safe for concurrent use.
type SpikeDetector struct {
	PerSecond int // the rate above which a spike begins; 0 means SpikeRequestsPerSecond

	mu                       sync.Mutex
	count                    int // requests since windowStart
	windowStart, spikeEndsAt time.Time
}

// Record counts a request, and reports whether a spike is active.
func (d *SpikeDetector) Record(now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.Sub(d.windowStart) > time.Second {
		d.count = 0
		d.windowStart = now
	}
	d.count++
	if d.count > cmp.Or(d.PerSecond, SpikeRequestsPerSecond) {
		d.spikeEndsAt = now.Add(spikeDuration)
	}
	return now.Before(d.spikeEndsAt)
}

// IsActive reports whether a spike is active.
func (d *SpikeDetector) IsActive(now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return now.Before(d.spikeEndsAt)
}

// Prolong counts a request only if a traffic spike is already active. During a spike, a CDN serves the page, so the
// frontend sees no page requests and the spike would seem to be over. To prevent that, call Prolong for requests that
// bypass the CDN, such as joining the queue.
func (d *SpikeDetector) Prolong(now time.Time) {
	if d.IsActive(now) {
		d.Record(now)
	}
}
