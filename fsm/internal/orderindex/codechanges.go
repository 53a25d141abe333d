package orderindex

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file adds or removes all order codes of a show at one moment. The table follows in short steps. Meanwhile, reads and
// snapshots show the result.

// Code says that an event has an order with a code.
type Code struct {
	Code  holdfast.OrderCode
	Event holdfast.EventID
}

// Compare sorts codes as the index does.
func (c Code) Compare(other Code) int {
	return cmp.Or(cmp.Compare(c.Code, other.Code), cmp.Compare(c.Event, other.Event))
}

// A CodeChange adds all codes of some events to an index, or removes them. It must not be modified.
type CodeChange struct {
	Events []holdfast.EventID // sorted
	Adds   bool
	// Codes returns the events' codes, sorted. Any goroutine may call it. A read does so only if Adds is set.
	Codes func() []Code
}

// BeginCodeChange makes a change visible.
func (x *Index) BeginCodeChange(change *CodeChange) {
	x.codeChanges = append(slices.Clip(x.codeChanges), change)
}

// ContinueCodeChange writes the codes from..to-1 of the oldest change to the table.
func (x *Index) ContinueCodeChange(from, to int) {
	change := x.codeChanges[0]
	for _, c := range change.Codes()[from:to] {
		if change.Adds {
			x.AddCode(c.Code, c.Event)
		} else {
			key := pair(uint32(c.Code), uint32(c.Event))
			x.codes.Remove(key[:])
		}
	}
}

// EndCodeChange forgets the oldest change, once the table has all of it.
func (x *Index) EndCodeChange() { x.codeChanges = slices.Concat(x.codeChanges[1:]) }

// latestChangeOf returns the last change of an event's codes that the table may lack, or nil.
func (x *Index) latestChangeOf(event holdfast.EventID) *CodeChange {
	for _, change := range slices.Backward(x.codeChanges) {
		if _, found := slices.BinarySearch(change.Events, event); found {
			return change
		}
	}
	return nil
}

// withCodeChanges corrects the events that the table has for a code.
func (x *Index) withCodeChanges(code holdfast.OrderCode, events []holdfast.EventID) []holdfast.EventID {
	events = slices.DeleteFunc(events, func(id holdfast.EventID) bool { return x.latestChangeOf(id) != nil })
	for _, change := range x.codeChanges {
		if !change.Adds {
			continue
		}
		codes := change.Codes()
		at, _ := slices.BinarySearchFunc(codes, Code{Code: code}, Code.Compare)
		for ; at < len(codes) && codes[at].Code == code; at++ {
			if x.latestChangeOf(codes[at].Event) == change {
				events = append(events, codes[at].Event)
			}
		}
	}
	slices.Sort(events)
	return events
}

// settled returns a read-only index whose table has all changes.
func (x *Index) settled() *Index {
	if len(x.codeChanges) == 0 {
		return x
	}
	settled := *x
	settled.codeChanges = nil
	settled.codes = container.NewSorted(8, 0)
	for record := range x.codes.From(nil) {
		if x.latestChangeOf(holdfast.EventID(bigEndian.Uint32(record[4:]))) == nil {
			settled.codes.Put(record)
		}
	}
	for _, change := range x.codeChanges {
		for _, c := range change.Codes() {
			if change.Adds && x.latestChangeOf(c.Event) == change {
				settled.AddCode(c.Code, c.Event)
			}
		}
	}
	return &settled
}
