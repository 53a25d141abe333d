package capacity

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func TestScalingGuideHasTheFiguresThatTheCommandPrints(t *testing.T) {
	page, err := os.ReadFile("../../../docs/operating/scaling.md")
	if err != nil {
		t.Fatal(err)
	}
	guide := regexp.MustCompile(`(?s)holdfast event capacity event.yaml (.*?)\n.*?---\|\n(.*?)\n\n`).FindStringSubmatch(string(page))
	if guide == nil {
		t.Fatal("got no plans in the guide, want a command and then a table")
	}
	columns := regexp.MustCompile(`(?s)(\S+) orders per.*--shards (\d+)\n\s+frontends\s+(\d+).*at least (\d+) requests.*ceiling of at least (\d+)`)
	for row := range strings.Lines(strings.NewReplacer("`", "", ",", "").Replace(guide[2])) {
		cells := strings.Split(row, "|")
		flags := guide[1] + cells[2]
		var out bytes.Buffer
		c := Command(&console.Console{Out: &out, Err: &out})
		c.SetArgs(strings.Fields("../../../internal/office/eventexample/event.yaml " + flags))
		if err := c.Execute(); err != nil {
			t.Fatalf("%s: %v", flags, err)
		}
		got := columns.FindStringSubmatch(out.String())
		want := strings.Fields(strings.Join(cells[3:], " "))
		if got == nil || !slices.Equal(got[1:], want) {
			t.Errorf("%s: got\n%swant the guide's figures %v", flags, &out, want)
		}
	}
}
