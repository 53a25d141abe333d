// Package changelog remembers which events have changed lately, so that a reader can keep a copy up to date without
// looking at the others. A log is not replicated, and is not in snapshots: a reader that has missed too much, or that
// finds another log than before, starts again.
package changelog

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Size is how many changes a Log remembers.
const Size = 1024

// Log lists the latest changes. Its zero value is empty. It is not safe for concurrent use.
type Log struct {
	count  uint64
	events [Size]holdfast.EventID // a ring
}

// Add records a change of an event.
func (l *Log) Add(event holdfast.EventID) {
	l.events[l.count%Size] = event
	l.count++
}

// Count returns the number of changes so far.
func (l *Log) Count() uint64 { return l.count }

// Since returns the events that have changed since Count returned count, oldest change first. An event may appear
// several times. ok is false if the log does not reach back so far.
func (l *Log) Since(count uint64) (events []holdfast.EventID, ok bool) {
	if count > l.count || l.count-count > Size {
		return nil, false
	}
	for ; count < l.count; count++ {
		events = append(events, l.events[count%Size])
	}
	return events, true
}

// Reader remembers how far a log has been read. Its zero value has read none.
type Reader struct {
	log   *Log
	count uint64
}

// Next returns the events that have changed since the last call. If ok is false, any event may have changed.
func (r *Reader) Next(l *Log) (events []holdfast.EventID, ok bool) {
	if r.log == l {
		events, ok = l.Since(r.count)
	}
	*r = Reader{log: l, count: l.count}
	return events, ok
}
