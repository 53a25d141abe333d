package operation

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/soldtickets"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file lists, follows and undoes the imports of a show.

func init() {
	handle(organizer.ListImports, listImports)
	handle(organizer.GetImport, getImport)
	handle(organizer.UndoImport, undoImport)
}

const (
	// importWait is for how long a call waits for a job. Proxies end much longer requests.
	importWait     = 4 * time.Second
	importPollTime = 100 * time.Millisecond
	// importPreviewMax is how long a node may be silent during a preview, for which it first copies the show.
	importPreviewMax = time.Minute
	// importProblemsMax limits the problems in an answer.
	importProblemsMax = 1000
)

var importStates = map[query.ImportState]string{query.ImportRunning: "running", query.ImportDone: "done",
	query.ImportUndoing: "undoing", query.ImportUndone: "undone"}

func (c *Call) imports() ([]query.Import, error) {
	return conn.Ask(c, c.Client, c.Event.EventRef, query.Imports, query.None{})
}

// awaitJob returns the first job that matches once it has ended, or importWait has passed. It is zero if none matches.
func (c *Call) awaitJob(matches func(query.Import) bool) (query.Import, error) {
	for waited := time.Duration(0); ; waited += importPollTime {
		all, err := c.imports()
		at := slices.IndexFunc(all, matches)
		if err != nil || at < 0 {
			return query.Import{}, err
		}
		if all[at].Remaining == 0 || waited >= importWait || !timing.Sleep(c, importPollTime) {
			return all[at], nil
		}
	}
}

// awaitImports waits for the job that is at work in the show, if there is one.
func (c *Call) awaitImports() (query.Import, error) {
	return c.awaitJob(func(job query.Import) bool { return job.State.IsAtWork() })
}

func (c *Call) awaitImport(id command.ImportID) (query.Import, error) {
	return c.awaitJob(func(job query.Import) bool { return job.ID == id })
}

// datesOfShow returns the dates of the call's show, which include its event.
func (c *Call) datesOfShow() ([]view.Event, error) {
	dates, err := c.DataClient.Dates(c, c.Event)
	if err == nil && !slices.ContainsFunc(dates, func(e view.Event) bool { return e.ID == c.Event.ID }) {
		dates = append(dates, *c.Event)
	}
	return dates, err
}

func newImportedDate(e *view.Event) organizer.ImportedDate {
	return organizer.ImportedDate{Event: e.Name, Label: eventinfo.DateLabel(&e.Spec, locale.English)}
}

// dateWithID returns nil if the show no longer has the date.
func dateWithID(dates []view.Event, id holdfast.EventID) *view.Event {
	if at := slices.IndexFunc(dates, func(e view.Event) bool { return e.ID == id }); at >= 0 {
		return &dates[at]
	}
	return nil
}

func newImport(job *query.Import, dates []view.Event) organizer.Import {
	out := organizer.Import{ID: job.ID.String(), State: importStates[job.State], Author: apikey.AuthorLabel(job.Author),
		StartedAt: holdfast.WallTime(job.StartedMs).UTC(), Total: job.Lines, Remaining: job.Remaining,
		ConflictCount: job.Result.Conflicts, CanUndo: job.CanUndo}
	if job.Source != soldtickets.UnnamedSource {
		out.Source = job.Source
	}
	var sum organizer.ImportCounts
	out.Dates, sum = newImportedDates(job.Result.Dates, dates)
	out.Added = sum.Added
	out.Changed = sum.Changed
	out.Cancelled = sum.Cancelled
	out.CheckedIn = sum.CheckedIn
	if job.State >= query.ImportUndoing {
		out.Undo = newImportUndo(job.Undoing, dates)
	}
	return out
}

func newImportUndo(result query.ImportResult, dates []view.Event) *organizer.ImportUndo {
	undo := &organizer.ImportUndo{ConflictCount: result.Conflicts}
	undo.Dates, undo.ImportCounts = newImportedDates(result.Dates, dates)
	return undo
}

func newImportedDates(all []query.ImportedDate, dates []view.Event) (out []organizer.ImportedDate, sum organizer.ImportCounts) {
	out = []organizer.ImportedDate{}
	for _, counts := range all {
		date := organizer.ImportedDate{Event: counts.Event.String()}
		if e := dateWithID(dates, counts.Event); e != nil {
			date = newImportedDate(e)
		}
		date.ImportCounts = organizer.ImportCounts{Added: counts.Added, Changed: counts.Changed, Cancelled: counts.Cancelled,
			CheckedIn: counts.CheckedIn}
		out = append(out, date)
		sum.Added += counts.Added
		sum.Changed += counts.Changed
		sum.Cancelled += counts.Cancelled
		sum.CheckedIn += counts.CheckedIn
	}
	return out, sum
}

func listImports(c *Call, _ *organizer.EventRef) (list organizer.ImportList, _ error) {
	list.Items = []organizer.Import{}
	all, err := c.imports()
	if err != nil || len(all) == 0 {
		return list, err
	}
	dates, err := c.datesOfShow()
	for i := range all {
		list.Items = append(list.Items, newImport(&all[i], dates))
	}
	return list, err
}

// findImport returns the job that a request names, and the date that stores it.
func (c *Call) findImport(name string) (query.Import, holdfast.EventRef, error) {
	id, _ := command.ParseImportID(name)
	all, err := c.imports()
	if err != nil {
		return query.Import{}, holdfast.EventRef{}, err
	}
	at := slices.IndexFunc(all, func(job query.Import) bool { return job.ID == id })
	if at < 0 {
		return query.Import{}, holdfast.EventRef{}, &holdfast.Error{Kind: holdfast.NotFound, Field: "import",
			Message: "the show has no such import"}
	}
	return all[at], holdfast.EventRef{ID: all[at].Event, Shard: c.Event.Shard}, nil
}

func getImport(c *Call, in *organizer.ImportRef) (organizer.Import, error) {
	job, host, err := c.findImport(in.Import)
	if err != nil {
		return organizer.Import{}, err
	}
	return c.importWithConflicts(&job, host, false)
}

// importWithConflicts describes a job. With ifUndone, it has an Undo even if that has not begun.
func (c *Call) importWithConflicts(job *query.Import, host holdfast.EventRef, ifUndone bool) (organizer.Import, error) {
	dates, err := c.datesOfShow()
	out := newImport(job, dates)
	if err == nil && job.Result.Conflicts > 0 {
		out.Problems, _, err = c.problemsOfJob(host, query.ImportRequest{Import: job.ID}, dates)
	}
	if err != nil || job.Undoing.Conflicts == 0 && !ifUndone {
		return out, err
	}
	problems, result, err := c.problemsOfJob(host, query.ImportRequest{Import: job.ID, OfUndoing: true}, dates)
	out.Undo = newImportUndo(result, dates)
	out.Undo.Problems = problems
	return out, err
}

// eachImportConflict visits the conflicts of a job that host stores, and returns its result.
func (c *Call) eachImportConflict(host holdfast.EventRef, request query.ImportRequest, visit func(query.ImportConflict)) (
	result query.ImportResult, _ error,
) {
	for page, err := range conn.Pages(c, c.DataClient, host, query.ImportConflicts, request, conn.MemberTimeout(importPreviewMax)) {
		if err != nil {
			return result, err
		}
		if page.Result != nil {
			result = *page.Result
		}
		for _, conflict := range page.Conflicts {
			visit(conflict)
		}
	}
	return result, nil
}

func (c *Call) problemsOfJob(host holdfast.EventRef, request query.ImportRequest, dates []view.Event) (
	problems []organizer.ImportProblem, _ query.ImportResult, _ error,
) {
	var conflicts []query.ImportConflict
	result, err := c.eachImportConflict(host, request, func(conflict query.ImportConflict) {
		if len(conflicts) < importProblemsMax && dateWithID(dates, conflict.Date) != nil {
			conflicts = append(conflicts, conflict)
		}
	})
	if err != nil {
		return nil, result, err
	}
	names, err := c.namesInConflicts(conflicts, dates)
	writer := c.newConflictWriter(dates)
	for _, conflict := range conflicts {
		_, id, _ := strings.Cut(conflict.ID, ":")
		problems = append(problems, organizer.ImportProblem{Line: int(conflict.Line), ID: soldtickets.IDInFile(id), Conflict: true,
			Name:    names[ticketOfDate{conflict.Date, conflict.ID}],
			Message: writer.text(conflict.Reason, dateWithID(dates, conflict.Date), conflict.Seat)})
	}
	sortByLine(problems)
	return problems, result, err
}

type ticketOfDate struct {
	date holdfast.EventID
	id   string // its holdfast.Import.ID
}

// namesInConflicts returns the name, or else the address, of the holder whom the seller has named for each ticket that is stored.
func (c *Call) namesInConflicts(conflicts []query.ImportConflict, dates []view.Event) (map[ticketOfDate]string, error) {
	if c.Vault == nil {
		return nil, nil
	}
	ids := map[holdfast.EventID][]string{}
	for _, conflict := range conflicts {
		ids[conflict.Date] = append(ids[conflict.Date], conflict.ID)
	}
	var tickets []*knownTicket
	for id, some := range ids {
		date := dateWithID(dates, id).EventRef
		for t, err := range conn.Items(c, c.DataClient, date, query.ImportedTickets, query.ImportedTicketsRequest{IDs: some}) {
			if err != nil {
				return nil, err
			}
			if !t.IsUndone {
				tickets = append(tickets, &knownTicket{ImportedTicket: t})
			}
		}
	}
	names := map[ticketOfDate]string{}
	return names, c.eachHolder(tickets, func(i int, holder person.Person) {
		t := tickets[i]
		names[ticketOfDate{t.Order.Hold().Event(), t.Import.ID}] = cmp.Or(holder.NameOn(t.ticket()), holder.Email.String())
	})
}

func undoImport(c *Call, in *organizer.ImportUndoing) (none organizer.Import, _ error) {
	job, host, err := c.findImport(in.Import)
	if err != nil {
		return none, err
	}
	if in.DryRun {
		if err := c.takeTurn(budget.File, 0); err != nil {
			return none, err
		}
		return c.importWithConflicts(&job, host, true)
	}
	if err := conn.Of(c.Client).Send(c, host, &command.UndoImport{Import: job.ID}); err != nil {
		return none, err
	}
	if job, err = c.awaitImport(job.ID); err != nil {
		return none, err
	}
	return c.importWithConflicts(&job, host, false)
}
