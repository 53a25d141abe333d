package organize

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func init() { screen(drawImport) }

// orderImport repeats the operation until nothing remains. It fails if a line was not imported, so that a script notices.
func orderImport(a *cli.App) *command {
	c, in := fromRow(a, organizer.ImportTickets)
	c.run = func() error {
		in.Data = gzipped(in.Data)
		first, err := call(c, organizer.ImportTickets, *in)
		last := first
		for err == nil && last.Remaining > 0 {
			c.app.Progress("%d of %d tickets are left", last.Remaining, first.Added)
			in.SkipProblems = true // the file was accepted, and must not be left half imported
			last, err = call(c, organizer.ImportTickets, *in)
		}
		if err != nil {
			return err
		}
		first.Added -= last.ConflictCount - first.ConflictCount
		first.Problems = last.Problems
		first.ConflictCount = last.ConflictCount
		first.Remaining = 0
		if in.DryRun {
			c.app.Progress("dry run: nothing was changed")
		}
		return c.printCheck(first, len(first.Problems) == 0, "lines that cannot be imported: %d", first.ProblemCount+first.ConflictCount)
	}
	return c
}

// gzipped compresses a file unless that was done.
func gzipped(data []byte) []byte {
	if _, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		return data
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	_, _ = w.Write(data) // a buffer does not fail
	_ = w.Close()
	return packed.Bytes()
}

func drawImport(w io.Writer, r organizer.ImportResult) {
	fmt.Fprintf(w, "added\t%d (%d suspended, %d without a code)\nchanged\t%d\ncancelled\t%d\nunchanged\t%d\nskipped\t%d\n",
		r.Added, r.Suspended, r.WithoutCode, r.Changed, r.Cancelled, r.Unchanged, r.Skipped)
	for _, field := range slices.Sorted(maps.Keys(r.Columns)) {
		fmt.Fprintf(w, "column %s\t%q\n", field, r.Columns[field])
	}
	for _, date := range r.Dates {
		fmt.Fprintf(w, "%s\ttickets: %d, add-ons: %d, %s\n", date.Event, date.Tickets, date.AddOns,
			holdfast.Money{AmountMinor: date.AmountMinor, Currency: r.Currency})
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(w, "warning\t%s\n", warning)
	}
	for _, problem := range r.Problems {
		kind := "problem"
		if problem.Conflict {
			kind = "conflict"
		}
		fmt.Fprintf(w, "%s\t%s: %s\n", kind, strings.TrimSuffix(fmt.Sprintf("line %d, %s", problem.Line, problem.ID), ", "), problem.Message)
	}
}

// turnstileExport prints the next cursor beside the file, which has only codes.
func turnstileExport(a *cli.App) *command {
	c, in := fromRow(a, organizer.ExportTurnstileCodes)
	c.run = func() error {
		file, err := call(c, organizer.ExportTurnstileCodes, *in)
		if err == nil {
			err = c.print(file)
		}
		if err == nil {
			c.app.Progress("next cursor: %s", strings.TrimSuffix(file.Name[strings.LastIndex(file.Name, "-")+1:], ".txt"))
		}
		return err
	}
	return c
}
