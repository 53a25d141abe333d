package archive

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

// For any file content, each record that the reader returns must have a valid checksum.
func FuzzSegment(f *testing.F) {
	b := segmentHead{Shard: 1, Shards: 2, Before: 5, Chain: 7}.append(nil)
	b, chain := Record{Index: 6, Term: 1, Entry: []byte("one")}.append(b, 7)
	b, _ = Record{Index: 9, Term: 2, Entry: []byte("two")}.append(b, chain)
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := newSegmentReader(bytes.NewReader(b))
		if err != nil {
			return
		}
		again := r.head.append(nil)
		chain := r.head.Chain
		for {
			rec, err := r.next()
			if err != nil {
				if !errors.Is(err, io.EOF) && !errors.Is(err, errTorn) {
					t.Errorf("got %v", err)
				}
				break
			}
			again, chain = rec.append(again, chain)
		}
		if !bytes.HasPrefix(b, again) || int64(len(again)) != r.end {
			t.Errorf("%q was read as %q, to %d", b, again, r.end)
		}
	})
}
