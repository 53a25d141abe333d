package operation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
)

func fileWithBallot(rules string) organizer.EventFile {
	file := fileOf("gala")
	file.File += "\nphases:\n  - {name: Fans, opens: 2091-03-01 10:00, ballot: {closes: 2091-03-10 18:00" + rules + "}}\n"
	return file
}

func TestABallotIsPlannedAndCopied(t *testing.T) {
	s := newShop(t)
	gala := organizer.EventRef{Event: "gala"}
	do(s, organizer.CreateEvent, fileWithBallot(""))
	exported := organizer.EventFile{File: do(s, organizer.ExportEvent, gala).File}
	s.equal("the plan of the export", do(s, organizer.PlanEvent, exported).Action, "none")
	s.equal("the changes", do(s, organizer.PlanEvent, fileWithBallot(", beacon: none, pay_within: 3d")).Changes,
		"[{phases[Fans].ballot.draw_after 5m 0} {phases[Fans].ballot.beacon quicknet none} {phases[Fans].ballot.pay_within  3d}]")
	draft := do(s, organizer.GetBallot, organizer.BallotRequest{EventRef: gala})
	s.equal("the draft's ballot", []any{draft.State, strings.HasPrefix(draft.Summary, "Once you publish")}, "[upcoming true]")

	// The clocks change between the original's ballot and the copy's.
	do(s, organizer.CopyShow, organizer.ShowCopy{EventRef: gala, Name: "revival", Starts: []string{"2091-07-02 21:00"}})
	s.equal("the copy", s.times("revival"), "[2091-07-02 21:00 2091-05-01 10:00 2091-05-10 18:00]")
}

func TestABallotOnASiteWithoutMailGetsAdvice(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, fileOf("plain"))
	do(s, organizer.CreateEvent, fileWithBallot(""))
	advised := func(event string) bool {
		return strings.Contains(fmt.Sprint(do(s, organizer.CheckEvent, organizer.EventRef{Event: event})), "sends no mail")
	}
	s.equal("with mail", advised("gala"), "false")
	s.owner.(*caller).SendsNoMail = true
	s.equal("without mail", []bool{advised("gala"), advised("plain")}, "[true false]")
}
