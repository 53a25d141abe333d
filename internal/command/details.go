package command

import (
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Details describe the show to buyers. The state machine only stores them.
type Details struct {
	Show        string // groups events that are different dates of the same show
	Description string // Markdown
	Picture     Picture
	Venue       Venue
	// Doors (when the doors open), Starts and Ends are in the venue's time zone.
	Doors, Starts, Ends LocalTime
	Performers          []string
	Contact             Contact // the organizer's contact details
}

// Picture identifies the event's picture. The image data is stored separately by PutPicture, to keep the spec small.
type Picture struct {
	Hash          [32]byte // SHA-256 of the file; zero means no picture
	Width, Height uint16
}

// Venue is where the event takes place. EventSpec.TimeZone has its time zone.
type Venue struct{ Name, Address string }

// Contact is the point of contact for buyers' questions.
type Contact struct{ Name, Mail string }

// Limits of Details.
const (
	DescriptionBytesMax = 16 << 10
	DetailBytesMax      = 200 // limit for all other text fields
	PerformersMax       = 64
)

// Compile-time check that the size of the largest encoded Details fits in its 16-bit length field.
const _ = uint(1<<16 - 1 - DescriptionBytesMax - (PerformersMax+8)*(1+DetailBytesMax) - 1024)

// MissingFields lists the fields that must still be set before the event can be published, by their names in the event
// file.
func (s *EventSpec) MissingFields() (fields []string) {
	for _, f := range []struct {
		name    string
		present bool
	}{
		{"title", s.Title != ""}, {"venue.name", s.Details.Venue.Name != ""}, {"venue.time_zone", s.TimeZone.Name != ""},
		{"starts", s.Details.Starts.IsSet()},
	} {
		if !f.present {
			fields = append(fields, f.name)
		}
	}
	return fields
}

// A detail pairs a pointer to a field of Details with that field's name in the event file.
type detail[T any] struct {
	field string
	value *T
}

// texts returns the short text fields, in the order in which they are encoded.
func (d *Details) texts() []detail[string] {
	return []detail[string]{
		{"show", &d.Show}, {"venue.name", &d.Venue.Name}, {"venue.address", &d.Venue.Address},
		{"contact.name", &d.Contact.Name}, {"contact.mail", &d.Contact.Mail},
	}
}

func (d *Details) times() []detail[LocalTime] {
	return []detail[LocalTime]{{"doors", &d.Doors}, {"starts", &d.Starts}, {"ends", &d.Ends}}
}

func (d *Details) validate() error {
	for _, f := range d.texts() {
		if err := validDetail(f.field, *f.value); err != nil {
			return err
		}
	}
	if len(d.Description) > DescriptionBytesMax {
		return invalid("description", "%d bytes, at most %d", len(d.Description), DescriptionBytesMax)
	}
	if !printable(strings.ReplaceAll(d.Description, "\n", "")) {
		return invalid("description", "it has control characters, or is not UTF-8")
	}
	if len(d.Performers) > PerformersMax {
		return invalid("performers", "%d, at most %d", len(d.Performers), PerformersMax)
	}
	for i, p := range d.Performers {
		field := fmt.Sprintf("performers[%d]", i)
		if err := validDetail(field, p); err != nil {
			return err
		}
		if p == "" {
			return invalid(field, "it is empty")
		}
	}
	last := int64(0)
	for _, f := range d.times() {
		if f.value.UnixMs != 0 && f.value.UnixMs < last {
			return invalid(f.field, "the times must be in order: doors, starts, ends")
		}
		last = max(last, f.value.UnixMs)
	}
	if mail := d.Contact.Mail; mail != "" && (strings.Count(mail, "@") != 1 || strings.ContainsAny(mail, " <>,;\"'&?")) {
		return invalid("contact.mail", "%q is not a mail address", mail)
	}
	if p := d.Picture; (p.Hash == [32]byte{}) != (p.Width == 0) || (p.Width == 0) != (p.Height == 0) {
		return invalid("picture", "%d × %d pixels", p.Width, p.Height)
	}
	return nil
}

func validDetail(field, text string) error {
	if len(text) > DetailBytesMax {
		return invalid(field, "%d bytes, at most %d", len(text), DetailBytesMax)
	}
	if !printable(text) {
		return invalid(field, "%q is not UTF-8 without control characters", text)
	}
	return nil
}

func (d *Details) isEmpty() bool {
	return d.Description == "" && d.Picture == Picture{} && d.Venue == Venue{} && d.Contact == Contact{} && d.Show == "" &&
		!d.Doors.IsSet() && !d.Starts.IsSet() && !d.Ends.IsSet() && len(d.Performers) == 0
}

// body returns the binary encoding of the details, or nil if they are empty.
func (d *Details) body() (b []byte) {
	if d.isEmpty() {
		return nil
	}
	for _, f := range d.texts() {
		b = appendString(b, *f.value)
	}
	b = binary.LittleEndian.AppendUint16(b, uint16(len(d.Description)))
	b = append(b, d.Description...)
	for _, f := range d.times() {
		b = f.value.append(b)
	}
	b = append(b, byte(len(d.Performers)))
	for _, p := range d.Performers {
		b = appendString(b, p)
	}
	b = append(b, d.Picture.Hash[:]...)
	b = binary.LittleEndian.AppendUint16(b, d.Picture.Width)
	b = binary.LittleEndian.AppendUint16(b, d.Picture.Height)
	return b
}

func (r *reader) details() (d Details) {
	for _, f := range d.texts() {
		*f.value = r.text(f.field, DetailBytesMax)
	}
	n := int(r.u16())
	if r.err == nil && (n > DescriptionBytesMax || n > len(r.b)) {
		r.fail("description", "%d bytes, at most %d", n, min(DescriptionBytesMax, len(r.b)))
	}
	if r.err != nil {
		return d
	}
	if d.Description = string(r.b[:n]); !utf8.ValidString(d.Description) {
		r.fail("description", "it is not UTF-8")
	}
	r.b = r.b[n:]
	for _, f := range d.times() {
		*f.value = r.localTime(f.field)
	}
	for range r.count("performers", int(r.u8()), PerformersMax) {
		d.Performers = append(d.Performers, r.text("performers", DetailBytesMax))
	}
	d.Picture = Picture{Hash: r.id32(), Width: r.u16(), Height: r.u16()}
	if r.err == nil && d.isEmpty() {
		r.fail("body", "the details are present but empty")
	}
	return d
}

// PutPicture stores the image whose hash is in the event's Details.Picture. Events with the same image share one copy.
type PutPicture struct {
	Header
	Data []byte // the image file, 1 to PictureBytesMax bytes
}

// PictureBytesMax is the maximum size of a picture.
const PictureBytesMax = 512 << 10

// Append appends the command's binary encoding to b.
func (c *PutPicture) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutPicture)
	return finishCommand(append(b, c.Data...), at)
}

// PutPicture decodes a PutPicture command from its binary form. The Data field points into cmd.
func (d *Decoder) PutPicture(cmd []byte) (*PutPicture, error) {
	r, c := newReader(cmd, KindPutPicture), &d.picture
	c.Header = r.header()
	if n := len(r.b); r.err == nil && (n == 0 || n > PictureBytesMax) {
		r.fail("picture", "%d bytes, 1 to %d", n, PictureBytesMax)
	}
	c.Data, r.b = r.b, nil
	return c, r.done()
}
