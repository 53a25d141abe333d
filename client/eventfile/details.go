package eventfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"image"
	_ "image/jpeg" // register the supported picture formats
	_ "image/png"
	"io/fs"
	"strings"

	"go.yaml.in/yaml/v3"
	_ "golang.org/x/image/webp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/suggest"
	"github.com/holdfast-db/holdfast/internal/timezone"
)

// This file reads and writes the parts of an event file that describe the event to buyers, such as its venue, picture
// and start time.

type detailsFile struct {
	Show            string       `yaml:"show,omitempty"`
	Description     string       `yaml:"description,omitempty"`
	DescriptionFile string       `yaml:"description_file,omitempty"`
	Picture         *pictureFile `yaml:"picture,omitempty"`
	Venue           *venueFile   `yaml:"venue,omitempty"`
	Doors           string       `yaml:"doors,omitempty"`
	Starts          string       `yaml:"starts,omitempty"`
	Ends            string       `yaml:"ends,omitempty"`
	Performers      []string     `yaml:"performers,omitempty"`
	Contact         *contactFile `yaml:"contact,omitempty"`
}

type venueFile struct {
	Name     string `yaml:"name,omitempty"`
	Address  string `yaml:"address,omitempty"`
	TimeZone string `yaml:"time_zone,omitempty"`
	Plan     string `yaml:"plan,omitempty"`
}

type contactFile struct {
	Name string `yaml:"name,omitempty"`
	Mail string `yaml:"mail,omitempty"`
}

// pictureFile is the "picture" field: either a file name, or the hash and size of a picture already in the cluster.
type pictureFile struct {
	file   string
	SHA256 string `yaml:"sha256"`
	Width  uint16 `yaml:"width"`
	Height uint16 `yaml:"height"`
}

func (p *pictureFile) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		p.file = n.Value
		return nil
	}
	type fields pictureFile // a type without methods, so that Decode does not call UnmarshalYAML again
	return n.Decode((*fields)(p))
}

func (f *reader) readDetails(in *detailsFile) {
	d := &f.spec.Details
	d.Show, d.Description, d.Performers = in.Show, in.Description, in.Performers
	if in.DescriptionFile != "" {
		text, err := f.readReferencedFile(in.DescriptionFile, eventspec.DescriptionBytesMax)
		if err != nil {
			f.addError("description_file", "%v", err)
		} else if in.Description != "" {
			f.addError("description_file", "give either description or description_file")
		}
		d.Description = strings.ReplaceAll(strings.TrimPrefix(string(text), "\uFEFF"), "\r\n", "\n")
	}
	if v := in.Venue; v != nil { // read first, because parsing times needs the venue's time zone
		d.Venue = eventspec.Venue{Name: v.Name, Address: v.Address}
		f.readTimeZone(v.TimeZone)
	}
	d.Doors, d.Starts, d.Ends = f.time(in.Doors, "doors"), f.time(in.Starts, "starts"), f.time(in.Ends, "ends")
	if in.Contact != nil {
		d.Contact = eventspec.Contact{Name: in.Contact.Name, Mail: in.Contact.Mail}
	}
	if in.Picture != nil {
		var err error
		if d.Picture, err = f.readPicture(in.Picture); err != nil {
			f.addError("picture", "%v", err)
		}
	}
}

func (f *reader) readTimeZone(name string) {
	if name == "" {
		return
	}
	if _, err := timezone.Load(name); err != nil {
		f.addError("venue.time_zone", "%v%s", err, suggest.DidYouMean(name, timezone.Names()))
		name = "UTC" // continue with UTC; otherwise every time field would report an error too
	}
	f.spec.TimeZone = eventspec.TimeZone{Name: name, Release: timezone.Release()}
}

const pictureSideMax = 6000 // maximum width and height, in pixels

// readPicture returns the hash and size of the event's picture. It decodes the whole image, to reject damaged files.
func (f *reader) readPicture(in *pictureFile) (p eventspec.Picture, err error) {
	if in.file == "" {
		hash, err := hex.DecodeString(in.SHA256)
		if err != nil || len(hash) != len(p.Hash) {
			return p, fmt.Errorf("%q is not a SHA-256: 64 hex digits", in.SHA256)
		}
		return eventspec.Picture{Hash: [32]byte(hash), Width: in.Width, Height: in.Height}, nil
	}
	data, err := f.readReferencedFile(in.file, command.PictureBytesMax)
	if err != nil {
		return p, err
	}
	size, _, err := image.DecodeConfig(bytes.NewReader(data))
	if err == nil && size.Width <= pictureSideMax && size.Height <= pictureSideMax {
		_, _, err = image.Decode(bytes.NewReader(data))
	}
	if err != nil {
		return p, fmt.Errorf("%s is not a JPEG, PNG or WebP picture, or it is damaged: %w", in.file, err)
	}
	if size.Width > pictureSideMax || size.Height > pictureSideMax {
		return p, fmt.Errorf("%s has %d × %d pixels, at most %d on each side", in.file, size.Width, size.Height, pictureSideMax)
	}
	f.picture = data
	return eventspec.Picture{Hash: sha256.Sum256(data), Width: uint16(size.Width), Height: uint16(size.Height)}, nil
}

// readReferencedFile reads a file that the event file refers to, such as a picture. name is relative to the event
// file's folder.
func (f *reader) readReferencedFile(name string, bytesMax int64) ([]byte, error) {
	example, missing := exampleFiles.ReadFile(name)
	if f.folder == nil && missing == nil {
		return example, nil
	}
	if f.folder == nil {
		return nil, fmt.Errorf("%s: files can be used only beside an event file in a folder", name)
	}
	info, err := fs.Stat(f.folder, name)
	if errors.Is(err, fs.ErrNotExist) && missing == nil {
		return example, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; the name is relative to the event file, without .. and without a / at the start", err)
	}
	if info.Size() > bytesMax {
		return nil, fmt.Errorf("%s has %d KiB, at most %d", name, info.Size()>>10, bytesMax>>10)
	}
	return fs.ReadFile(f.folder, name)
}

func formatDetails(s *eventspec.Spec) detailsFile {
	d := &s.Details
	out := detailsFile{Show: d.Show, Description: d.Description, Doors: formatTime(d.Doors), Starts: formatTime(d.Starts), Ends: formatTime(d.Ends), Performers: d.Performers}
	if v := (venueFile{Name: d.Venue.Name, Address: d.Venue.Address, TimeZone: s.TimeZone.Name}); v != (venueFile{}) {
		out.Venue = &v
	}
	if d.Contact != (eventspec.Contact{}) {
		out.Contact = &contactFile{d.Contact.Name, d.Contact.Mail}
	}
	if p := d.Picture; p != (eventspec.Picture{}) {
		out.Picture = &pictureFile{SHA256: hex.EncodeToString(p.Hash[:]), Width: p.Width, Height: p.Height}
	}
	return out
}
