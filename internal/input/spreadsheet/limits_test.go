package spreadsheet

import (
	"io"
	"strings"
	"testing"
)

func TestAFileThatIsTooLargeDoesNotEndQuietly(t *testing.T) {
	text := strings.Repeat("ann,1\n", headBytes)
	for size, want := range map[int]string{BytesMax: io.EOF.Error(), BytesMax + 1: "the file has more than 256 MiB"} {
		r, err := NewReader(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		r.limit.N -= int64(size - len(text)) // as if the rest of the file had been read
		for err == nil {
			_, err = r.Read()
		}
		if err.Error() != want {
			t.Errorf("%d bytes end with %q, want %q", size, err, want)
		}
	}
}
