package fsm

// putChunks stores b as a linked list of fixed-size chunks. It returns the index of the first chunk, or 0 if b is
// empty.
func (s *state) putChunks(b []byte) (first uint32) {
	if len(b) == 0 {
		return 0
	}
	for at := (len(b) - 1) / chunkBytes * chunkBytes; at >= 0; at -= chunkBytes {
		c := chunkRecord{Next: first}
		copy(c.Bytes[:], b[at:])
		first = s.chunks.Add(c)
	}
	return first
}

// readChunks reads n bytes from the linked list of chunks that starts at the given index, and appends them to a slice.
func (s *state) readChunks(first uint32, n int, to []byte) []byte {
	for at := first; n > 0; at = s.chunks.At(at).Next {
		take := min(n, chunkBytes)
		to = append(to, s.chunks.At(at).Bytes[:take]...)
		n -= take
	}
	return to
}

func (s *state) dropChunks(first uint32) {
	for at := first; at != 0; {
		next := s.chunks.At(at).Next
		s.chunks.Remove(at)
		at = next
	}
}
