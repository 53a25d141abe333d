package eventform

// This file has the fields that make a phase a ballot.

import (
	"fmt"
	"strconv"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

const ballotKey = "ballot"

var (
	publicRandomness = locale.Message("Public lottery (verifiable)")
	ownRandomness    = locale.Message("Internal lottery")
)

var ballotFields = []field{
	{key: ballotKey, label: "As a ballot: people enter a wish, and a draw allocates the seats", kind: tick, width: 12,
		get: func(_ *Form, phase object) string { return block.show(phase.get(ballotKey), "") }},
	{key: "ballot.closes", label: "Entries close", kind: saleTime, width: 6,
		hint: "Leave time until the phase ends, for the winners to pay."},
	{key: "ballot.pay_within", label: "Winners pay within", kind: hours, width: 6,
		example: strconv.Itoa(eventspec.BallotPayWithinMsDefault / hourMs), hint: "Unpaid seats go to the next entries."},
	{key: "ballot.beacon", label: "Draw method", kind: choice, width: 6,
		options: options("", publicRandomness, string(eventfile.BeaconNone), ownRandomness),
		hint:    "A public lottery uses an independent random number, so anyone can verify the draw."},
	{key: "ballot.draw_after", label: "Delay between closing and the draw", kind: minutes, width: 6, example: "Default",
		hint: "Nothing can be sold meanwhile. The default is 5 minutes for a public lottery, and otherwise none."},
}

// hideDefaultBeacons leaves out the default beacon, because a choice's default must be empty: see Form.writeList.
func hideDefaultBeacons(file object) {
	for _, phase := range file.list("phases") {
		if phase.text("ballot.beacon") == string(eventfile.BeaconQuicknet) {
			phase.set([]string{ballotKey, "beacon"}, nil)
		}
	}
}

// editBallots gives each phase a ballot block if, and only if, its box is ticked.
func editBallots(f *Form, file object) {
	for i, phase := range file.list("phases") {
		at := fmt.Sprintf("phases[%d]", i)
		box := f.written[at] + "." + ballotKey
		f.written[at+"."+ballotKey] = box
		switch {
		case f.typed[box] == "", f.skipped[box], f.skipped[box+".closes"]:
			delete(phase, ballotKey)
		case phase[ballotKey] == nil:
			phase[ballotKey] = object{}
		}
	}
}
