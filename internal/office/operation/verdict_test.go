package operation

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// verdictCase is a scan as the scanner's script sees it, with the shard's verdict.
type verdictCase struct {
	Ticket organizer.DoorTicket `json:"ticket"`
	Code   map[string]any       `json:"code"`
	Out    bool                 `json:"out"`
	AddOns bool                 `json:"add_ons"`
	Admits []int                `json:"admits"`
	Day    int                  `json:"day"`
	want   holdfast.Verdict
}

// verdictCases has every status of a ticket or add-on, inside or not, with every kind of code at every kind of door,
// on its day and on another.
func verdictCases() (cases []verdictCase) {
	spec := eventspec.Spec{Tiers: []eventspec.Tier{{Name: "all"}}, Entrances: []string{"North"},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 1}}}
	e := &view.Event{Spec: spec, Layout: spec.FreshLayout()}
	current := holdfast.TicketRef{Order: 1, Number: 1, Event: 1, Check: 7, Version: 2}
	codes := []holdfast.TicketRef{{Order: 1, Number: 1}, {Order: 1, Number: 1, Event: 1, Check: 8, Version: 2}}
	for version := range current.Version + 1 {
		code := current
		code.Version = version
		codes = append(codes, code)
	}
	for status := holdfast.TicketValid; !strings.HasPrefix(status.String(), "ticket_status_"); status++ {
		for bits := range 256 {
			t := holdfast.DoorTicket{Ref: current, Status: status, TransferredVersion: 1, AddOn: bits&1 != 0,
				Inside: bits&2 != 0, Door: "North", Days: holdfast.DaySet(bits >> 4 & 1), Tier: holdfast.TierIndex(bits >> 5 & 1)}
			for _, code := range codes {
				c := verdictCase{Ticket: newDoorTicket(e, t), Out: bits&4 != 0, AddOns: bits&8 != 0}
				c.Day = bits >> 6 & 1
				at := holdfast.ScanSetting{Out: c.Out, AddOns: c.AddOns, Day: c.Day}
				if bits&128 != 0 {
					c.Admits = []int{0}
					at.Admits = at.Admits.With(0)
				}
				c.want = t.Verdict(code, at)
				if c.want == holdfast.ScanReplaced && status != holdfast.TicketValid {
					c.want = t.Refusal()
				}
				if !code.IsManual() {
					c.Code = map[string]any{"check": code.Check, "version": code.Version, "add_on": t.AddOn}
				}
				cases = append(cases, c)
			}
		}
	}
	return cases
}

func TestTheScannerDecidesLikeTheShard(t *testing.T) {
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("needs node")
	}
	cases := verdictCases()
	rule := must(os.ReadFile("../dashboard/scanner/verdict.js"))
	run := exec.CommandContext(t.Context(), node, "--input-type=module")
	run.Stdin = strings.NewReader(string(rule) + "for (const c of " + string(must(json.Marshal(cases))) +
		") console.log(verdictOf(c.ticket, c.code, c));")
	verdicts := strings.Fields(string(must(run.Output())))
	if len(verdicts) != len(cases) {
		t.Fatalf("%d verdicts for %d cases", len(verdicts), len(cases))
	}
	for i, c := range cases {
		if c.want == holdfast.ScanNotIn { // an offline door cannot know that the guest has not entered elsewhere
			c.want = holdfast.ScanGoodbye
		}
		if verdicts[i] != c.want.String() {
			t.Errorf("the scanner says %s, the shard %s: %+v", verdicts[i], c.want, c)
		}
	}
}
