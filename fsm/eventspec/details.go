package eventspec

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Details describe the show to buyers.
type Details struct {
	// Groups events that are different dates of the same show: see Spec.ShowKey.
	Show string `cbor:"1,keyasint,omitzero"`
	// PriceClass names the price class of a show's date, for reports. Show.Event sets it, and buyers do not see it.
	PriceClass  string `cbor:"16,keyasint,omitzero"`
	Description string `cbor:"2,keyasint,omitzero"` // Markdown
	Image       Image  `cbor:"3,keyasint,omitzero"`
	Venue       Venue  `cbor:"4,keyasint,omitzero"`
	// Doors (when the doors open), Starts and Ends are in the venue's time zone.
	Doors      LocalTime `cbor:"5,keyasint,omitzero"`
	Starts     LocalTime `cbor:"6,keyasint,omitzero"`
	Ends       LocalTime `cbor:"7,keyasint,omitzero"`
	Performers []string  `cbor:"8,keyasint,omitempty"`
	Contact    Contact   `cbor:"9,keyasint,omitzero"` // the organizer's contact details
	// ShowTitle is set if Spec.Title is the date's own.
	ShowTitle string `cbor:"10,keyasint,omitzero"`
	DateText  string `cbor:"11,keyasint,omitzero"` // Markdown; see About
	DateImage Image  `cbor:"12,keyasint,omitzero"` // see Poster
}

// Image identifies the event's image. The image data is stored separately, to keep the spec small.
type Image struct {
	// SHA-256 of the file; zero means no image.
	Hash   [32]byte `cbor:"1,keyasint,omitzero"`
	Width  uint16   `cbor:"2,keyasint,omitzero"`
	Height uint16   `cbor:"3,keyasint,omitzero"`
}

// Venue is where the event takes place. Spec.TimeZone has its time zone.
type Venue struct {
	Name    string `cbor:"1,keyasint,omitzero"`
	Address string `cbor:"2,keyasint,omitzero"`
	City    string `cbor:"3,keyasint,omitzero"`
}

// Contact is the point of contact for buyers' questions.
type Contact struct {
	Name  string `cbor:"1,keyasint,omitzero"`
	Email string `cbor:"2,keyasint,omitzero"`
}

// Limits of Details.
const (
	// These count characters.
	TitleMax       = 150
	DescriptionMax = 16 << 10
	DetailMax      = 200 // limit for all other text fields

	DescriptionBytesMax = utf8.UTFMax * DescriptionMax
	DetailBytesMax      = utf8.UTFMax * DetailMax
	PerformersMax       = 64
)

// MissingFields lists the fields that must still be set before the event can be published, by their names in the event
// file.
func (s *Spec) MissingFields() (fields []string) {
	for _, f := range []struct {
		name    string
		present bool
	}{
		{"title", s.Title != ""}, {"venue.name", s.Details.Venue.Name != "" || s.Vouchers.Enabled},
		{"venue.time_zone", s.TimeZone.Name != ""}, {"starts", s.Details.Starts.IsSet() || s.Vouchers.Enabled},
	} {
		if !f.present {
			fields = append(fields, f.name)
		}
	}
	return fields
}

// EndMs returns the Unix time in milliseconds from which the event is over: its end or, without one, 24 hours after its
// start. A start without a time of day lasts until the next morning. It returns 0 if the event has neither, and so is never
// over.
func (s *Spec) EndMs() int64 {
	switch d := &s.Details; {
	case d.Ends.IsSet() || !d.Starts.IsSet():
		return d.Ends.UnixMs
	case d.Starts.DayOnly:
		_, sinceMidnightMs, _ := d.Starts.wallClock()
		return d.Starts.UnixMs - sinceMidnightMs + dayMs + NightEndsHour*hourMs
	default:
		return d.Starts.UnixMs + dayMs
	}
}

// IsOver reports whether the event has ended by a Unix time in milliseconds: see EndMs.
func (s *Spec) IsOver(nowMs int64) bool { return s.EndMs() != 0 && s.EndMs() <= nowMs }

// A detail pairs a pointer to a field of Details with that field's name in the event file.
type detail[T any] struct {
	field string
	value *T
}

// texts returns the short text fields.
func (d *Details) texts() []detail[string] {
	return []detail[string]{
		{"show", &d.Show}, {"venue.name", &d.Venue.Name}, {"venue.address", &d.Venue.Address},
		{"venue.city", &d.Venue.City}, {"price_class", &d.PriceClass},
		{"contact.name", &d.Contact.Name}, {"contact.email", &d.Contact.Email},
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
	if n := utf8.RuneCountInString(d.About()); n > DescriptionMax {
		return invalid("description", "%d characters, at most %d", n, DescriptionMax)
	}
	if !printable(strings.ReplaceAll(d.About(), "\n", "")) {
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
	if mail := d.Contact.Email; mail != "" &&
		(strings.Count(mail, "@") != 1 || strings.ContainsAny(mail, " <>,;\"'&?")) {
		return invalid("contact.email", "%q is not an email address", mail)
	}
	return cmp.Or(validLine("show_title", d.ShowTitle, TitleMax), d.Image.validate(), d.DateImage.validate())
}

func (p Image) validate() error {
	if (p.Hash == [32]byte{}) != (p.Width == 0) || (p.Width == 0) != (p.Height == 0) {
		return invalid("image", "%d × %d pixels", p.Width, p.Height)
	}
	return nil
}

func (d *Details) validateOrderOfTimes() error {
	last := int64(0)
	for _, f := range d.times() {
		if f.value.UnixMs != 0 && f.value.UnixMs < last {
			return invalid(f.field, "the times must be in order: doors, starts, ends")
		}
		last = max(last, f.value.UnixMs)
	}
	return nil
}

func validDetail(field, text string) error { return validLine(field, text, DetailMax) }

// ShortName returns the name by which fans tell the dates of a tour apart, such as "Leeds, City Hall".
func (v Venue) ShortName() string { return strings.Trim(v.City+", "+v.Name, ", ") }
