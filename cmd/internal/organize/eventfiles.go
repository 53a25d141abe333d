package organize

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

// This file reads event files, and prints their examples and their schema.

func eventExample(a *cli.App) *command {
	examples := map[string][]byte{"arena": eventexample.Arena, "theatre": eventexample.Theatre, "show": eventexample.Show,
		"festival": eventexample.Festival, "tour": eventexample.Tour, "club": eventexample.Club}
	c := newCommand(a, &cobra.Command{
		Use:       "[arena|theatre|show|festival|tour|club]",
		Short:     "Print an example event file: an arena, a theatre with a presale, a show with dates, a festival, a tour or a club",
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{"arena", "theatre", "show", "festival", "tour", "club"},
	})
	c.run = func() error {
		_, err := a.Out.Write(examples[cmp.Or(strings.Join(c.args, ""), "arena")])
		return err
	}
	return c
}

func eventSchema(a *cli.App) *command {
	c := newCommand(a, &cobra.Command{
		Short:   "Print the JSON schema of event files, for completion and validation in editors",
		Example: `  holdfast event schema > event.schema.json`,
		Args:    cobra.NoArgs,
	})
	c.run = func() error {
		_, err := a.Out.Write(eventfile.Schema)
		return err
	}
	return c
}

// readEventFiles reads the event files at paths, each of which is a file or a folder. In a folder, it skips other YAML files,
// such as seating plans. It fails if two files describe the same event. It writes a line to warnings for each
// surprise in a file.
func readEventFiles(paths []string, stdin io.Reader, warnings io.Writer, venues eventfile.SavedVenues) (files []cli.EventFile, err error) {
	names := map[string]string{}
	for _, path := range paths {
		inside, err := eventFilesIn(path)
		if err != nil {
			return nil, cli.InvalidEventFile(err)
		}
		for _, name := range inside {
			f, err := cli.LoadEventFile(name, stdin, venues)
			if err != nil {
				return nil, err
			}
			if other, twice := names[f.Spec.Name]; twice {
				return nil, cli.InvalidEventFile(
					fmt.Errorf("%s: name: %q is also the name in %s", name, f.Spec.Name, other))
			}
			for _, surprise := range eventfile.Surprises(&f.Spec) {
				fmt.Fprintf(warnings, "! %s: %s\n", f.Spec.Name, surprise)
			}
			names[f.Spec.Name] = name
			files = append(files, f)
		}
	}
	return files, nil
}

// eventFilesIn returns path itself, or the event files in a folder and its subfolders in alphabetical order.
func eventFilesIn(path string) (files []string, err error) {
	if info, err := os.Stat(path); path == "-" || err != nil || !info.IsDir() {
		return []string{path}, nil // a missing file is reported when it is read
	}
	err = filepath.WalkDir(path, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != path && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case d.IsDir() || filepath.Ext(name) != ".yaml" && filepath.Ext(name) != ".yml":
			return nil
		}
		text, err := os.ReadFile(name)
		if err == nil && eventfile.LooksLikeEvent(text) {
			files = append(files, name)
		}
		return err
	})
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("%s: the folder has no event files", path)
	}
	return files, err
}
