package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file executes imports, a little with each log entry.

// importPass is one pass of a job over its steps. The numbers are stored.
type importPass uint8

const (
	passReserve importPass = iota // blocks the seats that the lines want, so that no buyer is faster, and checks the cycles
	passTrade                     // lets the tickets of each cycle trade their seats
	passLines                     // executes the steps
	passRelease                   // puts the seats that the job has blocked and not used back on sale
)

// A log entry executes at least one part. One that follows a pause executes more, because no buyer waits for it then. So an idle
// shard imports about 5,000 lines a second with its few entries, and a busy one delays each by one part.
const (
	importLinesPerIdleMs = 4
	importIdleMsMax      = 250
	// cheapLinesPerLine is how many lines or seats the other passes handle in the time in which passLines executes one.
	cheapLinesPerLine = 8
)

// continueImports deletes the drafts that have expired, and advances the jobs. idle is the time since the entry before.
func (m *Machine) continueImports(idle holdfast.Clock) {
	if !m.hasUnfinishedImports {
		return
	}
	budget := command.ImportPartLinesMax + importLinesPerIdleMs*min(int(idle/1000), importIdleMsMax)
	hasExpired := func(j importJob) bool { return j.isDraft() && m.state.wallMs >= j.AtMs+importDraftMs }
	for e := range m.state.eachEvent {
		if at := slices.IndexFunc(e.Imports, hasExpired); at >= 0 {
			e.deleteImport(at)
		}
		if at := slices.IndexFunc(e.Imports, importJob.isAtWork); at >= 0 && budget > 0 && !m.state.pausedAfterRestore {
			budget = m.advanceImport(e, at, budget)
		}
	}
	m.hasUnfinishedImports = m.state.hasEventThat((*event).hasUnfinishedImport)
}

// importRun is the work on one job during one log entry.
type importRun struct {
	*Machine
	job   *importJob
	dates map[holdfast.EventID]*dateRun

	// Of the current part.
	undo      []importStep
	conflicts []query.ImportConflict
}

// advanceImport works on a job until it ends, or a budget of lines is used up. It returns what is left of that.
func (m *Machine) advanceImport(e *event, at, budget int) int {
	job := e.editImport(at)
	job.Dates = slices.Clone(job.Dates)
	job.BrokenCycles = slices.Clone(job.BrokenCycles)
	r := importRun{Machine: m, job: job, dates: map[holdfast.EventID]*dateRun{}}
	for i := range job.Dates {
		d := &job.Dates[i]
		d.Kept = slices.Clone(d.Kept)
		d.ForShare = slices.Clone(d.ForShare)
		if date := m.dateInShow(e, d.Terms.Event); date != nil {
			r.dates[date.id] = &dateRun{importDate: d, m: m, e: date, isUndoing: r.isUndoing()}
			date.ownExternalPages = map[*externalRecord]bool{}
		}
	}

	m.author = job.Worker
	m.auditedAuthor = job.Worker
	for budget > 0 && job.isAtWork() {
		budget -= r.advance()
	}
	m.author = ""
	m.auditedAuthor = ""
	for _, d := range r.dates {
		d.e.ownExternalPages = nil
	}
	if len(m.resalesDue) > 0 {
		m.refundResales()
	}
	if !job.isAtWork() {
		m.state.dropOldUndos(e)
	}
	return budget
}

func (r *importRun) isUndoing() bool { return r.job.State == query.ImportUndoing }

// advance does the next piece of work, and returns its cost in lines.
func (r *importRun) advance() int {
	job := r.job
	switch {
	case job.Pass == passRelease:
		return r.releaseSeats()
	case int(job.NextPart) >= len(job.Parts), job.Pass == passTrade && !job.HasCycles:
		job.Pass++
		job.NextPart = 0
		return 0
	case job.Pass == passLines:
		return r.executePart()
	}
	lines := 0
	for _, step := range decodePart[importStep](job.Parts[job.NextPart]) {
		for i := range step.Step.Lines {
			lines++
			if d := r.dates[step.Step.Date]; d != nil && job.Pass == passReserve {
				r.reserve(d, &step, &step.Step.Lines[i])
			} else if d != nil {
				r.trade(d, &step.Step.Lines[i])
			}
		}
	}
	job.NextPart++
	return 1 + lines/cheapLinesPerLine
}

func (r *importRun) reserve(d *dateRun, step *importStep, line *command.ImportLine) {
	if line.Import.State == holdfast.ImportCancelled {
		return
	}
	t, isKnown := d.findTicket(line.Import.ID)
	if line.Cycle != 0 {
		r.job.HasCycles = true
		if !isKnown || !r.mayJoinCycle(d, &t, step, line) {
			r.job.BrokenCycles.add(line.Cycle)
		}
	} else if !isKnown || t.NeedsSeat(d.isSeatOf(line)) {
		d.reserve(line)
	}
}

// mayJoinCycle reports whether a line has no conflict so far. One that has must change nothing, and so not trade its seat either.
func (r *importRun) mayJoinCycle(d *dateRun, t *importedTicket, step *importStep, line *command.ImportLine) bool {
	if !t.mayTrade() || d.gate() != 0 || r.checkTicket(t, step, line) != 0 {
		return false
	}
	c := ticketChange{importRun: r, d: d, t: t, step: step, line: line}
	return c.planHolder() == 0 && c.planCode() == 0
}

// trade gives a ticket of a cycle its seat, and its own to the ticket that was there. When all have done so, each has the right one.
func (r *importRun) trade(d *dateRun, line *command.ImportLine) {
	if line.Cycle == 0 || r.job.BrokenCycles.has(line.Cycle) || !d.fits(line) {
		return
	}
	t, isKnown := d.findTicket(line.Import.ID)
	other, isImported := d.ticketOn(line.Seat)
	if isKnown && isImported && t.Seat != other.Seat && t.mayTrade() && other.mayTrade() {
		d.tradeSeats(&t, &other)
	}
}

func (r *importRun) executePart() (lines int) {
	job := r.job
	r.undo = r.undo[:0]
	r.conflicts = r.conflicts[:0]
	steps := decodePart[importStep](job.Parts[0])
	for i := range steps {
		r.beginAction()
		r.executeStep(&steps[i])
		lines += len(steps[i].Step.Lines)
	}
	job.Parts = slices.Concat(job.Parts[1:])
	job.LinesDone += lines
	if r.isUndoing() {
		job.UndoConflicts.add(r.conflicts)
		return max(lines, 1)
	}
	job.Conflicts.add(r.conflicts)
	if len(r.undo) > 0 {
		slices.Reverse(r.undo)
		job.Undo = append(slices.Clip(job.Undo), codec.Append(nil, r.undo))
		job.UndoLines += len(r.undo)
	}
	return max(lines, 1)
}

func (r *importRun) executeStep(step *importStep) {
	d := r.dates[step.Step.Date]
	if d != nil && step.Step.Order != (holdfast.OrderID{}) {
		r.addOrder(d, &step.Step)
		return
	}
	for i := range step.Step.Lines {
		line := &step.Step.Lines[i]
		refusal := query.ImportMisfit
		if d != nil && i == 0 {
			refusal = r.follow(d, step, line)
		}
		if !step.Undo.IsPrelude {
			r.report(step.Step.Date, line, refusal)
		}
	}
}

// report records the conflict of a line, unless the refusal is 0.
func (r *importRun) report(date holdfast.EventID, line *command.ImportLine, refusal query.ImportRefusal) {
	if refusal != 0 {
		r.conflicts = append(r.conflicts, query.ImportConflict{Number: line.Number, Line: line.Line, Reason: refusal, Date: date,
			Seat: line.Seat, ID: line.Import.ID})
	}
}

// releaseSeats unblocks some of the units that the job has kept, and ends the job after the last.
func (r *importRun) releaseSeats() int {
	job := r.job
	released := 0
	for i := range job.Dates {
		if d := r.dates[job.Dates[i].Terms.Event]; d != nil {
			d.enlargeShare()
		}
		job.Dates[i].ForShare = nil
		for unit := range job.Dates[i].Kept.all {
			if released == cheapLinesPerLine*command.ImportPartLinesMax {
				return command.ImportPartLinesMax
			}
			released++
			if d := r.dates[job.Dates[i].Terms.Event]; d != nil {
				d.release(holdfast.SeatIndex(unit))
			}
			job.Dates[i].Kept.remove(unit)
		}
		job.Dates[i].Kept = nil
	}
	job.Pass = passReserve
	job.HasCycles = false
	job.BrokenCycles = nil
	if r.isUndoing() {
		job.State = query.ImportUndone
	} else {
		job.State = query.ImportDone
	}
	return released / cheapLinesPerLine
}
