package eventfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const (
	// BytesMax is the size limit of an event file. It is enough to list every seat of a large venue.
	BytesMax = 4 << 20
	// valuesMax limits the number of values in a file after YAML aliases are expanded. With nested aliases, a few lines
	// could otherwise exhaust the memory.
	valuesMax  = 1 << 20
	nestingMax = 32
	// errorsMax is how many errors of one file are reported.
	errorsMax = 20
	// errorsKeptMax limits the errors in memory: one range of names can cause thousands.
	errorsKeptMax = 1000
)

// FieldError is one mistake in a description. See Errors.
type FieldError struct {
	File    string
	Line    int    // 0 if the description comes from no file
	Field   string // such as sections[3].tier, numbered as in the file
	Message string

	// Missing is set if Field is required, and the file does not have it.
	Missing bool
	// OneOf is set if the entry at Field must have exactly one of these fields, such as price and price_minor.
	OneOf []string
}

func (f *FieldError) Error() string {
	if f.Line == 0 {
		return f.Field + ": " + f.Message
	}
	return fmt.Sprintf("%s:%d: %s: %s", f.File, f.Line, f.Field, f.Message)
}

// Errors returns the mistakes that an error of this package reports. It returns nil for an error that concerns no
// field, such as a text that is not YAML.
func Errors(err error) (all []*FieldError) {
	switch e := err.(type) {
	case *FieldError:
		return []*FieldError{e}
	case interface{ Unwrap() error }:
		return Errors(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, one := range e.Unwrap() {
			all = append(all, Errors(one)...)
		}
	}
	return all
}

// A reader holds the state of parsing one event file.
type reader struct {
	name       string
	root       *yaml.Node
	valueCount int // number of values read so far
	tooLarge   bool
	within     string // path of the part that this reader is for, which begins the fields of its errors; usually empty
	sources    Sources
	spec       eventspec.Spec
	show       eventspec.Show // its dates and plans
	image      []byte
	errs       []*FieldError

	dateImages  [][]byte
	dateImageOf map[Image]eventspec.Image

	savedVenues          map[[2]string]savedVenue // by slug and plan
	usesSavedVenues      bool
	planUnits, planParts int // of the dates' plans together
	// skipDefaults becomes File.SkipDefaults.
	skipDefaults []string
	// fileFields maps the spec's field paths to paths in the file, so that errors point to the right line. The paths can
	// differ: for example, one entry with "names: 101-116" becomes 16 sections.
	fileFields map[string]string

	// counted has the standing sections whose spans are only quantities, each with a field that says so.
	counted    map[holdfast.SectionIndex]string
	quantities []dateQuantities // of each date
	// dateQuantities collects the quantities of the date's allocation that is being read. It is nil outside a date.
	dateQuantities map[holdfast.SectionIndex]int
}

// File is a valid event, together with the image that it refers to.
type File struct {
	// Spec is the event. If there are Dates, it is what they share, and is not applied itself: see Events.
	Spec  eventspec.Spec
	Dates []eventspec.Date        // a date has no name if the file gives none; the seasons come last
	Plans []eventspec.SeatingPlan // those that the dates name
	Image []byte                  // nil if there is no image, or the file refers to it only by hash
	// Classes are the price classes of a show.
	Classes []eventspec.PriceClass
	// DateImages has the contents of the dates' own images that the file refers to by a file's name.
	DateImages [][]byte
	// SkipDefaults names the parts that FillDefaults leaves empty.
	SkipDefaults []string
	// UsesSavedVenues is true if a venue was copied from a saved one while the file was read.
	UsesSavedVenues bool
}

// Sources has what a file can refer to. Either field may be nil.
type Sources struct {
	Folder fs.FS // images, descriptions and seating plans
	Venues SavedVenues
}

// Load reads an event file, and the files beside it that it refers to: an image, a description or a seating plan.
func Load(path string) (File, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return File{}, invalidFile(err)
	}
	return ParseIn(os.DirFS(filepath.Dir(path)), path, text)
}

// LoadFS is like Load for a file in fsys, such as an embed.FS.
func LoadFS(fsys fs.FS, name string) (File, error) {
	text, err := fs.ReadFile(fsys, name)
	if err != nil {
		return File{}, invalidFile(err)
	}
	folder, err := fs.Sub(fsys, path.Dir(name))
	if err != nil {
		return File{}, invalidFile(err)
	}
	return ParseIn(folder, name, text)
}

// Parse parses an event file that does not refer to other files. name is used in error messages.
func Parse(name string, text []byte) (File, error) { return ParseIn(nil, name, text) }

// ParseIn is like Parse, but reads the files that text refers to from folder.
func ParseIn(folder fs.FS, name string, text []byte) (File, error) {
	return Sources{Folder: folder}.Parse(name, text)
}

// Parse is like the function Parse, for a file that may refer to the sources.
func (s Sources) Parse(name string, text []byte) (File, error) {
	if len(text) > BytesMax {
		return File{}, invalidFile(fmt.Errorf("%s: %d bytes, at most %d", name, len(text), BytesMax))
	}
	doc, err := parseYAML(text)
	if err != nil {
		return File{}, invalidFile(fmt.Errorf("%s: %w", name, err))
	}
	if len(doc.Content) == 0 {
		return File{}, invalidFile(fmt.Errorf("%s: the file is empty", name))
	}
	return readFile(s, name, doc.Content[0])
}

// LooksLikeEvent tells an event file from other YAML files, such as seating plans. It is enough that the text has one
// of the fields that occur only in event files, so a single misspelt field does not get a file skipped. Invalid YAML
// also counts as an event file, so that its syntax error is reported.
func LooksLikeEvent(text []byte) bool {
	doc, err := parseYAML(text)
	if err != nil || len(doc.Content) == 0 {
		return err != nil
	}
	top := doc.Content[0]
	if top.Kind != yaml.MappingNode {
		return top.ShortTag() != "!!null"
	}
	for i := 0; i+1 < len(top.Content); i += 2 {
		switch top.Content[i].Value {
		case "currency", "starts", "dates", "venue", "checkout":
			return true
		}
	}
	return false
}

// Build checks an event that does not refer to files, and returns it as Parse would. Errors name fields by their keys
// in an event file, such as sections[0].tier.
func (e Event) Build() (File, error) { return e.BuildIn(nil) }

// BuildIn is like Build, but reads the files that e refers to from folder.
func (e Event) BuildIn(folder fs.FS) (File, error) {
	var root yaml.Node
	if err := root.Encode(e); err != nil {
		return File{}, invalidFile(err)
	}
	return readFile(Sources{Folder: folder}, "", &root)
}

// readFile checks and converts a YAML document. name is empty if the document comes from no file.
func readFile(sources Sources, name string, root *yaml.Node) (File, error) {
	f := &reader{name: name, sources: sources, root: root, fileFields: map[string]string{}, savedVenues: map[[2]string]savedVenue{},
		dateImageOf: map[Image]eventspec.Image{}}
	f.checkSchema(schemaURL)
	if len(f.errs) == 0 {
		var in Event
		if err := root.Decode(&in); err != nil {
			return File{}, invalidFile(fmt.Errorf("%s: %w", cmp.Or(name, "event"), err))
		}
		f.readEvent(&in)
	}
	if len(f.errs) == 0 {
		f.checkSpec()
	}
	if len(f.errs) == 0 {
		f.checkDates()
	}
	if len(f.errs) > 0 {
		return File{}, invalidFile(f.errors())
	}
	return File{Spec: f.spec, Dates: f.show.Dates, Plans: f.show.Plans, Image: f.image, SkipDefaults: f.skipDefaults,
		Classes: f.show.Classes, DateImages: f.dateImages, UsesSavedVenues: f.usesSavedVenues}, nil
}

func invalidFile(err error) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "event file", Message: "the event was not changed", Err: err}
}

// errors returns up to errorsMax of the recorded errors, sorted by line number.
func (f *reader) errors() error {
	slices.SortStableFunc(f.errs, func(a, b *FieldError) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Field, b.Field))
	})
	var errs []error
	for _, err := range f.errs[:min(len(f.errs), errorsMax)] {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// checkSpec runs the server's validation on f.spec, and records any error with its line number in the event file.
func (f *reader) checkSpec() {
	var e *holdfast.Error
	if errors.As(f.spec.ValidateNew(), &e) {
		f.addSpecError(e)
	}
}

func (f *reader) addSpecError(e *holdfast.Error) {
	for field := e.Field; field != ""; field = field[:max(strings.LastIndexAny(field, ".["), 0)] {
		if place, ok := f.fileFields[field]; ok {
			f.addError(place, "%s", e.Message)
			return
		}
	}
	f.addError(e.Field, "%s", e.Message)
}

// addError records an error for a field path such as sections[3].tier. If the field is missing from the file, the error
// points to its closest existing parent.
func (f *reader) addError(field, format string, args ...any) {
	if len(f.errs) >= errorsKeptMax {
		return
	}
	if f.within != "" {
		field = join(f.within, field)
	}
	_, line, found := f.find(strings.FieldsFunc(field, func(r rune) bool { return strings.ContainsRune(".[]", r) }))
	f.errs = append(f.errs, &FieldError{
		File:    f.name,
		Line:    line,
		Field:   cmp.Or(found, field, "event"),
		Message: fmt.Sprintf(format, args...),
	})
}

// find walks a path of field names and list indexes through the YAML document. It returns the deepest node that exists,
// with its line number and path.
func (f *reader) find(path []string) (n *yaml.Node, line int, field string) {
	n = f.root
	line = f.root.Line
	for _, name := range path {
		at := resolve(n)
		named := field
		var next *yaml.Node
		switch at.Kind {
		case yaml.SequenceNode:
			if i, err := strconv.Atoi(name); err == nil && i < len(at.Content) {
				next = at.Content[i]
				named = field + "[" + name + "]"
				line = next.Line
			}
		case yaml.MappingNode:
			for i := 0; i+1 < len(at.Content); i += 2 {
				if key := at.Content[i]; key.Value == name {
					next = at.Content[i+1]
					named = join(field, name)
					line = key.Line
					break
				}
			}
		}
		if next == nil {
			break
		}
		n = next
		field = named
	}
	return resolve(n), line, field
}

// resolve returns the node that an alias refers to.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func join(field, name string) string {
	if field == "" {
		return name
	}
	return field + "." + name
}

// Format writes a valid spec as an event file, abbreviating ranges where possible. It is the inverse of Parse.
func Format(s *eventspec.Spec) ([]byte, error) { return (&File{Spec: *s}).Format() }

// Format is like the function Format, and includes the dates.
func (f *File) Format() ([]byte, error) {
	var b bytes.Buffer
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	if err := enc.Encode(f.Describe()); err != nil {
		return nil, fmt.Errorf("event file: %w", err)
	}
	return b.Bytes(), enc.Close()
}
