package visitor

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file simulates what a browser does besides calling the API: keeping cookies, loading pages and following
// streams.

// Resource is a response that Get has loaded, such as a page or a static file.
type Resource struct {
	Body      []byte // raw bytes as received; static files and seat maps are still gzipped
	Gzipped   bool
	SharedFor time.Duration // how long a CDN may cache it; 0 if not cacheable

	discard    bool   // set before a request whose body is not needed
	queueEntry string // the header of a join that is answered with the waiting room
}

// unpackers has *gzip.Reader values, of which each takes 40 kB.
var unpackers = sync.Pool{New: func() any { return new(gzip.Reader) }}

// Text returns the body without its compression.
func (r Resource) Text() ([]byte, error) {
	if !r.Gzipped || len(r.Body) == 0 {
		return r.Body, nil
	}
	unpacker := unpackers.Get().(*gzip.Reader)
	defer unpackers.Put(unpacker)
	if err := unpacker.Reset(bytes.NewReader(r.Body)); err != nil {
		return nil, err
	}
	return io.ReadAll(unpacker)
}

// Decode reads the body as JSON.
func (r Resource) Decode(into any) error {
	text, err := r.Text()
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// Get loads a path, such as /e/concert.
func (v *Visitor) Get(ctx context.Context, path string) (Resource, error) {
	var r Resource
	err := v.call(ctx, http.MethodGet, path, "", nil, &r)
	return r, err
}

// GetOnce is Get without retries.
func (v *Visitor) GetOnce(ctx context.Context, path string) (Resource, error) {
	var r Resource
	err := v.tryOnce(ctx, http.MethodGet, path, "", nil, &r)
	return r, err
}

// Download is GetOnce for a file whose content does not matter. The result has no body.
func (v *Visitor) Download(ctx context.Context, path string) (Resource, error) {
	r := Resource{discard: true}
	err := v.tryOnce(ctx, http.MethodGet, path, "", nil, &r)
	return r, err
}

// sharedFor returns how long a CDN may cache a response with these headers (RFC 9111), or 0 if it may not.
func sharedFor(h http.Header) time.Duration {
	control := h.Get("Cache-Control")
	if !strings.Contains(control, "public") || h.Get("Set-Cookie") != "" {
		return 0
	}
	_, value, ok := strings.Cut(control, "s-maxage=")
	if !ok {
		_, value, _ = strings.Cut(control, "max-age=")
	}
	value, _, _ = strings.Cut(value, ",")
	seconds, _ := strconv.Atoi(value)
	return time.Duration(seconds) * time.Second
}

// FollowSeats reads and discards the live changes of the seat map, as an open page does, until stop is called. A
// stream that is refused or fails is not opened again.
func (v *Visitor) FollowSeats(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet,
		v.cfg.Frontends[v.frontendIndex]+v.eventPath("/stream"), nil)
	if err != nil {
		return cancel
	}
	v.identify(req)
	var reading sync.WaitGroup
	reading.Go(func() {
		if res, err := v.cfg.HTTP.Do(req); err == nil {
			_, _ = io.Copy(io.Discard, res.Body)
			res.Body.Close()
		}
	})
	return func() {
		cancel()
		reading.Wait()
	}
}

// Cookies returns the browser's cookies as the value of a Cookie header.
func (v *Visitor) Cookies() string { return v.cfg.Cookies }

// keepCookies stores the cookies of a response. It ignores their paths, because frontends always use "/".
func (v *Visitor) keepCookies(res *http.Response) {
	for _, c := range res.Cookies() {
		kept := slices.DeleteFunc(strings.Split(v.cfg.Cookies, "; "), func(old string) bool {
			return old == "" || strings.HasPrefix(old, c.Name+"=")
		})
		if c.MaxAge >= 0 {
			kept = append(kept, c.Name+"="+c.Value)
		}
		v.cfg.Cookies = strings.Join(kept, "; ")
	}
}
