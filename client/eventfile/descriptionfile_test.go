package eventfile

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

func TestDescriptionFileIsLimited(t *testing.T) {
	load := func(text string) (File, error) {
		return LoadFS(fstest.MapFS{
			"a.yaml": {Data: []byte(smallest + "description_file: a.md\n")},
			"a.md":   {Data: []byte(text)},
		}, "a.yaml")
	}
	longest := strings.Repeat("🎭", eventspec.DescriptionMax)
	if got, err := load(longest); err != nil || got.Spec.Details.Description != longest {
		t.Errorf("the longest description has %d bytes: %v", len(got.Spec.Details.Description), err)
	}
	const want = "a.md has 65 KiB, at most 64"
	if _, err := load(longest + "a"); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("one byte more: %v, want %q", err, want)
	}
}
