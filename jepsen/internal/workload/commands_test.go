package workload

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/command"
)

func TestEveryCommandKindIsSent(t *testing.T) {
	page, err := os.ReadFile("../../../docs/verification.md")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, w := range All() {
		names = append(names, w.Name)
	}
	kinds := 0
	for n := range 256 {
		kind := command.Kind(n)
		if kind.String() == fmt.Sprintf("kind_%d", n) {
			continue // this number is not assigned to a command kind
		}
		kinds++
		by, known := SentBy[kind]
		switch {
		case !known:
			t.Errorf("no workload sends %s commands; add one, and a line in SentBy", kind)
		case by != "" && by != SentByRun && !slices.Contains(names, by):
			t.Errorf("%s commands are sent by %q, which is no workload", kind, by)
		case !slices.ContainsFunc(strings.Split(string(page), "\n"), func(line string) bool {
			return strings.Contains(line, "`"+kind.String()+"`") && strings.Contains(line, by)
		}):
			t.Errorf("docs/verification.md does not say that %s is sent by %q", kind, by)
		}
	}
	if kinds != len(SentBy) {
		t.Errorf("%d kinds of commands, %d lines in SentBy", kinds, len(SentBy))
	}
}
