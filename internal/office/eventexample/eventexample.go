// Package eventexample has the event files that "holdfast event example" prints.
package eventexample

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// Arena is an event file that shows all commonly used features. "holdfast demo" uses it as its default event.
var Arena = upcoming(arena, time.Now())

// Theatre is an event file with a seating plan, sale phases, price types, add-ons and checkout questions.
var Theatre = upcoming(theatre, time.Now())

// Show is the file of a play with three dates.
var Show = upcoming(show, time.Now())

// Festival has three days, day tickets, a pass, add-ons and entrances.
var Festival = upcoming(festival, time.Now())

// Tour has six dates at three venues, with one waiting room.
var Tour = upcoming(tour, time.Now())

// Club has five games, a price class and a season ticket.
var Club = upcoming(club, time.Now())

var (
	//go:embed club.yaml
	club []byte
	//go:embed festival.yaml
	festival []byte
	//go:embed tour.yaml
	tour []byte
	//go:embed show.yaml
	show []byte
	//go:embed event.yaml
	arena []byte
	//go:embed theatre.yaml
	theatre []byte
)

// upcoming moves a file's dates by whole years, so that its event is still to come: a sale ends with its event. The
// files' first date that counts is in September 2027.
func upcoming(file []byte, now time.Time) []byte {
	year := max(2027, now.AddDate(0, 4, 0).Year())
	return bytes.ReplaceAll(file, []byte(" 2027-"), fmt.Appendf(nil, " %d-", year))
}

// Files has the image that the examples refer to.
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
