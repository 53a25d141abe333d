package dashboard

// This file has what the editor's table of dates needs beside its form, and renames drafts that have moved.

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// DateNamed returns the one of req.Dates that has a name, or nil.
func (req *request) DateNamed(name string) *request {
	if at := slices.IndexFunc(req.Dates, func(date *request) bool { return date.Event.Name == name }); at >= 0 {
		return req.Dates[at]
	}
	return nil
}

// UnlistedDates returns those of req.Dates that the editor cannot change: they are over or cancelled, or have a file of their own.
func (req *request) UnlistedDates(e *editor) []*request {
	return slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { return len(e.dates) == 0 || e.lists(date.Event.Name) })
}

// HasDates reports whether the stored file is that of a show.
func (e *editor) HasDates() bool { return len(e.dates) > 0 }

// lists reports whether the stored file has a date.
func (e *editor) lists(date string) bool {
	return slices.ContainsFunc(e.dates, func(d eventspec.Date) bool { return d.Name == date })
}

// readFixtures fills the table from a fixture list, and reports whether the form has brought one.
func (e *editor) readFixtures(req *request) bool {
	files := req.uploaded(eventform.FixturesFileKey)
	if len(files) == 0 && e.Typed(eventform.FixturesKey) == "" && !req.PostForm.Has("button") {
		return false
	}
	source := eventform.FixtureSource{Encoding: req.PostFormValue(planEncoding), Now: time.Now()}
	for _, date := range req.Dates {
		source.Past = append(source.Past, operation.PastDays([]view.Event{*date.Event})...)
	}
	var err error
	if len(files) > 0 {
		source.File, err = contentOf(files[0])
	}
	if err == nil {
		err = req.compute(budget.File, spreadsheet.MemoryBytes(source.File), func() error {
			e.FixtureNotes = e.ReadFixtures(source)
			return nil
		})
	}
	if err != nil {
		e.Fail("", messageOf(err))
	}
	return true
}

// withCurrentNames returns a file in which the drafts of a show have the URLs of their new days and cities, or nil if all have. Such
// a draft is created again, so one with blocks of its own keeps its name. So does a game of a season that lists it, or is
// published. taken are the names that new dates cannot get.
func (req *request) withCurrentNames(file eventfile.File, taken []string) *eventfile.File {
	file.Dates = slices.Clone(file.Dates)
	isRenamed := false
	for i := range file.Dates {
		d := &file.Dates[i]
		needsName := func(season eventspec.Date) bool {
			if !season.IsSeason() {
				return false
			}
			stored := req.DateNamed(season.Name)
			return stored != nil && !stored.IsDraft() || !season.Season.AllDates && slices.Contains(season.Season.Season.Games, d.Name)
		}
		if d.IsSeason() || !file.HasOutdatedName(d) || slices.ContainsFunc(file.Dates, needsName) {
			continue
		}
		if date := req.DateNamed(d.Name); date != nil && date.isUntouchedDraft() {
			d.Name = ""
			isRenamed = true
		}
	}
	if !isRenamed {
		return nil
	}
	file.NameNewDates(taken)
	return &file
}

// isUntouchedDraft reports whether the event is a draft whose seats are as its description has them.
func (req *request) isUntouchedDraft() bool {
	e := req.Event
	if !req.IsDraft() || e.Orders+e.Holds > 0 {
		return false
	}
	marked := 0
	for range e.Spec.BlockedSeats() {
		marked++
	}
	if marked == 0 || marked != e.Total.Blocked {
		return marked == e.Total.Blocked
	}
	states, err := pagedata.Seats.Call(req.Context(), req.caller(), req.eventRef())
	for seat, state := range states {
		if state == holdfast.Blocked && !e.Layout.IsMarkedBlocked(holdfast.SeatIndex(seat)) {
			return false
		}
	}
	return err == nil
}

// changedURLs returns the changes of the names that withCurrentNames has made. renamed may be nil.
func changedURLs(file, renamed *eventfile.File) (changes []organizer.Difference) {
	for i := 0; renamed != nil && i < len(file.Dates); i++ {
		if was, is := file.Dates[i].Name, renamed.Dates[i].Name; was != is {
			changes = append(changes, organizer.Difference{Field: "dates[" + was + "].name", Before: was, After: is})
		}
	}
	return changes
}
