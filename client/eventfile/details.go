package eventfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"image"
	_ "image/jpeg" // register the supported image formats
	_ "image/png"
	"io/fs"
	"strings"

	"go.yaml.in/yaml/v3"
	_ "golang.org/x/image/webp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file reads and writes the parts of an event file that describe the event to buyers, such as its venue, image
// and start time.

// Venue is where the event takes place.
type Venue struct {
	// Slug of one of the organization's saved venues. The event gets a copy of its name, city, address, time zone and
	// seating plan, apart from what this file gives.
	Saved string `yaml:"saved,omitempty" example:"stadttheater"`
	// Name of the venue.
	Name string `yaml:"name,omitempty" example:"Stadttheater"`
	// The city, by which fans tell the dates of a tour apart.
	City string `yaml:"city,omitempty" example:"Berlin"`
	// Address in one line, as a map finds it.
	Address string `yaml:"address,omitempty" example:"Theaterplatz 1, 10115 Berlin, Germany"`
	// IANA time zone of the venue. Times without an offset are local times of this zone: those of a date of the date's, and
	// all others of the show's. If its rules change, `holdfast event plan` shows which times move.
	TimeZone string `yaml:"time_zone,omitempty" example:"Europe/Berlin"`
	// The seating plan, whose tiers need a price here. With `saved`, the name of one of that venue's plans; the default is
	// its first. For a date, the name of one of `plans`. Or a file with `sections` and `shapes`, relative to this one,
	// as `holdfast venue import` writes it.
	Plan string `yaml:"plan,omitempty" example:"stadttheater.yaml"`
}

func (f *Venue) links(spec any) []link {
	s := spec.(*eventspec.Venue)
	return []link{{&f.Name, &s.Name}, {&f.City, &s.City}, {&f.Address, &s.Address}}
}

// Contact is whom buyers can ask.
type Contact struct {
	// Name of the organizer.
	Name string `yaml:"name,omitempty" example:"Stadttheater"`
	// Email address for questions.
	Email string `yaml:"email,omitempty" example:"tickets@example.org"`
}

func (f *Contact) links(spec any) []link {
	s := spec.(*eventspec.Contact)
	return []link{{&f.Name, &s.Name}, {&f.Email, &s.Email}}
}

// Image is either the name of a file, or the hash and size of an image that is already in the cluster.
type Image struct {
	File string `yaml:"-"` // relative to the folder of the event file
	// Hash of an image that the organization has uploaded.
	SHA256 string `yaml:"sha256,omitempty"`
	// Its width in pixels.
	Width uint16 `yaml:"width,omitempty" max:"imageSideMax"`
	// Its height in pixels.
	Height uint16 `yaml:"height,omitempty" max:"imageSideMax"`
}

// MarshalYAML implements yaml.Marshaler.
func (p Image) MarshalYAML() (any, error) {
	if p.File != "" {
		return p.File, nil
	}
	type fields Image // a type without methods, so that Encode does not call MarshalYAML again
	return fields(p), nil
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (p *Image) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		p.File = n.Value
		return nil
	}
	type fields Image // a type without methods, so that Decode does not call UnmarshalYAML again
	return n.Decode((*fields)(p))
}

func (f *reader) readDetails(in *Event) {
	d := &f.spec.Details
	if in.DescriptionFile != "" {
		text, err := f.readReferencedFile(in.DescriptionFile, eventspec.DescriptionBytesMax)
		if err != nil {
			f.addError("description_file", "%v", err)
		} else if in.Description != "" {
			f.addError("description_file", "give either description or description_file")
		}
		d.Description = strings.ReplaceAll(strings.TrimPrefix(string(text), "\uFEFF"), "\r\n", "\n")
	}
	if in.Image != nil {
		var err error
		if d.Image, f.image, err = f.readImage(in.Image); err != nil {
			f.addError("image", "%v", err)
		}
	}
}

func (f *reader) readTimeZone(name string) {
	if name == "" {
		return
	}
	f.spec.TimeZone = eventspec.TimeZone{Name: f.checkedZone(name, "venue.time_zone"), Release: timezone.Release()}
}

// checkedZone returns the name of a time zone. For an unknown one it returns UTC, or every time would report an error too.
func (f *reader) checkedZone(name, field string) string {
	if _, err := timezone.Load(name); err != nil {
		f.addError(field, "%v%s", err, suggest.DidYouMean(name, timezone.Names()))
		return "UTC"
	}
	return name
}

const imageSideMax = 6000 // maximum width and height, in pixels

// readDateImage reads a date's own image, if it has one. A file that several dates name is decoded once.
func (f *reader) readDateImage(in *Image, field string) eventspec.Image {
	if in == nil {
		return eventspec.Image{}
	}
	if known, ok := f.dateImageOf[*in]; ok {
		return known
	}
	p, data, err := f.readImage(in)
	if err != nil {
		f.addError(field, "%v", err)
	}
	f.dateImageOf[*in] = p
	if data != nil {
		f.dateImages = append(f.dateImages, data)
	}
	return p
}

// readImage returns the hash and size of an image, and the content if it is a file. It decodes the whole image, to reject
// damaged files.
func (f *reader) readImage(in *Image) (p eventspec.Image, data []byte, err error) {
	if in.File == "" {
		hash, err := hex.DecodeString(in.SHA256)
		if err != nil || len(hash) != len(p.Hash) {
			return p, nil, fmt.Errorf("%q is not a SHA-256: 64 hex digits", in.SHA256)
		}
		return eventspec.Image{Hash: [32]byte(hash), Width: in.Width, Height: in.Height}, nil, nil
	}
	data, err = f.readReferencedFile(in.File, command.ImageBytesMax)
	if err != nil {
		return p, nil, err
	}
	size, _, err := image.DecodeConfig(bytes.NewReader(data))
	if err == nil && size.Width <= imageSideMax && size.Height <= imageSideMax {
		_, _, err = image.Decode(bytes.NewReader(data))
	}
	if err != nil {
		return p, nil, fmt.Errorf("%s is not a JPEG, PNG or WebP image, or it is damaged: %w", in.File, err)
	}
	if size.Width > imageSideMax || size.Height > imageSideMax {
		return p, nil, fmt.Errorf("%s has %d × %d pixels, at most %d on each side",
			in.File, size.Width, size.Height, imageSideMax)
	}
	return eventspec.Image{Hash: sha256.Sum256(data), Width: uint16(size.Width), Height: uint16(size.Height)}, data, nil
}

// readReferencedFile reads a file that the event file refers to, such as an image. name is relative to the event
// file's folder.
func (f *reader) readReferencedFile(name string, bytesMax int64) ([]byte, error) {
	if f.sources.Folder == nil {
		return nil, fmt.Errorf("%s: files can be used only beside an event file in a folder", name)
	}
	info, err := fs.Stat(f.sources.Folder, name)
	if err != nil {
		return nil, fmt.Errorf("%w; the name is relative to the event file, without .. and without a / at the start",
			err)
	}
	if info.Size() > bytesMax {
		return nil, fmt.Errorf("%s has %d KiB, at most %d", name, (info.Size()+1023)>>10, bytesMax>>10)
	}
	return fs.ReadFile(f.sources.Folder, name)
}

func formatDetails(out *Event, s *eventspec.Spec) {
	out.Venue.TimeZone = s.TimeZone.Name
	out.Description = s.Details.About()
	out.Image = describeImage(s.Details.Poster())
}

// describeImage returns nil for no image.
func describeImage(p eventspec.Image) *Image {
	if p == (eventspec.Image{}) {
		return nil
	}
	return &Image{SHA256: hex.EncodeToString(p.Hash[:]), Width: p.Width, Height: p.Height}
}
