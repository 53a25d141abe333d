// Package images stores the images of a shard's events, without duplicates. An event's spec contains only the hash
// of its image, because specs are read often and should stay small.
package images

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// Max is how many distinct images the unfinished events of a shard can have. Together they take at most 64 MiB.
const Max = 128

// Store holds images keyed by the SHA-256 of their content. Changes to a Store do not affect copies of it.
type Store struct {
	byHash map[[32]byte][]byte // copy-on-write: each change replaces the whole map
}

// Len returns the number of images.
func (s *Store) Len() int { return len(s.byHash) }

// Get returns an image, or nil. The caller must not modify it.
func (s *Store) Get(hash [32]byte) []byte { return s.byHash[hash] }

// Put stores a copy of an image.
func (s *Store) Put(data []byte) {
	hash := sha256.Sum256(data)
	if s.byHash[hash] != nil {
		return
	}
	s.byHash = maps.Clone(s.byHash)
	if s.byHash == nil {
		s.byHash = map[[32]byte][]byte{}
	}
	s.byHash[hash] = bytes.Clone(data)
}

// Remove deletes an image.
func (s *Store) Remove(hash [32]byte) {
	if s.byHash[hash] != nil {
		s.byHash = maps.Clone(s.byHash)
		delete(s.byHash, hash)
	}
}

// Write writes the images to a snapshot, ordered by hash.
func (s *Store) Write(f *frame.Writer) {
	f.U32(uint32(len(s.byHash)))
	hashes := slices.SortedFunc(maps.Keys(s.byHash), func(a, b [32]byte) int { return bytes.Compare(a[:], b[:]) })
	for _, hash := range hashes {
		f.Record()
		f.U32(uint32(len(s.byHash[hash])))
		f.Long(s.byHash[hash])
	}
}

// Read decodes the snapshot data produced by Write.
func (s *Store) Read(f *frame.Reader) {
	for range f.Count("images", math.MaxUint16) {
		data := f.Long(f.Count("bytes of an image", command.ImageBytesMax))
		if f.Failed() {
			return
		}
		s.Put(data)
	}
}
