package holdfast

// Counts is the number of seats in each state. The fields add up to the total number of seats.
type Counts struct{ Available, Held, Paying, Sold, Blocked int }

// Capacity returns the number of seats in all states.
func (n Counts) Capacity() int { return n.Available + n.Held + n.Paying + n.Sold + n.Blocked }

// SeatMap is the state of every seat of an event, as of one revision of that event.
type SeatMap struct {
	Event       EventRef `cbor:"-"`
	Revision    Revision
	States      []SeatState // indexed by SeatIndex
	LogPosition LogPosition `cbor:"-"`
}

// Changes describes one update to an event, such as seats that changed their state.
type Changes struct {
	// Revision is the value of the event's change counter after these changes.
	Revision Revision
	// If Full is true, States holds the state of every seat and replaces all earlier data. This happens at the start of
	// a watch from revision 0, and when the watcher is so far behind that the changes it missed are no longer stored.
	Full   bool
	States []SeatState `cbor:",omitempty"`
	// Seats lists each changed seat once, and SeatStates[i] is the latest state of Seats[i]. Both are empty in a
	// heartbeat, and when only Sale or Queue has changed.
	Seats       []SeatIndex `cbor:",omitempty"`
	SeatStates  []SeatState `cbor:",omitempty"`
	Sale        SaleState
	Queue       *QueueSummary // the current state; nil if the event has no queue
	LogPosition LogPosition   `cbor:"-"`
}

// Taken reports whether seat u is held by a buyer or sold.
func (m *SeatMap) Taken(u SeatIndex) bool {
	return int(u) < len(m.States) && m.States[u] != Available && m.States[u] != Blocked
}
