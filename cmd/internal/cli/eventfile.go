package cli

import (
	"io"
	"os"
	"path/filepath"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

// LoadEventFile reads an event file and the files that it refers to. If path is "-", it reads the event file from stdin.
func LoadEventFile(path string, stdin io.Reader) (eventfile.File, error) {
	var text []byte
	var err error
	name := path
	if path == "-" {
		name = "standard input"
		text, err = io.ReadAll(io.LimitReader(stdin, eventfile.BytesMax+1))
	} else {
		text, err = os.ReadFile(path)
	}
	if err != nil {
		return eventfile.File{}, InvalidEventFile(err)
	}
	return eventfile.ParseIn(eventexample.WithFiles(os.DirFS(filepath.Dir(path))), name, text)
}

// InvalidEventFile returns the error for event files that cannot be read.
func InvalidEventFile(err error) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "event file", Message: "the event was not changed", Err: err}
}
