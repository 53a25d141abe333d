package client_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Each block of Go in docs/developers/go.md must be a part of example_guide_test.go, apart from white space.
func TestGuideShowsTheExamples(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(strings.Fields(string(text)), " ")
	}
	examples := read("example_guide_test.go")
	blocks := regexp.MustCompile("```go (.*?) ```").FindAllStringSubmatch(read("../docs/developers/go.md"), -1)
	if len(blocks) < 4 {
		t.Errorf("the guide has only %d blocks of Go", len(blocks))
	}
	for _, block := range blocks {
		if !strings.Contains(examples, block[1]) {
			t.Errorf("the examples do not have %s", block[1])
		}
	}
}
