package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/refmodel"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Replay runs the committed commands through the reference model in log order, each at its time on the hold clock.
// Every answer that a client received must match the model's answer (outcome, seats, deadline, amount), and must name
// the log position at which the command was committed. Unlike Linearizable, Replay checks that each hold gets all of
// its seats, that chosen seats are the best available, and that holds expire exactly at their deadlines.
func Replay(h *history.History) (found []Violation) {
	var ordered []*history.Operation
	for i := range h.Operations {
		switch o := &h.Operations[i]; {
		case o.Committed.Index != 0 || o.Kind == history.Read && !o.Unknown():
			ordered = append(ordered, o)
		case !o.Unknown():
			found = append(found, Violation{
				"log",
				fmt.Sprintf("%s was answered %s at index %d but is not in the log",
					describeOperation(o), o.Outcome, o.LogPosition.Index),
			})
		}
	}
	slices.SortFunc(ordered, compareLogOrder)
	fullReads := slices.Clone(h.FullReads)
	final := h.Final
	slices.SortStableFunc(fullReads, func(a, b history.FullRead) int {
		return cmp.Compare(a.LogPosition.Index, b.LogPosition.Index)
	})
	event := refmodel.NewReplayer(specOf(h), fsm.DefaultLimits())
	for _, o := range ordered {
		for ; len(fullReads) > 0 && fullReads[0].LogPosition.Index < indexOf(o); fullReads = fullReads[1:] {
			found = append(found, replayFullRead(event, &fullReads[0])...)
		}
		if o.Kind == history.Read {
			found = append(found, replayRead(event, o)...)
			continue
		}
		found = append(found, replayCommand(event, o)...)
	}
	for i := range fullReads {
		found = append(found, replayFullRead(event, &fullReads[i])...)
	}
	event.SetClock(final.Clock)
	if want := event.States(); !slices.Equal(want, final.Seats) {
		found = append(found, Violation{"replay", "final state: " + describeDifference(final.Seats, want)})
	}
	return found
}

// compareLogOrder orders operations by log position. A read sorts after all commands with the same log index.
func compareLogOrder(a, b *history.Operation) int {
	slot := func(o *history.Operation) uint32 {
		if o.Kind == history.Read {
			return math.MaxUint32
		}
		return o.Committed.Slot
	}
	return cmp.Or(cmp.Compare(indexOf(a), indexOf(b)), cmp.Compare(slot(a), slot(b)))
}

// describeDifference says how many seat states differ, and describes the first of them.
func describeDifference(got, want []holdfast.SeatState) string {
	n := 0
	first := -1
	for i := range want {
		if i >= len(got) || got[i] != want[i] {
			n++
			if first < 0 {
				first = i
			}
		}
	}
	if first < 0 || first >= len(got) {
		return fmt.Sprintf("there are %d seats, the model has %d", len(got), len(want))
	}
	return fmt.Sprintf("%d seats differ from the model: seat %d, the first, is %s and should be %s",
		n, first, got[first], want[first])
}

// replayFullRead checks a read of all seats, linearizable or stale, against the state at its log position.
func replayFullRead(event *refmodel.Replayer, s *history.FullRead) []Violation {
	event.SetClock(s.LogPosition.Clock)
	if want := event.States(); !slices.Equal(want, s.States) {
		return []Violation{
			{
				"replay",
				fmt.Sprintf("read of client %d at index %d (stale: %v): %s",
					s.Client, s.LogPosition.Index, s.Stale, describeDifference(s.States, want)),
			},
		}
	}
	return nil
}

// indexOf is the log index of an operation.
func indexOf(o *history.Operation) uint64 {
	if o.Kind == history.Read {
		return o.LogPosition.Index
	}
	return o.Committed.Index
}

func replayCommand(event *refmodel.Replayer, o *history.Operation) (found []Violation) {
	event.SetClock(o.Committed.Clock)
	want := event.Apply(commandOf(event, o))
	differs := func(what string, got, want any) {
		found = append(found, Violation{
			"replay",
			fmt.Sprintf("%s at index %d was answered %s %v, the model says %v",
				describeOperation(o), o.Committed.Index, what, got, want),
		})
	}
	if o.Unknown() {
		return nil
	}
	if o.Outcome != want.Outcome {
		differs("outcome", o.Outcome, want.Outcome)
	}
	// If the shard chose the seats, compare them too. Skip a retry whose answer lists none: its hold has ended.
	chosen := o.Selection != nil && o.Outcome == holdfast.OK && (o.Seats != nil || !o.Repeated)
	if chosen && !slices.Equal(o.Seats, want.Seats) {
		differs("seats", o.Seats, want.Seats)
	}
	// For a retry, compare nothing more: the rest of its answer describes the state at the time of the retry, not at
	// the first execution.
	if o.Repeated {
		return found
	}
	if o.LogPosition != o.Committed {
		found = append(found, Violation{
			"log",
			fmt.Sprintf("%s was answered with position %+v, but the log has it at %+v",
				describeOperation(o), o.LogPosition, o.Committed),
		})
	}
	if !history.SameSeats(o.Unavailable, want.Unavailable) {
		differs("taken", o.Unavailable, want.Unavailable)
	}
	if want.Outcome == holdfast.OK && o.Deadline != want.Deadline {
		differs("deadline", o.Deadline, want.Deadline)
	}
	if want.Outcome == holdfast.OK && o.Amount != want.Amount.AmountMinor {
		differs("amount", o.Amount, want.Amount.AmountMinor)
	}
	return found
}

func replayRead(event *refmodel.Replayer, o *history.Operation) (found []Violation) {
	event.SetClock(o.LogPosition.Clock)
	for i, s := range o.Seats {
		if want := event.State(s); o.States[i] != want {
			found = append(found,
				Violation{"replay", fmt.Sprintf("read of client %d at index %d: seat %d is %s, the model says %s",
					o.Client, o.LogPosition.Index, s, o.States[i], want)})
		}
	}
	return found
}

// describeOperation describes an operation for use in violation messages.
func describeOperation(o *history.Operation) string {
	if o.Hold == (holdfast.HoldID{}) {
		return fmt.Sprintf("a %s of client %d", o.Kind, o.Client)
	}
	return fmt.Sprintf("the %s of client %d about %s", o.Kind, o.Client, o.Hold)
}
