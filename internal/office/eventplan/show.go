package eventplan

// This file plans, applies and exports an event file. That of a show describes one event for each date.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// FilePlan is what a file would do.
type FilePlan struct {
	File eventfile.File // each of its dates has a name
	// Steps has one for each event of the file, in its order, and then one for each date that it drops.
	Steps []Step
	// Before is the file that File replaces, with the dates that have a step. It is zero for a single event, and for a new show.
	Before eventfile.File
	// Version is that of the show's record or, without one, of the event. It is 0 if there is neither yet.
	Version uint32

	recordVersion uint32
	existing      []holdfast.EventRef // all dates of the show
}

// A Step is what a file does to one event.
type Step struct {
	view.Plan
	Untouched bool // the date is over or cancelled, and stays as it is
}

// Deletes reports whether the event is a date that the file no longer has.
func (s *Step) Deletes() bool { return s.Next.Status == eventspec.StatusDeleted }

// PlanFile asks the cluster what a file would do, and changes nothing. Dates that are over or cancelled stay as they are,
// and so do those with a file of their own, unless this one lists them.
func PlanFile(ctx context.Context, c *client.Client, f eventfile.File) (FilePlan, error) {
	if len(f.Dates) == 0 {
		return planEvent(ctx, c, f)
	}
	existing, err := Dates(ctx, c, f.Spec.ShowKey())
	if err != nil {
		return FilePlan{}, err
	}
	record, err := Record(ctx, c, existing)
	if err != nil {
		return FilePlan{}, err
	}
	var current *eventspec.Spec
	if record.Version != 0 {
		current = &record.Spec
	}
	f.Spec = f.Spec.WithIDs(storedOf(current, existing)) // once, because the dates are planned and created one by one
	f.Dates = slices.Clone(f.Dates)
	nameByStart(f.Dates, existing)
	f.NameNewDates(nil)
	p := FilePlan{File: f, Version: record.Version, recordVersion: record.Version}
	before := record.Show
	for i := range existing {
		p.existing = append(p.existing, existing[i].EventRef)
		if record.Version == 0 {
			p.Version = max(p.Version, existing[i].Version)
		}
	}
	if len(existing) == 1 && record.Version == 0 {
		before = ShowOfOne(&existing[0].Spec)
	}

	for _, spec := range f.Events() {
		i := slices.IndexFunc(existing, func(e view.Event) bool { return e.Name == spec.Name })
		if i >= 0 && existing[i].IsPast() && (spec.IsSeason() || existing[i].Spec.Details.Starts == spec.Details.Starts) {
			p.Steps = append(p.Steps, Step{Plan: view.Plan{Current: existing[i], Next: existing[i].Spec}, Untouched: true})
			continue
		}
		plan, err := Make(ctx, c, spec)
		if err != nil {
			return FilePlan{}, err
		}
		if i >= 0 && plan.Current.Version != existing[i].Version {
			return FilePlan{}, &holdfast.Refusal{Op: "plan event", Outcome: holdfast.EventChanged}
		}
		p.Steps = append(p.Steps, Step{Plan: plan})
	}
	for _, e := range existing {
		if !e.IsPast() && hasDate(before.Dates, e.Name) && !hasDate(f.Dates, e.Name) {
			p.Steps = append(p.Steps, removal(e))
		}
	}
	p.Before = eventfile.FileOf(before.Only(slices.DeleteFunc(slices.Clone(before.Dates), func(d eventspec.Date) bool {
		return !slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Next.Name == d.Name })
	})))
	return p, nil
}

// planEvent plans the file of one event. That must not follow a show's record, whose next change would undo it.
func planEvent(ctx context.Context, c *client.Client, f eventfile.File) (FilePlan, error) {
	plan, err := Make(ctx, c, f.Spec)
	if err == nil && !plan.IsNew() && plan.Changes() && plan.Current.Spec.Details.Show != "" {
		var record view.Show
		record, err = Record(ctx, c, []view.Event{plan.Current})
		if hasDate(record.Dates, f.Spec.Name) {
			plan.Refusal = &holdfast.Refusal{Op: "plan event", Outcome: holdfast.EventConflict, Field: "dates",
				Reason: fmt.Sprintf("%s is a date of the show %s: export the show's file, and change it there",
					f.Spec.Name, record.Spec.ShowName())}
		}
	}
	return FilePlan{File: f, Steps: []Step{{Plan: plan}}, Version: plan.Current.Version}, err
}

// ShowOfOne returns the show whose only date is an event that was described by itself. That date overrides nothing but its
// own title, text and image.
func ShowOfOne(s *eventspec.Spec) eventspec.Show {
	d := &s.Details
	date := eventspec.Date{Name: s.Name, Doors: d.Doors, Starts: d.Starts, Ends: d.Ends, Description: d.DateText, Image: d.DateImage}
	date.Title = s.OwnTitle()
	return eventspec.Show{Spec: s.AsDraft().WithShowTexts(), Dates: []eventspec.Date{date}}
}

func hasDate(dates []eventspec.Date, name string) bool {
	return slices.ContainsFunc(dates, func(d eventspec.Date) bool { return d.Name == name })
}

// nameByStart gives each date without a name that of the existing date with the same start, if there is one, or else of
// one on that day whose time was still to be announced.
func nameByStart(dates []eventspec.Date, existing []view.Event) {
	for _, e := range existing {
		i := slices.IndexFunc(dates, func(d eventspec.Date) bool {
			return d.Name == "" && !e.Spec.IsSeason() && d.Starts.UnixMs == e.Spec.Details.Starts.UnixMs
		})
		if i >= 0 && !hasDate(dates, e.Name) {
			dates[i].Name = e.Name
		}
	}
	for _, e := range existing {
		i := slices.IndexFunc(dates, func(d eventspec.Date) bool {
			return d.Name == "" && d.Starts.AnnouncesTimeOf(e.Spec.Details.Starts)
		})
		if i >= 0 && !hasDate(dates, e.Name) {
			dates[i].Name = e.Name
		}
	}
}

func removal(e view.Event) Step {
	step := Step{Plan: view.Plan{Current: e, Next: e.Spec.Deleted()}}
	if e.Spec.Status != eventspec.StatusDraft {
		step.Refusal = &holdfast.Refusal{
			Op:      "plan event",
			Outcome: holdfast.EventConflict,
			Field:   "dates",
			Reason: fmt.Sprintf("buyers may have seen the date %s: cancel it, or keep it in the list under this name",
				e.Name),
		}
	}
	return step
}

// Changes reports whether applying the plan changes an event or the show's record.
func (p *FilePlan) Changes() bool {
	if slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Changes() }) {
		return true
	}
	if p.recordVersion == 0 {
		return false
	}
	before := p.Before.Show()
	after := p.written()
	isSame := eventspec.SameShared(before.Spec, after.Spec) && slices.EqualFunc(before.Classes, after.Classes, eventspec.Equal)
	return !isSame || slices.ContainsFunc(after.Dates, func(d eventspec.Date) bool {
		at := slices.IndexFunc(before.Dates, func(was eventspec.Date) bool { return was.Name == d.Name })
		return at < 0 || !eventspec.Equal(before.Dates[at], d)
	})
}

// written returns the file's show as the cluster takes it, without the dates that stay untouched.
func (p *FilePlan) written() eventspec.Show {
	show := p.File.Show()
	show.Spec = show.Spec.AsDraft()
	return show.Only(slices.DeleteFunc(show.Dates, func(d eventspec.Date) bool { return p.step(d.Name).Untouched }))
}

func (p *FilePlan) step(name string) *Step {
	return &p.Steps[slices.IndexFunc(p.Steps, func(s Step) bool { return s.Next.Name == name })]
}

// Apply carries out a plan, and returns the file's first event. The new dates of a show get their names all or none, and
// the others change all or none, unless they are together larger than one command. An error after a part has been applied
// is of the kind holdfast.Unknown. It is safe to plan and apply the file again.
func (p *FilePlan) Apply(ctx context.Context, c *client.Client, opts ...Option) (holdfast.EventRef, error) {
	if len(p.File.Dates) == 0 {
		applied, err := Apply(ctx, c, p.File, append(opts, IfVersion(p.Version))...)
		if err == nil && p.Steps[0].IsNew() && p.File.Spec.Details.Show != "" {
			err = accesscode.Inherit(ctx, c, applied.EventRef)
		}
		return applied.EventRef, err
	}
	a := application{plan: p, c: c, events: map[string]Applied{}}
	for _, step := range p.Steps {
		a.events[step.Next.Name] = Applied{EventRef: step.Current.EventRef, Version: step.Current.Version}
	}
	err := a.run(ctx, changeOptionsOf(opts).confirm)
	if err != nil && a.hasBegun {
		err = &holdfast.Error{Kind: holdfast.Unknown, Op: "apply event", Err: err,
			Message: "the file was only partly applied: plan and apply it again"}
	}
	return a.events[p.File.Dates[0].Name].EventRef, err
}

// application is the progress of applying a show's file.
type application struct {
	plan     *FilePlan
	c        *client.Client
	events   map[string]Applied // by name
	hasBegun bool               // something has changed
}

func (a *application) run(ctx context.Context, confirm bool) error {
	show := a.plan.written()
	if err := a.createDates(ctx, &show); err != nil {
		return err
	}
	var anyDate holdfast.EventRef
	if len(show.Dates) > 0 {
		anyDate = a.events[show.Dates[0].Name].EventRef
	} else { // the file's dates are all past, so they exist
		anyDate = a.plan.existing[len(a.plan.existing)-1]
	}
	version := a.plan.recordVersion
	for _, part := range a.plan.split(&show) {
		if version == 0 && len(part.Dates) == 0 {
			break // all dates are past, and there is no record to change
		}
		put := &command.PutShow{ExpectedVersion: version, Show: part, Confirm: confirm}
		for _, d := range part.Dates {
			put.Events = append(put.Events, command.DateEvent{Event: a.events[d.Name].ID, ExpectedVersion: a.events[d.Name].Version})
		}
		result, err := conn.Of(a.c).Submit(ctx, anyDate, put)
		if err != nil {
			return err
		}
		version = result.Version
		a.hasBegun = true
	}
	if err := a.inheritCodes(ctx, &show); err != nil {
		return err
	}
	if err := a.putImages(ctx, &show); err != nil {
		return err
	}
	for _, step := range a.plan.Steps {
		if !step.Deletes() {
			continue
		}
		if err := Delete(ctx, a.c, step.Current.EventRef); err != nil {
			return err
		}
	}
	return nil
}

// putImages uploads the file's images. The dates share their shard, which stores each image once.
func (a *application) putImages(ctx context.Context, show *eventspec.Show) error {
	if len(show.Dates) == 0 {
		return nil
	}
	err := putImage(ctx, a.c, a.events[show.Dates[0].Name].EventRef, query.ImageRequest{OfShow: true}, a.plan.File.Image)
	for _, data := range a.plan.File.DateImages {
		hash := sha256.Sum256(data)
		at := slices.IndexFunc(show.Dates, func(d eventspec.Date) bool { return d.Image.Hash == hash })
		if at >= 0 && err == nil {
			err = putImage(ctx, a.c, a.events[show.Dates[at].Name].EventRef, query.ImageRequest{}, data)
		}
	}
	return err
}

// split divides a show among commands. The shard also counts the seats that this edit or an earlier one has removed,
// which the show itself does not know.
func (p *FilePlan) split(show *eventspec.Show) (parts []eventspec.Show) {
	for _, part := range show.Split(command.ShowBytesMax) {
		first := 0
		units := 0
		for i, d := range part.Dates {
			step := p.step(d.Name)
			stored := step.Current.Spec.Units()
			if step.IsNew() {
				stored = step.Next.Units()
			}
			if units+stored > eventspec.ShowUnitsMax {
				parts = append(parts, part.Only(part.Dates[first:i]))
				first = i
				units = 0
			}
			units += stored
		}
		parts = append(parts, part.Only(part.Dates[first:]))
	}
	return parts
}

func (a *application) createDates(ctx context.Context, show *eventspec.Show) error {
	added := show.Only(slices.DeleteFunc(slices.Clone(show.Dates), func(d eventspec.Date) bool { return !a.plan.step(d.Name).IsNew() }))
	if len(added.Dates) == 0 {
		return nil
	}
	for _, part := range added.Split(command.ShowBytesMax) {
		if err := conn.Of(a.c).SubmitToDirectory(ctx, &command.AssignDates{Show: part}); err != nil {
			return err
		}
		a.hasBegun = true
	}
	for _, d := range added.Dates {
		applied, err := Put(ctx, a.c, added.Event(&d))
		if err != nil {
			return err
		}
		a.events[d.Name] = applied
	}
	return nil
}

// inheritCodes gives the access codes to the dates that have joined the show.
func (a *application) inheritCodes(ctx context.Context, show *eventspec.Show) error {
	for _, d := range show.Dates {
		if hasDate(a.plan.Before.Dates, d.Name) {
			continue
		}
		if err := accesscode.Inherit(ctx, a.c, a.events[d.Name].EventRef); err != nil {
			return err
		}
	}
	return nil
}

// Dates returns the dates of a show, ordered by their start; none if there is no such show.
func Dates(ctx context.Context, c *client.Client, show eventspec.ShowKey) ([]view.Event, error) {
	all, err := c.FindEvents(ctx, holdfast.EventFilter{Organization: show.Organization, Show: show.Name})
	if err != nil {
		return nil, err
	}
	for _, listed := range all {
		if listed.Organization != show.Organization || listed.Show != show.Name {
			continue
		}
		if e, err := c.Event(ctx, listed.EventRef); err == nil {
			return c.Dates(ctx, &e)
		} else if !errors.Is(err, holdfast.NotFound) {
			return nil, err
		}
	}
	return nil, nil
}

// Record returns the record of the show to which some dates belong. It is zero if there is none.
func Record(ctx context.Context, c *client.Client, dates []view.Event) (view.Show, error) {
	if len(dates) == 0 {
		return view.Show{}, nil
	}
	return conn.Ask(ctx, c, dates[len(dates)-1].EventRef, query.Show, query.None{})
}

// Export returns the file of an event and its version. For a date of a show, that is the show's file with the dates that are
// still to come, or else with its last. A date with a file of its own has that, while it is to come.
func Export(ctx context.Context, c *client.Client, e *view.Event) (eventfile.File, uint32, error) {
	dates, err := c.Dates(ctx, e)
	if err != nil {
		return eventfile.File{}, 0, err
	}
	record, err := Record(ctx, c, dates)
	if err != nil {
		return eventfile.File{}, 0, err
	}
	if len(record.Dates) == 0 || !e.IsPast() && !hasDate(record.Dates, e.Name) {
		return eventfile.File{Spec: e.Spec}, e.Version, nil
	}
	coming := slices.DeleteFunc(slices.Clone(record.Dates), func(d eventspec.Date) bool {
		return slices.ContainsFunc(dates, func(date view.Event) bool { return date.Name == d.Name && date.IsPast() })
	})
	if len(coming) == 0 || coming[0].IsSeason() {
		last := max(record.MoveSeasonsLast(), 1) - 1
		coming = append([]eventspec.Date{record.Dates[last]}, coming...)
	}
	return eventfile.FileOf(record.Only(coming)), record.Version, nil
}

// PublishAll publishes the dates of an event's show that are still drafts, or the event if it is the only date. It returns
// them as they are afterwards. It is safe to repeat after an error.
func PublishAll(ctx context.Context, c *client.Client, e *view.Event, by holdfast.User) (published []view.Event, err error) {
	dates, err := c.Dates(ctx, e)
	for i := 0; err == nil && i < len(dates); i++ {
		if date := dates[i]; len(dates) == 1 || date.Spec.Status == eventspec.StatusDraft {
			date, err = Publish(ctx, c, date.EventRef, by)
			published = append(published, date)
		}
	}
	return published, err
}
