package atomicfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestFailedWriteKeepsTheOldFile(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "new", "folder")
	path := filepath.Join(folder, "file")
	if err := errors.Join(MkdirAll(folder, 0o700), Write(path, 0o644, strings.NewReader("old"))); err != nil {
		t.Fatal(err)
	}
	broken := io.MultiReader(strings.NewReader("new"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := Write(path, 0o644, broken); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got the error %v, want that of the reader", err)
	}
	if text, err := os.ReadFile(path); string(text) != "old" {
		t.Errorf("the file has %q, %v; want its old content", text, err)
	}
	if names, _ := os.ReadDir(folder); len(names) != 1 {
		t.Errorf("the folder has %v, want no temporary file", names)
	}
}
