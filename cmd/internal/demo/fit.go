package demo

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// fitCapacity resizes an event to the given number of seats. It removes the same share of rows from each section, and
// then resizes the first general admission section to reach the exact total. Removed seats also leave the lists of
// reserved seats (allocations).
func fitCapacity(spec eventspec.Spec, units int) (eventspec.Spec, error) {
	had := spec.Units()
	if units == 0 || units == had {
		return spec, nil
	}
	floor := slices.IndexFunc(spec.Sections, func(s eventspec.Section) bool { return s.General() })
	if floor < 0 {
		return spec, fmt.Errorf("an event without general admission cannot be scaled to %d seats", units)
	}
	plan := floorplan.New(&spec, spec.FreshLayout())
	spec.Sections = slices.Clone(spec.Sections)
	spec.Shapes = slices.Clone(spec.Shapes)
	if units < had {
		for i := range spec.Sections {
			sec := &spec.Sections[i]
			sec.Capacity = uint32(int64(sec.Capacity) * int64(units) / int64(had))
			sec.Rows = sec.Rows[:len(sec.Rows)*units/had]
		}
	}
	// Every section keeps at least one seat, so that the indexes of the sections do not change.
	for i := range spec.Sections {
		if sec := &spec.Sections[i]; len(sec.Rows) == 0 && sec.Capacity == 0 {
			sec.Capacity = 1
			if !plan.Schematic && len(plan.Sections[i].Rows) > 0 { // it keeps its place on the map
				shape := eventspec.Shape{Text: sec.Name}
				for _, p := range plan.Sections[i].Outline {
					shape.Points = append(shape.Points, eventspec.Point{X: int32(10 * p.X), Y: int32(10 * p.Y)})
				}
				spec.Shapes = append(spec.Shapes, shape)
			}
		}
	}
	rest := units - spec.Units() + int(spec.Sections[floor].Capacity)
	if rest < 1 {
		return spec, fmt.Errorf("the event has %d sections and cannot be scaled to %d seats", len(spec.Sections), units)
	}
	spec.Sections[floor].Capacity = uint32(rest)
	spec.Allocations = slices.Clone(spec.Allocations)
	for i := range spec.Allocations {
		spec.Allocations[i].Spans = clipSpans(&spec, spec.Allocations[i].Spans)
	}
	return spec, spec.Validate()
}

// clipSpans shortens or drops the ranges of seats that extend beyond their row or section after the event was resized.
func clipSpans(spec *eventspec.Spec, spans []eventspec.Span) (kept []eventspec.Span) {
	for _, s := range spans {
		sec := &spec.Sections[s.Section]
		size := sec.Capacity
		if !sec.General() {
			if int(s.Row) >= len(sec.Rows) {
				continue
			}
			size = uint32(sec.Rows[s.Row].Seats)
		} else if s.Row > 0 {
			continue
		}
		s.Last = min(s.Last, size-1)
		if s.First <= s.Last {
			kept = append(kept, s)
		}
	}
	return kept
}
