package cli

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

// EventFile is an event file that was read and checked.
type EventFile struct {
	eventfile.File
	Request organizer.EventFile // its text, and the files that it refers to
}

// LoadEventFile reads an event file and the files that it refers to. If path is "-", it reads the event file from stdin.
// venues may be nil.
func LoadEventFile(path string, stdin io.Reader, venues eventfile.SavedVenues) (EventFile, error) {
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
		return EventFile{}, InvalidEventFile(err)
	}
	folder := recordingFolder{FS: eventexample.WithFiles(os.DirFS(filepath.Dir(path))), read: map[string][]byte{}}
	file, err := eventfile.Sources{Folder: folder, Venues: venues}.Parse(name, text)
	return EventFile{File: file, Request: organizer.EventFile{File: string(text), Files: folder.read}}, err
}

// A recordingFolder keeps the files that are read from it.
type recordingFolder struct {
	fs.FS
	read map[string][]byte
}

// ReadFile implements fs.ReadFileFS.
func (f recordingFolder) ReadFile(name string) ([]byte, error) {
	content, err := fs.ReadFile(f.FS, name)
	if err == nil {
		f.read[name] = content
	}
	return content, err
}

// InvalidEventFile returns the error for event files that cannot be read.
func InvalidEventFile(err error) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "event file", Message: "the event was not changed", Err: err}
}
