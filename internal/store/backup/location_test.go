package backup

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

// A listing that misses a manifest would make a complete backup look abandoned.
func TestFolderThatVanishesHidesNoOtherFile(t *testing.T) {
	f := folder(t.TempDir())
	for _, name := range []string{"a/file", "b/file", "c/file"} {
		if err := f.Put(t.Context(), name, strings.NewReader("x")); err != nil {
			t.Fatal(err)
		}
	}
	var seen []string
	err := f.walk(func(name string, _ fs.DirEntry) error {
		seen = append(seen, name)
		return os.RemoveAll(f.path("b"))
	})
	if want := []string{"a/file", "c/file"}; err != nil || !slices.Equal(seen, want) {
		t.Errorf("got %q, %v; want %q", seen, err, want)
	}
}
