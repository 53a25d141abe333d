package eventplan

// This file plans and exports the file of a show, which describes one event for each date.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// A Step is what a file does to one event.
type Step struct {
	view.Plan
	File eventfile.File // of this event alone; zero if it is to be deleted
}

// Deletes reports whether the event is a date that the file no longer has.
func (s *Step) Deletes() bool { return s.Next.Status == eventspec.StatusDeleted }

// Apply carries out the step. It is safe to repeat after an error.
func (s *Step) Apply(ctx context.Context, c *client.Client, opts ...Option) (Applied, error) {
	if s.Deletes() {
		return Applied{EventRef: s.Current.EventRef}, Delete(ctx, c, s.Current.EventRef)
	}
	applied, err := Apply(ctx, c, s.File, opts...)
	if err == nil && s.IsNew() && s.Next.Details.Show != "" {
		err = accesscode.Inherit(ctx, c, applied.EventRef)
	}
	return applied, err
}

// UpdateTogether carries out the steps that change existing dates, in one command: all or none. Dates that are together
// larger than the largest event need several commands. changed says whether any has succeeded. Step.Apply does the rest.
func UpdateTogether(ctx context.Context, c *client.Client, steps []Step, opts ...Option) (changed bool, err error) {
	updates := slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return s.IsNew() || s.Deletes() || s.Untouched() })
	if len(updates) < 2 {
		return false, nil
	}
	perCommand := eventspec.DatesMax
	for i := range updates {
		spec := &updates[i].File.Spec
		spec.Status = eventspec.StatusDraft
		*spec = spec.WithoutRemoved()
		*spec = spec.AsNew()
		perCommand = min(perCommand, command.DatesPerPut(spec), command.DatesPerPut(&updates[i].Current.Spec))
	}
	for dates := range slices.Chunk(updates, perCommand) {
		put := &command.PutEvent{ExpectedVersion: dates[0].Current.Version, Spec: dates[0].File.Spec,
			Confirm: changeOptionsOf(opts).confirm}
		for _, other := range dates[1:] {
			put.Dates = append(put.Dates, command.DateUpdate{Event: other.Current.ID, ExpectedVersion: other.Current.Version,
				Date: put.Spec.DateOf(&other.File.Spec)})
		}
		if err := conn.Of(c).Send(ctx, dates[0].Current.EventRef, put); err != nil {
			return changed, err
		}
		changed = true
	}
	return changed, nil
}

// Steps asks the cluster what a file would do to each of its events, and changes nothing. Dates that are over or
// cancelled stay as they are, and the file need not list them. version is that of the events before: see Version.
func Steps(ctx context.Context, c *client.Client, f eventfile.File) (steps []Step, version uint32, err error) {
	if len(f.Dates) == 0 {
		plan, err := Make(ctx, c, f.Spec)
		return []Step{{Plan: plan, File: f}}, plan.Current.Version, err
	}
	existing, err := Dates(ctx, c, f.Spec.ShowKey())
	if err != nil {
		return nil, 0, err
	}
	f.Dates = slices.Clone(f.Dates)
	nameByStart(f.Dates, existing)
	specs := f.Events()
	for _, spec := range specs {
		i := slices.IndexFunc(existing, func(e view.Event) bool { return e.Name == spec.Name })
		if i >= 0 && existing[i].IsPast() && existing[i].Spec.Details.Starts == spec.Details.Starts {
			steps = append(steps, Step{Plan: view.Plan{Current: existing[i], Next: existing[i].Spec}})
			continue
		}
		plan, err := Make(ctx, c, spec)
		if err != nil {
			return nil, 0, err
		}
		if i >= 0 && plan.Current.Version != existing[i].Version {
			return nil, 0, &holdfast.Refusal{Op: "plan event", Outcome: holdfast.EventChanged}
		}
		steps = append(steps, Step{Plan: plan, File: eventfile.File{Spec: spec, Picture: f.Picture}})
	}
	for _, e := range existing {
		if !e.IsPast() && !slices.ContainsFunc(specs, func(s eventspec.Spec) bool { return s.Name == e.Name }) {
			steps = append(steps, removal(e))
		}
	}
	return steps, Version(existing), nil
}

// Untouched reports whether the step is about a date that is over or cancelled, and stays as it is.
func (s *Step) Untouched() bool { return !s.Deletes() && s.File.Spec.Name == "" }

// nameByStart gives each date without a name that of the existing date with the same start, if there is one.
func nameByStart(dates []eventfile.DateSpec, existing []view.Event) {
	for _, e := range existing {
		i := slices.IndexFunc(dates, func(d eventfile.DateSpec) bool {
			return d.Name == "" && d.Starts.UnixMs == e.Spec.Details.Starts.UnixMs
		})
		if i >= 0 && !slices.ContainsFunc(dates, func(d eventfile.DateSpec) bool { return d.Name == e.Name }) {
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

// Version returns a number that changes whenever a date changes, is added or is removed. For one date it is the version
// of that event, and for none it is 0.
func Version(dates []view.Event) uint32 {
	switch len(dates) {
	case 0:
		return 0
	case 1:
		return dates[0].Version
	}
	var b []byte
	for _, e := range dates {
		b = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(b, uint32(e.ID)), e.Version)
	}
	return crc32.ChecksumIEEE(b)>>2 | 1<<30 // it fits the int32 of generated clients, and is no event's version
}

// Export returns the file of an event and its version. For a date of a show, that is the file of all dates that are
// still to come, unless they were described one by one and differ too much.
func Export(ctx context.Context, c *client.Client, e *view.Event) (eventfile.File, uint32, error) {
	dates, err := c.Dates(ctx, e)
	if err != nil {
		return eventfile.File{}, 0, err
	}
	var coming []eventspec.Spec
	for _, date := range dates {
		if !date.IsPast() {
			coming = append(coming, date.Spec)
		}
	}
	if len(dates) > 1 && len(coming) > 0 {
		if f, ok := eventfile.ShowOf(coming); ok {
			return f, Version(dates), nil
		}
	}
	return eventfile.File{Spec: e.Spec}, e.Version, nil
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
