// Package eventexample has the event files that "holdfast event example" prints.
package eventexample

import (
	"embed"
	"errors"
	"io/fs"
)

// Arena is an event file that shows all commonly used features. "holdfast demo" uses it as its default event.
//
//go:embed event.yaml
var Arena []byte

// Theatre is an event file with a seating plan, sale phases, price types, add-ons and checkout questions.
//
//go:embed theatre.yaml
var Theatre []byte

// Files has the picture that the examples refer to.
//
//go:embed lighthouse.jpg
var Files embed.FS

// WithFiles adds Files to a folder, so that an example can be applied without any other file. The folder's own files
// come first.
func WithFiles(folder fs.FS) fs.FS { return withFiles{folder} }

type withFiles struct{ folder fs.FS }

func (w withFiles) Open(name string) (fs.File, error) {
	f, err := w.folder.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		if example, err := Files.Open(name); err == nil {
			return example, nil
		}
	}
	return f, err
}
