package codec

import "fmt"

// This file bounds the memory that hostile input can make the decoder allocate.

const (
	// elementBytesMin is the size of the shortest struct that is not empty. An empty one takes one byte in the input, but
	// may take a hundred in memory.
	elementBytesMin = 3
	// shortElementsMax is how many elements may be shorter: empty spans, and the lists of small numbers.
	shortElementsMax = listMax + 8192
)

// checkElements refuses b if its lists have more elements in total than valid input of its size can have. It allocates
// nothing, and leaves malformed input to the decoder.
func checkElements(b []byte) error {
	if len(b) <= shortElementsMax {
		return nil
	}
	// Major types, RFC 8949 section 3.1.
	const (
		byteString = 2
		textString = 3
		list       = 4
	)
	most := uint64(len(b)/elementBytesMin + shortElementsMax)
	elements := uint64(0)
	for rest := b; len(rest) > 0; {
		major := rest[0] >> 5
		n := uint64(rest[0] & 31)
		rest = rest[1:]
		if n >= 24 { // the number follows in 1, 2, 4 or 8 bytes
			size := 1 << (n - 24)
			if size > min(8, len(rest)) {
				return nil
			}
			n = 0
			for _, digit := range rest[:size] {
				n = n<<8 | uint64(digit)
			}
			rest = rest[size:]
		}
		switch major {
		case byteString, textString:
			rest = rest[min(n, uint64(len(rest))):]
		case list:
			if n > most-elements {
				return fmt.Errorf("its lists have more than %d elements, which is too many for %d bytes", most, len(b))
			}
			elements += n
		}
	}
	return nil
}
