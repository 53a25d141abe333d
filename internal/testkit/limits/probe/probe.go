// Package probe notes when a limit takes effect. No file imports it: the command reach wraps each use of a limit in one
// of its functions, for one build of the tests. A site is the position of such a use in the source.
package probe

import (
	"cmp"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"path"
	"runtime"
	"slices"
	"sync"
)

// FileEnvVar names the file to which the probes append a line for each different hit. Its fields are separated by tabs:
// the folder of the tests, the site, the bound, and the callers as "file.go:line".
const FileEnvVar = "HOLDFAST_PROBE_FILE"

// Number is what a limit can be.
type Number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Rule says at which values a limit takes effect.
type Rule struct {
	BoundIsFirst bool // of the two operands
	AtBound      bool
	AboveBound   bool
}

// Compare returns a number that compares with 0 as a does with b.
func Compare[T Number](site string, rule Rule, a, b T) float64 {
	value := a
	bound := b
	if rule.BoundIsFirst {
		value = b
		bound = a
	}
	if rule.AtBound && value == bound || rule.AboveBound && value > bound {
		note(site, float64(bound))
	}
	if math.IsNaN(float64(a)) || math.IsNaN(float64(b)) {
		return math.NaN()
	}
	return float64(cmp.Compare(a, b))
}

// Min is min. Each value that can be a limit has a site, and takes effect if it is less than all others.
func Min[T Number](sites []string, values ...T) T {
	least := slices.Min(values)
	at := slices.Index(values, least)
	if at >= 0 && sites[at] != "" && !slices.Contains(values[at+1:], least) {
		note(sites[at], float64(least))
	}
	return least
}

// After returns its argument, which says whether a time is after a bound.
func After(site string, isAfter bool) bool {
	if isAfter {
		note(site, 0)
	}
	return isAfter
}

// Max is max.
func Max[T Number](site string, rule Rule, a, b T) T {
	Compare(site, rule, a, b)
	return max(a, b)
}

// Range counts as `range bound` does. The limit takes effect if the loop runs to its end.
func Range[T Number](site string, bound T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for i := T(0); i < bound; i++ {
			if !yield(i) {
				return
			}
		}
		note(site, float64(bound))
	}
}

// Send returns a channel that is about to get a value. The limit takes effect if it is full.
func Send[C ~chan T, T any](site string, channel C) C {
	if len(channel) == cap(channel) {
		note(site, float64(cap(channel)))
	}
	return channel
}

// Chunk returns what slices.Chunk is about to split.
func Chunk[S ~[]T, T any](site string, bound int, all S) S {
	if len(all) > bound {
		note(site, float64(bound))
	}
	return all
}

// LimitReader wraps the reader that io.LimitReader gets.
func LimitReader(site string, bound int64, r io.Reader) io.Reader {
	return &countingReader{io.NopCloser(r), newHit(site, float64(bound), 3), bound}
}

// MaxBytesReader wraps the reader that http.MaxBytesReader gets.
func MaxBytesReader(site string, bound int64, r io.ReadCloser) io.ReadCloser {
	return &countingReader{r, newHit(site, float64(bound), 3), bound + 1}
}

type countingReader struct {
	io.ReadCloser
	hit       hit
	bytesLeft int64
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	r.bytesLeft -= int64(n)
	if r.bytesLeft <= 0 {
		r.hit.write()
	}
	return n, err
}

type hit struct {
	site    string
	bound   float64
	callers [6]uintptr
}

func newHit(site string, bound float64, skip int) hit {
	h := hit{site: site, bound: bound}
	runtime.Callers(skip, h.callers[:])
	return h
}

func note(site string, bound float64) { newHit(site, bound, 4).write() }

// hitsPerSiteMax ends the notes about a site whose bound changes all the time, such as a deadline.
const hitsPerSiteMax = 2000

var (
	folder, _ = os.Getwd() // before a test changes it
	fileName  = os.Getenv(FileEnvVar)

	mu         sync.Mutex
	written    = map[hit]bool{}
	hitsBySite = map[string]int{}
)

func (h hit) write() {
	mu.Lock()
	defer mu.Unlock()
	if fileName == "" || written[h] || hitsBySite[h.site] == hitsPerSiteMax {
		return
	}
	written[h] = true
	hitsBySite[h.site]++
	appendLine(h)
}

// appendLine has its own copy of the hit, which escapes to the heap, so that a repeated hit allocates nothing.
//
//go:noinline
func appendLine(h hit) {
	line := fmt.Sprint(folder, "\t", h.site, "\t", h.bound)
	frames := runtime.CallersFrames(h.callers[:])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		line += fmt.Sprint("\t", path.Base(frame.File), ":", frame.Line)
	}
	f, err := os.OpenFile(fileName, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return // the limit then counts as not reached
	}
	defer f.Close()
	fmt.Fprintln(f, line)
}
