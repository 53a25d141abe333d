package tidy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEveryFileOfTheStateMachineIsOnItsMap(t *testing.T) {
	t.Chdir(filepath.Join(root, "fsm"))
	doc, err := os.ReadFile("doc.go")
	must(t, err)
	names, err := filepath.Glob("*.go")
	must(t, err)
	for _, name := range names {
		if name == "doc.go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		topic, _, _ := strings.Cut(strings.TrimSuffix(name, ".go"), "_")
		if !strings.Contains(string(doc), "//\t"+topic+"  ") {
			t.Errorf("fsm/%s has the topic %q, want one that fsm/doc.go lists", name, topic)
		}
	}
}
