package fsm

import "github.com/holdfast-db/holdfast/internal/state/container"

// A chunkTable stores data of variable length.
type chunkTable = container.Slab[chunkSlot, chunkRecord]

// putChunks stores b as a linked list of fixed-size chunks. It returns the index of the first chunk, or 0 if b is
// empty.
func putChunks(chunks *chunkTable, b []byte) (first chunkSlot) {
	if len(b) == 0 {
		return 0
	}
	for at := (len(b) - 1) / chunkBytes * chunkBytes; at >= 0; at -= chunkBytes {
		c := chunkRecord{Next: first}
		copy(c.Bytes[:], b[at:])
		first = chunks.Add(c)
	}
	return first
}

// readChunks reads n bytes from the linked list of chunks that starts at the given index, and appends them to a slice.
func readChunks(chunks *chunkTable, first chunkSlot, n int, to []byte) []byte {
	for at := first; n > 0; at = chunks.At(at).Next {
		take := min(n, chunkBytes)
		to = append(to, chunks.At(at).Bytes[:take]...)
		n -= take
	}
	return to
}

func dropChunks(chunks *chunkTable, first chunkSlot) {
	for at := first; at != 0; {
		next := chunks.At(at).Next
		chunks.Remove(at)
		at = next
	}
}
