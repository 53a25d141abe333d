package eventform

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
)

// A field with a wrong key would fail only when an organizer fills it in.
func TestEveryFieldIsInTheEventFile(t *testing.T) {
	unknown := func(list, key string) bool {
		file, entry := object{}, object{}
		if entry.set(strings.Split(key, "."), "x"); list == "" {
			file = entry
		} else {
			file.set(strings.Split(list, "."), []any{entry})
		}
		text, _ := yaml.Marshal(file)
		_, err := eventfile.Parse("test", text)
		for _, e := range eventfile.Errors(err) {
			if strings.HasPrefix(e.Message, "no such field") {
				return true
			}
		}
		return false
	}
	if !unknown("phases", "open") {
		t.Fatal("a wrong key is not noticed")
	}
	for _, step := range append([]*Step{Create, ReplaceHall}, Steps...) {
		for _, g := range step.groups {
			for _, x := range g.fields {
				if x.get == nil && unknown(g.list, x.key) {
					t.Errorf("%s: the event file has no %s %s", step.Title, g.list, x.key)
				}
			}
		}
	}
}
