package crowd

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/visitor"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file simulates the buyers' browsers and the CDN in front of the frontends.

// resource is an HTTP response that the simulated CDN can cache. It is parsed only once, however many buyers receive
// it.
type resource struct {
	visitor.Resource
	expires  time.Time
	document func() (*queue.StatusDocument, error)
}

// cdn simulates a CDN's cache. While one request refreshes an expired response, the others get the stale one.
type cdn struct{ paths sync.Map }

type cdnEntry struct {
	last       atomic.Pointer[resource] // nil if the last response was not cacheable
	updating   atomic.Bool
	private    atomic.Bool // true if the path is not cacheable, so requests must not share a fetch
	firstFetch sync.Mutex  // held while the first response is fetched
}

// get returns the cached response for a path, or calls fetch. If combine is set, concurrent requests wait for the first
// fetch instead of starting their own.
func (c *cdn) get(path string, combine bool, fetch func() (*resource, error)) (r *resource, hit bool, err error) {
	found, ok := c.paths.Load(path)
	if !ok {
		found, _ = c.paths.LoadOrStore(path, &cdnEntry{})
	}
	e := found.(*cdnEntry)
	if combine && e.last.Load() == nil && !e.private.Load() {
		e.firstFetch.Lock()
		defer e.firstFetch.Unlock()
	}
	if r = e.last.Load(); r != nil {
		if time.Now().Before(r.expires) || !e.updating.CompareAndSwap(false, true) {
			return r, true, nil
		}
		defer e.updating.Store(false)
	}
	if r, err = fetch(); err == nil && r.SharedFor > 0 {
		e.last.Store(r)
	} else if err == nil {
		e.last.Store(nil)
	}
	e.private.Store(r.SharedFor == 0)
	return r, false, err
}

// fetch loads a path from a frontend.
func (b *buyer) fetch(ctx context.Context, path string) (*resource, error) {
	r := &resource{}
	err := b.request(ctx, func(ctx context.Context) (err error) {
		r.Resource, err = b.Get(ctx, path)
		return err
	})
	if err == nil && r.Gzipped && isRead(path) {
		r.Body, err = gunzip(r.Body)
	}
	r.expires = time.Now().Add(r.SharedFor)
	r.document = sync.OnceValues(func() (*queue.StatusDocument, error) {
		d := &queue.StatusDocument{}
		return d, json.Unmarshal(r.Body, d)
	})
	return r, err
}

// isRead reports whether buyers look into a response. They only download static files, images and seat maps.
func isRead(path string) bool {
	return strings.HasSuffix(path, "/queue") || strings.HasPrefix(path, "/o/") ||
		strings.HasPrefix(path, "/e/") && !strings.Contains(path, "/image")
}

func gunzip(packed []byte) ([]byte, error) {
	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(text)
}

// load fetches a path whose response is the same for all buyers. It uses the simulated CDN if that is enabled.
func (b *buyer) load(ctx context.Context, path string) (*resource, error) {
	if !b.cfg.CDN {
		return b.fetch(ctx, path)
	}
	r, hit, err := b.cdn.get(path, path != b.pagePath(""), func() (*resource, error) { return b.fetch(ctx, path) })
	if hit && strings.HasSuffix(path, "/queue") {
		b.Live.PollsCached.Add(1)
	}
	if hit {
		b.Live.FromCDN.Add(1)
		b.sent++
	}
	return r, err
}

// These patterns find the assets of a page. Buyers load all assets of their first page, but only the scripts of later
// pages, because a browser would have cached the rest.
var (
	allFiles = regexp.MustCompile(`(?:src|href)="(/static/[^"]+|/e/[^"]+/image[^"]*)"`)
	scripts  = regexp.MustCompile(`src="(/static/[^"]+)"`)
)

// loadFiles loads the assets of a page that match the pattern. Failures are counted, but do not stop the buyer.
func (b *buyer) loadFiles(ctx context.Context, kind string, page *resource, names *regexp.Regexp) {
	paths, known := b.files.Load(kind)
	if !known {
		paths = names.FindAllStringSubmatch(string(page.Body), -1)
		b.files.Store(kind, paths)
	}
	for _, match := range paths.([][]string) {
		_, _ = b.load(ctx, match[1])
	}
}

// open loads one of the event's personalized pages, bypassing the CDN, and then loads its scripts.
func (b *buyer) open(ctx context.Context, suffix string) error {
	page, err := b.fetch(ctx, b.pagePath(suffix))
	if err == nil {
		b.loadFiles(ctx, suffix, page, scripts)
	}
	return err
}

func (b *buyer) pagePath(suffix string) string { return "/e/" + b.eventName() + suffix }
func (b *buyer) apiPath(suffix string) string  { return "/api/v1/events/" + b.eventName() + suffix }

// eventName returns the date that the buyer has chosen, and before that the event of the waiting room.
func (b *buyer) eventName() string { return cmp.Or(b.date, b.event.Spec.Name) }

func (b *buyer) chooseDate(name string) {
	b.date = name
	b.SwitchTo(name)
}

// preferredDates returns the dates of a tour in the buyer's order. Each is the favourite of equally many buyers.
func (b *buyer) preferredDates() []string {
	first := b.buyerNumber % max(len(b.dates), 1)
	return slices.Concat(b.dates[first:], b.dates[:first])
}

// openSeatMap loads the page with the seat map, and follows its changes until stop is called.
func (b *buyer) openSeatMap(ctx context.Context) (stop func(), err error) {
	err = b.open(ctx, "/seats")
	for _, suffix := range []string{"/map", "/seats"} {
		if err == nil {
			_, err = b.load(ctx, b.apiPath(suffix))
		}
	}
	if err != nil {
		return nil, err
	}
	b.sent++
	return b.FollowSeats(ctx), nil
}

// openOrder loads the order page with the tickets. The sale has already been recorded, so errors are ignored.
func (b *buyer) openOrder(ctx context.Context, order string) {
	page, err := b.fetch(ctx, "/o/"+order)
	if err != nil {
		return
	}
	b.loadFiles(ctx, "order", page, scripts)
}
