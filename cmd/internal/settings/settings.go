// Package settings reads the settings file of "serve", "node run" and "frontend run".
//
// The file has no schema of its own. Every flag of these commands is a key, and an environment variable: --data-dir is
// data_dir and HOLDFAST_DATA_DIR. A flag overrides the variable, and the variable overrides the file. What is too
// structured for a flag, such as a theme, is a section: a field of a struct that the caller provides.
package settings

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
)

const fileBytesMax = 1 << 20

// Settings are the settings of one command. Fill in the exported fields, then call ReadEnvironment and ReadFile.
type Settings struct {
	// Flags are the command's flags after the command line was parsed. They receive the values.
	Flags *pflag.FlagSet
	// All has spare copies of the flags of all commands that share the file. A key of another command is checked, and
	// then ignored.
	All *pflag.FlagSet
	// Sections points to a struct with yaml tags, which receives the keys that are not flags.
	Sections any
	// IgnoresSections is true if the command does not use Sections. They are still checked.
	IgnoresSections bool
	// Choices lists the valid values of flags that have few, by the flag's name.
	Choices map[string][]string
	// Formats has the form that a text must have unless it is empty, by its key, such as listen or smtp.from.
	Formats map[string]Format

	sources  map[string]string // where each value came from, by key; flags and defaults are not listed
	sections []yamlfile.Entry
}

// Format is the form of a text.
type Format struct {
	Description string // completes "must be"
	Matches     func(value string) bool
}

// CheckFlags returns an error for the first flag whose value lacks its format.
func (s *Settings) CheckFlags() (err error) {
	s.Flags.VisitAll(func(f *pflag.Flag) {
		format, ok := s.Formats[keyOf(f.Name)]
		if value := f.Value.String(); err == nil && ok && value != "" && !format.Matches(value) {
			err = fmt.Errorf("%s: must be %s", cmp.Or(s.sources[keyOf(f.Name)], "--"+f.Name), format.Description)
		}
	})
	return invalid(err)
}

// checkFormats reports the values in an entry that lack their format.
func (s *Settings) checkFormats(file *yamlfile.File, path string, n *yaml.Node) {
	switch format, ok := s.Formats[path]; {
	case n.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			s.checkFormats(file, path+"."+pair[0].Value, pair[1])
		}
	case ok && n.Kind == yaml.ScalarNode && !yamlfile.IsNull(n) && n.Value != "" && !format.Matches(n.Value):
		file.Report(n, path, "must be %s", format.Description)
	}
}

func keyOf(flag string) string { return strings.ReplaceAll(flag, "-", "_") }

// Variable returns the name of the environment variable of a flag.
func Variable(flag string) string { return "HOLDFAST_" + strings.ToUpper(keyOf(flag)) }

func invalid(err error) error {
	if err == nil {
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "settings", Message: "nothing was started:\n" + err.Error()}
}

// ReadEnvironment sets each flag that was not given from its environment variable, unless that is empty.
func (s *Settings) ReadEnvironment() error {
	var all []error
	s.Flags.VisitAll(func(f *pflag.Flag) {
		if value := os.Getenv(Variable(f.Name)); value != "" && !f.Changed {
			if !s.set(f, value) {
				all = append(all, fmt.Errorf("%s: must be %s", Variable(f.Name), s.describe(f)))
			}
			s.record(f, Variable(f.Name))
		}
	})
	return invalid(errors.Join(all...))
}

// Default sets a flag that has no value from any source yet, or an empty one. source says why, for Show. The value must be valid.
func (s *Settings) Default(flag, value, source string) {
	if f := s.Flags.Lookup(flag); (!f.Changed || f.Value.String() == "") && value != "" && s.set(f, value) {
		s.record(f, source)
	}
}

func (s *Settings) set(f *pflag.Flag, value string) (ok bool) {
	choices := s.Choices[f.Name]
	return (choices == nil || value == "" || slices.Contains(choices, strings.ToLower(value))) &&
		f.Value.Set(value) == nil
}

func (s *Settings) record(f *pflag.Flag, source string) {
	if s.sources == nil {
		s.sources = map[string]string{}
	}
	f.Changed = true
	s.sources[keyOf(f.Name)] = source
}

func (s *Settings) describe(f *pflag.Flag) string {
	if choices := s.Choices[f.Name]; choices != nil {
		return "one of " + strings.Join(choices, ", ")
	}
	return yamlfile.Describe(f.Value.Type())
}

// ReadFile sets the flags that have no value yet, and the sections. The error lists all mistakes of the file, and is of
// kind holdfast.Invalid. Relative paths in the file start at the file's folder.
func (s *Settings) ReadFile(path string) error {
	file, err := yamlfile.Open(path, fileBytesMax)
	if err != nil {
		return invalid(err)
	}
	sections := reflect.ValueOf(s.Sections).Elem()
	fields := yamlfile.Fields(sections.Type())
	known := slices.Sorted(maps.Keys(fields))
	s.All.VisitAll(func(f *pflag.Flag) { known = append(known, keyOf(f.Name)) })
	for _, e := range file.Entries(file.Root, "", known) {
		field, isSection := fields[e.Key]
		name := strings.ReplaceAll(e.Key, "_", "-")
		f := s.Flags.Lookup(name)
		used := isSection && !s.IgnoresSections || f != nil && !f.Changed
		s.checkFormats(file, e.Path, e.Value)
		resolvePaths(file, filepath.Dir(path), e, used)
		switch {
		case yamlfile.IsNull(e.Value):
		case isSection:
			file.Decode(e.Value, e.Path, sections.FieldByIndex(field.Index).Addr().Interface())
			if used {
				s.sections = append(s.sections, e)
			}
		case used:
			s.setFromFile(file, f, e)
			s.record(f, fmt.Sprintf("%s:%d", path, e.Value.Line))
		default:
			s.setFromFile(file, s.All.Lookup(name), e)
		}
	}
	return invalid(file.Err())
}

func (s *Settings) setFromFile(file *yamlfile.File, f *pflag.Flag, e yamlfile.Entry) {
	var items []string
	switch list, isList := f.Value.(pflag.SliceValue); {
	case e.Value.Kind == yaml.ScalarNode && s.set(f, e.Value.Value):
	case isList && e.Value.Decode(&items) == nil && list.Replace(items) == nil:
	default:
		file.Report(e.Value, e.Path, "must be %s", s.describe(f))
	}
}

// namesFile reports whether the value of a key is the path of a file that must exist.
func namesFile(key string) bool {
	return hasSuffix(key, "_file", "_files", "_config") || key == "tls_cert" || key == "tls_key"
}

func namesFolder(key string) bool {
	return hasSuffix(key, "_dir") || key == "identity" || key == "backup_to"
}

func hasSuffix(key string, suffixes ...string) bool {
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(key, suffix) })
}

// resolvePaths makes the relative paths in an entry start at folder. With mustExist, it reports missing files.
func resolvePaths(file *yamlfile.File, folder string, e yamlfile.Entry, mustExist bool) {
	switch n := e.Value; {
	case n.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			key := pair[0].Value
			resolvePaths(file, folder, yamlfile.Entry{Key: key, Path: e.Path + "." + key, Value: pair[1]}, mustExist)
		}
	case n.Kind == yaml.SequenceNode:
		for i, item := range n.Content {
			path := fmt.Sprintf("%s[%d]", e.Path, i)
			resolvePaths(file, folder, yamlfile.Entry{Key: e.Key, Path: path, Value: item}, mustExist)
		}
	case n.Kind != yaml.ScalarNode || yamlfile.IsNull(n) || n.Value == "":
	case namesFile(e.Key), namesFolder(e.Key) && n.Value != None && !strings.Contains(n.Value, "://"):
		if !filepath.IsAbs(n.Value) {
			absolute, _ := filepath.Abs(filepath.Join(folder, n.Value))
			n.Value = cmp.Or(absolute, n.Value)
			n.Tag = "!!str"
		}
		if _, err := os.Stat(n.Value); mustExist && namesFile(e.Key) && errors.Is(err, os.ErrNotExist) {
			file.Report(n, e.Path, "there is no such file; the value is a path, not the file's content")
		}
	}
}

// None is the value that turns off a setting whose default is a folder.
const None = "none"
