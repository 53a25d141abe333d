package fsm

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

var namedCommand = regexp.MustCompile("`([A-Z][A-Za-z]+)`")

// docs/reference/actions.md lists, for each state of a payment or queue entry, the commands that lead out of it. This test reads
// those tables and checks that each listed command works in its state.
func TestEveryStateHasAnAction(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/actions.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[int]int{} // counts the table rows, by their number of columns
	for _, line := range strings.Split(string(page), "\n") {
		cells := strings.Split(strings.Trim(line, "| "), " | ")
		if len(cells) < 3 || cells[0] == "payment" || cells[0] == "entry" || strings.HasPrefix(line, "|---") ||
			!strings.HasPrefix(line, "|") {
			continue
		}
		if strings.HasPrefix(cells[0], "`") {
			continue // this row describes an alarm; TestEveryAlarmHasAnAction checks those
		}
		rows[len(cells)]++
		for _, name := range namedCommand.FindAllStringSubmatch(line, -1) {
			t.Run(strings.Join(cells[:2], ", ")+", "+name[1], func(t *testing.T) {
				if len(cells) == 3 {
					actInQueue(t, cells[0], name[1])
					return
				}
				x := newSituation(t, cells[0], cells[1])
				if len(cells) == 4 {
					x.applyAction(cells[2])
				}
				x.act(name[1])
			})
		}
	}
	if rows[5] < 10 || rows[4] < 7 || rows[3] < 5 {
		t.Errorf("the tables have %v rows; want rows[5] >= 10, rows[4] >= 7, rows[3] >= 5", rows)
	}
}

// act executes the command with the given name. It fails the test unless the command is accepted and changes the state.
func (x *situation) act(name string) {
	x.Helper()
	before, stands, owed := x.describe()
	p, _ := x.m.Attempt(x.hold.Hold, x.attempt)
	var c command.Command
	switch name {
	case "BeginPayment":
		h, _ := x.m.Hold(x.hold.Hold)
		c = begin(x.hold, h.Attempt+1)
	case "Swap":
		c = &command.Swap{Buyer: buyerNo(1), Hold: x.hold.Hold, Selections: wantSeats(1, 2, 3).Selections}
	case "Release":
		c = &command.Release{Buyer: buyerNo(1), Hold: x.hold.Hold}
	case "CancelPayment":
		c = cancel(x.hold)
	case "Refund":
		c = &command.Refund{Order: x.hold.Hold.Order(), Reason: holdfast.RefundOrganizer, ReturnSeats: true}
	case "Dispute":
		c = &command.Dispute{State: holdfast.DisputeWon, Payment: "pi_1", Amount: x.hold.Amount}
	case "MarkRefunded":
		c = &command.MarkRefunded{Effect: p.Effect, Reference: "transfer 7"}
	case "RetryEffect":
		all := x.m.Effects(1, 100)
		failed := all[slices.IndexFunc(all, func(e holdfast.Effect) bool { return e.State == holdfast.EffectDeadLettered })]
		x.must(holdfast.OK, &command.RetryEffect{Effect: failed.ID})
		again, _ := x.m.Effect(failed.ID)
		equal(x, "state of the effect", again.State, holdfast.EffectPending)
		return
	default:
		x.Fatalf("no action is defined for %q", name)
	}
	r := x.must(holdfast.OK, c)
	after, standsAfter, owedAfter := x.describe()
	if name == "Swap" && len(r.Seats) == 2 {
		return
	}
	h, _ := x.m.Hold(x.hold.Hold)
	if before == after && stands == standsAfter && owed == owedAfter && h.Attempt == x.attempt && len(h.Seats) > 0 {
		x.Errorf("%s changed nothing: %s, %s, %s", name, after, standsAfter, owedAfter)
	}
}

// actInQueue brings the queue's first visitor into the given state, and executes the command with the given name. It
// fails the test if the command is refused.
func actInQueue(t *testing.T, state, name string) {
	q := newQueue(t, eventspec.QueueRules{CallMs: 5000, IdleMs: 5000, SessionMs: 60_000}, 3)
	if state != "waiting" {
		q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	}
	switch state {
	case "admitted", "session_expired":
		q.redeem(holdfast.OK, 0)
	}
	if state == "no_show" || state == "session_expired" {
		q.wait(6000)
	}
	equal(t, "state of the entry", q.entryView(0).State.String(), state)
	switch name {
	case "LeaveQueue":
		q.must(holdfast.OK, &command.LeaveQueue{Proof: q.proof(0)})
		equal(t, "state of the entry", q.entryView(0).State, holdfast.QueueEntryLeft)
	case "StartSession":
		r := q.entry(0, &command.StartSession{Proof: q.proof(0)})[0]
		// This test asks whether the action changed anything. TurnMissed does: it puts the visitor back in the queue
		// at a new position.
		if r.Outcome != holdfast.OK && r.Outcome != holdfast.TurnMissed {
			t.Errorf("%s", r.Outcome.String())
		}
	case "Hold":
		q.must(holdfast.OK, holdBy(queueKey(0), 1))
	default:
		t.Fatalf("no action is defined for %q", name)
	}
}
