// Package audittest makes sure that no check of an audit is one that cannot fail.
package audittest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var checkCall = regexp.MustCompile(`\.Check\([^,]+`)

// WantAllSeenToFail fails the test unless seenToFail has a name for each check of the package under test. Some checks run
// only under conditions, so they are counted in the source, not in a report.
func WantAllSeenToFail(t *testing.T, seenToFail map[string]bool) {
	t.Helper()
	var calls []string
	files, _ := filepath.Glob("*.go")
	for _, name := range files {
		if source, err := os.ReadFile(name); err != nil {
			t.Fatal(err)
		} else if !strings.HasSuffix(name, "_test.go") {
			calls = append(calls, checkCall.FindAllString(string(source), -1)...)
		}
	}
	if len(calls) != len(seenToFail) {
		t.Errorf("%d of %d checks were seen to fail; plant an error for each of:\n%s", len(seenToFail), len(calls),
			strings.Join(calls, "\n"))
	}
}
