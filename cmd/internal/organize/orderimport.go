package organize

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/input/soldtickets"
	"github.com/holdfast-db/holdfast/internal/process/timing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func init() {
	screen(drawImport)
	screen(drawImportJob)
}

// importPollTime is the time between two questions about a running import.
const importPollTime = 500 * time.Millisecond

// orderImport follows the job to its end. It fails if a line was not imported, so that a script notices.
func orderImport(a *cli.App) *command {
	c, in := fromRow(a, organizer.ImportTickets)
	c.run = func() error {
		in.Data = gzipped(in.Data)
		result, err := call(c, organizer.ImportTickets, *in)
		for err == nil && result.Remaining > 0 && result.Import == "" {
			c.app.Progress("an earlier import has %d tickets left", result.Remaining)
			result, err = call(c, organizer.ImportTickets, *in)
		}
		if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.ConfirmationRequired &&
			c.ask("%s. Import it?", refusal.Reason) {
			in.Confirm = true
			result, err = call(c, organizer.ImportTickets, *in)
		}
		if err == nil && result.Remaining > 0 {
			err = c.finishImport(in, &result)
		}
		if err != nil {
			return err
		}
		if in.DryRun {
			c.app.Progress("dry run: nothing was changed")
		}
		return c.printCheck(result, len(result.Problems) == 0, "lines that cannot be imported: %d", result.ProblemCount+result.ConflictCount)
	}
	return c
}

// finishImport waits for the job of a result, and corrects the result by the conflicts that have come up since.
func (c *command) finishImport(in *organizer.ImportRequest, result *organizer.ImportResult) error {
	ref := organizer.ImportRef{EventRef: in.EventRef, Import: result.Import}
	job, err := c.awaitImport(ref, organizer.Import{Remaining: result.Remaining})
	result.Remaining = 0
	if err != nil || job.ConflictCount == 0 {
		return err
	}
	// The file now differs from the show in just the lines that were not imported.
	again := *in
	again.DryRun = true
	after, err := call(c, organizer.ImportTickets, again)
	if err != nil {
		return err
	}
	result.Problems = after.Problems
	result.ConflictCount = after.ConflictCount
	// The job counts a ticket that changes its date as cancelled and added. That leaves the net change as it is.
	result.Added = max(job.Added-job.Cancelled+result.Cancelled, 0)
	result.Changed = job.Changed + job.Added - result.Added
	result.CheckedIn = job.CheckedIn
	for i := range result.Dates {
		if at := slices.IndexFunc(job.Dates, func(d organizer.ImportedDate) bool { return d.Event == result.Dates[i].Event }); at >= 0 {
			result.Dates[i].ImportCounts = job.Dates[at].ImportCounts
		}
	}
	return nil
}

// awaitImport returns a job once its work is done.
func (c *command) awaitImport(ref organizer.ImportRef, job organizer.Import) (_ organizer.Import, err error) {
	for job.Remaining > 0 && err == nil {
		c.app.Progress("%d tickets are left; the work goes on if you stop this command", job.Remaining)
		timing.Sleep(c.Context(), importPollTime)
		job, err = call(c, organizer.GetImport, ref)
	}
	return job, err
}

// importUndo follows the job to its end. It fails if a ticket stays as the import has left it.
func importUndo(a *cli.App) *command {
	c, in := fromRow(a, organizer.UndoImport)
	c.run = func() error {
		job, err := call(c, organizer.UndoImport, *in)
		if err == nil {
			job, err = c.awaitImport(in.ImportRef, job)
		}
		if err != nil {
			return err
		}
		if in.DryRun {
			c.app.Progress("dry run: nothing was changed")
		}
		return c.printCheck(job, job.Undo.ConflictCount == 0, "tickets that cannot be taken back: %d", job.Undo.ConflictCount)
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
	if r.Import != "" {
		fmt.Fprintf(w, "import\t%s\n", r.Import)
	}
	fmt.Fprintf(w, "added\t%d (%d suspended, %d without a code)\nchanged\t%d\ncancelled\t%d\nunchanged\t%d\nskipped\t%d\nchecked in\t%d\n",
		r.Added, r.Suspended, r.WithoutCode, r.Changed, r.Cancelled, r.Unchanged, r.Skipped, r.CheckedIn)
	for _, field := range slices.Sorted(maps.Keys(r.Columns)) {
		fmt.Fprintf(w, "column %s\t%q\n", field, r.Columns[field])
	}
	if len(r.UnusedColumns) > 0 {
		var quoted []string
		for _, heading := range r.UnusedColumns {
			quoted = append(quoted, strconv.Quote(heading))
		}
		console.Row(w, "unused columns", strings.Join(quoted, ", "))
	}
	if r.Remembered != nil {
		drawImportAnswers(w, r.Remembered)
	}
	for _, date := range r.Dates {
		fmt.Fprintf(w, "%s\ttickets: %d, add-ons: %d, %s; %s\n", date.Event, date.Tickets, date.AddOns,
			console.Minor(date.AmountMinor, r.Currency), describeImportCounts(date.ImportCounts))
	}
	for _, change := range r.Changes {
		who := slices.DeleteFunc([]string{change.ID, change.Name, change.Email, change.Event, change.Seat}, func(s string) bool { return s == "" })
		fmt.Fprintf(w, "line %d\t%s: %s\n", change.Line, strings.Join(who, ", "), change.Text)
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(w, "warning\t%s\n", warning)
	}
	if r.Confirmation != "" && r.Import == "" {
		fmt.Fprintf(w, "needs --yes\t%s\n", r.Confirmation)
	}
	drawImportProblems(w, r.Problems)
	drawImportQuestions(w, &r)
}

func drawImportAnswers(w io.Writer, answers *organizer.ImportAnswers) {
	pairs := func(flag string, all map[string]string) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			fmt.Fprintf(w, "as before\t--%s %q\n", flag, name+"="+all[name])
		}
	}
	pairs("column", answers.Columns)
	pairs("status", answers.Statuses)
	pairs("check-in", answers.CheckIns)
	pairs("product", answers.Products)
	if answers.Quantities != "" {
		fmt.Fprintf(w, "as before\t--quantities %s\n", answers.Quantities)
	}
	if answers.Allocation != "" {
		fmt.Fprintf(w, "as before\t--allocation %q\n", answers.Allocation)
	}
}

// drawImportQuestions names the flags that answer the problems.
func drawImportQuestions(w io.Writer, r *organizer.ImportResult) {
	ask := func(flag string, names []string, value, choices string) {
		for _, name := range names {
			fmt.Fprintf(w, "answer with\t--%s %q: %s\n", flag, name+"="+value, choices)
		}
	}
	ask("column", r.UndecidedFields, "HEADING", "leave the heading out if there is none")
	ask("status", r.UnknownStatuses, "MEANING", strings.Join(soldtickets.States, ", "))
	ask("check-in", r.UnknownCheckIns, "MEANING", "yes, no")
	ask("product", r.UnknownProducts, "NAME", "leave the name out to skip its lines")
	if r.AsksQuantities {
		fmt.Fprintf(w, "answer with\t--quantities: %s\n", strings.Join(soldtickets.QuantityMeanings, ", "))
	}
	if r.AsksOtherDates {
		fmt.Fprint(w, "answer with\t--other-dates: move, keep\n")
	}
}

func describeImportCounts(d organizer.ImportCounts) string {
	return fmt.Sprintf("%d added, %d changed, %d cancelled, %d checked in", d.Added, d.Changed, d.Cancelled, d.CheckedIn)
}

func drawImportProblems(w io.Writer, problems []organizer.ImportProblem) {
	for _, problem := range problems {
		kind := "problem"
		if problem.Conflict {
			kind = "conflict"
		}
		which := slices.DeleteFunc([]string{fmt.Sprint("line ", problem.Line), problem.ID, problem.Name}, func(s string) bool { return s == "" })
		fmt.Fprintf(w, "%s\t%s: %s\n", kind, strings.Join(which, ", "), problem.Message)
	}
}

func drawImportJob(w io.Writer, job organizer.Import) {
	fmt.Fprintf(w, "import\t%s\nseller\t%s\nstarted\t%s\nstate\t%s\nremaining\t%d of %d\n", job.ID, cmp.Or(job.Source, "not named"),
		job.StartedAt.Format(time.RFC3339), job.State, job.Remaining, job.Total)
	for _, date := range job.Dates {
		fmt.Fprintf(w, "%s\t%s\n", date.Event, describeImportCounts(date.ImportCounts))
	}
	drawImportProblems(w, job.Problems)
	if job.Undo == nil {
		return
	}
	for _, d := range job.Undo.Dates {
		fmt.Fprintf(w, "undoing %s\t%d valid again, %d changed back, %d cancelled, %d check-ins taken back\n", d.Event, d.Added, d.Changed,
			d.Cancelled, d.CheckedIn)
	}
	drawImportProblems(w, job.Undo.Problems)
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
